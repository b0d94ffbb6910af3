package maelstrom

import (
	"fmt"
	"math"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/nodes"
)

// This file has the code that broadcast and g-set share: an eventually consistent set.

// A setWork is the workload of a set.
type setWork struct {
	*driver
	next  int64
	added []JSON                     // the acknowledged elements
	last  map[nodes.ID]map[JSON]bool // by node: the elements of its last read after the last heal
	view  view
}

// newSetWork returns the workload of a set, in which 50% of the requests add an element.
func newSetWork(t nodes.Topology, add func(JSON) any, view view) *driver {
	w := &setWork{driver: newDriver(t), last: map[nodes.ID]map[JSON]bool{}, view: view}
	w.draw = func(c *labs.Client, changing bool) any {
		if !changing || c.Rand.IntN(2) == 0 {
			return Read{}
		}
		w.next++
		return add(number(w.next))
	}
	w.driver.last = w.everyNode(Read{})
	w.learn = w.observe
	w.converged = w.spread
	return w.driver
}

func (w *setWork) observe(_ *labs.Client, op *history.Op, phase history.Phase) {
	s, ok := w.view(op)
	switch {
	case !ok || op.Outcome != history.OK:
	case !s.Read:
		w.added = append(w.added, s.Element)
	case phase == history.Recovery, phase == history.Final:
		has := make(map[JSON]bool, len(s.All))
		for _, e := range s.All {
			has[e] = true
		}
		w.last[nodes.ID(op.Node)] = has
	}
}

// spread reports whether the set has converged: every node was read since the last fault was healed, and returned all
// acknowledged elements.
func (w *setWork) spread() bool {
	for _, has := range w.last {
		if slices.ContainsFunc(w.added, func(e JSON) bool { return !has[e] }) {
			return false
		}
	}
	return len(w.last) == len(w.t.Members)
}

// setGuarantees returns the guarantees of a set workload. Their ids start with the given letter.
func setGuarantees(t nodes.Topology, letter, noun string, view view) []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: letter + "1", Name: "kept",
			Statement: fmt.Sprintf("No %s that was acknowledged or read is lost. "+
				"No read returns a duplicate, or a value that no client sent.", noun),
			Checker: eventually(func(h *history.History, cutoff time.Duration) history.Result {
				return checker.SetFull[JSON]{View: view.withInFlight(h, cutoff), AtLeast: 10, Settled: func(read *history.Op) bool {
					return read.Phase == history.Final // before the final reads, a node may not have the element yet
				}}.Check(h)
			}),
			Under: under,
		}, {
			ID: letter + "2", Name: "everywhere",
			Statement: fmt.Sprintf("After clients stop sending, every node eventually has every acknowledged %s.", noun),
			Checker: eventually(func(h *history.History, cutoff time.Duration) history.Result {
				view := view.withInFlight(h, cutoff)
				var worst history.Result
				asked := 0
				for i, id := range t.IDs() {
					r := checker.Set[JSON]{AtLeast: 10, View: func(op *history.Op) (checker.SetOp[JSON], bool) {
						if _, read := op.In.(Read); read && (op.Phase != history.Final || op.Node != string(id)) {
							return checker.SetOp[JSON]{}, false
						}
						return view(op)
					}}.Check(h)
					if r.Verdict != history.Pass {
						r.Reason = fmt.Sprintf("%s; the node that was checked is %s", r.Reason, id)
					}
					if i == 0 || r.Verdict > worst.Verdict {
						worst = r
					}
					asked++
				}
				if worst.Verdict == history.Pass {
					how, evidence := delivery(h, view)
					worst.Reason = fmt.Sprintf("every node has all %v acknowledged %ss (%s); %s",
						worst.Evidence["acknowledged"], noun, plural.Count(asked, "node"), how)
					worst.Evidence["delivered_ms"] = evidence
					if n := len(h.Events); n > 0 && len(h.Ops) > 0 {
						if sent, counted := h.Events[n-1].Event.(Traffic); counted {
							per := float64(sent.Messages) / float64(len(h.Ops))
							worst.Reason += fmt.Sprintf("; nodes exchanged %.2f messages per operation", per)
							worst.Evidence["messages_per_operation"] = math.Round(per*100) / 100
						}
					}
				}
				return worst
			}),
			Under: under,
		},
	}
}

// delivery returns the delivery latencies of the elements, as text and as evidence. An element's latency is the time from its
// acknowledgement to the call of the last read that lacks it.
func delivery(h *history.History, view view) (text string, evidence map[string]int64) {
	known := map[JSON]time.Duration{}
	var left []JSON
	var reads []*history.Op
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK {
			continue
		}
		if _, read := op.In.(Read); read {
			reads = append(reads, op)
		} else if s, ok := view(op); ok {
			known[s.Element] = op.Return
			left = append(left, s.Element)
		}
	}
	took := make([]time.Duration, 0, len(left))
	for i := len(reads) - 1; i >= 0 && len(left) > 0; i-- {
		s, _ := view(reads[i])
		has := make(map[JSON]bool, len(s.All))
		for _, e := range s.All {
			has[e] = true
		}
		left = slices.DeleteFunc(left, func(e JSON) bool {
			if !has[e] { // the last read without it
				took = append(took, max(0, reads[i].Call-known[e]))
			}
			return !has[e]
		})
	}
	for range left { // every read had them
		took = append(took, 0)
	}
	if len(took) == 0 {
		return "nothing was delivered", nil
	}
	slices.Sort(took)
	at := func(perMille int) time.Duration { return took[(len(took)-1)*perMille/1000] }
	evidence = map[string]int64{"median": at(500).Milliseconds(), "per_mille_990": at(990).Milliseconds(), "most": at(1000).Milliseconds()}
	return fmt.Sprintf("time from acknowledgement to the last stale read: median %.3f s, p99 %.3f s, max %.3f s",
		at(500).Seconds(), at(990).Seconds(), at(1000).Seconds()), evidence
}
