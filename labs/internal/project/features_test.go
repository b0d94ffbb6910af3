package project

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

// opAt returns a successful operation that takes 100 ms, from the given second on.
func opAt(node string, second time.Duration, in string) history.Op {
	at := second * time.Second
	return history.Op{Node: node, Call: at, Return: at + 100*time.Millisecond, In: in, Outcome: history.OK}
}

// killAt returns a crash that covers only the operations of the given second.
func killAt(second time.Duration, down ...string) history.Window {
	at := second * time.Second
	return history.Window{Kind: "kill", Took: true, Start: at, End: at + time.Second/2, Down: down}
}

func TestFeaturesCountOnlyRealSuccesses(t *testing.T) {
	v := Values(func(op *history.Op) (written, read []string) {
		if op.In == "write" {
			return []string{"x"}, nil
		}
		return nil, []string{"x"}
	})
	type (
		ops    = []history.Op
		faults = []history.Window
	)
	one, two, every := Groups("east"), Groups("east", "west"), func(*history.Op) bool { return true }
	write, quick := opAt("n1", 1, "write"), history.Op{Node: "n1", Return: time.Millisecond, Outcome: history.OK}
	inTurn := faults{killAt(1, "n2"), killAt(2, "n3"), killAt(3, "n1")}
	for _, c := range []struct {
		name    string
		feature Feature
		ops     ops
		faults  faults
		want    int
	}{
		{"read at another node", v.Shared(one), ops{write, opAt("n2", 3, "read")}, nil, 1},
		{"read at the same node", v.Shared(one), ops{write, opAt("n1", 3, "read")}, nil, 0},
		{"resent to the reader", v.Shared(one), ops{write, opAt("n2", 2, "write"), opAt("n2", 3, "read")}, nil, 0},
		{"read in the same group", v.Shared(two), ops{write, opAt("n2", 3, "read")}, nil, 0},
		{"read after a restart", v.Durable()[0], ops{write, opAt("n1", 3, "read")}, faults{killAt(2, "n1")}, 1},
		{"read before a restart", v.Durable()[0], ops{write, opAt("n1", 3, "read")}, faults{killAt(4, "n1")}, 0},
		{"failover", v.Replicated(one, every)[0], ops{write, opAt("n1", 2, ""), opAt("n2", 3, "")}, inTurn, 1},
		{"fixed primary", v.Replicated(one, every)[0], ops{write, opAt("n1", 2, ""), opAt("n2", 4, "")}, inTurn, 0},
		{"caught up", v.Replicated(one, every)[1], ops{write, opAt("n2", 4, "read")}, inTurn, 1},
		{"never away", v.Replicated(one, every)[1], ops{write, opAt("n3", 4, "read")}, inTurn, 0},
		{"other group down", two.Alone("A", "", every), ops{write}, faults{killAt(1, "n4", "n5", "n6")}, 1},
		{"one of its nodes up", two.Alone("A", "", every), ops{write}, faults{killAt(1, "n4", "n5")}, 0},
		{"quick reply", two.Alone("A", "", every), ops{quick}, nil, 1},
		{"quick reply in one region", Groups("east", "east").Alone("A", "", every), ops{quick}, nil, 0},
	} {
		if got := c.feature.Count(&history.History{Ops: c.ops, Windows: c.faults}); got != c.want {
			t.Errorf("%s: the count is %d, want %d", c.name, got, c.want)
		}
	}
}
