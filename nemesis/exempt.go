package nemesis

import (
	"slices"

	"faultlab/nodes"
)

// Words that stand for several kinds in [KindsOf].
const (
	NetworkFaults = "network" // the kinds that act on links or connections
	NodeFaults    = "node"    // the kinds that act on the process, the disk or the clock of a service
)

// KindsOf returns the kinds that a word stands for in Services.Exempt: the name of a kind, NetworkFaults or NodeFaults.
// The word "pause" includes stall, which pauses one thread. KindsOf returns nil for any other word.
func KindsOf(word string) (kinds []string) {
	for _, k := range Kinds {
		ofServices := !k.Open && !slices.Contains([]string{membership.Name, clientCrash.Name, duplicateSubmit.Name, Client}, k.Name)
		class := NodeFaults
		if k.Links != nil || k.Name == reset.Name {
			class = NetworkFaults
		}
		named := word == k.Name || word == pause.Name && k.Name == stall.Name
		if ofServices && (named || word == class) {
			kinds = append(kinds, k.Name)
		}
	}
	return kinds
}

// exposed returns the targets available to a fault of this kind whose spec names no target: g without the services that
// are exempt from the kind. If any service is exempt, the leader role is removed too, because that service may be the
// leader.
func (g Ground) exposed(kind string) Ground {
	exempt := g.services().Exempt[kind]
	if len(exempt) == 0 {
		return g
	}
	exposed := func(id nodes.ID) bool { return !slices.Contains(exempt, id) }
	groups := g.Groups
	g = g.among(only(g.Topology.IDs(), exposed))
	for _, group := range groups {
		g.Groups = append(g.Groups, only(group, exposed))
	}
	return g
}
