package labs

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/sites"
	"faultlab/internal/spelling"
	"faultlab/nemesis"
)

// This file reports the steps and cues of a plan that did not come, with the most similar ones that did.

// These texts start entries of Run.Skipped. Run folders store them, so they must not change.
const (
	unreachedFaults = "the fault phase ended before the cues led to the plan's last fault: raise --time"
	stoppedAtCue    = "the plan stopped: "
	missedStep      = "no trigger for fault "
)

// missedCues returns why a run without a violation did not get to the end of the user's plan, or "".
func (run *Run) missedCues() string {
	i := slices.IndexFunc(run.Skipped, func(s string) bool { return s == unreachedFaults || strings.HasPrefix(s, stoppedAtCue) })
	if i < 0 || run.Verdict == history.Fail || !slices.Equal(run.Options.Nemesis, []string{planned}) {
		return ""
	}
	return run.Skipped[i]
}

// withMissedSteps adds the missed steps to the result of [ineffectiveFaults]. They replace it if they explain all of it.
func (run *Run) withMissedSteps(why []string) []string {
	missed := slices.DeleteFunc(slices.Clone(run.Skipped), func(s string) bool { return !strings.HasPrefix(s, missedStep) })
	if len(why) > len(missed) {
		return append(missed, why...)
	}
	return missed[:len(why)]
}

// missedTriggers returns the entries of Run.Skipped at the end of the fault phase. played is nil without cues.
func (e *engine) missedTriggers(played nemesis.Schedule) (notes []string) {
	plan := slices.Equal(e.o.Nemesis, []string{planned}) && e.o.focus == nil
	unreached := played != nil && len(played) < len(e.run.Schedule)
	switch cue, since, events := e.injector.player.PendingCue(); {
	case e.o.missedCues != "":
		return []string{e.o.missedCues}
	case plan && cue != "":
		if slices.ContainsFunc(strings.Fields(cue), sites.StartsPattern) {
			events = e.sitesLike("", cue)
		}
		waited := (e.cluster.Now() - since).Round(time.Millisecond)
		note := fmt.Sprintf("the cue %.100q did not come within %s%s", cue, waited, nearestNames(cue, events))
		if unreached {
			return []string{stoppedAtCue + note}
		}
		return []string{"a fault lasted until the end of the fault phase: " + note}
	case unreached && len(played) == 0:
		return []string{noFaults}
	case unreached && e.o.Plan != nil && e.o.focus == nil:
		return []string{unreachedFaults}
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
			missedStep, i+1, f.Step.Name, times, nearestNames(f.Step.Name, e.stepsLike(f.Step.Name))))
	}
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

// sitesLike counts the calls of the fault phase, by patterns that have the prefix and the form of the given pattern.
func (e *engine) sitesLike(prefix, pattern string) map[string]int {
	words, counts := strings.Fields(strings.ToLower(pattern)), map[string]int{}
	for _, s := range e.run.sites {
		p := sites.Pattern{Before: slices.Contains(words, sites.Side(true)), Call: s.Call, Target: s.Target}
		if slices.Contains(words, "in") && len(s.Stack) > 0 {
			p.Function = s.Stack[0].Function
		}
		counts[prefix+p.String()] += s.Calls
	}
	return counts
}

// nearestNames returns a clause with the three counted names that are most similar to name, or "" if there are none. A
// name that contains the other, or is part of it, comes first.
func nearestNames(name string, counts map[string]int) string {
	name = fmt.Sprintf("%.100s", name)
	rank := func(other string) int {
		const unrelated = 1 << 20
		if strings.Contains(other, name) || strings.Contains(name, other) {
			return spelling.Distance(name, other)
		}
		return unrelated + spelling.Distance(name, other)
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
