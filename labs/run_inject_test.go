package labs

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/live"
)

// A sluggish cluster needs 600 ms to kill or boot a node, and the change takes effect halfway through.
type sluggish struct {
	*live.Loop
	effects []time.Duration
}

func (c *sluggish) Call(_ nodes.Member, _ nodes.ID, body any, _ time.Duration, done func(any, bool)) {
	c.Post(c.Now()+time.Millisecond, func() { done(body, true) })
}

func (c *sluggish) Run(until time.Duration) error {
	for c.Step(until, true, nil) {
	}
	return nil
}

func (c *sluggish) Kill(context.Context, nodes.ID) error {
	return c.Slowly(time.Minute, func(context.Context) error {
		time.Sleep(300 * time.Millisecond)
		c.effects = append(c.effects, c.Elapsed())
		time.Sleep(300 * time.Millisecond)
		return nil
	})
}

func (c *sluggish) Boot(ctx context.Context, id nodes.ID) error { return c.Kill(ctx, id) }

func (c *sluggish) Close() error { return nil }

func TestClientsKeepSendingWhileAFaultIsInjectedAndHealed(t *testing.T) {
	for _, staggered := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			lab := Lab{
				Name: "fake",
				Topology: func(int) (nodes.Topology, error) {
					return nodes.Topology{Members: []nodes.Member{{ID: "a1", Region: "A", Zone: "A1"}}}, nil
				},
				Workload: func(nodes.Topology, *rand.Rand) Workload {
					return &asks{to: []nodes.ID{"a1"}, final: map[nodes.ID]bool{}}
				},
				Outcome:    func(any, any) history.Outcome { return history.OK },
				Guarantees: func(nodes.Topology) []Guarantee { return nil },
				Defaults:   Defaults{WarmUp: time.Second, Calm: time.Second, Staggered: staggered},
			}
			c := &sluggish{Loop: live.New()}
			run, err := Do(t.Context(), lab, Options{
				Time: 4 * time.Second, Rate: 200, Clients: 4, Start: func(nodes.Spec) (Cluster, error) { return c, nil },
				Plan: nemesis.Schedule{{Kind: "kill", Nodes: []nodes.ID{"a1"}, At: time.Second, For: time.Second}},
			})
			if err != nil {
				t.Fatal(err)
			}
			w := run.History.Windows[0]
			times := []time.Duration{w.Start, c.effects[0], w.Struck, w.Healing, c.effects[1], w.End}
			if !slices.IsSorted(times) {
				t.Errorf("staggered %t: the window does not bound the kill and the boot: %v", staggered, times)
			}
			for at := w.Start; at < w.End; at += 100 * time.Millisecond {
				calledThen := func(op history.Op) bool { return at < op.Call && op.Call < at+100*time.Millisecond }
				if !slices.ContainsFunc(run.History.Ops, calledThen) {
					t.Errorf("staggered %t: no request started in the 100 ms after %s", staggered, at)
				}
			}
		})
	}
}

func TestFinalReadsGetTheirTimeAfterASlowHeal(t *testing.T) {
	p := Lab{}.phases(Options{Time: time.Minute, Real: true}, 0)
	e := &engine{o: Options{Real: true}, cluster: &fake{now: p.end + time.Second}}
	if got := e.finalTime(p); got != finalMax {
		t.Errorf("the final reads get %s, want %s", got, finalMax)
	}
}
