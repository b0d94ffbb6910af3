package grade

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
)

// A Program describes the node program and how to start its clusters.
type Program struct {
	Command []string // nil for the lab's own nodes
	On      string
	Real    bool // it runs on real time, so runs are not reproducible
	Start   func(ctx context.Context, o labs.Options) func(nodes.Spec) (labs.Cluster, error)
}

// A Grader grades one student's submission.
type Grader struct {
	*Assignment
	Lab     labs.Lab
	Student string
	Version string                                 // of lab, which each grade records
	Folder  string                                 // the build folder; its path is removed from feedback
	Key     []byte                                 // of secret seeds; if nil, they are skipped
	Typed   func(o labs.Options, seeds int) string // returns a student's command for these runs; a plan is plan.yaml
	Draw    func(run *labs.Run, id string) string  // returns an SVG of a violation, or ""
	Told    func(g *Grade) error                   // called with the partial grade after each task
	Tick    func(task string, done, ofAll int)     // called after each run; may be nil
}

// Blank returns a grade that lists all tasks, with no points yet.
func (g *Grader) Blank() *Grade {
	grade := &Grade{Format: 1, Assignment: g.Name, Title: g.Title, Student: g.Student, Most: g.Most(), LabVersion: g.Version}
	if g.Assignment.Secret() && g.Key == nil {
		grade.Note = "only public seeds were run; the final grade also uses secret seeds"
	}
	if g.Hunt != nil {
		grade.Tasks = []Result{{Name: "hunt", Most: g.Most(), Visibility: Visibilities[0]}}
		for _, b := range g.Hunt.Bugs {
			bug, _ := g.Lab.System.Bug(b.Name)
			grade.Tasks[0].Earned = append(grade.Tasks[0].Earned, Earned{ID: b.Name, Name: b.Name, About: bug.About, Most: b.Most})
		}
		return grade
	}
	for i := range g.Tasks {
		t := &g.Tasks[i]
		r := Result{Name: t.Name, Most: t.Points.Sum(), Visibility: t.Visibility}
		topology, _ := g.Lab.Topology(t.Nodes)
		guarantees := g.Lab.Promises(topology, t.demands())
		for _, p := range t.Points {
			for _, guarantee := range guarantees {
				if guarantee.ID == p.Name {
					r.Earned = append(r.Earned, Earned{ID: p.Name, Name: guarantee.Name, About: guarantee.Statement, Most: p.Most})
				}
			}
		}
		grade.Tasks = append(grade.Tasks, r)
	}
	return grade
}

// Nothing returns the zero-point grade of a submission that could not be run. The parameter why becomes the grade's
// note.
func (g *Grader) Nothing(why string) *Grade {
	grade := g.Blank()
	grade.Note = why
	for i := range grade.Tasks {
		grade.Tasks[i].Done = true
		for k := range grade.Tasks[i].Earned {
			grade.Tasks[i].Earned[k].Why = "the submission was not tested"
		}
	}
	return grade
}

// Grade runs all tasks, until ctx ends or the budget is used up. Points earned by then are kept. An error is a failure of the
// grader, never of the submission.
func (g *Grader) Grade(ctx context.Context, p Program) (*Grade, error) {
	grade := g.Blank()
	report := func() error {
		if grade.add(); g.Told == nil {
			return nil
		}
		return g.Told(grade)
	}
	var searches []func() // searches for examples; they use the remaining time and earn no points
	for i := range g.Tasks {
		t, r := &g.Tasks[i], &grade.Tasks[i]
		more, err := g.task(ctx, p, t, r)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", t.where(), err)
		}
		searches = append(searches, more...)
		if err := report(); err != nil {
			return nil, err
		}
	}
	for _, findExample := range searches[:min(len(searches), maxExamples)] {
		if ctx.Err() != nil {
			break
		}
		findExample()
		if err := report(); err != nil {
			return nil, err
		}
	}
	return grade, nil
}

const (
	// stepsPerSecond is a program's budget of execution steps per node per second. It is ten times as much as a busy
	// program uses.
	stepsPerSecond = 20_000_000
	maxReplyBytes  = 128 << 20
	// servedLeast sets the minimum fraction of requests that must be served, which is 1/servedLeast. Without a minimum,
	// a program that rarely answers would violate few guarantees.
	servedLeast = 2
	// cancelGrace is how long a cancelled run may take to end.
	cancelGrace = 15 * time.Second
	// tries is the number of attempts for a run of real processes, if the machine is too busy for them.
	tries = 3
)

// Steps returns the budgets of a run: the total number of execution steps of all nodes, and the total size of their
// replies in bytes. These limits ensure that a run ends whatever the program does.
func Steps(o labs.Options) (steps uint64, replies int) {
	return stepsPerSecond * uint64(max(o.Nodes, 1)) * uint64((o.Time+o.Calm)/time.Second+30), maxReplyBytes
}

// options returns the options of a run of the task, without those that depend on the program.
func (t *Task) options(lab labs.Lab, seed uint64) labs.Options {
	o := labs.Options{
		Seed: seed, Time: t.Time, Calm: t.Calm, Rate: t.Rate, Clients: t.Clients, Nodes: t.Nodes, Nemesis: t.Nemesis, Plan: t.Faults,
		Demands: t.demands(), Knobs: labs.KnobsDefault,
		Check: []string{labs.CheckAll}, // an assignment may give points for an implementation check
	}
	if o.Plan != nil {
		o.Nemesis = []string{"plan"}
	}
	if slices.Equal(o.Nemesis, []string{"all"}) && lab.System.New == nil { // the adversary would change existing grades
		o.Nemesis = []string{"timed"}
	}
	return o
}

// options returns the options of a run of the task with a program.
func (g *Grader) options(ctx context.Context, p Program, t *Task, seed uint64) labs.Options {
	o := t.options(g.Lab, seed)
	o.Program, o.On, o.Real = p.Command, p.On, p.Real
	if !p.Real { // processes use the machine's own file system
		o.DiskModel = g.DiskModel
	}
	o.Start = p.Start(ctx, o)
	return o
}

// A finding is the result of one guarantee in one run.
type finding struct {
	id      string // the guarantee that is scored, or the one in Task.Needs
	verdict history.Verdict
	why     string
	chance  bool // it was not judged, and the submission is not to blame
}

// find returns the result of a guarantee in a run of a task, with a reason for students. A violation of Task.Needs fails the
// guarantee too.
func (g *Grader) find(t *Task, run *labs.Run, id string) finding {
	f := find(run, id)
	if t.Needs != "" && f.verdict != history.Fail {
		if n := find(run, t.Needs); n.verdict == history.Fail {
			f, f.why = n, fmt.Sprintf("%s was violated, and %s earns no points without it: %s", t.Needs, id, n.why)
		}
	}
	f.why = g.cleaned(f.why)
	return f
}

// cleaned removes the path of the build folder from a reason.
func (g *Grader) cleaned(why string) string {
	if g.Folder == "" {
		return why
	}
	return strings.ReplaceAll(why, g.Folder+string(filepath.Separator), "")
}

func find(run *labs.Run, id string) finding {
	i := slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == id })
	if i < 0 {
		return finding{id, history.Undetermined, "the guarantee was not judged", false}
	}
	j, served := run.Judged[i], 0
	for k := range run.History.Ops {
		if run.History.Ops[k].Outcome == history.OK {
			served++
		}
	}
	requests := len(run.History.Ops)
	switch {
	case len(run.Broken) > 0 && run.Whole == history.Fail:
		return finding{id, history.Fail, run.Reason, false}
	case j.Verdict == history.Fail:
		return finding{id, history.Fail, j.Reason, false}
	case len(run.Broken) > 0: // the machine was too busy for a node
		return finding{id, history.Undetermined, run.Reason, true}
	case served*servedLeast < requests || requests == 0:
		why := fmt.Sprintf("only %d of %d requests were served; a run earns points only if at least 50%% are served",
			served, requests)
		return finding{id, history.Undetermined, why, false}
	case run.Whole == history.Undetermined:
		return finding{id, history.Undetermined, run.Reason, run.Chance}
	}
	return finding{id, j.Verdict, j.Reason, j.Chance || j.Verdict == history.NotJudged}
}

// A tally aggregates the results of one guarantee over the runs of a task.
type tally struct {
	held, open int     // runs in which it held, and runs that by chance did not judge it
	lost       bool    // some run counts against the guarantee
	first      finding // the first of the worst findings against it
	seed       seed    // the seed of that finding
	run        *labs.Run
	chance     string // why a run did not judge it
	fromSecret bool   // chance may come from a run with a secret seed
}

func (t *tally) add(f finding, s seed, run *labs.Run) {
	switch {
	case f.verdict == history.Pass:
		t.held++
	case f.chance:
		t.open++
		t.chance, t.fromSecret = f.why, t.fromSecret || s.secret
	case t.first.verdict < f.verdict: // a violation outranks an unknown result
		t.first, t.seed, t.run = f, s, run
	}
	t.lost = t.first.verdict != history.NotJudged
}

// task runs a task and records its points in r. It returns functions that search for examples of the violations.
func (g *Grader) task(ctx context.Context, p Program, t *Task, r *Result) (searches []func(), err error) {
	whole := ctx
	ctx, cancel := context.WithTimeout(ctx, t.Budget)
	defer cancel()
	seeds := g.seeds(*t.Seeds, t.Name)
	if len(seeds) == 0 {
		r.Done, r.Note = true, "the task was skipped, because it has only secret seeds"
		for i := range r.Earned {
			r.Earned[i].Why = r.Note
		}
		return nil, nil
	}
	tallies := make([]tally, len(r.Earned))
	ran, err := runEach(ctx, p.Real, seeds, func(ctx context.Context, s seed) (*labs.Run, error) { return g.run(ctx, p, t, s) }, func(i int, run *labs.Run) (enough bool) {
		if g.Tick != nil {
			g.Tick(t.Name, i+1, len(seeds))
		}
		enough = t.Credit == AllSeeds
		for k := range tallies {
			tallies[k].add(g.find(t, run, r.Earned[k].ID), seeds[i], run)
			enough = enough && tallies[k].lost
		}
		return enough
	})
	if why, rejected := optionsError(err); rejected && p.Real { // a fault that only the simulator supports, such as power-loss
		r.Done, r.Note = true, why+"; compile the program to WebAssembly to earn the points of this task"
		for i := range r.Earned {
			r.Earned[i].Verdict, r.Earned[i].Why = history.Undetermined, r.Note
		}
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	r.Done = ran == len(seeds) || t.Credit == AllSeeds && !slices.ContainsFunc(tallies, func(t tally) bool { return !t.lost })
	if !r.Done {
		r.Note = fmt.Sprintf("unfinished: the time budget ran out after %d of %s",
			ran, judging.Count(len(seeds), "run"))
	}
	for k := range tallies {
		g.score(t, &r.Earned[k], &tallies[k], len(seeds), r)
	}
	for k := range tallies {
		e, of := &r.Earned[k], &tallies[k]
		show := g.Show.Public
		if of.seed.secret {
			show = g.Show.Secret
		}
		switch {
		case of.first.verdict == history.Undetermined && !of.seed.secret && (show == ShowAll || show == ShowExample):
			if len(of.run.Diagnostics.Problems()) > 0 { // they may be why too few requests were served
				e.Example = &Example{Words: g.diagnostics(of.run)}
			}
		case of.first.verdict != history.Fail:
		case show == ShowAll:
			g.show(e, of.run, of.first.id)
		case show == ShowExample:
			searches = append(searches, func() { g.findExample(whole, p, e, of) })
		}
	}
	return searches, nil
}

// score sets the points, the verdict and the reason of a guarantee from its tally.
func (g *Grader) score(t *Task, e *Earned, of *tally, all int, r *Result) {
	judged, enough := all-of.open, of.open*2 < all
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
			against = fmt.Sprintf("%s with seed %d: %s", what, of.seed.number, of.first.why)
		default:
			against = what + " in a run"
		}
	}
	switch {
	case t.Credit == EachSeed && enough && (of.lost || !r.Done):
		e.Verdict, e.Points = max(e.Verdict, history.Undetermined), share(e.Most, of.held, judged)
		why := []string{fmt.Sprintf("held in %d of %s", of.held, judging.Count(judged, "run")), against, r.Note}
		e.Why = strings.Join(slices.DeleteFunc(why, func(w string) bool { return w == "" }), "; ")
	case of.lost:
		e.Why = against
	case !r.Done:
		e.Verdict, e.Why = history.Undetermined, r.Note
	case !enough:
		e.Verdict = history.Undetermined
		e.Why = fmt.Sprintf("could not be judged in %d of %s", of.open, judging.Count(all, "run"))
		if g.Show.Public == ShowAll && !of.fromSecret {
			e.Why += ": " + of.chance
		}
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

// run performs one run. A run of real processes is retried if the machine was too busy for them.
func (g *Grader) run(ctx context.Context, p Program, t *Task, s seed) (run *labs.Run, err error) {
	for range tries {
		run, err = runOnce(ctx, g.Lab, g.options(ctx, p, t, s.number))
		if err != nil || !p.Real || ctx.Err() != nil || !disturbed(run) {
			break
		}
	}
	return run, err
}

// disturbed reports whether a busy machine may have kept the run from passing.
func disturbed(run *labs.Run) bool {
	starved := len(run.Broken) > 0 && run.Verdict != history.Fail
	return run.Verdict != history.Pass && (starved || len(run.History.Stalls) > 0)
}

// runOnce is like labs.Do, but converts a panic into an error.
func runOnce(ctx context.Context, lab labs.Lab, o labs.Options) (run *labs.Run, err error) {
	defer labs.Recover(&err)
	return labs.Do(ctx, lab, o)
}

// runEach performs a run for each seed, up to GOMAXPROCS at a time, or one at a time if alone is true. It hands the
// runs to the callback take in seed order, until the callback returns true or ctx ends. It returns the number of runs
// handed over, which is the same on every machine that does not run out of time.
func runEach(ctx context.Context, alone bool, seeds []seed, do func(context.Context, seed) (*labs.Run, error), take func(int, *labs.Run) (enough bool)) (int, error) {
	type result struct {
		i   int
		run *labs.Run
		err error
	}
	parallel := min(runtime.GOMAXPROCS(0), len(seeds))
	if alone {
		parallel = 1
	}
	within, stop := context.WithCancel(ctx)
	var next atomic.Int64
	var workers sync.WaitGroup
	results := make(chan result, len(seeds)) // buffered, so that an abandoned run does not block its worker
	for range parallel {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < len(seeds) && within.Err() == nil; i = int(next.Add(1)) - 1 {
				run, err := do(within, seeds[i])
				results <- result{i, run, err}
			}
		})
	}
	ended := make(chan struct{})
	go func() { workers.Wait(); close(ended) }()
	defer func() {
		stop()
		select {
		case <-ended:
		case <-time.After(cancelGrace): // abandon the runs that have not ended
		}
	}()
	early := map[int]result{}
	for handed := 0; handed < len(seeds); {
		r, there := early[handed]
		if !there {
			select {
			case r := <-results:
				early[r.i] = r
			case <-ctx.Done():
				return handed, nil
			}
			continue
		}
		delete(early, handed)
		switch {
		case r.err != nil && ctx.Err() == nil:
			return handed, r.err
		case r.err != nil || r.run.Stopped:
			return handed, nil
		}
		handed++
		if take(handed-1, r.run) {
			return handed, nil
		}
	}
	return len(seeds), nil
}

// optionsError reports whether the error of a run is due to invalid or unsupported options, and returns its message if so.
func optionsError(err error) (why string, rejected bool) {
	invalid, unsupported := (*labs.Invalid)(nil), (*labs.Unsupported)(nil)
	if errors.As(err, &invalid) || errors.As(err, &unsupported) {
		return strings.TrimSpace(err.Error()), true
	}
	return "", false
}
