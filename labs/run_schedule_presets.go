package labs

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"faultlab/internal/situations"
	"faultlab/nemesis"
)

// This file filters the table of situations for a preset of Options.Nemesis, and generates the schedule of a row.

// stepped is the preset whose faults start when a node performs a certain action, instead of at a fixed time.
const stepped = "steps"

// hasProtocolSteps reports whether the cluster shows the protocol steps of a design.
func hasProtocolSteps(lab Lab, g nemesis.Ground, cluster any) bool {
	_, watched := cluster.(nemesis.Watched)
	return watched && lab.System.New != nil && !g.Simulated()
}

// attacks reports whether the preset "all" includes the adversary. A required share of served requests assumes sparser
// faults, and the grades of a design's third-party nodes must not change.
func (lab Lab) attacks(o Options, g nemesis.Ground, cluster any) bool {
	if _, watched := cluster.(nemesis.Watched); !watched || o.Demands.Availability > 0 || !lab.takesCues(o) {
		return false
	}
	if hasProtocolSteps(lab, g, cluster) {
		return !o.thirdParty()
	}
	return g.Stdio || g.Simulated()
}

// supports reports whether the subject meets the requirements of a family of situations.
func (lab Lab) supports(family string, o Options, g nemesis.Ground, cluster any) bool {
	_, watched := cluster.(nemesis.Watched)
	drills := hasProtocolSteps(lab, g, cluster) && len(o.Nemesis) == 1 // a drill would ignore targets and options
	switch family {
	case situations.Timed:
		return true
	case situations.Steps:
		return drills
	case situations.Procedures:
		return drills && lab.takesCues(o)
	case situations.RareSteps:
		return !drills && (watched || g.Simulated())
	case situations.Scenarios:
		return watched || g.Simulated() || g.Stdio
	case situations.Long:
		lateRequests := g.FollowsTraffic && lab.takesCues(o) && o.Availability == 0
		return watched && (g.Scale.Outage > 0 || lateRequests)
	case situations.MessageTypes, situations.ServiceCalls:
		return watched && lab.takesCues(o) && !g.Simulated()
	case situations.Replicas: // only the main designs have knobs that can change
		return watched && lab.takesCues(o) && len(g.Knobs) > 0
	case situations.Conflicts:
		return watched && lab.takesCues(o) && slices.Contains(g.ClientForms, nemesis.Conflict)
	case situations.Sweep:
		return hasSites(cluster) && lab.takesCues(o)
	}
	return watched && lab.takesCues(o)
}

// share returns a family's share of the work under the preset of o, or 0.
func (lab Lab) share(f situations.Family, o Options, g nemesis.Ground, cluster any) int {
	share := f.Program
	if g.Simulated() {
		share = f.Compose
	} else if hasProtocolSteps(lab, g, cluster) {
		share = f.Design
	}
	switch preset := o.Nemesis[0]; {
	case !lab.supports(f.Name, o, g, cluster), preset != "all" && preset != f.Preset:
		return 0
	case preset != "all":
		return max(1, share)
	case !lab.attacks(o, g, cluster):
		uncued := f.Name == situations.RareSteps || f.Name == situations.Scenarios
		if f.Name == situations.Timed || f.Name == situations.Steps || uncued && g.Simulated() {
			return 1
		}
		return 0
	case f.Name == situations.Long && g.Scale.Outage == 0: // few outages that outlast a lease fit into --time
		return 2
	case f.Name == situations.Timed && g.Simulated(): // no other family has the omitted faults
		omitted := nemesis.SweepOmits(g, nemesis.AdversaryOmits(g, lab.Faults, cluster), cluster)
		return share + 48*len(omitted)/max(1, len(lab.Faults)+len(omitted)) // about half of the runs if half are omitted
	}
	return share
}

// A table has the rows of the table of situations that a subject gets. Under "all", the first row has the timed faults.
type table struct {
	rows       []situations.Row
	situations []nemesis.Situation // by row
	supported  bool                // the subject meets the requirements of the preset
}

func (lab Lab) table(o Options, g nemesis.Ground, cluster any) (t table) {
	for _, f := range situations.Families() {
		share := lab.share(f, o, g, cluster)
		if share == 0 {
			continue
		}
		t.supported = true
		specs, _ := o.presetFaults(lab.Faults)
		if (f.Preset == "adversary" || f.Name == situations.Long) && !policyOf(g).OwnFaults && len(o.Nemesis) == 1 {
			specs = lab.withImpliedFaults(specs, o, g)
		}
		for _, s := range nemesis.Situations(f.Name, g, specs, lab.faultPhase(o), cluster) {
			t.rows = append(t.rows, situations.Row{Family: f.Name, Share: share, Weight: s.Weight})
			t.situations = append(t.situations, s)
		}
	}
	return t
}

// withImpliedFaults extends a lab's own list by faults that it must tolerate too, for the adversary. The durations in
// that list only serve timed faults, and a clog only delays messages. A clog is not added if it would leave a design's
// run without a guarantee to judge.
func (lab Lab) withImpliedFaults(specs []string, o Options, g nemesis.Ground) []string {
	judgesClog := func() bool {
		applies := func(x Guarantee) bool { return x.appliesUnder(nemesis.Fault{Kind: "clog"}) }
		return lab.System.New == nil || slices.Contains(specs, "clog") ||
			slices.ContainsFunc(lab.Promises(g.Topology, o.Demands), applies)
	}
	all := slices.Clone(specs)
	for _, spec := range specs {
		kind, _, timed := strings.Cut(spec, ":for=")
		if strings.Count(spec, ":") > 1 { // it has a target or a form
			continue
		}
		if timed {
			all = append(all, kind)
		}
		if kind == "slow" && judgesClog() {
			all = append(all, "clog")
		}
	}
	return all
}

// presetNeeds says, by preset, what a subject may lack for it.
var presetNeeds = map[string]string{
	"scenarios":     "scenarios: their short faults need the simulator, or nodes from --bin",
	"adversary":     "adversary: it needs the simulator and a workload",
	"noise":         "noise: it needs the simulator and a workload",
	"message-types": "message-types: it needs a workload, and a design or --bin in the simulator",
	"conflicts":     "conflicts: they need the simulator, and a workload that supports client:conflict",
	longOutages:     "outages: they need the simulator and a workload, and exclude --availability",
	swept:           "sweep: it needs a workload, and a compose file or a Linux program in the simulator",
	stepped:         "steps: this runtime cannot observe protocol steps",
}

// presetSchedule generates the faults of a preset, from the row that Options.Vary or else the seed selects.
func presetSchedule(lab Lab, o Options, g nemesis.Ground, cluster any) (s nemesis.Schedule, skipped []string, err error) {
	preset, t := o.Nemesis[0], lab.table(o, g, cluster)
	if why := presetNeeds[preset]; why != "" && !t.supported {
		return nil, nil, &Unsupported{why}
	}
	turn, chosen := turnOf(o.Vary)
	if chosen && turn.Row >= len(t.rows) {
		return nil, nil, &Invalid{errors.New("--vary selects a situation that this run lacks: use the other flags of its set too")}
	}
	if !chosen && len(t.rows) > 0 {
		turn = situations.NewPicker(t.rows, o.Seed).Next()
	}
	specs, omitted := o.presetFaults(lab.Faults)
	switch {
	case len(t.rows) > 0 && t.rows[turn.Row].Family != situations.Timed:
		s, skipped = t.situations[turn.Row].Draw(generator(o.Seed, t.rows[turn.Row].Family), turn.Number)
		o.delayServices(s, g)
	case presetNeeds[preset] != "": // no row is possible, perhaps because the faults are unsupported
		_, skipped = nemesis.Draw(generator(o.Seed, preset), g, specs, 0, cluster)
	}
	omits := map[string]func(nemesis.Ground, []string, any) []string{"adversary": nemesis.AdversaryOmits, swept: nemesis.SweepOmits}
	if omits[preset] != nil {
		for _, spec := range omits[preset](g, o.Nemesis[1:], cluster) {
			skipped = append(skipped, fmt.Sprintf("%s: the %s cannot use this fault; remove it or %[2]q from --nemesis", spec, preset))
		}
	}
	switch {
	case len(o.Nemesis) > 1 && len(skipped) > 0:
		return nil, nil, &Unsupported{strings.Join(skipped, "; ")}
	case len(s) > 0:
		o.drew(turn.Row)
	case preset == stepped && g.Simulated():
		return nil, nil, &Unsupported{stepped + ": no kill, power-loss, pause, partition or starve can be injected; " +
			"check x-lab.nemesis and --time"}
	case preset == swept:
		return nil, nil, &Unsupported{swept + ": it needs kill, power-loss, stall, reset or a disk error, without a target"}
	case presetNeeds[preset] == "":
		return timedSchedule(lab, o, g, cluster)
	}
	return s, append(omitted, skipped...), nil
}

// drew tells the run's set, if there is one, from which row the faults come.
func (o Options) drew(row int) {
	if o.row != nil {
		*o.row = row
	}
}

// timedSchedule generates faults at random times.
func timedSchedule(lab Lab, o Options, g nemesis.Ground, cluster any) (s nemesis.Schedule, skipped []string, err error) {
	preset := o.Nemesis[0]
	if preset == "swarm" {
		lab.Faults = nemesis.Swarm(generator(o.Seed, preset), lab.Faults)
	}
	specs, omitted := o.presetFaults(lab.Faults)
	if _, watched := cluster.(nemesis.Watched); preset == "all" && !watched && !lab.Traits(o).Services {
		omitted = append(omitted, presetNeeds[stepped])
	}
	for _, spec := range specs {
		if _, _, err := g.Parse(spec); err != nil {
			return nil, nil, &Invalid{err}
		}
	}
	o.drew(0)
	s, skipped = nemesis.Draw(generator(o.Seed, "nemesis"), g, specs, lab.faultPhase(o), cluster)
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
