package analytics

import (
	"bytes"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/merkle"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	a "faultlab/nodes/analytics"
	"faultlab/nodes/replicated"
)

const (
	few  = 20 // people of whom no answer tells
	many = 70 // people who are always enough for one
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf}
	promise := func(id, name, says string, judge func(*facts) history.Result) labs.Guarantee {
		return labs.Guarantee{ID: id, Name: name, Statement: says, Under: labs.SafetyFaults, Checker: known.Judge(judge)}
	}
	inside := func(g labs.Guarantee) labs.Guarantee {
		g.Inside = true
		return g
	}
	timed := func(g labs.Guarantee) labs.Guarantee {
		g.Timed = true
		return inside(g)
	}
	return append([]labs.Guarantee{
		promise("P1", "budget-holds", "What a consumer is told, refusals of small cohorts included, never adds up to more than ε 10, over all regions, and each answer says what it leaves of that.", budgetHolds),
		promise("P2", "one-answer", "A question's id has one answer for ever, on dashboards too.", oneAnswer),
		inside(promise("P3", "people-plus-noise", "An answer is the number of people in each bucket, each counted once, plus noise of the stated scale, no less and no more, however often events are sent and whatever cheats report.", peoplePlusNoise)),
		inside(promise("P4", "small-cohorts", "No answer counts a region with fewer than 20 people, and none is refused as too few where each has 70.", smallCohorts)),
		inside(promise("P5", "stays-home", "No event's mark is on a disk outside its region, and no user's name on any.", staysHome)),
		inside(promise("P6", "no-node-alone", "No node's disk opens both shares of a report.", noNodeAlone)),
		promise("P7", "audit-trail", "Each closed window, and what each region says to a question, has an entry that is never changed; all roots shown are of one log.", auditTrail),
		labs.SameStates("P8", "same-states"),
		promise("P9", "refused-with-cause", "A request that nobody can answer is refused as that, whatever is wrong with it, and so is another question with an ID that is known.", refusedWithCause),
		timed(promise("P10", "windows-end", "A window lasts for 10 s; where that of another region has ended before, for no longer than it takes to hear of that, but for 5 s at least. An administrator may end it at any time.", windowsEnd)),
	}, append(labs.Steady(a.Groups(t), [4]string{"P11", "P12", "P13", "P14"}), available(t, known)...)...)
}

func budgetHolds(f *facts) history.Result {
	type unit struct {
		consumer string
		n        int // of its budget, counted from the last one to be spent
	}
	paid := map[unit]int{} // by which operation
	spent, used, from := map[string]int{}, map[string]bool{}, map[string]map[string]bool{}
	for _, id := range f.order {
		b := f.asks[id]
		out, op := f.first(b)
		if from[b.Consumer] == nil {
			from[b.Consumer] = map[string]bool{}
		}
		for region := range b.from {
			from[b.Consumer][region] = true
		}
		no, _ := out.(replicated.Refused)
		if no.Why == a.WhyBudget {
			used[b.Consumer] = true
		}
		answer, told := out.(a.Answer)
		if !told && no.Why != a.WhyTooFew {
			continue
		}
		if spent[b.Consumer] += b.Epsilon; spent[b.Consumer] > a.Budget {
			return history.Refuted([]int{op}, "%s was told answers of ε %d together, and has a budget of %d", b.Consumer, spent[b.Consumer], a.Budget)
		}
		for n := answer.Left; told && n < answer.Left+b.Epsilon; n++ {
			if before, again := paid[unit{b.Consumer, n}]; again || n < 0 || n >= a.Budget {
				return history.Refuted([]int{before, op}, "%s is told that ε %d are left after an answer of ε %d, which other answers do not leave", b.Consumer, answer.Left, b.Epsilon)
			}
			paid[unit{b.Consumer, n}] = op
		}
	}
	both := 0
	for consumer := range used {
		if len(from[consumer]) > 1 {
			both++
		}
	}
	r := history.Passed("no consumer was told more than its budget; %d budgets were used up, %d of them from several regions", len(used), both)
	return judging.Enough(judging.Enough(r, len(used), 10, "budgets were used up"), both, 1, "budgets were used up from several regions")
}

func oneAnswer(f *facts) history.Result {
	repeated := 0
	for _, id := range f.order {
		b := f.asks[id]
		out, first := f.first(b)
		if no, refused := out.(replicated.Refused); refused && !f.due(no.Why, b, first) {
			return history.Refuted([]int{first}, "question %s is refused (%s), and nothing is wrong with it", id, no.Why)
		}
		for _, op := range b.told[min(1, len(b.told)):] {
			repeated++
			if !reflect.DeepEqual(f.h.Ops[op].Out, out) {
				return history.Refuted([]int{first, op}, "question %s is answered with %+v, and then with %+v", id, out, f.h.Ops[op].Out)
			}
		}
	}
	for i := range f.h.Ops {
		if r := f.shown(i); r.Verdict == history.Fail {
			return r
		}
	}
	return judging.Enough(history.Passed("%d repeated questions were answered as before", repeated), repeated, 20, "questions were repeated")
}

// shown judges what a dashboard shows: what its consumer was answered, once, and all of it that all nodes had the time to hear of.
func (f *facts) shown(i int) history.Result {
	op := &f.h.Ops[i]
	in, _ := op.In.(a.Dashboard)
	all, shows := op.Out.(a.Answers)
	if !shows {
		return history.Passed("it shows nothing")
	}
	has := map[string]bool{}
	for _, k := range all.Answers {
		b := f.asks[k.ID]
		if b == nil || has[k.ID] || k.Consumer != in.Consumer || in.Metric != "" && k.Metric != in.Metric {
			return history.Refuted([]int{i}, "a dashboard of %s shows an answer that was not asked for, or shows it twice: %s", in.Consumer, k.ID)
		}
		has[k.ID] = true
		if k.Consumer != b.Consumer || k.Metric != b.Metric || k.Window != b.Window || !slices.Equal(k.Regions, b.Regions) {
			return history.Refuted([]int{i}, "a dashboard shows another question than was asked: %+v", k)
		}
		if out, told := f.first(b); told >= 0 {
			if answer, _ := out.(a.Answer); !slices.Equal(answer.Counts, k.Counts) {
				return history.Refuted([]int{told, i}, "question %s is answered with %+v, and a dashboard shows %v", k.ID, out, k.Counts)
			}
		}
	}
	for _, id := range f.order {
		b := f.asks[id]
		if out, told := f.first(b); told >= 0 && b.Consumer == in.Consumer && (in.Metric == "" || in.Metric == b.Metric) && !has[id] {
			if _, is := out.(a.Answer); is && f.h.Ops[told].Return+spread < op.Call && f.calm(f.h.Ops[told].Return-spread, op.Return) {
				return history.Refuted([]int{told, i}, "question %s was answered at %.3f s, and a dashboard lacks it", id, f.h.Ops[told].Return.Seconds())
			}
		}
	}
	return history.Passed("it shows what it should")
}

// due says whether a question may be refused for that reason, of those that P1 and P4 do not judge. Clients ask for what there is.
func (f *facts) due(why string, b *answer, op int) bool {
	switch why {
	case a.WhyBudget:
		asked := b.Epsilon
		for _, x := range f.asks {
			out, _ := f.first(x)
			if no, _ := out.(replicated.Refused); x.Consumer == b.Consumer && no.Why != a.WhyBudget { // which costs nothing
				asked += x.Epsilon
			}
		}
		return asked > a.Budget
	case a.WhyLost:
		for _, region := range b.Regions {
			lost := map[string]bool{}
			for _, w := range f.h.Windows {
				for _, id := range w.Nodes {
					if (w.Kind == "wipe" || w.Kind == "disk") && w.Start < f.h.Ops[op].Return && labs.RegionOf(id) == region {
						lost[id] = true
					}
				}
			}
			if len(lost) > 1 {
				return true
			}
		}
		return false
	case a.WhyGone:
		return slices.ContainsFunc(b.Regions, func(region string) bool { return f.gone(region, b.Window, f.h.Ops[op].Return) })
	}
	return why == a.WhyTooFew && !f.gone(b.Regions[0], b.Window, f.h.Ops[op].Call)
}

// gone says whether a region has ended so many windows by a time that it does not keep that one any more.
func (f *facts) gone(region string, window int, by time.Duration) bool {
	ends, last := f.closed[region], window+a.Keeps-2
	return last < len(ends) && ends[last] > 0 && ends[last] < by
}

func peoplePlusNoise(f *facts) history.Result {
	in := map[string]int{}
	for _, b := range f.batches {
		in[b.ID] = b.Window
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if out, ok := op.Out.(a.Taken); ok && (in[batchID(op.In)] != out.Window || out.Window < 1) {
			return history.Refuted([]int{i}, "batch %s is said to count in window %d, and its region's log has it in %d", batchID(op.In), out.Window, in[batchID(op.In)])
		}
		no, refused := op.Out.(replicated.Refused)
		if refused && in[batchID(op.In)] > 0 && !abroad(op) {
			return history.Refuted([]int{i}, "batch %s is refused (%s), and counts in window %d", batchID(op.In), no.Why, in[batchID(op.In)])
		}
		if refused && batchID(op.In) != "" && !isSenseless(op.In) && !(no.Why == a.WhyOldKey && f.rekeyed(op)) && !abroad(op) {
			return history.Refuted([]int{i}, "batch %s is refused (%s), and nothing is wrong with it", batchID(op.In), no.Why)
		}
	}
	known, answers := laws{}, 0
	samples := map[string][]sample{}
	drawn, drawnBefore, again := count{}, map[string]bool{}, 0
	for _, id := range f.order {
		b := f.asks[id]
		out, op := f.first(b)
		told, ok := out.(a.Answer)
		if !ok {
			continue
		}
		answers++
		counts, draws := told.Counts, len(b.Regions)
		if strings.HasPrefix(b.Metric, "income/") {
			draws *= 2 // both nodes of a pair add some
		}
		if b.Metric == health {
			counts = reported(counts)
		}
		for _, t := range f.on(b) {
			for i, n := range t.counts {
				counts = slices.Clone(counts)
				counts[i] -= n
			}
		}
		if b.Epsilon == 1 && len(b.Regions) == 1 && b.Metric != health {
			noise := fmt.Sprint(b.Regions, counts)
			if drawnBefore[noise] { // which happens once in some runs
				if again++; again > 1 {
					return history.Refuted([]int{op}, "question %s has the same noise as another one, so that what they tell can be compared", id)
				}
			}
			drawnBefore[noise] = true
		}
		for _, n := range counts {
			samples[b.Metric] = append(samples[b.Metric], sample{n, op, known.of(b.Epsilon, draws)})
		}
	}
	for _, b := range f.batches {
		events, _ := b.in.(a.Events)
		for _, e := range events.Events {
			if e.Metric == health {
				drawn.add(e.Bucket == truth(e.User, health), chanceOfTruth)
			}
		}
	}
	if drawn.seldom() {
		return history.Refuted(nil, "clients reported the true bucket %.0f times, and should have %.0f times", drawn.seen, drawn.mean)
	}
	r := history.Passed("the noise of %d answers is as it should be", answers)
	for _, metric := range slices.Sorted(maps.Keys(samples)) {
		if each := fits(metric, samples[metric]); each.Verdict == history.Fail {
			return each
		}
	}
	for _, need := range []struct {
		n, least int
		what     string
	}{{answers, 100, "questions were answered"}, {f.again + f.twice, 20, "events were repeated"}, {f.cheats, 20, "reports were cheats'"}} {
		r = judging.Enough(r, need.n, need.least, need.what)
	}
	return r
}

// rekeyed says whether shares may have been sealed to a key that was not its node's newest any more: whether one has got another key
// since clients were told the one that they used.
func (f *facts) rekeyed(op *history.Op) bool {
	in, _ := op.In.(a.Shared)
	told := time.Duration(-1)
	for i := range f.h.Ops {
		out, ok := f.h.Ops[i].Out.(a.KeysOk)
		if ok && f.h.Ops[i].Region == op.Region && f.h.Ops[i].Return <= op.Call && slices.EqualFunc(in.To, in.Keys, func(id nodes.ID, key []byte) bool { return bytes.Equal(out.Keys[id], key) }) {
			told = f.h.Ops[i].Call
		}
	}
	return told < 0 || slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		return (w.Kind == "wipe" || w.Kind == "disk" || w.Kind == "ops" && w.Form == "rekey") && w.Start < op.Return && w.End+spread > told
	})
}

// chanceOfTruth is that of a client's own draw, with ε 2.
const chanceOfTruth = 7389.0 / 14389

// reported is how many reported each bucket, given the estimate of how many are in it.
func reported(estimate []int) (counts []int) {
	people := 0
	for _, n := range estimate {
		people += n
	}
	for _, n := range estimate {
		x := 6389*n + 1000*people + 14389/2
		counts = append(counts, (x-((x%14389)+14389)%14389)/14389)
	}
	return counts
}

func smallCohorts(f *facts) history.Result {
	small, large, cheated := 0, 0, 0
	for _, id := range f.order {
		b := f.asks[id]
		out, op := f.first(b)
		if op < 0 {
			continue
		}
		_, told := out.(a.Answer)
		no, _ := out.(replicated.Refused)
		least, cheats := many, 0
		for i, t := range f.on(b) {
			if told && t.people < few {
				return history.Refuted([]int{op}, "operation %d is told of %d people in region %s, who sent %s; %d reports there were cheats'", op, t.people, b.Regions[i], b.Metric, t.cheats)
			}
			least = min(least, t.people)
			cheats = max(cheats, t.cheats)
		}
		if no.Why == a.WhyTooFew && least >= many {
			return history.Refuted([]int{op}, "operation %d is refused for too few people, and each region has %d or more", op, many)
		}
		switch {
		case told && least >= many:
			large++
		case no.Why == a.WhyTooFew && least < few:
			if small++; cheats >= 40 {
				cheated++
			}
		}
	}
	r := history.Passed("%d questions about fewer than %d people were refused, %d of them with 40 cheats or more; %d about %d or more were answered", small, few, cheated, large, many)
	r = judging.Enough(r, large, 10, "questions were about many people")
	r = judging.EnoughFaultFree(f.h, r, small, 10, "questions were about few people")
	return judging.EnoughFaultFree(f.h, r, cheated, 1, "questions were about few people and many cheats")
}

// staysHome looks at what nodes found on their disks.
func staysHome(f *facts) history.Result {
	l, found := f.looksFor(), map[string]bool{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if out, ok := op.Out.(a.Found); ok {
			if why := l.misplaced(op.Node, out, found); why != "" {
				return history.Refuted([]int{i}, "%s", why)
			}
		}
	}
	return judging.Enough(history.Passed("%d marks were found on disks, all at home, and no name", len(found)), len(found), 500, "marks were found")
}

func noNodeAlone(f *facts) history.Result {
	opened := 0
	for i := range f.h.Ops {
		out, _ := f.h.Ops[i].Out.(a.Found)
		if opened += out.Opened; out.Read > 0 {
			return history.Refuted([]int{i}, "the disk of %s opens both shares of %d reports", f.h.Ops[i].Node, out.Read)
		}
	}
	return judging.Enough(history.Passed("disks open one share of %d reports, and both of none", opened), opened, 100, "shares were opened")
}

func auditTrail(f *facts) history.Result {
	type size struct {
		region string
		n      int
	}
	roots, proofs := map[size]merkle.Hash{}, 0
	batches := map[page]int{} // of each window
	for _, b := range f.batches {
		batches[page{region: b.Region, window: b.Window}]++
	}
	for i := range f.h.Ops {
		in, asks := f.h.Ops[i].In.(a.Proof)
		out, ok := f.h.Ops[i].Out.(a.Proven)
		if !ok {
			no, refused := f.h.Ops[i].Out.(replicated.Refused)
			if later, _ := f.h.Ops[i].Out.(replicated.NotNow); asks && !isSenseless(in) && (refused || later.Why == a.WhyNoEntry && !f.faded(in, f.h.Ops[i].Return)) {
				return history.Refuted([]int{i}, "the trail of %s is said to lack what it has: %s%s", in.Region, no.Why, later.Why)
			}
			continue
		}
		proofs++
		now := size{in.Region, out.Size}
		root := merkle.Hash(out.Root)
		if before, seen := roots[now]; seen && before != root {
			return history.Refuted([]int{i}, "the trail of %s has two roots with %d entries", in.Region, out.Size)
		}
		roots[now] = root
		if !merkle.Included(merkle.Leaf([]byte(out.Entry)), uint64(out.Index), uint64(out.Size), hashes(out.Path), root) {
			return history.Refuted([]int{i}, "operation %d is shown no proof of what it is told: %s", i, out.Entry)
		}
		if old, seen := roots[size{in.Region, in.Since}]; seen && !merkle.Consistent(uint64(in.Since), old, uint64(out.Size), root, hashes(out.Consistent)) {
			return history.Refuted([]int{i}, "the trail of %s has %d entries, and does not begin with the %d that it had before", in.Region, out.Size, in.Since)
		}
		if b := f.asks[in.ID]; b != nil && !f.says(b, out.Entry) {
			return history.Refuted([]int{i}, "the trail says %q, and its consumer was told something else", out.Entry)
		} else if b == nil {
			window := 0
			fmt.Sscanf(in.ID, "window %d", &window)
			if want := fmt.Sprintf("%s is closed, with %d batches", in.ID, batches[page{region: in.Region, window: window}]); out.Entry != want {
				return history.Refuted([]int{i}, "the trail of %s says %q, and should say %q", in.Region, out.Entry, want)
			}
		}
	}
	return judging.Enough(history.Passed("%d proofs are right, and of one log in each region", proofs), proofs, 50, "proofs were asked for")
}

// faded says that a proof is about a window that its region did not keep any more.
func (f *facts) faded(in a.Proof, by time.Duration) bool {
	window := 0
	fmt.Sscanf(in.ID, "window %d", &window)
	return window > 0 && f.gone(in.Region, window, by)
}

// says judges whether an entry is about a question, and has what its consumer was told, where one region alone was asked.
func (f *facts) says(b *answer, entry string) bool {
	said, about := strings.CutPrefix(entry, b.ID+": "+b.About()+": ")
	out, _ := f.first(b)
	if len(b.Regions) > 1 || b.Metric == health {
		return about
	}
	switch out := out.(type) {
	case a.Answer:
		return about && said == fmt.Sprint(out.Counts)
	case replicated.Refused:
		return about && said == out.Why
	}
	return about
}

func hashes(proof [][]byte) (all []merkle.Hash) {
	for _, h := range proof {
		all = append(all, merkle.Hash(h))
	}
	return all
}
