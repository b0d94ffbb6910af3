// Command bugbench measures how much CPU time lab's search needs to find known bugs. It uses only the command line and
// the JSON output of a lab binary, so it can compare any two builds. It needs Linux.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/pflag"
)

// Exit statuses, as in lab.
const (
	failed = 1 // a control violated a guarantee, or a measurement is incomplete
	usage  = 254
)

type options struct {
	lab, root, run, nemesis, json  string
	source, build, commit          string
	from, compare                  []string
	seed                           uint64
	hits, controls                 int
	budget                         time.Duration
	long                           bool
	setAside, trackRecord, designs bool
	plans, list, record            bool
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	status, err := run(ctx, os.Args[1:], os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bugbench:", err)
	}
	os.Exit(status)
}

func run(ctx context.Context, args []string, out io.Writer) (status int, err error) {
	o, err := parse(args, out)
	if errors.Is(err, pflag.ErrHelp) {
		return 0, nil
	}
	if err != nil {
		return usage, err
	}
	bugs, err := o.selection()
	if err != nil {
		return usage, err
	}
	if o.list {
		for _, b := range bugs {
			fmt.Fprintf(out, "%s (%s) %s\n", b.name, b.group, b.about)
		}
		return 0, nil
	}
	if err := execute(ctx, o, bugs, out); err != nil {
		return failed, err
	}
	return 0, nil
}

func execute(ctx context.Context, o options, bugs []bug, out io.Writer) error {
	if o.build != "" {
		return buildLab(ctx, cmp.Or(o.source, o.root), bugs, o.build)
	}
	baseline, err := readSum(ctx, o.root, o.compare)
	if err != nil {
		return err
	}
	rep, err := results(ctx, o, bugs, out)
	if err != nil {
		return err
	}
	if baseline != nil {
		fmt.Fprint(out, compare(baseline, rep).describe())
	}
	if !o.record {
		return nil
	}
	return o.suite().writeRecord(ctx, o.root, bugs, rep)
}

// results prints and returns a new measurement, or the sum of the files of --from.
func results(ctx context.Context, o options, bugs []bug, out io.Writer) (*report, error) {
	if len(o.from) == 0 {
		return measureAll(ctx, o, bugs, out)
	}
	rep, err := readSum(ctx, o.root, o.from)
	if err != nil {
		return nil, err
	}
	rep.Commit = cmp.Or(o.commit, rep.Commit)
	printHeader(out)
	for _, r := range rep.Results {
		r.print(out)
	}
	rep.printSummaries(out)
	return rep, rep.save(o.json)
}

func parse(args []string, out io.Writer) (o options, err error) {
	f := pflag.NewFlagSet("bugbench", pflag.ContinueOnError)
	f.SetOutput(out)
	f.StringVar(&o.lab, "lab", "", "the `path` of the binary to measure (default: ./lab, or a new build with --designs)")
	f.StringVar(&o.commit, "commit", "", "the `commit` of a binary whose version names none")
	f.StringVar(&o.root, "root", ".", "the `folder` of the repository that has the programs")
	f.StringVar(&o.run, "run", "", "select the bugs whose PROGRAM/BUG matches this `regexp`")
	f.StringVar(&o.nemesis, "nemesis", "all", "the `faults` of lab run")
	f.StringVar(&o.json, "json", "", "also write the results to this `file` after each bug, with the seed and reason of every failure")
	f.Uint64Var(&o.seed, "seed", 0, "the first `seed` of the first bug (default: random)")
	f.IntVar(&o.hits, "hits", 0, "end the search for a bug after `N` hits (default: use the whole budget)")
	f.DurationVar(&o.budget, "budget", time.Minute, "end the search for a bug after this CPU `time`")
	f.IntVar(&o.controls, "controls", 0, "run `N` seeds of each correct version instead of the bugs")
	f.BoolVar(&o.long, "long", false, "with --controls: allow long outages, which exceed the --time of a program")
	f.BoolVar(&o.setAside, "set-aside", false, "include the bugs that are set aside")
	f.BoolVar(&o.trackRecord, "track-record", false, "use the track record's bugs instead of the textbook bugs")
	f.BoolVar(&o.designs, "designs", false, "use the designs' mistakes instead of the textbook bugs")
	f.StringVar(&o.source, "source", "", "with --designs: build the lab of this `folder` (default: --root)")
	f.StringVar(&o.build, "build", "", "with --designs: only build this `file`, in which MISTAKE=NAME selects a mistake")
	f.StringSliceVar(&o.from, "from", nil, "add up these `files` of --json instead of measuring")
	f.StringSliceVar(&o.compare, "compare", nil, "compare the results with the sum of these `files` of --json")
	f.BoolVar(&o.record, "record", false, "add to the record and the manual's figures of the track record, "+
		"of --designs, or of the textbook bugs with --set-aside")
	f.BoolVar(&o.plans, "plans", false, "select the bugs that have a plan, and inject its faults")
	f.BoolVar(&o.list, "list", false, "print the selected bugs, and run nothing")
	if err := f.Parse(args); err != nil {
		return o, err
	}
	switch {
	case f.NArg() > 0:
		return o, fmt.Errorf("unexpected argument %q: select bugs with --run", f.Arg(0))
	case f.Changed("hits") && o.hits < 1 || o.budget <= 0:
		return o, errors.New("--hits and --budget must be positive")
	case o.long && o.controls == 0:
		return o, errors.New("--long needs --controls")
	case o.designs && o.trackRecord:
		return o, errors.New("--designs cannot be used with --track-record")
	case (o.build != "" || o.source != "") && (!o.designs || o.lab != ""):
		return o, errors.New("--build and --source need --designs, and cannot be used with --lab")
	case f.Changed("controls") && o.controls < 2:
		return o, errors.New("--controls must be at least 2")
	case o.record && (o.run != "" || slices.ContainsFunc([]string{"seed", "nemesis", "controls", "plans"}, f.Changed)):
		return o, errors.New("--record searches for every bug on fresh seeds: omit --run, --seed, --nemesis, " +
			"--controls and --plans")
	}
	if !f.Changed("seed") {
		o.seed = 1 + rand.Uint64N(1e9)
	}
	return o, nil
}

// selection returns the bugs or the controls to run.
func (o options) selection() ([]bug, error) {
	pattern, err := regexp.Compile(o.run)
	if err != nil {
		return nil, fmt.Errorf("--run: %w", err)
	}
	bugs, err := o.suite().load(o.root)
	if err != nil {
		return nil, err
	}
	all := o.setAside || o.record || o.controls > 0 || o.build != ""
	bugs = slices.DeleteFunc(bugs, func(b bug) bool {
		hidden := b.group == setAside && !all
		return hidden || !pattern.MatchString(b.name) || o.plans && b.plan == ""
	})
	if o.controls > 0 {
		bugs = controlsOf(bugs, o.plans)
	}
	if len(bugs) == 0 {
		return nil, errors.New("no bug is selected: check --root, --run and --set-aside")
	}
	return bugs, nil
}
