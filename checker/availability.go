package checker

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
)

// Availability checks AVAIL(class, clients, fault). It considers each interval in which the guarantee tolerates all active
// faults and all faults healed less than Grace ago. In such an interval, at least PerMille per 1,000 operations of the class
// must be served, and no period in which all of them go unserved may exceed Gap. With Refuse it checks the dual, REFUSE: none
// of the operations completes.
//
// A membership change counts as active until it is known to be undone, even if it was abandoned: see [history.Window].
//
// An operation counts if it lies in the interval from its call to its deadline. [BelowShare] tests each interval that has
// AtLeast operations. The other intervals are tested together if they have AtLeast operations in total. A single ratio for
// the whole run could not show how far a fault's effect reaches. An operation with a ClientFault counts only for Refuse.
//
// With too little evidence, the verdict is:
//   - not judged, if too little of the scheduled time qualifies;
//   - undetermined, if enough of it qualifies but the faults never took effect or clients sent too few requests;
//   - not judged, if there are too few operations, none violated the guarantee, and the qualifying time is under twice Least
//     or under 4 s. In so short a time, the number of requests is a matter of chance.
//
// A failure becomes undetermined if it disappears without the operations that overlap a stall of the host.
type Availability struct {
	Class string // a plural noun phrase, for the reason: "single-range transactions outside the cut region"

	// When reports whether the guarantee applies while these faults are present. It also decides whether fault-free time
	// counts and, for Refuse, whether the time just after a heal counts.
	When func(f Faults) bool
	// Of reports whether an operation is in the class, given the faults during it. If the faults change during the operation,
	// Of must hold for each set of faults.
	Of func(op *history.Op, f Faults) bool
	// Served reports whether an operation succeeded or got a reply that the lab counts as success. nil: its outcome is OK.
	Served func(op *history.Op) bool
	// Writes names the kinds of write that an operation belongs to; it returns nil for a read. Each kind that is
	// requested often enough in an interval must be acknowledged at least once in that interval, even if Served accepts
	// rejections. If Writes is nil, this check is skipped.
	Writes func(op *history.Op) []string
	// During reports whether the fault that the guarantee is about is active. Set it if When also accepts fault-free time.
	// A violation in that time still fails, but a pass needs operations that were called during the fault.
	During func(f Faults) bool
	// Per groups operations, for example by the range that they use. Gaps are measured in each group separately. nil: one
	// group.
	Per func(op *history.Op) string
	// Failover names the services that an operation needs, as plural noun phrases: "writes at n1". No outage of a
	// service may then last longer than Settle. Without Failover, an outage that outlasts Settle by less than Gap only
	// lowers the served share.
	Failover func(op *history.Op) []string

	PerMille int           // the required share of served operations; 0: 990
	Gap      time.Duration // 0: 2 s
	Grace    time.Duration // 0: 3 s
	Settle   time.Duration // the guarantee does not apply for this long after a fault starts
	Deadline time.Duration // 0: 1 s
	AtLeast  int           // 0: 50
	Least    time.Duration // qualifying time that a verdict needs, less one Deadline per interval; 0: 5 s
	Refuse   bool

	// Counted is true if PerMille is a requirement on this run's operations and not on the system's success rate. No
	// statistical test applies: an interval fails if it is short of the share by more than one operation.
	Counted bool
}

// Reasons for too little evidence. A fault scenario is the combination of active faults that a guarantee covers.
const (
	conditionTooShort = "the fault scenario that this guarantee covers lasted for only %s of this run; the minimum is %s"
	tooFewInCondition = "too few %s in the fault scenario that this guarantee covers (%d; the minimum is %d)"
)

// An interval is a maximal period in which the guarantee applies. It consists of consecutive [span] values.
type interval struct {
	from, to time.Duration
	first    int // index of its first span
	asked    []*history.Op
	served   int
}

// Check judges the safety phase, the part of the run in which faults are injected.
func (a Availability) Check(h *history.History) history.Result {
	a.PerMille, a.AtLeast = or(a.PerMille, 990), or(a.AtLeast, 50)
	a.Gap, a.Grace, a.Deadline = or(a.Gap, 2*time.Second), or(a.Grace, 3*time.Second), or(a.Deadline, time.Second)
	if a.Served == nil {
		a.Served = func(op *history.Op) bool { return op.Outcome == history.OK }
	}
	a.Least = or(a.Least, 5*time.Second)
	blamed := func(op *history.Op) bool { return a.served(op) == a.Refuse }
	return excused(h, blamed, a.check)
}

func (a Availability) check(h *history.History) history.Result {
	from, to := safety(h)
	windows := withAftereffects(h.Windows)
	if a.Refuse {
		windows = definitelyActive(windows)
	}
	list := spans(windows, from, to, a.Settle, a.Grace, func(w history.Window) bool { return w.Took })
	intervals := a.intervals(list)
	a.collect(h, list, intervals)
	var r history.Result
	if a.Refuse {
		r = a.refused(intervals)
	} else {
		r = a.judge(h, list, intervals)
	}
	if r.Verdict == history.Fail {
		return r
	}
	scheduled := spans(windows, from, to, a.Settle, a.Grace, func(history.Window) bool { return true })
	if instead, lacks := a.unexercised(r, list, scheduled, intervals); lacks {
		return instead
	}
	fitting := a.time(intervals)
	// In a run without faults, only a short run or a low load can cause a lack of samples.
	short := history.Skipped
	if len(windows) == 0 && fitting > 0 {
		short = history.Scarce
	}
	switch {
	case r.Verdict == history.Undetermined && a.Least <= fitting && fitting < max(2*a.Least, 4*time.Second) && !a.anyViolation(intervals):
		return short("the fault scenario that this guarantee covers lasted %s, with too few requests in that time; "+
			"none of them violated the guarantee", seconds(fitting))
	case fitting >= a.Least:
		return r
	}
	if planned := a.time(a.intervals(scheduled)); planned < a.Least {
		return short(conditionTooShort, seconds(planned), seconds(a.Least))
	}
	return history.Scarce("the required faults were scheduled, but were active for only %s; the minimum is %s", seconds(fitting), seconds(a.Least))
}

// anyViolation reports whether some operation was not served or, with Refuse, whether some operation was served.
func (a Availability) anyViolation(intervals []interval) bool {
	return slices.ContainsFunc(intervals, func(in interval) bool {
		return a.Refuse && in.served > 0 || !a.Refuse && in.served < len(in.asked)
	})
}

// time returns the total time in the intervals during which an operation can start and have its deadline in the same
// interval.
func (a Availability) time(intervals []interval) time.Duration {
	var sum time.Duration
	for _, in := range intervals {
		sum += max(0, in.to-in.from-a.Deadline)
	}
	return sum
}

// safety returns the start and the end of the safety phase, in which load runs under faults.
func safety(h *history.History) (from, to time.Duration) {
	to = or(h.Healed, h.End)
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Phase != history.WarmUp {
			return min(op.Call, to), to
		}
	}
	return to, to
}

func (a Availability) fits(s span) bool { return !s.settling && a.When(s.faults) }

func (a Availability) intervals(list []span) []interval {
	var found []interval
	open := false
	for i, s := range list {
		fits := a.fits(s)
		switch {
		case fits && open:
			found[len(found)-1].to = s.to
		case fits:
			found = append(found, interval{from: s.from, to: s.to, first: i})
		}
		open = fits
	}
	return found
}

// collect assigns to each interval the operations that the interval is judged by.
func (a Availability) collect(h *history.History, list []span, intervals []interval) {
	at := 0 // the span in which the current operation was called; operations are in call order
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Phase == history.WarmUp || op.Phase == history.Final || op.ClientFault != "" && !a.Refuse {
			continue
		}
		until := max(op.Return, op.Call+a.Deadline)
		if a.Refuse {
			until = op.Return
		}
		n := sort.Search(len(intervals), func(n int) bool { return intervals[n].to > op.Call })
		if n == len(intervals) || op.Call < intervals[n].from || until > intervals[n].to {
			continue
		}
		in := &intervals[n]
		counts := true
		for ; list[at].to <= op.Call; at++ {
		}
		for s := at; counts && s < len(list) && list[s].from <= until && list[s].from < in.to; s++ {
			counts = a.Of(op, list[s].faults)
		}
		if counts {
			in.asked = append(in.asked, op)
			if a.served(op) {
				in.served++
			}
		}
	}
}

func (a Availability) served(op *history.Op) bool {
	return a.Served(op) && (a.Refuse || op.Return-op.Call <= a.Deadline)
}

func (a Availability) refused(intervals []interval) history.Result {
	asked := 0
	for _, in := range intervals {
		asked += len(in.asked)
		for _, op := range in.asked {
			if a.served(op) {
				r := history.Refuted([]int{op.Index}, "operation %d (client %s, %s) succeeded, although %s must be rejected from %s to %s",
					op.Index, op.Client, seconds(op.Call), a.class(), seconds(in.from), seconds(in.to)).As("not-rejected")
				r.Evidence = map[string]any{"asked": asked, "completed": 1}
				return r
			}
		}
	}
	if asked < a.AtLeast {
		return history.Scarce(tooFewInCondition, a.class(), asked, a.AtLeast)
	}
	r := history.Passed("as required, 0 of %d %s succeeded", asked, a.class()).
		Summarized("0 of %d succeeded", asked)
	r.Evidence = map[string]any{"asked": asked, "intervals": len(intervals)}
	return r
}

func (a Availability) judge(h *history.History, list []span, intervals []interval) history.Result {
	asked, served := 0, 0
	var rest interval // the intervals that are too short to be judged alone
	var worst gap
	var slow history.Result // of the failovers
	judged := 0
	for i := range intervals {
		in := &intervals[i]
		asked, served = asked+len(in.asked), served+in.served
		if g := a.gap(h, in); g.length > worst.length {
			worst = g
		}
		if a.Failover != nil {
			slow = slow.Or(a.failedOver(h, list[in.first].faults, in))
		}
		if len(in.asked) < a.AtLeast {
			rest.asked, rest.served = append(rest.asked, in.asked...), rest.served+in.served
			continue
		}
		judged++
		if a.short(in) {
			r := history.Refuted(a.unserved(in.asked), "from %s to %s, while %s, only %d of %d %s were served; %s are required%s",
				seconds(in.from), seconds(in.to), list[in.first].faults, in.served, len(in.asked), a.class(), percent(a.PerMille),
				errorsOf(in.asked, a.served)).As("unavailable")
			r.Evidence = map[string]any{"asked": len(in.asked), "served": in.served, "from_ms": in.from.Milliseconds(), "to_ms": in.to.Milliseconds()}
			return r
		}
	}
	evidence := map[string]any{"asked": asked, "served": served, "intervals": len(intervals), "longest_gap_ms": worst.length.Milliseconds()}
	if worst.length > a.Gap {
		r := history.Refuted(a.unserved(worst.ops), "from %s to %s, 0 of %d %s%s were served; the longest allowed gap is %s%s",
			seconds(worst.from), seconds(worst.to), len(worst.ops), a.class(), worst.about(), seconds(a.Gap),
			errorsOf(worst.ops, a.served)).As("unavailable")
		r.Evidence = evidence
		return r
	}
	if len(rest.asked) >= a.AtLeast {
		judged++
		if a.short(&rest) {
			r := history.Refuted(a.unserved(rest.asked), "over several short intervals, only %d of %d %s were served; %s are required%s",
				rest.served, len(rest.asked), a.class(), percent(a.PerMille), errorsOf(rest.asked, a.served)).As("unavailable")
			r.Evidence = evidence
			return r
		}
	}
	if r := slow.Or(a.written(list, intervals)); r.Verdict == history.Fail {
		r.Evidence = evidence
		return r
	}
	r := history.Scarce(tooFewInCondition, a.class(), asked, a.AtLeast)
	if judged > 0 {
		r = history.Passed("%d of %d %s were served; the longest gap in service was %s",
			served, asked, a.class(), seconds(worst.length)).
			Summarized("%d of %d served", served, asked)
		r = r.Sampled(history.Samples{What: a.class(), Count: asked, During: asked, Minimum: a.AtLeast})
	} else if 2*served < asked {
		r.Ops = a.unserved(rest.asked)
	}
	r.Evidence = evidence
	if !a.Counted {
		r.Shares = []history.Share{{What: a.class() + " were served", Good: served, Total: asked, PerMille: a.PerMille}}
	}
	return r
}

// written returns a failure if no write of some kind was acknowledged in an interval, or in the part of an interval in
// which a.During is true.
func (a Availability) written(list []span, intervals []interval) history.Result {
	for _, in := range intervals {
		for _, ops := range [][]*history.Op{in.asked, a.calledDuring(list, in)} {
			for _, k := range writeKinds(ops, a.Writes) {
				if !k.acked && len(k.ops) >= intervalWritesLeast {
					return history.Refuted(k.examples(), "%s: none of %s was acknowledged from %s to %s%s",
						k.name, plural.Count(len(k.ops), "write"), seconds(k.ops[0].Call), seconds(k.ops[len(k.ops)-1].Return),
						errorsOf(k.ops, never)).As("unavailable")
				}
			}
		}
	}
	return history.Passed("writes were acknowledged")
}

// short reports whether the share of served operations in an interval is too low for a.PerMille.
func (a Availability) short(in *interval) bool {
	if a.Counted {
		return (in.served+1)*1000 < a.PerMille*len(in.asked)
	}
	return BelowShare(in.served, len(in.asked), a.PerMille)
}

func (a Availability) class() string { return or(a.Class, "operations") }

// unserved returns the first few operations that were not served.
func (a Availability) unserved(ops []*history.Op) []int {
	return examples(slices.DeleteFunc(slices.Clone(ops), a.served))
}

// A gap is a period in which operations were requested and none was served.
type gap struct {
	from, to  time.Duration
	length    time.Duration // without stalls and without unsampled
	unsampled time.Duration // the time in which a thinned load had no request within its deadline
	per       string
	ops       []*history.Op
}

func (g gap) about() string {
	if g.per == "" {
		return ""
	}
	return " (" + g.per + ")"
}

// thinnedTime returns the longest overlap of a period with a fault that thinned the load.
func thinnedTime(h *history.History, from, to time.Duration) (longest time.Duration) {
	for _, w := range h.Windows {
		if w.Thin && (w.Took || len(w.Types) > 0) { // the load is thin even if no message of these types was sent
			longest = max(longest, min(to, w.End)-max(from, w.Start))
		}
	}
	return longest
}

// gap returns the longest gap of an interval. A gap starts with the first call after a success, and ends when the last
// operation before the next success is abandoned. Time without requests is not a gap.
func (a Availability) gap(h *history.History, in *interval) gap {
	if in.served == len(in.asked) {
		return gap{}
	}
	groups := map[string][]*history.Op{}
	var names []string
	for _, op := range in.asked {
		name := ""
		if a.Per != nil {
			name = a.Per(op)
		}
		if _, known := groups[name]; !known {
			names = append(names, name)
		}
		groups[name] = append(groups[name], op)
	}
	var worst gap
	for _, name := range names {
		ops := groups[name]
		var successes []time.Duration
		for _, op := range ops {
			if a.served(op) {
				successes = append(successes, op.Return)
			}
		}
		slices.Sort(successes)
		// Group the unserved operations by the two successes that they lie between.
		next, g := 0, gap{per: name}
		for _, op := range ops {
			if a.served(op) {
				continue
			}
			for next < len(successes) && successes[next] <= op.Call {
				next++
				g = gap{per: name}
			}
			end := op.Return
			if next < len(successes) {
				end = min(end, successes[next])
			}
			if len(g.ops) == 0 {
				g.from = op.Call
			} else {
				g.unsampled += thinnedTime(h, max(g.to, g.ops[len(g.ops)-1].Call+a.Deadline), op.Call)
			}
			g.to = max(g.to, end)
			g.length = soften.Running(h, g.from, g.to) - g.unsampled
			g.ops = append(g.ops, op)
			if g.length > worst.length {
				worst = g
			}
		}
	}
	slices.SortStableFunc(worst.ops, func(x, y *history.Op) int { return cmp.Compare(x.Call, y.Call) })
	return worst
}
