package multimaster

import (
	"slices"
	"strings"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
)

// operations lists the admin operations that the nemesis can request. With nine nodes, every node of a region is already a
// member of its groups. No member can then be added, and a member can only be removed temporarily.
var operations = []labs.Operation{
	{
		Kind: "ops", Name: "transfer", About: "the leadership of a Raft group is transferred to another replica",
		Aims: aims(each),
		Do:   func(a nemesis.Aim) any { return mm.Lead{Group: a.Group, Node: a.Nodes[0]} },
		Ask:  members,
	}, {
		Kind: "ops", Name: "move", About: "a key range, or a part split off it, moves to another Raft group and later " +
			"back",
		Aims: movable,
		Do:   moveTo,
		Undo: moveHome,
		Ask:  anyone,
	}, {
		Kind: "ops", Name: "split", About: "a key range is split in two",
		Aims: atKeys(func(r *mm.Range) []string { return []string{r.Name + splitAt[0], r.Name + splitAt[1]} }),
		Do:   func(a nemesis.Aim) any { return mm.Split{At: a.Group} },
		Ask:  anyone,
	}, {
		Kind: "ops", Name: "fence", About: "the epoch of a key range is raised, so that no transaction runs under an " +
			"older epoch",
		Aims: atKeys(func(r *mm.Range) []string { return []string{r.Name, r.Name + "/z"} }),
		Do:   func(a nemesis.Aim) any { return mm.Fence{Range: a.Group} },
		Ask:  anyone,
	}, {
		Kind: "ops", Name: "snapshot", About: "a replica takes a snapshot and truncates its Raft log",
		Aims: aims(each),
		Do:   func(a nemesis.Aim) any { return mm.Compact{Group: a.Group} },
		Ask:  func(_ nodes.Topology, a nemesis.Aim) []nodes.ID { return a.Nodes },
	}, {
		Kind: "membership", Name: "add", About: "a spare node of the region joins the Raft group of a key range",
		Aims: aims(newcomers),
		Do:   func(a nemesis.Aim) any { return mm.Members{Group: a.Group, In: a.Nodes, After: 1} },
		Undo: func(a nemesis.Aim) any { return mm.Members{Group: a.Group, Out: a.Nodes, After: 1} },
		Ask:  members,
	}, {
		Kind: "membership", Name: "remove", About: "a replica leaves its Raft group, and later rejoins it",
		Aims: aims(each),
		Do:   func(a nemesis.Aim) any { return mm.Members{Group: a.Group, Out: a.Nodes, After: 1} },
		Undo: func(a nemesis.Aim) any { return mm.Members{Group: a.Group, In: a.Nodes, After: 1} },
		Ask:  members,
	}, {
		Kind: "membership", Name: "replace", About: "a spare node of the region replaces a replica of a key range",
		Aims: aims(exchanges),
		Do: func(a nemesis.Aim) any {
			return mm.Members{Group: a.Group, In: a.Nodes[1:], Out: a.Nodes[:1], After: 1}
		},
		Undo: func(a nemesis.Aim) any {
			return mm.Members{Group: a.Group, In: a.Nodes[:1], Out: a.Nodes[1:], After: 1}
		},
		Ask: members,
	},
}

// aims returns a function that lists one target for each group and each choice of nodes for it.
func aims(choices func(nodes.Topology, *mm.Range) [][]nodes.ID) func(nodes.Topology) []nemesis.Aim {
	return func(t nodes.Topology) (list []nemesis.Aim) {
		l := newPlaces(t)
		for _, r := range l.Groups() {
			for _, chosen := range choices(t, r) {
				list = append(list, nemesis.Aim{Group: r.Name, Nodes: chosen})
			}
		}
		return list
	}
}

func each(_ nodes.Topology, r *mm.Range) (list [][]nodes.ID) {
	for _, v := range r.Voters {
		list = append(list, []nodes.ID{v})
	}
	return list
}

func newcomers(t nodes.Topology, r *mm.Range) (list [][]nodes.ID) {
	for _, spare := range spares(t, r) {
		list = append(list, []nodes.ID{spare})
	}
	return list
}

// exchanges returns all pairs of a voter and a spare node that can replace it.
func exchanges(t nodes.Topology, r *mm.Range) (list [][]nodes.ID) {
	for _, v := range r.Voters {
		for _, spare := range spares(t, r) {
			list = append(list, []nodes.ID{v, spare})
		}
	}
	return list
}

// movable returns a target for each range and each group of the same kind (regional or status) that it can move to. A part that
// was split off a range is a separate target.
func movable(t nodes.Topology) (list []nemesis.Aim) {
	l := newPlaces(t)
	for _, r := range l.Ranges {
		for _, g := range l.Groups() {
			if (g.Region == "") == (r.Region == "") && g.Name != r.Group {
				list = append(list, nemesis.Aim{Group: r.Name + way + g.Name, Nodes: g.Voters}, nemesis.Aim{Group: r.Name + "/z" + way + g.Name, Nodes: g.Voters})
			}
		}
	}
	return list
}

// atKeys returns a function that lists the given keys of each range as targets, with the range's voters.
func atKeys(keys func(*mm.Range) []string) func(nodes.Topology) []nemesis.Aim {
	return func(t nodes.Topology) (list []nemesis.Aim) {
		for _, r := range newPlaces(t).Ranges {
			for _, key := range keys(r) {
				list = append(list, nemesis.Aim{Group: key, Nodes: r.Voters})
			}
		}
		return list
	}
}

func anyone(t nodes.Topology, _ nemesis.Aim) []nodes.ID { return t.IDs() }

// splitAt holds the split keys, as suffixes of a range's name: one in the middle of the lists, and one after the last list.
var splitAt = [2]string{"/" + listKind + "2", "/" + listKind + "z"}

const way = " to " // separates a range, or a key in it, from the group that it moves to

// moveTo returns the request for a move, and moveHome the request that undoes it.
func moveTo(a nemesis.Aim) any {
	key, group, _ := strings.Cut(a.Group, way)
	return mm.MoveRange{Range: key, To: group}
}

func moveHome(a nemesis.Aim) any {
	key, _, _ := strings.Cut(a.Group, way)
	name, _, _ := strings.Cut(key, "/")
	if name == surviving {
		name = survivingGroup
	}
	return mm.MoveRange{Range: key, To: name}
}

// spares returns the nodes of a range's region that are not among its initial members.
func spares(t nodes.Topology, r *mm.Range) (list []nodes.ID) {
	for _, id := range t.In(r.Region) {
		if !slices.Contains(r.Voters, id) {
			list = append(list, id)
		}
	}
	return list
}

// members returns all nodes that may be members of a group.
func members(t nodes.Topology, a nemesis.Aim) []nodes.ID {
	r := newPlaces(t).Group(a.Group)
	return slices.Concat(r.Voters, spares(t, r))
}
