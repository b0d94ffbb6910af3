package nemesis

import "slices"

// AdversaryOmits returns the supported specs that [Adversary] never uses. A fault at the leader counts as used if its
// kind is, because the tactics aim at the leader.
func AdversaryOmits(g Ground, specs []string, cluster any) []string {
	d := &deck{g: g, cluster: cluster}
	specs, _ = d.supported(specs)
	kinds := slices.Concat(crashes, stalls, outages,
		[]string{starve.Name, slow.Name, loss.Name, reorder.Name, duplicate.Name, clock.Name, reset.Name})
	var used []string
	for _, x := range d.repeatable(specs) {
		call := d.administrative(x.spec) && !g.hasTimetable(Fault{Kind: Custom, Form: x.form})
		if call || g.isDiskError(x) || g.open(x) && slices.Contains(kinds, x.kind.Name) {
			used = append(used, x.spec, x.kind.Name+":"+Leader)
		}
	}
	for _, x := range d.corruptions(specs) {
		used = append(used, x.spec)
	}
	return only(specs, func(spec string) bool { return !slices.Contains(used, spec) })
}
