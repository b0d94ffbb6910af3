package payload

import (
	"fmt"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
)

// This file shows protocol buffers by their field numbers, as in {1:"key" 2:7 3:{1:2}}. It omits zero and empty fields.

const (
	maxFieldNumber = 2047 // the highest with a tag of two bytes
	maxDepth       = 8
)

type field struct {
	number   protowire.Number
	wireType protowire.Type
	value    uint64
	data     []byte
}

// nextField reads the field at the start of the data. It returns the number of bytes consumed, or 0 if there is no
// valid field.
func nextField(data []byte) (f field, taken int) {
	var n, size int
	f.number, f.wireType, n = protowire.ConsumeTag(data)
	if n <= 0 || f.number > maxFieldNumber {
		return f, 0
	}
	switch f.wireType {
	case protowire.VarintType:
		f.value, size = protowire.ConsumeVarint(data[n:])
	case protowire.Fixed64Type:
		f.value, size = protowire.ConsumeFixed64(data[n:])
	case protowire.Fixed32Type:
		value, length := protowire.ConsumeFixed32(data[n:])
		f.value, size = uint64(value), length
	case protowire.BytesType:
		f.data, size = protowire.ConsumeBytes(data[n:])
	}
	if size <= 0 {
		return f, 0
	}
	return f, n + size
}

// readFields reads fields for as long as their numbers do not decrease, which is the order in which encoders write them.
func readFields(data []byte, repeats bool) (fields []field, taken int) {
	for last := protowire.Number(0); ; {
		f, n := nextField(data[taken:])
		if n == 0 || f.number < last || f.number == last && !repeats {
			return fields, taken
		}
		fields, taken, last = append(fields, f), taken+n, f.number
	}
}

// wholeRecord parses data as exactly one protobuf message, and reports whether that succeeded.
func wholeRecord(data []byte) (part, bool) {
	fields, taken := readFields(data, true)
	if taken == 0 || taken < len(data) || isString(data) {
		return part{}, false
	}
	return record(fields), true
}

// bareRecord reads a protobuf message of unknown length whose first field is a string. It returns the number of bytes
// consumed, or 0 if there is no such message.
func bareRecord(data []byte) (part, int) {
	if data[0] != 1<<3|byte(protowire.BytesType) {
		return part{}, 0
	}
	fields, taken := readFields(data, false)
	if len(fields) < 2 || len(fields[0].data) == 0 || !isString(fields[0].data) {
		return part{}, 0
	}
	return record(fields), taken
}

// isString reports whether the bytes of a field are text. A line feed at the start is the tag of a nested field.
func isString(data []byte) bool { return isText(data) && (len(data) == 0 || data[0] != '\n') }

// A dump builds the text form of a protobuf message.
type dump struct {
	text, shape []byte
	strings     []string
}

func record(fields []field) part {
	var d dump
	if first := fields[0]; first.wireType == protowire.VarintType && first.value < 64 { // it often says what the record is
		d.shape = strconv.AppendUint(nil, first.value, 10)
	}
	d.fields(fields, 0)
	return part{text: string(d.text), record: true, strings: d.strings, shape: string(d.shape)}
}

func (d *dump) fields(fields []field, depth int) {
	d.text = append(d.text, '{')
	start := len(d.text)
	for _, f := range fields {
		before := len(d.text)
		if before > start {
			d.text = append(d.text, ' ')
		}
		if d.text = fmt.Appendf(d.text, "%d:", f.number); d.value(f, depth) {
			d.shape = fmt.Appendf(d.shape, " %d", f.number)
		} else {
			d.text = d.text[:before]
		}
	}
	d.text = append(d.text, '}')
}

// value appends the value of a field, and reports whether it is worth showing.
func (d *dump) value(f field, depth int) bool {
	switch {
	case f.value >= 1<<32: // ids and hashes
		d.text = fmt.Appendf(d.text, "%#x", f.value)
	case f.value > 0:
		d.text = strconv.AppendUint(d.text, f.value, 10)
	case len(f.data) == 0:
		return false
	case isString(f.data):
		s := clip(string(f.data), maxBody)
		d.text, d.shape, d.strings = strconv.AppendQuote(d.text, s), append(d.shape, s...), append(d.strings, s)
	default:
		nested, taken := readFields(f.data, true)
		if taken < len(f.data) || depth == maxDepth {
			d.opaque(f.data)
			break
		}
		start := len(d.text)
		d.fields(nested, depth+1)
		return len(d.text) > start+len("{}")
	}
	return true
}

// opaque describes bytes that are neither text nor a protobuf message. It appends the strings found in them, or their
// size if there are no strings.
func (d *dump) opaque(data []byte) {
	var parts []part
	for rest, n := data, 0; len(rest) > 0; rest = rest[max(n, 1):] {
		parts, n = appendRun(parts, rest)
	}
	words := []string{Size(len(data))}
	for _, p := range parts {
		words = append(words, p.text)
		if s, err := strconv.Unquote(p.text); err == nil {
			d.shape, d.strings = append(d.shape, s...), append(d.strings, s)
		}
	}
	d.text = fmt.Appendf(d.text, "<%s>", strings.Join(words, " "))
}
