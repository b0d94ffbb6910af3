package trace

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"faultlab/labs/internal/logs"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// A describer turns the bodies of one system into text.
type describer struct {
	system nodes.System
	codec  *wire.Codec // nil if the system's bodies are invalid
}

func newDescriber(system nodes.System) *describer {
	codec, _ := wire.New(append(slices.Clip(system.Bodies), wire.Error{})...) // without a codec, types have their Go names
	return &describer{system, codec}
}

// Describer returns a function that presents an action of a system as an event outside a trace. The event has no id and
// no cause.
func Describer(system nodes.System) func(nodes.Action) Event {
	d := newDescriber(system)
	lane := func(id nodes.ID) string {
		if client, _, isRequest := id.Request(); isRequest {
			return Lane(string(client))
		}
		return string(id)
	}
	return func(a nodes.Action) Event {
		e := Event{At: a.At, Kind: a.Kind, Node: lane(a.Node), Peer: lane(a.Peer), Op: NoOp, Name: a.Name, Detail: a.Detail}
		d.describe(&e, a.Body)
		return e
	}
}

// describe fills in the fields of e that come from its body.
func (d *describer) describe(e *Event, body any) {
	if body == nil {
		return
	}
	if traceback, ok := body.(*entry); ok {
		traceback.describe(e)
		return
	}
	if line, ok := body.(string); ok {
		if e.Text = cut(logs.Readable(line), MaxText); e.Text != line {
			e.Body = cut(line, MaxBody)
		}
		return
	}
	desc, ok := nodes.Description{}, false
	if d.system.Describe != nil {
		desc, ok = d.system.Describe(body)
	}
	if self, describes := body.(nodes.Describer); describes && !ok {
		desc = self.Describe()
	}
	shown := body
	if desc.Body != nil {
		shown = desc.Body
	}
	text := d.encode(shown)
	if desc.Type == "" || desc.Text == "" {
		summarize(&desc, text)
	}
	if desc.Type == "" && e.Kind == nodes.ActionSend {
		desc.Type = e.Name
	}
	if desc.Leader != "" {
		e.Kind, e.Node = Leader, string(desc.Leader)
	}
	e.Type, e.Group, e.Keys, e.Routine = cut(desc.Type, MaxText), desc.Group, desc.Keys, desc.Routine
	e.Text, e.Body = cut(desc.Text, MaxText), cut(string(text), MaxBody)
}

// encode returns a body as JSON, or as plain text if it is a string or has no JSON form.
func (d *describer) encode(body any) []byte {
	switch b := body.(type) {
	case string:
		return []byte(b)
	case json.RawMessage:
		return b
	case nodes.LogRecord:
		return fmt.Appendf(nil, `{"record":%d,"snapshot":%t,"bytes":%d}`, b.Number, b.Snapshot, len(b.Data))
	}
	if d.codec != nil {
		if text, err := d.codec.Encode(body); err == nil {
			return text
		}
	}
	if text, err := marshal(body); err == nil {
		return text
	}
	return fmt.Appendf(nil, "%T", body)
}

// marshal is like json.Marshal, but does not escape <, > and &.
func marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return bytes.TrimSpace(b.Bytes()), err
}

// summarize fills in the type and the text of a description from a JSON object, where they are missing.
func summarize(desc *nodes.Description, text []byte) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(text, &fields) != nil || fields == nil {
		return
	}
	if desc.Type == "" {
		_ = json.Unmarshal(fields["type"], &desc.Type) // a body need not have a type
	}
	if desc.Text == "" {
		delete(fields, "type")
		rest, _ := marshal(fields) // they were JSON
		desc.Text = strings.ReplaceAll(string(rest[1:len(rest)-1]), `"`, "")
	}
}

// cut returns valid UTF-8 of at most n bytes. An ellipsis marks a text that was longer.
func cut(s string, n int) string {
	if s = strings.ToValidUTF8(s, "\uFFFD"); len(s) <= n {
		return s
	}
	n -= len("…")
	for !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n] + "…"
}
