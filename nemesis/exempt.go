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
// The word "pause" includes stall, which pauses one thread. "kill" includes rolling-restart, and "reset" includes
// half-open. KindsOf returns nil for any other word.
func KindsOf(word string) (kinds []string) {
	includes := map[string]string{pause.Name: stall.Name, kill.Name: rollingRestart.Name, reset.Name: halfOpen.Name}
	for _, k := range Kinds {
		ofServices := !k.Open && !slices.Contains([]string{membership.Name, clientCrash.Name, duplicateSubmit.Name, Client}, k.Name)
		class := NodeFaults
		if k.Links != nil || slices.Contains([]string{reset.Name, halfOpen.Name, httpFault.Name}, k.Name) {
			class = NetworkFaults
		}
		named := word == k.Name || includes[word] == k.Name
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

// exempts reports whether a service is exempt from a kind of fault.
func (g Ground) exempts(kind string, id nodes.ID) bool {
	return slices.Contains(g.services().Exempt[kind], id)
}

// withoutExempt returns a generated fault without the exempt services and their links, unless its spec names a target.
// The result's Kind is "" if no target is left, or if the target is a role, which an exempt service may have.
func (g Ground) withoutExempt(f Fault) Fault {
	if len(g.services().Exempt[f.Kind]) == 0 || f.from != nil && f.from.kind.targeted {
		return f
	}
	exposed := func(id nodes.ID) bool { return !g.exempts(f.Kind, id) }
	ids := only(f.Nodes, exposed)
	links := only(f.Links, func(l nodes.Link) bool { return exposed(l.From) && exposed(l.To) })
	emptied := len(ids) == 0 && len(f.Nodes) > 0 || len(links) == 0 && len(f.Links) > 0
	if emptied || f.Role != "" {
		return Fault{}
	}
	f.Nodes, f.Links, f.Aim = ids, links, ""
	return f
}
