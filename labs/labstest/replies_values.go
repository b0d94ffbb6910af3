package labstest

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// This file finds the fields of a reply, and makes copies of a reply in which one field has a wrong value.

// elements is the step of a path that leads from a list or map to its elements. Any other step is a field's JSON name.
const elements = "[]"

// A member is a field of a struct that JSON encodes.
type member struct {
	name  string
	index []int
	enum  []string // the allowed values of a string, from the tag enum
}

// A shapes caches the members of struct types.
type shapes map[reflect.Type][]member

func (all shapes) members(t reflect.Type) []member {
	list, known := all[t]
	if known {
		return list
	}
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		inlined := f.Anonymous && name == "" && f.Type.Kind() == reflect.Struct
		if f.IsExported() && name != "-" && !inlined {
			enum := strings.FieldsFunc(f.Tag.Get("enum"), func(r rune) bool { return r == ',' || r == ' ' })
			list = append(list, member{name: cmp.Or(name, f.Name), index: f.Index, enum: enum})
		}
	}
	all[t] = list
	return list
}

// has reports whether a path exists in values of type t.
func (all shapes) has(t reflect.Type, path []string) bool {
	if len(path) == 0 || t.Kind() == reflect.Interface {
		return true
	}
	switch t.Kind() {
	case reflect.Pointer:
		return all.has(t.Elem(), path)
	case reflect.Slice, reflect.Array, reflect.Map:
		return path[0] == elements && all.has(t.Elem(), path[1:])
	case reflect.Struct:
		return slices.ContainsFunc(all.members(t), func(m member) bool {
			return m.name == path[0] && all.has(t.FieldByIndex(m.index).Type, path[1:])
		})
	}
	return false
}

// A field records which operations of a run have a value at one path of their replies.
type field struct {
	inner   map[string]*field // by step
	kind    reflect.Kind
	enum    []string
	set     []int    // the operations with a value other than zero
	omitted []int    // the operations with the zero value
	texts   []string // some distinct values of a string
}

const keptTexts = 8

func (f *field) step(name string) *field {
	if f.inner == nil {
		f.inner = map[string]*field{}
	}
	if f.inner[name] == nil {
		f.inner[name] = &field{}
	}
	return f.inner[name]
}

// record adds the value v, which is part of the reply to operation op, to f and to its inner fields.
func (all shapes) record(f *field, v reflect.Value, op int) {
	for (v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface) && !v.IsNil() {
		v = v.Elem()
	}
	if f.kind == reflect.Invalid || !isEmpty(v) { // a nil pointer does not show the kind of its value
		f.kind = v.Kind()
	}
	if isEmpty(v) {
		f.omitted = appendNew(f.omitted, op)
		return
	}
	f.set = appendNew(f.set, op)
	switch {
	case v.Kind() == reflect.String:
		if len(f.texts) < keptTexts && !slices.Contains(f.texts, v.String()) {
			f.texts = append(f.texts, v.String())
		}
	case v.Kind() == reflect.Struct:
		all.recordMembers(f, v, op)
	case v.Kind() == reflect.Map:
		for _, key := range sortedKeys(v) {
			all.record(f.step(elements), v.MapIndex(key), op)
		}
	case isList(v):
		inner := f.step(elements)
		for i := range v.Len() {
			all.record(inner, v.Index(i), op)
		}
	}
}

func (all shapes) recordMembers(f *field, v reflect.Value, op int) {
	for _, m := range all.members(v.Type()) {
		inner := f.step(m.name)
		inner.enum = m.enum
		all.record(inner, v.FieldByIndex(m.index), op)
	}
}

func appendNew(list []int, n int) []int {
	if len(list) > 0 && list[len(list)-1] == n {
		return list
	}
	return append(list, n)
}

func isEmpty(v reflect.Value) bool {
	return v.IsZero() || (v.Kind() == reflect.Slice || v.Kind() == reflect.Map) && v.Len() == 0
}

func isSequence(v reflect.Value) bool { return v.Kind() == reflect.Slice || v.Kind() == reflect.Array }

// isList reports whether v is a sequence of anything but bytes.
func isList(v reflect.Value) bool { return isSequence(v) && v.Type().Elem().Kind() != reflect.Uint8 }

func sortedKeys(m reflect.Value) []reflect.Value {
	keys := m.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	return keys
}

// A change returns the replacement of a value, or the invalid Value to keep it.
type change func(reflect.Value) reflect.Value

// rewrite returns a copy of v in which one value at the path is replaced, or the invalid Value if none is. In a list it
// prefers the last element. The copy shares all unchanged parts with v.
func (all shapes) rewrite(v reflect.Value, path []string, replace change) (none reflect.Value) {
	switch indirect := v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface; {
	case indirect && !v.IsNil():
		inner := all.rewrite(v.Elem(), path, replace)
		if inner.IsValid() && v.Kind() == reflect.Pointer {
			return shallowCopy(inner).Addr()
		}
		return inner
	case len(path) == 0:
		return replace(v)
	case v.Kind() == reflect.Struct:
		for _, m := range all.members(v.Type()) {
			if m.name != path[0] {
				continue
			}
			if inner := all.rewrite(v.FieldByIndex(m.index), path[1:], replace); inner.IsValid() {
				v = shallowCopy(v)
				v.FieldByIndex(m.index).Set(inner)
				return v
			}
		}
	case v.Kind() == reflect.Map:
		for _, key := range slices.Backward(sortedKeys(v)) {
			if inner := all.rewrite(v.MapIndex(key), path[1:], replace); inner.IsValid() {
				v = shallowCopy(v)
				v.SetMapIndex(key, inner)
				return v
			}
		}
	case isList(v):
		for i := v.Len() - 1; i >= 0; i-- {
			if inner := all.rewrite(v.Index(i), path[1:], replace); inner.IsValid() {
				v = shallowCopy(v)
				v.Index(i).Set(inner)
				return v
			}
		}
	}
	return none
}

// shallowCopy returns an addressable copy of v. The copy of a slice or map has its own elements.
func shallowCopy(v reflect.Value) reflect.Value {
	c := reflect.New(v.Type()).Elem()
	switch v.Kind() {
	case reflect.Slice:
		c.Set(reflect.AppendSlice(c, v))
	case reflect.Map:
		c.Set(reflect.MakeMap(v.Type()))
		for key, value := range v.Seq2() {
			c.SetMapIndex(key, value)
		}
	default:
		c.Set(v)
	}
	return c
}

// wrong returns a wrong value in place of v, which is not empty. With more, a number rises and a list loses its first
// element. Otherwise a number falls and a list loses its last element. A string becomes another value of the field if
// there is one, because a mere check of the format would reject an invented string.
func (f *field) wrong(v reflect.Value, more bool) reflect.Value {
	c := shallowCopy(v)
	switch {
	case v.Kind() == reflect.Bool:
		c.SetBool(false)
	case v.CanInt():
		c.SetInt(wrongNumber(v.Int(), more))
	case v.CanUint():
		c.SetUint(wrongNumber(v.Uint(), more))
	case v.CanFloat():
		c.SetFloat(wrongNumber(v.Float(), more))
	case v.Kind() == reflect.String:
		c.SetString(f.otherText(v.String(), more))
	case v.Kind() == reflect.Map:
		keys := sortedKeys(v)
		c.SetMapIndex(keys[len(keys)-1], reflect.Value{})
	case !isSequence(v):
		return reflect.Value{}
	case !isList(v):
		last := c.Index(v.Len() - 1)
		last.SetUint(last.Uint() ^ 1)
	case v.Kind() == reflect.Array:
		c.SetZero()
	case more:
		return c.Slice(1, v.Len())
	default:
		c.SetLen(v.Len() - 1)
	}
	return c
}

func wrongNumber[N int64 | uint64 | float64](n N, more bool) N {
	if more {
		return 2*n + 5
	}
	return n / 2
}

func (f *field) otherText(text string, next bool) string {
	others := slices.DeleteFunc(slices.Concat(f.texts, f.enum), func(other string) bool { return other == text })
	switch {
	case len(others) == 0:
		return text + "1"
	case next:
		return others[0]
	}
	return others[len(others)-1]
}

// invented returns a value of type t that is not empty, if t has one. Its lists and maps are nested at most depth deep.
func (all shapes) invented(t reflect.Type, enum []string, depth int) reflect.Value {
	v := reflect.New(t).Elem()
	switch {
	case t.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt(), v.CanUint(), v.CanFloat(), t.Kind() == reflect.Interface && t.NumMethod() == 0:
		v.Set(reflect.ValueOf(7).Convert(t))
	case t.Kind() == reflect.String:
		v.SetString(slices.Concat(enum, []string{"x"})[0])
	case t.Kind() == reflect.Struct:
		for _, m := range all.members(t) {
			inner := v.FieldByIndex(m.index)
			inner.Set(all.invented(inner.Type(), m.enum, depth))
		}
	case depth == 0:
	case t.Kind() == reflect.Pointer:
		v.Set(all.invented(t.Elem(), enum, depth-1).Addr())
	case t.Kind() == reflect.Slice:
		v.Set(reflect.Append(v, all.invented(t.Elem(), enum, depth-1)))
	case t.Kind() == reflect.Array && t.Len() > 0:
		v.Index(0).Set(all.invented(t.Elem(), enum, depth-1))
	case t.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(t))
		v.SetMapIndex(all.invented(t.Key(), nil, 0), all.invented(t.Elem(), enum, depth-1))
	}
	return v
}
