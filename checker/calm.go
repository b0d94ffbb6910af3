package checker

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// Calm checks steady-state behaviour, when no fault is active and the system has had time to recover. Each operation must
// meet a latency bound, and nodes must not exchange more messages than the work needs.
//
// These two checks reveal bugs that retries hide from clients: a lost reply, an ignored redirect, or a handover that repeats
// forever. The share of timely operations is tested with [BelowShare].
type Calm struct {
	Class string // for the reason: "sends"

	// Within returns the latency bound of an operation, or 0 if it has none.
	Within   func(op *history.Op) time.Duration
	Served   func(op *history.Op) bool // nil: the outcome is OK
	PerMille int                       // the share that must be served in time; 0: 990
	AtLeast  int                       // operations that a pass needs; 0: 50

	// PerSecond and PerOperation bound the messages between nodes: a number per second, plus a number per client operation.
	// If both are 0, or the cluster does not count messages, traffic is not checked.
	PerSecond, PerOperation int
	// Each returns how many messages an operation may use in addition to PerOperation. nil: none.
	Each func(op *history.Op) int

	After time.Duration // the check starts this long after the last heal; 0: 10 s
}

// Check judges the last part of the recovery phase, which follows the healing of all faults.
func (c Calm) Check(h *history.History) history.Result {
	c.PerMille, c.AtLeast, c.After, c.Class = or(c.PerMille, 990), or(c.AtLeast, 50), or(c.After, 10*time.Second), or(c.Class, "operations")
	if c.Served == nil {
		c.Served = func(op *history.Op) bool { return op.Outcome == history.OK }
	}
	all := func(*history.Op) bool { return true }
	return excused(h, all, c.check)
}

func (c Calm) check(h *history.History) history.Result {
	var late []*history.Op
	judged := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Phase != history.Recovery || op.Call < h.Healed+c.After {
			continue
		}
		if within := c.Within(op); within > 0 {
			judged++
			if !c.Served(op) || op.Return-op.Call > within {
				late = append(late, op)
			}
		}
	}
	sent, asked, each, seconds := c.traffic(h)
	bound := c.PerSecond*seconds + c.PerOperation*asked + each
	r := history.Passed("after recovery, %d of %d %s met the latency bound", judged-len(late), judged, c.Class).
		Summarized("%d of %d in time", judged-len(late), judged)
	switch {
	case judged >= c.AtLeast && BelowShare(judged-len(late), judged, c.PerMille):
		worst := late[0]
		for _, op := range late {
			if op.Return-op.Call-c.Within(op) > worst.Return-worst.Call-c.Within(worst) {
				worst = op
			}
		}
		var few []int
		for _, op := range late[:min(5, len(late))] {
			few = append(few, op.Index)
		}
		r = history.Refuted(few, "after recovery, %d of %d %s were late or not served; %s took %s, and the limit is %s",
			len(late), judged, c.Class, name(worst), millis(worst.Return-worst.Call), millis(c.Within(worst))).As("slow")
	case bound > 0 && sent > bound:
		r = history.Refuted(nil, "after recovery, nodes exchanged %d messages in %d s for %s; the limit is %d",
			sent, seconds, plural.Count(asked, "operation"), bound).As("messages")
	case judged < c.AtLeast:
		r = history.Scarce("too few %s after recovery (%d; the minimum is %d)", c.Class, judged, c.AtLeast)
	}
	r.Evidence = map[string]any{"asked": judged, "late": len(late)}
	if seconds > 0 {
		r.Evidence["messages"], r.Evidence["seconds"], r.Evidence["operations"] = sent, seconds, asked
	}
	return r
}

// traffic measures the checked period. It returns the messages between nodes, the client operations, the extra messages that
// Each allows for those operations, and the length of the period in whole seconds.
func (c Calm) traffic(h *history.History) (sent, asked, each, seconds int) {
	from := slices.IndexFunc(h.Carried, func(n history.Carried) bool { return n.At >= h.Healed+c.After })
	if from < 0 {
		return 0, 0, 0, 0
	}
	first, last := h.Carried[from], h.Carried[len(h.Carried)-1]
	for i := range h.Ops {
		if call := h.Ops[i].Call; first.At <= call && call < last.At {
			asked++
			if c.Each != nil {
				each += c.Each(&h.Ops[i])
			}
		}
	}
	return int(last.Messages - first.Messages), asked, each, int((last.At - first.At).Round(time.Second) / time.Second)
}
