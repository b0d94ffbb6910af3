package multimaster

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	mm "faultlab/nodes/multimaster"
)

// contention is how long before a refused transaction another one may have ended that still stood in its way.
const contention = 3 * time.Second

// caused judges O16. A refusal is an answer for A1 and R1, or may be tried again, so one without a cause would pass for
// service.
func (j *judge) caused(h *history.History) history.Result {
	refused := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		no, is := op.Out.(mm.TxnAborted)
		if !is || !isTxn(op) {
			continue
		}
		refused++
		if why := j.baseless(h, op, no.Reason); why != "" {
			return history.Refuted([]int{i}, "operation %d was refused (%s), and %s", i, no.Reason, why)
		}
	}
	return history.Passed("all of %d refusals had a cause", refused)
}

// baseless says why a refusal has no cause in the history; "" if it has one.
func (j *judge) baseless(h *history.History, op *history.Op, reason string) string {
	_, rest, _ := strings.Cut(reason, ": ")
	asks := func(f mm.F) bool {
		return slices.ContainsFunc(steps(op), func(s mm.Op) bool { return s.F == f && strings.HasPrefix(rest, s.Key+" ") })
	}
	switch {
	case strings.HasPrefix(reason, mm.AbortCAS): // O1 judges what the key held
		if !asks(mm.CAS) {
			return "it asked for no such compare-and-set"
		}
	case reason == mm.AbortNegative:
		if !slices.ContainsFunc(steps(op), func(s mm.Op) bool { return s.F == mm.Transfer && s.Value < 0 }) {
			return "it asked for more than nothing"
		}
	case strings.HasPrefix(reason, mm.AbortTransfer):
		if !asks(mm.Transfer) {
			return "it asked for no such transfer"
		}
		for _, s := range steps(op) {
			if least := leastIn(h, s.Key, op); s.F == mm.Transfer && least >= s.Value {
				return "there was enough: " + s.Key + " held more than it asked for, whatever else was under way"
			}
		}
	case strings.HasPrefix(reason, mm.AbortFind):
		beyond := func(s mm.Op) bool {
			return s.F == mm.Find && (s.To == "" || j.layout.Find(s.To) != j.layout.Find(s.Key))
		}
		if j.homes(h).together(keysOf(op)) && !slices.ContainsFunc(steps(op), beyond) {
			return "all that it touches was always in one range"
		}
	case reason == mm.AbortStaleSession:
		t := op.In.(mm.Txn)
		if !slices.ContainsFunc(h.Ops, func(o history.Op) bool {
			later, is := o.In.(mm.Txn)
			return is && later.Session == t.Session && later.Number > t.Number && o.Call < op.Return
		}) {
			return "its session had asked for nothing later"
		}
	case reason == mm.AbortVoteTimeout || reason == mm.AbortQueried:
		if !j.disturbed(h, op) {
			return "nothing had been wrong, and no range moved or split, for " + restoreWithin.String()
		}
	case !j.disturbed(h, op) && !rivals(h, op): // of the others each is a conflict
		return "no other transaction was in its way, and no range moved or split"
	}
	return ""
}

// disturbed says that a fault, or a change of who owns or leads what, may have kept an answer from a transaction.
func (j *judge) disturbed(h *history.History, op *history.Op) bool {
	near := func(from, to time.Duration) bool { return from < op.Return && to+restoreWithin > op.Call }
	return slices.ContainsFunc(h.Windows, func(w history.Window) bool { return near(w.Start, w.End) }) ||
		slices.ContainsFunc(h.Stalls, func(s history.Stall) bool { return near(s.Start, s.End) }) ||
		slices.ContainsFunc(j.homes(h).list, func(t tenure) bool { return t.at < op.Return && t.at+contention > op.Call }) ||
		slices.ContainsFunc(h.Ops, func(o history.Op) bool {
			return byOperator(&o) && !isTxn(&o) && o.Call < op.Return && o.Return+contention > op.Call
		})
}

// rivals says whether another transaction on one of its keys was under way, or just over.
func rivals(h *history.History, op *history.Op) bool {
	keys := keysOf(op)
	for i := range h.Ops {
		o := &h.Ops[i]
		if o != op && o.Call < op.Return && o.Return+contention > op.Call && slices.ContainsFunc(keysOf(o), func(k string) bool { return slices.Contains(keys, k) }) {
			return true
		}
	}
	return false
}

// leastIn is the least that an account can have held all through op: what it was last seen to hold, without all that may have
// gone out since, and with what surely came in.
func leastIn(h *history.History, account string, op *history.Op) (least int64) {
	var seen *history.Op
	for i := op.Index - 1; i >= 0 && seen == nil; i-- {
		o := &h.Ops[i]
		for k, r := range results(o) {
			if s := steps(o)[k]; s.Key == account && o.Return < op.Call && (s.F == mm.Read || s.F == mm.Write) {
				if seen, least = o, r.Int; s.F == mm.Write {
					least = s.Value
				}
			}
		}
	}
	if seen == nil {
		return 0
	}
	for i := range h.Ops {
		o := &h.Ops[i]
		for _, s := range steps(o) {
			switch {
			case o == op || s.F != mm.Transfer || o.Outcome == history.Failed:
			case s.Key == account && o.Call < op.Return && (o.Outcome == history.Unknown || o.Return > seen.Call):
				least -= s.Value
			case s.To == account && o.Outcome == history.OK && o.Call > seen.Return && o.Return < op.Call:
				least += s.Value
			}
		}
	}
	return least
}
