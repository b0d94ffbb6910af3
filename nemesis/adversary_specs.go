package nemesis

import "slices"

// AdversaryOmits returns the supported specs that the adversary never uses. A fault at the leader counts as used if its
// kind is, because the tactics aim at the leader.
func AdversaryOmits(g Ground, specs []string, cluster any) []string {
	a := newAdversary(seed{}, g, specs, 0, cluster)
	return a.omitted(slices.Concat(stalls, []string{starve.Name, halfOpen.Name, rollingRestart.Name}),
		slices.Concat(a.corrupting, a.http, a.silences, a.rollouts))
}

// SweepOmits is like [AdversaryOmits] for the sweep of call sites.
func SweepOmits(g Ground, specs []string, cluster any) []string {
	a := newAdversary(seed{}, g, specs, 0, cluster)
	return a.omitted([]string{stall.Name, reset.Name}, a.diskErrors)
}

// omitted returns the specs that a schedule with cues lacks, if its rounds also use the given kinds and sources.
func (a *adversary) omitted(kinds []string, sources []*source) []string {
	kinds = slices.Concat(kinds, crashes, upsets, []string{slow.Name, loss.Name, reorder.Name, duplicate.Name, clock.Name})
	var used []string
	for _, x := range slices.Concat(a.calls, a.ofKinds(kinds)) {
		used = append(used, x.spec, x.kind.Name+":"+Leader)
	}
	for _, x := range sources {
		used = append(used, x.spec)
	}
	return only(a.specs, func(spec string) bool { return !slices.Contains(used, spec) })
}
