package cdn

import (
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"faultlab/internal/plural"
	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
)

// description implements [replicated.Design.Describe].
func description(v any) (d nodes.Description) {
	switch v := v.(type) {
	case Follow:
		d.Text, d.Routine = fmt.Sprintf("cache %s asks for a lease, and for changes after position %d", v.Cache, v.Since), true
	case Changes:
		if d.Routine = len(v.Objects) == 0; d.Routine {
			d.Text = fmt.Sprintf("no changes up to position %d", v.Position)
		}
	case Object:
		v.Body = sizeText(v.Body)
		d.Text = describe.Fields(v)
	case Part:
		v.Body = sizeText(v.Body)
		d.Text, d.Body = describe.Fields(v), v
	case Given:
		if d.Text = "the regional cache does not have the chunk"; v.Part != nil {
			d = description(*v.Part)
		}
	case nodes.LogRecord:
		if v.Log == "parts" {
			return describe.Record[Part](v, "part", cbor.Unmarshal, description)
		}
	}
	d.Keys = describe.Keys(v, "name")
	return d
}

// sizeText returns the text that replaces a body in a trace. It gives only the size, because the content is filler.
func sizeText(body string) string {
	return describe.If(body != "", "of "+plural.Count(len(body), "byte"))
}
