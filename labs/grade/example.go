package grade

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes/wire"
)

// What is done for examples, at most. It is counted in runs and seconds that are simulated, so that every machine finds the same.
const (
	examplesMost = 3                // of one grade
	seedsMore    = 100              // that a student is to try where these do not show it
	seedsTried   = 8                // until the faults of a secret run break the promise under a seed that anybody may know
	shrinkFor    = 4                // how many runs as long as the first may be spent on making one smaller
	around       = 10 * time.Second // of a run, beside its load
	opsMost      = 12               // that are told in words
	faultsMost   = 12               // that are listed
	wordsMost    = 300              // letters of a request or reply
)

// teach finds a small example of how a promise broke. Nothing of a run with a secret seed is shown but its faults, to a tenth of a
// second: what is seen comes of a run of the same faults under a seed that is not secret. (A program could print what it is
// given at random, from which its seed might be found.)
func (g *Grader) teach(ctx context.Context, p Program, e *Earned, of *tally) {
	run, id := of.run, of.first.id
	if of.seed.secret {
		if run = g.unveiled(ctx, p, of.run, id); run == nil {
			o := of.run.Again()
			o.Plan, o.Seed = rounded(o.Plan), 1
			e.Repeat = g.Typed(o, seedsMore)
			e.Example = &Example{Words: []string{"The same faults do it now and then: try more seeds."}, Plan: g.plan(&labs.Run{Schedule: o.Plan, Topology: of.run.Topology})}
			return
		}
	}
	if !p.Real {
		run = g.smaller(ctx, p, run, id)
	}
	g.show(e, run, id)
}

// show tells of a run that a student may know, in which the promise of that id broke.
func (g *Grader) show(e *Earned, run *labs.Run, id string) {
	e.Repeat = g.Typed(run.Options, 1)
	words := slices.DeleteFunc(g.words(run, id), func(w string) bool { return strings.Contains(e.Why, w) })
	e.Example = &Example{Words: append(words, g.diagnostics(run)...), Picture: g.Draw(run, id)}
	if len(run.Options.Plan) > 0 {
		e.Example.Plan = g.plan(run)
		if note := g.Lab.PlanNote(run.Schedule); note != "" {
			e.Example.Words = append(e.Example.Words, note)
		}
	}
}

// diagnostics returns the unhandled message types, the exceptions and the message counts of a run. A program chooses
// their text, so the run must not have a secret seed.
func (g *Grader) diagnostics(run *labs.Run) (words []string) {
	for _, problem := range run.Diagnostics.Problems() {
		words = append(words, g.cleaned(problem))
	}
	if sent := run.Diagnostics.Sent(); sent != "" {
		words = append(words, sent)
	}
	return words
}

// rounded is a schedule without what only its seed could say.
func rounded(s nemesis.Schedule) nemesis.Schedule {
	const tenth = 100 * time.Millisecond
	s = slices.Clone(s)
	for i := range s {
		s[i].At, s[i].For = s[i].At.Truncate(tenth), max(s[i].For.Truncate(tenth), tenth)
		if d := s[i].Damage; d != nil {
			damage := *d
			damage.Seed = uint64(i + 1)
			s[i].Damage = &damage
		}
		if step := s[i].Step; step != nil {
			coarse := *step
			coarse.After = coarse.After.Truncate(time.Millisecond)
			s[i].Step = &coarse
		}
	}
	return s
}

// unveiled is a run with the faults of a secret one under a seed that is not secret, in which the same promise breaks; nil if
// none of a few seeds shows it.
func (g *Grader) unveiled(ctx context.Context, p Program, run *labs.Run, id string) *labs.Run {
	if p.Real {
		return nil
	}
	o := run.Again()
	o.Plan, o.Nemesis, o.Seed = rounded(o.Plan), []string{"plan"}, 1
	return g.breaking(ctx, p, o, id, seedsTried)
}

// breaking is the first run with this seed, or one of those after it, in which a promise breaks; nil if it does in none.
func (g *Grader) breaking(ctx context.Context, p Program, o labs.Options, id string, seeds int) *labs.Run {
	for range seeds {
		o.Start = p.Start(ctx, o)
		if run, err := one(ctx, g.Lab, o); err == nil && !run.Stopped && find(run, id).verdict == history.Fail {
			return run
		}
		o.Seed++
	}
	return nil
}

// smaller is the smallest run found in which the promise breaks as in this one. Faults are left out first: which of them it takes
// says most, and shrinking in full would take longer than there is time.
func (g *Grader) smaller(ctx context.Context, p Program, run *labs.Run, id string) *labs.Run {
	for i := 0; i < len(run.Schedule); {
		o := run.Again()
		o.Nemesis, o.Plan = []string{"plan"}, slices.Delete(slices.Clone(o.Plan), i, i+1)
		if less := g.breaking(ctx, p, o, id, 2); less != nil {
			run = less
		} else {
			i++
		}
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	alone := *run
	alone.Judged = slices.DeleteFunc(slices.Clone(run.Judged), func(j labs.Judged) bool { return j.ID != id || j.Verdict != history.Fail })
	alone.Options.Nemesis = []string{"plan"}
	spent := time.Duration(0)
	small, _ := labs.Shrink(ctx, g.Lab, &alone, p.Start(ctx, run.Options), func(r *labs.Run, _ bool) {
		if spent += r.Options.Time + around; spent >= shrinkFor*(run.Options.Time+around) {
			stop()
		}
	})
	if small == nil {
		return run
	}
	return small
}

// plan is the faults of a run as a person would write them.
func (g *Grader) plan(run *labs.Run) string {
	s := run.Schedule
	if g.Lab.Ground != nil {
		s = s.Unlinked(g.Lab.Ground(run.Topology))
	}
	var text bytes.Buffer
	if err := nemesis.WriteYAML(&text, s); err != nil {
		return ""
	}
	return text.String()
}

// words say what happened in a run in which a promise broke.
func (g *Grader) words(run *labs.Run, id string) []string {
	o := run.Options
	all := []string{fmt.Sprintf("%d nodes, %d clients, %s of requests", len(run.Topology.Members), o.Clients, o.Time)}
	all = append(all, run.CitedFaults(faultsMost)...)
	all = append(all, g.cleaned(find(run, id).why))
	codec, err := wire.New(append(slices.Clip(g.Lab.System.Bodies), wire.Error{})...)
	if err != nil {
		return all
	}
	say := func(body any) string {
		text, err := codec.Encode(body)
		if err != nil || body == nil {
			return "no answer"
		}
		if r := []rune(string(text)); len(r) > wordsMost {
			return string(r[:wordsMost]) + "..."
		}
		return string(text)
	}
	for _, j := range run.Judged {
		if j.ID != id || j.Verdict != history.Fail {
			continue
		}
		for _, i := range j.Ops[:min(len(j.Ops), opsMost)] {
			if i >= 0 && i < len(run.History.Ops) {
				op := &run.History.Ops[i]
				all = append(all, fmt.Sprintf("at %.3f s %s asked %s: %s -> %s", op.Call.Seconds(), op.Client, op.Node, say(op.In), say(op.Out)))
			}
		}
	}
	return all
}
