package lakehouse

import (
	"github.com/fxamacker/cbor/v2"

	"faultlab/internal/plural"
	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
)

// description describes a value for a trace. It implements [replicated.Design.Describe].
func description(v any) (d nodes.Description) {
	switch v := v.(type) {
	case record:
		d = describe.Text("object %s of commit %s, %s", v.Name, v.Commit, plural.Count(len(v.Data), "byte"))
		if len(v.Data) == 0 {
			d.Text = "deletes object " + v.Name
		}
		d.Body = map[string]any{"name": v.Name, "commit": v.Commit, "bytes": len(v.Data)}
	case nodes.LogRecord:
		if v.Log == "objects" {
			return describe.Record[record](v, "object", cbor.Unmarshal, description)
		}
	}
	d.Keys = describe.Keys(v, "table", "name")
	return d
}
