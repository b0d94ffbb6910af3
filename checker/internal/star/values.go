package star

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"faultlab/checker/history"
)

const (
	maxDepth = 32      // of a state or an operation
	maxSize  = 1 << 20 // bytes of an encoded state
)

var (
	errTooDeep  = fmt.Errorf("it contains itself, or is nested deeper than %d levels", maxDepth)
	errTooLarge = fmt.Errorf("it is larger than the limit of %d MiB", maxSize>>20)
)

// encode returns a value as a string that == can compare. It sorts dicts and sets, so that equal values are equal
// strings.
func encode(v starlark.Value) (string, error) {
	data, err := appendValue(nil, v, maxDepth)
	return string(data), err
}

func appendValue(dst []byte, v starlark.Value, depth int) (_ []byte, err error) {
	if depth == 0 {
		return nil, errTooDeep
	}
	if len(dst) > maxSize {
		return nil, errTooLarge
	}
	text := func(tag byte, s string) []byte {
		return append(binary.AppendUvarint(append(dst, tag), uint64(len(s))), s...)
	}
	var tag byte
	var items []starlark.Value
	switch v := v.(type) {
	case starlark.NoneType:
		return append(dst, 'N'), nil
	case starlark.Bool:
		if v {
			return append(dst, 'T'), nil
		}
		return append(dst, 'F'), nil
	case starlark.Int:
		if n, ok := v.Int64(); ok {
			return binary.AppendUvarint(append(dst, 'i'), uint64(n)), nil
		}
		return text('I', v.String()), nil
	case starlark.Float:
		return binary.AppendUvarint(append(dst, 'f'), math.Float64bits(float64(v))), nil
	case starlark.String:
		return text('s', string(v)), nil
	case marker:
		return text('m', string(v)), nil
	case noValue:
		return nil, v
	case *starlark.List:
		tag, items = '[', slices.Collect(v.Elements())
	case starlark.Tuple:
		tag, items = '(', v
	case *starlark.Set:
		tag, items = '<', slices.SortedFunc(v.Elements(), compare)
	case *starlark.Dict:
		tag = '{'
		pairs := v.Items()
		slices.SortFunc(pairs, func(a, b starlark.Tuple) int { return compare(a[0], b[0]) })
		items = slices.Concat(pairs...)
	default:
		return nil, fmt.Errorf("it contains a value of type %s", v.Type())
	}
	dst = binary.AppendUvarint(append(dst, tag), uint64(len(items)))
	for _, item := range items {
		if dst, err = appendValue(dst, item, depth-1); err != nil {
			return nil, err
		}
	}
	return dst, nil
}

// compare orders the keys of a dict or a set: by type, and then by value.
func compare(a, b starlark.Value) int {
	if c := strings.Compare(a.Type(), b.Type()); c != 0 {
		return c
	}
	less, err := starlark.Compare(syntax.LT, a, b)
	switch {
	case err != nil:
		return strings.Compare(a.String(), b.String())
	case less:
		return -1
	}
	return 1
}

// decode is the inverse of encode. The value is new, so the model may change it.
func decode(text string) starlark.Value { return readValue(bytes.NewBufferString(text)) }

func readValue(b *bytes.Buffer) starlark.Value {
	tag, _ := b.ReadByte()
	switch tag {
	case 'N':
		return starlark.None
	case 'T', 'F':
		return starlark.Bool(tag == 'T')
	}
	n, _ := binary.ReadUvarint(b)
	switch tag {
	case 'i':
		return starlark.MakeInt64(int64(n))
	case 'I':
		large, _ := new(big.Int).SetString(string(b.Next(int(n))), 10)
		return starlark.MakeBigInt(large)
	case 'f':
		return starlark.Float(math.Float64frombits(n))
	case 's':
		return starlark.String(b.Next(int(n)))
	case 'm':
		return marker(b.Next(int(n)))
	}
	items := make([]starlark.Value, n)
	for i := range items {
		items[i] = readValue(b)
	}
	// Insertion cannot fail, because these keys came from a dict or a set and so are hashable.
	switch tag {
	case '[':
		return starlark.NewList(items)
	case '<':
		set := starlark.NewSet(len(items))
		for _, item := range items {
			_ = set.Insert(item)
		}
		return set
	case '{':
		dict := starlark.NewDict(len(items) / 2)
		for pair := range slices.Chunk(items, 2) {
			_ = dict.SetKey(pair[0], pair[1])
		}
		return dict
	}
	return starlark.Tuple(items)
}

// fromHistory converts a history.Value to a Starlark value. Lists in the keys of a map become tuples; isKey says that v
// is such a key.
func fromHistory(v history.Value, isKey bool) starlark.Value {
	switch v.Kind {
	case history.Nil:
		return starlark.None
	case history.Bool:
		b, _ := v.Bool()
		return starlark.Bool(b)
	case history.Int:
		n, _ := v.Int()
		return starlark.MakeInt64(n)
	case history.Float:
		if large, ok := new(big.Int).SetString(v.String(), 10); ok {
			return starlark.MakeBigInt(large)
		}
		f, _ := v.Float()
		return starlark.Float(f)
	case history.Text:
		return starlark.String(v.Text())
	}
	if v.Kind == history.Map && !isKey {
		dict := starlark.NewDict(len(v.List()) / 2)
		for pair := range slices.Chunk(v.List(), 2) {
			_ = dict.SetKey(fromHistory(pair[0], true), fromHistory(pair[1], false)) // every key is hashable
		}
		return dict
	}
	var items starlark.Tuple
	for _, item := range v.List() {
		items = append(items, fromHistory(item, isKey))
	}
	if isKey {
		return items
	}
	return starlark.NewList(items)
}

// toHistory converts a Starlark value to a history.Value. The value must be representable in JSON.
func toHistory(v starlark.Value, depth int) (history.Value, error) {
	if depth == 0 {
		return history.Value{}, errTooDeep
	}
	var items []starlark.Value
	collect := history.Vector
	switch v := v.(type) {
	case starlark.NoneType:
		return history.Value{}, nil
	case starlark.String:
		return history.Word(strings.ToValidUTF8(string(v), "\ufffd")), nil
	case starlark.Float:
		if math.IsNaN(float64(v)) || math.IsInf(float64(v), 0) {
			return history.Value{}, errors.New("it contains a number that is not finite")
		}
		return history.Parse(v.String())
	case starlark.Bool, starlark.Int:
		return history.Parse(strings.ToLower(v.String()))
	case *starlark.List:
		items = slices.Collect(v.Elements())
	case starlark.Tuple:
		items = v
	case *starlark.Dict:
		items, collect = slices.Concat(v.Items()...), history.Members
		for _, key := range v.Keys() {
			if key.Type() != "string" && key.Type() != "int" {
				return history.Value{}, fmt.Errorf("it contains a dict with a key of type %s", key.Type())
			}
		}
	default:
		return history.Value{}, fmt.Errorf("it contains a value of type %s, which JSON does not have", v.Type())
	}
	values := make([]history.Value, len(items))
	for i, item := range items {
		var err error
		if values[i], err = toHistory(item, depth-1); err != nil {
			return history.Value{}, err
		}
	}
	return collect(values...), nil
}
