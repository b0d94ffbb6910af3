package gotest

import (
	"context"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/pool"
	"faultlab/internal/scratch"
	"faultlab/labs"
	"faultlab/nodes/cluster/gosim"
)

// Options describe a set of runs.
type Options struct {
	*Flags
	Seed  uint64
	Seeds int
	For   time.Duration // if it is not 0, seeds are started for this real time, and Seeds is ignored
	Env   []string      // NAME=VALUE
	// HostEnv has the variables of the real machine. Unless it is nil, a test that skips itself is compared with that machine.
	HostEnv []string
	Date    time.Time // of the simulated machines; zero lets the seed choose one at which the certificates are valid

	Fixed    bool     // each machine has one CPU and the earliest date, as before seeds chose them
	Schedule string   // as in gosim.TestRun
	Leaks    bool     // a leaked goroutine fails its test
	Starve   bool     // each test also runs with a stall of one goroutine
	Switches bool     // each failure has its last switches between goroutines
	Observer Observer // may be nil

	FixedLatency bool // as in gosim.TestRun

	// Known returns the failures that open regressions expect of a test in a folder. It may be nil.
	Known func(dir, test string) labs.Known
	// Enough is called with the test of each counted run, and ends the set if it returns true. It may be nil.
	Enough func(*Test) bool
	// Command returns the command line of lab go test with these arguments.
	Command func(args []string) string
	// Progress is called with the oldest unfinished run, before each wait for a run. t is nil for a run of several tests in
	// one process. Progress may be nil.
	Progress func(t *Test, seed uint64)
}

// The values of --machine and --latency; see Options.Fixed.
const SeededMachine, FixedMachine = "seeded", "fixed"

// The defaults of --schedule: on the command line, and in files, which may be older than the flag.
const MixedSchedule, RareSchedule = "mixed", "rare"

// An Observer gets results while a set runs, in an order that depends only on the seeds.
type Observer interface {
	// Output gets the output of a test's first run, and of its first run that fails or is unknown. failed is true for a
	// failure that no open regression expects.
	Output(p *Package, t *Test, lines []Line, failed bool)
	// Finished is called when a test has run with all its seeds. With Options.For, or if the set ends early, it may not be.
	Finished(p *Package, t *Test)
}

const (
	// graceTime is how long after -timeout a program may still run. It matters if TestMain or an init function hangs.
	graceTime = time.Minute
	// noTimeout replaces -timeout 0.
	noTimeout = 24 * time.Hour
	// hangBudget is the number of events after which a test whose runs hang gets no more seeds. A run that polls until
	// its timeout costs much CPU time, but a deadlock costs almost none. A run within cheapHang events does not count.
	hangBudget, cheapHang = 500_000, 10_000
	// maxAhead is the number of runs that may have started after the oldest unfinished run.
	maxAhead = 1024
)

// A Suite is the built tests of some packages.
type Suite struct {
	packages []*gosim.TestPackage
	raced    map[string]*gosim.TestPackage // by import path; see Flags.SampleRaces
	folder   *scratch.Folder
}

// Build builds the tests that the flags select. The caller calls Close.
func Build(ctx context.Context, f *Flags) (s *Suite, err error) {
	s = &Suite{}
	if s.folder, err = scratch.Renew(os.Getenv("GOTMPDIR"), "lab-go-test-"); err != nil {
		return nil, err
	}
	if s.packages, err = build(ctx, f, s.folder.Path); err == nil {
		err = s.buildRaced(ctx, f)
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func build(ctx context.Context, f *Flags, folder string) ([]*gosim.TestPackage, error) {
	return gosim.BuildTests(ctx, gosim.TestBuildOptions{
		BuildOptions: gosim.BuildOptions{Dir: f.Dir, Args: f.Build, Packages: f.Packages},
		Folder:       folder, Selects: f.Selects,
	})
}

// Close removes the binaries.
func (s *Suite) Close() error { return s.folder.Remove() }

// Names returns the names of the selected tests.
func (s *Suite) Names() (names []string) {
	for _, p := range s.packages {
		names = append(names, p.Tests...)
	}
	return names
}

// A subject is one test during a set.
type subject struct {
	*Test
	built    *gosim.TestPackage
	raced    *gosim.TestPackage // may be nil
	of       *Package
	hangCost uint64      // the events of its runs that hung
	shown    int         // the number of its outputs that the observer has got; 2 once one of them did not pass
	dropped  atomic.Bool // it gets no more seeds
}

// A job is one run. Its results may be read once done is closed.
type job struct {
	*subject
	seed    uint64
	round   *round
	done    chan struct{}
	outcome outcome
	err     error
}

// Run runs each test with each seed. Runs are counted in a fixed order, so the results do not depend on [pool.Jobs]. If
// ctx ends, Run returns the results so far.
func (s *Suite) Run(ctx context.Context, o Options) (*Results, error) {
	r, subjects := s.emptyResults(o)
	ahead := maxAhead + len(subjects) // a job may wait for all jobs of its round
	for j := range pool.Start(ctx, ahead, o.jobs(slices.Clone(subjects)), o.runInRound) {
		if o.Progress != nil {
			o.Progress(j.Test, j.seed)
		}
		<-j.done
		o.showFirstRun(j)
		result, flags, err := j.outcome, o.only(j.Name), j.err
		if j.joins() {
			var failure outcome
			var failed bool
			if failure, failed, err = j.round.settle(ctx, o, j, subjects); failed {
				result, flags = failure, j.round.flags
			}
		}
		if j.err != nil && ctx.Err() != nil {
			continue // later runs may have finished
		}
		if err != nil && ctx.Err() == nil {
			return nil, fmt.Errorf("run %s of %s with seed %d: %w", j.Name, j.of.ImportPath, j.seed, err)
		}
		if j.dropped.Load() {
			continue
		}
		r.Seeds = int(j.seed-o.Seed) + 1
		o.count(j, result, flags)
		if o.FailFast && j.Counted() == history.Fail || o.Enough != nil && o.Enough(j.Test) {
			break
		}
	}
	r.conclude(ctx.Err() != nil)
	return r, nil
}

// emptyResults returns the results before the first run, and the tests to run.
func (s *Suite) emptyResults(o Options) (r *Results, subjects []*subject) {
	r = &Results{Format: labs.Format, Seed: o.Seed, Packages: []*Package{}, SeededMachines: !o.Fixed, Schedule: o.Schedule}
	for _, built := range s.packages {
		p := &Package{ImportPath: built.ImportPath, Dir: built.Dir}
		r.Packages = append(r.Packages, p)
		switch err := built.Err; {
		case err != nil && err.Cgo:
			p.Verdict, p.Reason, p.BuildError = history.Undecided(cause.Untested), "it needs cgo", err.Text
		case err != nil:
			p.Verdict, p.Reason, p.BuildError = history.Fail, "build failed", err.Text
		case !built.HasTests:
			p.Reason = "no test files"
		case len(built.Tests) == 0:
			p.Reason = "no tests to run"
		default:
			if p.Date = o.Date; p.Date.IsZero() {
				p.dates = built.ChooseDates()
				p.Date = p.dates.First
			}
			for _, name := range built.Tests {
				t := &Test{Name: name, dir: built.Dir}
				if o.Known != nil {
					t.expected = o.Known(built.Dir, name)
				}
				p.Tests = append(p.Tests, t)
				subjects = append(subjects, &subject{Test: t, built: built, raced: s.raced[built.ImportPath], of: p})
			}
		}
	}
	return r, subjects
}

// jobs yields all tests with the first seed, then all with the second, and so on.
func (o Options) jobs(subjects []*subject) iter.Seq[*job] {
	return func(yield func(*job) bool) {
		deadline := time.Now().Add(o.For)
		for i := 0; o.For == 0 && i < o.Seeds || i == 0 || time.Now().Before(deadline); i++ {
			subjects = slices.DeleteFunc(subjects, func(s *subject) bool { return s.dropped.Load() })
			if len(subjects) == 0 {
				return
			}
			for _, j := range newJobs(subjects, o.Seed+uint64(i), i == 0) {
				if !yield(j) {
					return
				}
			}
		}
	}
}

// runInRound runs a job, which keeps its own results. The last job of a round to finish also runs the tests together.
func (o Options) runInRound(ctx context.Context, j *job) (struct{}, error) {
	o.run(ctx, j)
	if j.round.running.Add(-1) == 0 {
		j.round.runTogether(ctx, o)
		close(j.round.done)
	}
	return struct{}{}, nil
}

// newJobs returns the jobs of one seed, which may be the first of its set. The subjects of a package are adjacent.
func newJobs(subjects []*subject, seed uint64, first bool) (jobs []*job) {
	for start, end := 0, 1; start < len(subjects); end++ {
		if end == len(subjects) || subjects[end].of != subjects[start].of {
			jobs, start = append(jobs, newRound(subjects[start:end], seed, first).jobs...), end
		}
	}
	return jobs
}

// wantsOutput reports whether the output of tests that pass is printed.
func (f *Flags) wantsOutput() bool { return f.Verbose || f.JSON }

// showFirstRun gives the observer the output of a finished job with the first seed, before the job is counted.
func (o Options) showFirstRun(j *job) {
	if j.seed == o.Seed && j.err == nil && j.shown == 0 {
		o.show(j, j.outcome)
	}
}

func (o Options) show(j *job, result outcome) {
	if o.Observer == nil {
		return
	}
	g := j.newGroup(j.seed, result)
	j.shown = 1
	if g.Verdict > history.Pass {
		j.shown = 2
	}
	o.Observer.Output(j.of, j.Test, result.lines, g.Failed() && g.Known == "")
}

// count adds a finished run to the results of its test. The flags select the tests of the run.
func (o Options) count(j *job, result outcome, flags *Flags) {
	if result.raced {
		flags = flags.withRaces()
	}
	repeat := func() (string, []string) {
		own := o.ownWords()
		words := flags.words(append(slices.Clip(own), "--seed", fmt.Sprint(j.seed))...)
		if !o.Fixed { // in a file, the default is the other value
			own = append(own, "--machine", SeededMachine)
		}
		if o.Schedule == MixedSchedule {
			own = append(own, "--schedule", MixedSchedule)
		}
		return o.Command(append(o.packageWords(j.built), words...)), flags.words(own...)
	}
	if result.verdict > history.Pass && j.shown < 2 {
		o.show(j, result)
	}
	j.add(j.seed, result, repeat)
	j.addNotes(j.seed, j.outcome.notes, repeat)
	if covered := j.outcome.exit.Coverage; covered != nil {
		j.of.covered.Merge(covered)
	}
	if result.costlyHang() {
		j.hangCost += result.exit.Events
	}
	last := o.For == 0 && j.seed == o.Seed+uint64(o.Seeds)-1
	if costly := result.exit.Stopped || j.hangCost > hangBudget; costly && !last {
		j.Reason = "it got no further seeds, because such runs take long"
		j.dropped.Store(true)
	}
	if o.Observer != nil && (last || j.dropped.Load()) {
		o.Observer.Finished(j.of, j.Test)
	}
}

// costlyHang reports whether a run hung, and polled until its timeout.
func (o *outcome) costlyHang() bool { return o.hung && o.exit.Events > cheapHang }

// ownWords returns the flags of lab that determine the runs, except for the seed.
func (o Options) ownWords() (own []string) {
	if !o.Date.IsZero() {
		own = []string{"--date", strings.TrimSuffix(o.Date.Format(time.RFC3339), "T00:00:00Z")}
	}
	if o.Fixed {
		own = append(own, "--machine", FixedMachine)
	}
	switch { // with --machine fixed, the command line and files have different defaults
	case o.FixedLatency:
		own = append(own, "--latency", FixedMachine)
	case o.Fixed:
		own = append(own, "--latency", SeededMachine)
	}
	if o.Schedule != MixedSchedule {
		own = append(own, "--schedule", o.Schedule)
	}
	if o.Leaks {
		own = append(own, "--leaks")
	}
	if o.Starve {
		own = append(own, "--starve")
	}
	for _, variable := range o.Env {
		own = append(own, "--env", variable)
	}
	return own
}

// packageWords returns the arguments of go test that name one package.
func (f *Flags) packageWords(p *gosim.TestPackage) (words []string) {
	if filepath.Clean(f.Dir) != "." {
		words = []string{"-C", f.Dir}
	}
	here, _ := filepath.Abs(f.Dir) // the build has used it
	switch inside, err := filepath.Rel(here, p.Dir); {
	case len(f.Packages) > 0 && strings.HasSuffix(f.Packages[0], ".go"):
		return append(words, f.Packages...)
	case err != nil || !filepath.IsLocal(inside):
		return append(words, p.ImportPath)
	case inside == ".":
		return append(words, ".")
	default:
		return append(words, "./"+filepath.ToSlash(inside))
	}
}
