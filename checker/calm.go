package checker

import (
	"slices"
	"time"

	"faultlab/checker/history"
)

// Calm judges what a system does when nothing is wrong and it has had the time to recover: each operation has a time in
// which it is done, and members send each other no more messages than the work takes. Retries hide many mistakes from
// clients, and these two show them: an answer that is lost on the way, a redirection that nobody follows, a handover that
// is done again for ever. The share is tested with [BelowShare].
type Calm struct {
	Class string // for the reason: "sends"

	// Within is how long an operation may take; 0: nothing is said of it.
	Within   func(op *history.Op) time.Duration
	Served   func(op *history.Op) bool // nil: it is OK
	PerMille int                       // so many of a thousand are served in time; 0: 990
	AtLeast  int                       // operations that a pass needs; 0: 50

	// Messages that members may send each other, for each second and for each operation that clients ask; 0 and 0: no
	// bound. A cluster that does not count them is not judged by it.
	PerSecond, PerOperation int
	// Each is how many an operation may take beyond PerOperation, for what it asks. nil: none.
	Each func(op *history.Op) int

	After time.Duration // since the last heal; 0: 10 s
}

// Check judges the end of the recovery phase.
func (c Calm) Check(h *history.History) history.Result {
	c.PerMille, c.AtLeast, c.After, c.Class = or(c.PerMille, 990), or(c.AtLeast, 50), or(c.After, 10*time.Second), or(c.Class, "operations")
	if c.Served == nil {
		c.Served = func(op *history.Op) bool { return op.Outcome == history.OK }
	}
	all := func(*history.Op) bool { return true }
	return excused(h, all, func(h *history.History, _ []history.Stall) history.Result { return c.check(h) })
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
	r := history.Passed("%d of %d %s met the latency bound", judged-len(late), judged, c.Class)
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
			len(late), judged, c.Class, name(worst), millis(worst.Return-worst.Call), millis(c.Within(worst)))
	case bound > 0 && sent > bound:
		r = history.Refuted(nil, "after recovery, nodes exchanged %d messages in %d s for %s; the limit is %d",
			sent, seconds, plural(asked, "operation"), bound)
	case judged < c.AtLeast:
		r = history.Scarce("too few %s after recovery (%d; the minimum is %d)", c.Class, judged, c.AtLeast)
	}
	r.Evidence = map[string]any{"asked": judged, "late": len(late)}
	if seconds > 0 {
		r.Evidence["messages"], r.Evidence["seconds"], r.Evidence["operations"] = sent, seconds, asked
	}
	return r
}

// traffic is what members sent each other in calm, in how many whole seconds, how many operations clients asked in them, and
// what these may take by Each.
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
