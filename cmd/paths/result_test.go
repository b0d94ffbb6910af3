//go:build linux && (amd64 || arm64)

package paths

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Exit statuses of lab, and verdicts in its JSON output.
const (
	statusPass    = 0
	statusFail    = 1
	statusUnknown = 2

	passed = "pass"
	failed = "fail"
)

// commandLimit ends a command that hangs. It is far above the time of any budget.
const commandLimit = 20 * time.Minute

// A result has the exit status of a command, and the fields of its JSON output that the cells need. A run, a set, a
// campaign, lab go test and lab regress each fill in some of the fields.
type result struct {
	status          int
	command, output string

	Verdict    string
	Guarantees []struct {
		ID, Verdict string
		Pass, Fail  int
	}
	Groups []struct {
		Verdict string
		Seeds   []uint64
	}
	Runs     json.RawMessage // a list in a set, and a number in a campaign
	Packages []struct {
		Tests []struct {
			Name, Verdict string
			Failed        int
			Groups        []struct{ Seeds []uint64 }
		}
	}
	Regressions []struct{ Promise, Verdict string }
}

func (r result) String() string {
	return fmt.Sprintf("$ %s\n%sexit status %d", r.command, r.output, r.status)
}

// violates reports whether some run failed one of the guarantees or tests.
func (r result) violates(ids []string) bool { return r.has(failed, ids) }

// upholds reports whether some run passed one of the guarantees or tests.
func (r result) upholds(ids []string) bool { return r.has(passed, ids) }

func (r result) has(verdict string, ids []string) bool {
	var found []string
	for _, g := range r.Guarantees {
		if runs := map[string]int{passed: g.Pass, failed: g.Fail}; g.Verdict == verdict || runs[verdict] > 0 {
			found = append(found, g.ID)
		}
	}
	for _, p := range r.Packages {
		for _, test := range p.Tests {
			if test.Verdict == verdict || verdict == failed && test.Failed > 0 {
				found = append(found, test.Name)
			}
		}
	}
	for _, file := range r.Regressions {
		if id, _, _ := strings.Cut(file.Promise, " "); file.Verdict == verdict {
			found = append(found, id)
		}
	}
	return slices.ContainsFunc(found, func(id string) bool { return slices.Contains(ids, id) })
}

// firstFailure returns the seed and the folder of the first failed run of a set, or the seed of a failed Go test.
func (r result) firstFailure() failure {
	if len(r.Packages) > 0 {
		return failure{seed: r.Packages[0].Tests[0].Groups[0].Seeds[0]}
	}
	type run struct {
		Seed            uint64
		Verdict, Folder string
	}
	var runs []run
	if err := json.Unmarshal(r.Runs, &runs); err != nil {
		panic(err) // a search is a set
	}
	first := runs[slices.IndexFunc(runs, func(r run) bool { return r.Verdict == failed })]
	return failure{seed: first.Seed, folder: first.Folder}
}

// lab runs a command of lab, and ends the test unless the command reaches a verdict.
func (tr *trial) lab(args ...string) result {
	tr.t.Helper()
	report := filepath.Join(tr.t.TempDir(), "result.json")
	return tr.verdict(tr.process(tr.workshop.lab, withReport(args, report)...), report)
}

// withReport adds the flag that writes the JSON output to a file.
func withReport(args []string, report string) []string {
	at := slices.Index(args, "--")
	if at < 0 {
		at = len(args)
	}
	return slices.Insert(slices.Clone(args), at, "--format", "json="+report)
}

// process returns a command that gets an interrupt when the test ends, so that lab removes its containers.
func (tr *trial) process(name string, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(tr.t.Context(), commandLimit)
	tr.t.Cleanup(cancel)
	c := exec.CommandContext(ctx, name, args...)
	c.Dir = tr.dir
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) }
	c.WaitDelay = time.Minute
	return c
}

// execute runs a command, and returns only its status and its text.
func (tr *trial) execute(c *exec.Cmd) result {
	t := tr.t
	t.Helper()
	output, err := c.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		t.Fatalf("%s: %v\n%s", c, err, output)
	}
	tr.cpu += c.ProcessState.UserTime() + c.ProcessState.SystemTime()
	return result{status: c.ProcessState.ExitCode(), command: c.String(), output: string(output)}
}

// verdict runs a command that writes its JSON output to the file report.
func (tr *trial) verdict(c *exec.Cmd, report string) result {
	t := tr.t
	t.Helper()
	r := tr.execute(c)
	text, err := os.ReadFile(report)
	if errors.Is(err, fs.ErrNotExist) || r.status < statusPass || r.status > statusUnknown {
		t.Fatalf("the command reached no verdict\n%s", r)
	}
	must(t, err)
	must(t, json.Unmarshal(text, &r))
	return r
}
