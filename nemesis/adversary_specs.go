package nemesis

import "slices"

// AdversaryOmits returns the supported specs that [Adversary] never uses. A fault at the leader counts as used if its
// kind is, because the tactics aim at the leader.
func AdversaryOmits(g Ground, specs []string, cluster any) []string {
	d := &deck{g: g, cluster: cluster}
	specs, _ = d.supported(specs)
	return d.omitted(specs, slices.Concat(stalls, []string{starve.Name}), d.corruptions(specs))
}

// SweepOmits is like [AdversaryOmits] for [Sweep].
func SweepOmits(g Ground, specs []string, cluster any) []string {
	d := &deck{g: g, cluster: cluster}
	specs, _ = d.supported(specs)
	return d.omitted(specs, []string{stall.Name, reset.Name}, only(d.repeatable(specs), g.isDiskError))
}

// omitted returns the specs that a schedule with cues lacks, if its rounds also use the given kinds and sources.
func (d *deck) omitted(specs, kinds []string, sources []*source) []string {
	kinds = slices.Concat(kinds, crashes, upsets, []string{slow.Name, loss.Name, reorder.Name, duplicate.Name, clock.Name})
	var used []string
	for _, x := range d.repeatable(specs) {
		call := d.administrative(x.spec) && !d.g.hasTimetable(Fault{Kind: Custom, Form: x.form})
		if call || d.g.open(x) && slices.Contains(kinds, x.kind.Name) {
			used = append(used, x.spec, x.kind.Name+":"+Leader)
		}
	}
	for _, x := range sources {
		used = append(used, x.spec)
	}
	return only(specs, func(spec string) bool { return !slices.Contains(used, spec) })
}
