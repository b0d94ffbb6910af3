package labs

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// failedRun returns a failed run whose operation i lasts from i+0.5 s to i+1 s. The results are those of S1 and S2.
func failedRun(crashes []*nodes.Broken, results ...history.Result) *Run {
	run := &Run{History: &history.History{End: time.Minute}, Broken: crashes}
	run.Verdict = history.Fail
	for i := range 4 {
		end := time.Duration(i+1) * time.Second
		run.History.Ops = append(run.History.Ops, history.Op{Index: i, Call: end - time.Second/2, Return: end})
	}
	for i, r := range results {
		r.Verdict = history.Fail
		run.Judged = append(run.Judged, Judged{Guarantee{ID: []string{"S1", "S2"}[i]}, r})
	}
	return run
}

func crashAt(at time.Duration) []*nodes.Broken { return []*nodes.Broken{{Node: "a1", At: at}} }

func TestEvidenceStartsWithOffenderAndNamedOperations(t *testing.T) {
	all, named := []int{0, 1, 2, 3}, []time.Duration{time.Second}
	for _, test := range []struct {
		result history.Result
		want   []int
	}{
		{history.Result{Ops: []int{0, 2, 9}}, []int{2, 0}},
		{history.Result{Ops: all, Times: named}, []int{0, 3, 2, 1}},
		{history.Result{Ops: all, Times: named, Offender: &all[1]}, []int{1, 0, 3, 2}},
	} {
		var got []int
		for _, op := range failedRun(nil).Evidence(test.result) {
			got = append(got, op.Index)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("got %v, want %v", got, test.want)
		}
	}
}

func TestEarliestOrdersViolationsAndCrashes(t *testing.T) {
	early, late := history.Result{Ops: []int{0}}, history.Result{Ops: []int{3}}
	timed, crash := history.Result{Times: []time.Duration{time.Second}}, crashAt(2*time.Second)
	doubted := failedRun(crash, late)
	doubted.UnsupportedCalls = []nodes.UnsupportedCall{{Node: "a1", Failed: true, Fatal: true}}
	for name, test := range map[string]struct {
		run  *Run
		want string
	}{
		"earlier evidence":       {failedRun(nil, late, early), "S2"},
		"time, evidence":         {failedRun(nil, late, timed), "S1"},
		"time, crash, evidence":  {failedRun(crash, late, timed), "S2"},
		"earlier crash":          {failedRun(crash, late), ""},
		"later crash":            {failedRun(crash, early), "S1"},
		"crash after a time":     {failedRun(crash, timed), "S1"},
		"violation with no time": {failedRun(crash, history.Result{}), ""},
		"excused crash":          {failedRun([]*nodes.Broken{{Starved: true}}, late), "S1"},
		"doubted crash":          {doubted, "S1"},
	} {
		if got := test.run.Earliest(); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestShrinkerRejectsNewCrashBeforeViolation(t *testing.T) {
	violation := history.Result{Ops: []int{1}}
	before, after := crashAt(time.Second), crashAt(3*time.Second)
	for name, test := range map[string]struct {
		least, attempt []*nodes.Broken
		same           bool
	}{
		"no crash":         {nil, nil, true},
		"new crash after":  {nil, after, true},
		"new crash before": {nil, before, false},
		"old crash before": {before, before, true},
	} {
		s := &shrinker{id: "S1", runs: 2, least: failedRun(test.least, violation)}
		if got := s.same(failedRun(test.attempt, violation)); got != test.same {
			t.Errorf("%s: same is %t", name, got)
		}
	}
}

func TestBasicViolationsLeadTheirClassAndKeepTheEarliestFailure(t *testing.T) {
	run := failedRun(nil, history.Result{Ops: []int{1}})
	add := func(id string, tier Tier, op int) {
		run.Judged = append(run.Judged, Judged{Guarantee{ID: id, Tier: tier, Basic: true}, history.Refuted([]int{op}, "wrong")})
	}
	add("X1", TierImplementation, 2)
	add("A1", TierGuarantee, 0)
	add("S2", TierGuarantee, 3)
	add("S3", TierGuarantee, 2)
	if got, want := run.Signatures(), []string{"S2", "S3", "S1", "A1", "X1"}; !slices.Equal(got, want) {
		t.Errorf("the order is %v, want %v", got, want)
	}
	if run.Earliest() != "S1" || run.FailedAt() != 2*time.Second {
		t.Errorf("the earliest failure is %s at %s", run.Earliest(), run.FailedAt())
	}
	if !run.Gravest("S1") {
		t.Error("a regression file about S1 would no longer describe the run")
	}
}
