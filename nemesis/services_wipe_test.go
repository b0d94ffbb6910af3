package nemesis

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/internal/situations"
	"faultlab/nodes"
)

// startsCutOff returns the services that s starts without a disk while they are cut off. It fails the test if s is
// invalid, or hits other services before those have had time to copy the data.
func startsCutOff(t *testing.T, g Ground, s Schedule) (ids []nodes.ID) {
	t.Helper()
	checkValid(t, g, s)
	for _, w := range only(s, func(f Fault) bool { return f.Kind == wipe.Name }) {
		for _, cut := range only(s, func(f Fault) bool { return f.cuts() && f.At < w.end() && w.end() < f.end() }) {
			ids = append(ids, cut.Nodes...)
			soon := func(f Fault) bool {
				return f.hindersRebuild() && cut.At < f.At && f.At < cut.end()+replacedWithin
			}
			if len(g.union(w.Nodes, cut.Nodes)) > len(w.Nodes) || slices.ContainsFunc(s, soon) {
				t.Fatalf("%s hinders the rebuild after %s in %v", cut, w, s)
			}
		}
	}
	return ids
}

func TestEveryServiceIsSometimesWipedAndCutOff(t *testing.T) {
	exact := func(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any) (Schedule, []string) {
		s, skipped, _ := DrawExact(r, g, specs, over, cluster)
		return s, skipped
	}
	type generator func(*rand.Rand, Ground, []string, time.Duration, any) (Schedule, []string)
	for name, generate := range map[string]generator{"timed": Draw, "named": exact, "row": family(situations.Wipes)} {
		for i, names := range []string{"a b c", "a b c d e", "a b c d e f g", "a b c", "a b c"} {
			g := services(names)
			g.Roles, g.Services.Simulated = []string{Leader}, i != 3
			if i != 4 {
				g.Groups = [][]nodes.ID{members(names)}
			}
			var ids []nodes.ID
			for seed := range uint64(12) {
				specs := []string{"wipe", "partition:leader", "partition", "slow"}
				s, _ := generate(rand.New(rand.NewPCG(seed, 0)), g, specs, time.Minute, newComposed())
				ids = g.union(ids, startsCutOff(t, g, s))
			}
			if join(ids) != names {
				t.Errorf("%s, case %d: of %s, only %v start while they are cut off", name, i, names, ids)
			}
		}
	}
}

func TestWipedServiceIsCutOffOnlyAsTheSpecsAllow(t *testing.T) {
	for specs, want := range map[string]string{
		"wipe kill":                      "",
		"wipe partition:leader":          "",
		"wipe partition:one-way":         "",
		"wipe partition:flapping":        "",
		"wipe:a partition:b":             "",
		"wipe partition:b":               "b",
		"wipe:b partition":               "b",
		"wipe partition:minority":        "a b c",
		"wipe:for=2s partition:for=3s":   "a b",
		"wipe:hard=50 partition:hard=50": "a b",
	} {
		g, _ := simulated()
		if strings.Contains(specs, "=") {
			g.Services.Exempt = map[string][]nodes.ID{partition.Name: members("c")}
		}
		var ids []nodes.ID
		for seed := range uint64(6) {
			s := drawnOver(t, g, seed, time.Minute, strings.Fields(specs)...)
			ids = g.union(ids, startsCutOff(t, g, s))
			otherLength := func(f Fault) bool { return f.cuts() && f.For != 3*time.Second }
			if strings.Contains(specs, "for=") && slices.ContainsFunc(s, otherLength) {
				t.Errorf("%s: %v", specs, s)
			}
		}
		rows := Situations(situations.Wipes, g, strings.Fields(specs), time.Minute, newComposed())
		if join(ids) != want || (len(rows) > 0) != (want != "") {
			t.Errorf("%s: %v start while they are cut off, and there are %d rows; want %q", specs, ids, len(rows), want)
		}
	}
}

func TestRebuildStartsWhenTheWipedServiceIsReachable(t *testing.T) {
	g, _ := simulated()
	s := planned(t, g, `[{kind: wipe, nodes: [a], at: 1s, for: 1s}, {kind: partition, nodes: [a], at: 1500ms, for: 9s}]`)
	for at, allowed := range map[time.Duration]bool{15 * time.Second: false, 21 * time.Second: true} {
		f := Fault{Kind: kill.Name, Nodes: members("b"), At: at, For: time.Second}
		if got := s.Linked(g).plus(g, f, time.Minute) != nil; got != allowed {
			t.Errorf("a generator may add %s: %t", f, got)
		}
	}
}
