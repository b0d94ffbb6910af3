package graph

import (
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
	"faultlab/nodes/pack"
)

// description implements [replicated.Design.Describe].
func description(v any) (d nodes.Description) {
	switch v := v.(type) {
	case nodes.LogRecord:
		shard, saved := strings.CutPrefix(v.Log, logOf(""))
		if !saved {
			return d
		}
		if d = describe.Opaque(v, "checkpoint"); !v.Snapshot {
			var k Keep
			pack.Read(v.Data, k.pack)
			d.Text = describe.Fields(k)
		}
		d.Group = shard
	}
	d.Keys = describe.Keys(v, "job")
	return d
}
