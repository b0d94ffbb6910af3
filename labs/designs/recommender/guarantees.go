package recommender

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	r "faultlab/nodes/designs/recommender"
	"faultlab/nodes/replicated"
)

// jobsLeast is the number of jobs that must end for S1 and S4 to pass: 3, or fewer if r.JobEvery is too long for 3 jobs
// in a run of the default length.
const jobsLeast = max(1, min(3, int(45*time.Second/r.JobEvery)))

// trueRejections is the first edition in which the rejection of an experiment shows that the experiment has not started.
const trueRejections = 1

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: func(h *history.History) *facts { return factsOf(t, h) }}
	// Clients never see training rows, trained weights, popularity tables, validation results or automatic promotions.
	// The guarantees about them are therefore marked Inside.
	claims := []labs.Guarantee{
		{
			ID: "S1", Name: "no-future", Inside: true, Checker: known.Judge(whole(noFuture)),
			Statement: "Training data never leaks the future: a training row uses only events that were in the " +
				"region's log when the recommendation was served.",
		}, {
			ID: "S2", Name: "served-as-trained", Inside: true, Checker: known.Judge(whole(servedAsTrained)),
			Statement: "A recommendation consists of the 4 top-ranked items and 1 uniformly random item. " +
				"The ranking can be reproduced from the model, popularity table and log position that the reply names.",
		}, {
			ID: "S3", Name: "event-once", Checker: known.Judge(eventOnce),
			Statement: "Event logs and experiment reports count every acknowledged event exactly once. " +
				"They never count a rejected event, or a click on an item that was not shown.",
		}, {
			ID: "S4", Name: "same-model", Inside: true, Checker: known.Judge(whole(sameModel)),
			Statement: "A training job's model and validation result depend only on the job's recorded parameters " +
				"and event logs. They do not depend on which nodes ran the job, or on crashes.",
		}, {
			ID: "S5", Name: "one-variant", Since: trueRejections, Checker: known.Judge(oneVariant),
			Statement: "While an A/B experiment runs, every node gives a user the same variant: " +
				"the one that the user's hash bucket is assigned to.",
		}, {
			ID: "S6", Name: "rollback-holds", Inside: true, Checker: known.Judge(whole(rollbackHolds)),
			Statement: fmt.Sprintf("Nodes never serve a model that failed validation. While no fault is active, "+
				"they switch to the registry's current model within %s of a rollback or promotion.",
				judging.Limit(followed)),
		}, {
			ID: "S9", Name: "refused-with-cause", Checker: known.Judge(rejections),
			Statement: "Invalid requests are rejected. A valid request to record shown items or to run an experiment " +
				"is never rejected as invalid.",
		}, {
			ID: "S15", Name: "fallback-has-no-variant", Since: trueRejections, Checker: known.Judge(variantsUseTheirModels),
			Statement: "A recommendation counts towards an A/B variant only if that variant's model produced it. " +
				"Popular items that are shown as a fallback never count in an experiment.",
		}, {
			ID: "S16", Name: "no-promotion-inside-cut", Exercised: labs.CutsRegion, Checker: checker.Func(noPromotionInCut),
			Statement: "A region that is cut off never acknowledges a request to promote a model.",
		},
	}
	checks := []labs.Guarantee{
		labs.SameStates("S8", "same-states"),
		{
			ID: "S10", Name: "jobs-in-time", Inside: true, Timed: true, Checker: known.Judge(whole(jobsInTime)),
			Statement: fmt.Sprintf("While no fault is active, a training job starts within %s of the end of the "+
				"previous job, and is not reassigned to another node.",
				judging.Limit(r.JobEvery+soon)),
		}, {
			ID: "S17", Name: "jobs-read-recent-events", Inside: true, Checker: known.Judge(jobsReadRecentEvents),
			Statement: fmt.Sprintf("While no fault is active, a training job reads every event that was acknowledged "+
				"at least %s before the job started.",
				judging.Limit(readAfter)),
		},
		{ID: "A4", Name: "prompt", Inside: true, Timed: true, Checker: latency(t), Statement: latencyStatement(t)},
	}
	groups := r.Groups(t)
	checks = append(checks,
		standard.Raft(t, groups, standard.RaftIDs{Elections: "S11", Votes: "S12", Operations: "S13", KeepUp: "S14"})...)
	checks = append(checks, standard.CleansUp(
		fmt.Sprintf("every Raft group has its original voters, training jobs end within %s, "+
			"and every uploaded model has been validated.", judging.Limit(jobIn)),
		standard.MissingVoters(groups), func(h *history.History) []string { return known.In(h).unfinishedJobs() }),
		standard.GroupsCommit(groups))
	all := standard.Tiered(append(claims, availability(t, known)...), checks)
	return append(all, labs.Guarantee{ // S7 holds only in a run without faults
		ID: "S7", Name: "it-learns", Tier: labs.TierImplementation, Inside: true, Checker: known.Judge(whole(learns)),
		Statement: "In a run without faults, models from the second training job onwards get at least 1.2 times as " +
			"many clicks as the most popular items. A model built from the users' true preferences wins its A/B " +
			"experiment. An experiment between identical models has no winner.",
	})
}

const incomplete = "the event logs could not be read completely at the end of the run"

// whole wraps a check that needs the complete event logs. The verdict is unknown if the logs are incomplete.
func whole(judge func(*facts) history.Result) func(*facts) history.Result {
	return func(f *facts) history.Result {
		if !f.whole {
			return history.Doubted(incomplete)
		}
		return judge(f)
	}
}

func noFuture(f *facts) history.Result {
	for _, j := range f.jobs {
		for i, want := range j.sums {
			if got := j.Proof.Sums[i]; got != want {
				return history.Refuted(nil, "job %d, which ended at %s, trained on rows of region %s that differ from the log (checksum %s instead of %s)",
					j.Job.Number, judging.Seconds(j.at), regions[i], got, want)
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
	res := history.Passed("the training rows of %s match the event logs, despite %s",
		plural.Count(len(f.jobs), "job"), plural.Count(late, "late click"))
	return judging.Enough(judging.EnoughFaultFree(f.h, res, len(f.jobs), jobsLeast,
		"training jobs ended"), late, 20, "clicks came late")
}

// nameOf returns the session and sequence number that identify an event. ok is false if the request is not an event.
func nameOf(in any) (o replicated.Once, ok bool) {
	switch b := in.(type) {
	case r.Seen:
		return b.Once, true
	case r.Click:
		return b.Once, true
	}
	return o, false
}

// positions checks that no two events were acknowledged at the same position of a log. It needs no final read.
func (f *facts) positions() history.Result {
	type slot struct {
		region   string
		position int
	}
	first := map[slot]*history.Op{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, taken := op.Out.(r.Taken)
		if !taken {
			continue
		}
		at := slot{op.Region, out.Position}
		if first[at] == nil {
			first[at] = op
		}
		this, _ := nameOf(op.In)
		if other, _ := nameOf(first[at].In); other != this {
			return history.Refuted([]int{first[at].Index, i}, "%s was acknowledged at position %d of the log of region %s, but so was %s",
				describe(first[at]), at.position, at.region, describe(op))
		}
	}
	return history.Passed("no two events were acknowledged at the same log position")
}

func eventOnce(f *facts) history.Result {
	if res := f.positions().Or(f.pages()); res.Verdict == history.Fail {
		return res
	}
	if !f.read {
		return history.Doubted(incomplete)
	}
	if f.wrong != "" {
		return history.Refuted(nil, "%s", f.wrong)
	}
	again, asked := 0, map[replicated.Once]bool{}
	for i := range f.h.Ops {
		if o, ok := nameOf(f.h.Ops[i].In); ok {
			if asked[o] {
				again++
			}
			asked[o] = true
		}
	}
	res := checker.Once[string]{
		Asked: func(op *history.Op) (string, bool) {
			o, ok := nameOf(op.In)
			return eventName(o), ok
		},
		Effects: func(*history.History) (all []string, ok bool) {
			for i := range f.logs {
				for _, e := range f.logs[i].entries {
					if e.Seen != nil {
						all = append(all, eventName(e.Seen.Once))
					} else {
						all = append(all, eventName(e.Click.Once))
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
	if res := f.reports(); res.Verdict == history.Fail {
		return res
	}
	res = history.Passed("each of %d events was counted once, although clients resent %d", len(asked), again)
	return judging.Enough(res, again, 50, "events were sent again")
}

func eventName(o replicated.Once) string {
	return fmt.Sprint("event ", o.Number, " of session ", o.Session)
}

// reports checks every experiment report against the event logs.
func (f *facts) reports() history.Result {
	text := func(x r.Reported) string {
		return fmt.Sprintf("users %v, exposures %v, clicks %v and the verdict %q", x.Users, x.Exposures, x.Clicks, x.Verdict)
	}
	for i := range f.h.Ops {
		in, _ := f.h.Ops[i].In.(r.Report)
		out, ok := f.h.Ops[i].Out.(r.Reported)
		possible := f.requested[in.Experiment]
		if !ok || len(possible) == 0 {
			continue
		}
		for region, last := range out.AsOf {
			if end := len(f.logs[region].entries); last > end {
				return history.Refuted([]int{i}, "%s counted the log of region %s up to position %d, but the log finally ends at position %d",
					describe(&f.h.Ops[i]), regions[region], last, end)
			}
		}
		if !slices.ContainsFunc(possible, func(x started) bool { return reflect.DeepEqual(out, f.report(x, out.AsOf)) }) {
			return history.Refuted([]int{i}, "%s returned %s, but the event logs give %s",
				describe(&f.h.Ops[i]), text(out), text(f.report(possible[0], out.AsOf)))
		}
	}
	return history.Passed("all experiment reports agree with the event logs")
}

// refusals checks that a click was rejected as not shown only if the item really was not shown to the user.
func (f *facts) refusals() history.Result {
	for i := range f.h.Ops {
		in, clicks := f.h.Ops[i].In.(r.Click)
		if out, no := f.h.Ops[i].Out.(replicated.Refused); !clicks || !no || out.Why != r.NotShown || isInvalid(in) {
			continue
		}
		log := f.logs[slices.Index(regions, in.User[:1])].entries
		if len(log) == 0 {
			continue
		}
		if e := log[min(in.Seen, len(log))-1].Seen; e != nil && e.User == in.User && slices.Contains(e.Items, in.Item) {
			return history.Refuted([]int{i}, "%s was rejected, although item %d had been shown to that user",
				describe(&f.h.Ops[i]), in.Item)
		}
	}
	return history.Passed("every rejected click was on an item that was not shown")
}

// pages checks the replies to Log requests. The events of a reply must have consecutive positions, starting right after
// the requested position. A reply must be empty if and only if no event follows that position. Each event must be
// one that a client sent. The end of the log must include the events that were acknowledged before the request.
func (f *facts) pages() history.Result {
	for i := range f.h.Ops {
		in, _ := f.h.Ops[i].In.(r.Log)
		out, ok := f.h.Ops[i].Out.(r.Entries)
		if ok && (len(out.Entries) == 0) != (in.After >= out.Last) {
			return history.Refuted([]int{i}, "%s returned %s after position %d, although the log ends at position %d",
				describe(&f.h.Ops[i]), plural.Count(len(out.Entries), "event"), in.After, out.Last)
		}
		if ok && out.Last < f.acknowledgedBefore(&f.h.Ops[i], in.Region) {
			return history.Refuted([]int{i}, "%s returned position %d as the end of the log, which omits an acknowledged event",
				describe(&f.h.Ops[i]), out.Last)
		}
		for n, e := range out.Entries {
			if !f.wasSent(e) {
				return history.Refuted([]int{i}, "%s returned an event at position %d that no client sent as a valid request",
					describe(&f.h.Ops[i]), e.Position)
			}
			if e.Position != in.After+n+1 {
				return history.Refuted([]int{i}, "%s returned position %d right after position %d", describe(&f.h.Ops[i]), e.Position, in.After+n)
			}
		}
	}
	return history.Passed("the event logs have no gaps")
}

// acknowledgedBefore returns the highest position of a region's log that was acknowledged before op started.
func (f *facts) acknowledgedBefore(op *history.Op, region string) (last int) {
	for i := range f.h.Ops {
		if out, ok := f.h.Ops[i].Out.(r.Taken); ok && f.h.Ops[i].Region == region && f.h.Ops[i].Before(op) {
			last = max(last, out.Position)
		}
	}
	return last
}

// untrue describes the first click in the logs on an item that was not shown to the user. It returns "" if there is
// none.
func (f *facts) untrue() string {
	for i := range f.logs {
		all := f.logs[i].entries
		for _, e := range all {
			if c := e.Click; c != nil && (c.Seen < 1 || c.Seen >= e.Position || all[c.Seen-1].Seen == nil || all[c.Seen-1].Seen.User != c.User || !slices.Contains(all[c.Seen-1].Seen.Items, c.Item)) {
				return fmt.Sprintf("position %d of the log of region %s is a click of user %s on item %d, which was not shown to that user",
					e.Position, regions[i], c.User, c.Item)
			}
		}
	}
	return ""
}

// report computes the expected report of an experiment from the regions' event logs. It reads the log of region i up to
// position asOf[i].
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
		if _, offers := f.h.Ops[i].In.(r.Offer); offers && f.h.Ops[i].Outcome == history.Failed && !isInvalid(f.h.Ops[i].In) {
			return history.Refuted([]int{i}, "%s was rejected before the model was validated", describe(&f.h.Ops[i]))
		}
	}
	for _, j := range f.jobs {
		if p := j.Proof; p.Rows != j.test.Rows || p.Misses != j.test.Misses || p.Before != j.test.Before {
			return history.Refuted(nil, "job %d, which ended at %s, reported an error of %v on %d test rows (old model: %v). The event logs give %v on %d rows (old model: %v)",
				j.Job.Number, judging.Seconds(j.at), p.Misses, p.Rows, p.Before, j.test.Misses, j.test.Rows, j.test.Before)
		}
		if j.Model != j.model {
			return history.Refuted(nil, "job %d produced model %s at %s, but its registry entry and the logs give model %s",
				j.Job.Number, j.Model, judging.Seconds(j.at), j.model)
		}
		withdrawn := slices.ContainsFunc(f.records[:j.Position], func(x record) bool { return x.What == "withdrawn" && x.Model == j.model })
		if passes := j.test.passes() && !withdrawn; passes != (j.What == "model") {
			did, although := "accepted", "failed validation or was withdrawn"
			if passes {
				did, although = "rejected", "passed validation"
			}
			return history.Refuted(nil, "the registry %s model %s of job %d at %s, although the model %s", did, j.model, j.Job.Number, judging.Seconds(j.at), although)
		}
		if j.Job.Offered == "" {
			trained++
		}
		if j.Job.Epoch > 1 {
			again++
		}
	}
	res := history.Passed("%s produced the expected models (%d after reassignment to another node)",
		plural.Count(trained, "training job"), again)
	return judging.EnoughFaultFree(f.h, res, trained, jobsLeast, "models were trained")
}
