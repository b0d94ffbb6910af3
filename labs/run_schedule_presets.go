package labs

import (
	"slices"
	"strings"

	"faultlab/internal/turns"
	"faultlab/nemesis"
)

// This file selects the generator of a schedule for a preset of Options.Nemesis.

// stepped is the preset whose faults start when a node performs a certain action, instead of at a fixed time.
const stepped = "steps"

// hasProtocolSteps reports whether the cluster shows the protocol steps of a design.
func hasProtocolSteps(lab Lab, g nemesis.Ground, cluster any) bool {
	_, watched := cluster.(nemesis.Watched)
	return watched && lab.System.New != nil && !g.Simulated()
}

// turnsOf returns the subject's row in the table of turns.
func turnsOf(lab Lab, o Options, g nemesis.Ground, cluster any) turns.Row {
	design, onlySteps := hasProtocolSteps(lab, g, cluster), slices.Contains(o.Nemesis, stepped)
	// A required share of served requests assumes sparser faults than those of the adversary.
	attacked := o.Demands.Availability == 0 && lab.takesCues(o) && !onlySteps
	switch {
	case design && attacked && lab.Writes != nil && !o.thirdParty(): // the adversary would change the grades of others
		return turns.Design
	case design:
		return turns.PlainDesign
	case g.Stdio && attacked:
		return turns.Program
	case !g.Simulated():
		return turns.Other
	case onlySteps:
		return turns.ComposeSteps
	case !attacked:
		return turns.PlainCompose
	}
	switch omitted := len(nemesis.SweepOmits(g, nemesis.AdversaryOmits(g, lab.Faults, cluster), cluster)); {
	case 2*omitted >= len(lab.Faults):
		return turns.MostOmitted
	case omitted > 0:
		return turns.SomeOmitted
	}
	return turns.Compose
}

// drawPreset generates the faults of "adversary", "sweep", "scenarios" or "steps". able is false for any other preset, and
// if the subject does not meet the preset's requirements.
func drawPreset(preset string, lab Lab, o Options, g nemesis.Ground, cluster any) (s nemesis.Schedule, skipped []string, able bool) {
	r, over := generator(o.Seed, preset), lab.faultPhase(o)
	specs, _ := o.presetFaults(lab.Faults)
	switch _, watched := cluster.(nemesis.Watched); {
	case preset == "adversary" && watched && lab.takesCues(o):
		if !policyOf(g).OwnFaults && len(o.Nemesis) == 1 {
			specs = withImpliedFaults(specs)
		}
		s, skipped = nemesis.Adversary(r, g, specs, over, cluster)
		for _, spec := range nemesis.AdversaryOmits(g, o.Nemesis[1:], cluster) {
			skipped = append(skipped, spec+": the adversary cannot use this fault; remove it or \"adversary\" from --nemesis")
		}
	case preset == swept && hasSites(cluster) && lab.takesCues(o):
		s, skipped = nemesis.Sweep(r, g, specs, over, cluster)
		for _, spec := range nemesis.SweepOmits(g, o.Nemesis[1:], cluster) {
			skipped = append(skipped, spec+": the sweep cannot use this fault; remove it or \"sweep\" from --nemesis")
		}
	case preset == "scenarios" && (watched || g.Simulated() || g.Stdio):
		s, skipped = nemesis.Scenarios(r, g, specs, over, cluster)
	case preset == stepped && hasProtocolSteps(lab, g, cluster) && len(o.Nemesis) == 1: // it would ignore targets and options
		s = nemesis.Drill(r, g, specs, over, cluster, turnsOf(lab, o, g, cluster).Drill(o.Seed))
	case preset == stepped && (watched || g.Simulated()):
		s, skipped = nemesis.Explore(r, g, specs, over, cluster)
	default:
		return nil, nil, false
	}
	return s, skipped, true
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

// presetNeeds says, by preset, what a subject may lack for it.
var presetNeeds = map[string]string{
	"scenarios": "scenarios: their short faults need the simulator, or nodes from --bin",
	"adversary": "adversary: it needs the simulator and a workload",
	swept:       "sweep: it needs a workload, and a compose file or a Linux program in the simulator",
	stepped:     "steps: this runtime cannot observe protocol steps",
}

// presetSchedule generates the faults of a preset. The preset "all" uses those of the seed's turn.
func presetSchedule(lab Lab, o Options, g nemesis.Ground, cluster any) (s nemesis.Schedule, skipped []string, err error) {
	preset, over := o.Nemesis[0], lab.faultPhase(o)
	if preset == "swarm" {
		lab.Faults = nemesis.Swarm(generator(o.Seed, preset), lab.Faults)
	}
	specs, omitted := o.presetFaults(lab.Faults)
	choices := []string{preset}
	if preset == "all" {
		for _, letter := range turnsOf(lab, o, g, cluster).Turn(o.Seed) {
			choices = append(choices, turns.Presets[letter])
		}
	}
	for _, choice := range choices {
		switch s, skipped, able := drawPreset(choice, lab, o, g, cluster); {
		case !able:
		case len(o.Nemesis) > 1 && len(skipped) > 0:
			return nil, nil, &Unsupported{strings.Join(skipped, "; ")}
		case len(s) == 0 && preset == stepped && g.Simulated():
			return nil, nil, &Unsupported{stepped + ": no kill, power-loss, pause, partition or starve can be injected; " +
				"check x-lab.nemesis and --time"}
		case len(s) == 0 && preset == swept:
			return nil, nil, &Unsupported{swept + ": it needs kill, power-loss, stall, reset or a disk error, without a target"}
		case len(s) > 0 || preset != "all":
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
