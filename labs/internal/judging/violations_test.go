package judging

import (
	"slices"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
)

// failing returns a checker whose violation cites one operation.
func failing(op int, anomaly string) checker.Func {
	return func(*history.History) history.Result { return history.Refuted([]int{op}, "op %d", op).As(anomaly) }
}

// withOpenEnd returns a history whose last operation is unsettled.
func withOpenEnd() *history.History {
	return &history.History{End: 9, Ops: []history.Op{
		{Index: 0, Call: 1, Return: 2, Outcome: history.OK},
		{Index: 1, Call: 3, Return: 4, Outcome: history.OK},
		{Index: 2, Call: 5, Return: 9, Outcome: history.Unknown},
	}}
}

func TestNamingKeepsExistingNames(t *testing.T) {
	for given, want := range map[string]string{"": "new", "lost": "lost", ",permanent": "new,permanent"} {
		if got := Naming("new", failing(0, given)).Check(nil).Anomaly; got != want {
			t.Errorf("%q became %q, want %q", given, got, want)
		}
	}
	late := history.Refuted(nil, "late").Late(0, 1, 1)
	if r := Named("new", late.Or(late)); r.Further[0].Anomaly != "new" {
		t.Errorf("the further violation has the anomaly %q", r.Further[0].Anomaly)
	}
}

func TestFirstDescribesOneViolationAndNamesAll(t *testing.T) {
	r := First{failing(1, "stale"), failing(0, "lost"), failing(0, "")}.Check(withOpenEnd())
	if r.Reason != "op 1; also lost" || r.Anomaly != "stale,lost," || !slices.Equal(r.Ops, []int{1}) {
		t.Errorf("%q with the anomaly %q cites %v", r.Reason, r.Anomaly, r.Ops)
	}
}

func TestCitationsNeverChangeWhetherAViolationIsSettled(t *testing.T) {
	h := withOpenEnd()
	if r := Against(h, failing(1, "")(h), &h.Ops[0], nil, &h.Ops[2]); !slices.Equal(r.Ops, []int{0, 1}) {
		t.Errorf("Against cites %v", r.Ops)
	}
	if r := (First{failing(1, ""), failing(2, "")}).Check(h); !CitesUnsettled(h, r) {
		t.Errorf("First cites %v", r.Ops)
	}
	for grave, want := range map[int]int{1: 1, 2: 0} {
		if r := Graver(h, failing(0, "")(h), failing(grave, "")(h)); r.Ops[0] != want {
			t.Errorf("Graver cites %v, want %d", r.Ops, want)
		}
	}
}

func TestDifferenceOmitsTheCommonStart(t *testing.T) {
	for want, lists := range map[string][2][]int{
		"after 2 equal values, the first has 3, and the second ends": {{1, 2, 3}, {1, 2}},
		"the first is empty, and the second has 1, 2, 3 and 2 more":  {nil, {1, 2, 3, 4, 5}},
	} {
		if got := Difference(lists[0], lists[1]); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAddedCitationsAreBackgroundUnlessTheyShowAnotherViolation(t *testing.T) {
	h := withOpenEnd()
	explained := checker.Func(func(h *history.History) history.Result {
		return Against(h, failing(0, "")(h), &h.Ops[0], &h.Ops[1])
	})
	if r := (First{explained, failing(0, "")}).Check(h); !slices.Equal(r.Background, []int{1}) {
		t.Errorf("the background of the first violation is %v", r.Background)
	}
	if r := (checker.All{explained, failing(1, "")}).Check(h); len(r.Background) > 0 {
		t.Errorf("the background of both violations is %v", r.Background)
	}
}
