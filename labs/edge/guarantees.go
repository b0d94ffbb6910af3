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
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/edge"
)

const (
	shownWithin  = time.Second            // after which a put is shown everywhere
	servedWithin = 2 * time.Second        // and a release
	besideFor    = 300 * time.Millisecond // after a runaway guest a request to the same PoP is beside it
	slowerMost   = 30 * time.Millisecond

	keepsUpWithin = 3 * time.Second // of a put, a PoP shows it though a control node is lost
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf}
	promise := func(id, name, says string, inside bool, judge checker.Checker) labs.Guarantee {
		return labs.Guarantee{
			ID: id, Name: name, Statement: says, Under: labs.SafetyFaults, Inside: inside,
			Checker: judge,
		}
	}
	keeps := func(id, name, says string, inside bool, judge checker.Checker) labs.Guarantee {
		g := promise(id, name, says, inside, judge)
		g.Exercised = labs.Lacks("no fault of this run takes down one node, or cuts one link", func(f nemesis.Fault) bool {
			return f.Kind == "partition" && len(f.Links) <= 2 || labs.DownsOne(nemesis.Schedule{f}) == ""
		})
		return g
	}
	return append([]labs.Guarantee{
		promise("E1", "fresh-instance", "No guest finds a byte that another request left.", false, known.Judge(fresh)),
		promise("E2", "bounded-guest", "No request takes over 1,000,000 steps; and with no fault, beside runaway guests, 99 % of other tenants' requests take at most 30 ms longer than without them.", false, known.Judge(bounded)),
		promise("E3", "object-linearizable", "Calls to one object are linearizable, wherever it moves.", false, known.Judge(linearizable)),
		promise("E4", "call-once", "A call takes effect once, however often its id is asked.", true, known.Judge(callOnce)),
		promise("E5", "kv-forward", "A PoP never shows an older value of a key than it has shown.", false, known.Judge(forward)),
		promise("E6", "kv-converges", "A PoP that, like core, nothing has harmed for 5 s shows every put acknowledged over 1 s ago; in the end all show the same.", false, known.InTime(converges)),
		promise("E7", "safe-deploy", "From 2 s after a release was deployed no PoP that, like core, nothing has harmed for 5 s serves an older one; one that failed its test request serves nowhere.", true, known.InTime(safeDeploy)),
		labs.SameStates("E8", "same-states"),
		{
			ID: "E9", Name: "prompt-in-calm",
			Statement: "From 6 s after the last heal a PoP answers by itself within 2 ms, or has another one answer within 8 ms where its slots are taken; objects do within 15 ms beyond the way to their region, and what is put within 0.26 s; and nodes send each other no more messages than that takes. With nothing wrong for 5 s a deployment takes 0.7 s at most.",
			Under:     labs.SafetyFaults, Inside: true, Timed: true,
			Checker: checker.Func(func(h *history.History) history.Result { return prompt(t, known.In(h)).Check(h) }),
		},
		promise("E10", "right-answer", "Nothing is refused that can be done, and nobody is told a wrong reason. What a guest answers, and in how many steps, follows from the request alone; and a value that is read was written there.", false, known.Judge(right)),
		promise("E11", "withdrawn-is-silent", "From 1 s after a PoP was told to withdraw it answers no user, if nothing has harmed it or core for 5 s.", false, known.InTime(withdrawn)),
		keeps("E12", "kv-keeps-up", "While one node is down, frozen or cut off, or one of two members cannot reach the other, and no more, every other PoP shows each put that was acknowledged over 3 s ago.", false, known.InTime(keepsUp)),
		promise("E13", "orders-are-done", "Where nothing has been wrong for 5 s, an object that is to move lives in its new region 3 s later, and what an administrator asks for is done.", true, known.InTime(ordersDone)),
	}, append(labs.Steady(p.Groups(t), [4]string{"E14", "E15", "E16", "E17"}), available(t, known)...)...)
}

func fresh(f *facts) history.Result {
	after, last := 0, map[string]string{} // the tenant whose guest ran last, by PoP
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, invokes := op.In.(p.Invoke)
		out, returned := op.Out.(p.Returned)
		if !invokes || !returned {
			continue
		}
		if found, leaked := strings.CutPrefix(out.Body, leak); leaked {
			return history.Refuted([]int{i}, "a guest of %s found what another request had left at %s: %q", in.Tenant, out.Pop, found)
		}
		if last[out.Pop] != "" && last[out.Pop] != in.Tenant {
			after++
		}
		last[out.Pop] = in.Tenant
	}
	return judging.Enough(history.Passed("%d guests ran right after another tenant's, and none found anything", after), after, 100, "guests ran right after another tenant's")
}

func bounded(f *facts) history.Result {
	ran := map[string][]time.Duration{} // when runaway guests were called, by PoP
	n := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, invokes := op.In.(p.Invoke)
		if !invokes {
			continue
		}
		out, returned := op.Out.(p.Returned)
		switch {
		case returned && (out.Steps > p.StepsMost || in.Tenant == runaway):
			return history.Refuted([]int{i}, "a guest that takes more than %d steps or 4 MiB was let finish: it is said to have taken %d steps", p.StepsMost, out.Steps)
		case in.Tenant == runaway && op.Outcome == history.Failed:
			n++
			ran[op.Node] = append(ran[op.Node], op.Call)
		}
	}
	var beside, alone []time.Duration
	leaves := f.leaves()
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, invokes := op.In.(p.Invoke)
		if !invokes || op.Outcome != history.OK || in.Tenant == runaway || !begins(in, shouts) || !f.quiet(op) || left(leaves, op) {
			continue
		}
		if slices.ContainsFunc(ran[op.Node], func(at time.Duration) bool { return at <= op.Call && op.Call < at+besideFor }) {
			beside = append(beside, op.Return-op.Call)
		} else {
			alone = append(alone, op.Return-op.Call)
		}
	}
	if len(beside) >= 10 && len(alone) >= 10 && len(f.h.Stalls) == 0 {
		if a, b := most(alone), most(beside); b > a+slowerMost {
			return history.Refuted(nil, "99 in a hundred requests took up to %s beside runaway guests, and %s without them", b, a)
		}
	}
	return judging.Enough(history.Passed("%d runaway guests were stopped, and %d requests beside them were as fast as others", n, len(beside)), n, 20, "runaway guests were stopped")
}

// quiet says that nothing at all was wrong, or had been lately.
func (f *facts) quiet(op *history.Op) bool {
	return !slices.ContainsFunc(f.h.Windows, func(w history.Window) bool { return w.Start <= op.Return && w.End+unharmedFor >= op.Call })
}

func most(took []time.Duration) time.Duration {
	slices.Sort(took)
	return took[(len(took)*99+99)/100-1]
}

// linearizable has an object be a counter. A call that is asked for again is the same one.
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
	if r.Verdict == history.Undetermined && !r.Chance { // the search was given up
		if told := judge(f.placed(views)); told.Verdict == history.Pass {
			r = told
		}
	}
	if scheduled := slices.ContainsFunc(f.h.Windows, func(w history.Window) bool { return w.Form == "move" && w.Took }); scheduled && r.Verdict == history.Pass {
		return judging.EnoughFaultFree(f.h, r, len(f.moves), 1, "objects moved")
	}
	return r
}

func callOnce(f *facts) history.Result {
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
				return history.Refuted([]int{before.Index, i}, "call %s was answered with %v, and then with %v", in.ID, before.Out, op.Out)
			}
		}
		if before == nil || op.Outcome == history.OK {
			results[in.ID] = op
		}
	}
	all := *f.h
	all.Ops = slices.Clone(all.Ops)
	for _, op := range f.h.Ops { // what calls have called is asked for too
		in, _ := op.In.(p.Call)
		for _, which := range map[string][]string{spreads: {"/1"}, dives: {"/1", "/1.1", "/1.1.1"}}[in.Method] {
			op.In = p.Call{ID: in.ID + which}
			all.Ops = append(all.Ops, op)
		}
	}
	r := checker.Once[string]{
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
	return judging.Enough(r, again, 20, "calls were asked for again")
}

func forward(f *facts) history.Result {
	return checker.Monotonic{AtLeast: 200, View: func(op *history.Op) (checker.Reading, bool) {
		in, _ := op.In.(p.KVGet)
		out, read := op.Out.(p.Got)
		return checker.Reading{Of: fmt.Sprintf("%s/%s at %s", in.Tenant, in.Key, out.Pop), Number: int64(out.Index)}, read
	}}.Check(f.h)
}

// A change is one that was acknowledged.
type change struct {
	at     time.Duration
	number uint64
	op     int
}

// newest is the change with the highest number of those that were acknowledged by a time.
func newest(all []change, by time.Duration) (c change) {
	for _, x := range all {
		if x.at < by && x.number > c.number {
			c = x
		}
	}
	return c
}

// puts are the changes that were acknowledged, by key. Nobody is told the number of what a guest has written, but it is above all
// that had been shown before.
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
	wrote := map[string]uint64{spreads: 1, dives: divesTo}  // so many values, one after another
	puts, again := map[string][]change{}, map[string]bool{} // calls that had been made before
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
			again[in.ID] = true // with an answer or without: some of it may have been written then
		}
		if in, _ := op.In.(p.Invoke); begins(in, keeps) && op.Outcome == history.OK {
			key := in.Tenant + "/" + strings.Fields(in.Body)[1]
			puts[key] = append(puts[key], change{op.Return, shown + 1, i})
		}
	}
	return puts
}

// above returns a function that is to be asked for later and later times, and tells the highest number that had been shown by then.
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

func converges(f *facts) history.Result {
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
		if c := newest(puts[in.Tenant+"/"+in.Key], op.Call-shownWithin); c.number > out.Index && f.unharmed(out.Pop, op.Return) {
			return history.Refuted([]int{c.op, i}, "%s shows change %d of %s/%s, and a later one, %d at least, had been acknowledged %s before", out.Pop, out.Index, in.Tenant, in.Key, c.number, op.Call-c.at)
		}
	}
	r := checker.Convergence{AtLeast: 2 * len(keys), View: func(op *history.Op) []checker.Copy {
		in, _ := op.In.(p.KVGet)
		out, read := op.Out.(p.Got)
		if !read || op.Phase != history.Final {
			return nil
		}
		return []checker.Copy{{Of: in.Tenant + "/" + in.Key, Who: out.Pop, State: fmt.Sprintf("%q, change %d", out.Value, out.Index)}}
	}}.Check(f.h)
	return judging.Enough(r, n, 50, "puts were acknowledged")
}

// releases are those that were put in force, by tenant. Nobody is told the version of a rollback, but it is above all that had been
// shown before.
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

func safeDeploy(f *facts) history.Result {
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
		if why := f.failed[out.Version]; why != "" {
			return history.Refuted([]int{i}, "%s serves release %d of %s, which had failed its test request: %s", out.Pop, out.Version, in.Tenant, why)
		}
		if c := newest(deployed[in.Tenant], op.Call-servedWithin); c.number > out.Version && f.unharmed(out.Pop, op.Return) {
			return history.Refuted([]int{c.op, i}, "%s serves release %d of %s, and release %d had been deployed %s before", out.Pop, out.Version, in.Tenant, c.number, op.Call-c.at)
		}
	}
	r := history.Passed("%d releases were deployed and %d refused", n, len(f.failed))
	return judging.Enough(judging.Enough(r, n, 5, "releases were deployed"), len(f.failed), 1, "releases failed their test request")
}
