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

// This file reads and writes the matrix of subjects and commands in subjectsPage. The page says whether a command
// works, and this file has the reasons why it does not.

const (
	subjectsPage = "docs/reference/subjects.md"
	pageWidth    = 120
	tableColumns = 4 // the commands of a table, which must fit into pageWidth
)

// The headings of the matrix's parts, and of the section that follows the matrix.
const (
	generalHeading = "## Commands for nearly every subject"
	tablesHeading  = "## Other commands"
	nextHeading    = "## Fingerprints"
)

// The result of a command is works, or one of the two prefixes followed by a reason.
const (
	works         = "yes"
	refused       = "refused: "
	notApplicable = "not applicable: "
)

type cell struct{ subject, command string }

const workersRun = "workers run a compose file, a --bin program, or built-in nodes in the simulator; " +
	"split the seeds with --part instead"

// reasons has the results of the commands that do not work. The first entry whose patterns match a cell applies.
var reasons = []struct{ command, subject, result string }{
	{"", "Go test", notApplicable + "a Go test has no history and no faults; " +
		"`lab go test` prints the command that repeats a failure"},
	{"worker", "processes", refused + "--workers cannot be used with --on process: " + workersRun},
	{"worker", "", refused + "--workers cannot be used with --on docker: " + workersRun},
	{"--stop-at", "", refused + "--stop-at and --trace apply only to Linux programs in the simulator"},
	{"--on docker", "native", refused + "--on docker: use --on process to replay RUN on a real kernel"},
	{"--on docker", "", refused + "--on docker: the program of RUN was built for the simulator; " +
		"build a native program, and use lab run --on process"},
	{"serve", "", refused + "a run of a compose file starts that file's programs, so repeat it from the command line"},
	{"grade|test", "", notApplicable + "these commands take the program of one node"},
	{"up", "", notApplicable + "it takes a design, a simulated lab, or the containers of a compose file"},
	{"at=fsync", "", refused + "kill:at=fsync: this runtime cannot observe the event: use the simulator, or a compose file"},
	{"steps", "compose|harness|command", refused + "--nemesis steps needs the simulator; " +
		"on containers, let a fault wait for an event, as in power-loss:at=rename"},
	{"steps", "", refused + "steps: this runtime cannot observe protocol steps"},
}

// reason returns the result that the cell must have if its command does not work, or "" if reasons has no entry for it.
func (c cell) reason() string {
	for _, r := range reasons {
		if regexp.MustCompile(r.command).MatchString(c.command) && regexp.MustCompile(r.subject).MatchString(c.subject) {
			return r.result
		}
	}
	return ""
}

// checkReason returns an error if the command does not work, for another reason than the expected one.
func (c cell) checkReason(result string) error {
	if result == works || result == "" || result == c.reason() {
		return nil
	}
	return fmt.Errorf("%s: %q, but the list of reasons has %q", c.command, result, c.reason())
}

// withoutReason returns the manual's word for a result.
func withoutReason(result string) string {
	switch {
	case strings.HasPrefix(result, refused):
		return "no"
	case strings.HasPrefix(result, notApplicable):
		return "n/a"
	}
	return result
}

// A matrix has the result of each command on each kind of subject, without its reason.
type matrix map[cell]string

// update stores a result, and returns an error if the cell had another one. An empty result is not stored.
func (m matrix) update(c cell, result string) error {
	documented := m[c]
	if result != "" {
		m[c] = withoutReason(result)
	}
	if withoutReason(result) != documented {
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
// tables.
func (m matrix) String() string {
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
			cells = append(cells, result)
			if result != works {
				exceptions = append(exceptions, fmt.Sprintf("; %s: %s", subjectKinds[i].name, result))
			}
		}
		if len(exceptions) > 1 {
			others = append(others, cells)
			continue
		}
		general.WriteString(listItem(cells[0] + ": " + works + strings.Join(exceptions, "")))
	}
	for part := range slices.Chunk(others, tableColumns) {
		tables.WriteString(alignedTable(slices.Insert(part, 0, subjects)) + "\n")
	}
	return fmt.Sprintf("%s\n\n%s\n%s\n\n%s", generalHeading, &general, tablesHeading, &tables)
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
func listItem(text string) (item string) {
	line := "-"
	for _, word := range strings.Fields(text) {
		if len(line)+1+len(word) > pageWidth {
			item += line + "\n"
			line = " "
		}
		line += " " + word
	}
	return item + line + "\n"
}

var generalItem = regexp.MustCompile(`(?m)^- (.*(?:\n +.*)*)`)

// parseMatrix is the inverse of [matrix.String].
func parseMatrix(text string) matrix {
	m := matrix{}
	set := func(subject, commands, result string) {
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

// splitSubjectsPage returns the text of subjectsPage before the matrix, that of the matrix, and the text after it.
func splitSubjectsPage(t *testing.T) (before, tables, after string) {
	t.Helper()
	text := read(t, subjectsPage)
	start, end := strings.Index(text, generalHeading), strings.Index(text, nextHeading)
	if start < 0 || end < start {
		t.Fatalf("%s must have the heading %q, and then %q", subjectsPage, generalHeading, nextHeading)
	}
	return text[:start], text[start:end], text[end:]
}

func readMatrix(t *testing.T) matrix {
	t.Helper()
	_, tables, _ := splitSubjectsPage(t)
	return parseMatrix(tables)
}

// page returns the text of subjectsPage with m as its matrix.
func (m matrix) page(t *testing.T) string {
	t.Helper()
	before, _, after := splitSubjectsPage(t)
	return before + m.String() + after
}

func TestSubjectTableIsCompleteAndFormatted(t *testing.T) {
	results := readMatrix(t)
	if want := len(subjectKinds) * len(subjectCommands); len(results) != want {
		t.Errorf("the matrix has %d results, want %d: make test-subjects REWRITE=1", len(results), want)
	}
	for c, result := range results {
		if result != works && result != withoutReason(c.reason()) {
			t.Errorf("%s on %s: the manual says %q, but the list of reasons has %q", c.command, c.subject, result, c.reason())
		}
	}
	if read(t, subjectsPage) != results.page(t) {
		t.Errorf("the matrix should be:\n%s", results)
	}
	for line := range strings.SplitSeq(results.String(), "\n") {
		if len(line) > pageWidth {
			t.Errorf("this line has more than %d columns: %s", pageWidth, line)
		}
	}
}

func TestSubjectTableReportsAndRewritesAChangedResult(t *testing.T) {
	documented := readMatrix(t)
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
	for _, result := range []string{refused + "a reason", notApplicable + "a reason", works} {
		if results.update(c, result) == nil {
			t.Errorf("%q is not reported", result)
		}
		if got := parseMatrix(results.String()); got[c] != withoutReason(result) || !maps.Equal(got, results) {
			t.Errorf("the rewritten matrix has other results:\n%s", results)
		}
	}
}

func TestSubjectTableReportsAChangedReason(t *testing.T) {
	c := cell{"image", "worker"}
	if err := c.checkReason(c.reason()); err != nil {
		t.Errorf("an unchanged reason: %v", err)
	}
	if c.checkReason(refused+"another reason") == nil {
		t.Error("another reason is not reported")
	}
}
