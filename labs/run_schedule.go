package labs

import (
	"slices"
	"strings"

	"faultlab/labs/internal/verdict"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file chooses the faults of a run: it validates a plan, or generates a schedule from the seed.

// schedule returns the faults of a run: Options.Plan if it is set, and otherwise generated ones. skipped describes the faults of
// the lab's list that cannot be injected here.
func schedule(lab Lab, o Options, g nemesis.Ground, cluster any) (s nemesis.Schedule, skipped []string, err error) {
	_, chosen := picksOf(o.Vary)
	if chosen && (o.named() || lab.Internal.Job != nil) { // they have no row
		o.Vary = nil
	}
	if o.Plan != nil {
		plan := o.Plan.Linked(g)
		if err := plan.Validate(g, lab.faultPhase(o)); err != nil {
			return nil, nil, &Invalid{err}
		}
		if plan.Cued() && !lab.takesCues(o) {
			return nil, nil, &Unsupported{"a plan with cues needs a workload, and cannot be combined with manual faults"}
		}
		for _, f := range plan {
			if why := f.Refused(cluster, g); why != "" {
				return nil, nil, &Unsupported{f.Kind + ": " + why}
			}
		}
		if _, why := supportedFaults(plan, cluster); len(why) > 0 {
			return nil, nil, &Unsupported{strings.Join(why, "; ")}
		}
		return plan, plan.Ignored(g, nil), nil
	}
	if lab.Internal.Job != nil {
		return jobSchedule(lab, o, g, cluster)
	}
	if err := checkFaults(g, o.Nemesis); err != nil {
		return nil, nil, &Invalid{err}
	}
	if o.named() {
		return namedSchedule(lab, o, g, cluster)
	}
	generate := presetSchedule
	if len(o.Vary) > 0 && !chosen {
		generate = variedSchedule
	}
	s, skipped, err = generate(lab, o, g, cluster)
	if o.Nemesis[0] == "all" && lab.attacks(o, g, cluster) {
		s = s.WithClients(generator(o.Seed, "client faults"), g)
	}
	if o.Nemesis[0] == "all" {
		specs, _ := o.presetFaults(lab.Faults)
		s = s.WithFailovers(generator(o.Seed, "failovers"), g, specs, s.Phase(lab.faultPhase(o)), cluster)
	}
	return s, skipped, err
}

// finalSchedule is like [schedule], but the first generated power loss drops all unsynced data. A random part of the data
// is often all of it, so a run with few power losses would miss a missing fsync.
func finalSchedule(lab Lab, o Options, g nemesis.Ground, cluster any) (s nemesis.Schedule, skipped []string, err error) {
	s, skipped, err = schedule(lab, o, g, cluster)
	first := slices.IndexFunc(s, func(f nemesis.Fault) bool { return f.Is("power-loss") })
	if o.Plan == nil && first >= 0 {
		s[first].DropAll = true
	}
	return s, skipped, err
}

// requestsFaults reports whether a run with an empty schedule fails to test what the user asked for.
func (lab Lab) requestsFaults(o Options) bool {
	if o.Plan != nil {
		return o.drewNoFaults
	}
	return o.Nemesis[0] != "none" && (o.Nemesis[0] != "all" && o.Nemesis[0] != "timed" || len(lab.Faults) > 0)
}

// CheckFaults returns an error if o.Nemesis is invalid for the lab on this topology, whatever the runtime.
func (lab Lab) CheckFaults(t nodes.Topology, o Options) error {
	return checkFaults(lab.ground(t, o), o.Nemesis)
}

func checkFaults(g nemesis.Ground, entries []string) error {
	_, specs, err := nemesis.SplitPreset(entries)
	for _, spec := range specs {
		if _, _, err := g.Parse(spec); err != nil {
			return err
		}
	}
	return err
}

// named reports whether Options.Nemesis lists individual faults, rather than a preset such as "all".
func (o Options) named() bool {
	return len(o.Nemesis) == 0 || !slices.Contains(nemesis.Presets(), o.Nemesis[0])
}

// namedSchedule generates the faults that the user listed, with exactly their options. It returns an error if one of them cannot be
// injected as specified.
func namedSchedule(lab Lab, o Options, g nemesis.Ground, cluster any) (s nemesis.Schedule, ignored []string, err error) {
	seeds := append(slices.Clone(o.Vary), o.Seed)
	s, skipped, err := nemesis.DrawExact(generator(seeds[0], "nemesis"), g, o.Nemesis, lab.faultPhase(o), cluster)
	if err != nil && lab.faultPhase(o) < o.Time { // like a plan, the faults may use all of the time
		s, skipped, err = nemesis.DrawExact(generator(seeds[0], "nemesis"), g, o.Nemesis, o.Time, cluster)
	}
	_, why := supportedFaults(s, cluster)
	if skipped = append(skipped, why...); len(skipped) > 0 {
		return nil, nil, &Unsupported{strings.Join(skipped, "; ")}
	}
	if err != nil {
		return nil, nil, &Invalid{err}
	}
	o.Plan = s
	for _, seed := range seeds[1:] {
		s = nemesis.VaryExact(generator(seed, "vary"), g, o.Nemesis, lab.faultPhase(o), cluster, s)
	}
	return s, s.Ignored(g, o.Nemesis), nil
}

// variedSchedule generates the lab's faults for the first seed of Options.Vary, and mutates them once per further seed and once with
// Options.Seed. Under "all", it starts from timed faults.
func variedSchedule(lab Lab, o Options, g nemesis.Ground, cluster any) (s nemesis.Schedule, skipped []string, err error) {
	seeds := append(slices.Clone(o.Vary), o.Seed)
	o.Seed, o.Vary = seeds[0], nil
	generate := presetSchedule
	if o.Nemesis[0] == "all" {
		generate = timedSchedule
	}
	if s, skipped, err = generate(lab, o, g, cluster); err != nil {
		return nil, nil, err
	}
	for _, seed := range seeds[1:] {
		s = mutated(lab, o, g, cluster, s, seed)
	}
	return s, skipped, nil
}

// mutated returns schedule s after the random mutations that the seed selects; see Options.Vary.
func mutated(lab Lab, o Options, g nemesis.Ground, cluster any, s nemesis.Schedule, seed uint64) nemesis.Schedule {
	specs, _ := o.presetFaults(lab.Faults)
	return nemesis.Vary(generator(seed, "vary"), g, specs, lab.faultPhase(o), cluster, s)
}

// exploring reports whether s has cues, or a fault whose trigger matches many types of step (node action).
func exploring(s nemesis.Schedule) bool {
	return s.Cued() || slices.ContainsFunc(s, func(f nemesis.Fault) bool { return f.Step.Explores() })
}

// supportedFaults returns s without the network faults that the cluster's machine cannot inject, and the reasons. The remaining faults
// are the same as on any other machine.
func supportedFaults(s nemesis.Schedule, cluster any) (left nemesis.Schedule, skipped []string) {
	c, ok := cluster.(linkRefuser)
	if !ok {
		return s, nil
	}
	for _, f := range s {
		q := nodes.Quality{Cut: true}
		if f.Quality != nil {
			q = *f.Quality
		}
		if why := c.Refuses(f.Links, q); why == "" {
			left = append(left, f)
		} else if why = verdict.FaultName(f.Kind, f.Form) + ": " + why; !slices.Contains(skipped, why) {
			skipped = append(skipped, why)
		}
	}
	return left, skipped
}

// ground returns the targets that faults can be aimed at. It drops the lab's roles for third-party nodes, which emit no events
// to resolve them from.
func (lab Lab) ground(t nodes.Topology, o Options) nemesis.Ground {
	g := nemesis.Ground{Topology: t}
	if lab.Ground != nil {
		g = lab.Ground(t)
	}
	traits := lab.Traits(o)
	g.Beyond = o.Beyond
	if !lab.withholdsLongFaults(o, g) {
		g.Scale = lab.scale(o)
	}
	g.Stdio = traits.Stdio
	g.FollowsTraffic = o.followsTraffic(traits)
	if traits.Services && policyOf(g).OwnFaults && !o.presetChoosesFaults() { // the user has chosen the HTTP faults
		g.Services.AssumedHTTP = nil
	}
	if traits.Foreign {
		g.Roles = nil
	}
	if lab.Internal.PollsLeader {
		g = o.withLeader(g)
	}
	g.Steps = lab.stepNames()
	if !traits.Foreign {
		g.MessageTypes = lab.messageTypes(g.Steps)
		g.Knobs = lab.Retuning.Knobs(lab.System.Knobs)
	}
	g.Helpers = lab.helpers()
	g.ClientForms = lab.ClientForms
	for _, o := range lab.Operations {
		g.Operations = append(g.Operations, nemesis.Operation{Kind: o.Kind, Name: o.Name, Aims: o.Aims(t), Takes: o.Takes})
	}
	return g
}

// followsTraffic returns nemesis.Ground.FollowsTraffic. The faults of a grade do not depend on the submission.
func (o Options) followsTraffic(t Traits) bool {
	return (t.Services || t.Stdio) && !o.Graded && !o.ignoresTraffic
}

// skewsClocks reports whether a run of a compose file may have a clock fault. For an interactive run, that is the case
// if the lab's own fault list has a clock fault.
func (lab Lab) skewsClocks(t nodes.Topology, o Options) bool {
	if !lab.Traits(o).Services {
		return false
	}
	g := lab.ground(t, o)
	var specs []string
	for _, f := range o.Plan {
		specs = append(specs, f.Kind, verdict.FaultName(f.Kind, f.Form))
	}
	if o.Plan == nil && (o.named() || len(o.Nemesis) > 1) {
		specs = o.Nemesis
	} else if o.Hooks.Steer != nil || o.Plan == nil && !slices.Equal(o.Nemesis, []string{"none"}) {
		specs = append(specs, lab.Faults...)
	}
	isClock := func(spec string) bool { k, _, _ := g.Parse(spec); return k.Name == "clock" }
	return slices.ContainsFunc(specs, func(spec string) bool {
		k, form, _ := g.Parse(spec)
		hasClock := func(a nemesis.Action) bool { return isClock(a.Fault) }
		return isClock(spec) || k.Name == nemesis.Custom && slices.ContainsFunc(g.Services.Faults[form], hasClock)
	})
}

// Plan returns the schedule that Do would inject, without running the cluster. Links that a fault implies are omitted.
func Plan(lab Lab, o Options) (s nemesis.Schedule, skipped []string, err error) {
	o, topology, err := o.resolved(lab)
	if err != nil {
		return nil, nil, err
	}
	cluster, release, err := o.unstarted(lab, topology)
	if err != nil {
		return nil, nil, err
	}
	defer release()
	g := lab.ground(topology, o)
	s, skipped, err = finalSchedule(lab, o, g, cluster)
	return s.Unlinked(g), skipped, err
}

// covers reports whether f matches an entry of list. An entry is a kind, or a kind with a form.
func covers(list []string, f nemesis.Fault) bool { return slices.ContainsFunc(list, f.Is) }
