//go:build linux && (amd64 || arm64)

package main

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/cmd"
	"faultlab/internal/rotation"
)

// A subjectKind is one kind of system under test, with a bug that its run exposes.
type subjectKind struct {
	name  string
	real  bool   // it takes real time, or is slow
	setup string // shell commands that build the subject and set the variables of testdata/subjects/commands.sh
	// turn is the rotation that tries the first half of the commands. The second half follows half a cycle later. The
	// five slowest kinds have the turns 0 to 4, so that each rotation has one half of one of them.
	turn int
}

var subjectKinds = []subjectKind{
	{"design, simulated", false, "design sim", 4},
	{"design, processes", true, "design process", 9},
	{"design, containers", true, "design docker", 0},
	{"WebAssembly node", false, "program env GOOS=wasip1 GOARCH=wasm go build", 1},
	{"`lab build` node", false, "program lab build", 2},
	{"native node", true, "program go build", 6},
	{"native node, simulated", true, "ordinary", 5},
	{"image", true, "image", 8},
	{"database", true, "database", 1},
	{"compose file, simulated", false, "services sim", 3},
	{"compose file, containers", true, "services docker", 2},
	{"harness, simulated", true, "harness sim", 7},
	{"harness, containers", true, "harness docker", 3},
	{"command after `--`", true, "own_command", 4},
	{"Go test", false, "go_test", 0},
}

type subjectCommand struct {
	name   string
	script string // a function of testdata/subjects/commands.sh
	real   bool   // it takes real time with any subject
	second bool   // it is in the second half of a rotation; regress reads the files that the others of that half save
}

// subjectCommands are tried in this order. The first saves the run that most others use.
var subjectCommands = []subjectCommand{
	{name: "run", script: "try_run"},
	{name: "run --seeds", script: "try_set", second: true},
	{name: "summary", script: "try_summary"},
	{name: "worker", script: "try_worker"},
	{name: "check", script: "try_check"},
	{name: "report", script: "try_report"},
	{name: "export", script: "try_export"},
	{name: "replay", script: "try_replay"},
	{name: "replay --stop-at", script: "try_stop"},
	{name: "replay --on docker", script: "try_containers", real: true},
	{name: "shrink", script: "try_shrink", second: true},
	{name: "regress", script: "try_regress", second: true},
	{name: "explain", script: "try_explain", second: true},
	{name: "inspect", script: "try_inspect"},
	{name: "serve", script: "try_serve"},
	{name: "grade", script: "try_grade"},
	{name: "test", script: "try_test"},
	{name: "up", script: "try_up", real: true},
	{name: "kill:NODE", script: "try_target"},
	{name: "at=fsync", script: "try_event"},
	{name: "steps", script: "try_steps"},
}

// dueCommands returns the commands that this rotation tries on a subject. It omits those in real time unless real is set.
func (k subjectKind) dueCommands(real bool) (due []subjectCommand) {
	for _, command := range subjectCommands[1:] {
		turn := k.turn
		if command.second {
			turn += rotation.Cycle / 2
		}
		if rotation.Due(turn, rotation.Cycle) && (real || !command.real) {
			due = append(due, command)
		}
	}
	if len(due) == 0 {
		return nil
	}
	return slices.Insert(due, 0, subjectCommands[0])
}

// TestEveryCommandOnEverySubject compares the results with the manual's matrix, or rewrites that matrix. It leaves out
// the real-time cells unless LAB_SUBJECTS is set.
func TestEveryCommandOnEverySubject(t *testing.T) {
	if testing.Short() {
		t.Skip("it compiles programs")
	}
	real := os.Getenv("LAB_SUBJECTS") != ""
	results := readMatrix(t)
	for _, kind := range subjectKinds {
		t.Run(kind.name, func(t *testing.T) {
			if kind.real && !real {
				t.Skip("it needs Docker or real time: make test-subjects")
			}
			rotation.SkipUnlessDue(t, kind.turn, rotation.Cycle/2)
			dir := t.TempDir()
			if result := trySubject(t, dir, kind.setup); result != works {
				t.Fatalf("set-up: %s", result)
			}
			for _, command := range kind.dueCommands(real) {
				began := time.Now()
				c, result := cell{kind.name, command.name}, trySubject(t, dir, command.script)
				if err := c.checkReason(result); err != nil {
					t.Error(err)
				}
				if err := results.update(c, result); err != nil && !*rewrite {
					t.Error(err)
				}
				t.Logf("%s took %s", command.name, time.Since(began).Round(time.Second))
			}
		})
	}
	if *rewrite {
		updatePage(t, subjectsPage, results.page(t))
	}
}

func TestACycleOfRotationsTriesEveryCommandOnEverySubject(t *testing.T) {
	for _, kind := range subjectKinds {
		tried := map[string]bool{}
		for number := range rotation.Cycle {
			t.Setenv("LAB_ROTATION", fmt.Sprint(math.MaxInt32-number))
			var names []string
			for _, command := range kind.dueCommands(true) {
				names = append(names, command.name)
				tried[command.name] = true
			}
			if due := rotation.Due(kind.turn, rotation.Cycle/2); due != (len(names) > 0) || due && names[0] != "run" {
				t.Errorf("%s: due is %v, and the commands are %q", kind.name, due, names)
			}
			for _, saves := range []string{"run --seeds", "shrink"} {
				if slices.Contains(names, "regress") && !slices.Contains(names, saves) {
					t.Errorf("%s: regress runs without %s, which saves its file", kind.name, saves)
				}
			}
		}
		t.Setenv("LAB_ROTATION", "")
		if full := kind.dueCommands(true); len(tried) != len(subjectCommands) || !slices.Equal(full, subjectCommands) {
			t.Errorf("%s: a cycle tries %d commands, and the full suite %d", kind.name, len(tried), len(full))
		}
	}
}

func TestReplayReportsChangedProgram(t *testing.T) {
	if testing.Short() {
		t.Skip("it compiles programs")
	}
	if result := trySubject(t, t.TempDir(), "replay_fixed"); result != works {
		t.Errorf("the result is %q", result)
	}
}

func TestScriptInSimulatorIsRepeatedAndBecomesRegression(t *testing.T) {
	needOrdinary(t)
	if result := trySubject(t, t.TempDir(), "replay_script"); result != works {
		t.Errorf("the result is %q", result)
	}
}

func TestSubjectTableHasEveryCommand(t *testing.T) {
	covered := strings.Fields("down fault heal status nats") // try_up and try_worker use them
	covered = append(covered, strings.Fields("audit build completion course doctor go image init list node protocol scale tables version")...)
	for _, command := range subjectCommands {
		covered = append(covered, command.name)
	}
	help, err := exec.Command(program(t), "__completeNoDesc", "").Output()
	names := regexp.MustCompile(`(?m)^[a-z]+$`).FindAllString(string(help), -1)
	if err != nil || len(names) == 0 {
		t.Fatalf("list the commands: %v", err)
	}
	for _, name := range names {
		if name != "help" && !slices.Contains(covered, name) {
			t.Errorf("lab %s is neither tried on the subjects nor listed as taking none", name)
		}
	}
}

// trySubject runs a script in dir. It returns works, the reason of a refusal, or "" after any other result.
func trySubject(t *testing.T, dir, script string) string {
	t.Helper()
	top, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	c := exec.CommandContext(t.Context(), "bash", "-ec", `. "$ROOT/cmd/lab/testdata/subjects/commands.sh"; `+script)
	c.Dir = dir
	c.Env = append(os.Environ(), "ROOT="+top, "CGO_ENABLED=0", "PATH="+filepath.Dir(program(t))+":"+os.Getenv("PATH"))
	out, err := c.CombinedOutput()
	status, at := c.ProcessState.ExitCode(), bytes.LastIndex(out, []byte("lab: "))
	switch {
	case err == nil:
		return works
	case status == 3:
		return notApplicable + strings.TrimSpace(string(out))
	case (status == cmd.Usage || status == cmd.Cannot) && at >= 0:
		reason := strings.Join(strings.Fields(string(out[at+len("lab: "):])), " ")
		return refused + regexp.MustCompile(`\S*first/\S+\w`).ReplaceAllString(reason, "RUN")
	}
	t.Errorf("%s: %v\n%s", script, err, out)
	return ""
}
