package multicloud

import (
	"encoding/json"

	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
)

// description implements [replicated.Design.Describe].
func description(v any) (d nodes.Description) {
	switch v := v.(type) {
	case Work, Entered, Second, AggregatedList, Items, DescribeInstances, Instances, ListResources, Resources:
		d.Routine = true
	case Learn:
		d.Routine = len(v.Named)+len(v.Ready)+len(v.Dead)+len(v.Gone) == 0
	case nodes.LogRecord:
		if v.Log == "cloud" {
			return describe.Record[record](v, "cloud", json.Unmarshal, description)
		}
	}
	d.Keys = describe.Keys(v, "resource", "key", "tag", "target")
	return d
}
