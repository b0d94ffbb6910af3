// Package mdtable regenerates the tables of a Markdown page that stand between the lines <!-- table NAME ARGUMENT -->
// and <!-- /table -->. The caller supplies the content.
package mdtable

import (
	"bytes"
	"fmt"
	"strings"
)

// A Table is a Markdown table. If the existing table in a page has more columns, they were written by hand and are
// kept. Rows are matched by their first cell.
type Table struct {
	Head []string
	Rows [][]string
}

// Add appends a row.
func (t *Table) Add(cells ...string) { t.Rows = append(t.Rows, cells) }

// AddHeading appends a row that has only a bold title, for the rows that follow it.
func (t *Table) AddHeading(title string) {
	cells := make([]string, len(t.Head))
	cells[0] = "**" + title + "**"
	t.Add(cells...)
}

const beginMarker, endMarker = "<!-- table ", "<!-- /table -->"

// Update returns the page with each marked table replaced by the result of generate. arg is the text after the name in
// the marker. An error starts with the line number.
func Update(page string, generate func(name, arg string) (Table, error)) (string, error) {
	var out bytes.Buffer
	lines := strings.SplitAfter(page, "\n")
	for i := 0; i < len(lines); i++ {
		out.WriteString(lines[i])
		words, ok := strings.CutPrefix(strings.TrimSpace(lines[i]), beginMarker)
		if !ok {
			continue
		}
		name, arg, _ := strings.Cut(strings.TrimSpace(strings.TrimSuffix(words, "-->")), " ")
		t, err := generate(name, arg)
		if err != nil {
			return "", fmt.Errorf("%d: %w", i+1, err)
		}
		end := i + 1
		for end < len(lines) && strings.TrimSpace(lines[end]) != endMarker {
			end++
		}
		if end == len(lines) {
			return "", fmt.Errorf("%d: the closing line %s is missing", i+1, endMarker)
		}
		out.WriteString("\n" + t.render(lines[i+1:end]) + "\n")
		i = end - 1
	}
	return out.String(), nil
}

// render returns the table in Markdown, with the extra columns of the old table that it replaces.
func (t Table) render(old []string) string {
	extra := map[string][]string{}
	var head []string
	for _, line := range old {
		cells := cellsOf(line)
		if len(cells) <= len(t.Head) {
			continue
		}
		if head == nil {
			head = cells[len(t.Head):]
			continue
		}
		extra[cells[0]] = cells[len(t.Head):]
	}
	var b strings.Builder
	write := func(cells []string) {
		for _, c := range cells {
			text := strings.ReplaceAll(strings.Join(strings.Fields(c), " "), "|", `\|`)
			b.WriteString(strings.TrimSuffix("| "+text, " ") + " ")
		}
	}
	write(t.Head)
	write(head)
	b.WriteString("|\n" + strings.Repeat("|---", len(t.Head)+len(head)) + "|\n")
	for _, row := range t.Rows {
		write(row)
		write(append(extra[row[0]], make([]string, max(0, len(head)-len(extra[row[0]])))...))
		b.WriteString("|\n")
	}
	return b.String()
}

// cellsOf returns the cells of a table row, or nil if the line is not a row.
func cellsOf(line string) []string {
	line = strings.TrimSpace(line)
	if !strings.HasPrefix(line, "|") {
		return nil
	}
	const bar = "\x00"
	cells := strings.Split(strings.Trim(strings.ReplaceAll(line, `\|`, bar), "|"), "|")
	for i, c := range cells {
		cells[i] = strings.ReplaceAll(strings.TrimSpace(c), bar, "|")
	}
	return cells
}
