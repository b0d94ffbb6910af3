package maelstrom

import (
	"math"
	"slices"

	"faultlab/nodes"
)

// A layout returns the neighbours of node i among n nodes. Indexes that are out of range are ignored.
type layout func(i, n int) []int

// layouts maps each valid value of --topology to the function that computes a node's neighbours.
func layouts() map[string]layout {
	return map[string]layout{
		"grid": grid, "line": line, "total": total, "tree": tree(2), "tree2": tree(2), "tree3": tree(3), "tree4": tree(4),
	}
}

// neighbours returns the topology message of a layout.
func neighbours(t nodes.Topology, l layout) Topology {
	all := map[string][]string{}
	for i, m := range t.Members {
		list := []string{}
		for _, j := range l(i, len(t.Members)) {
			if j >= 0 && j < len(t.Members) {
				list = append(list, string(t.Members[j].ID))
			}
		}
		all[string(m.ID)] = list
	}
	return Topology{all}
}

// grid returns the neighbours of node i when the n nodes are arranged, row by row, in the smallest square that holds
// them.
func grid(i, n int) []int {
	side := int(math.Ceil(math.Sqrt(float64(n))))
	list := []int{i + side, i - side}
	if (i+1)%side != 0 {
		list = append(list, i+1)
	}
	if i%side != 0 {
		list = append(list, i-1)
	}
	return list
}

func line(i, _ int) []int { return []int{i - 1, i + 1} }

func total(i, n int) []int {
	list := make([]int, n)
	for j := range list {
		list[j] = j
	}
	return slices.Delete(list, i, i+1)
}

// tree returns a layout that arranges the nodes in a tree, level by level. A node's neighbours are its parent, followed
// by its children.
func tree(children int) layout {
	return func(i, _ int) (list []int) {
		if i > 0 {
			list = append(list, (i-1)/children)
		}
		for child := range children {
			list = append(list, i*children+child+1)
		}
		return list
	}
}
