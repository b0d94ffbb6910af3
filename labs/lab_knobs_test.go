package labs_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/retune"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var (
	sizeKnob = nodes.IntKnob("size", 64, 0, 5000, "entries in a batch")
	waitKnob = nodes.DurationKnob("wait", time.Second, 25*time.Millisecond, time.Hour, "time before a retry")
	syncKnob = nodes.IntKnob("sync", 1, 0, 1, "whether writes are synced")
)

// tunable returns a lab with three knobs, and a known bug that needs one of them.
func tunable() labs.Lab {
	lab := register.Lab()
	lab.System.Knobs, lab.RandomKnobs = []nodes.Knob{sizeKnob, waitKnob, syncKnob}, true
	lab.System.Bugs = append(slices.Clip(lab.System.Bugs), nodes.Bug{Name: "small", Set: "size=3"})
	return lab
}

// tunedSeeds returns how many of 300 seeds set a knob that the options do not.
func tunedSeeds(lab labs.Lab, o labs.Options) (n int) {
	for o.Seed = range uint64(300) {
		if o.Tuned(lab).Settings != o.Settings {
			n++
		}
	}
	return n
}

func TestAThirdOfTheSeedsPickKnobsWhereTheyAlsoPickFaults(t *testing.T) {
	for name, c := range map[string]struct {
		o           labs.Options
		least, most int
	}{
		"all":               {labs.Options{}, 70, 120},
		"swarm":             {labs.Options{Nemesis: []string{"swarm"}}, 70, 120},
		"named faults":      {labs.Options{Nemesis: []string{"kill"}}, 0, 0},
		"a plan":            {labs.Options{Plan: nemesis.Schedule{}}, 0, 0},
		"third-party nodes": {labs.Options{Image: "store:1"}, 0, 0},
		"switched off":      {labs.Options{Knobs: labs.KnobsDefault}, 0, 0},
		"switched on":       {labs.Options{Knobs: labs.KnobsRandom, Nemesis: []string{"kill"}}, 250, 300},
	} {
		if n := tunedSeeds(tunable(), c.o); n < c.least || n > c.most {
			t.Errorf("%s: %d of 300 seeds picked knobs, want %d to %d", name, n, c.least, c.most)
		}
	}
	lab := tunable()
	if lab.RandomKnobs = false; tunedSeeds(lab, labs.Options{}) > 0 {
		t.Error("a lab without RandomKnobs got random knobs")
	}
}

func TestRandomKnobsStayInRangeAndReachBothEnds(t *testing.T) {
	lab := tunable()
	for _, k := range []nodes.Knob{sizeKnob, waitKnob} {
		seen := map[int64]int{}
		for seed := range uint64(600) {
			values := labs.Options{Seed: seed, Knobs: labs.KnobsRandom}.Tuned(lab).Settings.Map()
			if text, set := values[k.Name]; set {
				v, err := k.Parse(text)
				if err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
				seen[v]++
			}
		}
		if seen[k.Min] < 60 || seen[k.Max] < 60 || len(seen) < 50 {
			t.Errorf("%s: %d values, the least %d times and the most %d times", k.Name, len(seen), seen[k.Min], seen[k.Max])
		}
	}
}

func TestASeedKeepsItsKnobsWhenAnotherKnobIsAddedOrSet(t *testing.T) {
	lab, larger := tunable(), tunable()
	larger.System.Knobs = append([]nodes.Knob{nodes.IntKnob("extra", 1, 1, 9, "")}, lab.System.Knobs...)
	for seed := range uint64(50) {
		o := labs.Options{Seed: seed, Knobs: labs.KnobsRandom}
		want := map[string]string{}
		maps.Copy(want, o.Tuned(lab).Settings.Map())
		want["size"] = "64"
		o.Settings = labs.NewSettings(map[string]string{"size": "64"})
		got := o.Tuned(larger).Settings.Map()
		if delete(got, "extra"); !maps.Equal(got, want) {
			t.Fatalf("seed %d: got %v, want %v", seed, got, want)
		}
	}
}

func TestAKnownBugSetsItsKnobsUnlessTheUserDoes(t *testing.T) {
	pinned := labs.Demands{Settings: labs.NewSettings(map[string]string{"size": "9"})}
	for want, o := range map[string]labs.Options{
		"3": {Knobs: labs.KnobsRandom},
		"9": {Demands: pinned},
		"":  {Knobs: labs.KnobsDefault},
	} {
		o.Bug = "small"
		for o.Seed = range uint64(20) {
			if got := o.Tuned(tunable()).Settings.Map()["size"]; got != want {
				t.Fatalf("%+v: size is %q, want %q", o, got, want)
			}
		}
	}
}

func TestARunIsRepeatedWithItsOwnKnobs(t *testing.T) {
	lab := tunable()
	run, err := labs.Do(t.Context(), lab, labs.Options{Seed: 2, Start: simulated, Time: time.Second, Knobs: labs.KnobsRandom})
	if err != nil || len(run.Knobs()) == 0 {
		t.Fatalf("the run has no knobs: error %v", err)
	}
	o := run.Again()
	if o.Seed++; !slices.Equal(o.Tuned(lab).Settings.Words(), run.Knobs()) {
		t.Errorf("%v became %v", run.Knobs(), o.Tuned(lab).Settings.Words())
	}
	old := &labs.Run{Options: labs.Options{Bug: "small"}} // saved before the bug needed a knob
	if got := old.Again().Tuned(lab).Settings.Words(); got != nil {
		t.Errorf("a run without knobs is repeated with %v", got)
	}
}

func TestInvalidKnobsAreRefused(t *testing.T) {
	tooLarge := labs.Demands{Settings: labs.NewSettings(map[string]string{"size": "5001"})}
	for _, o := range []labs.Options{{Knobs: "some"}, {Demands: tooLarge}} {
		var invalid *labs.Invalid
		if _, err := labs.Do(t.Context(), tunable(), o); !errors.As(err, &invalid) {
			t.Errorf("%+v: error %v", o, err)
		}
	}
}

func TestASetStatesItsGuaranteesWithoutTheKnobsOfOneSeed(t *testing.T) {
	lab := tunable()
	guarantees := lab.Guarantees
	lab.Guarantees = func(top nodes.Topology) []labs.Guarantee {
		all := guarantees(top)
		all[0].Statement = fmt.Sprint(top.Knobs)
		return all
	}
	o := labs.Options{Seed: 2, Start: simulated, Time: time.Second, Knobs: labs.KnobsRandom,
		Settings: labs.NewSettings(map[string]string{"sync": "1"})}
	set, err := labs.DoSet(t.Context(), lab, o, 2, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := set.Guarantees[0].Statement; got != "map[sync:1]" || !slices.Equal(set.Pinned, []string{"sync=1"}) {
		t.Errorf("the statement has the knobs %s, and the set has %v", got, set.Pinned)
	}
	if knobs := set.Runs[0].Knobs; len(knobs) < 2 {
		t.Errorf("the first run has the knobs %v", knobs)
	}
}

func TestShrinkingKeepsOnlyTheKnobsThatTheFailureNeeds(t *testing.T) {
	start := func(s nodes.Spec) (labs.Cluster, error) {
		if syncKnob.Int(s.Topology) == 0 {
			s.Bug = "ack-before-sync"
		}
		return sim.Start(s)
	}
	for bug, want := range map[string][]string{"": {"sync=0"}, "ack-before-sync": nil} {
		o := labs.Options{Seed: 1, Start: start, Bug: bug, Nemesis: []string{"power-loss:all"}, Time: time.Minute,
			Settings: labs.NewSettings(map[string]string{"size": "7", "sync": "0", "wait": "2s"})}
		run, err := labs.Do(t.Context(), tunable(), o)
		if err != nil || run.Verdict != history.Fail {
			t.Fatalf("the run did not fail: error %v", err)
		}
		least, err := labs.Shrink(t.Context(), tunable(), run, start, nil)
		if err != nil || least == nil {
			t.Fatal(least, err)
		}
		if !slices.Equal(least.Knobs(), want) {
			t.Errorf("bug %q: the knobs %v remain, want %v", bug, least.Knobs(), want)
		}
	}
}

func TestARandomQuotaGrowsWithTheLoad(t *testing.T) {
	lab := tunable()
	quota := nodes.IntKnob("quota-bytes", 1e9, 1000, 2e9, "")
	lab.System.Knobs = []nodes.Knob{quota}
	lab.Retuning.Floors = []retune.Floor{{Knob: quota.Name, PerRequest: 50}}
	least := func(length time.Duration) int64 {
		found := quota.Max
		for seed := range uint64(50) {
			o := labs.Options{Seed: seed, Knobs: labs.KnobsRandom, Rate: 100, Time: length}
			if v, err := quota.Parse(o.Tuned(lab).Settings.Map()[quota.Name]); err == nil {
				found = min(found, v)
			}
		}
		return found
	}
	if short, long := least(time.Minute), least(time.Hour); long != 60*short {
		t.Errorf("the least quota is %d for a minute, and %d for an hour", short, long)
	}
}
