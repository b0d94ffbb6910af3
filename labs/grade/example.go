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
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes/wire"
)

// Limits on the search for examples. They count runs and simulated time, so that every machine finds the same examples.
const (
	maxExamples     = 3                // examples per grade
	suggestedSeeds  = 100              // seeds that a student is told to try if no example is found
	seedsTried      = 8                // public seeds with which the faults of a secret run are tried
	shrinkBudget    = 4                // the budget for shrinking, in multiples of the original run's length
	runOverhead     = 10 * time.Second // the length of a run in addition to its load
	maxListedOps    = 12               // operations that are listed
	maxListedFaults = 12               // faults that are listed
	maxBodyChars    = 300              // characters of a request or reply
)

// findExample finds a small example of a violation. Of a run with a secret seed it reveals only the faults, rounded to 0.1 s.
// Everything else comes from a run with those faults and a public seed, because a program could print its random inputs, from
// which the seed might be recovered.
func (g *Grader) findExample(ctx context.Context, p Program, e *Earned, of *tally) {
	run, id := of.run, of.first.id
	if of.seed.secret {
		if run = g.withPublicSeed(ctx, p, of.run, id); run == nil {
			o := of.run.Again()
			o.Plan, o.Seed = rounded(o.Plan), 1
			e.Repeat = g.Typed(o, suggestedSeeds)
			e.Example = &Example{
				Words: []string{"These faults cause the violation only with some seeds: try more seeds."},
				Plan:  g.plan(&labs.Run{Schedule: o.Plan, Topology: of.run.Topology}),
			}
			return
		}
	}
	if !p.Real {
		run = g.shrink(ctx, p, run, id)
	}
	g.show(e, run, id)
}

// show fills in e's example from a run that violated the guarantee id. The run must not have a secret seed.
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

// rounded returns a copy of a schedule without the details that could reveal its seed.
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

// withPublicSeed reruns the faults of a secret-seed run with public seeds, and returns a run that violates the same
// guarantee. It returns nil if [seedsTried] seeds produce no such run, or if the program runs in real time.
func (g *Grader) withPublicSeed(ctx context.Context, p Program, run *labs.Run, id string) *labs.Run {
	if p.Real {
		return nil
	}
	o := run.Again()
	o.Plan, o.Nemesis, o.Seed = rounded(o.Plan), []string{"plan"}, 1
	return g.firstViolation(ctx, p, o, id, seedsTried)
}

// firstViolation tries the given number of seeds from o.Seed on. It returns the first run that violates the guarantee id, or nil.
func (g *Grader) firstViolation(ctx context.Context, p Program, o labs.Options, id string, seeds int) *labs.Run {
	for range seeds {
		o.Start = p.Start(ctx, o)
		if run, err := runOnce(ctx, g.Lab, o); err == nil && !run.Stopped && find(run, id).verdict == history.Fail {
			return run
		}
		o.Seed++
	}
	return nil
}

// shrink returns the smallest run that it finds with the same violation. It removes faults first, because the necessary faults
// are the most useful hint, and there is no time for full shrinking.
func (g *Grader) shrink(ctx context.Context, p Program, run *labs.Run, id string) *labs.Run {
	for i := 0; i < len(run.Schedule); {
		o := run.Again()
		o.Nemesis, o.Plan = []string{"plan"}, slices.Delete(slices.Clone(o.Plan), i, i+1)
		if less := g.firstViolation(ctx, p, o, id, 2); less != nil {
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
		if spent += r.Options.Time + runOverhead; spent >= shrinkBudget*(run.Options.Time+runOverhead) {
			stop()
		}
	})
	if small == nil {
		return run
	}
	return small
}

// plan returns the faults of a run as a YAML plan.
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

// words returns the lines that describe a violation: the size of the run, its faults, the reason and the cited operations.
func (g *Grader) words(run *labs.Run, id string) []string {
	o := run.Options
	all := []string{fmt.Sprintf("%s, %s, %s of requests",
		judging.Count(len(run.Topology.Members), "node"), judging.Count(o.Clients, "client"), o.Time)}
	all = append(all, run.CitedFaults(maxListedFaults)...)
	all = append(all, g.cleaned(find(run, id).why))
	codec, err := wire.New(append(slices.Clip(g.Lab.System.Bodies), wire.Error{})...)
	if err != nil {
		return all
	}
	say := func(body any) string {
		text, err := codec.Encode(body)
		if err != nil || body == nil {
			return "no reply"
		}
		if r := []rune(string(text)); len(r) > maxBodyChars {
			return string(r[:maxBodyChars]) + "..."
		}
		return string(text)
	}
	for _, j := range run.Judged {
		if j.ID != id || j.Verdict != history.Fail {
			continue
		}
		for _, i := range j.Ops[:min(len(j.Ops), maxListedOps)] {
			if i >= 0 && i < len(run.History.Ops) {
				op := &run.History.Ops[i]
				all = append(all, fmt.Sprintf("at %.3f s %s sent to %s: %s -> %s",
					op.Call.Seconds(), op.Client, op.Node, say(op.In), say(op.Out)))
			}
		}
	}
	return all
}
