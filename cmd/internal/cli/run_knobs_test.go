package cli

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

var (
	syncKnob  = nodes.IntKnob("disk-sync", 1, 0, 1, "whether writes are synced")
	retryKnob = nodes.DurationKnob("retry-timeout", time.Second, 10*time.Millisecond, time.Minute, "time before a retry")
	batchKnob = nodes.IntKnob("batch-size", 64, 1, 5000, "requests in a batch")
)

// A knobNode is a register node that loses writes if disk-sync is 0.
type knobNode struct {
	nodes.Node
	new func(bug string) nodes.Node
}

func (n *knobNode) Start(env nodes.Env) {
	if syncKnob.Int(env.Topology()) == 0 {
		n.Node = n.new("ack-before-sync")
	}
	n.Node.Start(env)
}

// tunable returns a lab with knobs, and with the known bug unsynced, which is nothing but a value of one.
func tunable() labs.Lab {
	l := register.Lab()
	plain := l.System.New
	l.System.New = func(string) nodes.Node { return &knobNode{plain(""), plain} }
	l.System.Knobs, l.RandomKnobs = []nodes.Knob{syncKnob, retryKnob, batchKnob}, true
	l.System.Bugs = []nodes.Bug{{Name: "unsynced", Set: "disk-sync=0"}}
	return l
}

// withKnobs types a command for that lab, and fails the test unless it ends with the status. It returns all output.
func withKnobs(t *testing.T, status int, args ...string) string {
	t.Helper()
	got, out, err := labOf(t, t.Context(), tunable(), terminal.Screen{Width: 200}, args...)
	if got != status {
		t.Fatalf("%v: status %d, want %d:\n%s%s", args, got, status, out, err)
	}
	return out + err
}

// lastKnobs returns the knobs in the results of the last run.
func lastKnobs(t *testing.T) []string {
	t.Helper()
	var results labs.Results
	if err := json.Unmarshal([]byte(contents(t, "store/latest/results.json")), &results); err != nil {
		t.Fatal(err)
	}
	return results.Knobs
}

// tunedSeed returns a seed that picks knobs under --nemesis all, and passes with them.
func tunedSeed() (seed string, knobs []string) {
	for n := uint64(1); ; n++ {
		knobs := labs.Options{Seed: n}.Tuned(tunable()).Settings.Words()
		if len(knobs) > 0 && !slices.Contains(knobs, "disk-sync=0") {
			return strconv.FormatUint(n, 10), knobs
		}
	}
}

func TestInvalidKnobsAreRefusedWithAHint(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range [][]string{
		{`unknown knob "bacth-size": did you mean batch-size=VALUE?`, "--set", "bacth-size=3"},
		{`unknown knob "timeout": did you mean retry-timeout=VALUE?`, "--set", "timeout=3s"},
		{`unknown knob "batch-size 3": did you mean batch-size=VALUE?`, "--set", "batch-size 3"},
		{`unknown knob "colour" (choices: disk-sync, retry-timeout, batch-size`, "--set", "colour=red"},
		{"batch-size has no value: write batch-size=64, or another value from 1 to 5000", "--set", "batch-size"},
		{`batch-size must be a whole number from 1 to 5000, not "0"`, "--set", "batch-size=0"},
		{`retry-timeout must be a duration from 10ms to 1m0s, not "50"`, "--set", "retry-timeout=50"},
		{"batch-size is given twice, as 2 and as 3", "--set", "batch-size=2", "--set", "batch-size=3"},
		{`unknown mode "randon": did you mean random?`, "--knobs", "randon"},
		{"cannot read knobs", "--set", "batch-size=2", "--bin", "node"},
		{"cannot read knobs", "--knobs", "random", "--bin", "node"},
	} {
		if out := withKnobs(t, Usage, append([]string{"run", "register"}, c[1:]...)...); !strings.Contains(out, c[0]) {
			t.Errorf("%v: got %s", c[1:], out)
		}
	}
	if status, _, err := lab(t, "run", "register", "--knobs", "random"); status != Usage || !strings.Contains(err, "has no knobs") {
		t.Errorf("a lab without knobs: status %d: %s", status, err)
	}
}

func TestKnobsAcceptCommonSpellings(t *testing.T) {
	t.Chdir(t.TempDir())
	withKnobs(t, Held, "run", "register", "--nemesis", "kill", "--time", "5s", "--set", "Retry_Timeout = 1500 MS, batch-size=2,batch-size=2,")
	if got := lastKnobs(t); !slices.Equal(got, []string{"batch-size=2", "retry-timeout=1.5s"}) {
		t.Errorf("knobs %v", got)
	}
}

func TestARunWithRandomKnobsReplaysByteForByte(t *testing.T) {
	t.Chdir(t.TempDir())
	withKnobs(t, Held, "run", "register", "--nemesis", "kill", "--time", "5s", "--knobs", "random", "--set", "disk-sync=1", "--seed", "2")
	knobs := lastKnobs(t)
	out := withKnobs(t, Held, "replay", "--exact")
	if len(knobs) < 2 || !slices.Equal(lastKnobs(t), knobs) || !strings.Contains(out, "the same bytes as the saved run") {
		t.Errorf("the knobs %v became %v:\n%s", knobs, lastKnobs(t), out)
	}
	withKnobs(t, Held, "check")
}

func TestABugSetsItsKnobAndShrinkingKeepsOnlyThatOne(t *testing.T) {
	t.Chdir(t.TempDir())
	run := []string{"run", "register", "--nemesis", "power-loss:all", "--bug", "unsynced"}
	withKnobs(t, Held, append(run, "--set", "disk-sync=1")...)
	withKnobs(t, Failed, append(run, "--set", "batch-size=2")...)
	if out := withKnobs(t, Failed, "shrink", "--save", "lost"); !strings.Contains(out, "the run did not fail without --set disk-sync=0\n") {
		t.Errorf("shrink printed:\n%s", out)
	}
	if file := contents(t, "lost.yaml"); !strings.Contains(file, "set: disk-sync=0}") {
		t.Errorf("the regression file is:\n%s", file)
	}
	withKnobs(t, Failed, "regress", "lost.yaml")
}

func TestARegressionGetsRandomKnobsOnlyIfItSaysSo(t *testing.T) {
	seed, knobs := tunedSeed()
	a := &app{labs: []labs.Lab{tunable()}}
	for flags, want := range map[string][]string{"": nil, ", knobs: auto": knobs} {
		r, err := regression.Parse("file", []byte("format: 1\nlab: register\nrun: {nemesis: all, seed: "+seed+flags+"}\n"))
		if err != nil {
			t.Fatal(err)
		}
		l, o, _, err := (&regressionRun{File: r}).options(a, "file", nil)
		if got := o.Tuned(l).Settings.Words(); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: knobs %v, want %v; error %v", flags, got, want, err)
		}
	}
}

func TestWorkersPickTheKnobsThatALocalSetWould(t *testing.T) {
	a, f := &app{labs: []labs.Lab{tunable()}}, runFlags{Spec: runspec.Default()}
	text, err := f.sharedOptions(tunable(), labs.Options{}).Encode(nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, o, _, err := (localSubject{app: a}).decode("the campaign", string(text)); err != nil || o.Knobs != labs.KnobsAuto {
		t.Errorf("a worker has the mode %q; error %v", o.Knobs, err)
	}
}

func TestTheCommandForASavedRunGivesItsKnobs(t *testing.T) {
	t.Chdir(t.TempDir())
	seed, _ := tunedSeed()
	a := &app{labs: []labs.Lab{tunable()}, name: "lab"}
	for _, flags := range []string{"", "--knobs default", "--set batch-size=2", "--set batch-size=2 --knobs default"} {
		args := strings.Fields("run register --time 5s --seed " + seed + " " + flags)
		labOf(t, t.Context(), tunable(), terminal.Screen{Width: 80}, args...)
		want := lastKnobs(t)
		run, _, _, err := a.load("store/latest")
		if err != nil {
			t.Fatal(err)
		}
		command := a.commandOfSaved(run, "store/latest")
		labOf(t, t.Context(), tunable(), terminal.Screen{Width: 80}, strings.Fields(command)[1:]...)
		if got := lastKnobs(t); !slices.Equal(got, want) || flags == "" && strings.Contains(command, "--set") {
			t.Errorf("%q: %s gives %v, want %v", flags, command, got, want)
		}
	}
}

func TestPartsWithDifferentKnobsAreNotAddedUp(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, n := range []string{"1", "2"} {
		withKnobs(t, Held, strings.Fields("run register --nemesis kill --time 5s --seeds 2 --part "+n+"/2 --set batch-size="+n)...)
	}
	if out := withKnobs(t, Usage, "summary", "store"); !strings.Contains(out, "--set differs") {
		t.Error(out)
	}
}

func TestAPrintedPlanAndTheListNameTheKnobs(t *testing.T) {
	seed, knobs := tunedSeed()
	if out := withKnobs(t, Held, "run", "register", "--seed", seed, "--print-plan"); !strings.Contains(out, "--set "+strings.Join(knobs, ",")) {
		t.Error(out)
	}
	out := withKnobs(t, Held, "list", "register")
	for _, want := range []string{"retry-timeout=1s  time before a retry (10ms to 1m0s)", "the bug sets disk-sync=0"} {
		if !strings.Contains(out, want) {
			t.Errorf("no %q in:\n%s", want, out)
		}
	}
}
