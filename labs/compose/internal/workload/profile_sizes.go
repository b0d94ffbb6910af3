package workload

import (
	"encoding/json"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// This file varies the sizes of values. Only the client sees the padding: histories and checkers have plain integers.

// A stored is an argument that the system stores as a value, or compares with one.
type stored int64

// RequestIn is like Workload.Request, but pads some values as the knobs of a run's topology demand.
func (w Workload) RequestIn(t nodes.Topology, body any) (function string, args json.RawMessage) {
	longest := int(t.Knobs[valueBytesKnob])
	if longest == 0 || body == (localState{}) {
		return w.Request(body)
	}
	d := w.definition
	function, plain := d.call(body)
	return function, d.arguments(function, padded(plain, longest, d.varies.grows).([]any))
}

// padded returns an argument with some of its values replaced by their digits with leading zeros. A server that
// compresses its data stores little of that padding.
func padded(arg any, longest int, grows bool) any {
	switch arg := arg.(type) {
	case []any:
		all := make([]any, len(arg))
		for i := range arg {
			all[i] = padded(arg[i], longest, grows)
		}
		return all
	case []step:
		all := make([]any, len(arg))
		for i, s := range arg {
			all[i] = s
			if s.action != stepRead {
				all[i] = []any{s.action, s.key, padded(stored(*s.value), longest, grows)}
			}
		}
		return all
	case stored:
		digits := decimal(int64(arg))
		if zeros := paddedLength(int64(arg), longest, grows) - len(digits); zeros > 0 {
			return strings.Repeat("0", zeros) + digits
		}
	}
	return arg
}

// paddedLength returns the length of a value in bytes, or 0 if the value is not padded. It depends only on its
// arguments, so a cas finds the text that was written. One in 8 values is padded. If one reply may have all values,
// padding becomes rarer, so that their total size grows only logarithmically.
func paddedLength(value int64, longest int, grows bool) int {
	r := rand.New(rand.NewPCG(uint64(value), uint64(longest)))
	oneIn := int64(8)
	if grows {
		oneIn = max(oneIn, value/8)
	}
	switch {
	case r.Int64N(oneIn) > 0:
		return 0
	case r.IntN(4) == 0:
		return longest
	}
	return 1 + r.IntN(longest>>r.IntN(bits.Len(uint(longest))))
}

// ScreenPadding takes the value that a function returned, and the reply for it. It returns the same reply, unless a
// stored value has leading zeros and not the length with which it was written. It then returns a reply that violates
// the workload's first guarantee. A value without leading zeros is accepted, because a client may have converted it.
func (w Workload) ScreenPadding(t nodes.Topology, function string, value json.RawMessage, reply any) any {
	longest := int(t.Knobs[valueBytesKnob])
	if longest == 0 {
		return reply
	}
	var texts []string
	switch reply.(type) {
	case found, elements:
		texts = wordsIn(decode(value))
	case committed, delivered: // the value is the last of the three parts of a step or an event
		rows, _ := decode(value).([]any)
		for _, row := range rows {
			if parts, _ := row.([]any); len(parts) == 3 {
				texts = append(texts, wordsIn(parts[2])...)
			}
		}
	}
	for _, text := range texts {
		n, isInteger := integer(text)
		if !isInteger || text[0] != '0' || text == "0" || strings.Contains(text, ".") {
			continue
		}
		if want := max(paddedLength(n, longest, w.definition.varies.grows), len(decimal(n))); len(text) != want {
			return wire.Error{Code: paddingCode,
				Text: fmt.Sprintf("%s returned the value %d with %d bytes instead of %d", function, n, len(text), want)}
		}
	}
	return reply
}

// wordsIn returns the words of all strings in a decoded value.
func wordsIn(v any) (words []string) {
	switch v := v.(type) {
	case string:
		return strings.FieldsFunc(v, separates)
	case []any:
		for _, item := range v {
			words = append(words, wordsIn(item)...)
		}
	}
	return words
}
