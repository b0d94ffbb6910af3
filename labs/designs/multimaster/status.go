package multimaster

import (
	"slices"

	"faultlab/labs/internal/groups"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
)

// Placement follows the ranges that each group owns. A range that is moving stays with its group until another adopts it.
func (*workload) Placement(t nodes.Topology) groups.Placement {
	layout := mm.NewLayout(t)
	return groups.Placement{
		Observe: func(event any) {
			if e, ok := event.(mm.Owns); ok {
				layout.Learn(e.Range, e.Epoch, e.Group)
			}
		},
		Serves: func(group string) (data []string) {
			for _, r := range layout.Ranges {
				if r.Group == group {
					data = append(data, "range "+r.Name)
				}
			}
			if slices.Contains(layout.Status, layout.Group(group)) {
				data = append(data, "transaction records")
			}
			return data
		},
	}
}
