//go:build linux && (amd64 || arm64)

package main

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"faultlab/cmd"
)

const (
	subjectsPage = "docs/reference/subjects.md"
	subjectsHead = "| commands | subjects | result |\n|---|---|---|\n"
	works        = "work"
	allSubjects  = "all"
	allExcept    = "all except " // one subject
)

// A subjectKind is one kind of system under test, with a bug that its run exposes.
type subjectKind struct {
	name  string
	real  bool   // it takes real time, or is slow
	setup string // shell commands that build the subject and set the variables of testdata/subjects/commands.sh
}

var subjectKinds = []subjectKind{
	{"design, simulated", false, "design sim"},
	{"design, processes", true, "design process"},
	{"design, containers", true, "design docker"},
	{"WebAssembly node", false, "program env GOOS=wasip1 GOARCH=wasm go build"},
	{"`lab build` node", false, "program lab build"},
	{"native node", true, "program go build"},
	{"native node, simulated", true, "ordinary"},
	{"image", true, "image"},
	{"database", true, "database"},
	{"compose file, simulated", false, "services sim"},
	{"compose file, containers", true, "services docker"},
	{"harness, simulated", true, "harness sim"},
	{"harness, containers", true, "harness docker"},
	{"command after `--`", true, "own_command"},
	{"Go test", false, "go_test"},
}

// subjectCommands are tried in this order. Each script is a function of testdata/subjects/commands.sh.
var subjectCommands = []struct {
	name, script string
	real         bool // it takes real time with any subject
}{
	{"run", "try_run", false},
	{"run --seeds", "try_set", false},
	{"summary", "try_summary", false},
	{"worker", "try_worker", false},
	{"check", "try_check", false},
	{"report", "try_report", false},
	{"export", "try_export", false},
	{"replay", "try_replay", false},
	{"replay --stop-at", "try_stop", false},
	{"replay --on docker", "try_containers", true},
	{"shrink", "try_shrink", false},
	{"regress", "try_regress", false},
	{"explain", "try_explain", false},
	{"serve", "try_serve", false},
	{"grade", "try_grade", false},
	{"test", "try_test", false},
	{"up", "try_up", true},
	{"kill:NODE", "try_target", false},
	{"at=fsync", "try_event", false},
	{"steps", "try_steps", false},
}

// TestEveryCommandOnEverySubject compares the results with the manual's table, or rewrites that table. It leaves out
// the real-time cells unless LAB_SUBJECTS is set.
func TestEveryCommandOnEverySubject(t *testing.T) {
	if testing.Short() {
		t.Skip("it compiles programs")
	}
	all := os.Getenv("LAB_SUBJECTS") != ""
	intro, table, _ := strings.Cut(read(t, subjectsPage), subjectsHead)
	results := parseSubjects(table)
	for _, kind := range subjectKinds {
		t.Run(kind.name, func(t *testing.T) {
			if kind.real && !all {
				t.Skip("it needs Docker or real time: make test-subjects")
			}
			dir := t.TempDir()
			if result := trySubject(t, dir, kind.setup); result != works {
				t.Fatalf("set-up: %s", result)
			}
			for _, command := range subjectCommands {
				if command.real && !all {
					continue
				}
				cell := [2]string{kind.name, command.name}
				result := trySubject(t, dir, command.script)
				if result != results[cell] && !*rewrite {
					t.Errorf("%s: %q, but the manual says %q", command.name, result, results[cell])
				}
				results[cell] = cmp.Or(result, results[cell])
			}
		})
	}
	if *rewrite {
		page := intro + subjectsHead + formatSubjects(results)
		if err := os.WriteFile(filepath.Join(root, subjectsPage), []byte(page), 0o666); err != nil {
			t.Fatal(err)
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

func TestSubjectTableIsCompleteAndFormatted(t *testing.T) {
	_, table, _ := strings.Cut(read(t, subjectsPage), subjectsHead)
	results := parseSubjects(table)
	if want := len(subjectKinds) * len(subjectCommands); len(results) != want {
		t.Errorf("the table has %d results, want %d: make test-subjects REWRITE=1", len(results), want)
	}
	if want := formatSubjects(results); table != want {
		t.Errorf("the table should be:\n%s", want)
	}
}

func TestSubjectTableHasEveryCommand(t *testing.T) {
	covered := strings.Fields("down fault heal status nats") // try_up and try_worker use them
	covered = append(covered, strings.Fields("build completion course doctor go image init list node protocol tables version")...)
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
		return "not applicable: " + strings.TrimSpace(string(out))
	case (status == cmd.Usage || status == cmd.Cannot) && at >= 0:
		reason := strings.Join(strings.Fields(string(out[at+len("lab: "):])), " ")
		return "refused: " + regexp.MustCompile(`\S*first/\S+\w`).ReplaceAllString(reason, "RUN")
	}
	t.Errorf("%s: %v\n%s", script, err, out)
	return ""
}

// parseSubjects returns the result for each subject and command in the rows of the table.
func parseSubjects(table string) map[[2]string]string {
	results := map[[2]string]string{}
	for _, row := range regexp.MustCompile(`(?m)^\| (.*?) \| (.*?) \| (.*) \|$`).FindAllStringSubmatch(table, -1) {
		for _, kind := range subjectKinds {
			other, excepts := strings.CutPrefix(row[2], allExcept)
			listed := slices.Contains(strings.Split(row[2], "; "), kind.name)
			if included := row[2] == allSubjects || listed || excepts && other != kind.name; !included {
				continue
			}
			for _, command := range quotedWord.FindAllStringSubmatch(row[1], -1) {
				results[[2]string{kind.name, command[1]}] = row[3]
			}
		}
	}
	return results
}

// formatSubjects is the inverse of parseSubjects. A row has a result and all subjects on which a command has that
// result. Commands share a row if they agree in both.
func formatSubjects(results map[[2]string]string) string {
	type row struct{ subjects, result string }
	var rows []row
	commands := map[row][]string{}
	for _, command := range subjectCommands {
		var order []string
		subjects := map[string][]string{}
		for _, kind := range subjectKinds {
			result := results[[2]string{kind.name, command.name}]
			if result != "" && subjects[result] == nil {
				order = append(order, result)
			}
			subjects[result] = append(subjects[result], kind.name)
		}
		for _, result := range order {
			r := row{strings.Join(subjects[result], "; "), result}
			switch len(subjectKinds) - len(subjects[result]) {
			case 0:
				r.subjects = allSubjects
			case 1:
				lacks := func(kind subjectKind) bool { return !slices.Contains(subjects[result], kind.name) }
				r.subjects = allExcept + subjectKinds[slices.IndexFunc(subjectKinds, lacks)].name
			}
			if commands[r] == nil {
				rows = append(rows, r)
			}
			commands[r] = append(commands[r], "`"+command.name+"`")
		}
	}
	var table strings.Builder
	for _, r := range rows {
		fmt.Fprintf(&table, "| %s | %s | %s |\n", strings.Join(commands[r], ", "), r.subjects, r.result)
	}
	return table.String()
}
