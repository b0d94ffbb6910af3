package nemesis

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
)

func TestAServiceIsExemptOnlyFromItsKindsOfFault(t *testing.T) {
	g, _ := simulated()
	g.Groups, g.Services.Exempt = nil, map[string][]nodes.ID{kill.Name: members("a")}
	for _, kind := range KindsOf(NetworkFaults) {
		g.Services.Exempt[kind] = members("b")
	}
	specs := []string{"kill", "pause", "partition", "slow", "clog"}
	hit := map[string]bool{}
	for seed := range uint64(10) {
		for _, draw := range []func(*rand.Rand, Ground, []string, time.Duration, any) (Schedule, []string){Draw, Explore, Scenarios, Adversary, Sweep} {
			s, _ := draw(rand.New(rand.NewPCG(seed, 0)), g, specs, time.Minute, withSites{composed: newComposed()})
			for _, f := range s {
				ids := slices.Clone(f.Nodes)
				for _, l := range f.Links {
					ids = append(ids, l.From, l.To)
				}
				if f.targetFromStep() {
					e, _ := g.awaited(f)
					ids = e.On
				}
				if f.Role != "" {
					ids = g.Topology.IDs()
				}
				for _, id := range ids {
					hit[f.Kind+" "+string(id)] = true
				}
			}
		}
	}
	for what, want := range map[string]bool{
		"kill a": false, "kill b": true, "pause a": true, "pause b": true,
		"partition a": true, "partition b": false, "slow b": false, "clog b": false,
	} {
		if hit[what] != want {
			t.Errorf("%s: %v, want %v", what, hit[what], want)
		}
	}
	if s := drawnOver(t, g, 1, time.Minute, "kill:a"); join(s[0].Nodes) != "a" {
		t.Errorf("a fault with a target hits %v", s[0].Nodes)
	}
}

func TestEveryFaultOfServicesIsANetworkOrANodeFault(t *testing.T) {
	network, node := KindsOf(NetworkFaults), KindsOf(NodeFaults)
	for _, kind := range []string{"partition", "slow", "loss", "clog", "lost-reply", "reorder", "reset"} {
		if !slices.Contains(network, kind) || slices.Contains(node, kind) {
			t.Errorf("%s is not only a network fault", kind)
		}
	}
	for _, kind := range []string{"kill", "pause", "power-loss", "disk", "clock", "wipe", "upgrade", "starve", "restart-all"} {
		if slices.Contains(network, kind) || !slices.Contains(node, kind) {
			t.Errorf("%s is not only a node fault", kind)
		}
	}
	if kinds := KindsOf("ops"); kinds != nil {
		t.Errorf("ops stands for %v", kinds)
	}
}

func TestExemptionFromPauseIncludesStall(t *testing.T) {
	for word, want := range map[string][]string{"pause": {"pause", "stall"}, "stall": {"stall"}} {
		if kinds := KindsOf(word); !slices.Equal(kinds, want) {
			t.Errorf("%s stands for %v", word, kinds)
		}
	}
}

func TestResetSkipsSparedPeers(t *testing.T) {
	for targets, want := range map[string]string{
		"r1":    "0s reset r1 except [proxy r2]",
		"r1 r2": "0s reset r1 except [proxy]",
	} {
		c := newFake()
		target := c.target()
		target.Ground = sentinel()
		target.Ground.Services.Exempt = map[string][]nodes.ID{reset.Name: members("r2")}
		_, _, err := reset.Inject(t.Context(), target, Fault{Kind: reset.Name, Nodes: members(targets)})
		if err != nil || c.lines[0] != want {
			t.Errorf("a reset of %s did %q: %v", targets, c.lines, err)
		}
	}
}
