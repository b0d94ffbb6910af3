package grade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/pool"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/guest"
)

// A Program describes the node program and how to start its clusters.
type Program struct {
	Command []string // nil for the lab's own nodes
	On      string
	Real    bool   // it runs on real time, so runs are not reproducible
	Notice  string // why it runs as processes; see Grade.Notice
	Start   func(ctx context.Context, o labs.Options) func(nodes.Spec) (labs.Cluster, error)
}

// isOrdinary reports whether the program is a script, an ordinary executable or the output of lab build, in the simulator.
func (p Program) isOrdinary() bool {
	return !p.Real && len(p.Command) > 0 && !guest.IsProgram(p.Command[0])
}

// A Grader grades one student's submission.
type Grader struct {
	*Assignment
	Lab     labs.Lab
	Student string
	Version string                                 // of lab, which each grade records
	Folder  string                                 // the build folder; its path is removed from feedback
	Key     []byte                                 // of secret seeds; if nil, they are skipped
	Typed   func(o labs.Options, seeds int) string // returns a student's command for these runs; a plan is PlanFile
	Draw    func(run *labs.Run, id string) string  // returns an SVG of a violation, or ""
	Tick    func(task string, done, ofAll int)     // called after each run; may be nil

	// Scored is called with the result of each task and of the search, before Task.Requires is applied and before examples
	// are searched for. An error ends the grading. It may be nil.
	Scored func(Result) error

	// Explain is called with the run of each example, whose seed is not secret, and with flags of lab explain. It returns the
	// command that explains the run, and whether it has saved the run for that. If not, the command of Typed must run first.
	// It may be nil.
	Explain func(run *labs.Run, flags []string) (command string, saved bool)

	// Keep is called with the run of each deduction, whose seed may be secret. It may be nil.
	Keep func(task, guarantee string, run *labs.Run)

	// Ordinary means that a node that the simulator stops costs the same points as one that crashes. [Grader.Grade] applies
	// that rule to every simulated program other than WebAssembly, even if Ordinary is false.
	Ordinary bool
}

// Blank returns a grade that lists all tasks, with no points yet.
func (g *Grader) Blank() *Grade {
	grade := &Grade{Format: 1, Assignment: g.Name, Title: g.Title, Student: g.Student, Most: g.Most(), LabVersion: g.Version}
	if g.Assignment.Secret() && g.Key == nil {
		grade.Note = "only public seeds were run; the final grade also uses secret seeds"
	}
	if g.Hunt != nil {
		grade.Tasks = []Result{{Name: "hunt", Most: g.Most(), Done: true, Visibility: Visibilities[0]}}
		for _, b := range g.Hunt.Bugs {
			bug, _ := g.Lab.System.Bug(b.Name)
			grade.Tasks[0].Earned = append(grade.Tasks[0].Earned, Earned{ID: b.Name, Name: b.Name, About: bug.About, Most: b.Most})
		}
		return grade
	}
	for i := range g.Tasks {
		t := &g.Tasks[i]
		r := Result{Name: t.Name, Most: t.Points.Sum(), Done: true, Visibility: t.Visibility}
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
	if g.Clean != nil {
		grade.Tasks = append(grade.Tasks, g.Clean.blank(cleanTask, g.named(", ", g.Clean.Guarantees...), g.Tasks))
	}
	if g.Search != nil {
		grade.Tasks = append(grade.Tasks, g.Search.blank(searchTask, g.named(", ", g.Search.Guarantees...), g.Tasks))
	}
	return grade
}

// Nothing returns the zero-point grade of a submission that could not be run. The parameter why becomes the grade's
// note.
func (g *Grader) Nothing(why string) *Grade {
	grade := g.Blank()
	grade.Note = why
	for i := range grade.Tasks {
		for k := range grade.Tasks[i].Earned {
			grade.Tasks[i].Earned[k].Why = "the submission was not tested"
		}
	}
	return grade
}

// Grade runs all tasks and the search. It returns a complete grade, or an error that says why there is none. If ctx or a
// task's budget ends first, the error wraps that of the context.
func (g *Grader) Grade(ctx context.Context, p Program) (*Grade, error) {
	g = new(*g) // the caller may use its grader for other programs
	g.Ordinary = g.Ordinary || p.isOrdinary()
	grade, all := g.Blank(), &overall{held: map[string]bool{}}
	grade.Notice = p.Notice
	fb := &feedback{Grader: g, program: p, runsLeft: searchRuns}
	if p.Real {
		if err := g.checkProcesses(ctx, p); err != nil {
			return nil, err
		}
	}
	report := func(r *Result) error {
		if g.Scored == nil {
			return nil
		}
		return g.Scored(*r)
	}
	for i := range g.Tasks {
		t, r := &g.Tasks[i], &grade.Tasks[i]
		if err := g.task(ctx, p, t, r, all, fb); err != nil {
			return nil, fmt.Errorf("%s: %w", t.where(), err)
		}
		if i == len(g.Tasks)-1 && g.Clean != nil {
			g.scoreClean(grade, all)
			fb.explain(all.task, &grade.Tasks[i+1], []tally{all.violations})
		}
		if err := report(r); err != nil {
			return nil, err
		}
	}
	if g.Search != nil {
		r := &grade.Tasks[len(g.Tasks)]
		if err := g.search(ctx, p, r, all, fb); err != nil {
			return nil, fmt.Errorf("the search: %w", err)
		}
		if err := report(r); err != nil {
			return nil, err
		}
	}
	fb.finish(ctx)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return g.withholding(grade, all), nil
}

const (
	// stepsPerSecond is a program's budget of execution steps per node per second. It is ten times as much as a busy
	// program uses.
	stepsPerSecond = 20_000_000
	maxReplyBytes  = 128 << 20
	// cancelGrace is how long a cancelled run may take to end.
	cancelGrace = 15 * time.Second
	// tries is the number of attempts for a run of real processes, if the machine is too busy for them.
	tries = 3
)

// Steps returns the budgets of a run: the total number of execution steps of all nodes, and the total size of their
// replies in bytes. These limits ensure that a run ends whatever the program does.
func Steps(o labs.Options) (steps uint64, replies int) {
	if slices.Contains(o.Nemesis, "outages") { // their load is thinned, so they need fewer steps per second
		o.Time += 5 * time.Minute
	}
	return stepsPerSecond * uint64(max(o.Nodes, 1)) * uint64((o.Time+o.Calm)/time.Second+30), maxReplyBytes
}

// options returns the options of a run of the task, without those that depend on the program.
func (t *Task) options(lab labs.Lab, seed uint64) labs.Options {
	o := labs.Options{
		Seed: seed, Time: t.Time, Calm: t.Calm, Rate: t.Rate, Clients: t.Clients, Nodes: t.Nodes, Nemesis: t.Nemesis, Plan: t.Faults,
		Demands: t.demands(), Knobs: labs.KnobsDefault, Graded: true,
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

// task runs a task and records its points and their reasons in r.
func (g *Grader) task(ctx context.Context, p Program, t *Task, r *Result, all *overall, fb *feedback) error {
	ctx, cancel := context.WithTimeout(ctx, t.Budget)
	defer cancel()
	seeds := g.seeds(*t.Seeds, t.Name)
	if len(seeds) == 0 {
		r.Note = "the task was skipped, because it has only secret seeds"
		for i := range r.Earned {
			r.Earned[i].Why = r.Note
		}
		return nil
	}
	tallies := slices.Repeat([]tally{{pooled: t.Credit == Pooled}}, len(r.Earned))
	var busy []*labs.Run
	var doubt error
	done := func(ran int) bool {
		// After a violation, a task without points can only find another. A public one would give better feedback.
		needless := ran > 0 && t.Points.Sum() == 0 && all.violations.lost && g.settled(all)
		return ran == len(seeds) || needless && seeds[ran].secret || t.decided(tallies, len(seeds), g.settled(all))
	}
	do := func(ctx context.Context, s seed) (*labs.Run, error) { return g.run(ctx, p, t, s) }
	ran, err := runEach(ctx, p.Real, seeds, do, func(i int, run *labs.Run) (enough bool) {
		if g.Tick != nil {
			g.Tick(t.Name, i+1, len(seeds))
		}
		if doubt = g.doubt(t, seeds[i], run); doubt != nil {
			return true
		}
		g.observe(all, t, seeds[i], run)
		if p.Real && g.disturbedTask(t, run) && !hasCrash(run) { // a crash in every attempt is not due to the machine
			busy = append(busy, run)
		}
		fb.remember(t, seeds[i], run)
		for k := range tallies {
			tallies[k].add(g.find(t, run, r.Earned[k].ID), seeds[i], run)
		}
		return done(i + 1)
	})
	if err := cmp.Or(err, doubt); err != nil {
		return err
	}
	for k := range tallies {
		g.score(t, &r.Earned[k], &tallies[k], ran)
	}
	missed := slices.ContainsFunc(r.Earned, func(e Earned) bool { return e.Verdict != history.Pass })
	if len(busy) > 0 && missed || slices.Contains(busy, all.violations.run) {
		return errBusy
	}
	fb.explain(t, r, tallies)
	return nil
}

// run performs one run. A run of real processes is retried if the machine was too busy for them.
func (g *Grader) run(ctx context.Context, p Program, t *Task, s seed) (run *labs.Run, err error) {
	for range tries {
		run, err = runOnce(ctx, g.Lab, g.options(ctx, p, t, s.number))
		if err != nil || !p.Real || ctx.Err() != nil || !g.disturbedTask(t, run) {
			break
		}
	}
	return run, err
}

// disturbed reports whether a busy machine may have kept the run from passing. It cannot explain a certain
// safety violation.
func disturbed(run *labs.Run) bool {
	if slices.ContainsFunc(run.Violations(), func(j labs.Judged) bool { return j.Safety() && !j.Doubt }) {
		return false
	}
	starved := len(run.Broken) > 0 && run.Verdict != history.Fail
	return run.Verdict != history.Pass && (starved || run.Stalled() != "")
}

// disturbedTask is like disturbed, but also counts a stall in a run that passes without judging one of the task's
// guarantees.
func (g *Grader) disturbedTask(t *Task, run *labs.Run) bool {
	unjudged := func(p Point) bool { return g.find(t, run, p.Name).verdict != history.Pass }
	stalled := run.Verdict == history.Pass && run.Stalled() != ""
	return disturbed(run) || stalled && slices.ContainsFunc(t.Points, unjudged)
}

// runOnce is a [guarded] labs.Do.
func runOnce(ctx context.Context, lab labs.Lab, o labs.Options) (*labs.Run, error) {
	return guarded(ctx, func() (*labs.Run, error) { return labs.Do(ctx, lab, o) })
}

// guarded calls do, and converts a panic into an error. It abandons a call that has not ended [cancelGrace] after ctx,
// because a run waits for a submission's processes however long that takes.
func guarded[T any](ctx context.Context, do func() (*T, error)) (*T, error) {
	var result *T
	ended := make(chan error, 2) // the run and the timer may both send
	go func() {
		var err error
		defer func() { ended <- err }()
		defer labs.Recover(&err)
		result, err = do()
	}()
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(cancelGrace, func() { ended <- ctx.Err() }) })
	defer stop()
	if err := <-ended; err != nil {
		return nil, err
	}
	return result, nil
}

// runEach performs a run for each seed, in parallel unless alone is true. It hands the runs to the callback take in seed
// order, until the callback returns true. It returns the number of runs handed over, and an error if a run has one or
// ctx ends first.
func runEach(ctx context.Context, alone bool, seeds []seed, do func(context.Context, seed) (*labs.Run, error),
	take func(int, *labs.Run) (enough bool)) (int, error) {
	jobs, ahead, handed := runtime.GOMAXPROCS(0), len(seeds), 0 // the jobs of ctx would change what fits into a budget
	if alone {
		jobs, ahead = 1, 0
	}
	for _, wait := range pool.Start(pool.WithJobs(ctx, jobs), ahead, slices.Values(seeds), do) {
		run, err := wait()
		if err := cmp.Or(ctx.Err(), err); err != nil {
			return handed, err
		}
		if run.Stopped {
			return handed, errors.New("a run was stopped before its end")
		}
		handed++
		if take(handed-1, run) {
			return handed, nil
		}
	}
	return handed, ctx.Err()
}

// optionsError reports whether the error of a run is due to invalid or unsupported options, and returns its message if so.
func optionsError(err error) (why string, rejected bool) {
	invalid, unsupported := (*labs.Invalid)(nil), (*labs.Unsupported)(nil)
	if errors.As(err, &invalid) || errors.As(err, &unsupported) {
		return strings.TrimSpace(err.Error()), true
	}
	return "", false
}
