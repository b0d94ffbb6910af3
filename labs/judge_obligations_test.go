package labs

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
)

func TestSetPassesIfSomeRunsMissGuaranteeByChance(t *testing.T) {
	scarce := Finding{ID: "X1", Name: "x", Verdict: history.Undetermined, Reason: "only 49", Chance: true}
	spent := Finding{ID: "X1", Name: "x", Verdict: history.Undetermined, Reason: "out of steps"}
	unknown := func(f Finding) Line {
		return Line{Verdict: history.Undetermined, Findings: []Finding{f}, verdicts: []history.Verdict{f.Verdict}, could: []bool{true}}
	}
	passed := Line{Verdict: history.Pass, verdicts: []history.Verdict{history.Pass}, could: []bool{true}, faults: map[string]bool{"kill": true}}
	missed := Line{Verdict: history.Undetermined, Whole: history.Undetermined, Reason: "kill never took effect", chance: true,
		verdicts: []history.Verdict{history.Pass}, could: []bool{true}, faults: map[string]bool{"kill": false}, missed: []string{"kill"}}
	broken := missed
	broken.chance = false
	struck, idle := passed, missed // at steps
	struck.stepTriggered, idle.stepTriggered, idle.faults = true, true, map[string]bool{"slow": false}
	for _, test := range []struct {
		name    string
		passed  int
		others  []Line
		want    history.Verdict
		excused int
	}{
		{"too little of something in one run of twenty", 19, []Line{unknown(scarce)}, history.Pass, 1},
		{"a budget that ran out counts", 19, []Line{unknown(spent)}, history.Undetermined, 0},
		{"each by itself", 19, []Line{unknown(scarce), unknown(spent)}, history.Undetermined, 1},
		{"too little in all runs", 0, []Line{unknown(scarce), unknown(scarce)}, history.Undetermined, 0},
		{"judged in fewer than one run of twenty", 1, slices.Repeat([]Line{unknown(scarce)}, 20), history.Undetermined, 0},
		{"a fault that missed in one run and struck in another", 2, []Line{missed}, history.Pass, 1},
		{"a fault that struck in one run of three", 1, []Line{missed, missed}, history.Pass, 2},
		{"a fault that always misses", 0, []Line{missed, missed}, history.Undetermined, 0},
		{"steps that did not come in one run", 0, []Line{struck, struck, idle}, history.Pass, 1},
		{"steps that mostly do not come", 0, []Line{struck, idle, idle}, history.Undetermined, 0},
		{"a run that is unknown as a whole for another reason", 19, []Line{broken}, history.Undetermined, 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := &Set{Nemesis: "kill", Runs: append(slices.Repeat([]Line{passed}, test.passed), test.others...), Guarantees: []Count{{ID: "X1", Name: "x"}}}
			s.Seeds = len(s.Runs)
			s.judge([]Guarantee{guarantee(history.Pass, "kill")}, false)
			if s.Verdict != test.want || len(s.Excused()) != test.excused || (s.Reason == "") != (s.Verdict == history.Pass) {
				t.Errorf("%s (%s), with %d excused", s.Verdict, s.Reason, len(s.Excused()))
			}
		})
	}
}

func TestScarceSamplesAreNotExcusedIfMostRequestsFailed(t *testing.T) {
	lab := Lab{Guarantees: func(nodes.Topology) []Guarantee {
		return []Guarantee{{ID: "X1", Checker: checker.Func(func(*history.History) history.Result { return history.Scarce("only 1") })}}
	}}
	for failed, want := range map[int]bool{1: true, 2: false} {
		ops := append(make([]history.Op, failed), history.Op{Outcome: history.OK})
		run := &Run{History: &history.History{Ops: ops}}
		run.Judge(lab)
		if got := run.Judged[0].Chance; got != want {
			t.Errorf("with %d operations that failed, and one that did not: %t", failed, got)
		}
	}
}

func TestLateAdminOperationTakesEffectAndIsUndone(t *testing.T) {
	for late, took := range map[time.Duration]bool{300 * time.Millisecond: true, 5 * time.Second: false} {
		var told []string
		work := &asks{to: []nodes.ID{"a1"}, operations: movable()}
		run := done(t, Options{Seed: 1, Time: 14 * time.Second, Plan: nemesis.Schedule{moving(2*time.Second, 4*time.Second)}}, work, history.OK,
			func(now time.Duration, _ nodes.ID, body any) (any, time.Duration, bool) {
				m, ok := body.(move)
				if ok {
					told = append(told, m.To)
				}
				return "yes", time.Millisecond, !ok || m.To == "home" || now >= 7*time.Second+late
			})
		w := run.History.Windows[0]
		if w.Took != took || took && (w.End < 7*time.Second+late || w.End > 8*time.Second+late) || !took && w.End != 7*time.Second {
			t.Errorf("done %v late: %+v", late, w)
		}
		home := []string{"home", "home"} // an attempt that timed out may have taken effect after the first undo
		if first := slices.Index(told, "home"); first < 0 || !slices.Equal(told[first:], home) {
			t.Errorf("done %v late: asked for %q", late, told)
		}
	}
}

func TestPanicWithOwnNodesIsBlamedOnTheChecker(t *testing.T) {
	lab := Lab{Guarantees: func(nodes.Topology) []Guarantee {
		return []Guarantee{guarantee(history.Pass), {ID: "X2", Name: "y", Checker: checker.Func(func(h *history.History) history.Result {
			return history.Passed("%d", h.Ops[0].Out.(int))
		})}}
	}}
	fresh := func() *Run {
		return &Run{History: &history.History{Ops: []history.Op{{Outcome: history.OK, Out: "nonsense"}}}}
	}
	made, edited := fresh(), fresh()
	made.made = true
	made.Judge(lab)
	if made.Verdict != history.Fail || made.Judged[0].Verdict != history.Pass || made.Judged[1].Verdict != history.Fail || !strings.Contains(made.Reason, "X2 y has a bug, and panicked: interface conversion") {
		t.Errorf("%s: %s", made.Verdict, made.Reason)
	}
	if reason := made.Judged[1].Reason; !strings.HasPrefix(reason, "the checker has a bug") {
		t.Errorf("the reason of X2 does not blame the checker: %s", reason)
	}
	if err := edited.judgeLoaded(lab); err == nil || !errors.As(err, new(*Invalid)) {
		t.Errorf("a folder that somebody changed: %v", err)
	}
	saved := fresh()
	saved.Unfit = made.Unfit
	if err := saved.judgeLoaded(lab); err != nil || saved.Verdict != history.Fail || saved.Reason != made.Reason {
		t.Errorf("the same run, read again: %v, %s", err, saved.Reason)
	}
}

func TestVerdictSurvivesPictureFailure(t *testing.T) {
	draws := func(id string, draw func(io.Writer) error) Judged {
		return Judged{Guarantee{ID: id}, history.Result{Verdict: history.Fail, Picture: draw}}
	}
	run := &Run{Judged: []Judged{
		draws("X1", func(io.Writer) error { panic("no way") }),
		draws("X2", func(io.Writer) error { return errors.New("too large") }),
		draws("X3", func(w io.Writer) error { _, err := io.WriteString(w, "page"); return err }),
	}}
	dir := t.TempDir()
	if err := run.Draw(dir); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(dir, "X3.html"))
	if err != nil || string(page) != "page" || run.Undrawn("X1") != "no way" || run.Undrawn("X2") != "too large" || run.Undrawn("X3") != "" {
		t.Errorf("%q, %v; %q", page, err, run.undrawn)
	}
	if names := run.Pictures(); len(names) != 1 || names["X3"] != "X3.html" {
		t.Errorf("%q", names)
	}
}
