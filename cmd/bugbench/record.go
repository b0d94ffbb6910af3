package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// This file stores one measurement of the track record, and generates the figures of the manual from it.

// Paths in the repository.
const (
	recordFile      = "docs/reference/track-record.json"
	trackRecordPage = "docs/reference/track-record.md"
	readmePage      = "README.md"
)

var (
	cleanCommit  = regexp.MustCompile(`\bcommit ([0-9a-f]{7,}),`)
	summaryBlock = regexp.MustCompile(`(?s)(<!-- measured -->\n).*?(<!-- /measured -->)`)
	lastTwoCells = regexp.MustCompile(`(\|[^|]*){2}\|\n`)
)

// commit returns the commit from which lab was built. It is an error if the source had other changes.
func (l lab) commit(ctx context.Context) (string, error) {
	out, err := exec.CommandContext(ctx, l.path, "version").Output()
	if err != nil {
		return "", fmt.Errorf("lab version: %w", err)
	}
	match := cleanCommit.FindSubmatch(out)
	if match == nil {
		version := strings.TrimSpace(string(out))
		return "", fmt.Errorf("%q is not the build of a commit: commit your changes, and run make", version)
	}
	return string(match[1]), nil
}

// record writes the counts of a report to the repository, and regenerates the pages from them.
func (rep *report) record(root string) error {
	counts := report{Commit: rep.Commit, Nemesis: rep.Nemesis, Seed: rep.Seed, Budget: rep.Budget, Hits: rep.Hits}
	for _, r := range rep.Results {
		r.Args, r.Violated, r.Failures = nil, nil, nil
		counts.Results = append(counts.Results, r)
	}
	if err := counts.save(filepath.Join(root, recordFile)); err != nil {
		return err
	}
	return writePages(root)
}

func readRecord(root string) (*report, error) {
	text, err := os.ReadFile(filepath.Join(root, recordFile))
	if err != nil {
		return nil, err
	}
	rep := &report{}
	if err := json.Unmarshal(text, rep); err != nil {
		return nil, fmt.Errorf("read %s: %w", recordFile, err)
	}
	results := rep.Results
	rep.Results, rep.Summaries = nil, nil
	for _, r := range results {
		rep.add(r)
	}
	return rep, nil
}

// outdatedPages returns the new text of each page whose figures differ from the record, by its path in the repository.
func outdatedPages(root string) (map[string]string, error) {
	rep, err := readRecord(root)
	if err != nil {
		return nil, err
	}
	pages := map[string]string{}
	for _, path := range []string{trackRecordPage, readmePage} {
		old, err := os.ReadFile(filepath.Join(root, path))
		if err != nil {
			return nil, err
		}
		if !summaryBlock.Match(old) {
			return nil, fmt.Errorf("%s lacks the lines <!-- measured --> and <!-- /measured -->", path)
		}
		if text := rep.fillIn(string(old)); text != string(old) {
			pages[path] = text
		}
	}
	return pages, nil
}

func writePages(root string) error {
	pages, err := outdatedPages(root)
	if err != nil {
		return err
	}
	for path, text := range pages {
		if err := os.WriteFile(filepath.Join(root, path), []byte(text), 0o666); err != nil {
			return err
		}
	}
	return nil
}

// fillIn replaces the summary of a page, and the last two cells of each row that links to a regression file.
func (rep *report) fillIn(page string) string {
	var text strings.Builder
	for line := range strings.Lines(page) {
		if name, _ := linkedEntry(line); name != "" {
			line = lastTwoCells.ReplaceAllLiteralString(line, rep.cells(name))
		}
		text.WriteString(line)
	}
	return summaryBlock.ReplaceAllString(text.String(), "${1}\n"+rep.describe()+"\n${2}")
}

// cells returns the end of a bug's row: its hits and runs, and its CPU time per hit.
func (rep *report) cells(name string) string {
	for _, r := range rep.Results {
		switch {
		case r.Name != name:
		case r.Hits == 0:
			return fmt.Sprintf("| 0 / %d | over %.0f s |\n", r.Runs, r.CPU)
		default:
			return fmt.Sprintf("| %d / %d | %.0f s |\n", r.Hits, r.Runs, max(r.PerHit, 1))
		}
	}
	return "| not measured | - |\n"
}

// describe returns a paragraph with the commit, the limits and the totals of the measurement.
func (rep *report) describe() string {
	if len(rep.Results) == 0 {
		return "The benchmark has no recorded run.\n"
	}
	var found []string
	for _, s := range rep.Summaries {
		found = append(found, fmt.Sprintf("%d of %d %s", s.Found, s.Bugs, s.Group))
	}
	return fmt.Sprintf("The figures are from commit %s. Each search ended after %g CPU-seconds, or at hit number %d.\n"+
		"The searches found %s.\n", rep.Commit, rep.Budget, rep.Hits, strings.Join(found, ", "))
}
