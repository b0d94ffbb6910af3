// Command mutants does mutation testing: it inserts small bugs into the code of the nodes, and counts how many the labs catch.
// The bugs are generated automatically, so the labs cannot be tuned to them. All mutants of a sample are compiled into one
// program, without changing the source files.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/pflag"
	"golang.org/x/term"

	"faultlab/cmd/mutants/mutant"
	"faultlab/labs"
	"faultlab/labs/designs"
)

// Exit statuses, as in lab.
const (
	held     = 0
	failed   = 1   // a score is below --least, or a lab could not be measured
	unknown  = 2   // it was interrupted
	cannot   = 253 // this machine lacks a prerequisite
	usage    = 254
	internal = 255
)

// nodesOf returns the folder of a design's nodes.
func nodesOf(lab labs.Lab) string {
	if lab.Name == "private-analytics" {
		return "nodes/designs/analytics"
	}
	return "nodes/designs/" + strings.ReplaceAll(lab.Name, "-", "")
}

// sharedFolder is the folder of the consensus code that all designs use.
const sharedFolder = "nodes/raftlog"

func main() {
	if len(os.Args) == 3 && os.Args[1] == trialWord {
		os.Exit(mutant.Serve(os.Args[2], func(t mutant.Trial, say func(mutant.Result)) error {
			return do(designs.Labs(), t, say)
		}))
	}
	ends := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // nohup ignores SIGHUP
		ends = append(ends, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), ends...)
	defer stop()
	os.Exit(run(ctx, os.Args[1:]))
}

// run executes the command line, and returns the exit status.
func run(ctx context.Context, args []string) int {
	m := measure{program: "./cmd/mutants", processors: runtime.GOMAXPROCS(0), out: os.Stdout, progress: func(string) {}}
	m.shared = []string{"nodes/replicated"}
	m.trial.Limits = mutant.Limits{Still: 10 * time.Second, Run: 30 * time.Second, Memory: 2 << 30}
	var chosen []string
	var known []subject
	for _, lab := range designs.Labs() {
		known = append(known, subject{lab.Name, []string{nodesOf(lab), sharedFolder}})
		chosen = append(chosen, known[len(known)-1].lab)
	}
	flags := pflag.NewFlagSet("mutants", pflag.ContinueOnError)
	flags.SortFlags = false
	flags.StringSliceVar(&chosen, "lab", chosen, "the labs to measure")
	flags.IntVar(&m.number, "number", 40, "the number of mutants per lab")
	flags.Uint64Var(&m.trial.Seed, "seed", 1,
		"the seed that selects the mutants, and the first seed that each mutant runs with")
	flags.IntVar(&m.trial.Seeds, "seeds", 10, "the maximum number of seeds to run per mutant")
	flags.StringSliceVar(&m.trial.Nemesis, "nemesis", []string{"all"}, "the faults to inject, as in lab run")
	flags.DurationVar(&m.trial.Time, "time", time.Minute, "simulated time with faults in each run")
	flags.StringArrayVar(&m.at, "at", nil, "mutate only at locations with this prefix: nodes/designs/queue/mirror.go, "+
		"nodes/designs/queue/mirror.go:120, or a line from the list of survivors (repeatable)")
	flags.BoolVar(&m.list, "unreached", false, "list the mutation sites that no run reached")
	flags.BoolVar(&m.assertions, "assertions", false, "keep the nodes' own assertions on; the default is off, unless --least is given")
	least := flags.Float64("least", 0, "exit with status 1 if the score is below this percentage")
	fail := func(status int, err error) int {
		fmt.Fprintf(os.Stderr, "mutants: %v\n", err)
		return status
	}
	if err := flags.Parse(args); errors.Is(err, pflag.ErrHelp) {
		return held
	} else if err != nil {
		return fail(usage, err)
	}
	if flags.NArg() > 0 {
		return fail(usage, fmt.Errorf("unexpected argument %q; --help lists the flags", flags.Arg(0)))
	}
	if m.number < 1 || m.trial.Seeds < 1 || m.trial.Time < time.Second || m.trial.Seed < 1 {
		return fail(usage, errors.New("--number, --seed and --seeds must be at least 1, and --time at least 1s"))
	}
	if !flags.Changed("assertions") && flags.Changed("least") { // such a threshold was chosen with assertions on
		m.assertions = true
	}
	var subjects []subject
	for _, name := range chosen {
		i := slices.IndexFunc(known, func(s subject) bool { return s.lab == name })
		if i < 0 {
			return fail(usage, fmt.Errorf("unknown lab %q; choose from %s", name, flags.Lookup("lab").DefValue))
		}
		subjects = append(subjects, known[i])
	}
	mod, err := exec.CommandContext(ctx, "go", "env", "GOMOD").Output()
	if err != nil {
		return fail(cannot, fmt.Errorf("go env GOMOD: %w", err))
	}
	m.root = filepath.Dir(strings.TrimSpace(string(mod)))
	m.marks = "cmd/mutants/harmless/*.txt"
	if m.scratch, err = os.MkdirTemp("", "mutants-"); err != nil {
		return fail(cannot, err)
	}
	defer os.RemoveAll(m.scratch)
	if term.IsTerminal(int(os.Stderr.Fd())) {
		m.progress = func(text string) { fmt.Fprintf(os.Stderr, "\r\x1b[K%s", text) }
	}
	fmt.Printf("mutants per lab: %d, selected by seed %d\nseeds per mutant: up to %d, from seed %d; "+
		"each simulates %s of --nemesis %s\n",
		m.number, m.trial.Seed, m.trial.Seeds, m.trial.Seed, m.trial.Time, strings.Join(m.trial.Nemesis, ","))
	fmt.Println("assertions in the nodes:", map[bool]string{true: "on", false: "off"}[m.assertions])
	scores, err := m.run(ctx, subjects)
	m.progress("")
	if err != nil { // Ctrl-C may kill a child process before the signal arrives here
		select {
		case <-ctx.Done():
		case <-time.After(200 * time.Millisecond):
		}
	}
	if ctx.Err() != nil {
		return fail(unknown, errors.New("interrupted"))
	}
	if err != nil {
		return fail(internal, err)
	}
	status := held
	for _, s := range scores {
		if s.err != nil || s.percent() < *least {
			status = failed
		}
	}
	return status
}
