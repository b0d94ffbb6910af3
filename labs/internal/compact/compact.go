// Package compact makes a decoded history about as small as the recorded one. In a run, replies share their keys with requests,
// and the reads of a list share its elements. A decoder gives each of them a copy.
package compact

import (
	"reflect"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/nodes/pack"
)

const (
	tableMost = 1 << 16 // entries, after which a table starts again
	nameMost  = 64      // bytes; longer strings seldom repeat
)

// Codec returns a codec that decodes the same values as c. They share short strings, equal slices and the prefixes of integer
// lists, so the caller must not modify them. Values of another module's types share nothing, because that module's checkers
// may sort a reply in place.
func Codec(c history.Codec) history.Codec {
	return &codec{Codec: c, names: map[string]string{}, lists: map[int64][]int64{}, slices: map[uint64]any{}}
}

type codec struct {
	history.Codec
	names  map[string]string
	lists  map[int64][]int64 // by first element: the longest recent list
	slices map[uint64]any    // recent slices, by hash
}

// Decode implements history.Codec.
func (c *codec) Decode(data []byte) (any, error) {
	body, err := c.Codec.Decode(data)
	if err != nil || body == nil || !strings.HasPrefix(reflect.TypeOf(body).PkgPath(), "faultlab/") {
		return body, err
	}
	v := reflect.New(reflect.TypeOf(body)).Elem()
	v.Set(reflect.ValueOf(body))
	c.shrink(v)
	return v.Interface(), nil
}

// shrink replaces the strings and slices in v by equal ones that take less memory. It returns a rough hash of v.
func (c *codec) shrink(v reflect.Value) (hash uint64) {
	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		for i := range v.NumField() {
			hash = pack.Mix(hash ^ c.shrink(v.Field(i)))
		}
	case v.CanInt():
		return uint64(v.Int())
	case v.CanUint():
		return v.Uint()
	case kind != reflect.String && kind != reflect.Slice, v.Len() == 0, !v.CanSet():
	case kind == reflect.String && v.Len() <= nameMost:
		v.SetString(c.name(v.String()))
		return pack.Hash(v.String())
	case kind == reflect.Slice && v.Type().Elem().Kind() != reflect.Uint8:
		return c.slice(v)
	}
	return hash
}

// slice is shrink for a slice that is not empty.
func (c *codec) slice(v reflect.Value) (hash uint64) {
	if list, is := v.Addr().Interface().(*[]int64); is {
		*list = c.list(*list)
		return pack.Mix(uint64((*list)[0])) + uint64(len(*list))
	}
	for i := range v.Len() {
		hash = pack.Mix(hash ^ c.shrink(v.Index(i)))
	}
	known := c.slices[hash]
	if known == nil || !reflect.DeepEqual(known, v.Interface()) {
		exact := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		reflect.Copy(exact, v)
		known = exact.Interface()
		remember(c.slices, hash, known)
	}
	v.Set(reflect.ValueOf(known))
	return hash
}

// remember adds an entry to a table of bounded size.
func remember[K comparable, V any](table map[K]V, key K, value V) {
	if len(table) == tableMost {
		clear(table)
	}
	table[key] = value
}

func (c *codec) name(s string) string {
	if known, ok := c.names[s]; ok {
		return known
	}
	remember(c.names, s, s)
	return s
}

// list returns a list that equals the given one, which is not empty.
func (c *codec) list(list []int64) []int64 {
	known := c.lists[list[0]]
	n := min(len(known), len(list))
	if n == 0 || !slices.Equal(known[:n], list[:n]) {
		known, n = nil, 0
	}
	if n < len(list) {
		known = append(known, list[n:]...)
		remember(c.lists, list[0], known)
	}
	return slices.Clip(known[:len(list)])
}
