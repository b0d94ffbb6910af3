package rollout

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	r "faultlab/nodes/rollout"
)

// ticking are the faults under which a rollback holds also for servers that are cut off: all but those of clocks.
var ticking = slices.DeleteFunc(slices.Clone(labs.SafetyFaults), func(kind string) bool { return kind == "clock" })

const (
	forgotten    = r.Lease + time.Second // after a rollback nobody is answered by the version
	stoppedSoon  = 2 * time.Second       // after the fiftieth user tried a version that fails
	failsOften   = 25                    // of a hundred inputs
	comparedSoon = time.Second           // after a version came past its copies, all differences are known
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf(t)}
	steady := labs.Steady(r.Groups(t), [4]string{"V9", "V10", "", "V11"})
	steady = slices.Delete(steady, 2, 3) // there is not always a release to be taken back, or a bad one to be made
	return append([]labs.Guarantee{
		{
			ID: "V1", Name: "one-version",
			Statement: "Each answer is what its version, with the configuration of its entry, gives for that input.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: known.Judge(oneVersion),
		}, {
			ID: "V2", Name: "never-back",
			Statement: "No user sees a lower entry than before, on any server; in calm a user gets one version at each entry, where it does not fail.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: checker.All{checker.Monotonic{View: seen}, known.Judge(oneEach)},
		}, {
			ID: "V3", Name: "ring-bound",
			Statement: "Only users of the region and the ring that a rollout has reached get its version or its flags; a ring that grows loses nobody; rings and variants have the shares that are stated, within one in a hundred.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: known.Judge(ringBound),
		}, {
			ID: "V4", Name: "evidence-first",
			Statement: "Each step was passed on 50 answers that were really given, with errors within two in a hundred of the proven version's and no more than a fifth slower.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: known.Judge(evidenceFirst),
		}, {
			ID: "V5", Name: "bad-stays-small",
			Statement: "A version that fails one request in four is tried on no more than one in a hundred requests of the run, and with no fault it is stopped within 2 s of the 50th.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: known.Judge(badStaysSmall),
		}, {
			ID: "V6", Name: "rollback-bound",
			Statement: "Nothing that is asked later than 4 s after the rollback of a version that was not proven is answered by it, not even by servers that are cut off.",
			Under:     ticking, Inside: true, Exercised: cuts,
			Checker: known.Judge(rollbackBound),
		}, {
			ID: "V7", Name: "config-linearizable",
			Statement: "What operators ask is linearizable, with the steps that versions pass by themselves, and each change is made once; while all is frozen only rollbacks are taken.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: checker.All{known.Judge(changedOnce), known.Judge(linearizable)},
		}, {
			ID: "V8", Name: "shadow-unseen",
			Statement: "No answer comes from a version that is only given copies; each difference that is listed is one, and with no fault none is missing.",
			Under:     labs.SafetyFaults, Inside: true,
			Checker: known.Judge(shadowUnseen),
		},
	}, append(steady, available(t, known)...)...)
}

func oneVersion(f *facts) history.Result {
	versions := map[int]bool{}
	for i := range f.asks {
		a := &f.asks[i]
		if want := f.run(a.out.Version, a.out.Variant, a.in.Input, false); want.failed || want.output != a.out.Output {
			return history.Refuted([]int{a.op}, "operation %d is answered %s by version %d, variant %s, which gives %s for %s",
				a.op, a.out.Output, a.out.Version, a.out.Variant, said(want), a.in.Input)
		}
		versions[a.out.Version] = true
	}
	if len(versions) < 3 {
		return history.Scarce("only %d versions answered; 3 are needed", len(versions))
	}
	return judging.Enough(history.Passed("%d answers are what their versions give, of %d versions", len(f.asks), len(versions)), len(f.asks), 200, "answers")
}

func said(r result) string {
	if r.failed {
		return "an error"
	}
	return r.output
}

func seen(op *history.Op) (checker.Reading, bool) {
	out, ok := op.Out.(r.Answer)
	if !ok {
		return checker.Reading{}, false
	}
	return checker.Reading{Of: fmt.Sprint("the entry of user ", op.In.(r.Ask).User), Number: int64(out.Entry)}, true
}

// oneEach wants one version for each user and entry, where nothing was wrong and the one under way does not fail.
func oneEach(f *facts) history.Result {
	type at struct{ user, entry uint64 }
	first, servers, roamed := map[at]*ask{}, map[uint64]string{}, map[uint64]bool{}
	for i := range f.asks {
		a := &f.asks[i]
		server := f.h.Ops[a.op].Node
		if before, known := servers[a.in.User]; known && before != server {
			roamed[a.in.User] = true
		}
		servers[a.in.User] = server
		if a.entry == nil || !a.trial || f.run(a.entry.Trial, f.variant(a.entry.Trial, a.in.User), a.in.Input, false).failed {
			continue
		}
		key := at{a.in.User, a.out.Entry}
		b := first[key]
		if b == nil {
			first[key] = a
		} else if b.out.Version != a.out.Version && f.calm(f.h.Ops[b.op].Call, f.h.Ops[a.op].Return) {
			return history.Refuted([]int{b.op, a.op}, "at entry %d user %d is answered by version %d, and by version %d", a.out.Entry, a.in.User, b.out.Version, a.out.Version)
		}
	}
	return judging.Enough(history.Passed("%d users were seen by two servers, and none went back", len(roamed)), len(roamed), 100, "users were seen by two servers")
}

func ringBound(f *facts) history.Result {
	for i := range f.asks {
		a := &f.asks[i]
		switch {
		case a.entry == nil:
			return history.Refuted([]int{a.op}, "operation %d is answered at entry %d, which no controller has", a.op, a.out.Entry)
		case a.out.Version != a.entry.Proven && (a.out.Version != a.entry.Trial || !a.trial):
			return history.Refuted([]int{a.op}, "operation %d: user %d gets version %d at entry %d, when it had not come to that user", a.op, a.in.User, a.out.Version, a.out.Entry)
		case a.out.Variant != a.variant:
			return history.Refuted([]int{a.op}, "operation %d: user %d gets variant %s of version %d, and its number says %s", a.op, a.in.User, a.out.Variant, a.out.Version, a.variant)
		case a.out.Version == a.entry.Proven && a.entry.Trial != 0:
			own := f.run(a.out.Version, a.variant, a.in.Input, false)
			if own.output != a.out.Output && f.runWith(a.out.Version, a.variant, a.in.Input, f.flags(a.out.Version, a.entry.Trial)).output == a.out.Output {
				return history.Refuted([]int{a.op}, "operation %d: user %d, who does not get version %d, gets its flags", a.op, a.in.User, a.entry.Trial)
			}
		}
	}
	far := 0
	for _, t := range f.rollouts {
		if len(t.steps) <= whole {
			continue
		}
		if far++; far > 1 {
			continue
		}
		if why := f.count(t.version); why != "" {
			return history.Refuted(nil, "of 100000 users %s", why)
		}
	}
	if far == 0 {
		return judging.Missing(f.h, "no version came past three steps")
	}
	return history.Passed("%d answers were for users whom the version had reached; %d versions came past three steps", len(f.asks), far)
}

// flags are those of a version, and those of another one over them.
func (f *facts) flags(version, other int) map[string]int {
	both := map[string]int{}
	for _, v := range []int{version, other} {
		for name, value := range f.versions[v].Config.Flags {
			both[name] = value
		}
	}
	return both
}

// count says which share of a version's rings and variants is off by more than one in a hundred.
func (f *facts) count(version int) string {
	const users = 100_000
	var reached [whole]int
	b := 0
	for user := range uint64(users) {
		for step := 1; step < whole; step++ {
			if f.tries(version, step, user*uint64(len(f.regions))) {
				reached[step]++
				if step+1 < whole && !f.tries(version, step+1, user*uint64(len(f.regions))) {
					return fmt.Sprintf("one has version %d at step %d and not at the next", version, step)
				}
			}
		}
		if f.variant(version, user) == "b" {
			b++
		}
	}
	off := func(n, ofHundred int) bool { return n < (ofHundred-1)*users/100 || n > (ofHundred+1)*users/100 }
	for step := 1; step < whole; step++ {
		if off(reached[step], int(shares[step]/100)) {
			return fmt.Sprintf("%d get version %d at step %d", reached[step], version, step)
		}
	}
	if off(b, f.versions[version].Config.B) {
		return fmt.Sprintf("%d get variant b of version %d, and %d in a hundred should", b, version, f.versions[version].Config.B)
	}
	return ""
}

func evidenceFirst(f *facts) history.Result {
	told := map[string][]r.Tried{}
	for i := range f.h.Events {
		if t, ok := f.h.Events[i].Event.(r.Tried); ok {
			told[f.h.Events[i].Node] = append(told[f.h.Events[i].Node], t)
		}
	}
	passed := 0
	for i := range f.entries {
		e := &f.entries[i]
		if e.Score == nil || i == 0 {
			continue
		}
		before := &f.entries[i-1]
		if e.Trial != before.Trial && e.Proven != before.Trial {
			continue // it was stopped
		}
		passed++
		for k, server := range e.Score.Servers {
			claim := e.Score.Tried[k]
			if claim.Since != before.Since || !slices.ContainsFunc(told[server], func(t r.Tried) bool { return sameTried(t, claim) }) {
				return history.Refuted(nil, "entry %d, with which version %d passed a step, says of %s what that never said", e.Entry, before.Trial, server)
			}
		}
		if why := lacks(*e.Score); why != "" {
			return history.Refuted(nil, "version %d passed a step with entry %d, and %s", before.Trial, e.Entry, why)
		}
		// What is asked of two servers, since the first was silent, may be answered by both.
		if given, claimed := f.given(before, e), answers(*e.Score); claimed > given+given/20 && f.calm(f.entry(before.Since).at-time.Second, e.at) {
			return history.Refuted(nil, "version %d passed a step with entry %d on %d answers, and users asked for no more than %d", before.Trial, e.Entry, claimed, given)
		}
	}
	return judging.Enough(history.Passed("%d steps were passed, each on what servers had answered", passed), passed, 3, "steps were passed")
}

func sameTried(a, b r.Tried) bool {
	same := func(a, b r.Tally) bool {
		return a.Answers == b.Answers && a.Errors == b.Errors && slices.Equal(a.Steps, b.Steps)
	}
	return a.Since == b.Since && same(a.New, b.New) && same(a.Proven, b.Proven)
}

func answers(s r.Score) (n int) {
	for _, t := range s.Tried {
		n += t.New.Answers
	}
	return n
}

// lacks says what is missing for a step to be passed, "" if nothing is.
func lacks(s r.Score) string {
	var errors, proven, provenErrors int
	var times, provenTimes []int
	for _, t := range s.Tried {
		errors, proven, provenErrors = errors+t.New.Errors, proven+t.Proven.Answers, provenErrors+t.Proven.Errors
		for _, c := range t.New.Steps {
			times = append(times, slices.Repeat([]int{c[0]}, c[1])...)
		}
		for _, c := range t.Proven.Steps {
			provenTimes = append(provenTimes, slices.Repeat([]int{c[0]}, c[1])...)
		}
	}
	n := answers(s)
	slices.Sort(times)
	slices.Sort(provenTimes)
	switch {
	case n < 50:
		return fmt.Sprintf("it had given %d answers", n)
	case float64(errors)/float64(n+errors) > float64(provenErrors)/float64(max(1, proven+provenErrors))+0.02:
		return fmt.Sprintf("%d of %d requests had failed", errors, n+errors)
	case len(times) != n || len(provenTimes) != proven || proven == 0:
		return "the times do not fit the answers"
	case float64(times[(n-1)/2]) > 1.2*float64(provenTimes[(proven-1)/2]):
		return fmt.Sprintf("it took %d steps where the proven version took %d", times[(n-1)/2], provenTimes[(proven-1)/2])
	}
	return ""
}

// given is how many answers the version under way can have given, or copies it can have had, in the step that lasted to an
// entry: those that users heard, and those of which nobody knows.
func (f *facts) given(step, end *entry) (n int) {
	began := f.entry(step.Since).at
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, asks := op.In.(r.Ask)
		if !asks || op.Call > end.at || op.Return < began-time.Second {
			continue
		}
		out, answered := op.Out.(r.Answer)
		if !answered || out.Entry >= step.Since && out.Entry < end.Entry && (step.Step == 0 && int(in.User%uint64(len(f.regions))) == 0 || f.tries(step.Trial, step.Step, in.User)) {
			n++
		}
	}
	return n
}

func badStaysSmall(f *facts) history.Result {
	number := func(version int) string {
		return fmt.Sprint("how often version ", version, ", which fails often, was tried")
	}
	total := 0
	for i := range f.h.Ops {
		if _, asks := f.h.Ops[i].In.(r.Ask); asks {
			total++
		}
	}
	at := map[int]*ask{}
	fiftieth, tries := map[int]time.Duration{}, map[int]int{}
	for i := range f.asks {
		a := &f.asks[i]
		if a.trial && f.failsOften(a.entry.Trial) {
			at[a.op] = a
			if v := a.entry.Trial; tries[v] < 50 {
				tries[v]++
				fiftieth[v] = max(fiftieth[v], f.h.Ops[a.op].Return)
			}
		}
	}
	res := checker.Limit{
		View: func(op *history.Op) (string, int64, bool) {
			a := at[op.Index]
			if a == nil {
				return "", 0, false
			}
			return number(a.entry.Trial), 1, true
		},
		Most: func(*history.History, string) int64 { return int64(total / 100) },
	}.Check(f.h)
	switch {
	case len(at) == 0:
		return history.Skipped("no version that fails often came past its copies")
	case res.Verdict == history.Fail:
		return res
	}
	for _, t := range f.rollouts {
		if when := fiftieth[t.version]; tries[t.version] == 50 && t.until > when+stoppedSoon && f.calm(t.steps[0].at, when+stoppedSoon) && f.h.End > when+stoppedSoon {
			return history.Refuted(nil, "version %d, which fails often, had been tried 50 times at %.3f s, and was not stopped within 2 s", t.version, when.Seconds())
		}
	}
	return res
}

// failsOften says whether a version fails one request in four.
func (f *facts) failsOften(version int) bool {
	if often, known := f.often[version]; known {
		return often
	}
	failed := 0
	for n := range inputs {
		if f.run(version, "a", input(n), false).failed {
			failed++
		}
	}
	f.often[version] = 100*failed >= failsOften*inputs
	return f.often[version]
}

func rollbackBound(f *facts) history.Result {
	ended := map[int]*trial{}
	during := 0
	for _, t := range f.rollouts {
		if t.ended == nil || t.proven {
			continue
		}
		ended[t.version] = t
		if len(t.steps) > 1 && slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
			return w.Kind == "partition" && w.Took && w.Start < t.until && w.End > t.until
		}) {
			during++
		}
	}
	for i := range f.asks {
		a := &f.asks[i]
		if t := ended[a.out.Version]; t != nil && f.h.Ops[a.op].Call > t.until+forgotten {
			return history.Refuted([]int{a.op}, "operation %d is answered by version %d, which had been taken back with entry %d, %.3f s before it was asked",
				a.op, a.out.Version, t.ended.Entry, (f.h.Ops[a.op].Call - t.until).Seconds())
		}
	}
	if during == 0 {
		return history.Skipped("no version that users tried was taken back during a cut")
	}
	return history.Passed("%d versions that users tried were taken back during a cut, and answered nobody later", during)
}

func shadowUnseen(f *facts) history.Result {
	for i := range f.asks {
		if a := &f.asks[i]; a.entry != nil && a.entry.Trial == a.out.Version && a.entry.Step == 0 {
			return history.Refuted([]int{a.op}, "operation %d is answered by version %d, which was only to be given copies", a.op, a.out.Version)
		}
	}
	of := map[int]*trial{}
	for _, t := range f.rollouts {
		of[t.version] = t
	}
	listed := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, ok := op.Out.(r.Compared)
		if !ok {
			continue
		}
		version := op.In.(r.Compare).Version
		t := of[version]
		if t == nil {
			return history.Refuted([]int{i}, "operation %d is told what version %d gave, which nobody tried", i, version)
		}
		for _, d := range out.Differ {
			if listed++; !f.differs(t.steps[0].Proven, version, d) {
				return history.Refuted([]int{i}, "operation %d is told that version %d gave %s for %s where version %d gave %s, and that is not so", i, version, d[2], d[0], t.steps[0].Proven, d[1])
			}
		}
		if missing := f.missing(t, op, out.Differ); missing != "" {
			return history.Refuted([]int{i}, "operation %d is not told %s", i, missing)
		}
	}
	return judging.Enough(history.Passed("all of %d differences that were listed are such", listed), listed, 5, "differences were listed")
}

// differs says whether two versions can give these outputs for an input.
func (f *facts) differs(proven, version int, d [3]string) bool {
	gives := func(version int, output string, off bool) bool {
		return slices.ContainsFunc([]string{"a", "b"}, func(variant string) bool {
			res := f.run(version, variant, d[0], off)
			return !res.failed && res.output == output
		})
	}
	return d[1] != d[2] && gives(proven, d[1], false) && gives(version, d[2], true)
}

// missing is a difference that a user's request must have shown, and that is not listed.
func (f *facts) missing(t *trial, op *history.Op, listed [][3]string) string {
	if len(t.steps) < 2 || op.Call < t.steps[1].at+comparedSoon || !f.calm(t.steps[0].at, op.Return) {
		return ""
	}
	for i := range f.asks {
		a := &f.asks[i]
		if a.out.Entry != t.steps[0].Entry || a.region != 0 || f.h.Ops[a.op].Return+comparedSoon > op.Call {
			continue
		}
		res := f.run(t.version, f.variant(t.version, a.in.User), a.in.Input, true)
		if d := [3]string{a.in.Input, a.out.Output, res.output}; !res.failed && d[1] != d[2] && !slices.Contains(listed, d) {
			return fmt.Sprintf("that version %d gave %s for %s where operation %d was answered %s", t.version, d[2], d[0], a.op, d[1])
		}
	}
	return ""
}
