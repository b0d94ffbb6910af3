package recommender

import (
	"cmp"
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	r "faultlab/nodes/designs/recommender"
)

// This file judges the recommendations that users got: S2, S6 and S7.

func servedAsTrained(f *facts) history.Result {
	served, models := 0, map[string]bool{}
	var others [4]draws // how often the random item fell into each quarter of the item numbers
	for i := range f.h.Ops {
		in, out, ok := got(&f.h.Ops[i])
		if !ok || out.Table >= len(f.tables) {
			continue // the history lacks the end of the job that produced this table
		}
		table := &f.tables[out.Table]
		score := func(item int) float64 { return float64(table[item]) }
		if m := f.minds[out.Model]; m != nil {
			u := m.taste(f.logs[slices.Index(regions, in.User[:1])].known(in.User, out.AsOf))
			score = func(item int) float64 { return m.score(u, item, step(table[item])) }
			served++
			models[out.Model] = true
		} else if out.Model != popular {
			continue // S4 reports an unknown model
		}
		if want := four(score); len(out.Items) != 5 || !slices.Equal(out.Items[:4], want) || slices.Contains(want, out.Items[4]) {
			return history.Refuted([]int{i}, "%s returned the items %v, but the top 4 items of model %s are %v",
				describe(&f.h.Ops[i]), out.Items, out.Model, want)
		} else {
			for q := range others {
				in := func(item int) bool { return item*len(others)/r.Items == q }
				free := r.Items / len(others)
				for _, item := range want {
					if in(item) {
						free--
					}
				}
				others[q].add(in(out.Items[4]), float64(free)/(r.Items-4))
			}
		}
	}
	for q, x := range others {
		if x.seldom() {
			return history.Refuted(nil, "items %d to %d were picked as the random recommendation %.0f times, "+
				"but a uniform choice gives about %.0f",
				q*r.Items/len(others), (q+1)*r.Items/len(others)-1, x.seen, x.mean)
		}
	}
	res := history.Passed("%d recommendations match the output of %s", served, plural.Count(len(models), "model"))
	return judging.EnoughFaultFree(f.h, judging.Enough(res, served, 300, "recommendations came from a model"), len(models), 2, "models were served")
}

// draws counts the successes in a series of random trials with known probabilities, and holds the count's expected value
// and variance.
type draws struct{ seen, mean, variance float64 }

func (d *draws) add(is bool, chance float64) {
	if is {
		d.seen++
	}
	d.mean += chance
	d.variance += float64(chance * (1 - chance))
}

// seldom reports whether the observed count is implausibly far from its expected value. It uses Bernstein's inequality,
// with a probability threshold of 1e-8.
func (d *draws) seldom() bool {
	off := math.Abs(d.seen - d.mean)
	return 2*math.Exp(-off*off/2/(d.variance+off/3)) < 1e-8
}

func rollbackHolds(f *facts) history.Result {
	served, withdrawn, failed, next := 0, 0, 0, 0
	serves, since := "", time.Duration(0) // the registry's current model, and the time of the registry's last change
	for _, x := range f.records {
		if x.What == "withdrawn" {
			withdrawn++
		}
		if x.What == "failed" {
			failed++
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, out, ok := got(op)
		if ok && f.failed[out.Model] {
			return history.Refuted([]int{i}, "%s was answered by model %s, which failed validation",
				describe(op), out.Model)
		}
		for ; next < len(f.records) && f.records[next].at <= op.Return; next++ {
			serves, since = f.records[next].Serves, f.records[next].at
		}
		if !ok || !recommends(op) || op.Call < since+followed || !f.faultFree(op.Call, op.Return) {
			continue
		}
		served++
		if want := cmp.Or(f.modelOf(in.User, op.Call), serves, "popular"); out.Model != want {
			return history.Refuted([]int{i},
				"%s was answered by model %s, but the registry had been naming model %s as the current model since %s",
				describe(op), out.Model, want, judging.Seconds(since))
		}
	}
	res := history.Passed("%d recommendations came from the registry's current model (%s, %s)",
		served, plural.Count(withdrawn, "rollback"), plural.Count(failed, "failed validation"))
	return judging.Enough(res, served, 100, "recommendations were made while no fault was active")
}

// modelOf returns the model that an experiment assigns to a user at the given time, or "" if the user gets the default
// model.
func (f *facts) modelOf(user string, at time.Duration) string {
	for _, x := range f.started {
		if v, in := x.variantOf(user); in && x.from <= at && at <= x.to {
			return v.Model
		}
	}
	return ""
}

func learns(f *facts) history.Result {
	tastes, jobs := newTastes(), 0
	from := f.h.End
	for _, x := range f.records {
		if x.What == "promoted" {
			if jobs++; jobs == 2 {
				from = x.at
			}
		}
	}
	ours, popular, exposures := 0.0, 0.0, 0
	for i := range f.h.Ops {
		in, out, ok := got(&f.h.Ops[i])
		if !ok {
			continue
		}
		if exposures++; f.h.Ops[i].Call < from || !f.trained[out.Model] {
			continue
		}
		table := &f.tables[min(out.Table, len(f.tables)-1)]
		for n, item := range four(func(item int) float64 { return float64(table[item]) }) {
			popular += tastes.chance(number(in.User), item)
			ours += tastes.chance(number(in.User), out.Items[n])
		}
	}
	switch {
	case popular == 0 && f.h.Healed < 4*r.JobEvery:
		return history.Scarce("the run ended before the model of a second training job was served; "+
			"the run must last at least %s", judging.Limit(4*r.JobEvery))
	case jobs < 2:
		return history.Refuted(nil, "fewer than 2 models were promoted in %s without a fault", judging.Seconds(f.h.End))
	case ours < 1.2*popular:
		return history.Refuted(nil,
			"from the second training job onwards, models got only %.2f times as many clicks as the most popular items",
			ours/popular)
	}
	for i := range f.h.Ops {
		in, report := f.h.Ops[i].In.(r.Report)
		out, ok := f.h.Ops[i].Out.(r.Reported)
		want := map[string]string{"x1": "b", "x2": "draw", "x3": "draw"}[in.Experiment]
		if report && ok && f.h.Ops[i].Phase == history.Final && out.Verdict != want {
			return history.Refuted([]int{i}, "the final report of experiment %s has the verdict %q instead of %q",
				in.Experiment, out.Verdict, want)
		}
	}
	res := history.Passed("from the second training job onwards, models got %.2f times as many clicks as the most "+
		"popular items", ours/popular)
	return judging.Enough(res, exposures, 2000, "recommendations were made")
}
