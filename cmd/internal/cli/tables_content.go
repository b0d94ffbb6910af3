package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/cmd/internal/mdtable"
	"faultlab/cmd/internal/output"
	"faultlab/internal/situations"
	"faultlab/labs"
	"faultlab/nemesis"
)

// designTable lists the labs. Labs that share a guide share a row.
func designTable(a *app, _ string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"lab", "question", "guarantees", "most often violated by known bugs"}}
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
		guarantees, err := defaultGuarantees(l)
		if err != nil {
			return t, err
		}
		number := fmt.Sprint(len(guarantees) + len(l.Audits))
		if len(names) > 1 {
			number += " and more"
		}
		weakest := "none known"
		if g, ok := l.Weakest(); ok && len(names) == 1 {
			weakest = g.ID + " " + g.Name
		}
		t.Add(strings.Join(names, ", "), l.Question(), number, weakest)
	}
	return t, nil
}

// guaranteeTable returns the generator of a table that has a lab's guarantees of the given tiers.
func guaranteeTable(tiers ...labs.Tier) tableFunc {
	return func(a *app, name string) (mdtable.Table, error) {
		t := mdtable.Table{Head: []string{"id", "name", "statement"}}
		l, err := a.lab(name)
		if err != nil {
			return t, err
		}
		guarantees, err := defaultGuarantees(l)
		for _, g := range guarantees {
			if g.Tier == labs.TierAdvisory {
				g.Statement += " (Advisory.)"
			}
			if slices.Contains(tiers, g.Tier) {
				t.Add(g.ID, g.Name, g.Statement)
			}
		}
		return t, err
	}
}

// assumptionTable lists each assumption of a lab once, with the guarantees and checks that make it.
func assumptionTable(a *app, name string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"assumption", "of", "condition"}}
	l, err := a.lab(name)
	if err != nil {
		return t, err
	}
	guarantees, err := defaultGuarantees(l)
	var order []history.Assumption
	ids := map[history.Assumption][]string{}
	for _, g := range guarantees {
		for _, assumption := range g.Assumptions {
			if ids[assumption] == nil {
				order = append(order, assumption)
			}
			ids[assumption] = append(ids[assumption], g.ID)
		}
	}
	for _, assumption := range order {
		t.Add(assumption.Name, strings.Join(ids[assumption], ", "), conditionOf(assumption))
	}
	return t, err
}

// conditionOf returns the text of an assumption, and its unit unless it counts requests.
func conditionOf(a history.Assumption) string {
	if a.Unit == "" {
		return a.Text
	}
	return a.Text + " Counted per " + a.Unit + "."
}

// defaultGuarantees returns the guarantees of a lab with its default options.
func defaultGuarantees(l labs.Lab) ([]labs.Guarantee, error) {
	top, err := l.Topology(0)
	if err != nil {
		return nil, fmt.Errorf("lab %s: %w", l.Name, err)
	}
	return l.Promises(top, labs.Demands{}), nil
}

func knobTable(a *app, name string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"knob", "meaning", "default", "range", "may change"}}
	l, err := a.lab(name)
	for _, k := range l.System.Knobs {
		change := "at a restart"
		if k.Fixed {
			change = "never"
		}
		t.Add(k.Name, k.About, k.Format(k.Default), knobRange(k), change)
	}
	return t, err
}

func bugTable(a *app, name string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"bug", "what goes wrong", "caught by", "faults", "seeds needed"}}
	l, err := a.lab(name)
	for _, b := range l.System.Bugs {
		under := b.Nemesis
		if under == "" {
			under = "all"
		}
		if b.Set != "" {
			under += " with `--set " + b.Set + "`"
		}
		t.Add(b.Name, b.About, strings.Join(b.Refutes, ", "), under, fmt.Sprint(max(1, b.Seeds)))
	}
	return t, err
}

func settingTable(a *app, name string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"--set", "meaning", "values (default first)"}}
	l, err := a.lab(name)
	if err != nil || l.System.Server == nil {
		return t, cmp.Or(err, fmt.Errorf("lab %s has no server", name))
	}
	for _, s := range l.System.Server.All() {
		values := strings.Join(s.Values, ", ")
		if s.Open {
			values += ", or any other value"
		}
		t.Add(s.Name, s.About, values)
	}
	return t, nil
}

func faultTable(*app, string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"fault", "what happens", "forms", "options"}}
	for _, k := range faultKinds() {
		var options []string
		for _, o := range k.Options {
			options = append(options, o.Name)
		}
		t.Add(k.Name, k.About, strings.Join(k.Forms, ", "), strings.Join(options, ", "))
	}
	return t, nil
}

func optionTable(*app, string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"option", "value", "faults"}}
	for _, o := range faultOptions() {
		t.Add(o.name, o.takes, o.faults)
	}
	return t, nil
}

func familyTable(*app, string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"family", "faults", "preset", "design", "`--bin`", "compose"}}
	for _, f := range situations.Families() {
		t.Add(f.Name, f.About, f.Preset, fmt.Sprint(f.Design), fmt.Sprint(f.Program), fmt.Sprint(f.Compose))
	}
	return t, nil
}

func runtimeTable(*app, string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"--on", "where the nodes run"}}
	for _, p := range runtimes {
		t.Add(p.name, p.about)
	}
	return t, nil
}

func commandTable(a *app, _ string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"command", "what it does"}}
	for _, s := range commandSections(a.root()) {
		t.AddHeading(s.title)
		for _, c := range s.items {
			t.Add("lab "+c.Name(), c.Short)
		}
	}
	return t, nil
}

func flagTable(a *app, name string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"flag", "meaning", "default"}}
	c, rest, _ := a.root().Find(strings.Fields(name)) // the root command accepts any words
	if len(rest) > 0 || !c.HasParent() {
		return t, fmt.Errorf("there is no command %q", name)
	}
	for _, s := range flagSections(c) {
		if s.title != "" {
			t.AddHeading(s.title)
		}
		for _, f := range s.items {
			takes, about := pflag.UnquoteUsage(f)
			t.Add(strings.TrimSpace("--"+f.Name+" "+takes), about, defaultOf(f))
		}
	}
	return t, nil
}

func statusTable(*app, string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"status", "meaning"}}
	for _, s := range statuses {
		t.Add(fmt.Sprint(s.status), s.about)
	}
	return t, nil
}

func formatTable(*app, string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"--format", "what it prints"}}
	for _, f := range output.Formats() {
		t.Add(f.Name, f.About)
	}
	return t, nil
}

func checkerTable(*app, string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"checker", "what it checks"}}
	for _, c := range checkers {
		t.Add(c.Name, c.About)
	}
	return t, nil
}

func modelTable(*app, string) (mdtable.Table, error) {
	t := mdtable.Table{Head: []string{"--model", "what it checks", "operations"}}
	for _, m := range checker.Models {
		t.Add(m.Name, m.About, "`"+m.Words+"`")
	}
	return t, nil
}

// fieldTable returns the generator of a table of YAML fields.
func fieldTable(fields func() []nemesis.Member) tableFunc {
	return func(*app, string) (mdtable.Table, error) {
		t := mdtable.Table{Head: []string{"field", "meaning"}}
		for _, f := range fields() {
			t.Add(f.Name, f.About)
		}
		return t, nil
	}
}
