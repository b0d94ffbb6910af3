package analytics

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	a "faultlab/nodes/designs/analytics"
	"faultlab/nodes/replicated"
)

// This file generates the invalid requests that clients occasionally send, and checks that they are rejected.

const (
	invalidPercent = 3     // percentage of requests that are invalid
	invalidPrefix  = "no " // prefix of the IDs of invalid requests
)

// invalidRequest returns a request with one defect. Successive calls cycle through the defects. One defect is to reuse
// the ID of a completed query. For that defect, invalidRequest returns nil if the client has no completed query yet.
func (w *workload) invalidRequest(c *labs.Client, x *app) any {
	w.wrong++
	id, home := invalidPrefix+w.id(c), name(c.Region, c.Rand.IntN(people), false)
	ask := func(change func(*a.Ask)) any {
		b := a.Ask{ID: id, Consumer: "nobody", Metric: visits, Window: 1, Regions: []string{"A", "B"}, Epsilon: 1}
		change(&b)
		return b
	}
	events := func(change func(*a.Event)) any {
		e := a.Event{User: home, Metric: visits, Bucket: 1, Mark: a.Mark(c.Rand)}
		change(&e)
		return a.Events{ID: id, Events: []a.Event{{User: home, Metric: visits, Bucket: 1, Mark: a.Mark(c.Rand)}, e}}
	}
	shared := func(change func(*a.Shared)) any {
		three := [][]byte{{1}, {2}, {3}}
		b := a.Shared{ID: id, Users: []string{home}, Metric: income, Sealed: a.Sealed{To: w.t.In(c.Region), Keys: three, Boxes: three, Public: three}}
		b.Nonces = slices.Repeat([][]byte{make([]byte, 16)}, 3)
		change(&b)
		return b
	}
	all := []func() any{
		func() any { return ask(func(b *a.Ask) { b.ID = "" }) },
		func() any { return ask(func(b *a.Ask) { b.Consumer = "" }) },
		func() any { return ask(func(b *a.Ask) { b.Metric = "visits" }) },
		func() any { return ask(func(b *a.Ask) { b.Metric = "likes/p1" }) },
		func() any { return ask(func(b *a.Ask) { b.Window = 0 }) },
		func() any { return ask(func(b *a.Ask) { b.Epsilon = 3 }) },
		func() any { return ask(func(b *a.Ask) { b.Regions = nil }) },
		func() any { return ask(func(b *a.Ask) { b.Regions = []string{"B", "A"} }) },
		func() any { return ask(func(b *a.Ask) { b.Regions = []string{"A", "A"} }) },
		func() any { return ask(func(b *a.Ask) { b.Regions = []string{"A", "X"} }) },
		func() any { return events(func(e *a.Event) { e.Bucket = -1 }) },
		func() any { return events(func(e *a.Event) { e.Bucket = a.Buckets }) },
		func() any { return events(func(e *a.Event) { e.Metric = income }) },
		func() any { return events(func(e *a.Event) { e.User = "X" + e.User[1:] }) },
		func() any { return a.Events{ID: id} },
		func() any { return shared(func(b *a.Shared) { b.Metric = visits }) },
		func() any { return shared(func(b *a.Shared) { b.To = []nodes.ID{b.To[1], b.To[0], b.To[2]} }) },
		func() any { return shared(func(b *a.Shared) { b.Keys = b.Keys[:2] }) },
		func() any { return shared(func(b *a.Shared) { b.Boxes = b.Boxes[:2] }) },
		func() any { return shared(func(b *a.Shared) { b.Public = b.Public[:2] }) },
		func() any { return shared(func(b *a.Shared) { b.Nonces = b.Nonces[:2] }) },
		func() any { return shared(func(b *a.Shared) { b.Nonces[1] = b.Nonces[1][:8] }) },
		func() any { return a.Proof{Region: c.Region, ID: id, Since: -1} },
		func() any { return a.Proof{Region: c.Region, ID: id, Since: 1 << 20} },
		func() any { return x.another(c) },
		func() any { return x.another(c) },
	}
	return all[w.wrong%len(all)]()
}

// another returns a modified copy of one of the client's completed queries. The copy keeps the original ID. It returns
// nil if the client has no completed query.
func (x *app) another(c *labs.Client) any {
	if len(x.asked) == 0 {
		return nil
	}
	b := x.asked[c.Rand.IntN(len(x.asked))]
	if b.Epsilon = 5 - b.Epsilon; b.Epsilon == 3 || c.Rand.IntN(2) == 0 {
		b.Epsilon, b.Window = 1, b.Window+1
	}
	return b
}

// isInvalid reports whether a request is one of the malformed requests that the workload generates. It recognizes them
// by their IDs.
func isInvalid(in any) bool {
	switch b := in.(type) {
	case a.Ask:
		return b.ID == "" || strings.HasPrefix(b.ID, invalidPrefix)
	case a.Proof:
		return strings.HasPrefix(b.ID, invalidPrefix)
	}
	return strings.HasPrefix(batchID(in), invalidPrefix)
}

// isLookup reports whether op is a generated request for a dashboard or for keys. All such requests are valid.
func isLookup(op *history.Op) bool {
	switch op.In.(type) {
	case a.Dashboard, a.Keys:
		return op.ClientFault != nemesis.Manual
	}
	return false
}

// refusedWithCause checks P9: a malformed request is rejected as invalid, and a query that reuses the ID of a different
// query is rejected as other_question.
func refusedWithCause(f *facts) history.Result {
	refused := 0
	for i := range f.h.Ops {
		op, why := &f.h.Ops[i], ""
		no, refuses := op.Out.(replicated.Refused)
		switch {
		case isInvalid(op.In):
			why = a.WhyInvalid
		case slices.Contains(f.others, i):
			why = a.WhyOther
		case isLookup(op) && refuses:
			return history.Refuted([]int{i}, "%s was valid, but got %s", describe(op), outcome(op.Out))
		default:
			continue
		}
		if refuses && no.Why == why {
			refused++
		} else if refuses || op.Outcome == history.OK || f.faultFree(op.Call-judging.Elections(f.t, 5*time.Second), op.Return) {
			return history.Refuted([]int{i}, "%s should have been rejected with the error %q, but got %s", describe(op), why, outcome(op.Out))
		}
	}
	r := history.Passed("%s got the expected error code", plural.Count(refused, "invalid request"))
	return judging.Enough(r, refused, 20, "invalid requests were rejected")
}
