package composetest

import (
	"cmp"
	"errors"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/compose"
)

// SimulateOptions are the optional arguments of [Simulate]. A nil pointer is the same as the zero value.
type SimulateOptions struct {
	// Options.Seed is the first seed. LAB_SEED selects a single seed. AllowHostAccess has no effect.
	Options
	Seeds   int           // the number of runs; 0 means 1
	Time    time.Duration // of the phase with faults, in virtual time; 0 means 1 minute
	Nemesis []string      // the words of --nemesis; nil means all
	Knobs   string        // the value of --knobs: "default" keeps the usual settings and requests; "" means "auto"
}

// Simulate runs a compose file of Go services in the simulator, with the file's workload and client, as lab run --on sim
// --fail-fast does. It marks the test as failed unless that set of runs passes. lab replay accepts the folder of the
// report. On a machine that cannot run the simulator the test is skipped.
func Simulate(t testing.TB, path string, o *SimulateOptions) {
	t.Helper()
	o = cmp.Or(o, &SimulateOptions{})
	system, err := compose.Load(t.Context(), append([]string{path}, o.Overrides...), compose.Options{
		Set: o.Set, Simulated: true, Note: func(text string) { t.Log("lab:", text) },
	})
	if errors.As(err, new(*labs.Unsupported)) {
		t.Skipf("SKIPPED: this test needs the simulator: %v", err)
	}
	if err != nil {
		t.Fatalf("composetest: %v", err)
	}
	defer system.Close()
	options := labs.Options{On: "sim", Time: o.Time, Knobs: o.Knobs, Subject: system}
	if len(o.Nemesis) > 0 {
		if options.Nemesis, err = system.Faults(o.Nemesis); err != nil {
			t.Fatalf("composetest: %v", err)
		}
	}
	options.Settings = labs.NewSettings(o.Set)
	first, single := chooseSeed(t, o.Seed)
	seeds := max(o.Seeds, 1)
	if single {
		seeds = 1
	}
	options.Seed = first
	options.Record.Brief, options.Set.FailFast = true, true
	runSet(t, system.Lab(), options, seeds, o.Store)
}

// runSet runs the seeds. Unless the set passes, it fails the test and saves the first run that is to blame.
func runSet(t testing.TB, lab labs.Lab, o labs.Options, seeds int, store string) {
	t.Helper()
	set, err := labs.DoSet(t.Context(), lab, o, seeds, nil, nil)
	if set == nil {
		t.Fatalf("composetest: %v", err)
	} else if err != nil {
		t.Errorf("composetest: %v", err)
	}
	at := slices.IndexFunc(set.Runs, func(l labs.Line) bool { return l.Verdict == set.Verdict && !l.Excused })
	switch {
	case set.Verdict == history.Pass:
		t.Logf("composetest: %d of %d seeds passed, and none failed", len(set.With(history.Pass)), seeds)
		for _, c := range set.Guarantees {
			if c.Judged() == 0 {
				t.Logf("composetest: %s not judged: %s", c.ID, c.WhyNotJudged)
			}
		}
		logMissedFaults(t, set.Sum.MissedFaults())
	case at < 0:
		t.Errorf("composetest: %s: %s", set.Verdict, set.Reason)
	default:
		line := set.Runs[at]
		o.Seed, o.Vary = line.Seed, line.Vary
		run, err := labs.Do(t.Context(), lab, o) // a set does not retain its runs
		if err != nil {
			t.Fatalf("composetest: seed %d: %v", line.Seed, err)
		}
		t.Errorf("composetest: %s with seed %d: %s\n%s", line.Verdict, line.Seed, line.Why(), save(t, run, lab, store))
	}
}

func logMissedFaults(t testing.TB, names []string) {
	t.Helper()
	for _, name := range names {
		t.Logf("composetest: the fault %s hit nothing", name)
	}
}
