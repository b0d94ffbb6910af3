package labs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
	"faultlab/nemesis"
)

// This file selects and lists the disruptive admin requests that a workload sends by itself.

// An Action is a disruptive admin request of the workload, with its retries. Unlike a fault, it has no window in the
// history, so it exempts no period from a check.
type Action struct {
	Kind         string // one of Lab.Actions.Kinds: "transfer"
	Text         string // "make a2 the leader of group A1"
	Node         string // the node that got the last attempt
	Start, End   time.Duration
	Acknowledged bool // if false, the action may still have taken effect
}

// The values of Options.Actions that name no kind.
const (
	allActions = "all"
	noActions  = "none"
)

// actionRetry is the longest pause between two attempts of one action.
const actionRetry = 2 * time.Second

// Actions returns the actions in the run's history, in the order of their start.
func (run *Run) Actions() (all []Action) {
	if run.actionOf == nil {
		return nil
	}
	latest := map[string]int{} // by text: an index in all
	for i := range run.History.Ops {
		op := &run.History.Ops[i]
		kind, text := run.actionOf(op.In)
		if kind == "" {
			continue
		}
		if at, seen := latest[text]; !seen || all[at].Acknowledged || op.Call > all[at].End+actionRetry {
			latest[text] = len(all)
			all = append(all, Action{Kind: kind, Text: text, Start: op.Call})
		}
		a := &all[latest[text]]
		a.Node = op.Node
		a.End = max(a.End, op.Call, op.Return)
		a.Acknowledged = op.Outcome == history.OK
	}
	return all
}

// ActionKinds returns the distinct kinds of the run's actions, sorted.
func (run *Run) ActionKinds() (kinds []string) {
	for _, a := range run.Actions() {
		kinds = append(kinds, a.Kind)
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// Omits reports whether a request is an action that Options.Actions, [nemesis.Abandons] or a permanent loss leaves out.
// If the workload returns such a request, that counts as having none. A workload that would wait for the request to succeed
// must therefore skip it.
func (c *Client) Omits(request any) bool {
	if c.run == nil || c.run.actionOf == nil {
		return false
	}
	if !c.run.withoutActions && c.run.Options.hasAllActions() {
		return false
	}
	kind, _ := c.run.actionOf(request)
	return kind != "" && (c.run.withoutActions || !slices.Contains(c.run.Options.Actions, kind))
}

func abandons(f nemesis.Fault) bool { return f.Operator == nemesis.Abandons }

func (o Options) hasAllActions() bool { return len(o.Actions) == 0 || o.Actions[0] == allActions }

// checkActions returns an error if a value of Options.Actions is invalid for the lab.
func (lab Lab) checkActions(kinds []string) error {
	for _, kind := range kinds {
		switch {
		case kind == allActions || kind == noActions:
			if len(kinds) > 1 {
				return fmt.Errorf("actions: %s cannot be combined with other values", kind)
			}
		case len(lab.Actions.Kinds) == 0:
			return fmt.Errorf("actions: lab %s has no admin actions to select", lab.Name)
		case !slices.Contains(lab.Actions.Kinds, kind):
			return fmt.Errorf("actions: lab %s has no admin action %q: use all, none, or some of %s",
				lab.Name, kind, strings.Join(lab.Actions.Kinds, ", "))
		}
	}
	return nil
}

// tracedHistory returns a copy of the history with a window for each action, which a trace shows beside the faults.
func (run *Run) tracedHistory() *history.History {
	h := *run.History
	h.Windows = slices.Clone(h.Windows)
	for _, a := range run.Actions() {
		h.Windows = append(h.Windows, history.Window{
			Kind: trace.AdminAction, Form: a.Kind, Why: a.Text, Start: a.Start, End: a.End, Nodes: []string{a.Node}, Took: true,
		})
	}
	slices.SortStableFunc(h.Windows, func(a, b history.Window) int { return cmp.Compare(a.Start, b.Start) })
	return &h
}
