package controlplane

import (
	"encoding/json"

	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
)

// description implements [replicated.Design.Describe].
func description(v any) (d nodes.Description) {
	switch v := v.(type) {
	case Report:
		d.Routine = len(v.Stuck) == 0 && len(v.Alarms) == 0
	case Summary:
		d.Routine = true
	case nodes.LogRecord:
		if v.Log == "machine" {
			return describe.Record[record](v, "machine", json.Unmarshal, description)
		}
	}
	d.Keys = describe.Keys(v, "service", "volume")
	return d
}
