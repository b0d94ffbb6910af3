package workload

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode"
)

// Database drivers return the same value in many forms. The functions in this file accept every form that is not
// ambiguous.

// decode returns a JSON value with its numbers as json.Number. Invalid JSON is returned as a string.
func decode(raw json.RawMessage) any {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return string(raw)
	}
	return v
}

// scalar unwraps a row with one column, and a result with one such row. It returns nil for an empty list or string.
func scalar(v any) any {
	switch v := v.(type) {
	case []any:
		if len(v) == 0 {
			return nil
		}
		if len(v) == 1 {
			return scalar(v[0])
		}
	case string:
		if strings.TrimSpace(v) == "" {
			return nil
		}
	}
	return v
}

// integer accepts 5, 5.0, "5", "5.00" and [5].
func integer(v any) (int64, bool) {
	var text string
	switch v := scalar(v).(type) {
	case json.Number:
		text = v.String()
	case string:
		text = strings.TrimSpace(v)
	}
	if whole, fraction, _ := strings.Cut(text, "."); strings.Trim(fraction, "0") == "" {
		if n, err := strconv.ParseInt(whole, 10, 64); err == nil {
			return n, true
		}
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil || f != math.Trunc(f) || math.Abs(f) > 1<<53 {
		return 0, false
	}
	return int64(f), true
}

// optionalInteger is like integer, but returns nil for a missing value.
func optionalInteger(v any) (*int64, bool) {
	if scalar(v) == nil {
		return nil, true
	}
	n, ok := integer(v)
	return &n, ok
}

// storedValue returns the value of a register or a queue, or nil if there is none. No workload writes 0, and many
// clients return 0 for a missing value.
func storedValue(v any) (*int64, bool) {
	n, ok := optionalInteger(v)
	if n != nil && *n == 0 {
		return nil, ok
	}
	return n, ok
}

// truth accepts true and false, as booleans or strings, and the row counts 1 and 0.
func truth(v any) (yes, ok bool) {
	switch v := scalar(v).(type) {
	case bool:
		return v, true
	case string:
		if yes, err := strconv.ParseBool(strings.TrimSpace(v)); err == nil {
			return yes, true
		}
	}
	n, ok := integer(v)
	return n == 1, ok && (n == 0 || n == 1)
}

// acknowledge returns the reply to an unconditional write. It returns an error if the client returned false, which
// would mean that the write did not succeed.
func acknowledge(raw json.RawMessage) (any, error) {
	if decode(raw) == any(false) {
		return nil, errors.New("a write that returns counts as acknowledged; raise an error if it did not succeed")
	}
	return acknowledged{}, nil
}

// verdictOf returns the reply to a conditional write.
func verdictOf(yes bool) any {
	if yes {
		return acknowledged{}
	}
	return refused{}
}

// integers accepts null, a list of integers, and text such as "1,2", "1 2", "[1,2]" or "{1,2}". It never returns a nil
// list. It rejects a bare number, which may be a count.
func integers(v any) ([]int64, error) {
	var items []any
	switch v := v.(type) {
	case nil:
	case []any:
		items = v
	case string:
		for _, word := range strings.FieldsFunc(v, separates) {
			items = append(items, word)
		}
	default:
		return nil, errors.New("it must be a list of integers")
	}
	list := make([]int64, len(items))
	for i, item := range items {
		var ok bool
		if list[i], ok = integer(item); !ok {
			return nil, fmt.Errorf("it must be a list of integers, and %s is not an integer", abbreviate(encode(item)))
		}
	}
	return list, nil
}

// separates reports whether a character separates the items of a list that is given as text.
func separates(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`,[]{}"`, r) }

// abbreviate shortens a client's value for a message.
func abbreviate(text string) string {
	const limit = 80
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "..."
}
