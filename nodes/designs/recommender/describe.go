package recommender

import (
	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
)

// description implements [replicated.Design.Describe].
func description(v any) (d nodes.Description) {
	switch v := v.(type) {
	case Follow:
		d.Routine = true
	case News:
		d.Routine = v.Current == "" && len(v.Models)+len(v.Running) == 0 && v.Version == 0
	}
	d.Keys = describe.Keys(v, "user", "experiment")
	return d
}
