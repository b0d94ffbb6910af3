package labs_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// thinPartition returns the options of a run in which n2 is cut off from 1 s to 101 s of the fault phase.
func thinPartition(assume string) labs.Options {
	o := options()
	o.Time, o.Rate = 110*time.Second, 200
	o.Plan = nemesis.Schedule{{
		Kind: "partition", Form: "one-node", Nodes: []nodes.ID{"n2"},
		At: time.Second, For: 100 * time.Second, Thin: true, Assume: assume,
	}}
	return o
}

func TestThinFaultReducesLoadExceptAroundStartAndHeal(t *testing.T) {
	const s = time.Second
	for _, assume := range []string{"", "same"} { // without and with cues
		run := doLab(t, counting(0), thinPartition(assume))
		w := run.History.Windows[0]
		rate := func(from, to time.Duration) (n int) {
			for _, op := range run.History.Ops {
				if from <= op.Call && op.Call < to {
					n++
				}
			}
			return n / int((to-from)/s)
		}
		first, middle, last := rate(w.Start, w.Start+5*s), rate(w.Start+5*s, w.End-2*s), rate(w.End-2*s, w.End)
		complete := rate(w.End, w.End+9*s) * 9 / 10
		if min(first, last) < max(complete, 5*middle) || middle < 8 || middle > 12 || !w.Thin {
			t.Errorf("assume %q: the rates are %d, %d and %d", assume, first, middle, last)
		}
	}
}

func TestOnlyUsersSystemGetsBackoffAfterThinOutage(t *testing.T) {
	for image, want := range map[string]time.Duration{"": 9 * time.Second, "mine": 100 * time.Second} {
		o := thinPartition("")
		o.Image = image
		h := doLab(t, counting(0), o).History
		if got := h.Healed - h.Windows[0].End; got != want {
			t.Errorf("image %q: recovery starts %s after the heal, want %s", image, got, want)
		}
	}
}

func TestFailFastEndsThinOutageAndReplays(t *testing.T) {
	for _, assume := range []string{"", "same"} {
		lab, o := counting(300), thinPartition(assume)
		o.FailFast = true
		run := doLab(t, lab, o)
		if !run.Has("U1") || run.Schedule[0].For >= o.Plan[0].For {
			t.Errorf("assume %q: the run is %s with %v", assume, run.Verdict, run.Schedule)
		}
		sameBytes(t, run, replayed(t, run, lab))
	}
}

// longPlans returns a design, and the plans of its first seeds.
func longPlans(t *testing.T, scale nemesis.Scale, long bool) (lab labs.Lab, plans []nemesis.Schedule) {
	t.Helper()
	lab = designs.Labs()[0]
	lab.Scale = scale
	for seed := range uint64(120) {
		plan, _, err := labs.Plan(lab, labs.Options{Seed: seed, Long: long, Start: start})
		if err != nil {
			t.Fatal(err)
		}
		plans = append(plans, plan)
	}
	return lab, plans
}

func TestGeneratedFaultsReachButKeepTheScale(t *testing.T) {
	const m, day = time.Minute, 24 * time.Hour
	scale := func(outage, offset time.Duration) nemesis.Scale { return nemesis.Scale{Outage: outage, Offset: offset} }
	for _, c := range []struct {
		long             bool
		lab, least, most nemesis.Scale
	}{
		{true, scale(0, 0), scale(10*m, day), scale(20*m, 10*day)},
		{true, scale(2*m, 5*m), scale(m, m), scale(2*m, 5*m)},
		{false, scale(0, 0), scale(0, 0), scale(m, m)},
	} {
		var got nemesis.Scale
		_, plans := longPlans(t, c.lab, c.long)
		for _, f := range slices.Concat(plans...) {
			got = scale(max(got.Outage, f.For), max(got.Offset, f.Offset.Abs()))
		}
		if got.Outage <= c.least.Outage || got.Outage > c.most.Outage || got.Offset <= c.least.Offset || got.Offset > c.most.Offset {
			t.Errorf("%+v: the faults reach %+v", c, got)
		}
	}
}

// A busyIdler is a cluster that counts much work for every second, whatever its load.
type busyIdler struct{ *sim.Cluster }

func (c busyIdler) Events() uint64 { return uint64(c.Now() / time.Microsecond) }

func TestBudgetEndsLongOutageAndSavedRunReplays(t *testing.T) {
	lab, plans := longPlans(t, nemesis.Scale{}, true)
	seed := slices.IndexFunc(plans, func(s nemesis.Schedule) bool { return s.Phase(0) > 15*time.Minute })
	run := doLab(t, lab, labs.Options{Seed: uint64(seed), Long: true, Rate: 20, Start: func(s nodes.Spec) (labs.Cluster, error) {
		c, err := sim.Start(s)
		return busyIdler{c}, err
	}})
	phase := run.Options.Time
	cut := slices.ContainsFunc(run.Schedule, func(f nemesis.Fault) bool { return f.Thin && f.At+f.For == phase })
	if !cut || phase < 3*time.Minute || phase > 4*time.Minute || run.EndedEarly != "" {
		t.Errorf("the run lasted %s with %v: %s", phase, run.Schedule, run.EndedEarly)
	}
	o := run.Again()
	o.Start = start
	if again := doLab(t, lab, o); !maps.Equal(repeated(t, lab, run), repeated(t, lab, again)) {
		t.Error("the replay differs")
	}
}
