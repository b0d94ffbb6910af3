//go:build linux && (amd64 || arm64)

package examples_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// An entry is a regression file of an example, and one row of docs/reference/track-record.md.
type entry struct {
	path      string // relative to this package
	simulated bool
	open      bool           // the newest release has the bug, so lab regress exits with status 0
	symptom   *regexp.Regexp // of the reason, from the comment "# symptom:"
	control   string         // the value of --set with which the file holds, from "# control:"; "" if there is no fix
}

func entries(t *testing.T) (all []entry) {
	t.Helper()
	paths, _ := filepath.Glob("*/regress/*.yaml")
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		field := func(name string) string {
			if match := regexp.MustCompile(`(?m)^` + name + `: (.*)$`).FindSubmatch(text); match != nil {
				return strings.TrimSpace(string(match[1]))
			}
			return ""
		}
		symptom, err := regexp.Compile(field("# symptom"))
		if err != nil || symptom.MatchString("") {
			t.Fatalf("%s needs a comment with the symptom, as a regular expression: %v", path, err)
		}
		all = append(all, entry{
			path: path, simulated: regexp.MustCompile(`\bon: sim\b`).Match(text), open: field("open") != "",
			symptom: symptom, control: field("# control"),
		})
	}
	return all
}

// regress runs an entry in its own folder, checks the exit status, and returns what became of it and why.
func (e entry) regress(t *testing.T, status int, args ...string) (became, reason string) {
	t.Helper()
	p := newFolder(t)
	path, err := filepath.Abs(e.path)
	p.must(err)
	p.lab(status, append([]string{"regress", path, "--format", "json=regress.json"}, args...)...)
	var result struct {
		Regressions []struct{ Became, Reason string }
	}
	p.must(json.Unmarshal([]byte(p.read("regress.json")), &result))
	return result.Regressions[0].Became, result.Regressions[0].Reason
}

// TestTrackRecord checks that each simulated entry still shows its bug, and that its control does not.
func TestTrackRecord(t *testing.T) {
	if os.Getenv("LAB_TRACK_RECORD") == "" {
		t.Skip("LAB_TRACK_RECORD is not set: make track-record")
	}
	for _, e := range entries(t) {
		if !e.simulated {
			continue
		}
		t.Run(strings.TrimSuffix(strings.Replace(e.path, "/regress/", "/", 1), ".yaml"), func(t *testing.T) {
			status := failed
			if e.open {
				status = passed
			}
			if became, reason := e.regress(t, status); !strings.HasPrefix(became, "breaks") || !e.symptom.MatchString(reason) {
				t.Errorf("the file %s, with the reason %q; want a violation that matches %q", became, reason, e.symptom)
			}
			if e.control == "" {
				return
			}
			if became, reason := e.regress(t, passed, "--set", e.control); !strings.HasPrefix(became, "holds") {
				t.Errorf("with %s, the file %s: %s", e.control, became, reason)
			}
		})
	}
}

func TestThePageOfTheTrackRecordLinksEveryEntry(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/track-record.md")
	if err != nil {
		t.Fatal(err)
	}
	all := entries(t)
	for _, e := range all {
		if !strings.Contains(string(page), "(../../labs/examples/"+filepath.ToSlash(e.path)+")") {
			t.Errorf("docs/reference/track-record.md has no link to %s", e.path)
		}
	}
	if links := regexp.MustCompile(`(?m)^\|.*\]\(\.\./\.\./labs/examples/[^/]+/regress/`).FindAll(page, -1); len(links) != len(all) {
		t.Errorf("docs/reference/track-record.md has %d rows for %d regression files", len(links), len(all))
	}
}
