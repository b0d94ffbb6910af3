package recommender

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/pack"
	r "faultlab/nodes/recommender"
)

// This file judges what users were shown: S2, S5, S6 and S7.

func servedAsTrained(f *facts) history.Result {
	served, models := 0, map[string]bool{}
	var others [4]draws // the fifth items, by quarters of all items
	for i := range f.h.Ops {
		in, out, ok := got(&f.h.Ops[i])
		if !ok || out.Table >= len(f.tables) {
			continue // the run ended before the job did whose table it is
		}
		table := &f.tables[out.Table]
		score := func(item int) float64 { return float64(table[item]) }
		if m := f.minds[out.Model]; m != nil {
			u := m.taste(f.logs[slices.Index(regions, in.User[:1])].known(in.User, out.AsOf))
			score = func(item int) float64 { return m.score(u, item, step(table[item])) }
			served++
			models[out.Model] = true
		} else if out.Model != "popular" {
			continue // S4 judges it
		}
		if want := four(score); len(out.Items) != 5 || !slices.Equal(out.Items[:4], want) || slices.Contains(want, out.Items[4]) {
			return history.Refuted([]int{i}, "%s was shown %v by %s, and the best are %v", in.User, out.Items, out.Model, want)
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
			return history.Refuted(nil, "of the items from %d on %.0f were shown at random, and should be %.0f: others are never learnt of", q*r.Items/len(others), x.seen, x.mean)
		}
	}
	res := history.Passed("%d recommendations are what %d models give", served, len(models))
	return judging.EnoughFaultFree(f.h, judging.Enough(res, served, 300, "recommendations were by a model"), len(models), 2, "models served")
}

// Draws are how often something was drawn that has a known chance each time.
type draws struct{ seen, mean, variance float64 }

func (d *draws) add(is bool, chance float64) {
	if is {
		d.seen++
	}
	d.mean += chance
	d.variance += float64(chance * (1 - chance))
}

// seldom says whether it was drawn so often, or so rarely, as in fewer than one of ten million runs (Bernstein's bound).
func (d *draws) seldom() bool {
	off := math.Abs(d.seen - d.mean)
	return 2*math.Exp(-off*off/2/(d.variance+off/3)) < 1e-8
}

func oneVariant(f *facts) history.Result {
	first, twice := map[string]int{}, map[string]bool{}
	for i := range f.h.Ops {
		in, out, ok := got(&f.h.Ops[i])
		if !ok {
			continue
		}
		want := f.variant(in.User)
		if out.Variant == "" {
			if x := f.started[want[:max(0, len(want)-2)]]; want != "" && out.Model != "popular" && f.h.Ops[i].Call > x.from+2*time.Second && f.h.Ops[i].Return < x.to && f.calm(f.h.Ops[i].Call, f.h.Ops[i].Return, 5*time.Second) {
				return history.Refuted([]int{i}, "%s is in bucket %d, which is of %s, and was given no variant", in.User, bucket(in.User), want)
			}
			continue
		}
		if before, again := first[in.User]; again && f.h.Ops[before].Out.(r.Recommended).Variant != out.Variant {
			return history.Refuted([]int{before, i}, "%s got %s, and then %s", in.User, f.h.Ops[before].Out.(r.Recommended).Variant, out.Variant)
		} else if again {
			twice[in.User] = true
		} else {
			first[in.User] = i
		}
		if out.Variant != want {
			return history.Refuted([]int{i}, "%s is in bucket %d, which is of %q, and got %s", in.User, bucket(in.User), want, out.Variant)
		}
	}
	return judging.Enough(history.Passed("%d users got one variant each, again and again", len(twice)), len(twice), 200, "users got a variant twice")
}

func bucket(user string) int { return int(pack.Hash(user) % 1000) }

// variant is that of a user by the buckets, "" if there is none.
func (f *facts) variant(user string) string {
	for _, x := range f.started {
		from := x.From
		for _, v := range x.Variants {
			if b := bucket(user); b >= from && b < from+v.Buckets {
				return x.Name + "/" + v.Name
			}
			from += v.Buckets
		}
	}
	return ""
}

func rollbackHolds(f *facts) history.Result {
	served, withdrawn, failed, next := 0, 0, 0, 0
	serves, since := "", time.Duration(0) // what the registry says, and from when on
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
			return history.Refuted([]int{i}, "%s serves model %s, which failed its test", op.Node, out.Model)
		}
		for ; next < len(f.records) && f.records[next].at <= op.Return; next++ {
			serves, since = f.records[next].Serves, f.records[next].at
		}
		if !ok || !recommends(op) || op.Call < since+2*time.Second || !f.calm(op.Call, op.Return, 5*time.Second) {
			continue
		}
		served++
		if want := cmp.Or(f.modelOf(in.User, op.Call), serves, "popular"); out.Model != want {
			return history.Refuted([]int{i}, "%s serves %s by model %s at %.3f s, and by the registry it is %s since %.3f s", op.Node, in.User, out.Model, op.Call.Seconds(), want, since.Seconds())
		}
	}
	return judging.Enough(history.Passed("%d recommendations were by the model that the registry named, after %d rollbacks; %d models failed their tests and none of them serves", served, withdrawn, failed), served, 100, "recommendations were made with nothing wrong")
}

// modelOf is the model that an experiment has for a user at a time, "" if it is the one for all.
func (f *facts) modelOf(user string, at time.Duration) string {
	experiment, variant, _ := strings.Cut(f.variant(user), "/")
	x, known := f.started[experiment]
	if !known || at < x.from || at > x.to {
		return ""
	}
	return x.Variants[slices.IndexFunc(x.Variants, func(v r.Variant) bool { return v.Name == variant })].Model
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
	case popular == 0 && f.h.Healed < time.Minute:
		return history.Scarce("the run ended before the model of a second job was served; a run of 1m is long enough")
	case jobs < 2:
		return history.Refuted(nil, "fewer than 2 models were promoted in %.0f s without a fault", f.h.End.Seconds())
	case ours < 1.2*popular:
		return history.Refuted(nil, "from the second job on users click %.2f times as much as they would of the popular items", ours/popular)
	}
	for i := range f.h.Ops {
		in, report := f.h.Ops[i].In.(r.Report)
		out, ok := f.h.Ops[i].Out.(r.Reported)
		want := map[string]string{"x1": "b", "x2": "draw", "x3": "draw"}[in.Experiment]
		if report && ok && f.h.Ops[i].Phase == history.Final && out.Verdict != want {
			return history.Refuted([]int{i}, "%s says %s, and should say %s", in.Experiment, out.Verdict, want)
		}
	}
	return judging.Enough(history.Passed("%d exposures; from the second job on users click %.2f times as much as they would of the popular items", exposures, ours/popular), exposures, 2000, "exposures")
}
