package queue

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// placed returns a topology with n nodes in region A, and three in B and C. For packed, it sets no knob.
func placed(p placement, n int) nodes.Topology {
	t := nodes.Topology{Knobs: map[string]int64{}}
	for r, region := range []string{"A", "B", "C"} {
		for i := range []int{n, 3, 3}[r] {
			id := fmt.Sprint(strings.ToLower(region), i+1)
			t.Members = append(t.Members, nodes.Member{ID: nodes.ID(id), Region: region, Zone: id})
		}
	}
	if p != packed {
		t.Knobs[placementKnob.Name] = int64(p)
	}
	return t
}

func placedWorld(t *testing.T, topology nodes.Topology) *world {
	w := &world{
		t: t, top: topology,
		reached: map[string]int{}, promoted: map[string]Promoted{}, learnt: map[string]uint64{}, sums: map[Cursor]uint64{},
	}
	c, err := sim.Start(nodes.Spec{System: System(), Topology: topology, Seed: 1, Observer: w})
	must(t, err)
	w.c = c
	w.run(3 * time.Second)
	return w
}

func TestPlacementsAreStable(t *testing.T) {
	for _, c := range []struct {
		p    placement
		n    int
		want string
	}{
		{packed, 2, "[a1 a2][a2 a1][a1 a2][a2 a1]"},
		{packed, 4, "[a1 a2 a3][a2 a3 a4][a3 a4 a1][a4 a1 a2]"},
		{packed, 24, "[a1 a2 a3][a2 a3 a4][a3 a4 a5][a4 a5 a6]"},
		{spread, 4, "[a1 a2 a3][a4 a1 a2][a3 a4 a1][a2 a3 a4]"},
		{spread, 6, "[a1 a2 a3][a4 a5 a6][a2 a3 a4][a5 a6 a1]"},
		{spread, 16, "[a1 a2 a3][a4 a5 a6][a7 a8 a9][a10 a11 a12][a13 a14 a15]"},
	} {
		l, got := NewLayout(placed(c.p, c.n)), ""
		for _, group := range l.groupsOf("A") {
			got += fmt.Sprint(l.Group(group).Voters)
		}
		if got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
	if !reflect.DeepEqual(NewLayout(placed(packed, 3)), NewLayout(placed(spread, 3))) {
		t.Error("the placements differ in the default cluster")
	}
}

func TestRecordsSurviveTheReplacementOfEachDisk(t *testing.T) {
	for _, p := range []placement{packed, spread} {
		w := placedWorld(t, placed(p, 6))
		at := until[SendOK](w, "A", 3*time.Second, anonymous("hen", 1, "kept"))
		for _, id := range NewLayout(w.top).Group("A2").Voters {
			must(t, w.c.Kill(t.Context(), id))
			must(t, w.c.Wipe(t.Context(), id))
			must(t, w.c.Boot(t.Context(), id))
			w.run(5 * time.Second)
			must(t, w.c.Kill(t.Context(), id))
			must(t, w.c.Boot(t.Context(), id))
			w.run(2 * time.Second)
		}
		if got := until[Records](w, "A", 3*time.Second, Read{Shard: at.Shard}); len(got.Records) != 1 {
			t.Errorf("placement %d: read %+v", p, got)
		}
	}
}

func TestEveryNodeRefusesChangedGroups(t *testing.T) {
	for _, c := range []struct {
		was    placement
		change func(nodes.Topology)
		want   string
	}{
		{packed, func(t nodes.Topology) { t.Knobs[placementKnob.Name] = int64(spread) }, "disk has packed, but the node was started with spread"},
		{spread, func(t nodes.Topology) { clear(t.Knobs) }, "disk has spread, but the node was started with packed"},
		{spread, func(t nodes.Topology) { t.Members[11].Region = "B" }, "the groups are fixed"},
	} {
		for _, id := range []nodes.ID{"a1", "a5", "a9", "c1"} { // under packed, a9 is in no group
			w := placedWorld(t, placed(c.was, 12))
			must(t, w.c.Kill(t.Context(), id))
			c.change(w.top)
			got := fmt.Sprint(w.c.Boot(t.Context(), id), w.c.Run(w.c.Now()+time.Second))
			if !strings.Contains(got, c.want) {
				t.Errorf("%s: got %s, want %q", id, got, c.want)
			}
		}
	}
}

// An oldDisk is a node that restarts on a disk with the logs that release 1.3 left under a placement.
type oldDisk struct {
	nodes.Node
	was placement
}

func (n oldDisk) Start(env nodes.Env) {
	var groups []byte
	for _, g := range NewLayout(placed(n.was, 6)).Groups {
		groups = fmt.Appendln(groups, g.Name, g.Voters)
	}
	if n.was == spread {
		env.Disk().Log("placement").Snapshot(0, groups)
	}
	env.Disk().Log("A1").Snapshot(0, []byte("used"))
	n.Node.Start(restarted{env})
}

type restarted struct{ nodes.Env }

func (restarted) Boot() nodes.Boot { return nodes.Restart }

func TestDiskOfAnEarlierReleaseKeepsItsPlacement(t *testing.T) {
	for _, was := range []placement{packed, spread} {
		for _, now := range []placement{packed, spread} {
			s := System()
			s.New = func(bug string) nodes.Node { return oldDisk{System().New(bug), was} }
			c, err := sim.Start(nodes.Spec{System: s, Topology: placed(now, 6), Seed: 1})
			must(t, err)
			err = c.Run(time.Second)
			refused := strings.Contains(fmt.Sprint(err), "needs placement="+placementKnob.Format(int64(was)))
			if refused != (was != now) || err != nil && !refused {
				t.Errorf("from placement %d to %d: got %v", was, now, err)
			}
		}
	}
}

func TestRemoteGatewayFindsAShardInAFurtherGroup(t *testing.T) {
	w := placedWorld(t, placed(spread, 48))
	for _, r := range []string{"A/4000-7fff", "A/8000-bfff", "A/c000-ffff", "A/4000-5fff", "A/8000-9fff", "A/0000-3fff"} {
		until[Done](w, "A", 3*time.Second, Split{Range: r})
	}
	expect[Records](w, "C", Poll{Home: "A", Group: "g", Member: "m", Generation: 1, Shard: Shard{"A/2000-3fff", 2}})
}

func TestSimultaneousSplitsFillFurtherGroupsThatSurvivePromotion(t *testing.T) {
	w := placedWorld(t, placed(spread, 24))
	for _, s := range First("A") {
		w.c.Call(client("A"), "a1", Split{Range: s.Range}, time.Second, func(any, bool) {})
	}
	w.run(2 * time.Second)
	at := until[SendOK](w, "A", 3*time.Second, anonymous("ant", 1, "in the last group"))
	until[Done](w, "B", 10*time.Second, Promote{Home: "A", To: "B"})
	w.run(time.Second)
	var groups []string
	for _, s := range until[Described](w, "B", 3*time.Second, Describe{Home: "A"}).Shards {
		if !s.Sealed {
			groups = append(groups, s.Group)
		}
	}
	slices.Sort(groups)
	if got := strings.Join(groups, " "); got != "B1 B2 B3 B4 B5 B6 B7 B8" {
		t.Errorf("the open shards are in %s", got)
	}
	if got := until[Records](w, "B", 3*time.Second, Read{Shard: at.Shard}); len(got.Records) != 1 {
		t.Errorf("read %+v", got)
	}
}
