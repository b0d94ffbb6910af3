package rollout

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	r "faultlab/nodes/designs/rollout"
)

const s = time.Second

func op(seconds time.Duration, in, out any) history.Op {
	return history.Op{Client: "c1", Node: "a1", In: in, Out: out, Call: seconds * s, Return: seconds*s + 1, Outcome: history.OK}
}

func logged(seconds time.Duration, c r.Changed) history.Event {
	c.Proven = len(r.Founding())
	return history.Event{At: seconds * s, Node: "ka", Event: c}
}

func TestEachCheckFailsOnItsSmallestViolation(t *testing.T) {
	const seven, divides = "def answer(i, v, f):\n  return 7\n", "def answer(i, v, f):\n  return 1 // 0\n"
	released := func(program string, step int) []history.Event {
		return []history.Event{logged(1, r.Changed{Entry: 2, Made: &r.Version{Number: 4, Program: program}, Trial: 4, Step: step, Since: 2})}
	}
	ask := r.Ask{Input: "k1"}
	answer := func(version int) r.Answer { return r.Answer{Output: "8", Version: version, Variant: "a", Entry: 2} }
	controllers := []string{"ka", "kb", "kc"}
	type ops = []history.Op
	top, _ := topology(0)
	for _, c := range []struct {
		id string
		h  history.History
	}{
		// V1 and V7 need no events.
		{"V1", history.History{Ops: ops{op(1, r.Publish{Program: seven}, r.Published{Version: 4}), op(2, ask, answer(4))}}},
		{"V7", history.History{Ops: ops{op(1, r.State{}, r.At{Entry: 3}), op(2, r.State{}, r.At{Entry: 2})}}},
		{"V7", history.History{Ops: ops{op(1, r.State{}, r.At{Entry: 3}), op(2, r.State{}, r.At{Entry: 3, Frozen: true})}}},
		{"V7", history.History{Ops: ops{op(1, r.Freeze{ID: "a"}, r.Frozen{Entry: 3}), op(2, r.Start{ID: "b"}, r.Started{Entry: 3})}}},
		{"V12", history.History{Events: []history.Event{
			logged(1, r.Changed{Entry: 2, What: "Freeze", Frozen: true}), logged(2,
				r.Changed{Entry: 3, What: "Publish", Frozen: true}),
		}}},
		{"V13", history.History{
			Events: released(seven, 0), Ops: ops{op(2, r.Compare{Version: 4}, r.Compared{Differ: [][3]string{{"k1", "12", "8"}}})},
		}},
		{"V14", history.History{Events: released(seven, whole), Ops: ops{op(2, ask, answer(4)), op(3, ask, answer(3))}}},
		{"V15", history.History{Events: released(divides, whole), Ops: slices.Repeat(ops{op(2, ask, answer(3))}, r.Enough)}},
		{"V16", history.History{Events: released(seven, 0), Windows: []history.Window{{Kind: "kill", Down: controllers, End: 5 * s, Took: true}}}},
		{"V17", history.History{
			Ops:    ops{op(1, r.Freeze{ID: "a"}, r.Frozen{Entry: 3})},
			Events: []history.Event{logged(1, r.Changed{Entry: 2, ID: "a"}), logged(1, r.Changed{Entry: 3, ID: "a"})},
		}},
		{"R2", history.History{Events: released(seven, 0)}},
	} {
		for _, m := range top.Members {
			c.h.Members = append(c.h.Members, history.Member{ID: string(m.ID), Region: m.Region})
		}
		for i := range c.h.Ops {
			c.h.Ops[i].Index = i
		}
		c.h.End = time.Minute
		all := guarantees(top)
		res := all[slices.IndexFunc(all, func(g labs.Guarantee) bool { return g.ID == c.id })].Checker.Check(&c.h)
		if t.Logf("%s: %s", c.id, res.Reason); res.Verdict != history.Fail {
			t.Errorf("%s: got verdict %v, want fail", c.id, res.Verdict)
		}
	}
}
