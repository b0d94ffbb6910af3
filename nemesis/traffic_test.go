package nemesis

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

// A talking is a cluster in which only some links carry packets: one per millisecond.
type talking struct {
	*composed
	g    Ground
	busy []nodes.Link
}

func (c talking) Packets() map[nodes.Link]uint64 {
	counts := map[nodes.Link]uint64{}
	ends := append(c.g.Topology.IDs(), nodes.Clients)
	for _, l := range between(ends, ends) {
		counts[l] = 0
	}
	for _, l := range c.busy {
		counts[l] = 1 + uint64(c.now/time.Millisecond)
	}
	return counts
}

// playTalking plays one fault, and returns its window.
func playTalking(t *testing.T, g Ground, busy []nodes.Link, fault string) (w Window) {
	t.Helper()
	g.FollowsTraffic = true
	c := talking{newComposed(), g, busy}
	target := c.target()
	target.Cluster, target.Ground = c, g
	p := Play(t.Context(), target, planned(t, g, "["+fault+"]"), 0, func(_ int, done Window) { w = done })
	c.run(time.Minute)
	if err := p.HealAll(context.Background()); err != nil {
		t.Fatal(err)
	}
	return w
}

func TestFaultSeeksLinksThatCarryTraffic(t *testing.T) {
	link := func(a, b string) []nodes.Link { return both(members(a), members(b)) }
	const cut = "{kind: partition, form: link, nodes: [b, c], at: 1s, for: 1s"
	quorum := services("a b c api")
	quorum.Groups = [][]nodes.ID{members("a b c")}
	programs := Ground{Topology: quorum.Topology, Stdio: true}
	for name, c := range map[string]struct {
		g          Ground
		busy, want []nodes.Link
		fault      string
		took       bool
	}{
		"a named link stays":         {quorum, link("a", "b"), link("b", "c"), cut + "}", false},
		"a busy link stays":          {quorum, link("a c", "b"), link("b", "c"), cut + ", seeks_traffic: true}", true},
		"within the quorum":          {quorum, link("a", "b"), link("a", "b"), cut + ", seeks_traffic: true}", true},
		"out of a silent quorum":     {quorum, link("api", "a"), link("api", "a"), cut + ", seeks_traffic: true}", true},
		"a tactic keeps its peers":   {quorum, link("a", "b"), link("b", "c"), cut + ", seeks_traffic: true, when: [1s]}", false},
		"to the links of the client": {quorum, link("b", "clients"), link("b", "clients"), cut + ", seeks_traffic: true}", true},
		"programs that never talk":   {programs, link("b", "clients"), link("b", "c"), cut + ", seeks_traffic: true}", true},
		"a named link of programs":   {programs, link("a", "b"), link("b", "c"), cut + "}", false},
	} {
		w := playTalking(t, c.g, c.busy, c.fault)
		same := len(w.Strike.Cuts) == len(c.want) && slices.Contains(w.Strike.Cuts, c.want[0])
		if !same || w.Strike.Took != c.took || !slices.Equal(w.Fault.Links, w.Strike.Cuts) {
			t.Errorf("%s: the fault %s has the effect %+v", name, w.Fault, w.Strike)
		}
	}
}

func TestOnlyFaultsWithOpenTargetsSeekTraffic(t *testing.T) {
	g := services("a b c")
	for spec, want := range map[string]bool{"partition:link": true, "slow": true, "partition:a": false, "kill": false} {
		for _, g.FollowsTraffic = range []bool{false, true} {
			for _, f := range drawnOver(t, g, 1, time.Minute, spec) {
				if f.SeeksTraffic != (want && g.FollowsTraffic) {
					t.Errorf("%s with FollowsTraffic %t: %+v", spec, g.FollowsTraffic, f)
				}
			}
		}
	}
}

func TestLateRequestsOutlastLeasesOfEveryScale(t *testing.T) {
	g, specs := simulated()
	g.FollowsTraffic, g.Scale.Outage = true, 20*time.Minute
	decades := map[int]bool{}
	for seed := range uint64(5) {
		s := scheduleOf("late requests", seed, g, specs, time.Minute, newComposed())
		if err := s.Validate(g, s.Phase(time.Minute)); err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(s, func(f Fault) bool { return f.Kind != Manual && f.For > longestLease }) {
			t.Errorf("no outage of seed %d outlasts %s", seed, longestLease)
		}
		for _, f := range s {
			decades[len(f.For.Truncate(time.Second).String())] = true
		}
	}
	if len(decades) < 4 { // such as 0s, 12s, 1m5s and 2m10s
		t.Errorf("the lengths have only the magnitudes %v", slices.Sorted(maps.Keys(decades)))
	}
	g.Scale.Outage = 0
	if s := scheduleOf("late requests", 1, g, specs, time.Minute, newComposed()); s.Thinned() || s.Validate(g, time.Minute) != nil {
		t.Errorf("a run of fixed length has the faults %v", s)
	}
}

func TestEachMemberOfAQuorumIsDownUntilTheOthersServe(t *testing.T) {
	g := services("a b c api")
	g.Groups = [][]nodes.ID{members("a b c")}
	g.Services.FailoverWait = 10 * time.Second
	g.Services.Exempt = map[string][]nodes.ID{pause.Name: members("c")}
	later := planned(t, g, "[{kind: kill, nodes: [api], at: 1s, for: 1s}]")
	s := later.WithFailovers(rand.New(&rand.PCG{}), g, []string{"kill", "pause"}, time.Minute, newComposed())
	if err := s.Validate(g, time.Minute); err != nil {
		t.Fatal(err)
	}
	c := newComposed()
	target := c.target()
	target.Cluster, target.Ground = c, g
	target.Served = func(since time.Duration, except []nodes.ID) bool { return c.now >= since && except[0] != "a" }
	var got []string
	var end time.Duration
	Play(t.Context(), target, s, 0, func(_ int, w Window) {
		if end > 0 && w.Start < end+failoverRest {
			t.Errorf("%s starts %s after the previous fault", w.Fault, w.Start-end)
		}
		end = w.End
		got = append(got, w.Fault.Kind+" "+join(w.Strike.Nodes)+" "+(w.End-w.Start).Round(time.Second).String())
	})
	c.run(time.Minute)
	if slices.Sort(got); strings.Join(got, ", ") != "kill api 1s, kill c 0s, pause a 10s, pause b 0s" {
		t.Errorf("the faults were %q", got)
	}
}

func TestFaultWithinThePlannedTimeOfAFailoverKeepsItsLength(t *testing.T) {
	g := services("a b")
	got, _ := playSlowStops(t, g, planned(t, g,
		"[{kind: pause, nodes: [a], at: 1s, for: 10s, until_served: 40s}, {kind: pause, nodes: [b], at: 3s, for: 2s}]"))
	if want := "1s pause a; 3s pause b; 5s resume b; 11s resume a"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
