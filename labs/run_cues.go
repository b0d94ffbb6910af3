package labs

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/sites"
	"faultlab/internal/spelling"
	"faultlab/labs/internal/verdict"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

// This file connects a run to a schedule with cues (see nemesis.Fault.When), and reports the triggers that never came.

// takesCues reports whether a run can play a schedule with cues.
func (lab Lab) takesCues(o Options) bool {
	return lab.Workload != nil && lab.Internal.Job == nil && o.Hooks.Steer == nil
}

// cueRequest reports the start of an operation to the nemesis.
func (e *engine) cueRequest(op *history.Op) {
	if e.cued && (e.lab.Writes == nil || !e.lab.Writes(op)) {
		e.injector.player.Reading(nodes.ID(op.Node))
	}
}

// cueEvent reports an event to the nemesis if it is an election.
func (e *engine) cueEvent(event any) {
	if leads, ok := event.(raftlog.Leads); ok && e.cued {
		e.injector.player.Elected(leads.Group, leads.Node, leads.Term)
	}
}

// A positioned is a reply that has the position of a node's own state.
type positioned interface{ Applied() int64 }

// cueReply reports the end of an operation to the nemesis.
func (e *engine) cueReply(op *history.Op) {
	if !e.cued {
		return
	}
	if state, ok := op.Out.(positioned); ok {
		e.injector.player.Applied(nodes.ID(op.Node), state.Applied())
	}
	writes := e.lab.Writes == nil || e.lab.Writes(op)
	if writes {
		e.lastWrite = op.Return
	}
	if op.Outcome == history.OK && (writes || e.stoppedWriting()) && !e.injector.player.AwaitsElection() {
		e.injector.player.Acknowledged(nodes.ID(op.Node), op.Call)
	}
}

// stoppedWriting reports whether the clients have attempted no write for some time. Other operations then count as
// acknowledgements, because a wait for a write would hold back all later faults.
func (e *engine) stoppedWriting() bool {
	const idle = 5 * time.Second
	writing := func(c *client) bool { return c.busy && e.lab.Writes(&e.h.Ops[c.index]) }
	return e.cluster.Now()-e.lastWrite >= idle && !slices.ContainsFunc(e.clients, writing)
}

// recordCued replaces a schedule that has cues with the faults that the run reached, at their actual times and targets.
// It also notes the steps and cues that did not come.
func (e *engine) recordCued(interrupted bool) {
	e.cued = false
	if e.helm != nil { // the schedule is a record of a run already, and only it has the actions of the person
		return
	}
	run, played := e.run, e.injector.player.Played()
	if !interrupted && !e.tooManyCrashes() { // otherwise more time would not have helped
		run.Skipped = append(run.Skipped, e.missedTriggers(played)...)
	}
	if played != nil {
		run.Schedule, run.Struck, run.Taken = played, run.Struck[:len(played)], nil
	}
}

// missedTriggers returns the entries of Run.Skipped at the end of the fault phase, and records what they mean. played is nil
// without cues.
func (e *engine) missedTriggers(played nemesis.Schedule) (notes []string) {
	plan := slices.Equal(e.o.Nemesis, []string{planned}) && e.o.focus == nil
	unreached := played != nil && len(played) < len(e.run.Schedule)
	omitted := &e.run.omissions
	stopped := func(why string) []string {
		omitted.Cues = why
		return []string{why}
	}
	switch cue, since, events := e.injector.player.PendingCue(); {
	case e.o.missedCues != "":
		return stopped(e.o.missedCues)
	case plan && cue != "":
		if slices.ContainsFunc(strings.Fields(cue), sites.StartsPattern) {
			events = e.sitesLike("", cue)
		}
		waited := (e.cluster.Now() - since).Round(time.Millisecond)
		note := fmt.Sprintf("the cue %.100q did not come within %s%s", cue, waited, nearestNames(cue, events))
		if unreached {
			return stopped(verdict.StoppedAtCue + note)
		}
		return []string{"a fault lasted until the end of the fault phase: " + note}
	case unreached && len(played) == 0:
		omitted.AllFaults = true
		return []string{verdict.NoFaults}
	case unreached && e.o.Plan != nil && e.o.focus == nil:
		return stopped(verdict.UnreachedFaults)
	}
	for i, f := range e.run.Schedule {
		if _, missed := e.injector.missed[i]; !plan || !missed || f.Step == nil || e.run.Taken[i] != "" {
			continue
		}
		times := ""
		if f.Step.Nth > 1 {
			times = fmt.Sprintf(" %d times", f.Step.Nth)
		}
		notes = append(notes, fmt.Sprintf("%s%d: the step %.100q did not come%s during the wait%s",
			verdict.MissedStep, i+1, f.Step.Name, times, nearestNames(f.Step.Name, e.stepsLike(f.Step.Name))))
	}
	omitted.Steps = notes
	return notes
}

// stepsLike counts the steps of the fault phase that a plan could name instead of the given step.
func (e *engine) stepsLike(name string) map[string]int {
	kind, pattern, _ := strings.Cut(name, "=")
	if kind == "site" {
		return e.sitesLike("site=", pattern)
	}
	counts := map[string]int{}
	for _, m := range e.injector.steps {
		if strings.HasPrefix(m.name, kind+"=") || pattern == "" && slices.Contains(e.ground.Steps, m.name) {
			counts[m.name] += m.count
		}
	}
	for _, s := range e.run.sites {
		if kind == "fsync" && s.Call == sites.Sync || kind == "rename" && s.Call == sites.Rename {
			counts[kind+"="+path.Base(s.Target)] += s.Calls
		}
	}
	return counts
}

// sitesLike counts the calls of the fault phase, by patterns that have the prefix and the side of the given pattern.
func (e *engine) sitesLike(prefix, pattern string) map[string]int {
	words, counts := strings.Fields(strings.ToLower(pattern)), map[string]int{}
	for _, s := range e.run.sites {
		p := sites.Pattern{Before: slices.Contains(words, sites.Side(true)), Call: s.Call, Target: s.Target}
		counts[prefix+p.String()] += s.Calls
	}
	return counts
}

// nearestNames returns a clause with the three counted names that are most similar to name, or "" if there are none. A
// name that contains the other, or is part of it, comes first.
func nearestNames(name string, counts map[string]int) string {
	name = fmt.Sprintf("%.100s", name)
	rank := func(other string) int {
		if strings.Contains(other, name) || strings.Contains(name, other) {
			return math.MinInt16 + spelling.Distance(name, other)
		}
		return spelling.Distance(name, other)
	}
	var nearest []string
	byRank := func(a, b string) int { return cmp.Or(rank(a)-rank(b), strings.Compare(a, b)) }
	for _, other := range slices.SortedFunc(maps.Keys(counts), byRank) {
		if counts[other] > 0 && len(nearest) < 3 {
			nearest = append(nearest, fmt.Sprintf("%d of %.100q", counts[other], other))
		}
	}
	if nearest == nil {
		return ""
	}
	return " (nearest observed: " + strings.Join(nearest, ", ") + ")"
}
