package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/cmd/internal/gotest"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/nodes/cluster/gosim"
)

// goTestFlags are the flags of lab go test that go test does not have.
type goTestFlags struct {
	runspec.Spec            // only the seeds
	search                  searchFlags
	during                  time.Duration
	env                     []string
	date, save              string
	machine, schedule       string
	latency                 string
	leaks, starve, switches bool
	store                   store.Store
	output                  output.Writer
}

func (a *app) goCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "go",
		Short: "Run the existing tests of a Go module in the simulator (lab go test)",
		Args:  cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return c.Help()
			}
			return usage.Errorf("lab go: %s", usage.Unknown("command", args[0], []string{"test"}))
		},
	}
	c.AddCommand(a.goTestCommand(&goTestFlags{}))
	return c
}

func (a *app) goTestCommand(f *goTestFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "test [PACKAGES] [flags of go test] [flags]",
		Short: "Run Go tests in the simulator with many seeds",
		Long: `Runs unmodified Go tests in virtual time. The seed chooses the order of goroutines, the date, the number of
CPUs, and the latency of sockets and of the disk. lab reports the failure rate of each test, and a command that
repeats a failure exactly.

-race fails a test at its first data race; -race=effects lets races happen, so that the test's own checks see their
effects. Without -race, a test that passes also runs with -race=effects, with the first seed and with seeds 11, 21
and so on; -race=false turns that off. A goroutine that a test leaves blocked for good is a note, or with --leaks a failure.

Each top-level test runs alone on a new simulated machine, which has a copy of the module's files. The tests that
pass then run in one process, as with go test: parallel tests with each seed, and all tests with the first seed
and with seeds 11, 21 and so on. A failure is doubted, and its verdict is unknown, if something that the simulator
lacks could have caused it, such as a child process.

These flags work as with go test: -run, -skip, -list, -v, -json, -short, -count, -parallel, -cpu, -cover,
-coverprofile, -failfast, -shuffle, -args, -C, and build flags such as -tags. -timeout is the virtual time for each
test (default 10m); a test that exceeds it prints all goroutines. See docs/guides/go-test.md.`,
		Example: `  lab go test ./... --seeds 200
  lab go test ./... -race --leaks --starve --seeds 50
  lab go test ./raft -run TestElection -v --seed 17
  lab go test ./... -short --for 5m --format junit=lab.xml
  lab go test ./... --seeds 200 --save regress/`,
		DisableFlagParsing:    true,
		DisableFlagsInUseLine: true,
		RunE: func(c *cobra.Command, args []string) error {
			o, err := f.parse(c, args)
			if help, _ := c.Flags().GetBool("help"); help {
				return c.Help()
			}
			if err := cmp.Or(err, a.providePool(c)); err != nil { // only now is --jobs parsed
				return err
			}
			o.SampleRaces, o.HostEnv = !o.ChoosesRace(os.Getenv("GOFLAGS")), os.Environ()
			return a.doGoTest(c.Context(), o, f)
		},
	}
	f.Spec = runspec.Default()
	flags := c.Flags()
	f.Bind(flags, "seed", "seeds")
	f.search.flags(c)
	flags.DurationVar(&f.during, "for", 0, "run seeds for this real `time`, and let each seed finish; "+
		"with --store and without --seed, continue as with --seed next")
	flags.StringArrayVar(&f.env, "env", nil, "give the tests the variable `NAME=VALUE`; they do not get your environment")
	flags.StringVar(&f.date, "date", "", "the simulated `date`, such as 2027-03-01 "+
		"(default: the seed chooses a time at which the package's certificates are valid)")
	flags.StringVar(&f.machine, "machine", gotest.SeededMachine,
		"with the `value` fixed, each seed has one CPU, the same date, and the latency of an idle machine")
	flags.StringVar(&f.latency, "latency", "",
		"the `value` seeded or fixed, for the latency of sockets and of the disk (default: as --machine)")
	flags.StringVar(&f.schedule, "schedule", gotest.MixedSchedule,
		"the `policy` for switches between goroutines: rare, frequent or priority; with mixed, the seed chooses")
	flags.BoolVar(&f.leaks, "leaks", false, "fail a test that leaves a goroutine blocked for good")
	flags.BoolVar(&f.starve, "starve", false, "also run each seed with one goroutine stalled for 1 to 200 ms, as on a busy machine")
	flags.BoolVar(&f.switches, "switches", false, "print the last switches between goroutines before each failure")
	flags.StringVar(&f.save, "save", "", "write a regression file for each failure into this `folder`")
	flags.StringVar(&f.store.Dir, "store", "", "save the results and the output of failed runs in this `folder`")
	outputFlags(c, &f.output)
	return c
}

// parse reads the arguments of the command c, and returns the options without their functions.
func (f *goTestFlags) parse(c *cobra.Command, args []string) (o gotest.Options, err error) {
	flags := c.Flags()
	isOwn := func(name string) (exists, takesValue bool) {
		own := flags.Lookup(name)
		return own != nil || name == "h", own != nil && own.NoOptDefVal == ""
	}
	var own []string
	if o.Flags, own, err = gotest.Parse(args, os.Getenv("GOFLAGS"), isOwn); err != nil {
		return o, err
	}
	if slices.Contains(own, "--h=true") {
		own = []string{"--help"}
	}
	if err := flags.Parse(own); err != nil {
		return o, c.FlagErrorFunc()(c, err)
	}
	o.Seed, o.Seeds, o.For, o.Env = f.Seed, f.Seeds, f.during, f.env
	o.Leaks, o.Starve, o.Switches = f.leaks, f.starve, f.switches
	o.Fixed = f.machine == gotest.FixedMachine
	o.FixedLatency = cmp.Or(f.latency, f.machine) == gotest.FixedMachine
	o.Schedule = f.schedule
	if flags.Changed("date") {
		if o.Date, err = gosim.ParseDate(f.date); err != nil {
			return o, usage.Errorf("--date %w", err)
		}
	}
	wrong := slices.IndexFunc(f.env, func(variable string) bool { return strings.Index(variable, "=") < 1 })
	switch {
	case f.Seeds < 1 || f.Seeds > maxSeeds:
		return o, usage.Errorf("--seeds %d: it must be from 1 to %d", f.Seeds, maxSeeds)
	case flags.Changed("for") && (o.For < time.Second || f.Given("seeds")):
		return o, usage.Errorf("--for %s: it must be at least 1s, and cannot be used with --seeds", o.For)
	case f.Next && f.store.Dir == "":
		return o, usage.Errorf("--seed next needs --store, which records the seeds that have run")
	case !o.Fixed && f.machine != gotest.SeededMachine:
		return o, usage.Errorf("--machine %s: expected seeded or fixed", f.machine)
	case !slices.Contains([]string{"", gotest.SeededMachine, gotest.FixedMachine}, f.latency):
		return o, usage.Errorf("--latency %s: expected seeded or fixed", f.latency)
	case !slices.Contains([]string{gotest.MixedSchedule, gotest.RareSchedule, "frequent", "priority"}, f.schedule):
		return o, usage.Errorf("--schedule %s: expected mixed, rare, frequent or priority", f.schedule)
	case wrong >= 0:
		return o, usage.Errorf("--env %s: expected NAME=VALUE", f.env[wrong])
	}
	return o, nil
}

func (a *app) doGoTest(ctx context.Context, o gotest.Options, f *goTestFlags) (err error) {
	if o.JSON {
		f.output.Formats = append(f.output.Formats, output.TestEvents)
	}
	f.output.Verbose, f.output.GoTests = o.Verbose && !f.output.Quiet, true
	if err := a.openOutput(&f.output); err != nil {
		return err
	}
	defer f.output.Discard()
	for _, sentence := range o.Ignored() {
		a.warn(sentence)
	}
	if o.Known, err = a.knownGoTests(ctx, f.search.known, o.Build); err != nil {
		return err
	}
	var covered store.Covered
	if f.store.Started = time.Now(); f.store.Dir != "" {
		if err := f.store.Open(regression.GoTestLab); err != nil {
			return err
		}
		if covered, err = f.store.Covered(regression.GoTestLab); err != nil {
			return err
		}
		o.Seed = runFlags{Spec: f.Spec, during: f.during}.firstSeed(covered)
	}
	suite, err := a.buildGoTests(ctx, o.Flags, f.output.Quiet)
	if err != nil {
		return err
	}
	defer suite.Close()
	if o.List != "" {
		for _, name := range suite.Names() {
			fmt.Fprintln(a.out, name)
		}
		return nil
	}
	r := output.GoTests{}
	o.Observer = f.output.StreamGoTests()
	if r.Results, err = a.runGoTests(ctx, suite, o, f.output.Quiet); err != nil {
		return err
	}
	r.Notes, err = a.saveGoTests(ctx, r.Results, o, f, covered)
	a.unsaved.note(err)
	if err := f.output.PrintGoTests(r); err != nil {
		return err
	}
	return verdictError(r.Verdict)
}

// buildGoTests builds the tests, with a progress line. The caller closes the suite.
func (a *app) buildGoTests(ctx context.Context, f *gotest.Flags, quiet bool) (*gotest.Suite, error) {
	if err := gosim.Available(); err != nil {
		return nil, withStatus(err)
	}
	progress := &startProgress{bar: a.runBar(quiet, true)}
	done := progress.begin("building the tests; the first build also compiles the standard library")
	suite, err := gotest.Build(ctx, f)
	done()
	return suite, a.buildFailure(ctx, err)
}

// runGoTests runs the tests, with a progress line.
func (a *app) runGoTests(ctx context.Context, suite *gotest.Suite, o gotest.Options, quiet bool) (*gotest.Results, error) {
	const slow = time.Minute
	progress := &startProgress{bar: a.runBar(quiet || o.Observer != nil && a.progress, true)}
	defer progress.begin("")()
	var last *gotest.Test
	failed, noted := map[*gotest.Test]bool{}, sync.Map{}
	timer := time.NewTimer(slow)
	defer func() { timer.Stop() }()
	o.Command = func(args []string) string { return a.commandLine(append([]string{"go", "test"}, args...)...) }
	o.Progress = func(t *gotest.Test, seed uint64) {
		if last != nil && last.Counted() == history.Fail {
			failed[last] = true
		}
		timer.Stop()
		state := fmt.Sprintf("%s failed; seed %d: ", plural.Count(len(failed), "test"), seed)
		if last = t; t == nil {
			progress.step(state + "the tests in one process")
			return
		}
		progress.step(state + t.Name)
		timer = time.AfterFunc(slow, func() {
			if _, again := noted.LoadOrStore(t, true); !again && !quiet {
				progress.above(func() { fmt.Fprintf(a.err, "lab: %s is slow; -skip can leave it out\n", t.Name) })
			}
		})
	}
	results, err := suite.Run(ctx, o)
	return results, withStatus(err)
}

// saveGoTests handles -coverprofile, --store and --save, and returns a line about each saved file or folder.
func (a *app) saveGoTests(ctx context.Context, r *gotest.Results, o gotest.Options, f *goTestFlags,
	covered store.Covered) (notes []string, err error) {
	if name := o.CoverProfile; name != "" {
		if !filepath.IsAbs(name) {
			name = filepath.Join(o.Dir, name)
		}
		if err := atomicfile.Replace(name, r.CoverProfile()); err != nil {
			return nil, usage.Errorf("-coverprofile %s: %w", name, usage.Cause(err))
		}
	}
	if f.store.Dir != "" && r.Seeds > 0 {
		dir, err := f.store.SaveFiles(regression.GoTestLab, r.Seed, r.Seeds, r.Save)
		if err != nil {
			return nil, err
		}
		set := &labs.Set{Lab: regression.GoTestLab, Seed: r.Seed + uint64(r.Seeds)}
		if _, err := f.store.AddCovered(covered, set); err != nil {
			return nil, err
		}
		notes = append(notes, "folder:     "+dir)
		if stored, _ := storedGoTest([]string{dir}); stored != nil {
			notes = append(notes, "see why:    "+a.commandLine("explain", dir))
		}
	}
	for p, t := range r.All() {
		for _, g := range t.Groups {
			if f.save == "" || !g.Failed() || g.Known != "" {
				continue
			}
			note, err := a.saveGoRegression(ctx, p, t, g, o, f)
			if err != nil {
				return notes, err
			}
			notes = append(notes, note)
		}
	}
	return notes, nil
}
