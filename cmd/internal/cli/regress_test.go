package cli

import (
	"encoding/xml"
	"os"
	"regexp"
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/cmd/internal/junit"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

func TestFailedRunIsSavedAsShortRegressionAndRerun(t *testing.T) {
	t.Chdir(t.TempDir())
	if status, out, err := lab(t, "run", "register", "--nemesis", "power-loss:all,kill,slow,partition", "--bug", "ack-before-sync"); status != Failed {
		t.Fatalf("%d: %s%s", status, out, err)
	}
	if status, out, err := lab(t, "shrink", "--save", "regress/lost-ack"); status != Failed || !strings.Contains(out, "saved: regress/lost-ack.yaml") {
		t.Fatalf("%d: %s%s", status, out, err)
	}
	file := contents(t, "regress/lost-ack.yaml")
	if n := strings.Count(file, "\n"); n > 14 || !strings.Contains(file, "promise: R") || !strings.Contains(file, "# operation ") || !strings.Contains(file, "kind: power-loss") || strings.Contains(file, "kind: slow") {
		t.Errorf("%d lines:\n%s", n, file)
	}
	if start := regexp.MustCompile(`# fault from ([\d.]+ s) to .*: power-loss`).FindStringSubmatch(file); start == nil ||
		!strings.Contains(file, " is "+start[1]+" in the run") {
		t.Errorf("the comment does not have the fault on the clock of the operations:\n%s", file)
	}
	if status, _, err := lab(t, "shrink", "--save", "regress/lost-ack"); status != Usage || !strings.Contains(err, "the file already exists") {
		t.Errorf("saved over another: %d: %s", status, err)
	}

	change := func(from, to string) {
		t.Helper()
		text := contents(t, "regress/lost-ack.yaml")
		if !strings.Contains(text, from) {
			t.Fatalf("no %q in\n%s", from, text)
		}
		if err := os.WriteFile("regress/lost-ack.yaml", []byte(strings.Replace(text, from, to, 1)), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	try := func(status int, said string, args ...string) string {
		t.Helper()
		got, out, err := lab(t, append([]string{"regress", "regress"}, args...)...)
		if got != status || !strings.Contains(out, said) {
			t.Errorf("%v: status %d, not %d, or no %q:\n%s%s", args, got, status, said, out, err)
		}
		return out
	}
	out := try(Failed, "failed with seed ")
	if n := strings.Count(out, "\n"); n > 16 || !strings.Contains(out, "operation ") || !strings.Contains(out, "run folder: store/register/") {
		t.Errorf("%d lines:\n%s", n, out)
	}
	try(Held, "1 pass", "--bug", "none")
	change(", bug: ack-before-sync", "") // as on the build that mends it
	try(Held, "1 pass", "--note")
	if text := contents(t, "regress/lost-ack.yaml"); !strings.Contains(text, "\nholds: 20") {
		t.Errorf("it does not say since when it holds:\n%s", text)
	}
	try(Failed, "fail (new)", "--bug", "ack-before-sync")
	change("\nholds: ", "\nopen: nobody knows why\nholds: ")
	try(Held, "fail (known)", "--bug", "ack-before-sync")
	try(Held, "pass (was open)")
	change("promise: R", "promise: Q")
	try(Unknown, "guarantee or check Q1")
	try(skipCommit, "1 unknown", "--bisect")
	change("promise: Q", "promise: R")
	change("kind: power-loss", "kind: power")
	if status, _, err := lab(t, "regress", "regress"); status != Usage || !strings.Contains(err, "regress/lost-ack.yaml") {
		t.Errorf("a fault that does not exist: %d, %s", status, err)
	}
}

func TestErrorDoesNotHideEarlierFailureOfRegression(t *testing.T) {
	t.Chdir(t.TempDir())
	l := register.Lab()
	l.Guarantees = func(nodes.Topology) []labs.Guarantee {
		fails := func(*history.History) history.Result { return history.Refuted(nil, "a write was lost") }
		return []labs.Guarantee{{ID: "S1", Name: "keeps", Checker: checker.Func(fails)}}
	}
	l.Gaps.Untested = func(run *labs.Run) string {
		if run.Options.Seed == 2 {
			panic("out of cheese")
		}
		return ""
	}
	for name, seeds := range map[string]string{
		"first.yaml": "seed: 1, seeds: 1", "second.yaml": "seed: 2, seeds: 1", "both.yaml": "seed: 1, seeds: 2",
	} {
		text := "format: 1\nlab: register\npromise: S1\nrun: {nemesis: none, time: 1s, " + seeds + "}\n"
		if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	for _, command := range []string{"regress both.yaml", "regress first.yaml second.yaml"} {
		status, out, err := labOf(t, t.Context(), l, terminal.Screen{Width: 80}, strings.Fields(command)...)
		hasBoth := strings.Contains(out, "failed with seed 1") && strings.Contains(err, "out of cheese")
		if status != Internal || !hasBoth {
			t.Errorf("%s: status %d:\n%s%s", command, status, out, err)
		}
	}
}

// The settings of a server are read from a regression, and appear in the command that repeats the run.
func TestRegressionKeepsServerSettings(t *testing.T) {
	l := register.Lab()
	l.System.Server = &nodes.Server{Settings: []nodes.Setting{{Name: "sync", Values: []string{"always", "never"}}}}
	a := &app{labs: []labs.Lab{l}, name: "lab"}
	r, err := regression.Parse("x.yaml", []byte("format: 1\nlab: register\nrun: {on: docker, set: sync=never}\n"))
	if err != nil {
		t.Fatal(err)
	}
	_, o, _, err := (&regressionRun{File: r}).options(a, "x.yaml", nil)
	if err != nil || o.Settings.Map()["sync"] != "never" {
		t.Fatalf("%v: %v", o.Settings, err)
	}
	if again := a.commandOfSaved(&labs.Run{Lab: l.Name, Options: o}, "store"); !strings.Contains(again, " --set sync=never") {
		t.Errorf("%s", again)
	}
}

func TestInvalidRegressionFileIsReportedWithLine(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, test := range []struct{ text, err string }{
		{"", "the file is empty"},
		{"format: 2\nlab: register\n", "format is 2"},
		{"format: 1\n", "the field lab is missing"},
		{"format: 1\nlab: registre\n", "did you mean register?"},
		{"format: 1\nlab: register\nlap: 1\n", "line 3: lap is not a field"},
		{"format: 1\nlab: register\nrun: {sead: 1}\n", "did you mean seed?"},
		{"format: 1\nlab: register\nrun: {store: /tmp}\n", `unknown flag "store"`},
		{"format: 1\nlab: register\nrun: {time: x}\n", "time: expected a duration"},
		{"format: 1\nlab: register\nrun: [seed]\n", "run must be a mapping"},
		{"format: 1\nlab: register\nfaults:\n  - {kind: kill, at: soon}\n", "line 4: \"soon\": expected a duration"},
		{"format: 1\nlab: register\nrun: {nemesis: kill}\nfaults: []\n", "faults cannot be combined with the flags"},
		{"format: 1\nlab: register\n---\nformat: 1\n", "a second YAML document"},
		{"format: 1\nlab: register\nargs: [“a”]\n", `x.yaml:3: "“a”" has typographic quotes`},
		{"format: \"1\"\n", "line 1: the value 1 has the wrong type: write it without quotes"},
		{"\tformat", "x.yaml:1: the line is indented with a tab"},
	} {
		if err := os.WriteFile("x.yaml", []byte(test.text), 0o666); err != nil {
			t.Fatal(err)
		}
		if status, _, err := lab(t, "regress", "x.yaml"); status != Usage || !strings.Contains(err, test.err) {
			t.Errorf("%q: status %d, and no %q in %s", test.text, status, test.err, err)
		}
	}
}

func TestTimedSearchResumesAfterCoveredSeeds(t *testing.T) {
	t.Chdir(t.TempDir())
	args := []string{"run", "register", "--nemesis", "kill", "--time", "5s", "--for", "1s"}
	status, out, err := lab(t, args...)
	first := regexp.MustCompile(`register, (seed 1|seeds 1 to \d+),`).FindStringSubmatch(out)
	if status != Held || first == nil || !strings.Contains(out, "covered: ") {
		t.Fatalf("%d: %s%s", status, out, err)
	}
	next := regexp.MustCompile(`"next": (\d+)`).FindStringSubmatch(contents(t, "store/register/covered.json"))
	if _, out, err = lab(t, args...); next == nil || !regexp.MustCompile(`register, seeds? `+next[1]+`\b`).MatchString(out) {
		t.Errorf("after %s:\n%s%s", first[1], out, err)
	}
	if err := os.WriteFile("store/register/covered.json", []byte("{"), 0o666); err != nil {
		t.Fatal(err)
	}
	if status, _, err := lab(t, args...); status != Usage || !strings.Contains(err, "covered.json") {
		t.Errorf("what is covered cannot be read: %d, %s", status, err)
	}
	if _, out, _ = lab(t, "run", "register", "--nemesis", "none", "--time", "5s", "--seed", "00000ffa9c1e77"); !strings.Contains(out, "register, seed 255,") {
		t.Errorf("of a commit:\n%s", out)
	}
}

func TestGitHubFormatHasOneAnnotationPerGuarantee(t *testing.T) {
	t.Chdir(t.TempDir())
	status, out, err := lab(t, "run", "register", "--nemesis", "power-loss:all", "--bug", "ack-before-sync", "--seeds", "6", "--time", "20s", "--keep", "first",
		"--format", "github", "--format", "junit=lab.xml", "--format", "markdown=lab.md")
	lines := strings.Split(strings.TrimSpace(out), "\n")
	titles := map[string]bool{}
	for _, l := range lines {
		if title, _, ok := strings.Cut(strings.TrimPrefix(l, "::error title="), "::"); ok && strings.HasPrefix(l, "::error") {
			_, promise, _ := strings.Cut(title, "%3A")
			if titles[promise] {
				t.Errorf("twice: %s", promise)
			}
			titles[promise] = true
		}
	}
	if status != Failed || len(titles) == 0 || !strings.Contains(out, " more seed") {
		t.Errorf("%d: %s%s", status, out, err)
	}
	var s junit.Suite
	if err := xml.Unmarshal([]byte(contents(t, "lab.xml")), &s); err != nil || s.Time == "" || s.Cases[0].Time == "" {
		t.Errorf("%v: %+v", err, s)
	}
	if s.Errors > 0 || strings.Contains(out, "all seeds") {
		t.Errorf("the failed set is also reported as unknown, with %d JUnit errors:\n%s", s.Errors, out)
	}
	for _, c := range s.Cases {
		if c.Failure != nil && !strings.HasPrefix(c.Failure.Text, c.Failure.Message) {
			t.Errorf("the text lacks the reason: %+v", c.Failure)
		}
	}
	if page := contents(t, "lab.md"); !strings.HasPrefix(page, "### register, seeds 1 to 6: fail\n") || !strings.Contains(page, "    ./lab run register") {
		t.Errorf("the page:\n%s", page)
	}
	folders, _ := os.ReadDir("store/register")
	if len(folders) > 1+len(titles) { // that of the set, and one for each promise at most
		t.Errorf("%d folders for %d promises", len(folders), len(titles))
	}
}
