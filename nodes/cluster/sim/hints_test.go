package sim_test

import (
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// A watcher records the hints that a1 gets about b1.
type watcher struct {
	funcs
	hints *[]string
}

func (w watcher) Member(env nodes.Env, id nodes.ID, state nodes.MemberState) {
	if env.ID() == "a1" && id == "b1" {
		*w.hints = append(*w.hints, []string{"alive", "suspect", "gone"}[state])
	}
}

func TestHintsFollowFaults(t *testing.T) {
	ctx := t.Context()
	type fault func(*world) (heal func())
	kill := func(w *world) func() {
		w.must(w.Kill(ctx, "b1"))
		return func() { w.must(w.Boot(ctx, "b1")) }
	}
	pause := func(id nodes.ID) fault {
		return func(w *world) func() {
			w.must(w.Pause(ctx, id))
			return func() { w.must(w.Resume(ctx, id)) }
		}
	}
	cut := func(to nodes.ID) fault {
		return func(w *world) func() { return w.degrade(nodes.Quality{Cut: true}, nodes.Link{From: "b1", To: to}) }
	}
	invert := func(w *world) func() {
		heal, _ := w.InvertHints([]nodes.ID{"b1"})
		return heal
	}
	for _, c := range []struct {
		name   string
		faults []fault
		lasts  time.Duration
		want   string
	}{
		{"kill", []fault{kill}, time.Minute, "suspect gone heal alive"},
		{"short kill", []fault{kill}, time.Second, "suspect heal alive"},
		{"pause", []fault{pause("b1")}, time.Minute, "gone heal alive"},
		{"isolation", []fault{cut("a1"), cut("a2")}, time.Minute, "suspect gone heal alive"},
		{"short isolation", []fault{cut("a1"), cut("a2")}, time.Second, "heal"},
		{"one link", []fault{cut("a1")}, time.Minute, "suspect heal alive"},
		{"paused watcher", []fault{pause("a1"), kill}, time.Minute, "heal suspect gone alive"},
		{"wrong about a running node", []fault{invert}, time.Minute, "gone heal alive"},
		{"wrong about a dead node", []fault{invert, kill}, time.Minute, "heal"},
	} {
		var hints []string
		system := nodes.System{New: func(string) nodes.Node { return watcher{hints: &hints} }}
		cluster, err := sim.Start(nodes.Spec{System: system, Topology: topology("a1", "a2", "b1")})
		w := &world{Cluster: cluster, t: t}
		w.must(err)
		w.run(time.Second)
		var heals []func()
		for _, inject := range c.faults {
			heals = append(heals, inject(w))
		}
		w.run(w.Now() + c.lasts)
		hints = append(hints, "heal")
		for _, heal := range heals {
			heal()
		}
		w.run(time.Hour)
		if got := strings.Join(hints, " "); got != "alive "+c.want {
			t.Errorf("%s: got %s, want alive %s", c.name, got, c.want)
		}
		if at, pending := w.NextEvent(); pending {
			t.Errorf("%s: an idle cluster has an event at %s", c.name, at)
		}
	}
}
