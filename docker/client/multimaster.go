package main

import (
	"context"
	"fmt"
)

// txn spreads the keys over all ranges, so that most transactions need two-phase commit.
func txn(ctx context.Context, node string, steps [][3]any) ([][3]any, error) {
	ranges := []string{"A1", "B1", "C1", "A2", "B2", "C2", "W1"}
	var ops []object
	for _, step := range steps {
		key := int(step[1].(float64))
		ops = append(ops, object{"f": step[0], "key": fmt.Sprint(ranges[key%len(ranges)], "/k", key), "value": step[2]})
	}
	var reply struct{ Results []struct{ List []int64 } }
	err := post(ctx, node, "/txn", object{"session": session, "number": number.Add(1), "ops": ops}, &reply)
	for i, result := range reply.Results {
		if steps[i][0] == "r" {
			steps[i][2] = result.List
		}
	}
	return steps, err
}
