package labs

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"faultlab/nemesis"
)

// This file selects the generator of a schedule for a preset of Options.Nemesis.

// stepped is the preset whose faults start when a node performs a certain action, instead of at a fixed time.
const stepped = "steps"

// turns is the number of seeds after which "all" repeats its choice of schedulers. Turn 1 always has timed faults.
const turns = 12

// drillTurns is the number of even turns in which a design gets steps. The adversary has the later even turns.
const drillTurns = 3

// A scheduler is one generator of schedules.
type scheduler struct {
	preset string // that selects it; also names its stream of random numbers
	able   bool   // the subject meets its requirements
	inAll  bool   // the preset "all" uses it for this seed, unless an earlier scheduler has taken the seed
	draw   func(*rand.Rand, nemesis.Ground, []string, time.Duration, any) (nemesis.Schedule, []string)
}

// schedulers returns the generators in order of preference.
func schedulers(lab Lab, o Options, g nemesis.Ground, cluster any) []scheduler {
	_, watched := cluster.(nemesis.Watched)
	protocol := watched && lab.System.New != nil && !g.Simulated()
	attacked := g.Simulated() || g.Stdio
	if protocol { // the adversary would change the grades of third-party nodes
		attacked = lab.Writes != nil && !o.thirdParty()
	}
	// A required share of served requests assumes sparser faults.
	attacked = attacked && o.Demands.Availability == 0 && lab.takesCues(o)
	turn, drills := o.Seed%turns, o.Seed/2
	if attacked && o.Nemesis[0] == "all" { // only consecutive drills go through all combinations
		drills = o.Seed/turns*drillTurns + turn/2
	}
	drill := func(r *rand.Rand, g nemesis.Ground, specs []string, over time.Duration, c any) (nemesis.Schedule, []string) {
		return nemesis.Drill(r, g, specs, over, c, drills), nil
	}
	adversary := func(r *rand.Rand, g nemesis.Ground, specs []string, over time.Duration, c any) (nemesis.Schedule, []string) {
		if g.Services == nil && len(o.Nemesis) == 1 {
			specs = withImpliedFaults(specs)
		}
		s, skipped := nemesis.Adversary(r, g, specs, over, c)
		for _, spec := range nemesis.AdversaryOmits(g, o.Nemesis[1:], c) {
			skipped = append(skipped, spec+": the adversary cannot use this fault; remove it or \"adversary\" from --nemesis")
		}
		return s, skipped
	}
	return []scheduler{
		{"adversary", watched && lab.takesCues(o), attacked && !leavesTurn(lab, g, cluster, turn), adversary},
		{"scenarios", watched || g.Simulated() || g.Stdio, g.Simulated() && turn%3 == 0, nemesis.Scenarios},
		{stepped, protocol && len(o.Nemesis) == 1, turn%2 == 0, drill}, // it would ignore the targets and options of a list
		{stepped, watched || g.Simulated(), g.Simulated() && turn%2 == 0, nemesis.Explore},
	}
}

// withImpliedFaults extends a lab's own list by faults that it must tolerate too, for the adversary. The durations in
// that list only serve timed faults, and a clog only delays messages.
func withImpliedFaults(specs []string) []string {
	all := slices.Clone(specs)
	for _, spec := range specs {
		kind, _, timed := strings.Cut(spec, ":for=")
		if strings.Count(spec, ":") > 1 { // it has a target or a form
			continue
		}
		if timed {
			all = append(all, kind)
		}
		if kind == "slow" {
			all = append(all, "clog")
		}
	}
	return all
}

// leavesTurn reports whether the adversary leaves a turn of "all" to the other schedulers. It leaves more
// turns if a compose file lists faults that only the others can use.
func leavesTurn(lab Lab, g nemesis.Ground, cluster any, turn uint64) bool {
	if g.Stdio {
		return turn%6 == 1
	}
	if !g.Simulated() { // a design, whose availability guarantees need the timed faults of the odd turns
		return turn%2 == 1 || turn/2 < drillTurns
	}
	switch omitted := len(nemesis.AdversaryOmits(g, lab.Faults, cluster)); turn {
	case 0, 5, 6:
		return omitted > 0
	case 2, 7:
		return 2*omitted >= len(lab.Faults)
	}
	return slices.Contains([]uint64{1, 3, 8, 9}, turn)
}

// presetNeeds says, by preset, why none of its schedulers may be able to run.
var presetNeeds = map[string]string{
	"scenarios": "scenarios: their short faults need the simulator, or nodes from --bin",
	"adversary": "adversary: it needs the simulator and a workload",
	stepped:     "steps: this runtime cannot observe protocol steps",
}

// presetSchedule generates the faults of a preset. The seeds of "all" that no scheduler takes get timed faults.
func presetSchedule(lab Lab, o Options, g nemesis.Ground, cluster any) (s nemesis.Schedule, skipped []string, err error) {
	preset, over := o.Nemesis[0], lab.faultPhase(o)
	if preset == "swarm" {
		lab.Faults = nemesis.Swarm(generator(o.Seed, preset), lab.Faults)
	}
	specs, omitted := o.presetFaults(lab.Faults)
	for _, x := range schedulers(lab, o, g, cluster) {
		inTurn := preset == "all" && x.inAll
		if !x.able || !inTurn && preset != x.preset {
			continue
		}
		s, skipped = x.draw(generator(o.Seed, x.preset), g, specs, over, cluster)
		switch {
		case len(o.Nemesis) > 1 && len(skipped) > 0:
			return nil, nil, &Unsupported{strings.Join(skipped, "; ")}
		case len(s) == 0 && preset == stepped && g.Simulated():
			return nil, nil, &Unsupported{stepped + ": no kill, power-loss, pause, partition or starve can be injected; " +
				"check x-lab.nemesis and --time"}
		case len(s) > 0 || !inTurn:
			return s, append(omitted, skipped...), nil
		}
	}
	if why := presetNeeds[preset]; why != "" {
		return nil, nil, &Unsupported{why}
	}
	if _, watched := cluster.(nemesis.Watched); preset == "all" && !watched && !lab.Traits(o).Services {
		omitted = append(omitted, presetNeeds[stepped])
	}
	for _, spec := range specs {
		if _, _, err := g.Parse(spec); err != nil {
			return nil, nil, &Invalid{err}
		}
	}
	s, skipped = nemesis.Draw(generator(o.Seed, "nemesis"), g, specs, over, cluster)
	s, why := supportedFaults(s, cluster)
	return s, slices.Concat(omitted, skipped, why), nil
}

// presetFaults returns the specs that a preset picks from: those that follow it, or else those of the lab. On third-party
// nodes it skips the lab's admin operations, because only the nodes' author knows whether they are supported.
func (o Options) presetFaults(ofLab []string) (specs, skipped []string) {
	if len(o.Nemesis) > 1 || o.Nemesis[0] == "none" {
		return o.Nemesis[1:], nil
	}
	for _, spec := range ofLab {
		if kind, _, _ := strings.Cut(spec, ":"); o.thirdParty() && (kind == "ops" || kind == "membership") {
			skipped = append(skipped, spec+": third-party nodes get this operation only if --nemesis names it")
		} else {
			specs = append(specs, spec)
		}
	}
	return specs, skipped
}
