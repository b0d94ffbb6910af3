package labs

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes/wire"
)

// Judge judges a run by its schedule and history alone, so that a loaded run gets the verdicts it got when it was made.
// It sets Judged, Verdict, Whole, Reason and Chance.
func (run *Run) Judge(lab Lab) {
	run.Judged, run.Verdict, run.Whole, run.Chance = nil, history.NotJudged, history.NotJudged, false
	var reasons, unfit []string
	say := func(v history.Verdict, format string, args ...any) {
		run.Verdict, run.Whole = max(run.Verdict, v), max(run.Whole, v)
		reasons = append(reasons, fmt.Sprintf(format, args...))
	}
	excess := run.beyond(lab)
	h := run.checked()
	for _, g := range lab.Promises(run.Topology, run.Options.Demands) {
		j := Judged{Guarantee: g}
		why := excess
		if why == "" && run.Edition < g.Since {
			why = "this run was made by an earlier version, whose clients did not ask what this needs"
		}
		if why == "" {
			why = run.Options.unseen(g)
		}
		if why == "" {
			why = g.Unexercised(run.Schedule)
		}
		if why != "" {
			j.Result = history.Skipped("%s", why)
		} else {
			var why string
			if j.Result, why = run.check(g, h); why != "" {
				unfit = append(unfit, g.ID)
				say(history.Fail, "what the nodes answered does not fit %s %s: %s", g.ID, g.Name, why)
			}
		}
		run.Verdict = max(run.Verdict, j.Verdict)
		run.Judged = append(run.Judged, j)
	}
	run.Unfit = unfit
	if len(run.Broken) > 0 {
		verdict, text := run.breakage()
		say(verdict, "%s", text)
	}
	switch {
	case run.wrecked(): // so it did not come to all faults
	case run.Stopped:
		say(history.Undetermined, "it was interrupted, so neither recovery nor the final reads were seen")
	default:
		plan := slices.Equal(run.Options.Nemesis, []string{planned})
		why := untouched(run.Schedule, run.History.Windows, plan)
		for _, w := range why {
			say(history.Undetermined, "%s", w)
		}
		run.Chance = len(why) > 0 && len(why) == len(reasons) && !plan
		if why := run.incomplete(); why != "" {
			run.Chance = false
			say(history.Undetermined, "%s", why)
		}
	}
	if !slices.ContainsFunc(run.History.Ops, func(op history.Op) bool { return op.Outcome == history.OK }) {
		run.Chance = false
		say(history.Undetermined, "not one of %d operations succeeded%s", len(run.History.Ops), run.refusal())
	}
	if run.Verdict == history.NotJudged {
		run.Chance = false
		say(history.Undetermined, "this schedule exercises none of the lab's promises")
	}
	run.Reason = strings.Join(reasons, "; ")
}

// complete adds what was left out of results that were to be brief.
func (run *Run) complete() {
	run.History.Brief = false
	var h *history.History
	for i := range run.Judged {
		j := &run.Judged[i]
		if !j.Brief {
			continue
		}
		if h == nil {
			h = run.checked()
		}
		j.Result, _ = run.check(j.Guarantee, h)
	}
}

// check asks the checker of a guarantee about h. Checkers are made for the requests, replies and events of the lab's own system,
// and may panic at others. What nodes said is a verdict on them, with why; but of files that were read, which anybody may
// have changed, only if it was that already when the run was made: else Judge panics too.
func (run *Run) check(g Guarantee, h *history.History) (r history.Result, why string) {
	defer func() {
		if !run.made && !run.Options.foreign() && !slices.Contains(run.Unfit, g.ID) {
			return
		}
		if what := recover(); what != nil {
			why = strings.Join(strings.Fields(fmt.Sprint(what)), " ")
			r = history.Refuted(nil, "nodes said what cannot be judged: %s", why)
		}
	}()
	r = g.Checker.Check(h)
	if served := run.operations(); r.Chance && 2*served.OK < served.Asked {
		r.Chance = false // too little happened since little was served, and that is the nodes' doing
	}
	return r, ""
}

// refusal is the first error that a client was told, to go on with; "" if no client was told one.
func (run *Run) refusal() string {
	for i := range run.History.Ops {
		op := &run.History.Ops[i]
		if e, refused := op.Out.(wire.Error); refused {
			return fmt.Sprintf("; the first error was from %s, code %d: %.200q", op.Node, e.Code, e.Text)
		}
	}
	return ""
}

// beyond says how the schedule takes more than the system was built to lose, "" if it does not. Then nothing is promised.
func (run *Run) beyond(lab Lab) string {
	if why := run.Schedule.Excess(lab.ground(run.Topology, Options{})); why != "" {
		return "nothing is promised beyond what a group tolerates: " + why
	}
	return ""
}

// unseen says why a guarantee cannot be judged of these nodes, "" if it can.
func (o Options) unseen(g Guarantee) string {
	if g.Inside && o.foreign() {
		return "it is judged by what nodes say of themselves, and those that somebody else made say nothing"
	}
	if g.Timed && (o.Real || o.On == "process" || o.On == "docker") {
		return "its bounds are for the simulator: on real time a busy machine is as slow as a mistake"
	}
	return ""
}

// Unexercised says why a run with this schedule does not judge the guarantee; "" if it does.
func (g Guarantee) Unexercised(s nemesis.Schedule) (why string) {
	for _, f := range s {
		if !covers(g.Under, f) {
			return fmt.Sprintf("it is not promised under %s, which this schedule has", faultName(f.Kind, f.Form))
		}
	}
	if g.Exercised == nil {
		return ""
	}
	return g.Exercised(s)
}

// wrecked says that nodes broke so often that the run ended early. A program of others ends it when it breaks once: it would
// break again, and its author waits for the reason.
func (run *Run) wrecked() bool {
	return len(run.Broken) >= brokenMax || len(run.Broken) > 0 && len(run.Options.Program) > 0
}

// planned is what Options.Nemesis says of a run whose faults are a plan's: each of them was wanted.
const planned = "plan"

// untouched says what was scheduled and never took effect, so that the run did not test what it was meant to test. Of a plan
// that is each fault without effect; of faults that were drawn, each kind and form without any effect. A drawn fault that
// found nobody in its role does not count if another fault of its kind took effect.
func untouched(s nemesis.Schedule, windows []history.Window, plan bool) (why []string) {
	there := func(w history.Window) bool { return w.Took || shadowed(w, windows) }
	if plan {
		for _, w := range windows {
			if !there(w) {
				why = append(why, fmt.Sprintf("%s at %.1f s was planned and never took effect (%s)", faultName(w.Kind, w.Form), w.Start.Seconds(), w.Why))
			}
		}
	}
	if !plan && drilled(s) {
		// A step may not come, and an operation that meets trouble may not get done.
		if !slices.ContainsFunc(windows, there) {
			why = append(why, "of all faults that were to strike at steps not one took effect")
		}
		return why
	}
	var seen []string
	for _, f := range s {
		spec := faultName(f.Kind, f.Form)
		if slices.Contains(seen, spec) {
			continue
		}
		seen = append(seen, spec)
		took, kindTook, nobody, because := false, false, true, ""
		for _, w := range windows {
			switch {
			case w.Kind != f.Kind:
			case there(w):
				kindTook, took = true, took || w.Form == f.Form
			case w.Form == f.Form:
				nobody = nobody && w.Role != "" && len(w.Nodes) == 0
				because = w.Why
			}
		}
		switch {
		case took || kindTook && nobody && because != "" || plan && because != "":
		case because == "":
			why = append(why, fmt.Sprintf("%s was scheduled and never took effect (it was never done)", spec))
		default:
			why = append(why, fmt.Sprintf("%s was scheduled and never took effect (%s)", spec, because))
		}
	}
	return why
}

// shadowed says that a fault found everybody it was to hit down already, by another fault: the harm was there.
func shadowed(w history.Window, windows []history.Window) bool {
	for _, id := range w.Nodes {
		if !slices.ContainsFunc(windows, func(v history.Window) bool {
			return v.Start <= w.Start && w.Start < v.End && slices.Contains(v.Down, id) && (v.Took || v.Start < w.Start && shadowed(v, windows))
		}) {
			return false
		}
	}
	return len(w.Nodes) > 0
}
