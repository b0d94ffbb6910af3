package nemesis

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestAdversaryWritesValidPlansFromItsSpecs(t *testing.T) {
	quorums, specs := simulated()
	plain := quorums
	plain.Groups = nil
	ids := plain.Topology.IDs()
	const over = 5 * time.Second
	for i, g := range []Ground{quorums, plain, plain.among(ids[:1]), plain.among(ids[:2]), plain.among(ids[:3]), nine()} {
		for seed := range uint64(40) {
			some := [][]string{specs, specs, {"pause"}, {"kill", "partition"}}[seed%4]
			s, _ := Adversary(rand.New(rand.NewPCG(seed, 0)), g, some, over, newComposed())
			again, _ := Adversary(rand.New(rand.NewPCG(seed, 0)), g, some, over, newComposed())
			if err := s.Validate(g, over); err != nil || !s.Cued() || !reflect.DeepEqual(s, again) {
				t.Fatalf("system %d, seed %d: the plan is invalid, has no cues, or varies: %v", i, seed, err)
			}
			for _, f := range s {
				if !slices.ContainsFunc(some, func(spec string) bool { return strings.HasPrefix(spec, f.Kind) }) {
					t.Fatalf("system %d, seed %d: %s is not among %v", i, seed, f, some)
				}
			}
		}
	}
}

func TestAdversaryNeedsTargetableFault(t *testing.T) {
	specs := []string{"kill:a1", "pause:for=2s", "loss", "wipe"}
	if s, _ := Adversary(rand.New(rand.NewPCG(1, 0)), nine(), specs, time.Minute, newFake()); s != nil {
		t.Errorf("got %v", s)
	}
}

func TestAdversaryAimsAdministrativeOperationsAsDefined(t *testing.T) {
	g, specs := simulated()
	g.Roles = []string{Leader}
	g.Services.Faults = map[string][]Action{
		"snapshot": {{Call: "snapshot", On: []string{Any}}},
		"remove":   {{Call: "remove", On: []string{Follower}, UndoCall: "add"}},
		"handover": {{Call: "resign", On: []string{Leader}}, {Call: "campaign", On: []string{Follower}}},
	}
	g.Services.Functions = []string{"snapshot", "remove", "add", "resign", "campaign"}
	calls := []string{"snapshot", "remove", "handover"}
	const over = 30 * time.Second
	for seed := range uint64(40) {
		some := [][]string{calls, slices.Concat(calls, specs)}[seed%2]
		s, skipped := Adversary(rand.New(rand.NewPCG(seed, 0)), g, some, over, newComposed())
		if err := s.Validate(g, over); err != nil || len(s) == 0 {
			t.Fatalf("seed %d: %d faults, skipped %q: %v", seed, len(s), skipped, err)
		}
		for _, f := range s {
			removesNewLeader := f.Form == "remove" && strings.HasPrefix(f.Assume, assumeActor)
			if removesNewLeader || f.Form == "handover" && len(f.Nodes) > 0 {
				t.Fatalf("seed %d: wrong target: %s", seed, f)
			}
		}
	}
}
