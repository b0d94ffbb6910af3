package grade

import (
	"context"
	"errors"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/process"
)

func TestADoubtThatCouldChangePointsGivesNoGrade(t *testing.T) {
	doubted := judgedRun(history.Doubted("TEXT"), history.Passed("held"))
	doubted.Judged[0].Doubt = true
	doubted.UnsupportedCalls = []nodes.UnsupportedCall{{Fatal: true}}
	untested := judgedRun(history.Passed("held"), history.Passed("held"))
	untested.Whole, untested.Reason = history.Undetermined, "TEXT"
	untested.UnsupportedCalls = []nodes.UnsupportedCall{{Critical: true}}
	scored := Task{Points: Points{{"S1", 1}}}
	for about, c := range map[string]struct {
		a       Assignment
		task    Task
		run     *labs.Run
		noGrade bool
	}{
		"scored":            {task: scored, run: doubted, noGrade: true},
		"needed":            {task: Task{Needs: "S1"}, run: doubted, noGrade: true},
		"required":          {a: Assignment{Tasks: []Task{{Requires: List{"S1"}}}}, run: doubted, noGrade: true},
		"clean":             {a: Assignment{Clean: &Clean{Guarantees: List{"S1"}}}, run: doubted, noGrade: true},
		"a critical call":   {task: scored, run: untested, noGrade: true},
		"another guarantee": {task: Task{Points: Points{{"F1", 1}}}, run: doubted},
		"too few samples":   {task: scored, run: judgedRun(history.Doubted("TEXT"), history.Passed("held"))},
	} {
		c.a.Show.Public = ShowAll
		for _, secret := range []bool{false, true} {
			err := (&Grader{Assignment: &c.a, Lab: lab(t, "echo")}).doubt(&c.task, seed{secret: secret}, c.run)
			if errors.Is(err, ErrCannotJudge) != c.noGrade || err != nil && strings.Contains(err.Error(), "TEXT") == secret {
				t.Errorf("%s, secret %t: %v", about, secret, err)
			}
		}
	}
}

func TestADoubtedFailureInAHuntGivesNoGrade(t *testing.T) {
	a, err := Parse("a.yaml", []byte("{format: 1, name: a, lab: multi-master, seeds: {public: [1]}, hunt: {bugs: [read-local-no-quorum], time: 1s}}"))
	if err != nil {
		t.Fatal(err)
	}
	g := &Grader{Assignment: a, Lab: lab(t, a.Lab)}
	doubted := history.Doubted("a write was lost")
	doubted.Doubt = true
	g.Lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
		return []labs.Guarantee{{ID: "S1", Checker: checker.Func(func(*history.History) history.Result { return doubted })}}
	}
	p := Program{On: "sim"}
	p.Start = func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) { return runtimes.Simulate }
	if got, err := g.Catch(t.Context(), p, nil, nil); !errors.Is(err, ErrCannotJudge) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestStallIsNotBlamedOnUnsupportedCall(t *testing.T) {
	run := judgedRun(history.Passed("held"), history.Doubted("too late"))
	run.Judged[1].Doubt = true
	run.History.Stalls = []history.Stall{{End: 1}}
	if err := new(Grader{Assignment: &Assignment{}}).doubt(&Task{Needs: "F1"}, seed{}, run); err != errBusy {
		t.Errorf("got %v", err)
	}
}

func TestProcessesGetAGradeOnlyIfTheyCanShowAllThatIsTested(t *testing.T) {
	p := Program{Command: []string{"node"}, On: "process", Real: true}
	p.Start = func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) {
		return func(nodes.Spec) (labs.Cluster, error) { return (*process.Cluster)(nil), nil }
	}
	const search = "\nsearch: {points: 1, guarantees: L1, faults: kill, work: {public: 1s}}"
	for _, c := range []struct{ lab, task, more, want string }{
		{"lin-kv", "nemesis: kill, points: {L1: 1}", "", ""},
		{"lin-kv", "nemesis: power-loss, points: {L1: 1}", "", "power-loss"},
		{"lin-kv", "nemesis: power-loss, fallback: {nemesis: kill}, points: {L1: 1}", "", "power-loss"},
		{"lin-kv", "nemesis: all, points: {L1: 1}", "", ""},
		{"multi-master", "nemesis: all, points: {O2: 1}", "", "power-loss"},
		{"lin-kv", "nemesis: kill, points: {L1: 1}", search, "the search"},
		{"multi-master", "nemesis: none, points: {O27: 1}", "", "O27"},
	} {
		text := "format: 1\nname: a\nbuild: [{program: [node]}]\nlab: " + c.lab + "\ntasks: [{" + c.task + "}]" + c.more
		a, err := Parse("a.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		g := &Grader{Assignment: a, Lab: lab(t, c.lab)}
		if c.want == "" {
			if err := g.checkProcesses(t.Context(), p); err != nil {
				t.Errorf("%s: %v", c.task, err)
			}
		} else if _, err := g.Grade(t.Context(), p); !errors.Is(err, ErrCannotJudge) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want no grade because of %s", c.task, err, c.want)
		}
	}
}

func TestAKilledBuildGivesNoGrade(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the build is a shell script")
	}
	run := func(_ context.Context, _ string, command, _ []string) (string, error) {
		return "", exec.Command(command[0], command[1:]...).Run()
	}
	for _, script := range []string{"kill -KILL $$", `sh -c 'kill -KILL $$'; exit $?`} {
		b := Build{Run: Command{"sh", "-c", script}, Time: time.Minute}
		if _, why, err := b.Make(t.Context(), t.TempDir(), nil, run); !errors.Is(err, ErrCannotJudge) {
			t.Errorf("%s: got %q, %v", script, why, err)
		}
	}
}
