package checker

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
)

// Recovery checks RECOVER(class):
//   - Within a stated time of the last heal, every pair (of a shard and a client region, for example) has a success.
//   - Once every pair has had a success, PerMille per 1,000 operations are served, as tested with [BelowShare].
//   - No accepted work is unfinished when the stated time is over.
//   - Before the last heal, no pair and no kind of write goes unserved for the stated time while no fault is active.
//
// If the host stalled, a failure is certain only if it remains when the lost time is added to the limit.
type Recovery struct {
	Class string // a plural noun phrase, for the reason: "transactions"

	// Of reports whether an operation is in the class. nil: all operations are.
	Of func(op *history.Op) bool
	// Pairs names the (shard, client region) or similar pairs that have recovered if op succeeds, for example "A1 from
	// C". If Pairs is nil, only the client's region is used: "clients in C".
	Pairs func(op *history.Op) []string
	// Expect lists the pairs that must recover. nil: the pairs that were requested after the heal.
	Expect []string
	// Each returns the items that an operation requests at a finer grain than Pairs, such as keys. An item has not recovered
	// if it is requested after the recovery time and is never served after the heal. nil: no items are checked.
	Each func(op *history.Op) []string
	// Served reports whether an operation succeeded or got a reply that the lab counts as success. nil: its outcome is OK.
	Served func(op *history.Op) bool
	// Writes names the kinds of write that an operation belongs to, such as "cas on n1"; it returns nil for a read.
	// Each kind that is requested often enough must be acknowledged after the heal, and a pass needs an acknowledged
	// write. A rejection does not count as an acknowledgement, even if Served accepts it. The filter [Recovery.Of] does
	// not apply to these writes. Leave Writes nil if the workload has no writes.
	Writes func(op *history.Op) []string
	// Unfinished returns the accepted work that is unfinished at the end. nil: the system has no such work.
	Unfinished func(h *history.History) []string

	Within   time.Duration // 0: 10 s
	PerMille int           // the required share of served operations; 0: 990
	Deadline time.Duration // operations called less than this before the end are left out; 0: 1 s
	AtLeast  int           // operations after recovery that a pass needs; 0: 50

	// Retried is true if the workload repeats each kind of write only until it is acknowledged. The attempts before that
	// acknowledgement then do not count against PerMille.
	Retried bool
	// NeedsFault is true if a pass needs a fault to recover from. A run without faults is then not judged unless it fails.
	NeedsFault bool
}

// Check judges the operations that were called after the last heal, and the outages between faults.
func (c Recovery) Check(h *history.History) history.Result {
	c.Within, c.PerMille = or(c.Within, 10*time.Second), or(c.PerMille, 990)
	c.Deadline, c.AtLeast, c.Class = or(c.Deadline, time.Second), or(c.AtLeast, 50), or(c.Class, "operations")
	if c.Served == nil {
		c.Served = func(op *history.Op) bool { return op.Outcome == history.OK }
	}
	if c.Pairs == nil {
		c.Pairs = func(op *history.Op) []string { return []string{"clients in " + op.Region} }
	}
	missed := func(op *history.Op) bool {
		return !c.Served(op) || op.Outcome != history.OK && c.Writes != nil && len(c.Writes(op)) > 0
	}
	r := excused(h, missed, func(h *history.History) history.Result {
		later := h // not a copy without stalls: labs cache results by the history's pointer
		if healed := soften.Deadline(h, h.Healed, c.Within) - c.Within; healed > h.Healed {
			later = new(*h)
			later.Healed = healed
		}
		r := c.check(later)
		if outage := c.betweenFaults(h); outage.Verdict == history.Fail {
			outage.Evidence = r.Evidence
			return r.Or(outage)
		}
		return r
	})
	switch {
	case !c.NeedsFault || r.Verdict != history.Pass:
	case len(h.Windows) == 0:
		return faultAbsent(r, "this run has no fault to recover from")
	case !slices.ContainsFunc(withAftereffects(h.Windows), func(w history.Window) bool { return w.Took }):
		return history.Scarce("no fault took effect, so there was nothing to recover from")
	}
	return r
}

func (c Recovery) check(h *history.History) history.Result {
	ops := after(h, c.Of)
	if len(ops) == 0 {
		return history.Doubted("no request was made after the last heal (%s)", seconds(h.Healed))
	}

	back := map[string]time.Duration{}  // when a pair first had a success
	asked := map[string][]*history.Op{} // by pair, the unsuccessful operations within the time limit
	tried := map[string]bool{}          // see stillTrying
	pairs := slices.Clone(c.Expect)
	for _, op := range ops {
		for _, p := range c.Pairs(op) {
			if c.Expect == nil && !slices.Contains(pairs, p) {
				pairs = append(pairs, p)
			}
			tried[p] = tried[p] || c.stillTrying(h, op, c.Served(op))
			at, known := back[p]
			if c.Served(op) && (!known || op.Return < at) {
				back[p] = op.Return
			} else if !c.Served(op) && op.Call <= h.Healed+c.Within {
				asked[p] = append(asked[p], op)
			}
		}
	}
	bound := h.Healed + c.Within
	var whole time.Duration // when the last pair recovered
	var silent []string     // pairs with too little evidence
	for _, p := range pairs {
		at, known := back[p]
		overdue := func(op *history.Op) bool {
			return op.Call > bound && op.Call < at && !c.Served(op) && slices.Contains(c.Pairs(op), p)
		}
		switch {
		case known && at <= bound:
			whole = max(whole, at)
		case known && len(asked[p]) == 1 && !slices.ContainsFunc(ops, overdue):
			silent = append(silent, p) // a single request may fail in a recovered system too
		case len(asked[p]) > 0 && tried[p] && h.End >= bound:
			when := "none was served later"
			if known {
				when = "the first was served after " + seconds(at-h.Healed).Text
			}
			return history.Refuted(examples(asked[p]), "%s: none of %s was served within %s of the last heal (%s); %s%s",
				p, plural.Count(len(asked[p]), "request"), seconds(c.Within), seconds(h.Healed), when, errorsOf(asked[p], never))
		default:
			silent = append(silent, p)
		}
	}
	if name, asked, late := c.neverRecovered(ops, bound); name != "" {
		return history.Refuted(examples(asked), "%s was never served after the last heal, despite %s, %d of them more than %s after the heal%s",
			name, plural.Count(len(asked), "request"), late, seconds(c.Within), errorsOf(asked, never))
	}
	kinds := writeKinds(after(h, nil), c.Writes)
	written := c.written(h, kinds)
	if written.Verdict == history.Fail {
		return written
	}
	retries := c.retries(kinds)
	if len(silent) > 0 {
		whole = bound
	}
	total, served := 0, 0
	var unserved []*history.Op
	for _, op := range ops {
		if op.Call < whole || retries[op] || op.Call+c.Deadline > h.End && !c.Served(op) {
			continue
		}
		total++
		if c.Served(op) {
			served++
		} else {
			unserved = append(unserved, op)
		}
	}
	r := c.judge(h, silent, total, served, unserved, whole)
	if r.Chance && 2*served < total {
		r.Ops = examples(unserved)
	}
	for _, p := range silent {
		if _, recovered := back[p]; r.Chance && !recovered {
			r.Ops = append(r.Ops, examples(asked[p])...)
		}
	}
	if r.Verdict == history.Pass && written.Verdict != history.Pass {
		r = written
	} else if r.Chance && written.Verdict != history.Pass {
		r.Ops = append(r.Ops, written.Ops...)
	}
	r.Evidence = map[string]any{"asked": total, "served": served, "pairs": len(pairs), "back_ms": max(0, whole-h.Healed).Milliseconds()}
	r.Shares = []history.Share{{What: c.Class + " after recovery were served", Good: served, Total: total, PerMille: c.PerMille}}
	return r
}

// stillTrying reports whether op shows a client without service in the second half of the recovery time, or later.
// Without such an operation, as after a short recovery phase, the system may have recovered in time unobserved.
func (c Recovery) stillTrying(h *history.History, op *history.Op, served bool) bool {
	return op.Return > h.Healed+c.Within/2 && (!served || op.Call <= h.Healed+c.Within)
}

// written judges whether writes were acknowledged again after the last heal.
func (c Recovery) written(h *history.History, kinds []*writeKind) history.Result {
	bound := h.Healed + c.Within
	r := history.Passed("writes were acknowledged")
	if c.Writes != nil && !slices.ContainsFunc(kinds, func(k *writeKind) bool { return k.acked }) {
		r = history.Scarce("no write was acknowledged after the last heal (%s)", seconds(h.Healed))
	}
	for _, k := range kinds {
		if k.acked && k.first <= bound {
			continue
		}
		inTime := k.count(func(op *history.Op) bool { return op.Call <= bound })
		unservedLate := k.count(func(op *history.Op) bool { return op.Call > bound && c.unserved(op) })
		tried := k.count(func(op *history.Op) bool { return c.stillTrying(h, op, op.Outcome == history.OK) }) > 0
		switch {
		case !tried && inTime >= writesLeast && h.End >= bound:
			r = history.Scarce("%s: writes were attempted only just after the last heal (%s)", k.name, seconds(h.Healed))
		case k.acked && inTime >= writesLeast:
			return history.Refuted(k.examples(), "%s: the first write was acknowledged %s after the last heal (%s); the limit is %s%s",
				k.name, seconds(k.first-h.Healed), seconds(h.Healed), seconds(c.Within),
				errorsOf(k.ops, func(op *history.Op) bool { return op.Call >= k.first }))
		case k.acked || len(k.ops) < writesLeast && unservedLate < insist:
		case h.End >= bound:
			return history.Refuted(k.examples(), "%s: none of %s was acknowledged after the last heal (%s)%s",
				k.name, plural.Count(len(k.ops), "write"), seconds(h.Healed), errorsOf(k.ops, never))
		default:
			r = history.Doubted("%s: none of %s was acknowledged after the last heal (%s), but the run ended less than %s after it%s",
				k.name, plural.Count(len(k.ops), "write"), seconds(h.Healed), seconds(c.Within), errorsOf(k.ops, never))
		}
	}
	for _, k := range kinds {
		if r.Verdict != history.Pass && !k.acked {
			r.Ops = append(r.Ops, k.examples()...)
		}
	}
	return r
}

// unserved reports whether an operation got no reply that counts as a success. c.Served is consulted only for the
// operations that c.Of selects.
func (c Recovery) unserved(op *history.Op) bool {
	if c.Of != nil && !c.Of(op) {
		return op.Outcome == history.Unknown
	}
	return !c.Served(op)
}

// retries returns the unserved writes that preceded the first acknowledgement of their kind, if c.Retried is set.
func (c Recovery) retries(kinds []*writeKind) map[*history.Op]bool {
	retries := map[*history.Op]bool{}
	for _, k := range kinds {
		for _, op := range k.ops {
			if c.Retried && k.acked && op.Call < k.first && !c.Served(op) {
				retries[op] = true
			}
		}
	}
	return retries
}

// insist is the number of requests that must go unserved after the recovery deadline for the check to fail.
const insist = 2

// neverRecovered returns the first item named by c.Each that was never served. It also returns the operations that
// requested the item, and how many of them started after the recovery deadline.
func (c Recovery) neverRecovered(ops []*history.Op, bound time.Duration) (name string, asked []*history.Op, late int) {
	if c.Each == nil {
		return "", nil, 0
	}
	type thing struct {
		asked  []*history.Op
		late   int // requests called after the recovery time
		served bool
	}
	things := map[string]*thing{}
	var order []string
	for _, op := range ops {
		for _, n := range c.Each(op) {
			t := things[n]
			if t == nil {
				t = &thing{}
				things[n] = t
				order = append(order, n)
			}
			t.served = t.served || c.Served(op)
			t.asked = append(t.asked, op)
			if op.Call >= bound {
				t.late++
			}
		}
	}
	for _, n := range order {
		if t := things[n]; !t.served && t.late >= insist {
			return n, t.asked, t.late
		}
	}
	return "", nil, 0
}

// after returns the operations that started after the last heal, final reads included. A non-nil predicate filters the
// operations.
func after(h *history.History, of func(*history.Op) bool) []*history.Op {
	var ops []*history.Op
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Call >= h.Healed && (of == nil || of(op)) {
			ops = append(ops, op)
		}
	}
	return ops
}

func (c Recovery) judge(h *history.History, silent []string, total, served int, unserved []*history.Op, whole time.Duration) history.Result {
	if c.Unfinished != nil && h.End >= h.Healed+c.Within {
		if left := c.Unfinished(h); len(left) > 0 {
			return history.Refuted(nil, "accepted work was still unfinished %s after the last heal: %s",
				seconds(h.End-h.Healed), strings.Join(left[:min(3, len(left))], ", "))
		}
	}
	switch {
	case total >= c.AtLeast && BelowShare(served, total, c.PerMille):
		return history.Refuted(examples(unserved), "after service resumed at %s, only %d of %d %s were served; %s are required%s",
			seconds(whole), served, total, c.Class, percent(c.PerMille), errorsOf(unserved, never))
	case len(silent) > 0:
		return history.Scarce("too few requests within %s of the last heal to judge %s", seconds(c.Within), strings.Join(silent[:min(3, len(silent))], ", "))
	case total < c.AtLeast:
		return history.Scarce("too few %s after recovery (%d; the minimum is %d)", c.Class, total, c.AtLeast)
	}
	samples := history.Samples{What: c.Class, Count: total, After: total, Minimum: c.AtLeast}
	if len(h.Windows) == 0 {
		return history.Passed("the run had no faults; %d of %d %s were served", served, total, c.Class).
			Summarized("%d of %d served, without faults", served, total).Sampled(samples)
	}
	return history.Passed("service resumed %s after the last fault was healed; then %d of %d %s were served",
		seconds(max(0, whole-h.Healed)), served, total, c.Class).
		Summarized("%.1f s after the last fault", max(0, whole-h.Healed).Seconds()).Sampled(samples)
}
