package maelstrom

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
)

// This file makes clients repeat a final read until the nodes have had their time to recover. Without that, a check could
// not tell lost data from late data, and its verdict would be unknown.

const (
	repeatFor  = convergeWithin + time.Second // the extra second keeps a short stall from excusing a violation
	repeatRest = 200 * time.Millisecond
)

// noteChange records when the nodes' time to converge starts: at the last heal, or at the end of a later write.
func (d *driver) noteChange(op *history.Op) {
	first := op.Phase == history.Recovery && !d.healed
	if first || writeType(op.In) != "" && op.Outcome != history.Failed && op.Phase != history.Final {
		d.changed = op.Return
	}
	d.healed = d.healed || first
}

// repeats reports whether a client sends its final read op again. Once one client has given up, the run has a violation,
// and no client waits any more.
func (d *driver) repeats(p *progress, op *history.Op) bool {
	if d.impatient {
		return false
	}
	if op.Outcome == history.OK && (d.stale == nil || !d.stale(op)) {
		p.staleSince = 0
		return d.converged != nil && op.Call <= d.changed+convergeWithin && !d.converged()
	}
	p.staleSince = cmp.Or(p.staleSince, op.Call)
	d.impatient = op.Call-p.staleSince > repeatFor
	return !d.impatient
}

// clientOf returns the client of an operation, without the suffix of its identity.
func clientOf(op *history.Op) string {
	client, _, _ := strings.Cut(op.Client, ".")
	return client
}

// withoutRepeated returns a history in which a final read belongs to the recovery phase if its client read the same node
// again, with success.
func withoutRepeated(h *history.History) *history.History {
	type reader struct{ client, node string }
	readLater, with := map[reader]bool{}, h
	for i := len(h.Ops) - 1; i >= 0 && h.Ops[i].Phase == history.Final; i-- {
		op := &h.Ops[i]
		r := reader{clientOf(op), op.Node}
		if readLater[r] {
			if with == h {
				with = new(*h)
				with.Ops = slices.Clone(h.Ops)
			}
			with.Ops[i].Phase = history.Recovery
		}
		readLater[r] = readLater[r] || op.Outcome == history.OK
	}
	return with
}

// staleFor returns a violation if consecutive final reads of one client were stale for longer than limit, and otherwise
// a pass. The function lacks describes the data that is missing from a read, or returns "".
func staleFor(h *history.History, limit time.Duration, lacks func(*history.Op) string) history.Result {
	span := func(ops []*history.Op) time.Duration { return ops[len(ops)-1].Call - ops[0].Call }
	series := map[string][]*history.Op{} // by client
	var longest []*history.Op
	for i := range h.Ops {
		op, client := &h.Ops[i], clientOf(&h.Ops[i])
		if op.Phase != history.Final || lacks(op) == "" {
			delete(series, client)
			continue
		}
		series[client] = append(series[client], op)
		if longest == nil || span(series[client]) > span(longest) {
			longest = series[client]
		}
	}
	if longest == nil || span(longest) <= limit {
		return history.Passed("no final read had to be repeated for more than %s", judging.Limit(limit))
	}
	first, last := longest[0], longest[len(longest)-1]
	failed := slices.DeleteFunc(slices.Clone(longest), served)
	r := history.Refuted([]int{first.Index, last.Index},
		"%s did not return %s: client %s sent %s %d times from %s to %s, after the last heal; the limit is %s%s",
		last.Node, lacks(last), clientOf(last), text(last.In), len(longest),
		judging.Seconds(first.Call), judging.Seconds(last.Call), judging.Limit(limit), errorcount.Clause(failed))
	return r.Late(first.Call, last.Call, span(longest)-limit)
}

// courseCheck returns the check of a rule that the course has, but Maelstrom's specification does not. The command
// "lab test" omits it.
func courseCheck(id, name, statement string, check checker.Func) labs.Guarantee {
	return labs.Guarantee{
		ID: id, Name: name, Statement: statement, Checker: check, Under: under, Liveness: true,
	}
}

// servesFinalReads returns R2, which covers the reads that R1 leaves out.
func servesFinalReads() labs.Guarantee {
	return courseCheck("R2", "serves-final-reads", "No final read stays unserved for 9 s.", unservedFinalRead)
}

// unservedFinalRead returns a violation if a final read was not served within the recovery time.
func unservedFinalRead(h *history.History) history.Result {
	return staleFor(h, recoverWithin, func(op *history.Op) string {
		if served(op) {
			return ""
		}
		return "a result"
	})
}

// orViolation returns r, unless only other is a violation. The anomaly of other is then kind.
func orViolation(r, other history.Result, kind string) history.Result {
	if other.Verdict != history.Fail {
		return r
	}
	other.Evidence = r.Evidence
	return r.Or(other.As(kind))
}
