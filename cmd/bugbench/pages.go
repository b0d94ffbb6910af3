package main

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// This file generates the figures of the manual from the records.

// Paths in the repository.
const (
	trackRecordPage = "docs/reference/track-record.md"
	benchmarkPage   = "docs/develop/bug-benchmark.md"
	readmePage      = "README.md"
)

var lastThreeCells = regexp.MustCompile(`(\|[^|]*){3}\|\n`)

// outdatedPages returns the new text of each page whose figures differ from the record, by its path in the repository.
func (s suite) outdatedPages(root string) (map[string]string, error) {
	rep, err := s.readRecord(root)
	if err != nil {
		return nil, err
	}
	if err := rep.discountFalseHits(); err != nil {
		return nil, fmt.Errorf("read %s: %w", s.record, err)
	}
	block := regexp.MustCompile(`(?s)(<!-- measured ` + s.name + ` -->\n).*?(<!-- /measured -->)`)
	pages := map[string]string{}
	for _, path := range s.pages {
		old, err := os.ReadFile(filepath.Join(root, path))
		if err != nil {
			return nil, err
		}
		if !block.Match(old) {
			return nil, fmt.Errorf("%s lacks the lines <!-- measured %s --> and <!-- /measured -->", path, s.name)
		}
		summary := rep.describe()
		if path == readmePage {
			summary = rep.headline()
		}
		if text := block.ReplaceAllString(rep.fillIn(string(old)), "${1}\n"+summary+"\n${2}"); text != string(old) {
			pages[path] = text
		}
	}
	return pages, nil
}

func (s suite) writePages(root string) error {
	pages, err := s.outdatedPages(root)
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

// discountFalseHits moves the false hits of each result from its hits to its other failures.
func (rep *report) discountFalseHits() error {
	for i := range rep.Results {
		r := &rep.Results[i]
		if len(r.FalseHits) > r.Hits {
			return fmt.Errorf("%s has more false hits than hits", r.Name)
		}
		r.Hits -= len(r.FalseHits)
		r.Other += len(r.FalseHits)
	}
	return nil
}

// fillIn replaces the last three cells of each row that links to a regression file.
func (rep *report) fillIn(page string) string {
	var text strings.Builder
	for line := range strings.Lines(page) {
		if name, _ := linkedEntry(line); name != "" {
			cells := "| not measured | | |\n"
			if r := rep.find(name); r != nil {
				cells = fmt.Sprintf("| %d/%d | %d | %s |\n", r.Hits, r.Runs, r.Other, r.perHit())
			}
			line = lastThreeCells.ReplaceAllLiteralString(line, cells)
		}
		text.WriteString(line)
	}
	return text.String()
}

const noRecord = "The benchmark has no recorded run.\n"

// total returns the counts of all groups together, and their largest budget.
func (rep *report) total() (total summary) {
	for _, s := range rep.summaries() {
		total.Bugs += s.Bugs
		total.Found += s.Found
		total.Runs += s.Runs
		total.Other += s.Other
		total.Budget = max(total.Budget, s.Budget)
	}
	return total
}

// headline returns one sentence with the number of bugs that were found.
func (rep *report) headline() string {
	if len(rep.Results) == 0 {
		return noRecord
	}
	total := rep.total()
	return fmt.Sprintf("With random faults and %g seconds of CPU time per bug, lab finds %d of %d known bugs in these systems.\n",
		total.Budget, total.Found, total.Bugs)
}

// describe returns the commit, the budget and the counts of each group of a record.
func (rep *report) describe() string {
	if len(rep.Results) == 0 {
		return noRecord
	}
	plainNames := map[string]string{
		mistakes: "planted bugs", setAside: "held-out bugs", knownMisses: "bugs to which the search is tuned",
	}
	total := rep.total()
	var text strings.Builder
	fmt.Fprintf(&text, "With %g CPU-seconds for each bug, the search of commit %s finds:\n\n", total.Budget, rep.Commit)
	for _, s := range rep.summaries() {
		fmt.Fprintf(&text, "- %d of %d %s\n", s.Found, s.Bugs, cmp.Or(plainNames[s.Group], s.Group))
	}
	fmt.Fprintf(&text, "\nOf its %d runs, %d failed without showing the bug that was searched for.\n", total.Runs, total.Other)
	return text.String()
}
