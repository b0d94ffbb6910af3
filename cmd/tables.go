package cmd

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"faultlab/checker"
	"faultlab/labs"
	"faultlab/nemesis"
)

// A table is a Markdown table. If the existing table in a page has more columns, they were written by hand and are kept. Rows
// are matched by their first cell.
type table struct {
	head []string
	rows [][]string
}

func (t *table) row(cells ...string) { t.rows = append(t.rows, cells) }

// A tableOf describes one kind of generated table.
type tableOf struct {
	name, about string
	write       func(a *app, word string) (table, error)
}

// tables returns the tables that a page can have between <!-- table NAME --> and <!-- /table -->. The text after the name is
// passed as word.
func tables() []tableOf {
	return []tableOf{
		{"designs", "the labs with a design of their own, or with a guide, and the question that each answers", func(a *app, _ string) (table, error) {
			t := table{head: []string{"lab", "question", "promises", "broken most by known bugs"}}
			for i, l := range a.labs {
				if l.Guide != "" && slices.ContainsFunc(a.labs[:i], func(o labs.Lab) bool { return o.Guide == l.Guide }) {
					continue
				}
				names := []string{l.Name}
				for _, o := range a.labs[i+1:] {
					if l.Guide != "" && o.Guide == l.Guide {
						names = append(names, o.Name)
					}
				}
				promises, err := promised(l)
				if err != nil {
					return t, err
				}
				number := fmt.Sprint(len(promises) + len(l.Audits))
				if len(names) > 1 {
					number += " and more"
				}
				weakest := "none known"
				if g, any := l.Weakest(); any && len(names) == 1 {
					weakest = g.ID + " " + g.Name
				}
				t.row(strings.Join(names, ", "), l.Question(), number, weakest)
			}
			return t, nil
		}},
		{"guarantees", "the guarantees of the LAB that follows", guaranteeTable(labs.TierGuarantee)},
		{"checks", "the implementation checks of the LAB that follows", guaranteeTable(labs.TierImplementation, labs.TierAdvisory)},
		{"promises", "both in one table", guaranteeTable(labs.TierGuarantee, labs.TierImplementation, labs.TierAdvisory)},
		{"knobs", "the knobs of the LAB that follows", knobTable},
		{"bugs", "the known bugs of the LAB that follows", func(a *app, word string) (table, error) {
			t := table{head: []string{"bug", "what goes wrong", "caught by", "under", "within seeds"}}
			l, err := a.lab(word)
			for _, b := range l.System.Bugs {
				under := b.Nemesis
				if under == "" {
					under = "all"
				}
				if b.Set != "" {
					under += " with `--set " + b.Set + "`"
				}
				t.row(b.Name, b.About, strings.Join(b.Refutes, ", "), under, fmt.Sprint(max(1, b.Seeds)))
			}
			return t, err
		}},
		{"settings", "what can be set about the server of the LAB that follows", func(a *app, word string) (table, error) {
			t := table{head: []string{"--set", "what it says", "values, the default first"}}
			l, err := a.lab(word)
			if err != nil || l.System.Server == nil {
				return t, cmp.Or(err, fmt.Errorf("lab %s has no server", word))
			}
			for _, s := range l.System.Server.All() {
				values := strings.Join(s.Values, ", ")
				if s.Open {
					values += ", or another"
				}
				t.row(s.Name, s.About, values)
			}
			return t, nil
		}},
		{"faults", "the faults, with their forms and options", func(*app, string) (table, error) {
			t := table{head: []string{"fault", "what happens", "forms", "options"}}
			for _, k := range nemesis.Kinds {
				var options []string
				for _, o := range k.Options {
					options = append(options, o.Name)
				}
				t.row(k.Name, k.About, strings.Join(k.Forms, ", "), strings.Join(options, ", "))
			}
			return t, nil
		}},
		{"options", "the options of faults, with what each takes", func(*app, string) (table, error) {
			t := table{head: []string{"option", "takes", "of"}}
			add := func(o nemesis.Option, of string) {
				for i, row := range t.rows {
					if row[0] == o.Name && row[1] == o.Takes {
						t.rows[i][2] += ", " + of
						return
					}
				}
				t.row(o.Name, o.Takes, of)
			}
			for _, o := range nemesis.Common() {
				add(o, "all")
			}
			for _, k := range nemesis.Kinds {
				for _, o := range k.Options {
					add(o, k.Name)
				}
			}
			return t, nil
		}},
		{"plan", "what a plan can say of a fault", func(*app, string) (table, error) { return members(nemesis.FaultMembers()), nil }},
		{"step", "what a plan can say of the step that a fault waits for", func(*app, string) (table, error) { return members(nemesis.StepMembers()), nil }},
		{"regression", "what the file of a regression can say", func(*app, string) (table, error) { return members(regressionMembers), nil }},
		{"runtimes", "where nodes can run", func(*app, string) (table, error) {
			t := table{head: []string{"--on", "where the nodes run"}}
			for _, p := range places {
				t.row(p.name, p.about)
			}
			return t, nil
		}},
		{"commands", "the commands", func(a *app, _ string) (table, error) {
			t := table{head: []string{"command", "what it does"}}
			for _, c := range a.root().Commands() {
				if c.IsAvailableCommand() {
					t.row("lab "+c.Name(), c.Short)
				}
			}
			return t, nil
		}},
		{"flags", "the flags of the COMMAND that follows", func(a *app, word string) (table, error) {
			t := table{head: []string{"flag", "what it says", "default"}}
			for _, c := range a.root().Commands() {
				if c.Name() != word {
					continue
				}
				c.LocalFlags().VisitAll(func(f *pflag.Flag) {
					takes, about := pflag.UnquoteUsage(f)
					t.row(strings.TrimSpace("--"+f.Name+" "+takes), about, standardOf(f))
				})
				return t, nil
			}
			return t, fmt.Errorf("there is no command %q", word)
		}},
		{"statuses", "the exit statuses", func(*app, string) (table, error) {
			t := table{head: []string{"status", "meaning"}}
			for _, s := range statuses {
				t.row(fmt.Sprint(s.status), s.about)
			}
			return t, nil
		}},
		{"formats", "the formats of results", func(*app, string) (table, error) {
			t := table{head: []string{"--format", "what it prints"}}
			for _, f := range formats {
				t.row(f.name, f.about)
			}
			return t, nil
		}},
		{"checkers", "the checkers that promises are decided by", func(*app, string) (table, error) {
			t := table{head: []string{"checker", "what it judges"}}
			for _, c := range checkers {
				t.row(c.name, c.about)
			}
			return t, nil
		}},
		{"models", "the models of lab check --model", func(*app, string) (table, error) {
			t := table{head: []string{"--model", "what it asks for", "operations"}}
			for _, m := range checker.Models {
				t.row(m.Name, m.About, "`"+m.Words+"`")
			}
			return t, nil
		}},
	}
}

// guaranteeTable returns the writer of a table that has a lab's guarantees of the given tiers.
func guaranteeTable(tiers ...labs.Tier) func(*app, string) (table, error) {
	return func(a *app, word string) (table, error) {
		t := table{head: []string{"id", "name", "statement"}}
		l, err := a.lab(word)
		if err != nil {
			return t, err
		}
		promises, err := promised(l)
		for _, g := range promises {
			if g.Tier == labs.TierAdvisory {
				g.Statement += " (Advisory.)"
			}
			if slices.Contains(tiers, g.Tier) {
				t.row(g.ID, g.Name, g.Statement)
			}
		}
		return t, err
	}
}

func knobTable(a *app, word string) (table, error) {
	t := table{head: []string{"knob", "meaning", "default", "range"}}
	l, err := a.lab(word)
	for _, k := range l.System.Knobs {
		t.row(k.Name, k.About, k.Format(k.Default), k.Format(k.Min)+" to "+k.Format(k.Max))
	}
	return t, err
}

func members(all []nemesis.Member) table {
	t := table{head: []string{"member", "what it says"}}
	for _, m := range all {
		t.row(m.Name, m.About)
	}
	return t
}

// promised returns the guarantees of a lab with its default options.
func promised(l labs.Lab) ([]labs.Guarantee, error) {
	top, err := l.Topology(0)
	if err != nil {
		return nil, fmt.Errorf("lab %s: %w", l.Name, err)
	}
	return l.Promises(top, labs.Demands{}), nil
}

const tableBegins, tableEnds = "<!-- table ", "<!-- /table -->"

func (a *app) tablesCommand() *cobra.Command {
	check := false
	about := "tables writes into pages of Markdown what the program knows: each table between a line\n" +
		tableBegins + "NAME --> and a line " + tableEnds + " is written anew, and all else stays. Columns\n" +
		"that a page has beyond those are kept too. NAME is one of\n"
	for _, t := range tables() {
		about += fmt.Sprintf("\n  %-10s %s", t.name, t.about)
	}
	c := &cobra.Command{
		Use:   "tables FILE...",
		Short: "Regenerate the tables of guarantees, bugs, faults and flags in Markdown files",
		Long:  about,
		Example: `  lab tables README.md docs/*.md
  lab tables --check README.md`,
		RunE: func(_ *cobra.Command, files []string) error {
			if len(files) == 0 {
				return badly("no files given: name one or more Markdown files")
			}
			var old []string
			for _, path := range files {
				text, err := os.ReadFile(path)
				if err != nil {
					return badly("%s: %w", path, cause(err))
				}
				is, err := a.tabled(string(text))
				switch {
				case err != nil:
					return badly("%s:%w", path, err)
				case is == string(text):
					continue
				case check:
					old = append(old, path)
				default:
					if err := replaceFile(path, []byte(is)); err != nil {
						return badly("cannot write %s: %w", path, cause(err))
					}
					fmt.Fprintln(a.out, "wrote "+path)
				}
			}
			if len(old) > 0 {
				fmt.Fprintf(a.err, "lab: the tables in %s are out of date; run: %s tables %s\n", strings.Join(old, ", "), a.name, strings.Join(old, " "))
				return verdict{Failed}
			}
			return nil
		},
	}
	c.Flags().BoolVar(&check, "check", false, "write nothing; the exit status is 1 if a table is out of date")
	return c
}

// replaceFile writes a file atomically. An existing file keeps its mode.
func replaceFile(path string, text []byte) error {
	mode := fs.FileMode(0o644)
	if info, err := os.Stat(path); err == nil {
		mode = info.Mode().Perm()
	}
	tmp, err := os.CreateTemp(filepath.Dir(path), ".unfinished-")
	if err != nil {
		return err
	}
	defer os.Remove(tmp.Name())
	_, err = tmp.Write(text)
	if err = errors.Join(err, tmp.Chmod(mode), tmp.Close()); err != nil {
		return err
	}
	return os.Rename(tmp.Name(), path)
}

// tabled returns a page with its tables regenerated. An error starts with the line number.
func (a *app) tabled(page string) (string, error) {
	var out bytes.Buffer
	lines := strings.SplitAfter(page, "\n")
	for i := 0; i < len(lines); i++ {
		out.WriteString(lines[i])
		words, is := strings.CutPrefix(strings.TrimSpace(lines[i]), tableBegins)
		if !is {
			continue
		}
		name, word, _ := strings.Cut(strings.TrimSpace(strings.TrimSuffix(words, "-->")), " ")
		var names []string
		var t table
		found, err := false, error(nil)
		for _, known := range tables() {
			names = append(names, known.name)
			if known.name == name {
				found = true
				t, err = known.write(a, word)
			}
		}
		if !found {
			err = errors.New(unknown("table", name, names))
		}
		if err != nil {
			return "", fmt.Errorf("%d: %w", i+1, err)
		}
		end := i + 1
		for end < len(lines) && strings.TrimSpace(lines[end]) != tableEnds {
			end++
		}
		if end == len(lines) {
			return "", fmt.Errorf("%d: no line %s follows", i+1, tableEnds)
		}
		out.WriteString("\n" + t.over(lines[i+1:end]) + "\n")
		i = end - 1
	}
	return out.String(), nil
}

// over returns the table in Markdown, with the extra columns of the old table that it replaces.
func (t table) over(old []string) string {
	further := map[string][]string{}
	var head []string
	for _, line := range old {
		cells := cellsOf(line)
		if len(cells) <= len(t.head) {
			continue
		}
		if head == nil {
			head = cells[len(t.head):]
			continue
		}
		further[cells[0]] = cells[len(t.head):]
	}
	var b strings.Builder
	write := func(cells []string) {
		for _, c := range cells {
			text := strings.ReplaceAll(strings.Join(strings.Fields(c), " "), "|", `\|`)
			b.WriteString(strings.TrimSuffix("| "+text, " ") + " ")
		}
	}
	write(t.head)
	write(head)
	b.WriteString("|\n" + strings.Repeat("|---", len(t.head)+len(head)) + "|\n")
	for _, row := range t.rows {
		write(row)
		write(append(further[row[0]], make([]string, max(0, len(head)-len(further[row[0]])))...))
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
