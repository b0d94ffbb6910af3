package labs

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/nodes"
)

func fixed(id string, tier Tier, r history.Result) Guarantee {
	return Guarantee{ID: id, Tier: tier, Checker: checker.Func(func(*history.History) history.Result { return r })}
}

// judgedWith judges a run of three successful operations, which end after 1, 2 and 3 s.
func judgedWith(o Options, guarantees ...Guarantee) *Run {
	run := &Run{Options: o, History: &history.History{}, made: true}
	for i := range 3 {
		op := history.Op{Index: i, Outcome: history.OK, Call: time.Duration(i) * time.Second, Return: time.Duration(i+1) * time.Second}
		run.History.Ops = append(run.History.Ops, op)
	}
	run.Judge(Lab{Guarantees: func(nodes.Topology) []Guarantee { return guarantees }})
	return run
}

func TestTheTierAndTheSelectionDecideWhetherAResultCounts(t *testing.T) {
	const pass, fail, unknown = history.Pass, history.Fail, history.Undetermined
	failed, scarce, spent := history.Refuted(nil, "slow"), history.Scarce("few"), history.Doubted("out of steps")
	for _, c := range []struct {
		name    string
		tier    Tier
		result  history.Result
		check   string
		foreign bool
		want    history.Verdict
	}{
		{"a failed check fails our own nodes", TierImplementation, failed, "", false, fail},
		{"and not third-party nodes", TierImplementation, failed, "", true, pass},
		{"unless all are selected", TierImplementation, failed, "all", true, fail},
		{"or its tier is", TierImplementation, failed, "implementation", true, fail},
		{"or its id is", TierImplementation, failed, "default X2", true, fail},
		{"guarantees alone leave it out", TierImplementation, failed, "guarantees", false, pass},
		{"a guarantee fails third-party nodes", TierGuarantee, failed, "", true, fail},
		{"a guarantee that is not selected does not count", TierGuarantee, failed, "X1", false, pass},
		{"an advisory failure never counts", TierAdvisory, failed, "all X2", false, pass},
		{"nor does an advisory unknown", TierAdvisory, spent, "all", false, pass},
		{"too few samples for a selected guarantee are unknown", TierGuarantee, scarce, "guarantees", false, unknown},
		{"too few samples for a check are not", TierImplementation, scarce, "", false, pass},
		{"unless the check was selected", TierImplementation, scarce, "all", false, unknown},
		{"a check that ran out of budget is unknown", TierImplementation, spent, "", false, unknown},
		{"a run that judged nothing selected is unknown", TierGuarantee, history.Skipped("no cut"), "X2", false, unknown},
	} {
		o := Options{Check: strings.Fields(c.check)}
		if c.foreign {
			o.Image = "theirs:1"
		}
		run := judgedWith(o, fixed("X1", TierGuarantee, history.Passed("fine")), fixed("X2", c.tier, c.result))
		if run.Verdict != c.want || run.Broke("X2") != (c.want == fail) {
			t.Errorf("%s: %s (%s), want %s", c.name, run.Verdict, run.Reason, c.want)
		}
	}
}

func TestAnAdvisoryCheckerThatPanicsDoesNotFailTheRun(t *testing.T) {
	panics := Guarantee{ID: "X2", Tier: TierImplementation, Checker: checker.Func(func(*history.History) history.Result { panic("what?") })}
	run := judgedWith(Options{Image: "theirs:1"}, fixed("X1", TierGuarantee, history.Passed("fine")), panics)
	if run.Verdict != history.Pass || run.Judged[1].Verdict != history.Fail || run.Results().Guarantees[1].Tier != TierAdvisory {
		t.Errorf("%s (%s): %+v", run.Verdict, run.Reason, run.Judged[1])
	}
}

func TestViolationsAreOrderedByTierThenSafetyThenTime(t *testing.T) {
	at := func(ops ...int) history.Result { return history.Refuted(ops, "wrong") }
	run := judgedWith(Options{},
		fixed("X9", TierAdvisory, at(0)), fixed("X8", TierImplementation, at(0)), fixed("A1", TierGuarantee, at(0)),
		fixed("X1", TierGuarantee, at()), fixed("X2", TierGuarantee, at(0, 2)), fixed("X3", TierGuarantee, at(1)))
	var ids []string
	for _, j := range run.Violations() {
		ids = append(ids, j.ID)
	}
	if want := []string{"X3", "X2", "X1", "A1", "X8"}; !slices.Equal(ids, want) || run.firstViolation() != "X3" {
		t.Errorf("got %v, want %v", ids, want)
	}
}

func TestASetMayLeaveAnImplementationCheckUnjudgedUnlessItIsSelected(t *testing.T) {
	lab := Lab{Guarantees: func(nodes.Topology) []Guarantee { return []Guarantee{{ID: "X1"}, {ID: "X2", Tier: TierImplementation}} }}
	line := Line{Verdict: history.Pass, verdicts: []history.Verdict{history.Pass, history.NotJudged}, could: []bool{true, true}}
	for check, want := range map[string]history.Verdict{"": history.Pass, "all": history.Undetermined} {
		s := &Set{Seeds: 3, Runs: []Line{line, line, line}}
		s.judge(s.describe(lab, &Run{Options: Options{Check: strings.Fields(check)}}), false)
		if summed, _ := s.Sum.Judge(3); s.Verdict != want || summed != want {
			t.Errorf("--check %q: the set is %s (%s) and its sum %s, want %s", check, s.Verdict, s.Reason, summed, want)
		}
	}
}

func TestSumsOfDifferentSelectionsAreNotAdded(t *testing.T) {
	sum := &Sum{Runs: 1, Guarantees: []Part{{ID: "X1"}}}
	if err := sum.Add(&Sum{Runs: 1, Guarantees: []Part{{ID: "X1", Tier: TierAdvisory}}}); err == nil {
		t.Error("a part in which X1 counts was added to a part in which it does not")
	}
}

func TestTierIsEncodedAsJSONString(t *testing.T) {
	var tiers []Tier
	const text = `["guarantee","implementation","advisory"]`
	err := json.Unmarshal([]byte(text), &tiers)
	if again, _ := json.Marshal(tiers); err != nil || string(again) != text || tiers[2] != TierAdvisory {
		t.Errorf("%v: %s", err, again)
	}
	if json.Unmarshal([]byte(`["gold"]`), &tiers) == nil {
		t.Error("an unknown tier was read")
	}
}
