package labs

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes/coverage"
)

// A Set is the result of a multi-seed run of one lab. It is the content of summary.json.
type Set struct {
	Format     int             `json:"format"`
	Lab        string          `json:"lab"`
	On         string          `json:"on"`
	Nemesis    string          `json:"nemesis"`
	Nodes      int             `json:"nodes"`
	Bug        string          `json:"bug,omitempty"`
	Image      string          `json:"image,omitempty"`
	Pinned     []string        `json:"set,omitempty"`   // knobs or settings that all runs have, as "name=value"
	Knobs      string          `json:"knobs,omitempty"` // see Options; empty for KnobsAuto
	Seed       uint64          `json:"seed"`            // the first seed
	Seeds      int             `json:"seeds"`           // the number of planned runs
	Share      *Share          `json:"part,omitempty"`  // set if the seeds are one part of a larger range
	Verdict    history.Verdict `json:"verdict"`
	Reason     string          `json:"reason,omitempty"`
	Guarantees []Count         `json:"guarantees"`
	Runs       []Line          `json:"runs"`                // the finished runs, in seed order
	Unreached  []string        `json:"unreached,omitempty"` // probes of the lab's system that no run reached
	Reached    []string        `json:"reached,omitempty"`   // probes that some run reached
	Struck     []string        `json:"struck,omitempty"`    // faults that took effect, by kind and form
	Sum        *Sum            `json:"sum,omitempty"`       // the form in which sets are added up

	Coverage *coverage.Count `json:"coverage,omitempty"` // of all runs together; see Run.Coverage

	Description json.RawMessage `json:"description,omitempty"` // see Lab.Description

	profile  *coverage.Profile // that Coverage counts
	optional map[string]bool   // ids of the checks that the set may leave unjudged
}

// A Count says how often a guarantee got each verdict.
type Count struct {
	ID        string `json:"id"`
	Name      string `json:"name"`
	Statement string `json:"statement"`
	Tier      Tier   `json:"tier"` // in these runs; see Options.Tier
	Pass      int    `json:"pass"`
	Fail      int    `json:"fail"`
	Unknown   int    `json:"unknown"`
	NotJudged int    `json:"not_judged"`
	Chance    int    `json:"unknown_by_chance,omitempty"` // part of Unknown; see history.Result.Chance
	Asserted  bool   `json:"asserted,omitempty"`          // see Guarantee
	Once      bool   `json:"once,omitempty"`              // see Guarantee
}

// Judged returns the number of runs that judged the guarantee.
func (c Count) Judged() int { return c.Pass + c.Fail + c.Unknown }

// Enough reports whether at least 5% of the runs judged the guarantee. Runs that were unknown for lack of samples do not count
// as judged; if Enough is true, they are excused.
func (c Count) Enough(runs int) bool { return (c.Judged()-c.Chance)*20 >= runs }

// Verdict returns the guarantee's verdict in a set with that number of runs.
func (c Count) Verdict(runs int) history.Verdict {
	switch {
	case c.Fail > 0:
		return history.Fail
	case c.Unknown > c.Chance, c.Chance > 0 && !c.Enough(runs), c.Unmet():
		return history.Undetermined
	case c.Pass > 0:
		return history.Pass
	}
	return history.NotJudged
}

// A Line summarizes one run of a set.
type Line struct {
	Seed       uint64          `json:"seed"`
	Verdict    history.Verdict `json:"verdict"`
	Reason     string          `json:"reason,omitempty"`
	Findings   []Finding       `json:"findings,omitempty"` // guarantees that failed or are unknown, except advisory ones
	Operations Operations      `json:"operations"`
	Folder     string          `json:"folder,omitempty"` // the run folder, if the run was saved
	// Excused means that the run is unknown only by chance, such as for lack of samples, and that other runs judged what it did
	// not. The set can still pass.
	Excused bool     `json:"excused,omitempty"`
	Vary    []uint64 `json:"vary,omitempty"`  // see Options
	Knobs   []string `json:"knobs,omitempty"` // see Run.Knobs

	Impact *Impact `json:"-"` // see Run.Impact; Sum.Impact has the total

	First string    `json:"-"` // the id of the most basic violation; see Run.Violations
	Notes []Finding `json:"-"` // advisory checks that failed

	Whole         history.Verdict     `json:"-"` // the verdict that belongs to Reason
	chance        bool                // Reason says only that generated faults never took effect
	faults        map[string]bool     // by scheduled kind and form: whether such a fault took effect
	verdicts      []history.Verdict   // by guarantee
	could         []bool              // by guarantee: the run's schedule could exercise it
	stepTriggered bool                // the faults were step-triggered, so availability guarantees are left to other runs
	asserted      map[string]asserted // by id, until Set.addAssertions moves them to verdicts
}

// A Finding is a guarantee that failed or is unknown in one run.
type Finding struct {
	ID      string          `json:"id"`
	Name    string          `json:"name"`
	Verdict history.Verdict `json:"verdict"`
	Reason  string          `json:"reason"`
	Chance  bool            `json:"by_chance,omitempty"` // see history.Result.Chance
}

// DoSet performs count runs with consecutive seeds from o.Seed, up to GOMAXPROCS at a time. keep is called concurrently with
// each run, and returns the folder in which it saved the run, if any; the set does not retain the run. done is called with each
// line, sequentially and in seed order. An error in one run ends the set.
//
// When ctx ends, the runs in progress are judged by their history so far, and no more runs start.
func DoSet(ctx context.Context, lab Lab, o Options, count int, keep func(*Run) (folder string, err error), done func(Line)) (*Set, error) {
	return doSet(ctx, context.Background(), lab, o, count, keep, done)
}

// DoFor is like DoSet, but starts runs until d has passed, and always at least one. The result is the same as that of DoSet with
// the same number of runs.
func DoFor(ctx context.Context, lab Lab, o Options, d time.Duration, keep func(*Run) (folder string, err error), done func(Line)) (*Set, error) {
	begin, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	return doSet(ctx, begin, lab, o, 0, keep, done)
}

// A pendingRun is a run that is to start, and a runOutcome is its result. i is the position of the run in the set.
type (
	pendingRun struct {
		i       int
		vary    []uint64
		planned bool // the planner chose vary
	}
	runOutcome struct {
		i       int
		line    Line
		reached map[string]int
		covered *coverage.Profile
		err     error
	}
)

// A runner does the runs of one set.
type runner struct {
	lab      Lab
	o        Options
	count    int // 0: until the time is over
	keep     func(*Run) (folder string, err error)
	search   *guidedSearch
	finished *progress
}

// doSet performs count runs. If count is 0, it starts runs until the context begin ends, and always at least one.
func doSet(ctx, begin context.Context, lab Lab, o Options, count int, keep func(*Run) (folder string, err error), done func(Line)) (*Set, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r := &runner{lab: lab, o: o, count: count, keep: keep, search: newGuidedSearch(o.Seed), finished: newProgress()}
	set := &Set{Format: Format, Lab: lab.Name, On: o.On, Bug: o.Bug, Image: o.Image, Seed: o.Seed, Seeds: count, Runs: []Line{}}
	shared, err := o.shared(lab)
	if err != nil {
		return nil, fmt.Errorf("seed %d: %w", o.Seed, err)
	}
	if set.Pinned = shared.Knobs(); o.Knobs != KnobsAuto {
		set.Knobs = o.Knobs
	}
	if set.Description = lab.Description; lab.Description != nil {
		set.Pinned = o.Settings.Words()
	}
	var failed error
	var guarantees []Guarantee
	stopped := false
	early := map[int]runOutcome{} // outcomes that wait for those of lower seeds
	for out := range r.start(ctx, begin) {
		early[out.i] = out
		for !stopped {
			next, ok := early[len(set.Runs)]
			if !ok {
				break
			}
			delete(early, next.i)
			// If an earlier seed of a simulation has started, the cause is a race in the system and not the user's setup.
			if line, unstarted := unstartedLine(next.err, len(guarantees)); unstarted && next.i > 0 && !o.Real {
				next.line, next.err = line, nil
			}
			if next.err != nil {
				failed = fmt.Errorf("seed %d: %w", o.Seed+uint64(next.i), next.err)
			} else {
				if next.i == 0 {
					guarantees = set.describe(lab, shared)
				}
				set.Runs = append(set.Runs, next.line)
				r.search.reach(next.reached)
				set.cover(next.covered)
				if done != nil {
					done(next.line)
				}
			}
			stopped = failed != nil || o.Set.FailFast && next.line.Verdict == history.Fail
			r.finished.update(set.Runs, stopped)
		}
		if stopped {
			cancel()
		}
	}
	if failed != nil {
		return nil, failed
	}
	stopped = stopped && len(set.Runs) != count
	if count == 0 || stopped {
		set.Seeds = len(set.Runs)
	}
	if o.thirdParty() { // third-party nodes seldom support all faults, so only the schedules decide what should be exercised
		lab.Faults = nil
	}
	set.addAssertions()
	set.judge(guarantees, lab.Faults, stopped)
	if set.profile != nil {
		set.Coverage = new(set.profile.Count())
	}
	if !o.thirdParty() {
		set.Reached, set.Unreached = r.search.splitProbes(lab.System.Probes)
		for _, probe := range set.Reached {
			set.Sum.Reached[probe] = 1
		}
	}
	return set, nil
}

// describe fills in the fields that all runs of the set share, and returns the guarantees.
func (s *Set) describe(lab Lab, run *Run) []Guarantee {
	s.Nodes, s.Nemesis = len(run.Topology.Members), strings.Join(run.Options.Nemesis, ",")
	guarantees := run.guarantees(lab)
	s.optional = map[string]bool{}
	for _, g := range guarantees {
		s.Guarantees = append(s.Guarantees, countOf(g))
		s.optional[g.ID] = !run.Options.requires(g) || g.Once
	}
	return guarantees
}

// start starts the runs and returns their outcomes, in any order. The channel is closed after the last outcome.
func (r *runner) start(ctx, begin context.Context) <-chan runOutcome {
	jobs, outcomes := make(chan pendingRun), make(chan runOutcome)
	parallel := runtime.GOMAXPROCS(0)
	if r.count > 0 {
		parallel = min(parallel, r.count)
	}
	if r.o.Real {
		parallel = 1
	}
	var workers sync.WaitGroup
	for range parallel {
		workers.Go(func() {
			for j := range jobs {
				outcomes <- r.do(ctx, j)
			}
		})
	}
	go func() {
		defer close(outcomes)
		defer workers.Wait()
		defer close(jobs)
		started, open := 0, true
		send := func(vary []uint64, planned bool) bool {
			if open = r.mayStart(begin, started) && r.send(ctx, begin, jobs, pendingRun{started, vary, planned}); open {
				started++
			}
			return open
		}
		first := func(vary []uint64) bool { return send(vary, vary != nil) }
		if err := planFirst(r.lab, r.o, r.count, r.finished, first); err != nil {
			outcomes <- runOutcome{i: started, err: err}
			return
		}
		for open && (r.count == 0 || started < r.count) {
			vary := r.o.Vary
			if r.o.usesGuidedSearch(r.lab) {
				vary = r.search.vary(ctx, started)
			}
			send(vary, false)
		}
	}()
	return outcomes
}

// mayStart reports whether run i may still start. On real time it first waits for the earlier runs, so that a set that
// has stopped starts no more processes or containers.
func (r *runner) mayStart(begin context.Context, i int) bool {
	earlier := 0
	if r.o.Real {
		earlier = i
	}
	_, ok := r.finished.await(earlier)
	return ok && (i == 0 || begin.Err() == nil)
}

// send hands a run to a worker. It returns false if ctx ends first or, for any run but the first, begin does.
func (r *runner) send(ctx, begin context.Context, jobs chan<- pendingRun, j pendingRun) bool {
	r.search.begin(j.vary)
	late := begin.Done()
	if j.i == 0 {
		late = nil
	}
	select {
	case jobs <- j:
		return true
	case <-late:
	case <-ctx.Done():
	}
	return false
}

// do performs a pending run.
func (r *runner) do(ctx context.Context, j pendingRun) runOutcome {
	o, keep := r.o, r.keep
	o.Seed, o.Vary, o.inSet = o.Seed+uint64(j.i), j.vary, true
	if o.Set.FailFast && keep != nil {
		keep = func(run *Run) (string, error) {
			if run.Verdict != history.Pass || !o.Brief { // the run may leave a folder, so no earlier run may have failed
				if _, ok := r.finished.await(j.i); !ok {
					return "", nil
				}
			}
			return r.keep(run)
		}
	}
	out := runOutcome{i: j.i}
	run, err := doAndKeep(ctx, r.lab, o, j.planned, keep, &out.line)
	r.search.learn(j.i, run)
	if out.err = err; err == nil {
		out.reached, out.covered = run.Reached, run.Coverage
	}
	return out
}

// doAndKeep performs one run, passes it to keep, and summarizes it in line. A planned run is expected to judge guarantees, so it
// does not count as step-triggered even if a mutation added such a fault.
func doAndKeep(ctx context.Context, lab Lab, o Options, planned bool, keep func(*Run) (string, error), line *Line) (run *Run, err error) {
	defer Recover(&err)
	run, err = Do(ctx, lab, o)
	if err != nil {
		return nil, err
	}
	*line = Line{Seed: o.Seed, Vary: o.Vary, Verdict: run.Verdict, Whole: run.Whole, Reason: run.Reason, Operations: run.operations(), chance: run.Chance, faults: run.faultEffects()}
	line.Knobs, line.Impact, line.asserted = run.Knobs(), run.Impact, map[string]asserted{}
	line.First, line.stepTriggered = run.firstViolation(), stepTriggered(run.Schedule) && !planned
	within := !line.stepTriggered && run.beyond(lab) == ""
	for _, j := range run.Judged {
		if j.Asserted {
			line.asserted[j.ID] = asserted{countOf(j.Guarantee), j.Verdict}
		} else {
			scheduled := j.Unexercised(run.Schedule) == "" && j.Evidence["fault_absent"] == nil
			line.verdicts = append(line.verdicts, j.Verdict)
			line.could = append(line.could, within && scheduled && o.whyUnjudgeable(j.Guarantee) == "")
		}
		switch f := (Finding{j.ID, j.Name, j.Verdict, j.Reason, j.Chance}); {
		case j.Tier != TierAdvisory && j.Verdict > history.Pass:
			line.Findings = append(line.Findings, f)
		case j.Verdict == history.Fail:
			line.Notes = append(line.Notes, f)
		}
	}
	if keep != nil {
		line.Folder, err = keep(run)
	}
	return run, err
}

// Of returns the reason of the finding with that guarantee id and verdict, or "" if the run has no such finding.
func (l Line) Of(id string, v history.Verdict) string {
	for _, f := range l.Findings {
		if f.ID == id && f.Verdict == v {
			return f.Reason
		}
	}
	return ""
}

// Why returns why the run did not pass.
func (l Line) Why() string {
	var whys []string
	for _, f := range l.Findings {
		if f.Verdict == l.Verdict {
			whys = append(whys, f.ID+" "+f.Name+": "+f.Reason)
		}
	}
	if l.Reason != "" {
		whys = append(whys, l.Reason)
	}
	return strings.Join(whys, "; ")
}

// SetRule states what a set needs in order to pass, in addition to every run having passed or being excused.
const SetRule = "each guarantee that the faults should exercise must be judged in at least 5% of the runs, " +
	"not counting runs with step-triggered faults"

// judge counts the verdicts of the lines and gives the set its own.
//
// A set gets the verdict of its worst run, except for runs that are excused. It is also unknown if a guarantee that it
// should exercise was judged in under 5% of its runs. It should exercise a guarantee if one of its schedules could, or if
// it picks from all of the lab's faults and the guarantee applies under each of them. Optional checks are exempt.
//
// stopped means that the set ended early at its first failure.
func (s *Set) judge(guarantees []Guarantee, faults []string, stopped bool) {
	should, could := make([]bool, len(s.Guarantees)), make([]bool, len(s.Guarantees))
	if len(faults) > 0 && (s.Nemesis == "all" || s.Nemesis == "swarm") {
		for i, g := range guarantees {
			should[i] = !slices.ContainsFunc(faults, func(spec string) bool {
				kind, _, _ := strings.Cut(spec, ":")
				return !slices.Contains(g.Under, spec) && !slices.Contains(g.Under, kind)
			})
		}
	}
	for _, line := range s.Runs {
		for _, f := range line.Findings {
			if i := slices.IndexFunc(s.Guarantees, func(c Count) bool { return c.ID == f.ID }); f.Chance && i >= 0 {
				s.Guarantees[i].Chance++
			}
		}
		for i, v := range line.verdicts {
			c := &s.Guarantees[i]
			could[i] = could[i] || line.could[i]
			should[i] = (should[i] || could[i]) && !s.optional[c.ID]
			switch v {
			case history.Pass:
				c.Pass++
			case history.Fail:
				c.Fail++
			case history.Undetermined:
				c.Unknown++
			default:
				c.NotJudged++
			}
		}
	}
	struck := map[string]bool{}
	for i := range s.Runs {
		line := &s.Runs[i]
		for spec, took := range line.faults {
			struck[spec] = struck[spec] || took
		}
		if line.Excused = s.excuses(line); line.Excused {
			s.Verdict = max(s.Verdict, history.Pass)
		} else {
			s.Verdict = max(s.Verdict, line.Verdict)
		}
	}
	for spec, took := range struck {
		if took {
			s.Struck = append(s.Struck, spec)
		}
	}
	slices.Sort(s.Struck)
	reasons := slices.Concat(s.causes(history.Fail), s.causes(history.Undetermined))
	if len(s.Runs) < s.Seeds {
		reasons = append(reasons, fmt.Sprintf("the set was interrupted after %d of %d runs", len(s.Runs), s.Seeds))
	}
	others := len(s.Runs)
	for _, line := range s.Runs {
		if line.stepTriggered {
			others--
		}
	}
	s.Sum = s.sum(should, could)
	var rare []string
	for _, p := range s.Sum.Guarantees {
		if p.rare(len(s.Runs), others) {
			rare = append(rare, p.ID)
		}
	}
	lacking := coverageGaps(rare, s.Sum.Guarantees)
	if stopped {
		reasons = append(reasons, "stopped at the first failure")
	} else {
		reasons = append(reasons, lacking...)
	}
	if len(lacking) > 0 || len(s.Runs) < s.Seeds || len(s.Runs) == 0 {
		s.Verdict = max(s.Verdict, history.Undetermined)
	}
	s.Reason = strings.Join(reasons, "; ")
}

// Upheld counts the runs that could have violated a guarantee and did not: their faults took effect, and its checker ran. A run
// counts even if the checker had too few samples for a pass. For an empty id or an advisory check, Upheld counts the runs that
// had no problem as a whole.
func (s *Set) Upheld(id string) (runs int) {
	at := slices.IndexFunc(s.Guarantees, func(c Count) bool { return c.ID == id })
	if at >= 0 && s.Guarantees[at].Tier == TierAdvisory {
		id = ""
	}
	for _, l := range s.Runs {
		scarce := slices.ContainsFunc(l.Findings, func(f Finding) bool { return f.ID == id && f.Chance })
		if l.Whole == history.NotJudged && (id == "" || at >= 0 && l.verdicts[at] == history.Pass || scarce) {
			runs++
		}
	}
	return runs
}

// excuses reports whether a run is unknown only by chance, and the other runs make up for it. That requires:
//   - Enough runs judged each guarantee that this run left unknown.
//   - Each fault that never took effect in this run did so in most runs that scheduled it. For step-triggered faults, whose
//     steps may not occur in a short run, it suffices that some fault took effect in most such runs.
func (s *Set) excuses(line *Line) bool {
	if line.Verdict != history.Undetermined || line.Whole == history.Undetermined && !line.chance || !line.chance && len(line.Findings) == 0 {
		return false
	}
	for _, f := range line.Findings {
		if !f.Chance || !slices.ContainsFunc(s.Guarantees, func(c Count) bool { return c.ID == f.ID && c.Enough(len(s.Runs)) }) {
			return false
		}
	}
	if line.chance && line.stepTriggered {
		return s.stepFaultsTookEffect()
	}
	for spec, took := range line.faults {
		if took || !line.chance {
			continue
		}
		had, struck := 0, 0
		for i := range s.Runs {
			if took, scheduled := s.Runs[i].faults[spec]; scheduled {
				had++
				if took {
					struck++
				}
			}
		}
		if 2*struck <= had {
			return false
		}
	}
	return true
}

// stepFaultsTookEffect reports whether some fault took effect in most of the runs with step-triggered faults.
func (s *Set) stepFaultsTookEffect() bool {
	had, struck := 0, 0
	for i := range s.Runs {
		if l := &s.Runs[i]; l.stepTriggered {
			had++
			if slices.Contains(slices.Collect(maps.Values(l.faults)), true) {
				struck++
			}
		}
	}
	return 2*struck > had
}

// faultEffects returns, for each scheduled kind and form of fault, whether such a fault took effect.
func (run *Run) faultEffects() map[string]bool {
	took := map[string]bool{}
	for _, f := range run.Schedule {
		took[faultName(f.Kind, f.Form)] = false
	}
	for _, w := range run.History.Windows {
		if w.Took || shadowed(w, run.History.Windows) {
			took[faultName(w.Kind, w.Form)] = true
		}
	}
	return took
}

// causes returns clauses that name the guarantees and the seeds that give the set the verdict v.
func (s *Set) causes(v history.Verdict) (clauses []string) {
	var ids []string
	var named, whole []uint64 // seeds in which a guarantee has the verdict, and in which only the run as a whole has it
	reason := "a node broke"
	for _, line := range s.Runs {
		if line.Verdict != v || line.Excused {
			continue
		}
		found := false
		for i, got := range line.verdicts {
			if c := s.Guarantees[i]; got == v && c.Tier != TierAdvisory {
				if found = true; !slices.Contains(ids, c.ID) {
					ids = append(ids, c.ID)
				}
			}
		}
		if found {
			named = append(named, line.Seed)
		} else if whole = append(whole, line.Seed); len(whole) == 1 && v != history.Fail {
			reason = line.Reason
		}
	}
	if len(named) > 0 {
		clauses = append(clauses, fmt.Sprintf("%s %s in %s", strings.Join(ids, ", "), outcomeWord(v), seedList(named)))
	}
	switch {
	case len(whole) == 1 || len(whole) > 1 && v == history.Fail:
		clauses = append(clauses, fmt.Sprintf("in %s, %s", seedList(whole), reason))
	case len(whole) > 1:
		clauses = append(clauses, fmt.Sprintf("%s are inconclusive (in the first, %s)", seedList(whole), reason))
	}
	return clauses
}

// outcomeWord returns the word for a guarantee that failed or is unknown.
func outcomeWord(v history.Verdict) string {
	if v == history.Fail {
		return "violated"
	}
	return "undecided"
}

// coverageGaps returns the reasons why a set is unknown although no run is: the rare guarantees, and the unmet ones among parts.
func coverageGaps(rare []string, parts []Part) (reasons []string) {
	if len(rare) > 0 {
		reasons = append(reasons, strings.Join(rare, ", ")+" judged in under 5% of the runs (use more --seeds or a longer --time)")
	}
	if why := unmet(parts); why != "" {
		reasons = append(reasons, why)
	}
	return reasons
}

// seedList returns "seed 3" or "seeds 3, 5".
func seedList(seeds []uint64) string {
	if len(seeds) == 1 {
		return "seed " + Seeds(seeds)
	}
	return "seeds " + Seeds(seeds)
}

// Seeds formats a list of seeds: the first five, and the number of the others.
func Seeds(seeds []uint64) string {
	const few = 5
	words := make([]string, 0, few)
	for _, seed := range seeds[:min(few, len(seeds))] {
		words = append(words, fmt.Sprint(seed))
	}
	text := strings.Join(words, ", ")
	if more := len(seeds) - few; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// Excused returns the seeds of the excused runs; see Line.Excused.
func (s *Set) Excused() []uint64 { return s.seeds(func(l *Line) bool { return l.Excused }) }

// With returns the seeds of the runs with that verdict.
func (s *Set) With(v history.Verdict) []uint64 {
	return s.seeds(func(l *Line) bool { return l.Verdict == v })
}

func (s *Set) seeds(of func(l *Line) bool) (seeds []uint64) {
	for i := range s.Runs {
		if of(&s.Runs[i]) {
			seeds = append(seeds, s.Runs[i].Seed)
		}
	}
	return seeds
}

// A Crash is a panic converted to an error. It indicates a bug in this program or in a lab.
type Crash struct {
	What  any
	Stack []byte
}

func (c *Crash) Error() string { return fmt.Sprint(c.What) }

// Recover, deferred, turns a panic into a *Crash.
func Recover(err *error) {
	if what := recover(); what != nil {
		*err = &Crash{what, debug.Stack()}
	}
}
