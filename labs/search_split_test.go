package labs

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"faultlab/checker/history"
)

// randomLines returns the results of up to 60 runs with the guarantees X0 and X1. Each call draws its own rates, so that
// sets fall on both sides of every threshold.
func randomLines(r *rand.Rand) []Line {
	event := func(rates ...int) func() bool {
		percent := rates[r.IntN(len(rates))]
		return func() bool { return r.IntN(100) < percent }
	}
	stepped, missed, skipped, scarce := event(0, 50, 100), event(0, 20, 50), event(0, 0, 95), event(0, 10, 95)
	failed, undecided := event(0, 0, 5), event(0, 0, 0, 2)
	lines := make([]Line, 1+r.IntN(60))
	for i := range lines {
		took := !missed()
		l := Line{Seed: uint64(i), Verdict: history.Pass, Faults: r.IntN(4), stepTriggered: stepped()}
		l.faults = map[string]bool{fmt.Sprint("fault", r.IntN(3)): took}
		if !took {
			l.Verdict, l.Whole = history.Undetermined, history.Undetermined
			l.Reason, l.chance = "a fault never took effect", true
			l.missed = slices.Collect(maps.Keys(l.faults))
		}
		for g := range 2 {
			f := Finding{ID: fmt.Sprint("X", g), Verdict: history.Pass, Reason: fmt.Sprint("seed ", i)}
			switch {
			case skipped():
				f.Verdict = history.NotJudged
			case failed():
				f.Verdict = history.Fail
				l.Signatures = append(l.Signatures, fmt.Sprint(f.ID, "/", r.IntN(2)))
			case undecided():
				f.Verdict = history.Undetermined
			case scarce():
				f.Verdict, f.Chance = history.Undetermined, true
			}
			if f.Verdict > history.Pass {
				l.Findings = append(l.Findings, f)
			}
			l.Verdict = max(l.Verdict, f.Verdict)
			l.verdicts = append(l.verdicts, f.Verdict)
			l.could = append(l.could, !l.stepTriggered && !skipped())
		}
		lines[i] = l
	}
	return lines
}

func TestEverySplitOfRunsGivesTheSameVerdict(t *testing.T) {
	judged := func(lines []Line) *Set {
		s := &Set{Nemesis: "all", Seeds: len(lines), Runs: slices.Clone(lines), Guarantees: []Count{{ID: "X0"}, {ID: "X1"}}}
		s.known = Known{{Signature: "X0/*"}, {Signature: "X1/0"}}
		s.judge([]Guarantee{{Under: []string{"kill"}}, {}}, false)
		return s
	}
	seen := map[string]int{}
	for seed := range uint64(500) {
		r := rand.New(rand.NewPCG(seed, 0))
		lines := randomLines(r)
		whole := judged(lines)
		seen[fmt.Sprint(whole.Verdict, len(whole.Excused()) > 0)]++
		for _, count := range []int{1, 2, 1 + r.IntN(len(lines))} {
			parts := make([][]Line, count)
			for _, l := range lines {
				at := r.IntN(count)
				parts[at] = append(parts[at], l)
			}
			var sum Sum
			for _, part := range parts {
				var saved Sum
				text, _ := JSON(judged(part).Sum)
				if err := json.Unmarshal(text, &saved); err != nil {
					t.Fatal(err)
				}
				if err := sum.Add(&saved); err != nil {
					t.Fatal(err)
				}
			}
			if v, why := sum.Judge(len(lines)); v != whole.Verdict || why != whole.Reason {
				t.Fatalf("seed %d: %d parts are %s (%s), want %s (%s)", seed, count, v, why, whole.Verdict, whole.Reason)
			}
			if got, want := sum.Groups(), whole.Sum.Groups(); !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d: %d parts have the groups\n%+v\nwant\n%+v", seed, count, got, want)
			}
		}
	}
	if len(seen) != 6 {
		t.Errorf("want each verdict with and without excused runs, got %v", seen)
	}
}

func TestKnownFailureExcusesNoMissingVerdict(t *testing.T) {
	for _, c := range []struct {
		other       history.Verdict
		interrupted bool
		want        history.Verdict
	}{
		{history.Pass, false, history.Pass},
		{history.Pass, true, history.Undetermined},
		{history.Undetermined, false, history.Undetermined},
	} {
		s := &Set{Seeds: 1, Guarantees: []Count{{ID: "X0"}}, known: Known{{Signature: "crash/*"}}, Runs: []Line{{
			Verdict: history.Fail, Signatures: []string{"crash/exit"}, Known: true,
			interrupted: c.interrupted, verdicts: []history.Verdict{c.other}, could: []bool{true},
		}}}
		s.judge(nil, false)
		var sum Sum
		if err := sum.Add(s.Sum); err != nil {
			t.Fatal(err)
		}
		if v, why := sum.Judge(1); v != c.want || s.Verdict != c.want {
			t.Errorf("%+v: the set is %s, and its sum %s (%s)", c, s.Verdict, v, why)
		}
	}
}
