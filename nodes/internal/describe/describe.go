// Package describe has the formatting helpers that all designs use for traces (see [nodes.Description]). They format a
// value as one short line, abridge lists, and add a type to JSON. Only traced runs use the package.
package describe

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"faultlab/internal/plural"
	"faultlab/nodes"
)

// Complete fills in the type, the text and the keys of d from v, where they are missing.
func Complete(d nodes.Description, v any) nodes.Description {
	if d.Type == "" {
		d.Type = Type(v)
	}
	if d.Keys == nil {
		d.Keys = Keys(v, "key", "keys")
	}
	if d.Text == "" {
		d.Text = Fields(v)
	}
	if d.Text == "" {
		d.Text = strings.ReplaceAll(d.Type, "_", " ")
	}
	return d
}

// Text returns a description that has a formatted text and nothing else.
func Text(format string, args ...any) nodes.Description {
	return nodes.Description{Text: fmt.Sprintf(format, args...)}
}

// Line returns the text of d for use within another text. The line starts with the type.
func Line(d nodes.Description) string {
	name := strings.ReplaceAll(d.Type, "_", " ")
	if rest, ok := strings.CutPrefix(d.Text, name); ok && (rest == "" || rest[0] == ' ' || rest[0] == ':') {
		return d.Text
	}
	return d.Type + " " + d.Text
}

// JSON returns v as JSON. An object gets "type" as its first field, as in a message.
func JSON(typ string, v any) json.RawMessage {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if e.Encode(v) != nil {
		b.Reset()
		b.WriteString("{}")
	}
	text := bytes.TrimSpace(b.Bytes())
	if text[0] != '{' || bytes.HasPrefix(text, []byte(`{"type":`)) {
		return text
	}
	out := strconv.AppendQuote(append(make([]byte, 0, len(text)+len(typ)+10), `{"type":`...), typ)
	if text[1] != '}' {
		out = append(out, ',')
	}
	return append(out, text[1:]...)
}

// Body returns the JSON that a trace shows for v. d is the description of v.
func Body(d nodes.Description, v any) json.RawMessage {
	if d.Body != nil {
		v = d.Body
	}
	return JSON(d.Type, v)
}

// Record describes a record of a design's own log. The record is decoded into a T with unmarshal, and the last
// parameter describes that T. For a snapshot, only the size is shown.
func Record[T any](r nodes.LogRecord, typ string, unmarshal func([]byte, any) error,
	of func(any) nodes.Description) nodes.Description {
	var v T
	if r.Snapshot || unmarshal(r.Data, &v) != nil {
		return Opaque(r, typ)
	}
	d := of(v)
	if d.Type, d.Routine = typ, false; d.Body == nil {
		d.Body = v
	}
	return Complete(d, v)
}

// Opaque describes a record or a snapshot by its size.
func Opaque(r nodes.LogRecord, typ string) nodes.Description {
	size := plural.Count(len(r.Data), nodes.SizeUnit)
	if r.Snapshot {
		return nodes.Description{Type: typ + ".snapshot", Text: "replaces the log with " + size}
	}
	return nodes.Description{Type: typ, Text: size}
}

// Try calls decode and reports whether it returned without a panic. Log decoders panic on invalid input.
func Try(decode func()) (ok bool) {
	defer func() { ok = recover() == nil }()
	decode()
	return true
}

// A list with more than listHead+listTail+1 items is abridged to its first and its last items.
const listHead, listTail = 2, 3

// Join returns the text of each item, separated by sep. It abridges a long list in the middle.
func Join[T any](items []T, sep string, text func(T) string) string {
	var parts []string
	abridge(len(items), func(i int) { parts = append(parts, text(items[i])) }, func(gap string) { parts = append(parts, gap) })
	return strings.Join(parts, sep)
}

// Clauses is like [Join] with commas, but abridges only a list that would not fit into the text of an event. A reader of
// the text can then choose the clauses that it needs.
func Clauses[T any](items []T, text func(T) string) string {
	const maxBytes = 340
	var parts []string
	size := 0
	for _, item := range items {
		parts = append(parts, text(item))
		size += len(parts[len(parts)-1]) + len(", ")
		if size > maxBytes {
			return Join(items, ", ", text)
		}
	}
	return strings.Join(parts, ", ")
}

// List returns the items in brackets, abridged as by [Join].
func List[T any](items []T) string {
	return "[" + Join(items, " ", func(item T) string { return fmt.Sprint(item) }) + "]"
}

func abridge(n int, item func(i int), gap func(text string)) {
	for i := 0; i < n; i++ {
		if omitted := n - listHead - listTail; i == listHead && omitted > 1 {
			gap("…" + strconv.Itoa(omitted) + " more…")
			i += omitted
		}
		item(i)
	}
}

// If returns text if the condition holds, and "" otherwise.
func If(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

// AddKeys appends each further argument to keys, unless keys already contains it.
func AddKeys(keys []string, more ...string) []string {
	for _, k := range more {
		if k != "" && len(keys) < maxKeys && !slices.Contains(keys, k) {
			keys = append(keys, k)
		}
	}
	return keys
}

// maxKeys bounds the keys of one description, because a bulk transfer can name every key of a run.
const maxKeys = 256
