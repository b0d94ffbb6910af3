//go:build linux

package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "regenerate the figures of the pages from the record")

func TestPagesHaveTheRecordedFigures(t *testing.T) {
	for _, o := range []options{{}, {trackRecord: true}, {designs: true}} {
		s := o.suite()
		if *rewrite {
			must(t, s.writePages(root))
		}
		pages, err := s.outdatedPages(root)
		must(t, err)
		for path := range pages {
			t.Errorf("the figures of %s differ from %s: make docs regenerates them", path, s.record)
		}
	}
}

const recordedRow = "| [a bug](labs/examples/e/regress/bug.yaml) | 2/6 | 0 | "

func servers() suite { return options{trackRecord: true}.suite() }

// newRepository returns a folder with a track record of one simulated entry, and a script in place of lab.
func newRepository(t *testing.T, version, script string) (dir string) {
	const summary = "<!-- measured servers -->\nold\n<!-- /measured -->\n"
	t.Setenv("VERSION", version)
	dir = t.TempDir()
	for path, text := range map[string]string{
		"lab":      prelude + script,
		readmePage: summary + "| [a bug](labs/examples/e/regress/bug.yaml) | 9/9 | 9 | 9 |\n",
		trackRecordPage: summary + "## Old bugs\n" +
			"| [a bug](../../labs/examples/e/regress/bug.yaml) | | | |\n" +
			"| [on containers](../../labs/examples/e/regress/real.yaml) | 9/9 | 9 | 9 |\n",
		"labs/examples/e/regress/bug.yaml":  "# symptom: lost\nrun: {on: sim}\n",
		"labs/examples/e/regress/real.yaml": "run: {}\n",
	} {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, path)), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, path), []byte(text), 0o700))
	}
	return dir
}

func record(t *testing.T, dir string, args ...string) (status int) {
	args = append(args, "--root", dir, "--lab", filepath.Join(dir, "lab"), "--record", "--hits=2")
	status, _ = run(t.Context(), args, io.Discard)
	return status
}

func read(t *testing.T, dir, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, path))
	must(t, err)
	return string(text)
}

func TestRecordWritesTheFiguresOfBothPages(t *testing.T) {
	dir := newRepository(t, "lab 1.0.0, commit 0123456789ab, go1.26", "runs pass unknown fail; exit 1")
	if status := record(t, dir); status != 0 {
		t.Fatalf("exit status %d", status)
	}
	for path, parts := range map[string][]string{
		readmePage: {"lab finds 1 of 1 known bugs", recordedRow},
		trackRecordPage: {
			"commit 0123456789ab", "- 1 of 1 old bugs", "Of its 6 runs, 0 failed", "bug.yaml) | 2/6 |",
			"real.yaml) | not measured | | |",
		},
	} {
		for _, part := range parts {
			if page := read(t, dir, path); !strings.Contains(page, part) {
				t.Errorf("%q is missing from %s:\n%s", part, path, page)
			}
		}
	}
	edited := strings.Replace(read(t, dir, readmePage), "2/6", "3/6", 1)
	must(t, os.WriteFile(filepath.Join(dir, readmePage), []byte(edited), 0o600))
	if pages, err := servers().outdatedPages(dir); len(pages) != 1 || !strings.Contains(pages[readmePage], recordedRow) {
		t.Errorf("after an edit of the README, the outdated pages are %q: %v", pages, err)
	}
}

func TestPagesCountFalseHitsAsOtherFailures(t *testing.T) {
	dir := newRepository(t, "", "")
	for falseHits, want := range map[int]string{1: "finds 1 of 1", 2: "finds 0 of 1", 3: "more false hits than hits"} {
		r := result{Name: "e/bug", Budget: 10, CPU: 10, Hits: 2, Runs: 6, FalseHits: make([]string, falseHits)}
		must(t, (&report{Results: []result{r}}).save(filepath.Join(dir, servers().record)))
		pages, err := servers().outdatedPages(dir)
		if got := fmt.Sprint(pages[readmePage], err); !strings.Contains(got, want) {
			t.Errorf("with %d false hits, %q is missing from:\n%s", falseHits, want, got)
		}
		row := fmt.Sprintf("| %d/6 | %d |", r.Hits-falseHits, falseHits)
		if err == nil && !strings.Contains(pages[trackRecordPage], row) {
			t.Errorf("with %d false hits, %q is missing from:\n%s", falseHits, row, pages[trackRecordPage])
		}
	}
}

func TestRecordsAddUpUntilAGeneratorChanges(t *testing.T) {
	dir := newRepository(t, "", thirdRunHits)
	for _, step := range []struct{ changed, counts string }{
		{"a.go", "| 2/6 |"}, {"a_test.go", "| 4/12 |"}, {"b.go", "| 2/6 |"}, {"b.md", "| 4/12 |"},
	} {
		commit := exec.Command("sh", "-ec", `git init -q; mkdir -p nemesis; touch nemesis/$0; git add nemesis
			git -c user.name=a -c user.email=a@example.com commit -qm $0; git tag $0`, step.changed)
		commit.Dir = dir
		must(t, commit.Run())
		status := record(t, dir, "--commit", step.changed)
		page := read(t, dir, trackRecordPage)
		if status != 0 || !strings.Contains(page, step.counts) {
			t.Fatalf("%+v: exit status %d:\n%s", step, status, page)
		}
	}
}

func TestSavedResultsAreAddedAndCompared(t *testing.T) {
	save := func(commit string, seed uint64, hits int) string {
		path := filepath.Join(t.TempDir(), "results.json")
		rep := report{Commit: commit, Results: []result{{Name: "bug", Seeds: []uint64{seed}, CPU: 10, Hits: hits}}}
		must(t, rep.save(path))
		return path
	}
	old, first, second := save("old", 1, 2), save("new", 2, 3), save("new", 3, 5)
	for other, want := range map[string]string{second: "takes 0.50 (0.11–2.35)", first: "already counted", old: "differ"} {
		var out strings.Builder
		_, err := run(t.Context(), []string{"--root", root, "--compare", old, "--from", first, "--from", other}, &out)
		if got := fmt.Sprint(&out, err); !strings.Contains(got, want) {
			t.Errorf("%q is missing from:\n%s", want, got)
		}
	}
}

func TestRecordNeedsACommitAndACompleteMeasurement(t *testing.T) {
	for version, script := range map[string]string{
		"lab 1.0.0, commit 0123456789ab+changes, go1.26": "runs fail; exit 1",
		"lab 1.0.0, commit unknown, go1.26":              "runs fail; exit 1",
		"lab 1.0.0, commit 0123456789ab, go1.26":         "exit 254",
	} {
		dir := newRepository(t, version, script)
		if status := record(t, dir); status != failed || exists(filepath.Join(dir, servers().record)) {
			t.Errorf("%s, with the script %q: exit status %d, or a record was written", version, script, status)
		}
	}
}
