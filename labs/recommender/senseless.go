package recommender

import (
	"fmt"
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	r "faultlab/nodes/recommender"
	"faultlab/nodes/replicated"
)

// This file is what nobody can do: how clients ask for it now and then, and what they must be told.

const senselessly = 2 // of a hundred looks

// senseless makes a request of which one thing is wrong: another one each time. The first client alone asks for experiments.
func (w *workload) senseless(c *labs.Client) any {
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

// known is the name of an experiment that there is or was.
func (w *workload) known(c *labs.Client) string {
	if name := fmt.Sprint("x", 1+c.Rand.IntN(3)); w.began[name] {
		return name
	}
	return ""
}

// isSenseless says that nobody can do a request, whenever it is asked.
func isSenseless(in any) bool {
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
		return !b.End && b.Variants[0].Name == "no"
	}
	return false
}

// overtaken says that messages of an operation may have been held back, and between regions for longer than its client waits.
func (f *facts) overtaken(op *history.Op) bool {
	return slices.ContainsFunc(f.h.Windows, func(w history.Window) bool { return w.Kind == "reorder" && w.Start < op.Return && w.End > op.Call })
}

// refusedWithCause judges S9.
func refusedWithCause(f *facts) history.Result {
	refused := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		_, no := op.Out.(replicated.Refused)
		if !isSenseless(op.In) {
			if _, seen := op.In.(r.Seen); seen && no {
				return history.Refuted([]int{i}, "%+v is refused (%v), and nothing is wrong with it", op.In, op.Out)
			}
			if out, _ := op.Out.(replicated.Refused); out.Why == r.NoExperiment {
				return history.Refuted([]int{i}, "%+v is refused, and is an experiment", op.In)
			}
			if x, is := op.In.(r.Experiment); is && op.Out == any(replicated.Refused{Why: r.NoModel}) && !slices.ContainsFunc(x.Variants, func(v r.Variant) bool { return v.Model != "" && v.Model != "popular" }) {
				return history.Refuted([]int{i}, "%+v is refused for its models, which are there always", op.In)
			}
			continue
		}
		if no {
			refused++
		} else if op.Outcome == history.OK || f.calm(op.Call, op.Return, 5*time.Second) && !f.overtaken(op) {
			return history.Refuted([]int{i}, "%+v cannot be done, and is answered with %+v", op.In, op.Out)
		}
	}
	return judging.Enough(history.Passed("%d requests that nobody could do were refused", refused), refused, 20, "requests were such as nobody can do")
}
