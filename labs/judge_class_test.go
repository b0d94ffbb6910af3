package labs

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/soften"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
)

// judgedBy returns a run with one operation, judged by the single guarantee g.
func judgedBy(g Guarantee, stalls ...history.Stall) (*Run, Lab) {
	lab := Lab{Guarantees: func(nodes.Topology) []Guarantee { return []Guarantee{g} }}
	run := &Run{History: &history.History{Ops: []history.Op{{Outcome: history.OK}}, Stalls: stalls, End: time.Minute}}
	run.Judge(lab)
	return run, lab
}

func returning(r history.Result) checker.Func {
	return func(*history.History) history.Result { return r }
}

func TestStallExcusesOnlyWhatItCouldHaveCaused(t *testing.T) {
	const s = time.Second
	violation := history.Refuted([]int{0}, "late").As("slow")
	near, far := violation.Late(10*s, 20*s, 2*s), violation.Late(30*s, 40*s, 2*s)
	skipping := func(from, to time.Duration) checker.Func {
		return func(h *history.History) history.Result {
			if soften.Disturbed(h, from, to) {
				return history.Passed("skipped")
			}
			return violation
		}
	}
	for name, c := range map[string]struct {
		class   Class
		checker checker.Checker
		doubted bool
	}{
		"in the period":             {ClassLiveness, returning(near), true},
		"at another time":           {ClassLiveness, returning(far), false},
		"too short":                 {ClassLiveness, returning(violation.Late(10*s, 20*s, 5*s)), false},
		"no period":                 {ClassLiveness, returning(violation), false},
		"safety has no aftereffect": {ClassSafety, returning(near), false},
		"safety with a bound":       {ClassSafety, returning(violation.Late(10*s, 20*s, s)), true},
		"a later violation":         {ClassLiveness, returning(near.Or(near).Or(far)), false},
		"another checker":           {ClassLiveness, checker.All{returning(near), returning(violation)}, false},
		"all checkers":              {ClassLiveness, checker.All{returning(near), returning(near)}, true},
		"a skipped sample":          {ClassLiveness, skipping(10*s, 20*s), true},
		"a barely disturbed sample": {ClassLiveness, skipping(0, 60*s), false},
	} {
		run, _ := judgedBy(Guarantee{ID: "A1", Class: c.class, Checker: c.checker}, history.Stall{Start: 12 * s, End: 13 * s})
		j := run.Judged[0]
		if !run.Failed() || run.Doubted() != c.doubted || len(j.Ops) != 1 || !slices.Equal(run.Signatures(), []string{"A1/slow"}) {
			t.Errorf("%s: %+v", name, j.Result)
		}
	}
}

func TestSetAddsUpSamplesOfSafetyGuarantees(t *testing.T) {
	short := returning(history.Passed("held").Sampled(history.Samples{What: "writes", Count: 4, During: 3, Minimum: 10}))
	writes := func(r history.Result, n int) checker.Func { return returning(judging.Enough(r, n, 10, "writes")) }
	reads := []checker.Need{checker.Ops("reads", func(*history.Op) bool { return false }, 5)}
	for name, c := range map[string]struct {
		class   Class
		checker checker.Checker
		runs    int
		want    history.Verdict
	}{
		"enough together":  {ClassSafety, short, 3, history.Pass},
		"too few together": {ClassSafety, short, 2, history.Undetermined},
		"a share":          {ClassLiveness, short, 3, history.Undetermined},
		"an empty part":    {ClassSafety, checker.All{short, writes(history.Passed("held"), 0)}, 3, history.Undetermined},
		"a missing kind":   {ClassSafety, returning(judging.Enough(history.Passed("held"), 2, 3, "kinds")), 3, history.Undetermined},
		"never judged":     {ClassSafety, writes(history.Skipped("no report"), 4), 3, history.Undetermined},
		"an unmet need":    {ClassSafety, checker.NonVacuous{Checker: checker.All{short}, Needs: reads}, 3, history.Undetermined},
		"another shortage": {ClassSafety, checker.All{short, returning(history.Scarce("no read"))}, 3, history.Undetermined},
	} {
		g := Guarantee{ID: "X1", Class: c.class, Checker: c.checker}
		run, lab := judgedBy(g)
		setOf := func(runs int) *Set {
			s := &Set{Seeds: runs, Runs: slices.Repeat([]Line{run.line(lab, Options{}, false)}, runs), Guarantees: []Count{countOf(g)}}
			s.judge([]Guarantee{g}, false)
			return s
		}
		var parts Sum
		for range c.runs {
			if err := parts.Add(setOf(1).Sum); err != nil {
				t.Fatal(err)
			}
		}
		whole := setOf(c.runs)
		if v, _ := parts.Judge(c.runs); v != c.want || whole.Verdict != c.want || whole.Guarantees[0].Verdict(c.runs) != c.want {
			t.Errorf("%s: the parts are %s, and the set is %s: %s", name, v, whole.Verdict, whole.Reason)
		}
	}
}
