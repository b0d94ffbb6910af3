package grade

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

func TestFeedbackDeduplicatesFailuresAndHidesSecretRuns(t *testing.T) {
	pass, lost := history.Passed("held"), history.Refuted(nil, "TEXT").As("lost")
	violated, both, scarce := judgedRun(lost, pass), judgedRun(lost, lost), judgedRun(history.Scarce("TEXT"), pass)
	crash := judgedRun(pass, pass)
	crash.Broken, crash.Whole, crash.Reason = []*nodes.Broken{{Cause: "TEXT"}}, history.Fail, "TEXT"
	otherCrash := judgedRun(pass, pass)
	otherCrash.Broken, otherCrash.Whole = []*nodes.Broken{{Cause: "another cause"}}, history.Fail
	g := grader(t, "echo", "kill", "{E1: 1}")
	fb := &feedback{Grader: g, program: program("solutions", "echo")}
	for _, c := range []struct {
		task, visibility, id string
		secret               bool
		run                  *labs.Run
		why                  string
		example              bool
	}{
		{"a", "hidden", "S1", false, violated, "violated with seed 7: TEXT", true},
		{"b", "visible", "S1", false, violated, "violated with seed 7: TEXT", true},
		{"c", "visible", "F1", false, both, `seed 7: TEXT; for an example, see S1 in "b"`, false},
		{"d", "after_due_date", "S1", true, judgedRun(lost, pass), `is missing; for an example, see S1 in "b"`, false},
		{"e", "visible", "S1", true, crash, "secret seed: " + crashed, true},
		{"another anomaly", "visible", "S1", true, judgedRun(lost.As("stale"), pass), "seed: a read missed a", true},
		{"not in the run of b", "visible", "F1", true, judgedRun(lost, lost), "secret seed: a write that was", true},
		{"another crash", "visible", "S1", true, otherCrash, "secret seed: " + crashed, true},
		{"f", "visible", "S1", true, scarce, "too few operations or faults exercised S1", true},
		{"g", "visible", "S1", false, scarce, "could not be judged in 1 of 1 run: TEXT", false},
	} {
		r := Result{Name: c.task, Done: true, Visibility: c.visibility, Earned: []Earned{{ID: c.id, Most: 1}}}
		task, e, of := &g.Tasks[0], &r.Earned[0], tally{}
		of.add(g.find(task, c.run, c.id), seed{7, c.secret}, c.run)
		g.score(task, e, &of, 1)
		fb.pending = nil
		fb.explain(task, &r, []tally{of})
		fb.finish(t.Context())
		text := told(t, &Grade{Tasks: []Result{r}})
		leaks := c.secret && (strings.Contains(text, "TEXT") || strings.Contains(text, "7"))
		if !strings.Contains(e.Why, c.why) || (e.Example != nil) != c.example || leaks {
			t.Errorf("want %q, example %v:\n%s", c.why, c.example, text)
		}
	}
}

func TestSearchIsBoundedAndHidesCuedFaults(t *testing.T) {
	g := grader(t, "echo", "kill", "{E1: 1}")
	g.Tasks[0].Time = time.Second
	p := program("solutions", "echo")
	var runs atomic.Int64
	fb := &feedback{Grader: g, program: p, runsLeft: 3}
	fb.program.Start = func(ctx context.Context, o labs.Options) func(nodes.Spec) (labs.Cluster, error) {
		return func(s nodes.Spec) (labs.Cluster, error) {
			runs.Add(1)
			return p.Start(ctx, o)(s)
		}
	}
	run := &labs.Run{Schedule: nemesis.Schedule{{Kind: "kill", When: []string{"123ms"}}}}
	for _, id := range []string{"E1", "M1"} {
		var e Earned
		violation := finding{id: id, verdict: history.Fail}
		fb.findExample(t.Context(), loss{entry: &e, task: &g.Tasks[0], finding: violation, seed: seed{7, true}, run: run})
		if runs.Load() != 3 || e.Example.Plan != "" || e.Repeat != "" || e.Try != "--seed 1 with 0 faults" {
			t.Errorf("after %d runs: %+v, %+v", runs.Load(), e, e.Example)
		}
	}
}

func TestFeedbackNamesOnlyAnUnchangedPlanFile(t *testing.T) {
	const plan = "format: 1\nfaults: [{kind: kill, at: 1s, for: 2s, nodes: [n1]}]\n"
	faults, err := nemesis.ReadPlan(strings.NewReader(plan))
	if err != nil {
		t.Fatal(err)
	}
	g := &Grader{Folder: t.TempDir(), Typed: func(labs.Options, int) string { return PlanFile }}
	for text, want := range map[string]string{plan: "kill.yaml", strings.Replace(plan, "2s", "3s", 1): PlanFile} {
		if err := os.WriteFile(filepath.Join(g.Folder, "kill.yaml"), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
		e := Earned{Example: &Example{}}
		e.Repeat = g.command(loss{entry: &e, task: &Task{Plan: "kill.yaml", Faults: faults}}, labs.Options{Plan: faults}, 1)
		printed, _ := nemesis.ReadPlan(strings.NewReader(e.Example.Plan))
		if !strings.HasSuffix(e.Repeat, want) || (len(printed) == 1) != (want == PlanFile) {
			t.Errorf("want %s, got %s and %q", want, e.Repeat, e.Example.Plan)
		}
	}
}

func TestSearchReproducesASecretFailureWithoutFaults(t *testing.T) {
	g := grader(t, "echo", "kill", "{E1: 1}")
	g.Tasks, g.Seeds.Public = g.Tasks[:1], nil
	if e := graded(t, g, program("solutions", "unknown")).Tasks[0].Earned[0]; !strings.Contains(e.Repeat, "--seed 1001") {
		t.Errorf("the command is %q, and the example is %+v", e.Repeat, e.Example)
	}
}

func TestAnAdvisoryFailureExplainsNoViolation(t *testing.T) {
	run := judgedRun(history.Refuted(nil, "lost"), history.Refuted(nil, "too many messages"))
	run.Judged[1].Tier = labs.TierAdvisory
	g := grader(t, "echo", "kill", "{E1: 1}")
	r := Result{Done: true, Earned: []Earned{{ID: "F1", Most: 1}, {ID: "S1", Most: 1}}}
	tallies := make([]tally, 2)
	for i, e := range r.Earned {
		tallies[i].add(g.find(&g.Tasks[0], run, e.ID), seed{number: 7}, run)
	}
	(&feedback{Grader: g}).explain(&g.Tasks[0], &r, tallies)
	if advisory, violation := r.Earned[0], r.Earned[1]; advisory.Explain != "" || violation.Explain == "" {
		t.Errorf("got %+v", r.Earned)
	}
}

func TestFeedbackNamesEachGuarantee(t *testing.T) {
	g := grader(t, "broadcast", "kill", "{B1: 1, B2: 1}")
	entries := g.Blank().Tasks[0].Earned
	b1, b2 := "B1 "+entries[0].Name, "B2 "+entries[1].Name
	run := judgedRun(history.Refuted(nil, "lost"), history.Passed("held"))
	run.Judged[0].ID, run.Judged[1].ID = "B1", "B2"
	g.Clean = &Clean{Points: 1, Guarantees: List{"B1", "B2"}}
	for got, want := range map[string]string{
		g.find(&Task{Needs: "B1"}, run, "B2").why: b1 + " was violated, and " + b2 + " earns no points",
		g.requirementMissed([]string{"B1", "B2"}): "requires " + b1 + " and " + b2 + ",",
		g.Blank().Tasks[2].Earned[0].About:        "violates " + b1 + ", " + b2 + ".",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

func TestUnjudgedGuaranteeQuotesTheCommonestErrorOnce(t *testing.T) {
	const quoted = `; commonest errors on n1: "no ids left" (2 times)`
	g := &Grader{Assignment: &Assignment{}}
	refused := history.Op{Node: "n1", Outcome: history.Failed, Out: wire.Error{Code: wire.Unavailable, Text: "no ids left"}}
	for _, c := range []struct {
		name           string
		result         history.Result
		served, quotes int
	}{
		{"too few served", history.Passed("held"), 0, 1},
		{"too few samples", history.Scarce("few ids"), 2, 1},
		{"quoted by the checker", history.Doubted("few ids%s", quoted), 2, 1},
		{"violated", history.Refuted(nil, "an id was issued twice"), 0, 0},
	} {
		run := judgedRun(c.result, c.result)
		run.History.Ops = append(slices.Repeat(run.History.Ops, c.served), refused, refused)
		f := g.find(&Task{}, run, "F1")
		if strings.Count(f.why, quoted) != c.quotes || strings.Contains(f.kind, "no ids left") {
			t.Errorf("%s: got the reason %q, and for a secret run %q", c.name, f.why, f.kind)
		}
	}
}

func TestAnomalyIsNamedInWords(t *testing.T) {
	const aborted = "a read returned a value that a failed request had written"
	g := &Grader{Assignment: &Assignment{}}
	for _, c := range []struct{ anomaly, kind, why string }{
		{"G1a", aborted, aborted + ": TEXT"},
		{"G0-realtime", anomalyWords["G0"] + orderWords["-realtime"], "in real time: TEXT"},
		{"stale,lost", anomalyWords["stale"] + "; " + anomalyWords["lost"], "TEXT"},
		{",permanent", anomalyWords["permanent"], "TEXT"},
		{"two-owners", "two-owners", "TEXT"},
		{"", " did not hold", "TEXT"},
	} {
		violation := history.Refuted(nil, "TEXT").As(c.anomaly)
		if f := g.findInRun(judgedRun(violation, violation), "S1"); f.kind != c.kind || !strings.HasSuffix(f.why, c.why) {
			t.Errorf("%q: got the reason %q, and for a secret run %q", c.anomaly, f.why, f.kind)
		}
	}
}
