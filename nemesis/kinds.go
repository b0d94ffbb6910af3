package nemesis

import (
	"math/rand/v2"
	"slices"
	"strings"

	"faultlab/nodes"
)

// Kinds lists all kinds of fault. To add one, follow docs/develop/extending.md, and append it here. Appending keeps the faults
// that existing seeds generate for the other kinds.
var Kinds = []Kind{
	partition, kill, powerLoss, pause, slow, reorder, loss, lostReply, clock,
	duplicate, corrupt, clog, restartAll, wipe, disk, ops, membership, upgrade, clientCrash, duplicateSubmit, starve,
	reset, stall, client, httpFault, halfOpen, rollingRestart,
}

// Find returns the kind of that name.
func Find(name string) (Kind, bool) {
	for i := range Kinds {
		if Kinds[i].Name == name {
			return Kinds[i], true
		}
	}
	switch name {
	case Custom:
		return custom(), true
	case Manual:
		return manual, true
	case wrongHint.Name:
		return wrongHint, true
	case StartCrash:
		return startCrash, true
	}
	return Kind{}, false
}

// refuses returns why the cluster cannot inject f, or "" if it can.
func (k Kind) refuses(cluster any, f Fault) string {
	if c, ok := cluster.(Limited); ok {
		if why := c.Obstacle(f); why != "" {
			return why
		}
	}
	switch {
	case !k.Works(cluster) && k.OnlyGo:
		return "the fault needs Go programs in the simulator: use a compose file with --on sim"
	case !k.Works(cluster) && has[Opaque](cluster):
		return "the fault is not supported for the nodes of a third-party image"
	case !k.Works(cluster):
		return "this runtime does not support the fault"
	case k.Refuses != nil:
		return k.Refuses(cluster, f)
	}
	return ""
}

// Refused returns why f cannot be injected into this cluster with the targets in g, or "" if it can. The reason is
// worded as the end of a sentence.
func (f Fault) Refused(cluster any, g Ground) string {
	k, ok := Find(f.Kind)
	switch {
	case !ok:
		return "there is no such fault"
	case k.refuses(cluster, f) != "":
		return k.refuses(cluster, f)
	case len(f.Types) > 0 && !g.showsTypes(cluster):
		return noMessageTypes
	case len(f.Set) > 0 && !has[retuner](cluster):
		return noRetuning
	case f.Kind == Custom && g.customRefused(cluster, f) != "":
		return g.customRefused(cluster, f)
	case g.awaitsEvent(f) && g.eventRefused(cluster, f) != "":
		return g.eventRefused(cluster, f)
	case f.Step != nil && !g.awaitsEvent(f) && !has[Watched](cluster):
		return "this runtime cannot observe protocol steps"
	case !has[Watched](cluster) && f.needsTraffic():
		return "this runtime observes only the cues ack, read and caught-up: use the simulator"
	case !has[sited](cluster) && f.needsSites():
		return noSites
	case f.Kind == Client:
		return g.clientRefused(f.Form)
	case k.Lacks != nil:
		return k.Lacks(g)
	}
	return ""
}

func names() []string {
	var all []string
	for _, k := range Kinds {
		all = append(all, k.Name)
	}
	return all
}

// Is reports whether f matches a kind ("kill") or a kind and form ("kill:all").
func (f Fault) Is(spec string) bool {
	rest, ok := strings.CutPrefix(spec, f.Kind)
	return ok && (rest == "" || rest[0] == ':' && rest[1:] == f.Form)
}

// A form is one variant of a kind of fault. Its draw function returns a fault without a target if the system has no
// suitable target.
type form struct {
	name string
	draw func(r *rand.Rand, g Ground) Fault
}

// with returns a copy of k that has the given forms (variants), and a Draw function that chooses among them.
func (k Kind) with(forms ...form) Kind {
	for _, f := range forms {
		k.Forms = append(k.Forms, f.name)
	}
	name := k.Name
	k.Draw = func(r *rand.Rand, g Ground, want string) Fault {
		for _, i := range r.Perm(len(forms)) {
			if want != "" && want != forms[i].name {
				continue
			}
			f := forms[i].draw(r, g)
			if len(f.Nodes) > 0 || len(f.Links) > 0 || f.Role != "" {
				f.Kind, f.Form = name, forms[i].name
				return f
			}
		}
		return Fault{}
	}
	return k
}

// named returns a copy of k with additional forms that are used only when a spec names them. Existing seeds therefore
// generate the same faults for a spec without a form.
func (k Kind) named(forms ...form) Kind {
	usual, others := k.Draw, Kind{Name: k.Name}.with(forms...)
	k.Forms = append(k.Forms, others.Forms...)
	k.Draw = func(r *rand.Rand, g Ground, want string) Fault {
		if slices.Contains(others.Forms, want) {
			return others.Draw(r, g, want)
		}
		return usual(r, g, want)
	}
	return k
}

// has reports whether the cluster has the capability T.
func has[T any](cluster any) bool {
	_, ok := cluster.(T)
	return ok
}

// messages reports whether faults can act on individual messages between the cluster's nodes. It is used as Kind.Works.
func messages(cluster any) bool { return has[Links](cluster) && !has[Opaque](cluster) }

// groups returns the consensus groups. If the lab names none, all nodes form one group.
func (g Ground) groups() [][]nodes.ID { return g.orCluster(g.Groups) }

// orCluster returns the groups, or one group of all nodes if there are none.
func (g Ground) orCluster(groups [][]nodes.ID) [][]nodes.ID {
	if len(groups) == 0 {
		return [][]nodes.ID{g.Topology.IDs()}
	}
	return groups
}

// scopes returns the sets of nodes on which a pattern of faults may focus, or nil if that is always the whole cluster. For
// a compose file they include the whole cluster, so that declaring a quorum removes no pattern.
func (g Ground) scopes() [][]nodes.ID {
	if !g.policy().DeclaredQuorums {
		return g.Groups
	}
	all := g.Topology.IDs()
	parts := only(g.Groups, func(group []nodes.ID) bool { return len(g.union(group, nil)) < len(all) })
	if len(parts) == 0 {
		return nil
	}
	return append(parts, all)
}

// quorums returns the groups in which faults must leave a majority intact. A system defined by a compose file has only
// the groups that it declares.
func (g Ground) quorums() [][]nodes.ID {
	if g.policy().DeclaredQuorums {
		return g.Groups
	}
	return g.groups()
}

// tolerated returns how many members a group of n may lose: 1 of 3, 2 of 6.
func tolerated(n int) int { return (n - 1) / 2 }
