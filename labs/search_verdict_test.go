package labs

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
)

func setOfCopies(lab Lab, run *Run, n int) *Set {
	s := &Set{Seeds: n, Runs: slices.Repeat([]Line{run.line(lab, run.Options, false)}, n)}
	s.judge(s.describe(lab, run), false)
	return s
}

// expectAloneAndInSets requires the same verdict for a run, and for small sets of its copies. It returns the largest set.
func expectAloneAndInSets(t *testing.T, name string, lab Lab, run *Run, want history.Verdict) (s *Set) {
	t.Helper()
	run.Judge(lab)
	if run.Verdict != want {
		t.Errorf("%s: the run is %s (%s), want %s", name, run.Verdict, run.Reason, want)
	}
	run.Options.inSet = true
	run.Judge(lab)
	for _, n := range []int{1, 3, largeSet - 1} {
		s = setOfCopies(lab, run, n)
		if s.Verdict != want {
			t.Errorf("%s: a set of %d is %s (%s), want %s", name, n, s.Verdict, s.Reason, want)
		}
	}
	return s
}

func TestRunsAndSetsTreatMissingSamplesAlike(t *testing.T) {
	const pass, unknown = history.Pass, history.Undetermined
	held, scarce, skipped := history.Passed("fine"), history.Scarce("too few"), history.Skipped("too few")
	prevented := judging.Missing(&history.History{Windows: []history.Window{{Took: true}}}, "too few")
	for _, c := range []struct {
		name           string
		main, other    history.Result
		check          string
		required, once bool
		mayFail        bool
		unserved       int // requests of another type, beside 10 successful ones
		want           history.Verdict
	}{
		{name: "by chance", main: held, other: scarce, unserved: 1, want: pass},
		{name: "because of faults", main: held, other: skipped, want: pass},
		{name: "the main guarantee", main: scarce, other: held, want: unknown},
		{name: "the main guarantee, because of faults", main: skipped, other: held, want: unknown},
		{name: "the main guarantee, beside a required one", main: scarce, other: held, required: true, want: unknown},
		{name: "the main guarantee under --check all", main: skipped, other: held, check: "all", want: unknown},
		{name: "faults, and a few failures", main: held, other: prevented, unserved: 4, want: pass},
		{name: "faults, and a type is not served after them", main: held, other: prevented, unserved: 5, want: unknown},
		{name: "a type that need not succeed", main: held, other: scarce, unserved: 5, mayFail: true, want: pass},
		{name: "required by the lab", main: held, other: scarce, required: true, want: unknown},
		{name: "a user's assertion", main: held, other: scarce, once: true, want: unknown},
		{name: "named", main: held, other: scarce, check: "default X2", want: unknown},
		{name: "named, because of faults", main: held, other: skipped, check: "default X2", want: unknown},
		{name: "as in a grade", main: held, other: scarce, check: "all", want: unknown},
		{name: "one type is not served", main: held, other: scarce, unserved: 5, want: unknown},
		{name: "most requests are not served", main: held, other: scarce, unserved: 11, want: unknown},
	} {
		other := fixed("X2", TierGuarantee, c.other)
		other.Required, other.Once = c.required, c.once
		lab := Lab{Guarantees: func(nodes.Topology) []Guarantee { return []Guarantee{fixed("X1", TierGuarantee, c.main), other} }}
		lab.Gaps.MayFail = func(*Run, *history.Op) bool { return c.mayFail }
		ops := slices.Concat(slices.Repeat([]history.Op{{In: 1, Outcome: history.OK}}, 10),
			slices.Repeat([]history.Op{{In: "x", Outcome: history.Failed}}, c.unserved))
		run := &Run{Options: Options{Check: strings.Fields(c.check)}, History: &history.History{Ops: ops}}
		s := expectAloneAndInSets(t, c.name, lab, run, c.want)
		if why := s.Guarantees[0].WhyNotJudged + s.Guarantees[1].WhyNotJudged; c.want == pass && !strings.HasSuffix(why, "too few") {
			t.Errorf("%s: the listed reason is %q", c.name, why)
		}
	}
}

func TestRecoveryThatLacksSamplesAfterAFailedRequestStaysUnknown(t *testing.T) {
	writes := func(op *history.Op) []string { return []string{op.Node} }
	for name, c := range map[string]checker.Recovery{"region": {}, "write": {Writes: writes}} {
		lab := Lab{Guarantees: func(nodes.Topology) []Guarantee { return []Guarantee{guarantee(history.Pass), {ID: "R1", Checker: c}} }}
		for outcome, want := range map[history.Outcome]history.Verdict{history.OK: history.Pass, history.Failed: history.Undetermined} {
			ops := []history.Op{{Region: "A", Outcome: history.OK}, {Index: 1, Region: "B", Outcome: outcome}}
			if c.Writes != nil { // no write is acknowledged, although the region is served
				ops[1].Region = "A"
				c.Writes = func(op *history.Op) []string { return writes(op)[:op.Index] }
			}
			expectAloneAndInSets(t, name, lab, &Run{History: &history.History{Ops: ops}}, want)
		}
	}
}

func TestOnlyAFaultThatAPresetChoseMayHitNothing(t *testing.T) {
	pause := history.Window{Kind: "pause", Nodes: []string{"a"}, Took: true}
	leaderless := history.Window{Kind: "kill", Form: "leader", Role: nemesis.Leader}
	missed := history.Window{Kind: "kill", Form: "leader", Role: nemesis.Leader, Nodes: []string{"a"}}
	lab := Lab{Guarantees: func(nodes.Topology) []Guarantee { return []Guarantee{guarantee(history.Pass, "pause", "kill")} }}
	for _, c := range []struct {
		nemesis string
		listed  bool
		windows []history.Window
		want    history.Verdict
	}{
		{"all", false, []history.Window{pause, missed}, history.Pass},
		{"all", false, []history.Window{leaderless}, history.Pass},
		{"all", true, []history.Window{pause, leaderless}, history.Pass},
		{"all", true, []history.Window{leaderless}, history.Undetermined},
		{"all", true, []history.Window{pause, leaderless, missed}, history.Undetermined},
		{"pause,kill:leader", false, []history.Window{pause, leaderless}, history.Undetermined},
		{"scenarios,pause,kill:leader", false, []history.Window{pause, leaderless}, history.Undetermined},
		{"plan", false, []history.Window{pause, leaderless}, history.Undetermined},
	} {
		lab.Internal.FaultsListed = c.listed
		h := &history.History{Windows: c.windows, Ops: []history.Op{{Outcome: history.OK}}}
		run := &Run{Options: Options{Nemesis: strings.Split(c.nemesis, ",")}, History: h}
		for _, w := range c.windows {
			run.Schedule = append(run.Schedule, nemesis.Fault{Kind: w.Kind, Form: w.Form, Role: w.Role})
		}
		s := expectAloneAndInSets(t, c.nemesis, lab, run, c.want)
		want := []string{"kill:leader"}
		if !slices.Equal(run.Results().MissedFaults, want) || !slices.Equal(s.Sum.MissedFaults(), want) {
			t.Errorf("%s: the run lists %q, and the set %q", c.nemesis, run.MissedFaults(), s.Sum.MissedFaults())
		}
		if large := setOfCopies(lab, run, largeSet); (large.Verdict == history.Pass) != (c.want == history.Pass && c.windows[0].Took) {
			t.Errorf("%s with %d faults: a large set is %s", c.nemesis, len(c.windows), large.Verdict)
		}
		h.Ops = append(h.Ops, history.Op{Outcome: history.Failed}, history.Op{Outcome: history.Failed})
		expectAloneAndInSets(t, c.nemesis+", mostly unserved", lab, run, history.Undetermined)
		if s.Upheld("X1") > 0 {
			t.Errorf("%s: the runs count for a regression", c.nemesis)
		}
	}
}

func TestLargeSetNeedsSamplesForEachGuaranteeThatItCouldExercise(t *testing.T) {
	held := history.Passed("fine")
	for name, c := range map[string]struct {
		result history.Result
		want   history.Verdict
	}{
		"no samples":      {judging.Enough(held, 0, 50, "reads"), history.Undetermined},
		"under faults":    {judging.EnoughInFault(held, 0, 50, "reads"), history.Undetermined},
		"enough together": {judging.Enough(held, 3, 50, "reads"), history.Pass},
		"inapplicable":    {history.Result{Verdict: history.NotJudged, Inapplicable: true}, history.Pass},
	} {
		all := []Guarantee{fixed("X1", TierGuarantee, held), fixed("X2", TierGuarantee, c.result)}
		lab := Lab{Guarantees: func(nodes.Topology) []Guarantee { return all }}
		run := &Run{History: &history.History{}}
		parts := expectAloneAndInSets(t, name, lab, run, history.Pass).Sum
		if err := parts.Add(setOfCopies(lab, run, 1).Sum); err != nil {
			t.Fatal(err)
		}
		added, _ := parts.Judge(largeSet)
		if whole := setOfCopies(lab, run, largeSet); whole.Verdict != c.want || added != c.want {
			t.Errorf("%s: the set is %s (%s), and its parts are %s; want %s", name, whole.Verdict, whole.Reason, added, c.want)
		}
	}
}

func TestFewRequestsOfWhichMostFailedAreNoChance(t *testing.T) {
	always := func(checker.Faults) bool { return true }
	late := func(op *history.Op) bool { return op.Index >= 10 }
	for name, c := range map[string]checker.Checker{
		"recovery": checker.Recovery{Of: late, AtLeast: 20},
		"availability": checker.Availability{
			When: always, AtLeast: 20, Gap: time.Minute, Of: func(op *history.Op, _ checker.Faults) bool { return late(op) },
		},
	} {
		lab := Lab{Guarantees: func(nodes.Topology) []Guarantee { return []Guarantee{guarantee(history.Pass), {ID: "R1", Checker: c}} }}
		for outcome, want := range map[history.Outcome]history.Verdict{history.OK: history.Pass, history.Failed: history.Undetermined} {
			h := &history.History{End: time.Minute}
			if name == "availability" {
				h.Healed = h.End
			}
			for i := range 13 {
				at := time.Duration(i) * 300 * time.Millisecond
				h.Ops = append(h.Ops, history.Op{Index: i, Call: at, Return: at + time.Millisecond, Outcome: history.OK})
			}
			h.Ops[11].Outcome, h.Ops[12].Outcome = outcome, outcome
			expectAloneAndInSets(t, name, lab, &Run{History: h}, want)
		}
	}
}

func TestMainGuaranteeIsOneThatClientsObserve(t *testing.T) {
	inside := fixed("X1", TierGuarantee, history.Skipped("no retry"))
	inside.Inside = true
	all := []Guarantee{inside, fixed("X2", TierGuarantee, history.Passed("fine"))}
	lab := Lab{Guarantees: func(nodes.Topology) []Guarantee { return all }}
	expectAloneAndInSets(t, "internal events first", lab, &Run{History: &history.History{}}, history.Pass)
}
