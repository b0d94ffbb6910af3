//go:build linux

package main

import (
	"flag"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "regenerate the figures of the pages from the record")

func TestPagesHaveTheRecordedFigures(t *testing.T) {
	if *rewrite {
		must(t, writePages(root))
	}
	pages, err := outdatedPages(root)
	must(t, err)
	for path := range pages {
		t.Errorf("the figures of %s differ from %s: make docs regenerates them", path, recordFile)
	}
}

const recordedRow = "| [a bug](labs/examples/e/regress/bug.yaml) | 2 / 6 | 1 s |\n"

// newRepository returns a folder with a track record of one simulated entry, and a script in place of lab.
func newRepository(t *testing.T, version, script string) (dir string) {
	const summary = "<!-- measured -->\nold\n<!-- /measured -->\n"
	dir = t.TempDir()
	for path, text := range map[string]string{
		"lab":      prelude + `[ "$args" = version ] && echo "` + version + `" && exit` + "\n" + script,
		readmePage: summary + "| [a bug](labs/examples/e/regress/bug.yaml) | 9 / 9 | 9 s |\n",
		trackRecordPage: summary + "## Old bugs\n" +
			"| [a bug](../../labs/examples/e/regress/bug.yaml) | | |\n" +
			"| [on containers](../../labs/examples/e/regress/real.yaml) | 9 / 9 | 9 s |\n",
		"labs/examples/e/regress/bug.yaml":  "# symptom: lost\nrun: {on: sim}\n",
		"labs/examples/e/regress/real.yaml": "run: {}\n",
	} {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, path)), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, path), []byte(text), 0o700))
	}
	return dir
}

func record(t *testing.T, dir string) (status int) {
	args := []string{"--root", dir, "--lab", filepath.Join(dir, "lab"), "--record", "--hits=2"}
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
		readmePage:      {"commit 0123456789ab", "1 of 1 old bugs", recordedRow},
		trackRecordPage: {"commit 0123456789ab", "bug.yaml) | 2 / 6 |", "real.yaml) | not measured | - |"},
	} {
		for _, part := range parts {
			if page := read(t, dir, path); !strings.Contains(page, part) {
				t.Errorf("%q is missing from %s:\n%s", part, path, page)
			}
		}
	}
	edited := strings.Replace(read(t, dir, readmePage), "2 / 6", "3 / 6", 1)
	must(t, os.WriteFile(filepath.Join(dir, readmePage), []byte(edited), 0o600))
	if pages, err := outdatedPages(dir); len(pages) != 1 || !strings.Contains(pages[readmePage], recordedRow) {
		t.Errorf("after an edit of the README, the outdated pages are %q: %v", pages, err)
	}
}

func TestRecordNeedsACommitAndACompleteMeasurement(t *testing.T) {
	for version, script := range map[string]string{
		"lab 1.0.0, commit 0123456789ab+changes, go1.26": "runs fail; exit 1",
		"lab 1.0.0, commit unknown, go1.26":              "runs fail; exit 1",
		"lab 1.0.0, commit 0123456789ab, go1.26":         "exit 254",
	} {
		dir := newRepository(t, version, script)
		if status := record(t, dir); status != failed || exists(filepath.Join(dir, recordFile)) {
			t.Errorf("%s, with the script %q: exit status %d, or a record was written", version, script, status)
		}
	}
}
