package composetest

import (
	"cmp"
	"errors"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/compose"
	"faultlab/nodes"
)

// SimulateOptions are the optional arguments of [Simulate]. A nil pointer is the same as the zero value.
type SimulateOptions struct {
	// Options.Seed is the first seed. LAB_SEED selects a single seed. AllowHostAccess has no effect.
	Options
	Seeds   int           // the number of runs; 0 means 1
	Time    time.Duration // of the phase with faults, in virtual time; 0 means 1 minute
	Nemesis []string      // the words of --nemesis; nil means all
}

// Simulate runs a compose file of Go services in the simulator, with the file's workload and client, as lab run --on sim
// does. It marks the test as failed at the first seed that fails, or if no seed passes. lab replay accepts the folder of
// the report. On a machine that cannot run the simulator the test is skipped.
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
	options := labs.Options{
		On: "sim", Time: o.Time, Nemesis: o.Nemesis,
		Start: func(spec nodes.Spec) (labs.Cluster, error) { return system.Start(t.Context(), spec) },
	}
	options.Settings = labs.NewSettings(o.Set)
	first, single := chooseSeed(t, o.Seed)
	seeds := max(o.Seeds, 1)
	if single {
		seeds = 1
	}
	lab, passed := system.Lab(), 0
	var run *labs.Run
	for i := 0; i < seeds && (run == nil || run.Verdict != history.Fail); i++ {
		options.Seed = first + uint64(i)
		if run, err = labs.Do(t.Context(), lab, options); err != nil {
			t.Fatalf("composetest: seed %d: %v", options.Seed, err)
		}
		if run.Verdict == history.Pass {
			passed++
		}
	}
	if run.Verdict == history.Fail || passed == 0 {
		t.Errorf("composetest: %s with seed %d: %s\n%s", run.Verdict, options.Seed, run.Reason, save(t, run, lab, o.Store))
		return
	}
	t.Logf("composetest: %d of %d seeds passed, and none failed", passed, seeds)
}
