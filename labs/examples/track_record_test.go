//go:build linux && (amd64 || arm64)

package examples_test

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"faultlab/internal/rotation"
)

// An entry is a regression file of an example, and one row of docs/reference/track-record.md.
type entry struct {
	path      string // relative to this package
	simulated bool
	standIn   bool           // the simulated run needs the example's stand-in image, from the comment "# needs:"
	open      bool           // the newest release has the bug, so lab regress exits with status 0
	symptom   *regexp.Regexp // of the reason, from the comment "# symptom:"
	control   string         // the value of --set with which the file holds, from "# control:"; "" if there is no fix

	// freshControl replaces control on fresh seeds, if that release has another bug. It is from the comment
	// "# control for fresh seeds:".
	freshControl string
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
			symptom: symptom, control: field("# control"), freshControl: field("# control for fresh seeds"),
			standIn: field("# needs") != "",
		})
	}
	return all
}

// name returns the entry's example and the name of its file, as in etcd-releases/watch-goes-back.
func (e entry) name() string {
	return strings.TrimSuffix(strings.Replace(e.path, "/regress/", "/", 1), ".yaml")
}

// withSeeds returns a copy of the entry with n other seeds. The copy uses the example's own compose files, so lab
// reuses the binaries that it has built for them.
func (e entry) withSeeds(t *testing.T, first uint64, n int) entry {
	t.Helper()
	t.Logf("%s with seed: %d, seeds: %d", e.path, first, n)
	p := newFolder(t)
	text, err := os.ReadFile(e.path)
	p.must(err)
	var file struct {
		Compose []string
		Run     map[string]any
		Others  map[string]any `yaml:",inline"`
	}
	p.must(yaml.Unmarshal(text, &file))
	file.Run["seed"], file.Run["seeds"] = first, n
	for i, path := range file.Compose {
		file.Compose[i], err = filepath.Abs(filepath.Join(filepath.Dir(e.path), path))
		p.must(err)
	}
	text, err = yaml.Marshal(file)
	p.must(err)
	p.write(filepath.Base(e.path), string(text))
	e.path = filepath.Join(p.dir, filepath.Base(e.path))
	return e
}

// An outcome is the result of lab regress for one file.
type outcome struct {
	Became, Reason string
	Seed           uint64 // that failed
	status         int
}

// regress runs an entry in its own folder.
func (e entry) regress(t *testing.T, args ...string) outcome {
	t.Helper()
	p := newFolder(t)
	path, err := filepath.Abs(e.path)
	p.must(err)
	lab := p.start(append([]string{"regress", path, "--format", "json=regress.json"}, args...)...)
	status := lab.expectOneOf(passed, failed, unknown)
	var result struct{ Regressions []outcome }
	p.must(json.Unmarshal([]byte(p.read("regress.json")), &result))
	result.Regressions[0].status = status
	return result.Regressions[0]
}

// isShownBy reports whether an outcome has the entry's bug.
func (e entry) isShownBy(o outcome) bool {
	status := failed
	if e.open {
		status = passed
	}
	return o.status == status && strings.HasPrefix(o.Became, "breaks") && e.symptom.MatchString(o.Reason)
}

func (e entry) expectBug(t *testing.T) {
	var last outcome
	repeat := func(run string) bool {
		seed, err := strconv.ParseUint(run, 10, 64)
		return err == nil && e.isShownBy(e.withSeeds(t, seed, 1).regress(t))
	}
	search := func() (string, bool) {
		last = e.regress(t)
		return strconv.FormatUint(last.Seed, 10), e.isShownBy(last)
	}
	if !convict(t, "track-record/"+e.name(), repeat, search) {
		t.Errorf("lab regress %s: %+v; want a violation that matches %q", e.path, last, e.symptom)
	}
}

// expectControlToHold runs the file's own seeds with the fix, or fresh seeds in a rotation.
func (e entry) expectControlToHold(t *testing.T) {
	const seeds = 3
	control := rotation.Size(e.control, cmp.Or(e.freshControl, e.control))
	var last outcome
	for _, first := range freshSeeds(seeds) {
		file := e
		if !rotation.Full() {
			file = e.withSeeds(t, first, seeds)
		}
		last = file.regress(t, "--set", control)
		if last.Became != "tests nothing" {
			break
		}
	}
	if last.status != passed || !strings.HasPrefix(last.Became, "holds") {
		t.Errorf("lab regress %s --set %s: %+v", e.path, control, last)
	}
}

// TestTrackRecord checks that each simulated entry still shows its bug, and that its control does not.
func TestTrackRecord(t *testing.T) {
	if os.Getenv("LAB_TRACK_RECORD") == "" {
		t.Skip("LAB_TRACK_RECORD is not set: make track-record")
	}
	const controlTurns = 4
	controls := 0
	for _, e := range entries(t) {
		if !e.simulated || e.standIn {
			continue
		}
		if e.control != "" {
			controls++
		}
		t.Run(e.name(), func(t *testing.T) {
			t.Run("bug", e.expectBug)
			if e.control != "" {
				t.Run("control", func(t *testing.T) {
					rotation.SkipUnlessDue(t, controls, controlTurns)
					e.expectControlToHold(t)
				})
			}
		})
	}
}

// TestComposeTheTrackRecordOfSimulatedImages is like TestTrackRecord, for the entries whose images Docker must build.
func TestComposeTheTrackRecordOfSimulatedImages(t *testing.T) {
	skipIfBrief(t)
	for _, e := range entries(t) {
		if !e.standIn {
			continue
		}
		t.Run(e.name(), func(t *testing.T) {
			example, _, _ := strings.Cut(e.name(), "/")
			skipWithoutPackagesOf(t, example)
			newExample(t, example)
			e.expectBug(t)
			if e.control != "" {
				e.expectControlToHold(t)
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
