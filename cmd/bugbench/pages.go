package main

import (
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
	benchmarksPage  = "docs/reference/benchmarks.md"
	readmePage      = "README.md"
)

var lastThreeCells = regexp.MustCompile(`(\|[^|]*){3}\|\n`)

// outdatedPages returns the new text of each page whose figures differ from the record, by its path in the repository.
func (s suite) outdatedPages(root string) (map[string]string, error) {
	rep, err := s.readRecord(root)
	if err != nil {
		return nil, err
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

// describe returns a paragraph with the commit, the budget and the totals of a record.
func (rep *report) describe() string {
	if len(rep.Results) == 0 {
		return "The benchmark has no recorded run.\n"
	}
	var found []string
	var total summary
	for _, s := range rep.summaries() {
		found = append(found, fmt.Sprintf("%d of %d %s", s.Found, s.Bugs, s.Group))
		total.Budget = max(total.Budget, s.Budget)
		total.Other += s.Other
	}
	return fmt.Sprintf("Within %g CPU-seconds per bug, commit %s found\n%s.\nOther failures: %d.\n",
		total.Budget, rep.Commit, strings.Join(found, ", "), total.Other)
}
