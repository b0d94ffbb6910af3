package grade

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/nemesis"
)

// This file turns the runs of one task into points.

// The percentage of its requests that a run must serve. Without a minimum, a program that rarely answers would violate
// few guarantees. Pooled tasks may have faults that leave no majority for most of the time.
const (
	servedLeast       = 50
	servedLeastPooled = 25
)

// crashed is the kind of a finding in a run in which a node broke.
const crashed = "a node crashed or violated the protocol"

func hasCrash(run *labs.Run) bool { return len(run.Broken) > 0 && run.Whole == history.Fail }

// A finding is the result of one guarantee in one run.
type finding struct {
	id      string // the guarantee that is scored, or the one in Task.Needs
	verdict history.Verdict
	why     string
	kind    string // the reason in words that neither the program nor the seed chooses
	chance  bool   // it was not judged, and the submission is not to blame
	unmet   bool   // it held, but Task.Needs was not judged
	// provoked means that the verdict is unknown because the program reached a limit of the simulator. That counts against
	// the guarantee, or else a program could hide any violation this way.
	provoked bool
}

// against reports whether the finding costs the points of its guarantee, whatever the other runs show.
func (f finding) against() bool { return f.verdict == history.Fail || f.provoked }

// find returns the result of a guarantee in a run of a task, with a reason for students. It applies the task's
// conditions: enough served requests, and Task.Needs.
func (g *Grader) find(t *Task, run *labs.Run, id string) finding {
	f := g.findInRun(run, id)
	if why := g.starved(t, run); why != "" && !f.against() && len(run.Broken) == 0 {
		f = finding{id: id, verdict: history.Undetermined, why: why, kind: "too few requests were served"}
	}
	if t.Needs != "" && !f.against() {
		n := g.findInRun(run, t.Needs)
		switch {
		case n.provoked:
			f = n
		case n.verdict == history.Fail:
			needed := g.named("", t.Needs)
			f, f.why = n, fmt.Sprintf("%s was violated, and %s earns no points without it: %s", needed, g.named("", id), n.why)
			if f.kind != crashed {
				f.kind = "the task needs " + needed + ", which was violated: " + n.kind
			}
		case n.verdict != history.Pass && f.verdict == history.Pass:
			f = finding{id: n.id, verdict: history.Undetermined, chance: n.chance, unmet: true}
			f.why = fmt.Sprintf("the task needs %s, which was not shown: %s", g.named("", t.Needs), n.why)
			f.kind = n.kind
		}
	}
	unjudged := f.verdict != history.Pass && !f.against() && len(run.Broken) == 0
	if unjudged && !strings.Contains(f.why, errorcount.Lead) {
		f.why += errorcount.Clause(g.unserved(run)).Text
	}
	f.why = g.cleaned(f.why)
	return f
}

// starved returns why a run served too few requests to earn points, or "".
func (g *Grader) starved(t *Task, run *labs.Run) string {
	least, requests := servedLeast, len(ordinaryRequests(run))
	if t.Credit == Pooled {
		least = servedLeastPooled
	}
	served := requests - len(g.unserved(run))
	if requests > 0 && 100*served >= least*requests {
		return ""
	}
	return fmt.Sprintf("only %d of %d requests were served; a run earns points only if at least %d%% are served",
		served, requests, least)
}

// served reports whether an operation succeeded, or was refused as the protocol requires.
func (g *Grader) served(op *history.Op) bool {
	return op.Outcome == history.OK || g.Lab.Replies.Served != nil && g.Lab.Replies.Served(op)
}

// unserved returns the ordinary requests of a run that were not served.
func (g *Grader) unserved(run *labs.Run) []*history.Op {
	return slices.DeleteFunc(ordinaryRequests(run), g.served)
}

// ordinaryRequests returns the operations of a run, without the extra ones that a cut-off node need not serve.
func ordinaryRequests(run *labs.Run) (ops []*history.Op) {
	for i := range run.History.Ops {
		if op := &run.History.Ops[i]; op.ClientFault != nemesis.CutOff {
			ops = append(ops, op)
		}
	}
	return ops
}

// cleaned removes the path of the build folder from a reason.
func (g *Grader) cleaned(why string) string {
	if g.Folder == "" {
		return why
	}
	return strings.ReplaceAll(why, g.Folder+string(filepath.Separator), "")
}

// findInRun is like find without the conditions of a task. A node that crashed or violated the protocol fails every
// guarantee.
func (g *Grader) findInRun(run *labs.Run, id string) finding {
	i := slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == id })
	if i < 0 {
		const why = "the guarantee was not judged"
		return finding{id: id, verdict: history.Undetermined, why: why, kind: why}
	}
	j := run.Judged[i]
	switch {
	case hasCrash(run):
		return finding{id: id, verdict: history.Fail, why: run.Reason, kind: crashed}
	case j.Verdict == history.Fail:
		f := finding{id: id, verdict: history.Fail, why: j.Reason, kind: cmp.Or(inWords(j.Anomaly), j.Name+" did not hold")}
		if hasCode(j.Anomaly) { // the reason has the code, but does not define it
			f.why = f.kind + ": " + f.why
		}
		return f
	case len(run.Broken) > 0 && g.Ordinary:
		const kind = "the simulator stopped a node, as it does for a busy loop or for too much memory"
		return finding{id: id, verdict: history.Undetermined, why: run.Reason, kind: kind, provoked: true}
	case len(run.Broken) > 0:
		const kind = "the machine was too busy, or a node reached a limit of the runtime"
		return finding{id: id, verdict: history.Undetermined, why: run.Reason, kind: kind, chance: true}
	case run.Whole == history.Undetermined, run.Ineffective != "":
		const kind = "a fault did not take effect, or the run was incomplete"
		chance := run.Chance || run.Reason == ""
		return finding{id: id, verdict: history.Undetermined, why: cmp.Or(run.Reason, run.Ineffective), kind: kind, chance: chance}
	}
	f := finding{id: id, verdict: j.Verdict, why: j.Reason, chance: j.Chance || j.Verdict == history.NotJudged}
	f.kind = fmt.Sprintf("replies that %s %s needs, such as the final reads, were missing or inconclusive", id, j.Name)
	if f.chance {
		f.kind = fmt.Sprintf("too few operations or faults exercised %s %s", id, j.Name)
	}
	return f
}

// A tally aggregates the results of one guarantee over the runs of a task.
type tally struct {
	pooled     bool    // only a violation counts against the guarantee
	held, open int     // runs in which it held, and runs that did not judge it and do not count against it
	unmet      int     // the open runs that lacked only Task.Needs
	lost       bool    // some run counts against the guarantee
	first      finding // the first of the worst findings against it, or else that of the first open run
	seed       seed    // the seed of that finding
	run        *labs.Run
}

func (t *tally) add(f finding, s seed, run *labs.Run) {
	switch {
	case f.verdict == history.Pass:
		t.held++
	case f.chance || t.pooled && !f.against():
		if t.open++; t.open == 1 && !t.lost {
			t.first, t.seed, t.run = f, s, run
		}
		if f.unmet {
			t.unmet++
		}
	case !t.lost || t.first.verdict < f.verdict: // a violation outranks an unknown result
		t.lost = true
		t.first, t.seed, t.run = f, s, run
	}
}

// decided reports whether the task skips the rest of its planned runs. That is so if none of its guarantees can earn
// points any more. After one violation, a pooled task is content with two runs for its other guarantees, because the runs
// of a broken program can cost ten times the usual CPU time. A lack of judged runs ends the task only if settled is true;
// see [Grader.settled].
func (t *Task) decided(tallies []tally, planned int, settled bool) bool {
	violated := slices.ContainsFunc(tallies, func(of tally) bool { return of.lost })
	return !slices.ContainsFunc(tallies, func(of tally) bool {
		if settled && !t.judgedEnough(&of, planned) {
			return false
		}
		content := t.Credit == Pooled && violated && of.held+of.open >= 2
		return t.Credit == EachSeed || !of.lost && !content
	})
}

// judgedEnough reports whether enough of the runs judge a guarantee. It assumes that those not in the tally do.
func (t *Task) judgedEnough(of *tally, runs int) bool {
	judged := runs - of.open
	if t.Credit == Pooled {
		return judged >= t.quorum(runs)
	}
	// With few seeds, one run without samples for Task.Needs must not cost the whole task.
	return judged > 0 && judged+of.unmet >= t.quorum(runs)
}

// quorum returns how many of the task's runs must judge a guarantee.
func (t *Task) quorum(runs int) int {
	if t.Credit == Pooled {
		return (runs + 2) / 3
	}
	return runs/2 + 1
}

// score sets the points, the verdict and the start of the reason of a guarantee from its tally. [feedback.explain]
// completes the reason.
func (g *Grader) score(t *Task, e *Earned, of *tally, all int) {
	judged := all - of.open
	enough := t.judgedEnough(of, all)
	against := ""
	if of.lost {
		e.Verdict = of.first.verdict
		what := map[history.Verdict]string{
			history.Fail: "violated", history.Undetermined: "could not be judged",
		}[e.Verdict]
		switch {
		case of.seed.secret:
			against = what + " in a run with a secret seed"
		case g.Show.Public == ShowAll:
			against = fmt.Sprintf("%s with seed %d", what, of.seed.number)
		default:
			against = what + " in a run"
		}
	}
	switch {
	case t.Credit == EachSeed && enough && of.lost:
		e.Verdict, e.Points = max(e.Verdict, history.Undetermined), share(e.Most, of.held, judged)
		e.Why = fmt.Sprintf("held in %d of %s; %s", of.held, plural.Count(judged, "run"), against)
	case of.lost:
		e.Why = against
	case !enough:
		e.Verdict = history.Undetermined
		e.Why = fmt.Sprintf("could not be judged in %d of %s", of.open, plural.Count(all, "run"))
	default:
		e.Verdict, e.Points, e.Why = history.Pass, float64(e.Most), "held in "+runs(of.held, all)
	}
}

// runs describes in how many of the runs a guarantee held.
func runs(held, all int) string {
	switch {
	case all == 1:
		return "the only run"
	case held == all:
		return fmt.Sprintf("all %d runs", all)
	}
	return fmt.Sprintf("%d of %d runs, and could not be judged in the rest", held, all)
}
