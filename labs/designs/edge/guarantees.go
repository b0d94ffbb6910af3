package edge

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/designs/edge"
)

const (
	shownWithin  = p.FollowEvery + 700*time.Millisecond // time limit for a change to reach every PoP
	servedWithin = 2 * shownWithin                      // time limit for every PoP to serve a new release
)

// keepsUpWithin returns the time limit for a put to reach a PoP while one other node or one link is down.
func keepsUpWithin(t nodes.Topology) time.Duration { return judging.Elections(t, 3*shownWithin) }

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: func(h *history.History) *facts { return factsOf(t, h) }}
	unaffected := fmt.Sprintf("An edge server unaffected by faults for %s", judging.Limit(settleTime(t)))
	claims := []labs.Guarantee{
		{
			ID: "E1", Name: "fresh-instance", Checker: known.Judge(fresh),
			Statement: "A tenant's WebAssembly program never finds data in its memory that another request left there.",
		}, {
			ID: "E2", Name: "bounded-guest", Checker: known.Judge(bounded),
			Statement: fmt.Sprintf("A tenant's WebAssembly program is stopped if it exceeds its memory limit or %d "+
				"steps (function calls and loop iterations).", p.StepsMost),
		}, {
			ID: "E3", Name: "object-linearizable", Checker: known.Judge(linearizable),
			Statement: "Calls to one stateful object are linearizable, even while the object moves between regions.",
		}, {
			ID: "E4", Name: "call-once", Checker: known.Judge(callOnce),
			Statement: "A call to a stateful object takes effect once and has one result, " +
				"however often it is retried with the same id.",
		}, {
			ID: "E5", Name: "kv-forward", Checker: known.Judge(forward),
			Statement: "Reads of a key at one edge server are monotonic: the server never returns an older value " +
				"than it returned before.",
		}, {
			ID: "E6", Name: "kv-converges", Class: labs.ClassLiveness, Checker: known.Judge(converges),
			Statement: fmt.Sprintf(
				"The key-value store converges. %s reflects every write that was acknowledged over %s ago.",
				unaffected, judging.Limit(shownWithin)),
		}, {
			ID: "E7", Name: "safe-deploy", Checker: safeDeploy(known),
			Statement: fmt.Sprintf("A release that fails its test request is never served. "+
				"%s serves a new release within %s of its deployment.", unaffected, judging.Limit(servedWithin)),
		}, {
			ID: "E10", Name: "right-answer", Checker: known.Judge(right),
			Statement: "Every reply is correct: a tenant's program returns its expected output, " +
				"a read returns a value that was written, and a rejection gives the true reason.",
		}, {
			ID: "E11", Name: "withdrawn-is-silent", Checker: known.Judge(withdrawn),
			Statement: fmt.Sprintf("%s stops answering users within %s of being drained.", unaffected, judging.Limit(shownWithin)),
		}, {
			ID: "E12", Name: "kv-keeps-up", Checker: known.Judge(func(f *facts) history.Result { return keepsUp(f, keepsUpWithin(t)) }),
			Statement: fmt.Sprintf("While only one node or one link is down, reads at every other edge server "+
				"reflect each write that was acknowledged over %s ago.", judging.Limit(keepsUpWithin(t))),
			Exercised: labs.Lacks("no fault of this run stops one node or cuts one link", func(f nemesis.Fault) bool {
				return judging.Cuts.Has(f.Kind) && len(f.Links) <= 2 || labs.DownsOne(nemesis.Schedule{f}) == ""
			}),
		},
		noWritesInCut(t),
	}
	checks := []labs.Guarantee{
		labs.SameStates("E8", "same-states"),
		{
			ID: "E9", Name: "prompt-in-calm", Inside: true, Timed: true, Statement: latencyStatement(),
			Checker: known.Judge(func(f *facts) history.Result { return latency(t, f) }),
		}, {
			ID: "E13", Name: "orders-are-done", Inside: true, Checker: known.Judge(ordersDone),
			Statement: fmt.Sprintf("While no fault is active, every admin request is answered. "+
				"Moving a stateful object to another region takes at most %s.", judging.Limit(movedIn)),
		}, {
			ID: "E18", Name: "tenants-are-isolated", Checker: known.Judge(isolated),
			Statement: fmt.Sprintf("While no fault is active, one tenant's runaway programs add at most %s to the "+
				"p99 latency of other tenants.",
				judging.Limit(slowerMost)),
		},
	}
	groups := p.Groups(t)
	checks = append(checks,
		standard.Raft(t, groups, standard.RaftIDs{Elections: "E14", Votes: "E15", Operations: "E16", KeepUp: "E17"})...)
	checks = append(checks, standard.CleansUp(
		"every Raft group has its original voters, and no object is still moving.",
		standard.MissingVoters(groups), func(h *history.History) []string { return known.In(h).lost() }),
		standard.GroupsCommit(groups))
	return standard.Tiered(append(claims, availability(t, known)...), checks)
}

func fresh(f *facts) history.Result {
	after, last := 0, map[string]string{} // last holds, by PoP, the tenant whose program ran last
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, invokes := op.In.(p.Invoke)
		out, returned := op.Out.(p.Returned)
		if !invokes || !returned {
			continue
		}
		if found, leaked := strings.CutPrefix(out.Body, leak); leaked {
			return history.Refuted([]int{i}, "%s found %q in the program's memory; another request had left that data on edge server %s", describe(op), found, out.Pop)
		}
		if last[out.Pop] != "" && last[out.Pop] != in.Tenant {
			after++
		}
		last[out.Pop] = in.Tenant
	}
	r := history.Passed("%d programs ran right after another tenant's program, and all found clean memory", after)
	return judging.Enough(r, after, 100, "programs ran right after another tenant's program")
}

func bounded(f *facts) history.Result {
	stopped := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, _ := op.In.(p.Invoke)
		if out, returned := op.Out.(p.Returned); returned && (out.Steps > p.StepsMost || in.Tenant == runaway) {
			return history.Refuted([]int{i}, "%s should have been stopped at the step or memory limit, but the program completed and reported %s",
				describe(op), plural.Count(out.Steps, "step"))
		}
		if isStopped(op) {
			stopped++
		}
	}
	r := history.Passed("%d programs exceeded their step or memory limit, and all were stopped", stopped)
	return judging.Enough(r, stopped, 50, "runaway programs were stopped")
}

// isStopped reports whether op is a definitely failed invocation of the tenant runaway, whose programs always exceed
// their step or memory limit.
func isStopped(op *history.Op) bool {
	in, _ := op.In.(p.Invoke)
	return in.Tenant == runaway && op.Outcome == history.Failed
}

// linearizable checks E3: the calls to each object are linearizable, with the object modelled as a counter. A retry
// counts as the same call.
func linearizable(f *facts) history.Result {
	views := f.views()
	judge := func(views map[int][]linear.Op) history.Result {
		return checker.Linearizable[int64]{
			Model:   linear.BoundedCounter(math.MinInt64, math.MaxInt64),
			View:    func(op *history.Op) []linear.Op { return views[op.Index] },
			AtLeast: 50 * len(objects),
		}.Check(f.h)
	}
	r := judge(views)
	if r.Verdict == history.Undetermined && !r.Chance { // the search gave up, so try the order of the logs
		if told := judge(f.placed(views)); told.Verdict == history.Pass {
			r = told
		}
	}
	return r
}

// callOnce checks E4: calls with the same ID must return the same result. A call that takes effect twice but returns
// the same result violates E3 instead. If the nodes emit events, callOnce also counts the effects of each call, so that
// a failure can name the call.
func callOnce(f *facts) history.Result {
	result := func(op *history.Op) int64 {
		out, _ := op.Out.(p.Answered)
		return out.Result
	}
	results, again := map[string]*history.Op{}, 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, called := op.In.(p.Call)
		if !called {
			continue
		}
		before := results[in.ID]
		if before != nil {
			again++
			if before.Outcome == history.OK && op.Outcome == history.OK && before.Out != op.Out {
				return history.Refuted([]int{before.Index, i}, "%s returned %d, but the same call (id %s) had returned %d at %s",
					describe(op), result(op), in.ID, result(before), judging.Seconds(before.Return))
			}
		}
		if before == nil || op.Outcome == history.OK {
			results[in.ID] = op
		}
	}
	r := history.Passed("%d calls were retried, and no retry returned a different result", again)
	if len(f.h.Events) > 0 {
		r = effectsOnce(f)
	}
	return judging.Enough(r, again, 20, "calls were retried")
}

// effectsOnce checks, from the nodes' events, that each acknowledged call took effect exactly once, and every other
// call at most once.
func effectsOnce(f *facts) history.Result {
	all := *f.h
	all.Ops = slices.Clone(all.Ops)
	for _, op := range f.h.Ops { // add the nested calls, which are expected to take effect too
		in, _ := op.In.(p.Call)
		for _, which := range map[string][]string{spreads: {"/1"}, dives: {"/1", "/1.1", "/1.1.1"}}[in.Method] {
			op.In = p.Call{ID: in.ID + which}
			all.Ops = append(all.Ops, op)
		}
	}
	return checker.Once[string]{
		Asked: func(op *history.Op) (string, bool) {
			switch in := op.In.(type) {
			case p.Call:
				return in.ID, true
			case p.Invoke:
				return in.ID + "/1", begins(in, calls)
			}
			return "", false
		},
		Effects: func(*history.History) (ids []string, ok bool) {
			for _, a := range f.acted {
				ids = append(ids, a.ID)
			}
			return ids, true
		},
	}.Check(&all)
}

func forward(f *facts) history.Result {
	return checker.Monotonic{AtLeast: 200, View: func(op *history.Op) (checker.Reading, bool) {
		in, _ := op.In.(p.KVGet)
		out, read := op.Out.(p.Got)
		return checker.Reading{Of: fmt.Sprintf("key %s/%s at edge server %s", in.Tenant, in.Key, out.Pop), Number: int64(out.Index)}, read
	}}.Check(f.h)
}

// A change is an acknowledged write or release, with the time of the acknowledgement, its index or version, and its
// operation.
type change struct {
	at     time.Duration
	number uint64
	op     int
}

// newest returns the change with the highest index or version. It considers only the changes that were acknowledged
// before the given time.
func newest(all []change, by time.Duration) (c change) {
	for _, x := range all {
		if x.at < by && x.number > c.number {
			c = x
		}
	}
	return c
}

// puts returns the acknowledged writes to the key-value store, grouped by key. The index of a write by a tenant's
// program appears in no reply, so puts uses a lower bound for that index. The bound is based on the highest index that
// clients had seen before the request started.
func (f *facts) puts() map[string][]change {
	above := f.above(func(op *history.Op) uint64 {
		switch out := op.Out.(type) {
		case p.Put:
			return out.Index
		case p.Got:
			return out.Index
		}
		return 0
	})
	wrote := map[string]uint64{spreads: 1, dives: divesTo}  // the number of writes that each method causes
	puts, again := map[string][]change{}, map[string]bool{} // again: the IDs of the calls seen so far
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		shown := above(op.Call)
		if out, put := op.Out.(p.Put); put {
			in := op.In.(p.KVPut)
			puts[in.Tenant+"/"+in.Key] = append(puts[in.Tenant+"/"+in.Key], change{op.Return, out.Index, i})
		}
		if in, _ := op.In.(p.Call); wrote[in.Method] > 0 {
			if key := in.Tenant + "/" + spreadTo; op.Outcome == history.OK && !again[in.ID] {
				puts[key] = append(puts[key], change{op.Return, shown + wrote[in.Method], i})
			}
			again[in.ID] = true // whatever the outcome, because this attempt may have made some writes
		}
		if in, _ := op.In.(p.Invoke); begins(in, keeps) && op.Outcome == history.OK {
			key := kept(in).key
			puts[key] = append(puts[key], change{op.Return, shown + 1, i})
		}
	}
	return puts
}

// above returns a function that maps a time to the highest index or version in the replies before that time. The
// parameter number extracts the index or version from an operation. The returned function must be called with
// non-decreasing times.
func (f *facts) above(number func(*history.Op) uint64) func(by time.Duration) uint64 {
	var shown []change
	for i := range f.h.Ops {
		if n := number(&f.h.Ops[i]); n > 0 {
			shown = append(shown, change{f.h.Ops[i].Return, n, i})
		}
	}
	slices.SortStableFunc(shown, func(a, b change) int { return cmp.Compare(a.at, b.at) })
	most := uint64(0)
	return func(by time.Duration) uint64 {
		for ; len(shown) > 0 && shown[0].at < by; shown = shown[1:] {
			most = max(most, shown[0].number)
		}
		return most
	}
}

// missed describes a read that did not return an acknowledged put.
func missed(read *history.Op, put change) string {
	return fmt.Sprintf("%s returned a stale value (index %d), although a later write had been acknowledged at %s",
		describe(read), read.Out.(p.Got).Index, judging.Seconds(put.at))
}

func converges(f *facts) history.Result {
	var late history.Result
	puts, n := f.puts(), 0
	for _, all := range puts {
		n += len(all)
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, _ := op.In.(p.KVGet)
		out, read := op.Out.(p.Got)
		if !read {
			continue
		}
		if c := newest(puts[in.Tenant+"/"+in.Key], op.Call-shownWithin); c.number > out.Index && f.unaffected(out.Pop, op.Return) {
			late = late.Or(history.Refuted([]int{c.op, i}, "%s", missed(op, c)).Late(c.at, op.Call, op.Call-c.at-shownWithin))
		}
	}
	r := checker.Convergence{AtLeast: 2 * len(keys), View: func(op *history.Op) []checker.Copy {
		in, _ := op.In.(p.KVGet)
		out, read := op.Out.(p.Got)
		if !read || op.Phase != history.Final {
			return nil
		}
		recent := func(put change) bool { return put.at > op.Call-shownWithin }
		if slices.ContainsFunc(puts[in.Tenant+"/"+in.Key], recent) { // in a short recovery phase, writes continue to the end
			return nil
		}
		return []checker.Copy{{Of: in.Tenant + "/" + in.Key, Who: out.Pop, State: fmt.Sprintf("%q (index %d)", out.Value, out.Index)}}
	}}.Check(f.h)
	r = r.Late(f.h.End-judging.Recovery, f.h.End, shownWithin)
	return judging.Enough(late.Or(r), n, 50, "puts were acknowledged")
}

// releases returns the acknowledged deployments and rollbacks, grouped by tenant. The reply to a rollback has no
// version, so releases uses a lower bound. The bound is 1 plus the highest version that clients had seen before the
// rollback started.
func (f *facts) releases() map[string][]change {
	above := f.above(func(op *history.Op) uint64 {
		switch out := op.Out.(type) {
		case p.Deployed:
			return out.Version
		case p.Returned:
			return out.Version
		}
		return 0
	})
	all := map[string][]change{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		shown := above(op.Call)
		if out, ok := op.Out.(p.Deployed); ok {
			tenant := op.In.(p.Deploy).Tenant
			all[tenant] = append(all[tenant], change{op.Return, out.Version, i})
		}
		if in, back := op.In.(p.Rollback); back && op.Outcome == history.OK {
			all[in.Tenant] = append(all[in.Tenant], change{op.Return, shown + 1, i})
		}
	}
	return all
}

// safeDeploy returns the checker of E7. No PoP may serve a release that fails its test. PoPs must switch to a new
// release within servedWithin. A stall of the host machine can excuse a late switch, but never the serving of a failed
// release.
func safeDeploy(known *labs.Facts[*facts]) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		f := known.In(h)
		broken, _ := f.brokenReleases()
		for i := range h.Ops {
			if out, ok := h.Ops[i].Out.(p.Returned); ok && (broken[out.Version] || f.failed[out.Version] != "") {
				return history.Refuted([]int{i},
					"%s was served by release %d, which fails its test request and must never be served",
					describe(&h.Ops[i]), out.Version)
			}
		}
		return switchesInTime(f)
	})
}

// brokenReleases examines the deployments of modules that fail their test. It returns the versions that were wrongly
// accepted, and the number of such deployments that got a reply.
func (f *facts) brokenReleases() (broken map[uint64]bool, tries int) {
	broken = map[uint64]bool{}
	for i := range f.h.Ops {
		if in, deploys := f.h.Ops[i].In.(p.Deploy); deploys && due(in) == trap && f.h.Ops[i].Out != nil {
			tries++
			if out, ok := f.h.Ops[i].Out.(p.Deployed); ok {
				broken[out.Version] = true
			}
		}
	}
	return broken, tries
}

func switchesInTime(f *facts) history.Result {
	var late history.Result
	deployed, n := f.releases(), 0
	for _, all := range deployed {
		n += len(all)
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, _ := op.In.(p.Invoke)
		out, returned := op.Out.(p.Returned)
		if !returned {
			continue
		}
		if c := newest(deployed[in.Tenant], op.Call-servedWithin); c.number > out.Version && f.unaffected(out.Pop, op.Return) {
			late = late.Or(history.Refuted([]int{c.op, i}, "%s was served by release %d, but a later release had been acknowledged at %s",
				describe(op), out.Version, judging.Seconds(c.at)).Late(c.at, op.Call, op.Call-c.at-servedWithin))
		}
	}
	_, tries := f.brokenReleases()
	r := history.Passed(
		"edge servers switched to each of %d releases in time, and never served a release that failed its test", n)
	return judging.Enough(judging.Enough(late.Or(r), n, 5, "releases were deployed"), max(tries, len(f.failed)), 1, "releases failed their test")
}
