package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/labs/tools/campaign"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// linearizableLab returns a lab with one guarantee, which sees each successful operation as a read of the given value
// from a register that holds "0". If the checker is broken, it gives the wrong verdict.
func linearizableLab(read string, broken bool) labs.Lab {
	model := linear.Register("0")
	if broken {
		model.Exact = []linear.Exact{{Name: "broken", Check: func([]linear.Op, linear.Budget) (linear.Finding, bool) {
			if read == "0" {
				return linear.Finding{Verdict: history.Fail, Ops: []int{0}}, true
			}
			return linear.Finding{Verdict: history.Pass}, true
		}}}
	}
	view := func(op *history.Op) []linear.Op {
		if op.Outcome != history.OK {
			return nil
		}
		return []linear.Op{linear.From(op, linear.Read{Key: "x"}, read)}
	}
	l := register.Lab()
	l.Guarantees = func(nodes.Topology) []labs.Guarantee {
		return []labs.Guarantee{{
			ID: "L1", Name: "linearizable", Statement: "Reads are linearizable.",
			Checker: checker.Linearizable[string]{Model: model, View: view},
		}}
	}
	return l
}

func runShort(t *testing.T, l labs.Lab, args ...string) (status int, text string) {
	t.Helper()
	if args[0] == "run" {
		args = append(args, "register", "--nemesis", "none", "--time", "1s", "--calm", "1s")
	}
	status, out, err := labOf(t, context.Background(), l, terminal.Screen{Width: 200}, args...)
	return status, out + err
}

func TestRunReportsWhatPorcupineConfirmed(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, test := range []struct {
		read   string
		status int
		want   history.Confirmation
		line   string
	}{
		{"0", Held, history.Confirmation{Objects: 1, Confirmed: 1}, "Porcupine agrees on L1 (1 of 1 object)"},
		{"1", Failed, history.Confirmation{Counterexamples: 1, ConfirmedCounterexamples: 1}, "confirms the violation of L1"},
	} {
		l := linearizableLab(test.read, false)
		if status, text := runShort(t, l, "run", "--porcupine-all"); status != test.status || !strings.Contains(text, test.line) {
			t.Fatalf("status %d:\n%s", status, text)
		}
		var results labs.Results
		if err := json.Unmarshal([]byte(contents(t, filepath.Join(last(t), labs.ResultsFile))), &results); err != nil {
			t.Fatal(err)
		}
		if results.Porcupine == nil || *results.Porcupine != test.want {
			t.Errorf("results.json has %v, want %v", results.Porcupine, test.want)
		}
		if _, text := runShort(t, l, "check"); !strings.Contains(text, "the same results") {
			t.Error(text)
		}
	}
}

func TestSetAndReportNameWhatPorcupineChecked(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, format := range []string{"text", "markdown"} {
		_, text := runShort(t, linearizableLab("0", false), "run", "--seeds", "2", "--porcupine-all", "--format", format)
		if !strings.Contains(text, "Porcupine agrees on L1") || !strings.Contains(text, "2 of 2 objects") {
			t.Error(text)
		}
	}
	for read, want := range map[string]string{"0": "Porcupine confirmed 1 of 1 linear", "1": `"L1.html">Open Porcupine`} {
		runShort(t, withChecker(read, func(c checker.Checker) checker.Checker { return checker.All{c} }), "run")
		if !strings.Contains(contents(t, filepath.Join(last(t), "report.html")), want) {
			t.Errorf("the report lacks %q", want)
		}
	}
}

// withChecker returns a [linearizableLab] with a changed checker, and with further guarantees.
func withChecker(read string, change func(checker.Checker) checker.Checker, more ...labs.Guarantee) labs.Lab {
	l := linearizableLab(read, false)
	g := l.Guarantees(nodes.Topology{})[0]
	g.Checker = change(g.Checker)
	l.Guarantees = func(nodes.Topology) []labs.Guarantee { return append([]labs.Guarantee{g}, more...) }
	return l
}

func refuteAll(*history.History) history.Result { return history.Refuted(nil, "a value is wrong") }

func TestFailureThatPorcupineDidNotConfirmDoesNotMentionIt(t *testing.T) {
	t.Chdir(t.TempDir())
	l := withChecker("0", func(c checker.Checker) checker.Checker { return checker.All{c, checker.Func(refuteAll)} })
	for _, args := range [][]string{{"run"}, {"run", "--verbose"}, {"run", "--seeds", "2"}} {
		if status, text := runShort(t, l, args...); status != Failed || strings.Contains(text, "Porcupine ") {
			t.Errorf("%v: status %d:\n%s", args, status, text)
		}
	}
}

// A contradicted is a checker whose independent model rejects every history.
type contradicted struct{ checker.Checker }

func (contradicted) CrossCheck(h *history.History, r history.Result) history.Result {
	ops := []linear.Op{{In: linear.Read{Key: "x"}, Out: "1", Outcome: history.OK}}
	return linear.CrossCheck(linear.Register("0"), ops, r, linear.Budget{Confirm: h.Confirm})
}

func TestRejectionByIndependentModelIsDisagreementUnlessRunFails(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("TMPDIR", t.TempDir())
	contradict := func(c checker.Checker) checker.Checker { return contradicted{c} }
	l := withChecker("0", contradict)
	failing := withChecker("0", contradict, labs.Guarantee{ID: "L2", Name: "other", Checker: checker.Func(refuteAll)})
	for _, args := range [][]string{{"run", "--seeds", "2"}, {"run"}} {
		if status, text := runShort(t, l, args...); status != Internal || !savedDisagreement.MatchString(text) {
			t.Errorf("%v: status %d:\n%s", args, status, text)
		}
		if status, text := runShort(t, failing, args...); status != Failed {
			t.Errorf("%v with a violation: status %d:\n%s", args, status, text)
		}
	}
	runShort(t, linearizableLab("0", false), "run")
	dir := last(t)
	if status, text := runShort(t, l, "check", dir); status != Internal {
		t.Errorf("a saved run: status %d:\n%s", status, text)
	}
	path := filepath.Join(dir, "run.json")
	put(t, path, regexp.MustCompile(`,\s*"cross_checks": true`).ReplaceAllString(contents(t, path), ""))
	if status, text := runShort(t, l, "check", dir); status != Held || !strings.Contains(text, "the same results") {
		t.Errorf("a run that was saved without the model: status %d:\n%s", status, text)
	}
}

func TestRunSavedWithoutPorcupineKeepsItsResults(t *testing.T) {
	t.Chdir(t.TempDir())
	l := linearizableLab("0", false)
	runShort(t, l, "run")
	dir, field := last(t), regexp.MustCompile(`,\s*"porcupine": ("budget"|\{[^}]*\})`)
	for _, name := range []string{"run.json", labs.ResultsFile} {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(field.ReplaceAllString(contents(t, path), "")), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	if _, text := runShort(t, l, "check"); !strings.Contains(text, "the same results") || !strings.Contains(text, "L1 (1 of 1") {
		t.Error(text)
	}
	if status, text := runShort(t, l, "replay"); status != Held || strings.Contains(text, "differs") {
		t.Errorf("status %d:\n%s", status, text)
	}
}

var savedDisagreement = regexp.MustCompile(`Porcupine disagrees\nthe history is saved in (\S+);`)

func TestDisagreementIsInternalErrorThatSavesHistory(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("TMPDIR", t.TempDir())
	l, saved := linearizableLab("1", true), savedDisagreement
	for _, args := range [][]string{{"run"}, {"run", "--seeds", "2"}} {
		status, text := runShort(t, l, args...)
		found := saved.FindStringSubmatch(text)
		if status != Internal || found == nil || !strings.HasPrefix(found[1], defaultStore) {
			t.Fatalf("%v: status %d:\n%s", args, status, text)
		}
		if status, text := runShort(t, l, "check", found[1]); status != Internal || !saved.MatchString(text) {
			t.Errorf("check with the broken checker: status %d:\n%s", status, text)
		}
		if status, text := runShort(t, linearizableLab("1", false), "check", found[1]); status != Failed {
			t.Errorf("check with the repaired checker: status %d:\n%s", status, text)
		}
	}
}

// A worker has no store. Like grading and lab serve, it only passes on the text of the error from labs.Do.
func TestDisagreementOnWorkerSavesHistoryAndNamesCommand(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("TMPDIR", t.TempDir())
	l := linearizableLab("1", true)
	a := &app{labs: []labs.Lab{l}, name: "lab", out: io.Discard, err: io.Discard}
	const run = "format: 1\nlab: register\nrun: {nemesis: none, time: 1s, calm: 1s}\n"
	_, err := (&worker{app: a}).task(t.Context(), campaign.Task{Run: run, Seed: 7, Seeds: 1})
	text := fmt.Sprint(err)
	found := savedDisagreement.FindStringSubmatch(text)
	_, command, _ := strings.Cut(text, "on another machine: lab ")
	if found == nil || !strings.Contains(command, "--seed 7") {
		t.Fatal(text)
	}
	if status, text := runShort(t, linearizableLab("1", false), "check", found[1]); status != Failed {
		t.Errorf("check with the repaired checker: status %d:\n%s", status, text)
	}
	status, _, text := labOf(t, t.Context(), l, terminal.Screen{Width: 200}, strings.Fields(command)...)
	if status != Internal || !savedDisagreement.MatchString(text) {
		t.Errorf("%s: status %d:\n%s", command, status, text)
	}
}

func TestDisagreementOnShrunkRunMovesHistoryIntoStore(t *testing.T) {
	t.Chdir(t.TempDir())
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	// The first history really fails. A shorter one is linearizable, but a broken checker fails it too.
	l, first := linearizableLab("1", false), 0
	g, broken := l.Guarantees(nodes.Topology{})[0], linearizableLab("0", true).Guarantees(nodes.Topology{})[0].Checker
	correct := g.Checker
	g.Checker = checker.Func(func(h *history.History) history.Result {
		if first = cmp.Or(first, len(h.Ops)); len(h.Ops) < first {
			return broken.Check(h).As("phantom") // shrinking keeps the kind of anomaly
		}
		return correct.Check(h)
	})
	l.Guarantees = func(nodes.Topology) []labs.Guarantee { return []labs.Guarantee{g} }
	runShort(t, l, "run")
	status, text := runShort(t, l, "shrink")
	found := savedDisagreement.FindStringSubmatch(text)
	if status != Internal || found == nil || !strings.HasPrefix(found[1], defaultStore) {
		t.Fatalf("status %d:\n%s", status, text)
	}
	if left, _ := filepath.Glob(filepath.Join(temporary, "lab-disagreement-*")); len(left) > 0 {
		t.Errorf("the temporary copy remains: %v", left)
	}
}

const writtenAndRead = `{:process 0, :type :invoke, :f :write, :value 1}
{:process 0, :type :ok, :f :write, :value 1}
{:process 1, :type :invoke, :f :read, :value nil}
{:process 1, :type :ok, :f :read, :value 1}
`

func TestCheckOfHistoryFileReportsWhatPorcupineConfirmed(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("h.edn", []byte(writtenAndRead), 0o666); err != nil {
		t.Fatal(err)
	}
	for format, want := range map[string]string{
		"text": "Porcupine confirmed 1 of 1 linearizable object", "json": `"porcupine":{"objects":1,"confirmed":1}`,
	} {
		if _, out, err := lab(t, "check", "--model", "register", "--format", format, "h.edn"); !strings.Contains(out, want) {
			t.Errorf("%s%s", out, err)
		}
	}
	unwritten := strings.TrimSuffix(writtenAndRead, "1}\n") + "2}\n"
	if err := os.WriteFile("h.edn", []byte(unwritten), 0o666); err != nil {
		t.Fatal(err)
	}
	if _, out, err := lab(t, "check", "--model", "register", "h.edn"); !strings.Contains(out, "confirmed 1 of 1 counterexample\n") {
		t.Errorf("%s%s", out, err)
	}
}

func TestDisputedHistoryFromPipeIsSaved(t *testing.T) {
	st, in := store.Store{Dir: t.TempDir()}, newHistoryInput("-", io.MultiReader(strings.NewReader(writtenAndRead)))
	if _, err := io.Copy(io.Discard, in); err != nil {
		t.Fatal(err)
	}
	err := disputedHistory(st, "-", "the checkers disagree", []*historyInput{in})
	files, _ := filepath.Glob(filepath.Join(st.Dir, "*", "history-1"))
	if exitStatus(err) != Internal || len(files) != 1 || contents(t, files[0]) != writtenAndRead {
		t.Errorf("%v; saved %v", err, files)
	}
}

// A test that calls labs.Do saves a disputed run in this way.
func TestRunWithoutNameOfRuntimeIsCheckedAndReplayed(t *testing.T) {
	t.Chdir(t.TempDir())
	l := linearizableLab("0", false)
	start := func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) }
	run, err := labs.Do(t.Context(), l, labs.Options{Seed: 1, Time: time.Second, Nemesis: []string{"none"}, Start: start})
	if err != nil {
		t.Fatal(err)
	}
	dir, err := run.Save("run", labs.Origin{}, l.System, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"check", "replay"} {
		if status, text := runShort(t, l, command, dir); status != Held || !strings.Contains(text, "same") {
			t.Errorf("%s: status %d:\n%s", command, status, text)
		}
	}
}
