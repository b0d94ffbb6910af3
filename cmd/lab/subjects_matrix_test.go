//go:build linux && (amd64 || arm64)

package main

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// This file reads and writes the matrix of subjects and commands at the end of subjectsPage.

const (
	subjectsPage = "docs/reference/subjects.md"
	pageWidth    = 120
	tableColumns = 4 // the commands of a table, which must fit into pageWidth
)

// The headings of the matrix's parts.
const (
	generalHeading = "### Commands for nearly every subject"
	tablesHeading  = "### Other commands"
	reasonsHeading = "### Reasons"
)

// The result of a command is works, or one of the two prefixes followed by a reason.
const (
	works         = "yes"
	refused       = "refused: "
	notApplicable = "not applicable: "
)

type cell struct{ subject, command string }

// A matrix has the result of each command on each kind of subject.
type matrix map[cell]string

// update stores a result, and returns an error if the cell had another one. An empty result is not stored.
func (m matrix) update(c cell, result string) error {
	documented := m[c]
	if result != "" {
		m[c] = result
	}
	if result != documented {
		return fmt.Errorf("%s: %q, but the manual says %q", c.command, result, documented)
	}
	return nil
}

// A column has the results that some commands share, in the order of subjectKinds.
type column struct{ commands, results []string }

// columns returns one column for all commands with the same results.
func (m matrix) columns() (all []column) {
	for _, command := range subjectCommands {
		var results []string
		for _, kind := range subjectKinds {
			results = append(results, m[cell{kind.name, command.name}])
		}
		i := slices.IndexFunc(all, func(c column) bool { return slices.Equal(c.results, results) })
		if i < 0 {
			i = len(all)
			all = append(all, column{results: results})
		}
		all[i].commands = append(all[i].commands, "`"+command.name+"`")
	}
	return all
}

// String returns the matrix as Markdown. A command that works for all subjects but one is in a list, and the others are in
// tables. Results refer to a numbered list of reasons.
func (m matrix) String() string {
	var reasons []string
	mark := func(result string) string {
		if result == works || result == "" {
			return result
		}
		if !slices.Contains(reasons, result) {
			reasons = append(reasons, result)
		}
		word := "no"
		if strings.HasPrefix(result, notApplicable) {
			word = "n/a"
		}
		return fmt.Sprintf("%s (%d)", word, slices.Index(reasons, result)+1)
	}
	subjects := []string{"subject"}
	for _, kind := range subjectKinds {
		subjects = append(subjects, kind.name)
	}
	var general, tables strings.Builder
	var others [][]string
	for _, c := range m.columns() {
		cells := []string{strings.Join(c.commands, ", ")}
		var exceptions []string
		for i, result := range c.results {
			cells = append(cells, mark(result))
			if result != works {
				exceptions = append(exceptions, fmt.Sprintf("; %s: %s", subjectKinds[i].name, mark(result)))
			}
		}
		if len(exceptions) > 1 {
			others = append(others, cells)
			continue
		}
		general.WriteString(listItem("-", cells[0]+": "+works+strings.Join(exceptions, "")))
	}
	for part := range slices.Chunk(others, tableColumns) {
		tables.WriteString(alignedTable(slices.Insert(part, 0, subjects)) + "\n")
	}
	page := fmt.Sprintf("%s\n\n%s\n%s\n\n%s%s\n\n", generalHeading, &general, tablesHeading, &tables, reasonsHeading)
	for i, reason := range reasons {
		page += listItem(fmt.Sprintf("%d.", i+1), reason)
	}
	return page
}

// alignedTable returns a Markdown table. Each column starts with its header.
func alignedTable(columns [][]string) string {
	lines := make([]string, len(columns[0]))
	rule := ""
	for _, column := range columns {
		width := len(slices.MaxFunc(column, func(a, b string) int { return len(a) - len(b) }))
		for i, text := range column {
			lines[i] += fmt.Sprintf("| %-*s ", width, text)
		}
		rule += "|" + strings.Repeat("-", width+2)
	}
	return strings.Join(slices.Insert(lines, 1, rule), "|\n") + "|\n"
}

// listItem returns an item of a list, wrapped at pageWidth.
func listItem(marker, text string) (item string) {
	line := marker
	indent := strings.Repeat(" ", len(line))
	for _, word := range strings.Fields(text) {
		if len(line)+1+len(word) > pageWidth {
			item += line + "\n"
			line = indent
		}
		line += " " + word
	}
	return item + line + "\n"
}

var (
	numberedItem = regexp.MustCompile(`(?m)^(\d+)\. (.*(?:\n +.*)*)`)
	generalItem  = regexp.MustCompile(`(?m)^- (.*(?:\n +.*)*)`)
	reasonNumber = regexp.MustCompile(`\((\d+)\)$`)
)

// parseMatrix is the inverse of [matrix.String].
func parseMatrix(text string) matrix {
	reasons := map[string]string{}
	for _, item := range numberedItem.FindAllStringSubmatch(text, -1) {
		reasons[item[1]] = strings.Join(strings.Fields(item[2]), " ")
	}
	m := matrix{}
	set := func(subject, commands, result string) {
		if number := reasonNumber.FindStringSubmatch(result); number != nil {
			result = reasons[number[1]]
		}
		for _, command := range quotedWord.FindAllStringSubmatch(commands, -1) {
			m[cell{subject, command[1]}] = result
		}
	}
	for _, item := range generalItem.FindAllStringSubmatch(text, -1) {
		commands, exception, _ := strings.Cut(strings.Join(strings.Fields(item[1]), " "), ": "+works)
		for _, kind := range subjectKinds {
			set(kind.name, commands, works)
		}
		if subject, result, found := strings.Cut(strings.TrimPrefix(exception, "; "), ": "); found {
			set(subject, commands, result)
		}
	}
	var header []string
	for line := range strings.SplitSeq(text, "\n") {
		if !strings.HasPrefix(line, "| ") {
			continue
		}
		row := tableCells(line)
		if row[0] == "subject" {
			header = row
			continue
		}
		for i := 1; i < min(len(row), len(header)); i++ {
			set(row[0], header[i], row[i])
		}
	}
	maps.DeleteFunc(m, func(_ cell, result string) bool { return result == "" })
	return m
}

// readMatrix returns the text of subjectsPage before the matrix, and the matrix.
func readMatrix(t *testing.T) (intro string, m matrix) {
	t.Helper()
	intro, tables, found := strings.Cut(read(t, subjectsPage), generalHeading)
	if !found {
		t.Fatalf("%s lacks the heading %q", subjectsPage, generalHeading)
	}
	return intro, parseMatrix(tables)
}

func TestSubjectTableIsCompleteAndFormatted(t *testing.T) {
	intro, results := readMatrix(t)
	if want := len(subjectKinds) * len(subjectCommands); len(results) != want {
		t.Errorf("the matrix has %d results, want %d: make test-subjects REWRITE=1", len(results), want)
	}
	if read(t, subjectsPage) != intro+results.String() {
		t.Errorf("the matrix should be:\n%s", results)
	}
	for line := range strings.SplitSeq(results.String(), "\n") {
		if len(line) > pageWidth {
			t.Errorf("this line has more than %d columns: %s", pageWidth, line)
		}
	}
}

func TestSubjectTableReportsAndRewritesAChangedResult(t *testing.T) {
	_, documented := readMatrix(t)
	results := maps.Clone(documented)
	for c, result := range documented {
		if err := results.update(c, result); err != nil {
			t.Errorf("an unchanged result: %v", err)
		}
	}
	c := cell{"image", "shrink"}
	if err := results.update(c, ""); err == nil || !maps.Equal(results, documented) {
		t.Errorf("a failed script gives the error %v, and the result %q", err, results[c])
	}
	for _, result := range []string{refused + strings.Repeat("a long reason ", 20) + "(1)", refused + "another", works} {
		if results.update(c, result) == nil {
			t.Errorf("%q is not reported", result)
		}
		if got := parseMatrix(results.String()); got[c] != result || !maps.Equal(got, results) {
			t.Errorf("the rewritten matrix has other results:\n%s", results)
		}
	}
}
