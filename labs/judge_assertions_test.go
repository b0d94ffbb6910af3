package labs_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// A stated is the event of an assertion. One whose id starts with S must be true once, and any other must never be false.
type stated struct {
	Name string
	True bool
}

type statements struct{}

func (statements) Named(id string) (labs.Guarantee, bool) {
	return labs.Guarantee{ID: id, Asserted: true, Once: id[0] == 'S'}, true
}

func (s statements) In(h *history.History) (all []labs.Guarantee) {
	for _, e := range h.Events {
		if a, is := e.Event.(stated); is {
			g, _ := s.Named(a.Name)
			g.Name, g.Checker = "name-of-"+a.Name, checker.Func(func(*history.History) history.Result {
				switch {
				case a.True:
					return history.Passed("true")
				case g.Once:
					return history.Scarce("never true")
				}
				return history.Refuted(nil, "false")
			})
			all = append(all, g)
		}
	}
	return all
}

// asserting returns a lab whose runs report the assertions that the function gives for their seeds.
func asserting(of func(seed uint64) []stated) (labs.Lab, labs.Options) {
	lab, o, _ := withJob(0, "none")
	lab.Internal.Job, lab.Internal.Assertions, o.Time = nil, statements{}, time.Second
	start := o.Start
	o.Start = func(spec nodes.Spec) (labs.Cluster, error) {
		for _, a := range of(spec.Seed) {
			if spec.Observer != nil {
				spec.Observer.Event(0, "a1", a)
			}
		}
		return start(spec)
	}
	return lab, o
}

func TestAssertionsAreJudgedOverASetAndOverItsParts(t *testing.T) {
	for name, c := range map[string]struct {
		of     func(seed uint64) []stated
		want   history.Verdict
		reason string
	}{
		"true in one run of 30": {func(seed uint64) []stated { return []stated{{"S1", seed == 25}} }, history.Pass, ""},
		"true in no run":        {func(uint64) []stated { return []stated{{"S1", false}} }, history.Undetermined, "S1 name-of-S1 held in no run"},
		"false in the only run that reports it": {func(seed uint64) []stated {
			if seed == 20 {
				return []stated{{"I1", false}, {"S1", true}}
			}
			return []stated{{"U1", true}}
		}, history.Fail, "I1 name-of-I1 violated"},
	} {
		lab, o := asserting(c.of)
		do := func(seed uint64, count int) *labs.Set {
			o.Seed = seed
			set, err := labs.DoSet(t.Context(), lab, o, count, nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			return set
		}
		whole, sum := do(1, 30), &labs.Sum{}
		if whole.Verdict != c.want || !strings.Contains(whole.Reason, c.reason) || len(whole.With(history.Undetermined)) > 0 {
			t.Errorf("%s: %s (%s), with the unknown seeds %v", name, whole.Verdict, whole.Reason, whole.With(history.Undetermined))
		}
		for _, first := range []uint64{21, 1, 11} {
			if err := sum.Add(do(first, 10).Sum); err != nil {
				t.Fatal(err)
			}
		}
		counts := sum.Counts(lab.Guarantees(nodes.Topology{}))
		if v, reason := sum.Judge(30); v != c.want || !strings.Contains(reason, c.reason) || !slices.Equal(counts, whole.Guarantees) {
			t.Errorf("%s: the parts add up to %s (%s)\n%+v\nand the whole has\n%+v", name, v, reason, counts, whole.Guarantees)
		}
	}
}

func TestASingleRunIsUnknownIfAnAssertionNeverHeld(t *testing.T) {
	lab, o := asserting(func(uint64) []stated { return []stated{{"S1", false}} })
	if run, err := labs.Do(t.Context(), lab, o); err != nil || run.Verdict != history.Undetermined {
		t.Errorf("%+v, %v", run.Judged, err)
	}
}
