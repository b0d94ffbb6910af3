package labs

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/guidance"
	"faultlab/labs/internal/verdict"
	"faultlab/nemesis"
)

// This file chooses the faults of the first runs of a set, so that a small set judges every guarantee.
//
// Most checks of a fault need it to be active alone for several seconds, which few random schedules offer. For each of
// the first runs, the planner generates many schedules without running them, and picks the one that best fits the
// guarantees that no earlier run has judged. Each candidate is the seed with a value of Options.Vary, so the chosen
// run is reproduced like any other.

const (
	coverRuns = guidance.Planned // only the first runs of a set are planned

	coverLag        = 4   // a run is planned without the verdicts of the 3 runs before it, so 4 can run in parallel
	coverAnyFrom    = 6   // before this position, only odd seeds are planned
	coverHardFrom   = 2   // replaces coverAnyFrom while a guarantee with Needs is unjudged
	coverCandidates = 100 // schedules that are compared in one round
	coverRounds     = 5   // rounds of mutation after the first choice

	quietBefore = 3 * time.Second  // a fault is isolated if no other fault was active for this long before it
	longEnough  = 10 * time.Second // a longer fault fits a guarantee no better
	goodFit     = 6400             // the fit of one isolated fault of 8 s
	neededFit   = 1600             // the least fit of one fault that Guarantee.Needs lists
	leastFit    = 100              // the fit of a schedule that exercises a guarantee without an isolated fault
)

// A planner chooses the faults for the first seeds of a multi-seed run. It is not safe for concurrent use.
type planner struct {
	lab        Lab
	o          Options // resolved; Seed is the first seed of the whole set
	ground     nemesis.Ground
	cluster    Cluster // never run: it only shows which faults the runtime supports
	release    func()  // releases cluster
	guarantees []Guarantee

	oneNodeDown nemesis.Schedule // a sample, to find the guarantees that the loss of one node exercises

	fits  [][]int        // by position in the whole set, then by guarantee: the fit of the chosen schedule
	tried map[string]int // isolated faults so far, by name and by target
}

// covers reports whether a [planner] chooses the faults for the first seeds of a multi-seed run. It is false if a known
// bug is enabled, because the stated number of seeds that catches the bug assumes each seed's own random faults.
func (o Options) covers() bool {
	random := slices.Contains([]string{"", "all", "swarm"}, strings.Join(o.Nemesis, ","))
	repeatable := !o.Real && o.Plan == nil && len(o.Vary) == 0
	return o.Set.Cover && o.Set.Offset < coverRuns && o.Bug == "" && random && repeatable
}

// newPlanner returns the planner of a multi-seed run; the caller must release it.
func newPlanner(lab Lab, shared *Run) (p *planner, err error) {
	o, topology := shared.Options, shared.Topology
	o.Seed -= uint64(o.Set.Offset)
	p = &planner{lab: lab, o: o, ground: lab.ground(topology, o), tried: map[string]int{}}
	p.guarantees = lab.Promises(topology, o.Demands)
	p.oneNodeDown = nemesis.Schedule{{Kind: "pause", Form: "one", For: longEnough, Nodes: topology.IDs()[:1]}}
	if p.cluster, p.release, err = o.unstarted(lab, topology); err != nil {
		return nil, err
	}
	return p, nil
}

// planFirst chooses the faults for the first seeds of a multi-seed run, if planning applies. It passes each run to the
// function start, until that function returns false or the multi-seed run stops.
func (r *runner) planFirst(start func(pendingRun) bool) (err error) {
	if !r.o.covers() {
		return nil
	}
	defer Recover(&err)
	p, unstarted := newPlanner(r.lab, r.shared)
	if unstarted != nil { // the first run reports the error
		return nil
	}
	defer p.release()
	for range r.o.Set.Offset { // the verdicts of other parts are not available here
		p.next(nil, nil)
	}
	for i := 0; r.o.Set.Offset+i < coverRuns && (r.count == 0 || i < r.count); i++ {
		known, ok := r.finished.await(max(0, i+1-coverLag))
		allJudged := len(known) > 0 && len(p.unjudged(known)) == 0
		plan := func(own []uint64) []uint64 { return p.next(known, own) }
		if !ok || allJudged || !start(r.next(i, plan)) {
			break
		}
	}
	return nil
}

// unjudged returns the indexes of the guarantees and checks that count towards the verdict and that none of the given
// finished runs has judged. Before any run has finished, it returns the guarantees that need particular faults.
func (p *planner) unjudged(known []Line) (indexes []int) {
	for i, g := range p.guarantees {
		judged := slices.ContainsFunc(known, func(l Line) bool {
			return i < len(l.verdicts) && (l.verdicts[i] == history.Pass || l.verdicts[i] == history.Fail)
		})
		if judged || p.o.whyUnjudgeable(g) != "" || p.o.Tier(g) == TierAdvisory {
			continue
		}
		if len(known) > 0 || g.Exercised != nil || len(g.Needs) > 0 {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// next returns Options.Vary for the next run, or nil if that run keeps the faults that own selects. The parameter
// known holds the results of the first runs in this part of the seed range.
func (p *planner) next(known []Line, own []uint64) []uint64 {
	position := len(p.fits)
	seed := p.o.Seed + uint64(position)
	wanted := p.unjudged(known)
	o := p.o
	o.Seed, o.Vary = seed, own
	s, _, _ := presetSchedule(p.lab, o, p.ground, p.cluster) // the run reports an error
	best := p.candidate(nil, nil, s, wanted)
	hard := slices.ContainsFunc(wanted, func(g int) bool { return len(p.guarantees[g].Needs) > 0 })
	anyTurn := position >= coverAnyFrom && len(known) > 0 || position >= coverHardFrom && hard
	if len(wanted) > 0 && (seed%2 == 1 || anyTurn) {
		best = p.search(seed, best, wanted, len(known))
	}
	all := make([]int, len(p.guarantees)) // a later run may want other guarantees
	for g := range all {
		all[g] = g
	}
	p.fits = append(p.fits, p.candidate(best.vary, best.base, best.schedule, all).fits)
	for i, f := range best.schedule {
		if isolated(best.schedule, i) {
			p.tried[verdict.FaultName(f.Kind, f.Form)]++
			p.tried[faultTarget(f)]++
		}
	}
	return best.vary
}

// search returns the best schedule that it finds for a seed, or the seed's own schedule if none is better. It picks the
// best among the timed schedules of many odd seeds, and then improves it with one mutation per round.
func (p *planner) search(seed uint64, own candidate, wanted []int, known int) candidate {
	r := generator(seed, "cover")
	mutate := func(s nemesis.Schedule, seed uint64) nemesis.Schedule {
		return mutated(p.lab, p.o, p.ground, p.cluster, s, seed)
	}
	candidates := []candidate{own}
	for range coverCandidates {
		source := r.Uint64N(100_000) | 1
		base := p.generate(source)
		candidates = append(candidates, p.candidate([]uint64{source}, base, mutate(base, seed), wanted))
	}
	wanted = distinctNeeds(candidates, wanted)
	best := p.best(candidates, wanted, known)
	for round := 0; round < coverRounds && best.vary != nil; round++ {
		candidates = []candidate{best}
		for range coverCandidates {
			change := r.Uint64N(10_000)
			base := mutate(best.base, change)
			candidates = append(candidates, p.candidate(append(slices.Clip(best.vary), change), base, mutate(base, seed), wanted))
		}
		best = p.best(candidates, wanted, known)
	}
	return best
}

// generate returns the timed schedule of a seed, or nil if there is none; the run then reports the error.
func (p *planner) generate(seed uint64) nemesis.Schedule {
	o := p.o
	o.Seed = seed
	s, _, _ := timedSchedule(p.lab, o, p.ground, p.cluster)
	return s
}

// A candidate is a schedule that a run could have.
type candidate struct {
	vary     []uint64
	base     nemesis.Schedule // the schedule before the last mutation, which is that of the run's own seed
	schedule nemesis.Schedule
	fits     []int // by guarantee
}

// candidate returns a schedule with its fits for the wanted guarantees. Its other fits are 0.
func (p *planner) candidate(vary []uint64, base, s nemesis.Schedule, wanted []int) candidate {
	c := candidate{vary: vary, base: base, schedule: s, fits: make([]int, len(p.guarantees))}
	weights := make([]int, len(s))
	for i := range s {
		weights[i] = p.weight(s, i)
	}
	for _, g := range wanted {
		c.fits[g] = p.fit(p.guarantees[g], s, weights)
	}
	return c
}

// weight returns the contribution of fault s[i] to [planner.fit]: the square of its duration in tenths of a second, or
// 0 if the fault is not [isolated]. A fault counts less if earlier runs had it, because Guarantee.Exercised may accept
// more faults than the checker does.
func (p *planner) weight(s nemesis.Schedule, i int) int {
	if !isolated(s, i) {
		return 0
	}
	f := s[i]
	tenths := int(min(f.For, longEnough) / (100 * time.Millisecond))
	return tenths * tenths / (1 + p.tried[verdict.FaultName(f.Kind, f.Form)] + 4*p.tried[faultTarget(f)])
}

// fit estimates how likely a run with schedule s is to judge g. It is 0 if s does not exercise g. If the loss of one
// node exercises g, other faults count little: such a guarantee often does not apply under larger faults.
func (p *planner) fit(g Guarantee, s nemesis.Schedule, weights []int) int {
	if g.Unexercised(s) != "" {
		return 0
	}
	oneNodeSuffices := g.Unexercised(p.oneNodeDown) == ""
	sum := leastFit
	for i, f := range s {
		switch {
		case covers(g.Needs, f) && f.Step == nil:
			sum += neededFit + weights[i]/4
		case len(g.Needs) > 0 || weights[i] == 0 || g.Unexercised(s[i:i+1]) != "":
		case oneNodeSuffices && !downsOneNode(f):
			sum += weights[i] / 16
		default:
			sum += weights[i]
		}
	}
	return sum
}

// downsOneNode reports whether f kills, pauses or cuts off exactly one node.
func downsOneNode(f nemesis.Fault) bool {
	return slices.Contains([]string{"one", "one-node", "leader"}, f.Form) && DownsOne(nemesis.Schedule{f}) == ""
}

// distinctNeeds removes duplicates from guarantees. Two guarantees are duplicates if every candidate schedule fits both
// equally well. This keeps a fault from scoring higher just because several guarantees need it.
func distinctNeeds(candidates []candidate, guarantees []int) (distinct []int) {
	for _, g := range guarantees {
		same := func(other int) bool {
			return !slices.ContainsFunc(candidates, func(c candidate) bool { return c.fits[g] != c.fits[other] })
		}
		if !slices.ContainsFunc(distinct, same) {
			distinct = append(distinct, g)
		}
	}
	return distinct
}

// best returns the first candidate with the highest score. Each wanted guarantee adds points, with diminishing returns.
// Earlier runs whose results are not yet known count towards a guarantee, so consecutive runs aim at different
// guarantees.
func (p *planner) best(candidates []candidate, wanted []int, known int) candidate {
	scores := make([]int, len(candidates))
	for _, g := range wanted {
		pending, points := 0, 1000
		if len(p.guarantees[g].Needs) > 0 { // other faults rarely get it judged, so random runs will not cover it
			points *= 4
		}
		for position, fits := range p.fits {
			if i := position - p.o.Set.Offset; i < 0 || i >= known {
				pending += fits[g]
			}
		}
		for i, c := range candidates {
			total := pending + c.fits[g]
			scores[i] += points * total / (total + goodFit)
		}
	}
	return candidates[slices.Index(scores, slices.Max(scores))]
}

// isolated reports whether s[i] starts at a fixed time, and no other fault overlaps or closely precedes it.
func isolated(s nemesis.Schedule, i int) bool {
	f := s[i]
	disturbs := func(other nemesis.Fault) bool {
		end := other.At + other.For
		if other.Step != nil {
			end += other.Step.Within + other.Step.After
		}
		return other.At < f.At+f.For && end+quietBefore > f.At
	}
	return f.Step == nil && !slices.ContainsFunc(s[:i], disturbs) && !slices.ContainsFunc(s[i+1:], disturbs)
}

// faultTarget identifies a fault by its kind, its form and its target.
func faultTarget(f nemesis.Fault) string {
	return fmt.Sprint(f.Kind, f.Form, f.Role, f.Group, f.Nodes)
}
