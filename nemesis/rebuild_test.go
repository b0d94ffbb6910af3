package nemesis

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestRebuildWithoutQuorumsToleratesOneAffectedService(t *testing.T) {
	const torn = "kind: disk, damage: {form: torn}, "
	for second, want := range map[string]bool{
		torn + "nodes: [a], at: 3s":                    false,
		torn + "nodes: [b], at: 3s":                    true,
		torn + "nodes: [b], at: 11s":                   false,
		torn + "nodes: [a, b], at: 20s":                true,
		torn + "nodes: [a], at: 3s, assume: leader=a":  true,
		"kind: kill, nodes: [b], at: 3s":               true,
		"kind: kill, role: leader, at: 3s":             true,
		"kind: kill, form: all, nodes: [a, b], at: 3s": false,
		"kind: kill, nodes: [b], at: 20s, when: ack":   true,
		"kind: kill, nodes: [b], at: 20s, when: [10s]": false,
		"kind: partition, nodes: [a], at: 3s":          false,
		"kind: partition, role: leader, at: 3s":        true,
		"kind: partition, links: [b>c], at: 3s":        true,
	} {
		plan := "format: 1\nfaults: [{" + torn + "nodes: [a], for: 1s}, {" + second + ", for: 1s}]"
		for _, plan := range []string{plan, strings.ReplaceAll(plan, torn, "kind: wipe, ")} {
			s, err := ReadPlan(strings.NewReader(plan))
			if err != nil {
				t.Fatal(err)
			}
			for _, names := range []string{"a b", "a b c", "a b c d e"} {
				g := services(names)
				if got := s.Linked(g).RushesRebuild(g); got != want {
					t.Errorf("%s, among %s: got %t", plan, names, got)
				}
			}
		}
	}
}

func TestGeneratorsAndMutationsLeaveTimeToRebuildWithoutQuorums(t *testing.T) {
	_, specs := simulated()
	specs = slices.Concat(specs, []string{"clog"}, corruptionSpecs)
	for _, names := range []string{"a b", "a b c", "a b c d e"} {
		g := services(names)
		g.Services.Simulated, g.Roles = true, []string{Leader}
		for name, generate := range generators {
			corrupted := 0
			for seed := range uint64(15) {
				r := rand.New(rand.NewPCG(seed, 0))
				s, _ := generate(r, g, specs, 40*time.Second, newComposed())
				corrupted += len(only(s, corrupts))
				for mutations := range 4 {
					if s.RushesRebuild(g) {
						t.Fatalf("%s among %s, seed %d, after %d mutations: %v", name, names, seed, mutations, s)
					}
					s = Vary(r, g, specs, 40*time.Second, newComposed(), s)
				}
			}
			if corrupted == 0 {
				t.Errorf("%s among %s: no schedule has a corruption", name, names)
			}
		}
	}
}

func TestNamedFaultsMayRushARebuildWithoutQuorums(t *testing.T) {
	g, _ := simulated()
	g.Groups = nil
	specs := []string{"disk:torn", "kill:at=fsync"}
	s, _, err := DrawExact(rand.New(rand.NewPCG(1, 0)), g, specs, 10*time.Second, newComposed())
	if err != nil || !s.RushesRebuild(g) {
		t.Errorf("got %v: %v", s, err)
	}
}
