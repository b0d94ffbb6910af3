package requestfuzz

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"unicode"
)

// groups holds lists by key, with the keys in the order of their first use.
type groups[K comparable, V any] struct {
	keys  []K
	lists map[K][]V
}

func (g *groups[K, V]) add(key K, value V) {
	if g.lists == nil {
		g.lists = map[K][]V{}
	}
	if g.lists[key] == nil {
		g.keys = append(g.keys, key)
	}
	g.lists[key] = append(g.lists[key], value)
}

// pick returns a random value of a random key, so that the values of a rare key are not crowded out.
func (g *groups[K, V]) pick(r *rand.Rand) V { return pick(r, g.lists[pick(r, g.keys)]) }

func pick[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }

// A field is a value inside a body. An element of a list or map has the name and the tag of that collection.
type field struct {
	reflect.Value
	name string
	tag  reflect.StructTag
}

// A fieldKey identifies the fields that probably have the same meaning in different messages.
type fieldKey struct {
	name string
	typ  reflect.Type
}

func (f field) key() fieldKey { return fieldKey{f.name, f.Type()} }

// walk visits f and the fields inside it, except the later elements of a long collection and single bytes.
func walk(f field, visit func(field)) {
	const elementsMax = 16
	if !f.IsValid() {
		return
	}
	visit(f)
	inner := func(v reflect.Value) { walk(field{v, f.name, f.tag}, visit) }
	switch f.Kind() {
	case reflect.Pointer, reflect.Interface:
		inner(f.Elem())
	case reflect.Struct:
		for i := range f.NumField() {
			if s := f.Type().Field(i); s.IsExported() && s.Tag.Get("json") != "-" {
				walk(field{f.Field(i), s.Name, s.Tag}, visit)
			}
		}
	case reflect.Slice, reflect.Array:
		for i := 0; i < min(f.Len(), elementsMax) && f.Type().Elem().Kind() != reflect.Uint8; i++ {
			inner(f.Index(i))
		}
	case reflect.Map:
		for _, key := range sortedKeys(f.Value)[:min(f.Len(), elementsMax)] {
			inner(key)
			inner(f.MapIndex(key))
		}
	}
}

func sortedKeys(m reflect.Value) []reflect.Value {
	keys := m.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	return keys
}

// A dictionary holds the values that appeared in messages.
type dictionary struct {
	fields groups[fieldKey, reflect.Value]
	names  groups[string, string] // distinct short strings, by their shape
	known  map[string]bool
}

// learn adds the values in a body that are not zero.
func (d *dictionary) learn(body any) {
	const nameMax = 60 // bytes
	if d.known == nil {
		d.known = map[string]bool{}
	}
	walk(field{Value: reflect.ValueOf(body)}, func(f field) {
		if f.IsZero() {
			return
		}
		d.fields.add(f.key(), f.Value)
		if f.Kind() != reflect.String {
			return
		}
		if s := f.String(); len(s) <= nameMax && !d.known[s] && !strings.Contains(s, " ") {
			d.known[s] = true
			d.names.add(shape(s), s)
		}
	})
}

func isSeparator(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }

// shape returns the separators of a name. Names with the same shape tend to name the same kind of thing.
func shape(name string) string {
	return strings.Map(func(r rune) rune {
		if isSeparator(r) {
			return r
		}
		return -1
	}, name)
}

// boundaries returns the offsets in a name that are at an end or next to a separator, in ascending order.
func boundaries(name string) []int {
	offsets := []int{0}
	for i, r := range name {
		if isSeparator(r) {
			offsets = append(offsets, i, min(i+len(string(r)), len(name)))
		}
	}
	return slices.Compact(append(offsets, len(name)))
}
