// Command bugbench measures how much CPU time lab's search needs to find known bugs. It uses only the command line and
// the JSON output of a lab binary, so it can compare any two builds. It needs Linux.
package main

import (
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
	lab, root, run, nemesis, json string
	seed                          uint64
	hits, controls                int
	budget                        time.Duration
	setAside, trackRecord         bool
	plans, list, record           bool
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
	if err := measureAll(ctx, o, bugs, out); err != nil {
		return failed, err
	}
	return 0, nil
}

func parse(args []string, out io.Writer) (o options, err error) {
	f := pflag.NewFlagSet("bugbench", pflag.ContinueOnError)
	f.SetOutput(out)
	f.StringVar(&o.lab, "lab", "./lab", "the `path` of the lab binary to measure")
	f.StringVar(&o.root, "root", ".", "the `folder` of the repository that has the programs")
	f.StringVar(&o.run, "run", "", "select the bugs whose PROGRAM/BUG matches this `regexp`")
	f.StringVar(&o.nemesis, "nemesis", "all", "the `faults` of lab run")
	f.StringVar(&o.json, "json", "", "also write the results to this `file`, after each bug")
	f.Uint64Var(&o.seed, "seed", 0, "the first `seed` of the first bug (default: random)")
	f.IntVar(&o.hits, "hits", 3, "end the search for a bug after `N` hits")
	f.DurationVar(&o.budget, "budget", time.Minute, "end the search for a bug after this CPU `time`")
	f.IntVar(&o.controls, "controls", 0, "run `N` seeds of each correct version instead of the bugs")
	f.BoolVar(&o.setAside, "set-aside", false, "include the textbook bugs that are set aside")
	f.BoolVar(&o.trackRecord, "track-record", false, "use the track record's bugs instead of the textbook bugs")
	f.BoolVar(&o.record, "record", false, "measure the whole track record, and rewrite its figures in the manual")
	f.BoolVar(&o.plans, "plans", false, "select the textbook bugs that have a plan, and inject its faults")
	f.BoolVar(&o.list, "list", false, "print the selected bugs, and run nothing")
	if err := f.Parse(args); err != nil {
		return o, err
	}
	switch {
	case f.NArg() > 0:
		return o, fmt.Errorf("unexpected argument %q: select bugs with --run", f.Arg(0))
	case o.hits < 1 || o.budget <= 0:
		return o, errors.New("--hits and --budget must be positive")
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
	load := textbookBugs
	if o.trackRecord || o.record {
		load = trackRecordBugs
	}
	bugs, err := load(o.root)
	if err != nil {
		return nil, err
	}
	bugs = slices.DeleteFunc(bugs, func(b bug) bool {
		hidden := b.group == setAside && !o.setAside && o.controls == 0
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
