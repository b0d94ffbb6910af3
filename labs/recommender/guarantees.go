package recommender

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	r "faultlab/nodes/recommender"
	"faultlab/nodes/replicated"
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf}
	promise := func(id, name, says string, f func(*facts) history.Result) labs.Guarantee {
		return labs.Guarantee{ID: id, Name: name, Statement: says, Under: labs.SafetyFaults, Inside: true, Checker: known.Judge(whole(f))}
	}
	all := []labs.Guarantee{
		promise("S1", "no-future", "No training row holds a feature that its log had not taken when it was served.", noFuture),
		promise("S2", "served-as-trained", "The four best items are what the named model and table give for the features at the named position; the fifth is drawn from all others.", servedAsTrained),
		promise("S3", "event-once", "An acknowledged event counts once in logs, rows and reports, and one that was refused never; a click counts only on what its user was shown, and a report names the variant that the logs do.", eventOnce),
		promise("S4", "same-model", "The model of a job, and the result of its test, are a function of its registry entry and the logs, whoever trained it and however often they died.", sameModel),
		promise("S5", "one-variant", "While an experiment runs a user gets one variant, everywhere; the shares are exact to one of 1000 buckets.", oneVariant),
		promise("S6", "rollback-holds", "From 2 s after a rollback, or a new model, every node serves what the registry says that could reach it for the last 5 s; and none ever a model that failed its test.", rollbackHolds),
		promise("S7", "it-learns", "With no fault, from the second job on users click at least 1.2 times as much as they would of the popular items; a model that knows their tastes wins its experiment, and equal ones draw.", learns),
	}
	all[6].Under = nil
	all = append(all, labs.SameStates("S8", "same-states"),
		promise("S9", "refused-with-cause", "What nobody can do is refused, whatever is wrong with it.", refusedWithCause),
		promise("S10", "jobs-in-time", "A model is trained 15 s after the one before, and sooner only if somebody asks; and a job changes hands only if its trainer may have been silent.", jobsInTime))
	all[len(all)-1].Timed = true
	return append(append(all, labs.Steady(r.Groups(t), [4]string{"S11", "S12", "S13", "S14"})...), available(t, known)...)
}

// whole judges by the logs if all of them were read.
func whole(judge func(*facts) history.Result) func(*facts) history.Result {
	return func(f *facts) history.Result {
		if !f.whole {
			return history.Doubted("not all logs could be read in the end")
		}
		return judge(f)
	}
}

func noFuture(f *facts) history.Result {
	for _, j := range f.jobs {
		for i, want := range j.sums {
			if got := j.Proof.Sums[i]; got != want {
				return history.Refuted(nil, "the rows of region %s for job %d add up to %s, and by the log to %s", regions[i], j.Job.Number, got, want)
			}
		}
	}
	late := 0
	for i := range f.logs {
		for _, all := range f.logs[i].clicks {
			for n := 1; n < len(all); n++ {
				if all[n].Click.AtMs < all[n-1].Click.AtMs {
					late++
				}
			}
		}
	}
	res := history.Passed("the rows of %d jobs are those of the logs, in spite of %d late clicks", len(f.jobs), late)
	return judging.Enough(judging.EnoughFaultFree(f.h, res, len(f.jobs), 3, "jobs ended"), late, 20, "clicks came late")
}

func eventOnce(f *facts) history.Result {
	if f.wrong != "" {
		return history.Refuted(nil, "%s", f.wrong)
	}
	named := func(in any) (o replicated.Once, ok bool) {
		switch b := in.(type) {
		case r.Seen:
			return b.Once, true
		case r.Click:
			return b.Once, true
		}
		return o, false
	}
	again, asked := 0, map[replicated.Once]bool{}
	for i := range f.h.Ops {
		if o, ok := named(f.h.Ops[i].In); ok {
			if asked[o] {
				again++
			}
			asked[o] = true
		}
	}
	res := checker.Once[replicated.Once]{
		Asked: func(op *history.Op) (replicated.Once, bool) { return named(op.In) },
		Effects: func(*history.History) (all []replicated.Once, ok bool) {
			for i := range f.logs {
				for _, e := range f.logs[i].entries {
					if e.Seen != nil {
						all = append(all, e.Seen.Once)
					} else {
						all = append(all, e.Click.Once)
					}
				}
			}
			return all, true
		},
	}.Check(f.h)
	if res.Verdict != history.Pass {
		return res
	}
	if res := f.refusals(); res.Verdict == history.Fail {
		return res
	}
	if res := f.pages(); res.Verdict == history.Fail {
		return res
	}
	if res := f.fresh(); res.Verdict == history.Fail {
		return res
	}
	for i := range f.h.Ops {
		in, report := f.h.Ops[i].In.(r.Report)
		out, ok := f.h.Ops[i].Out.(r.Reported)
		x, began := f.started[in.Experiment]
		if !report || !ok || !began {
			continue
		}
		if want := f.report(x, out.AsOf); !reflect.DeepEqual(out, want) {
			return history.Refuted([]int{i}, "%s is reported to have %+v, and by the logs has %+v", in.Experiment, out, want)
		}
	}
	return judging.Enough(history.Passed("%d events count once, though %d were sent again", len(asked), again), again, 50, "events were sent again")
}

// refusals wants clicks to be refused only on what was not seen.
func (f *facts) refusals() history.Result {
	for i := range f.h.Ops {
		in, clicks := f.h.Ops[i].In.(r.Click)
		if out, no := f.h.Ops[i].Out.(replicated.Refused); !clicks || !no || out.Why != r.NotShown || isSenseless(in) {
			continue
		}
		log := f.logs[slices.Index(regions, in.User[:1])].entries
		if e := log[min(in.Seen, len(log))-1].Seen; e != nil && e.User == in.User && slices.Contains(e.Items, in.Item) {
			return history.Refuted([]int{i}, "a click on item %d was refused, though %s was shown it", in.Item, in.User)
		}
	}
	return history.Passed("each refused click was on what was not seen")
}

// pages wants an answer to have the events that follow, and none only where no more do.
func (f *facts) pages() history.Result {
	for i := range f.h.Ops {
		in, _ := f.h.Ops[i].In.(r.Log)
		out, ok := f.h.Ops[i].Out.(r.Entries)
		if ok && (len(out.Entries) == 0) != (in.After >= out.Last) {
			return history.Refuted([]int{i}, "the log of region %s has %d events, and after %d there are %d", in.Region, out.Last, in.After, len(out.Entries))
		}
		for n, e := range out.Entries {
			if e.Position != in.After+n+1 {
				return history.Refuted([]int{i}, "after event %d of region %s comes %d", in.After+n, in.Region, e.Position)
			}
		}
	}
	return history.Passed("logs were read event by event")
}

// fresh wants a job to read what was acknowledged before, if nothing was wrong.
func (f *facts) fresh() history.Result {
	const before = 2 * time.Second
	for _, x := range f.records {
		if x.What != "begun" || !f.calm(x.at, x.at, 5*time.Second) {
			continue
		}
		for i := range f.h.Ops {
			out, ok := f.h.Ops[i].Out.(r.Taken)
			if !ok || f.h.Ops[i].Return > x.at-before {
				continue
			}
			if at := slices.Index(regions, f.h.Ops[i].Region); out.Position > x.Job.Positions[at] {
				return history.Refuted([]int{i}, "job %d began at %.3f s and reads the log of region %s up to %d, without this event", x.Job.Number, x.at.Seconds(), regions[at], x.Job.Positions[at])
			}
		}
	}
	return history.Passed("jobs read what there was")
}

// untrue finds a click in a log on what its user was not shown, "" if there is none.
func (f *facts) untrue() string {
	for i := range f.logs {
		all := f.logs[i].entries
		for _, e := range all {
			if c := e.Click; c != nil && (c.Seen < 1 || c.Seen >= e.Position || all[c.Seen-1].Seen == nil || all[c.Seen-1].Seen.User != c.User || !slices.Contains(all[c.Seen-1].Seen.Items, c.Item)) {
				return fmt.Sprintf("the log of region %s has a click of %s on item %d, which they were not shown there", regions[i], c.User, c.Item)
			}
		}
	}
	return ""
}

// report is what an experiment comes to by the logs.
func (f *facts) report(x started, asOf []int) r.Reported {
	out := r.Reported{AsOf: asOf, Users: make([]int, 2), Exposures: make([]int, 2), Clicks: make([]int, 2)}
	known, sides := map[string]*viewer{}, [2][]*viewer{}
	for i, last := range asOf {
		hits := map[string]bool{}
		for _, e := range f.logs[i].entries[:last] {
			seen := e.Seen
			if e.Click != nil {
				seen = f.logs[i].entries[e.Click.Seen-1].Seen
			}
			v := slices.IndexFunc(x.Variants, func(v r.Variant) bool { return seen.Variant == x.Name+"/"+v.Name })
			if v < 0 {
				continue
			}
			who := known[seen.User+" "+seen.Variant]
			if who == nil {
				who = &viewer{}
				known[seen.User+" "+seen.Variant] = who
				sides[v] = append(sides[v], who)
				out.Users[v]++
			}
			if e.Click == nil {
				out.Exposures[v]++
				who.shown++
			} else if hit := fmt.Sprint(e.Click.Seen, " ", e.Click.Item); !hits[hit] {
				hits[hit] = true
				out.Clicks[v]++
				who.clicked++
			}
		}
	}
	out.Verdict = better(x.Variants, sides)
	return out
}

func sameModel(f *facts) history.Result {
	trained, again := 0, 0
	for i := range f.h.Ops {
		if _, offers := f.h.Ops[i].In.(r.Offer); offers && f.h.Ops[i].Outcome == history.Failed && !isSenseless(f.h.Ops[i].In) {
			return history.Refuted([]int{i}, "a model was refused without a test")
		}
	}
	for _, j := range f.jobs {
		if p := j.Proof; p.Rows != j.test.Rows || p.Misses != j.test.Misses || p.Before != j.test.Before {
			return history.Refuted(nil, "in the test of job %d %d rows came to %v, and to %v before; by the logs %d rows come to %v and %v", j.Job.Number, p.Rows, p.Misses, p.Before, j.test.Rows, j.test.Misses, j.test.Before)
		}
		if j.Model != j.model {
			return history.Refuted(nil, "job %d made model %s, and by its entry and the logs it makes %s", j.Job.Number, j.Model, j.model)
		}
		withdrawn := slices.ContainsFunc(f.records[:j.Position], func(x record) bool { return x.What == "withdrawn" && x.Model == j.model })
		if passes := j.test.passes() && !withdrawn; passes != (j.What == "model") {
			return history.Refuted(nil, "by its test in job %d model %s may serve: %v; and the registry says: %s", j.Job.Number, j.model, passes, j.What)
		}
		if j.Job.Offered == "" {
			trained++
		}
		if j.Job.Epoch > 1 {
			again++
		}
	}
	return judging.EnoughFaultFree(f.h, history.Passed("%d jobs made the models that they should, %d of them after their trainer was lost", trained, again), trained, 3, "models were trained")
}
