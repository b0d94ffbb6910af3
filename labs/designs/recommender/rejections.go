package recommender

import (
	"fmt"
	"math"
	"slices"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	r "faultlab/nodes/designs/recommender"
	"faultlab/nodes/replicated"
)

// This file generates invalid requests, and judges the replies to them.

const invalidShare = 2 // percentage of a client's requests, apart from its events, that are invalid

// invalid returns a request with one defect. Successive calls cycle through all defects.
func (w *workload) invalid(c *labs.Client) any {
	w.wrong++
	once, user := replicated.Once{Session: c.Identity, Number: c.Number}, name(w.someone(c))
	seen := func(change func(*r.Seen)) any {
		b := r.Seen{Once: once, User: user, Shown: r.Shown{Items: []int{0, 1, 2, 3, 9}, Model: "nothing"}}
		change(&b)
		return b
	}
	try := func(name string, a, b int, model string) any {
		return r.Experiment{Once: once, Name: name, Variants: []r.Variant{{Name: "no", Buckets: a}, {Name: "b", Model: model, Buckets: b}}}
	}
	all := []any{
		seen(func(b *r.Seen) { b.Items = []int{0, 1, 2, 3, r.Items} }),
		seen(func(b *r.Seen) { b.Items = []int{0, 1, 2, 3, -1} }),
		seen(func(b *r.Seen) { b.Items = []int{0, 1, 2, 3, 2} }),
		seen(func(b *r.Seen) { b.Items = []int{0, 1, 2, 3} }),
		seen(func(b *r.Seen) { b.Items = []int{0, 1, 2, 3, 4, 5} }),
		seen(func(b *r.Seen) { b.AsOf = math.MaxInt32 }),
		seen(func(b *r.Seen) { b.AsOf = -1 }),
		seen(func(b *r.Seen) { b.Table = -1 }),
		seen(func(b *r.Seen) { b.User = "nobody" }),
		r.Click{Once: once, User: user, Item: 1, Seen: 0},
		r.Click{Once: once, User: user, Item: 1, Seen: math.MaxInt32},
		r.Recommend{User: "nobody"},
		r.Offer{Once: once, Model: make(r.Model, 7)},
		r.Promote{Once: once, Model: "nothing"},
		try("", 1, 1, ""),
		try("y1", 0, 1, ""),
		try("y1", 1, 0, ""),
		try("y1", 1, 1, "nothing"),
		try("y1", 999, 999, ""),
		r.Experiment{Once: once, Name: "y1", Variants: []r.Variant{{Name: "no", Buckets: 1}}},
		r.Experiment{Once: once, Name: "y1", Variants: []r.Variant{{Name: "no", Buckets: 1}, {Name: "b", Buckets: 1}, {Name: "c", Buckets: 1}}},
		try(w.known(c), 1, 1, ""),
	}
	return all[w.wrong%len(all)]
}

// known picks one of the three experiments at random. It returns the name if that experiment has started, and ""
// otherwise.
func (w *workload) known(c *labs.Client) string {
	if name := fmt.Sprint("x", 1+c.Rand.IntN(3)); w.began[name] {
		return name
	}
	return ""
}

// isInvalid reports whether a request is one that workload.invalid generates, and must therefore be rejected. It
// recognizes those requests by marker values, such as the model "nothing".
func isInvalid(in any) bool {
	switch b := in.(type) {
	case r.Seen:
		return b.Model == "nothing"
	case r.Click:
		return b.Seen < 1 || b.Seen == math.MaxInt32
	case r.Recommend:
		return b.User == "nobody"
	case r.Offer:
		return len(b.Model) == 7
	case r.Promote:
		return b.Model == "nothing"
	case r.Experiment:
		return !b.End && (len(b.Variants) != 2 || b.Variants[0].Name == "no")
	}
	return false
}

// rejections judges S9: invalid requests are rejected, and no valid request is rejected as invalid.
func rejections(f *facts) history.Result {
	refused := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		no, isRefused := op.Out.(replicated.Refused)
		switch invalid := isInvalid(op.In); {
		case !invalid && isRefused && wronglyRefused(op.In, no.Why):
			return history.Refuted([]int{i}, "%s was valid, but was rejected with %q", describe(op), no.Why)
		case !invalid:
		case isRefused:
			refused++
		case op.Outcome == history.OK:
			return history.Refuted([]int{i}, "%s was invalid, but succeeded", describe(op))
		case op.ClientFault == "" && f.faultFree(op.Call, op.Return) && !judging.Reordered(f.h, op.Call, op.Return):
			return history.Refuted([]int{i}, "%s was invalid, but was not rejected although no fault was active",
				describe(op))
		}
	}
	return judging.Enough(history.Passed("%d invalid requests were rejected",
		refused), refused, 20, "invalid requests were rejected")
}

// wronglyRefused reports whether rejecting a valid request for the given reason is wrong in every state of the system.
func wronglyRefused(in any, why string) bool {
	switch in := in.(type) {
	case r.Seen:
		return true
	case r.Log:
		return slices.Contains(regions, in.Region)
	case r.Experiment:
		needsModel := slices.ContainsFunc(in.Variants, func(v r.Variant) bool { return v.Model != "" && v.Model != popular })
		if why == r.NoModel {
			return !needsModel
		}
	}
	return why == r.NoExperiment
}
