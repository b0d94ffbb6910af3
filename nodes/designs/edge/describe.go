package edge

import (
	"encoding/json"
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
)

// description implements [replicated.Design.Describe].
func description(v any) (d nodes.Description) {
	switch v := v.(type) {
	case Follow, Load:
		d.Routine = true
	case World:
		d.Keys = slices.Sorted(maps.Keys(v.Values))
		d.Routine = len(v.Values)+len(v.Releases)+len(v.Places)+len(v.Drained) == 0
		return d
	case nodes.LogRecord:
		if v.Log == "copy" {
			return describe.Record[World](v, "copy", json.Unmarshal, description)
		}
	}
	d.Keys = describe.Keys(v, "key", "object")
	return d
}
