//go:build linux && (amd64 || arm64)

package compose

import (
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"faultlab/checker/history"
	"faultlab/internal/sites"
	"faultlab/labs"
	"faultlab/labs/compose/internal/image/imagetest"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// loadSwept loads a project of testdata/segments, and returns it with the options of its runs.
func loadSwept(t *testing.T, file string, set map[string]string) (labs.Lab, labs.Options) {
	t.Helper()
	s, err := Load(t.Context(), []string{"testdata/segments/" + file}, Options{Simulated: true, Set: set})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s.Lab(), labs.Options{Seed: 1, Time: 6 * time.Second, On: "sim", Subject: s}
}

// imageOfC returns an image with the server of testdata/segments/sized.
func imageOfC(t *testing.T) string {
	t.Helper()
	if _, err := exec.LookPath("gcc"); err != nil {
		t.Skip("the server needs gcc")
	}
	program := filepath.Join(t.TempDir(), "server")
	if out, err := exec.Command("gcc", "-static", "-o", program, "testdata/segments/sized/server.c").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	text, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	return imagetest.Busybox(t, v1.Config{}, map[string]string{"/server": string(text)})
}

func mustDoSet(t *testing.T, lab labs.Lab, o labs.Options, seeds int, keep func(*labs.Run) (string, error)) *labs.Set {
	t.Helper()
	set, err := labs.DoSet(t.Context(), lab, o, seeds, keep, nil)
	if err != nil {
		t.Fatal(err)
	}
	return set
}

func mustDo(t *testing.T, lab labs.Lab, o labs.Options) *labs.Run {
	t.Helper()
	run, err := labs.Do(t.Context(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func TestSweepCrashesBetweenTwoAdjacentCalls(t *testing.T) {
	for file, preset := range map[string]string{"manifest.yaml": "sweep", "sized.yaml": "all"} {
		t.Run(file, func(t *testing.T) {
			set := map[string]string{"bug": "true"}
			if file == "sized.yaml" {
				set["image"] = imageOfC(t)
			}
			lab, o := loadSwept(t, file, set)
			o.Nemesis, o.Set.FailFast = []string{preset}, true
			if found := mustDoSet(t, lab, o, 36, nil); found.Verdict != history.Fail {
				t.Errorf("the bug has the verdict %s", found.Verdict)
			}
			set["bug"] = "false"
			lab, o = loadSwept(t, file, set)
			o.Nemesis = []string{"sweep"}
			fixed := mustDoSet(t, lab, o, 6, nil)
			crashed, others := fixed.Sum.Activity.Sites.Crashed()
			reached := slices.DeleteFunc(others, func(s sites.Site) bool { return s.Calls == 0 })
			if fixed.Verdict != history.Pass || crashed < 5 || len(reached) > crashed {
				t.Errorf("the fix has the verdict %s (%s), with crashes at %d sites, and none at %v",
					fixed.Verdict, fixed.Reason, crashed, reached)
			}
		})
	}
}

// A guided run depends on earlier runs. Its seed with Vary, and its saved plan, must repeat it without them.
func TestSweptRunsRepeatOutsideTheirSet(t *testing.T) {
	lab, o := loadSwept(t, "manifest.yaml", nil)
	o.Nemesis, o.Time, o.Set.Jobs = []string{"sweep"}, 3*time.Second, 1
	var runs []*labs.Run
	serial := mustDoSet(t, lab, o, 6, func(run *labs.Run) (string, error) { runs = append(runs, run); return "", nil })
	o.Set.Jobs = 4
	if parallel := mustDoSet(t, lab, o, 6, nil); !reflect.DeepEqual(parallel.Sum, serial.Sum) {
		t.Error("the set depends on the number of jobs")
	}
	i := slices.IndexFunc(runs, func(run *labs.Run) bool {
		o.Seed = run.Options.Seed
		return len(run.Options.Vary) > 0 && !reflect.DeepEqual(mustDo(t, lab, o).Schedule, run.Schedule)
	})
	if i < 0 {
		t.Fatal("no run was guided by the earlier ones")
	}
	line, guided := serial.Runs[i], runs[i]
	varied, planned := o, guided.Options
	varied.Vary = line.Vary
	planned.Nemesis, planned.Vary, planned.Plan = nil, nil, guided.Schedule
	for name, o := range map[string]labs.Options{"vary": varied, "plan": planned} {
		again := mustDo(t, lab, o)
		if !reflect.DeepEqual(again.Schedule, guided.Schedule) || !reflect.DeepEqual(again.Logs, guided.Logs) ||
			!reflect.DeepEqual(again.History.Ops, guided.History.Ops) {
			t.Errorf("%s gives another run", name)
		}
	}
	text := ""
	for _, f := range guided.Schedule {
		text += strings.Join(f.When, ",")
	}
	if strings.Contains(text, "site") || !strings.Contains(text, "before ") {
		t.Errorf("the saved cues do not name their sites: %s", text)
	}
}

func TestFaultAtASiteComesBeforeOrAfterItsCall(t *testing.T) {
	lab, o := loadSwept(t, "manifest.yaml", map[string]string{"bug": "true"})
	for site, want := range map[string]history.Verdict{
		"before truncate:manifest":                  history.Pass,
		"after truncate:manifest":                   history.Fail,
		"before write:data/manifest in main.rotate": history.Fail,
		"after write:manifest":                      history.Pass,
	} {
		cued := nemesis.Fault{Kind: "kill", Nodes: []nodes.ID{"db"}, For: time.Second, When: []string{site}}
		stepped := nemesis.Fault{Kind: "kill", For: time.Second, Step: &nemesis.Step{Name: "site=" + site}}
		for _, f := range []nemesis.Fault{cued, stepped} {
			o.Plan = nemesis.Schedule{f}
			if run := mustDo(t, lab, o); run.Verdict != want {
				t.Errorf("%s, %q: the verdict is %s (%s), want %s", f, f.When, run.Verdict, run.Reason, want)
			}
		}
	}
}

func TestKillDuringAStallPrecedesItsCall(t *testing.T) {
	lab, o := loadSwept(t, "manifest.yaml", map[string]string{"bug": "true"})
	for site, want := range map[string]history.Verdict{"truncate": history.Pass, "write": history.Fail} {
		o.Plan = nemesis.Schedule{
			{Kind: "stall", Nodes: []nodes.ID{"db"}, For: time.Second, When: []string{"before " + site + ":manifest"}},
			{Kind: "kill", Nodes: []nodes.ID{"db"}, At: 500 * time.Millisecond, For: time.Second},
		}
		if run := mustDo(t, lab, o); run.Verdict != want {
			t.Errorf("a kill during a stalled %s has the verdict %s (%s), want %s", site, run.Verdict, run.Reason, want)
		}
	}
}

func TestResetLosesTheReplyToAnAppliedRequest(t *testing.T) {
	lab, o := loadSwept(t, "manifest.yaml", nil)
	o.Plan = nemesis.Schedule{{Kind: "reset", Nodes: []nodes.ID{"db"}, For: time.Millisecond, When: []string{"after sync:*.log"}}}
	run := mustDo(t, lab, o)
	lost := func(op history.Op) bool {
		return op.Outcome == history.Unknown && op.Return-op.Call < 100*time.Millisecond
	}
	if run.Verdict != history.Pass || !slices.ContainsFunc(run.History.Ops, lost) {
		t.Errorf("the verdict is %s, or no operation lost its reply", run.Verdict)
	}
}
