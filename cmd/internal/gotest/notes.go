package gotest

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/plural"
	"faultlab/nodes/cluster/gosim"
)

// This file describes what the runtime has observed in a run: leaks, races that were allowed, stalls and switches.

// A note is a leak or a race that the flags allow.
type note struct{ reason, cause, excerpt string }

// addObservations adds the runtime's reports to a judged run. If leaksFail is false, a leak is only a note.
func (o *outcome) addObservations(test string, leaksFail bool) {
	o.addLeaks(test, leaksFail)
	const remedy = "; stop the test's goroutines before it ends, or run it without --leaks"
	if why := o.exit.LateCrash; why != "" && leaksFail {
		o.ruleOutPass("late", "lab could not look for leaks, because after the test: "+why+remedy)
	}
	if n := o.exit.Undecided; n > 0 && leaksFail {
		goroutines := plural.Count(n, "goroutine") + " that still ran or could be woken"
		o.ruleOutPass("undecided", "the search for leaks gave up on "+goroutines+remedy)
	}
	for _, line := range o.lines {
		if _, why, found := strings.Cut(line.Text, gosim.RaceLimitMark); found {
			o.ruleOutPass(why, gosim.RaceLimitMark+why+"; make the test smaller, or run it without -race")
		}
	}
	if race := firstRace(o.lines); race != "" {
		o.notes = append(o.notes, note{"a data race happened", "race", race})
	}
}

// ruleOutPass makes a run that has passed unknown.
func (o *outcome) ruleOutPass(group, reason string) {
	if o.verdict == history.Pass {
		o.verdict, o.cause, o.reason = history.Undecided(cause.Ambiguous), group, reason
	}
}

// addLeaks adds the leaks of a run that has passed. If leaksFail is false, they are only a note.
func (o *outcome) addLeaks(test string, leaksFail bool) {
	if len(o.exit.Leaks) == 0 || o.verdict != history.Pass {
		return
	}
	groups := slices.Clone(o.exit.Leaks)
	slices.SortStableFunc(groups, func(a, b gosim.StackGroup) int { return strings.Compare(a.Stack, b.Stack) })
	leak := note{cause: "leak " + groups[0].Line}
	leak.reason = fmt.Sprintf("it leaves %s blocked for good", plural.Count(o.exit.LeakCount, "goroutine"))
	leak.reason += fmt.Sprintf(", at %s (%s)", groups[0].Line, groups[0].State)
	const mostStacks = 3
	for _, g := range groups[:min(len(groups), mostStacks)] {
		leak.excerpt += fmt.Sprintf("%s [%s]:\n%s", plural.Count(g.Count, "goroutine"), g.State, g.Stack)
	}
	if !leaksFail {
		o.notes = append(o.notes, leak)
		return
	}
	o.verdict, o.reason, o.cause, o.excerpt = history.Fail, leak.reason, leak.cause, leak.excerpt
	for _, g := range groups {
		function := closure.ReplaceAllString(path.Base(g.Function), "")
		o.symptoms = append(o.symptoms, symptom{test: test, text: "leak in " + function, place: g.Line})
	}
}

// firstRace returns the stacks of the first race that -race=effects has printed, or "".
func firstRace(lines []Line) string {
	start := slices.IndexFunc(lines, func(l Line) bool { return l.Text == "warning: data race" })
	if start < 0 {
		return ""
	}
	parts := strings.SplitAfterN(Text(lines[start:]), "\n\n", 4)
	return strings.TrimSpace(strings.Join(parts[1:min(len(parts), 3)], "")) + "\n"
}

// addStall says which stall a run needed for its failure. The same seed passes without the stall.
func (o *outcome) addStall(length time.Duration) {
	if g := o.exit.Stalled; o.verdict > history.Pass && g.Line != "" {
		o.reason += fmt.Sprintf("; it needed a stall of %v in %s, at %s", length, path.Base(g.Function), g.Line)
	}
}

// addLatency names the latency of a failed run. The same seed passes with the latency of an idle machine.
func (o *outcome) addLatency() {
	o.reason += fmt.Sprintf("; it passes with --latency fixed, which removes the seed's network latency "+
		"of up to %v per packet", o.exit.Latency)
	if o.exit.SlowSync {
		o.reason += " and its slow fsync"
	}
}

// describeSwitches returns a line for each period in which one goroutine ran.
func describeSwitches(switches []gosim.Switch) (lines []string) {
	for i, s := range switches {
		start, end := "ran from "+s.From.Line, "until it ended"
		if s.From.State == "new" {
			start = "started at " + s.From.Line + " and ran"
		}
		switch {
		case s.To.State == "runnable" || s.To.State == "preempted":
			end = "to " + s.To.Line + " (preempted)"
		case s.To.State != "":
			end = "to " + s.To.Line + " (" + s.To.State + ")"
		case i == len(switches)-1:
			end = "on"
		}
		lines = append(lines, fmt.Sprintf("%.6f s: goroutine %d %s %s", s.At.Seconds(), s.Goroutine, start, end))
	}
	return lines
}

// maxNotes limits the notes of one test.
const maxNotes = 3

// addNotes adds the notes of a run. repeat is as for [Test.add].
func (t *Test) addNotes(seed uint64, notes []note, repeat func() (string, []string)) {
	for _, n := range notes {
		i := slices.IndexFunc(t.Notes, func(g *Group) bool { return g.cause == n.cause })
		switch {
		case i >= 0:
			t.Notes[i].Seeds = append(t.Notes[i].Seeds, seed)
		case len(t.Notes) < maxNotes:
			g := &Group{Verdict: history.Pass, Reason: n.reason, Seeds: []uint64{seed}, Excerpt: n.excerpt, cause: n.cause}
			g.Command, g.Args = repeat()
			t.Notes = append(t.Notes, g)
		}
	}
}
