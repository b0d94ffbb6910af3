package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestSpecTargetsNodesAndRolesOfLab(t *testing.T) {
	g := nine()
	g.First = map[string]string{"partition": "halves"}
	for spec, want := range map[string]string{
		"kill:a1":          "one [a1] ",
		"partition:b2":     "one-node [b2] ",
		"pause:b1+a1":      "b1+a1 [a1 b1] ",
		"disk:c3:full":     "full [c3] ",
		"slow:coordinator": "coordinator [] coordinator",
		"kill:leader":      "leader [] leader of ",
	} {
		s, skipped, err := drawExact(1, g, spec, time.Minute)
		if err != nil || len(s) == 0 || s.Unlinked(g).Linked(g).Validate(g, time.Minute) != nil {
			t.Fatal(spec, s, skipped, err)
		}
		for _, f := range s {
			if got := fmt.Sprintf("%s %v %s", f.Form, f.Nodes, f.Role); !strings.HasPrefix(got, want) {
				t.Errorf("%s: got %q, want %q", spec, got, want)
			}
		}
	}
}

func TestPlanHitsRepeatedServiceOnce(t *testing.T) {
	for listed, want := range map[string]string{"b a b": "a b", "b a": "b a"} {
		s := Schedule{{Kind: "kill", For: second, Nodes: ids(listed)}}.Linked(services("a b c"))
		if got := join(s[0].Nodes); got != want {
			t.Errorf("%s: got %s, want %s", listed, got, want)
		}
	}
}

func TestShortPhaseHitsEveryNamedTarget(t *testing.T) {
	if s, _, err := drawExact(1, nine(), "kill:a1,kill:a2,kill:a3", 5*second); err != nil || len(s) != 3 {
		t.Fatal(s, err)
	}
}

func TestAcceptedSpecOfLabGivesValidSchedule(t *testing.T) {
	words := strings.Fields(`a1 a1+b1 a1+minority coordinator coordinator+a1 leader one minority all link region split
		halves one-way flapping requests torn jump at=fsync at=rare log=a nth=2 after=1s for=3s =`)
	g, r, accepted := nine(), rand.New(rand.NewPCG(1, 1)), 0
	for range 1500 {
		spec := oneOf(r, names())
		for range within(r, 1, 2) {
			spec += ":" + oneOf(r, words)
		}
		s, skipped, err := drawExact(1, g, spec, 20*second)
		if err != nil || len(skipped) > 0 {
			continue
		}
		accepted++
		if err := s.Unlinked(g).Linked(g).Validate(g, 20*second); err != nil || len(s) == 0 {
			t.Errorf("%s: %v, %v", spec, s, err)
		}
	}
	if accepted < 200 {
		t.Errorf("only %d specs were accepted", accepted)
	}
}

func TestScenariosOfLabNeedNoFileEvents(t *testing.T) {
	g, blackouts := Ground{Topology: services("a b c").Topology}, false
	for seed := range uint64(20) {
		s, _ := Scenarios(rand.New(rand.NewPCG(seed, 0)), g, []string{"kill", "pause", "slow"}, time.Minute, newFake())
		if len(s) == 0 || s.Validate(g, time.Minute) != nil || slices.ContainsFunc(s, g.awaitsEvent) {
			t.Fatal(seed, s)
		}
		blackouts = blackouts || slices.ContainsFunc(s, Fault.losslessOutage)
	}
	if !blackouts {
		t.Error("no schedule has a blackout")
	}
}

func TestSplitPreset(t *testing.T) {
	for list, want := range map[string]string{
		"scenarios,kill": "scenarios [kill] <nil>",
		"kill,pause":     " [kill pause] <nil>",
		"kill,steps":     "steps must come first",
		"swarm,kill":     "swarm cannot be combined",
		"steps:for=1s":   "steps takes no options",
	} {
		if got := fmt.Sprintln(SplitPreset(strings.Split(list, ","))); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", list, got, want)
		}
	}
}
