package inspect

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/labs/tools/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

func saved(t *testing.T, o labs.Options) *Replay {
	t.Helper()
	run, err := labs.Do(t.Context(), register.Lab(), o)
	if err != nil {
		t.Fatal(err)
	}
	return &Replay{Lab: register.Lab(), Options: o, Saved: run}
}

// A crashing is a cluster with a crash that ends the run at once, as that of an external program does.
type crashing struct {
	*sim.Cluster
	at time.Duration
}

func (c crashing) Run(until time.Duration) error {
	if until < c.at || c.Now() >= c.at {
		return c.Cluster.Run(until)
	}
	if err := c.Cluster.Run(c.at); err != nil {
		return err
	}
	return &nodes.Broken{Node: "n2", At: c.at, What: "panic", RuntimeLimit: true}
}

func TestReplayPausesAtTheLastCrashBeforeFaultsAreHealed(t *testing.T) {
	const crash = 7005 * time.Millisecond
	r := saved(t, labs.Options{
		Seed: 1, Time: 10 * time.Second,
		Plan: nemesis.Schedule{{Kind: "kill", Form: "one", Nodes: []nodes.ID{"n1"}, At: time.Second, For: 8 * time.Second}},
		Start: func(s nodes.Spec) (labs.Cluster, error) {
			c, err := sim.Start(s)
			return crashing{c, crash}, err
		},
	})
	err := r.At(t.Context(), r.Saved.History.End, func(c *Cursor) error {
		if c.Time() != crash || c.Phase() != history.Safety || !slices.Contains(c.down(), "n1") {
			t.Errorf("at %s in phase %v, the nodes %v are down", c.Time(), c.Phase(), c.down())
		}
		return nil
	})
	if err != nil || r.DivergedAt != 0 {
		t.Errorf("error %v, diverged at %s", err, r.DivergedAt)
	}
}

func TestDivergenceComparesOutcomeAndReply(t *testing.T) {
	op := func(outcome history.Outcome, out any) []history.Op {
		return []history.Op{{Call: 5, Return: 9, Outcome: outcome, Out: out}}
	}
	first := op(history.OK, 1)
	if Divergence(first, op(history.OK, 2)) != 5 || Divergence(first, op(history.Failed, 1)) != 5 {
		t.Error("a difference was missed")
	}
	if Divergence(first, op(history.OK, 1.0)) != 0 || Divergence(first, []history.Op{{Call: 5}}) != 0 {
		t.Error("a reply that is saved alike, or an open operation, counts as a difference")
	}
}

func TestEventsHaveEveryArrivalDespiteASmallMargin(t *testing.T) {
	for _, fault := range []string{"none", "duplicate:late", "clog", "pause", "slow", "power-loss"} {
		r := saved(t, labs.Options{
			Seed: 1, Time: 20 * time.Second, Nemesis: []string{fault},
			Start: func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
		})
		from := 15 * time.Second
		if all := r.Saved.History.Windows; len(all) > 0 {
			from = all[0].End
		}
		q, n := Query{From: from, To: from + 3*time.Second, All: true}, 0
		err := r.Events(t.Context(), q, func(trace.Event) bool { n++; return true })
		all, _, _ := r.traced(t.Context(), q, from)
		if err != nil || n != len(all) || fault == "none" && r.margin(q) > 2*time.Second {
			t.Errorf("%s: error %v after %d of %d events, with a margin of %s", fault, err, n, len(all), r.margin(q))
		}
	}
}
