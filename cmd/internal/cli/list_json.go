package cli

import (
	"slices"
	"strconv"
	"strings"

	"faultlab/checker"
	"faultlab/checker/txn"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/compose"
	"faultlab/nemesis"
)

// A listing is the output of lab list --format json. Each field but "format" is a list of items.
type listing map[string]any

// A listItem is an element of a list in a listing. Each kind of item has only some of the fields.
type listItem struct {
	Lab   string `json:"lab,omitempty"`
	ID    string `json:"id,omitempty"`
	Name  string `json:"name"`
	About string `json:"about,omitempty"`

	Question    string     `json:"question,omitempty"`   // of a design
	Guarantees  []listItem `json:"guarantees,omitempty"` // of a lab
	Knobs       []listItem `json:"knobs,omitempty"`      // of a lab
	Tier        *labs.Tier `json:"tier,omitempty"`       // of a guarantee
	Assumptions []listItem `json:"assumptions,omitempty"`
	Default     string     `json:"default,omitempty"` // of a knob
	Min         string     `json:"min,omitempty"`
	Max         string     `json:"max,omitempty"`
	Violates    []string   `json:"violates,omitempty"` // of a bug: the ids of guarantees
	Command     string     `json:"command,omitempty"`  // that catches a bug
	Forms       []string   `json:"forms,omitempty"`    // of a fault
	Options     []listItem `json:"options,omitempty"`
	Operations  string     `json:"operations,omitempty"` // of a model
	Support     string     `json:"support,omitempty"`    // of a system call
}

// add appends items to a list. The list exists afterwards, even if it is empty.
func (d listing) add(list string, items ...listItem) {
	earlier, _ := d[list].([]listItem)
	d[list] = append(append([]listItem{}, earlier...), items...)
}

func itemsOf[T any](all []T, item func(T) listItem) (items []listItem) {
	for _, x := range all {
		items = append(items, item(x))
	}
	return items
}

func labItem(l labs.Lab) listItem {
	item := listItem{Name: l.Name, About: l.About, Question: l.Question()}
	for _, g := range guaranteesOf(l) {
		guarantee := listItem{ID: g.ID, Name: g.Name, About: g.Statement, Tier: &g.Tier}
		for _, assumption := range g.Assumptions {
			guarantee.Assumptions = append(guarantee.Assumptions, listItem{Name: assumption.Name, About: conditionOf(assumption)})
		}
		item.Guarantees = append(item.Guarantees, guarantee)
	}
	for _, k := range l.System.Knobs {
		item.Knobs = append(item.Knobs,
			listItem{Name: k.Name, About: k.About, Default: k.Format(k.Default), Min: k.Format(k.Min), Max: k.Format(k.Max)})
	}
	return item
}

func bugItems(l labs.Lab) (items []listItem) {
	for _, b := range l.System.Bugs {
		items = append(items, listItem{Lab: l.Name, Name: b.Name, About: b.About, Violates: b.Refutes, Command: bugCommand(l, b)})
	}
	return items
}

func faultItem(k nemesis.Kind) listItem {
	option := func(o nemesis.Option) listItem { return listItem{Name: o.Name, About: o.Takes} }
	return listItem{Name: k.Name, About: k.About, Forms: k.Forms, Options: itemsOf(slices.Concat(k.Options, nemesis.Common()), option)}
}

// addGuarantee adds a lab with only the guarantee of that id, and the bugs that violate it.
func (d listing) addGuarantee(l labs.Lab, id string) {
	item := labItem(l)
	item.Knobs, item.Guarantees = nil, slices.DeleteFunc(item.Guarantees, func(g listItem) bool { return g.ID != id })
	d.add("labs", item)
	d.add("bugs", slices.DeleteFunc(bugItems(l), func(b listItem) bool { return !slices.Contains(b.Violates, id) })...)
}

func (a *app) addDesigns(d listing) { d.add("designs", itemsOf(a.designs(), labItem)...) }
func (a *app) addLabs(d listing)    { d.add("labs", itemsOf(a.labs, labItem)...) }

func (a *app) addBugs(d listing) {
	for _, l := range a.labs {
		d.add("bugs", bugItems(l)...)
	}
}

func (a *app) addStages(d listing) {
	d.add("stages")
	for _, l := range slices.Concat(a.labs, a.projects) {
		for i, s := range l.Internal.Stages {
			d.add("stages", listItem{Lab: l.Name, Name: strconv.Itoa(i + 1), About: s.About})
		}
	}
}

func (*app) addWorkloads(d listing) {
	for name, about := range compose.Workloads() {
		d.add("workloads", listItem{Name: name, About: about})
	}
}

func (a *app) addFaults(d listing) {
	d.add("faults", itemsOf(faultKinds(), faultItem)...)
	a.addOperations(d, "")
}

// addOperations adds the admin operations of a kind of fault, or of all kinds if that is "".
func (a *app) addOperations(d listing, kind string) {
	d.add("operations")
	for _, l := range a.labs {
		for _, o := range operationsOf(l, kind) {
			d.add("operations", listItem{Lab: l.Name, Name: o.Name, About: o.About})
		}
	}
}

func (*app) addPlans(d listing) {
	field := func(f nemesis.Member) listItem { return listItem{Name: f.Name, About: f.About} }
	d.add("fault_fields", itemsOf(nemesis.FaultMembers(), field)...)
	d.add("step_fields", itemsOf(nemesis.StepMembers(), field)...)
}

func (*app) addCheckers(d listing) {
	d.add("checkers", itemsOf(checkers, func(e terminal.Entry) listItem { return listItem{Name: e.Name, About: e.About} })...)
	for _, m := range checker.Models {
		d.add("models", listItem{Name: m.Name, About: m.About, Operations: m.Words})
	}
	d.add("consistency_models", itemsOf(txn.Models(), func(name string) listItem { return listItem{Name: name} })...)
}

func (*app) addSystemCalls(d listing) {
	for line := range strings.Lines(systemCalls) {
		if name, text, isCall := strings.Cut(strings.TrimSpace(line), "\t"); isCall {
			support, note, _ := strings.Cut(text, ": ")
			d.add("system_calls", listItem{Name: name, Support: support, About: note})
		}
	}
}
