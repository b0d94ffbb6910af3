package recommender

import (
	"maps"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	r "faultlab/nodes/designs/recommender"
	"faultlab/nodes/pack"
)

// This file judges from the clients' history which experiment variant each user got (S5), and from which model (S15).

const popular = "popular" // the model name that stands for the most popular items

// requestedExperiments returns the possible definitions of each experiment, by name. If a request to start the
// experiment was acknowledged, that request gives the only definition. Otherwise each request with an unknown outcome
// gives one possible definition. The experiment definitely ran during a definition's interval [from, to].
//
// The bucket ranges of the experiments are consecutive, for three reasons. The registry assigns the lowest free
// buckets. The workload starts an experiment only after the previous one was acknowledged. The workload ends only the
// last experiment.
func requestedExperiments(h *history.History) map[string][]started {
	all, free := map[string][]started{}, 0
	for i := range h.Ops {
		op := &h.Ops[i]
		in, ok := op.In.(r.Experiment)
		if !ok || op.Outcome == history.Failed || isInvalid(in) {
			continue
		}
		possible := all[in.Name]
		if in.End {
			for j := range possible {
				possible[j].to = min(possible[j].to, op.Call)
			}
			continue
		}
		x := started{r.Running{Name: in.Name, From: free, Variants: in.Variants}, h.End, h.End}
		if len(possible) > 0 {
			x.From = possible[0].From
		} else {
			free += in.Variants[0].Buckets + in.Variants[1].Buckets
		}
		if op.Outcome == history.OK {
			x.from, possible = op.Return, nil
		}
		all[in.Name] = append(possible, x)
	}
	return all
}

func bucket(user string) int { return int(pack.Hash(user) % 1000) }

// variantOf returns the variant that the experiment assigns to a user, based on the user's hash bucket. It returns
// false if that bucket is not part of the experiment.
func (x started) variantOf(user string) (v r.Variant, in bool) {
	b := bucket(user) - x.From
	for _, v := range x.Variants {
		if 0 <= b && b < v.Buckets {
			return v, true
		}
		b -= v.Buckets
	}
	return v, false
}

func oneVariant(f *facts) history.Result {
	first, twice := map[string]*history.Op{}, map[string]bool{}
	names := slices.Sorted(maps.Keys(f.requested))
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, out, ok := got(op)
		if !ok {
			continue
		}
		if out.Variant == "" {
			for _, name := range names {
				x := f.requested[name][0]
				v, member := x.variantOf(in.User)
				running := op.Call > x.from+followed && op.Return < x.to
				if member && running && out.Model != popular && f.faultFree(op.Call, op.Return) {
					return history.Refuted([]int{i}, "%s got no variant, but the user's hash bucket %d belongs to variant %s/%s",
						describe(op), bucket(in.User), name, v.Name)
				}
			}
			continue
		}
		if before := first[in.User]; before == nil {
			first[in.User] = op
		} else if _, earlier, _ := got(before); earlier.Variant != out.Variant {
			return history.Refuted([]int{before.Index, i}, "%s got variant %s, but the same user got variant %s at %s",
				describe(op), out.Variant, earlier.Variant, judging.Seconds(before.Call))
		} else {
			twice[in.User] = true
		}
		experiment, name, _ := strings.Cut(out.Variant, "/")
		if !slices.ContainsFunc(f.requested[experiment], func(x started) bool {
			v, member := x.variantOf(in.User)
			return member && v.Name == name
		}) {
			return history.Refuted([]int{i}, "%s got variant %s, but the user's hash bucket %d does not belong to that variant",
				describe(op), out.Variant, bucket(in.User))
		}
	}
	res := history.Passed("%d users got the same experiment variant on every repeated request", len(twice))
	return judging.Enough(res, len(twice), 200, "users got an experiment variant more than once")
}

// variantsUseTheirModels judges S15: if a recommendation names an experiment variant, it was computed by that variant's
// model. Experiment reports attribute each recommendation to the variant that it names. Falling back to the popular
// items under a variant's name would therefore bias that variant's result.
func variantsUseTheirModels(f *facts) history.Result {
	named, fallbacks := 0, 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		_, out, ok := got(op)
		if !ok {
			continue
		}
		if out.Variant == "" && out.Model == popular {
			fallbacks++
		}
		experiment, name, _ := strings.Cut(out.Variant, "/")
		for _, x := range f.requested[experiment] {
			at := slices.IndexFunc(x.Variants, func(v r.Variant) bool { return v.Name == name })
			if at < 0 {
				continue // S5 reports an unknown variant
			}
			switch want := x.Variants[at].Model; {
			case out.Model == popular && want != popular:
				return history.Refuted([]int{i}, "%s fell back to the popular items, but was counted for variant %s", describe(op), out.Variant)
			case want != "" && want != out.Model:
				return history.Refuted([]int{i}, "%s was answered by model %s, but was counted for variant %s, whose model is %s",
					describe(op), out.Model, out.Variant, want)
			}
			named++
			break
		}
	}
	if named == 0 {
		return history.Skipped("no recommendation was part of an experiment")
	}
	return history.Passed("%s came from the model of the assigned experiment variant, "+
		"and %s counted towards no variant",
		plural.Count(named, "recommendation"), plural.Count(fallbacks, "fallback"))
}
