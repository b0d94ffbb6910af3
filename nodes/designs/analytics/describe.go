package analytics

import (
	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
)

// description implements [replicated.Design.Describe].
func description(v any) (d nodes.Description) {
	switch v := v.(type) {
	case Pull:
		d = describe.Text("requests the stored answers from position %d", v.From)
		d.Routine = true
	case Pulled:
		d.Routine = len(v.Answers) == 0
	case nodes.LogRecord:
		if v.Log == "warehouse" {
			return describe.Record[Kept](v, "answer", cbor.Unmarshal, description)
		}
		if v.Log == "keys" {
			return describe.Opaque(v, "private_key")
		}
	}
	d.Keys = describe.Keys(v, "metric", "consumer")
	return d
}
