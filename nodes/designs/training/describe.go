package training

import (
	"strings"

	"github.com/fxamacker/cbor/v2"

	"faultlab/internal/plural"
	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
)

// description implements [replicated.Design.Describe].
func description(v any) (d nodes.Description) {
	switch v := v.(type) {
	case Ping, Assign, indirectAssign, Wholes:
		d.Routine = true
	case Beat:
		d.Routine = len(v.Deaf) == 0
	case nodes.LogRecord:
		if v.Log == "chunks" {
			return describe.Record[record](v, "checkpoint", cbor.Unmarshal, description)
		}
		if strings.HasPrefix(v.Log, "moments ") {
			return nodes.Description{Type: "moments", Text: "optimizer state of " + plural.Count(len(v.Data), "byte")}
		}
	}
	d.Keys = describe.Keys(v, "job")
	return d
}
