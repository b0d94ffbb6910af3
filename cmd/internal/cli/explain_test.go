package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

const lostAck = "run register --nemesis power-loss:all --bug ack-before-sync --time 20s"

// explainTyped types a command line, checks its exit status, and returns all of its output.
func explainTyped(t *testing.T, want int, line string) string {
	t.Helper()
	status, out, err := lab(t, strings.Fields(line)...)
	if status != want {
		t.Fatalf("%s: status %d, want %d\n%s%s", line, status, want, out, err)
	}
	return out + err
}

// explanation has the fields of lab explain --json that the tests read.
type explanation struct {
	Folder, Page  string
	Violation     *struct{ ID, Name string }
	Steps, Faults []any
	Bug, Contrast any
}

func explainedAsJSON(t *testing.T, want int, flags string) (j explanation) {
	t.Helper()
	if err := json.Unmarshal([]byte(explainTyped(t, want, "explain --json --budget 0.1 "+flags)), &j); err != nil {
		t.Fatal(err)
	}
	return j
}

func fileText(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func lastRun(t *testing.T) string {
	t.Helper()
	dir, err := store.Store{Dir: defaultStore}.Find(nil)
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestExplainFailedRun(t *testing.T) {
	t.Chdir(t.TempDir())
	explainTyped(t, Failed, lostAck+" --seeds 2")
	original := lastRun(t)
	sets, _ := filepath.Glob("store/register/*-1-to-2")

	report := fileText(t, original, "report.html")
	wantAll(t, report, "lab explain FOLDER")
	if strings.Contains(report, filepath.Base(original)) {
		t.Error("the report names its folder, so two runs of one seed give different reports")
	}

	j := explainedAsJSON(t, Failed, sets[0])
	if j.Folder == original || j.Folder != lastRun(t) {
		t.Errorf("the shrunk run is in %s, and the last run is %s", j.Folder, lastRun(t))
	}
	if j.Violation == nil || len(j.Steps) == 0 || len(j.Faults) == 0 || j.Bug == nil || j.Contrast == nil {
		t.Fatalf("the explanation lacks a part: %+v", j)
	}
	wantAll(t, fileText(t, j.Page), `id="picture"`, `id="diagram"`, `id="known-bug"`)
	wantAll(t, fileText(t, original, "explain.html"), `id="diagram"`, `href="../`+filepath.Base(j.Folder)+`/explain.html"`)
	if strings.Contains(fileText(t, j.Page), `id="incomplete"`) {
		t.Error("the last page is marked as incomplete")
	}
	toShrunk := `href="../` + filepath.Base(j.Folder) + `/explain.html">See why it failed`
	wantAll(t, fileText(t, original, "report.html"), toShrunk)
	explainTyped(t, Held, "report "+original)
	wantAll(t, fileText(t, original, "report.html"), toShrunk)
	explainTyped(t, Held, "report")
	wantAll(t, fileText(t, j.Folder, "report.html"), `href="explain.html"`, `<img src="data:image/svg`)

	check := strings.ToLower(j.Violation.ID)
	out := explainTyped(t, Failed, "explain --no-shrink --no-certainty --budget 0.1 --check "+check+" "+original)
	wantAll(t, out, j.Violation.ID+" "+j.Violation.Name+" was violated.", "Known bug ack-before-sync", "next: ./lab inspect ",
		"page: "+filepath.Join(original, "explain.html"))
	if first, _, found := strings.Cut(out, "first page: "); !found || !strings.Contains(first, "\nKey steps") {
		t.Errorf("the terminal gets no first story:\n%s", out)
	}
	piped := terminal.Screen{Width: 80, Piped: true}
	_, out, _ = labOf(t, t.Context(), register.Lab(), piped, "explain", "--no-shrink", "--budget", "0.1", original)
	for _, once := range []string{"was violated.", "  seen: ", "\nKey steps", "page: "} {
		if n := strings.Count(out, once); n != 1 {
			t.Errorf("%q occurs %d times in:\n%s", once, n, out)
		}
	}
	if n := strings.Count(out, "\n"); n > 40 || strings.Contains(out, "Certainty") {
		t.Errorf("%d lines:\n%s", n, out)
	}
	for line := range strings.Lines(out) {
		if _, question, found := strings.Cut(strings.TrimSpace(line), "lab inspect "); found {
			if answer := explainTyped(t, Held, "inspect "+question); strings.HasPrefix(answer, "No ") {
				t.Errorf("%s: %s", question, answer)
			}
		}
	}
	wantAll(t, explainTyped(t, Failed, "explain --no-shrink --certainty --budget 0.1 "+original), "Certainty: ")
	wantAll(t, explainTyped(t, Failed, "explain --verbose --no-shrink --budget 0.1 "+original),
		"First effect of the bug", ": in register.")
	if out := explainTyped(t, Failed, "explain --quiet --no-shrink --budget 0.01 "+original); strings.Count(out, "\n") != 1 {
		t.Errorf("--quiet printed:\n%s", out)
	}

	wantAll(t, explainTyped(t, Usage, "explain --check Z9"), "no such guarantee or check", j.Violation.ID)
	wantAll(t, explainTyped(t, Usage, "explain --budget 0"), "must be above 0")
	wantAll(t, explainTyped(t, Usage, "explain store"), "not a run folder")

	// Without the bug, the same run passes.
	path := filepath.Join(original, "run.json")
	fixed := strings.Replace(fileText(t, path), `"ack-before-sync"`, `""`, 1)
	if err := os.WriteFile(path, []byte(fixed), 0o666); err != nil {
		t.Fatal(err)
	}
	wantAll(t, explainTyped(t, Held, "explain "+original), "does not occur")
}

func TestExplainPassedRun(t *testing.T) {
	t.Chdir(t.TempDir())
	explainTyped(t, Held, "run register --nemesis kill --time 5s --clients 3")
	j := explainedAsJSON(t, Held, "")
	if j.Folder != lastRun(t) || j.Violation != nil {
		t.Errorf("got %+v", j)
	}
	wantAll(t, fileText(t, j.Page), `id="diagram"`)
	wantAll(t, fileText(t, j.Folder, "report.html"), "Open the space-time diagram")

	// A folder in the place of the page makes the write fail, also for root.
	if err := errors.Join(os.Remove(j.Page), os.MkdirAll(filepath.Join(j.Page, "taken"), 0o777)); err != nil {
		t.Fatal(err)
	}
	wantAll(t, explainTyped(t, Usage, "explain"), "No violation was found", "cannot write the explanation")
}

// A cancelOnText cancels a context when the command prints a progress line with the text.
type cancelOnText struct {
	text   string
	cancel context.CancelFunc
}

func (c cancelOnText) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte(c.text)) {
		c.cancel()
	}
	return len(p), nil
}

func TestExplainIntoUnwritableFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	explainTyped(t, Failed, lostAck+" --seed 2")
	original := lastRun(t)
	// A folder in the place of the page makes the write fail, also for root.
	if err := os.MkdirAll(filepath.Join(original, "explain.html", "taken"), 0o777); err != nil {
		t.Fatal(err)
	}
	out := explainTyped(t, Failed, "explain --budget 0.1")
	if strings.Contains(out, "first page") || lastRun(t) == original {
		t.Errorf("the last run is %s after:\n%s", lastRun(t), out)
	}
	wantAll(t, out, "was violated", "page: "+filepath.Join(lastRun(t), "explain.html"))
	wantAll(t, explainTyped(t, Failed, "explain --no-shrink --budget 0.01 "+original), "need power-loss", "cannot write the explanation")
}

func TestExplainInterrupted(t *testing.T) {
	t.Chdir(t.TempDir())
	explainTyped(t, Failed, lostAck+" --seed 2")
	original := lastRun(t)
	interrupt := func(stage string) string {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var out bytes.Buffer
		a := &app{labs: []labs.Lab{register.Lab()}, name: "lab", out: &out, err: cancelOnText{stage, cancel}, progress: true}
		a.screen.Width = 80
		if status := a.run(ctx, []string{"explain"}); status != Failed || lastRun(t) != original {
			t.Fatalf("status %d, last run %s\n%s", status, lastRun(t), &out)
		}
		return out.String()
	}
	wantAll(t, interrupt("tracing"), "was violated", "interrupted")
	wantAll(t, fileText(t, original, "explain.html"), `id="incomplete"`, "</html>")
	out := interrupt("shrinking")
	wantAll(t, out, "Key steps", "first page: ", "interrupted")
	if strings.Contains(out, "an earlier explanation") {
		t.Errorf("the first page counts as that of an earlier explanation:\n%s", out)
	}
	first := fileText(t, original, "explain.html")
	wantAll(t, first, `id="incomplete"`, `id="diagram"`, `id="steps"`, "</html>")
	wantAll(t, interrupt("tracing"), "an earlier explanation")
	if fileText(t, original, "explain.html") != first {
		t.Error("a page without a story replaced the first page")
	}

	const earlier = "a complete page"
	if err := os.WriteFile(filepath.Join(original, "explain.html"), []byte(earlier), 0o666); err != nil {
		t.Fatal(err)
	}
	for _, stage := range []string{"tracing", "shrinking"} {
		wantAll(t, interrupt(stage), "an earlier explanation")
		if fileText(t, original, "explain.html") != earlier {
			t.Errorf("%s: an incomplete page replaced the earlier one", stage)
		}
	}
	inStore, _ := filepath.Glob("store/register/.unfinished*")
	inFolders, _ := filepath.Glob("store/register/*/*.unfinished*")
	if left := slices.Concat(inStore, inFolders); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}
