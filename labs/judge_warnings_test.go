package labs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
)

func TestRunCollectsTheWarningsOfCheckersAndOfTheLab(t *testing.T) {
	evidence := judging.WithInformation(map[string]any{"reads": 1}, "a write was late")
	evidence = judging.WithInformation(evidence, "drops were\nexcused")
	evidence = judging.WithInformation(evidence, "a write was late")
	run := &Run{History: &history.History{}, Judged: []Judged{{Evidence: evidence}}}
	run.collectWarnings(Lab{Gaps: Gaps{Warnings: []func(*Run) []Warning{func(*Run) []Warning {
		return []Warning{{Clause: "no fault hit db", Detail: strings.Repeat("é", 1000), IfAllRuns: true}}
	}}}})
	want := "[a write was late drops were excused no fault hit db: " + strings.Repeat("é", 400) + "...]"
	if got := fmt.Sprint(run.Warnings); got != want {
		t.Errorf("the warnings are %s", got)
	}
	if got := run.countedWarnings(); !maps.Equal(got, map[string]int{"a write was late": 1, "drops were excused": 1}) {
		t.Errorf("the counted warnings are %v", got)
	}
	if got := run.clauses(func(w Warning) bool { return w.IfAllRuns }); !slices.Equal(got, []string{"no fault hit db"}) {
		t.Errorf("the common warnings are %q", got)
	}
}

// warned is an event that is a warning of some kind.
type warned struct{ kind WarningKind }

func (warned) Warning() string            { return "lost its detector" }
func (w warned) WarningKind() WarningKind { return w.kind }

func TestOnlyAWarningThatMayHideAViolationRulesOutAPass(t *testing.T) {
	events := func(kind WarningKind) *history.History {
		return &history.History{Events: []history.Event{{Node: "n1", Event: warned{kind}}}}
	}
	for name, c := range map[string]struct {
		run    Run
		reason string
	}{
		"information":       {Run{Warnings: []Warning{{Kind: WarningInformation, Clause: "x"}}}, ""},
		"a gap":             {Run{Warnings: []Warning{{Kind: WarningGap, Clause: "x"}}}, ""},
		"inconclusive":      {Run{Warnings: []Warning{{Kind: WarningInconclusive, Clause: "x", Detail: "y"}}}, "x: y"},
		"no kind":           {Run{Warnings: []Warning{{Clause: "x"}}}, "x"},
		"a harmless event":  {Run{History: events(WarningInformation)}, ""},
		"a hiding event":    {Run{History: events(WarningInconclusive)}, "n1 lost its detector"},
		"a harmless call":   {Run{UnsupportedCalls: []nodes.UnsupportedCall{{What: "bpf", Failed: true}}}, ""},
		"a call for a lock": {Run{UnsupportedCalls: []nodes.UnsupportedCall{{What: "futex", Critical: true}}}, "used futex"},
	} {
		run := &c.run
		run.Verdict = history.Pass
		run.History = cmp.Or(run.History, &history.History{})
		j := &judgment{run: run}
		j.judgeWarnings()
		if (run.Verdict == history.Pass) != (c.reason == "") || !strings.Contains(fmt.Sprint(j.objections), c.reason) {
			t.Errorf("%s: the verdict is %s, with %v", name, run.Verdict, j.objections)
		}
	}
}

func TestWarningOfAThirdPartyNodeIsNoEventOfItsDesign(t *testing.T) {
	for kind, want := range map[WarningKind]string{WarningInformation: "", WarningInconclusive: "n1 lost its detector"} {
		e := &engine{run: &Run{}, h: &history.History{}}
		e.Event(0, "n1", warned{kind})
		if len(e.h.Events) > 0 || e.run.noPass != want {
			t.Errorf("kind %d: the events are %v, and the objection is %q", kind, e.h.Events, e.run.noPass)
		}
	}
}

func TestLargeSetIsUnknownIfEveryRunHasTheSameGap(t *testing.T) {
	covered := Line{Verdict: history.Pass}
	missed := Line{Verdict: history.Pass, gaps: []string{"no fault hit db"}}
	for name, c := range map[string]struct {
		runs []Line
		want history.Verdict
	}{
		"a small set":        {slices.Repeat([]Line{missed}, largeSet-1), history.Pass},
		"a large set":        {slices.Repeat([]Line{missed}, largeSet), history.Undetermined},
		"one run without it": {append(slices.Repeat([]Line{missed}, largeSet), covered), history.Pass},
	} {
		s := &Set{Runs: c.runs, Seeds: len(c.runs)}
		s.judge(nil, false)
		if s.Verdict != c.want {
			t.Errorf("%s: the verdict is %s (%s)", name, s.Verdict, s.Reason)
		}
	}
}

func TestSetQuotesTheCommonestErrorOfAWarningOverAllRuns(t *testing.T) {
	var total Sum
	for _, errors := range []ErrorCounts{
		{{Node: "a", Text: "refused", Times: 3}, {Node: "a", Text: "stock is -1", Times: 2}},
		{{Node: "a", Text: "timeout", Times: 3}, {Node: "b", Text: "stock is -2", Times: 2}},
	} {
		run := &Run{History: &history.History{}, Warnings: []Warning{{Clause: "errors", Cases: 5, Errors: &errors}}}
		set := &Set{Runs: []Line{run.line(Lab{}, Options{}, false)}}
		if err := total.Add(set.sum(nil, nil)); err != nil {
			t.Fatal(err)
		}
	}
	if got := errorcount.MostOften(total.WarningErrors["errors"]); got != `, most often "stock is -1"` {
		t.Errorf("the set says %q", got)
	}
}

func TestSumOfWarningsIsBoundedAndDoesNotDependOnTheOrder(t *testing.T) {
	parts := []*Sum{
		{Runs: 1, CommonWarnings: []string{"a", "b", "c"}, Warnings: map[string]int{"000": 1}},
		{},
		{Runs: 2, CommonWarnings: []string{"b", "c"}, Warnings: map[string]int{}},
		{Runs: 1, CommonWarnings: []string{"a", "b"}},
	}
	parts[0].WarningCases, parts[2].WarningCases = map[string]int{"000": 4}, map[string]int{"000": 5, "399": 2}
	for i := range 2 * warningsKept {
		parts[2].Warnings[fmt.Sprintf("%03d", i)] = 2
	}
	for range 2 {
		var sum Sum
		for _, part := range parts {
			if err := sum.Add(part); err != nil {
				t.Fatal(err)
			}
		}
		if !slices.Equal(sum.CommonWarnings, []string{"b"}) || len(sum.Warnings) != warningsKept || sum.Warnings["000"] != 3 {
			t.Errorf("the sum has %q and %v", sum.CommonWarnings, sum.Warnings)
		}
		if !maps.Equal(sum.WarningCases, map[string]int{"000": 9}) {
			t.Errorf("the sum has the cases %v", sum.WarningCases)
		}
		slices.Reverse(parts)
	}
}
