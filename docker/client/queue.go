package main

import (
	"context"
	"fmt"
)

// The log is the shard that holds this key. The workload's rate is too low for the shard to split.
const key = "log"

var shard = object{"range": "A/8000-bfff", "epoch": 1}

// holdRecords commits offset 0 for a consumer group, so that retention drops no record.
func holdRecords(ctx context.Context, node string) error {
	return post(ctx, node, "/commit", object{"home": "A", "group": "audit", "member": "m", "shard": shard}, new(any))
}

func send(ctx context.Context, node string, value int64) error {
	return post(ctx, node, "/send", object{
		"home": "A", "key": key, "producer": session, "number": number.Add(1), "values": []string{fmt.Sprint(value)},
	}, new(any))
}

// records reads the shard in region A, and its mirror in the other regions.
func records(ctx context.Context, node string) (values []string, err error) {
	for {
		var page struct {
			Records []struct{ Value string }
			End     int
			Sealed  bool
		}
		if err := post(ctx, node, "/read", object{"shard": shard, "after": len(values)}, &page); err != nil {
			return nil, err
		}
		if page.Sealed {
			panic("the shard was split, and this client reads only one shard: lower --rate")
		}
		for _, record := range page.Records {
			values = append(values, record.Value)
		}
		if len(values) >= page.End {
			return values, nil
		}
	}
}
