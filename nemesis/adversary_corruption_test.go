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

var corruptionSpecs = strings.Fields("disk:bit-flip disk:torn disk:truncate disk:misdirect")

func corrupts(f Fault) bool { return f.takes() == Promises }

func TestGeneratedCorruptionIsFrequentAndLeavesTimeToRebuild(t *testing.T) {
	declared, specs := simulated()
	undeclared := declared
	undeclared.Groups = nil
	specs = slices.Concat(specs, []string{"clog"}, corruptionSpecs)
	type generator func(*rand.Rand, Ground, []string, time.Duration, any) (Schedule, []string)
	const seeds, over = 100, 30 * time.Second
	for name, generate := range map[string]generator{"adversary": family(situations.Corruption), "scenarios": Scenarios} {
		for _, g := range []Ground{declared, undeclared} {
			runs, forms := 0, map[nodes.DamageForm]bool{}
			for seed := range uint64(seeds) {
				s, _ := generate(rand.New(rand.NewPCG(seed, 0)), g, specs, over, newComposed())
				if err := s.Validate(declared, over); err != nil {
					t.Fatalf("%s, seed %d: %v", name, seed, err)
				}
				if why := s.hurried().Excess(declared); s.Cued() && why != "" {
					t.Fatalf("%s, seed %d, with fast cues: %s", name, seed, why)
				}
				for _, f := range only(s, corrupts) {
					forms[f.Damage.Form] = f.Damage.ByFile
				}
				runs += min(1, len(only(s, corrupts)))
			}
			if runs < seeds*2/5 || runs == seeds && name == "scenarios" || len(forms) != 4 || !forms[nodes.BitFlip] {
				t.Errorf("%s, quorums %v: %d of %d runs have a corruption, of %v", name, g.Groups, runs, seeds, forms)
			}
		}
	}
}

func TestAdversaryCorruptsOnlyMembersOfQuorums(t *testing.T) {
	g := sentinel()
	g.Services.Simulated = true
	for seed := range uint64(20) {
		s, _ := Adversary(rand.New(rand.NewPCG(seed, 0)), g, corruptionSpecs, time.Minute, newComposed())
		if err := s.Validate(g, time.Minute); err != nil || len(s) == 0 {
			t.Fatalf("seed %d: %d faults: %v", seed, len(s), err)
		}
		for _, f := range s {
			if len(f.Nodes) != 1 || !slices.Contains(g.Groups[0], f.Nodes[0]) {
				t.Fatalf("seed %d: %s", seed, f)
			}
		}
	}
}

func TestAdversaryOmitsCorruptionOfDesignsAndOfNamedTargets(t *testing.T) {
	g, _ := simulated()
	fixed := []string{"disk:a:torn", "disk:torn:for=2s"}
	if got := AdversaryOmits(g, slices.Concat(corruptionSpecs, fixed), newComposed()); !slices.Equal(got, fixed) {
		t.Errorf("for a compose file, it omits %v", got)
	}
	if got := AdversaryOmits(nine(), corruptionSpecs, newFake()); !slices.Equal(got, corruptionSpecs) {
		t.Errorf("for a design, it omits %v", got)
	}
}

func TestCueThatCutsARebuildShortExceedsTheTolerance(t *testing.T) {
	s := cuedPlan(t, "{kind: disk, damage: {form: torn}, nodes: [a1], at: 1s, for: 1s}, "+
		"{kind: kill, nodes: [a2], at: 13s, for: 1s, when: ack}")
	if err := s.Validate(nine(), time.Minute); err != nil {
		t.Fatal(err)
	}
	if s.hurried().Excess(nine()) == "" {
		t.Error("a kill just after the corruption is within the tolerance")
	}
	s[1].When = []string{"10s", "ack"}
	if why := s.hurried().Excess(nine()); why != "" {
		t.Error(why)
	}
}

func TestCorruptionComesAloneOrAfterOtherFaults(t *testing.T) {
	g, specs := simulated()
	specs = append(specs, corruptionSpecs...)
	for name, want := range map[string]bool{"corruption": false, "corruption among tactics": true} {
		for seed := range uint64(10) {
			s := scheduleOf(name, seed, g, specs, time.Minute, newComposed())
			first := s[slices.IndexFunc(s, corrupts)]
			if got := slices.ContainsFunc(s, func(f Fault) bool { return f.At < first.At && f.Kind != slow.Name }); got != want {
				t.Errorf("%s, seed %d: other faults come first: %t", name, seed, got)
			}
		}
	}
}
