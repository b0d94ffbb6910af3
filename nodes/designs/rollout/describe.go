package rollout

import (
	"encoding/json"
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
)

// description describes a value for a trace. It implements [replicated.Design.Describe].
func description(v any) (d nodes.Description) {
	switch v := v.(type) {
	case Follow:
		d.Text, d.Routine = fmt.Sprintf("asks for the rollout state if it is newer than entry %d", v.After), true
	case Report:
		d.Routine = len(v.Differ) == 0
	case Picture:
		d = describe.Text("as of entry %d, version %d is stable, pools %s",
			v.Entry, v.Proven.Number, describe.Fields(v.Pools))
		if v.Trial != nil {
			d.Text += ", rolling out " + describe.Fields(v.Trial)
		}
		d.Text += describe.If(v.Back, ", rolling back") + describe.If(v.Frozen, ", frozen")
	case nodes.LogRecord:
		if v.Log == "picture" {
			return describe.Record[Picture](v, "picture", json.Unmarshal, description)
		}
	}
	d.Keys = describe.Keys(v, "user")
	return d
}
