package state

import (
	"fmt"
	"hash/crc32"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// This file classifies types, and formats values.

// A shape holds what a reader must know about a type.
type shape struct {
	hidden   bool
	isValue  bool         // it is always one entry: a scalar, a list of scalars, or a small struct of those
	isRecord bool         // it has no map, interface or cycle, so an element of this type can be one entry
	hasText  bool         // it may hold a string
	isID     bool         // it is a struct that identifies something, and is shown as "c3/17"
	isTree   bool         // it is a btree.BTreeG
	target   reflect.Type // T, if the type is atomic.Pointer[T]
	fields   []field
	optional []field // they have the tag inspect:"-"
	label    []int   // the field that names an element of a slice; nil if there is none
}

type field struct {
	name   string
	index  int
	shape  *shape
	inline bool
}

type shapes map[reflect.Type]*shape

// hiddenPackages hold no state of a design. Those of the runtimes implement a node's Env.
var hiddenPackages = []string{
	"sync", "math/rand", "reflect", "log", "context", "faultlab/nodes/cluster", "faultlab/nodes/wire",
	"faultlab/internal/wasm",
}

// maxValueFields is the most fields that a struct may have to be always one entry.
const maxValueFields = 6

func (all shapes) of(t reflect.Type) *shape {
	if s := all[t]; s != nil {
		return s
	}
	s := &shape{hasText: true} // these values hold while a recursive type is classified
	all[t] = s
	inPackage := func(p string) bool { return t.PkgPath() == p || strings.HasPrefix(t.PkgPath(), p+"/") }
	isAtomic := t.PkgPath() == "sync/atomic"
	switch kind := t.Kind(); {
	case isAtomic && strings.HasPrefix(t.Name(), "Pointer["):
		s.target = t.Field(0).Type.Elem().Elem() // the field has the type [0]*T
	case isAtomic && kind == reflect.Struct:
		all.classifyStruct(t, s)
	case kind == reflect.Func || kind == reflect.Chan || kind == reflect.UnsafePointer ||
		slices.ContainsFunc(hiddenPackages, inPackage):
		*s = shape{hidden: true, isRecord: true}
	case t == reflect.TypeFor[time.Time]():
		*s = shape{isValue: true, isRecord: true}
	case inPackage("github.com/google/btree") && strings.HasPrefix(t.Name(), "BTreeG["):
		s.isTree = true
	case kind == reflect.Interface:
	case kind == reflect.Map:
		s.hasText = all.of(t.Key()).hasText || all.of(t.Elem()).hasText
	case kind == reflect.Struct:
		all.classifyStruct(t, s)
	case kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Array:
		element := all.of(t.Elem())
		*s = shape{hidden: element.hidden, isRecord: element.isRecord, hasText: element.hasText}
		s.isValue = element.isValue && isScalar(t.Elem()) || element.isID
		s.hasText = s.hasText || kind != reflect.Pointer && t.Elem().Kind() == reflect.Uint8
	default:
		hasName := t.Implements(reflect.TypeFor[fmt.Stringer]()) && t != reflect.TypeFor[time.Duration]()
		*s = shape{isValue: true, isRecord: true, hasText: kind == reflect.String || hasName}
	}
	return s
}

func isScalar(t reflect.Type) bool { return t.Kind() < reflect.Array || t.Kind() == reflect.String }

func (all shapes) classifyStruct(t reflect.Type, s *shape) {
	result := shape{isValue: true, isRecord: true}
	scalars := true
	for i := range t.NumField() {
		f := t.Field(i)
		inner := all.of(f.Type)
		if f.Tag.Get("inspect") == "-" {
			result.optional = append(result.optional, field{f.Name, i, inner, false})
			continue
		} else if inner.hidden {
			continue
		}
		inline := f.Tag.Get("inspect") == "inline" || f.Name == "BTreeG"
		if inline {
			result.isValue, result.isRecord = false, false
		}
		result.fields = append(result.fields, field{f.Name, i, inner, inline})
		result.isValue, result.isRecord = result.isValue && inner.isValue, result.isRecord && inner.isRecord
		result.hasText, scalars = result.hasText || inner.hasText, scalars && isScalar(f.Type)
	}
	result.isValue = result.isValue && len(result.fields) <= maxValueFields
	result.isID = scalars && result.isValue && len(result.fields) > 0 && strings.EqualFold(t.Name(), "ID")
	for _, name := range []string{"Index", "id", "ID", "name", "Name"} { // the last one wins
		f, has := t.FieldByName(name)
		if has && (f.Type.Kind() == reflect.String || all.of(f.Type).isID || name == "Index" && isScalar(f.Type)) {
			result.label = f.Index
		}
	}
	*s = result
}

// label returns the field that names an element of a slice, or the zero Value.
func (all shapes) label(v reflect.Value) reflect.Value {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	if v.Kind() != reflect.Struct || all.of(v.Type()).label == nil {
		return reflect.Value{}
	}
	label, err := v.FieldByIndexErr(all.of(v.Type()).label)
	if err != nil || label.IsZero() {
		return reflect.Value{}
	}
	return label
}

// size returns the number of structs and lists in a record. It stops counting beyond maxRecord.
func (all shapes) size(v reflect.Value) int {
	s, n := all.of(v.Type()), 1
	switch kind := v.Kind(); {
	case s.hidden || isScalar(v.Type()):
		return 0
	case s.isValue:
	case kind == reflect.Pointer && !v.IsNil():
		return all.size(v.Elem())
	case kind == reflect.Struct:
		for _, f := range s.fields {
			n += all.size(v.Field(f.index))
		}
	case kind == reflect.Slice || kind == reflect.Array:
		for i := 0; i < v.Len() && n <= maxRecord; i++ {
			n += all.size(v.Index(i))
		}
	}
	return n
}

func isEmpty(v reflect.Value) bool { return v.IsZero() || v.Kind() == reflect.Slice && v.Len() == 0 }

// appendLabel appends the key of a map element. The fields of a struct are separated by slashes.
func (all shapes) appendLabel(text []byte, v reflect.Value) []byte {
	if v.Kind() == reflect.Interface && !v.IsNil() {
		v = v.Elem()
	}
	fields := all.of(v.Type()).fields
	if len(fields) == 0 {
		return all.append(text, v, false)
	}
	for i, f := range fields {
		if i > 0 {
			text = append(text, '/')
		}
		text = all.appendLabel(text, v.Field(f.index))
	}
	return text
}

// append appends a value or a record. If onlyText is true, it leaves out the parts that hold no string.
func (all shapes) append(text []byte, v reflect.Value, onlyText bool) []byte {
	s := all.of(v.Type())
	switch kind := v.Kind(); {
	case onlyText && !s.hasText:
		return text
	case kind == reflect.String:
		return appendString(text, v.String())
	case !s.isRecord || s.hidden: // a key of a map that is a pointer to a larger object
		return append(text, v.Type().String()...)
	case s.isID:
		return all.appendLabel(text, v)
	case kind == reflect.Pointer && v.IsNil():
		return append(text, "nil"...)
	case kind == reflect.Pointer:
		return all.append(text, v.Elem(), onlyText)
	case v.Type() == reflect.TypeFor[time.Time]():
		return timeOf(v).AppendFormat(text, time.RFC3339Nano)
	case kind == reflect.Struct:
		return all.appendFields(text, v, s, onlyText)
	case kind != reflect.Slice && kind != reflect.Array:
		return appendScalar(text, v)
	case v.Type().Elem().Kind() == reflect.Uint8 && onlyText && v.Len() > longestText:
		return text
	case v.Type().Elem().Kind() == reflect.Uint8:
		return appendBytes(text, v)
	}
	text = append(text, '[')
	for i := range v.Len() {
		if i > 0 {
			text = append(text, ' ')
		}
		text = all.append(text, v.Index(i), onlyText)
	}
	return append(text, ']')
}

func (all shapes) appendFields(text []byte, v reflect.Value, s *shape, onlyText bool) []byte {
	text = append(text, '{')
	start := len(text)
	for _, f := range s.fields {
		if onlyText && !f.shape.hasText || isEmpty(v.Field(f.index)) {
			continue
		}
		if len(text) > start {
			text = append(text, ' ')
		}
		text = all.append(append(append(text, f.name...), ':'), v.Field(f.index), onlyText)
	}
	return append(text, '}')
}

// appendString appends s, in quotes if it could be mistaken for several values or is not printable.
func appendString(text []byte, s string) []byte {
	odd := func(r rune) bool {
		return r == utf8.RuneError || !unicode.IsPrint(r) || strings.ContainsRune(` "[]{}`, r)
	}
	if s == "" || strings.ContainsFunc(s, odd) {
		return strconv.AppendQuote(text, s)
	}
	return append(text, s...)
}

// appendScalar appends a number or a bool, by its method String if it has one.
func appendScalar(text []byte, v reflect.Value) []byte {
	switch named := v.Type().NumMethod() > 0; {
	case v.CanInt() && !named:
		return strconv.AppendInt(text, v.Int(), 10)
	case v.CanUint() && !named:
		return strconv.AppendUint(text, v.Uint(), 10)
	case v.CanInt(): // reflection calls no method of an unexported field, but does so for a copy
		v = reflect.ValueOf(v.Int()).Convert(v.Type())
	case v.CanUint():
		v = reflect.ValueOf(v.Uint()).Convert(v.Type())
	}
	return fmt.Append(text, v)
}

// longestText is the most bytes that are shown as text.
const longestText = 200

// appendBytes appends short text as a string, and other data as its length and checksum.
func appendBytes(text []byte, v reflect.Value) []byte {
	var data []byte
	if v.Kind() == reflect.Slice {
		data = v.Bytes()
	}
	for i := len(data); i < v.Len(); i++ { // an array
		data = append(data, byte(v.Index(i).Uint()))
	}
	if len(data) <= longestText && utf8.Valid(data) && !strings.ContainsFunc(string(data), unicode.IsControl) {
		return strconv.AppendQuote(text, string(data))
	}
	return fmt.Appendf(text, "<%d bytes, crc %08x>", len(data), crc32.ChecksumIEEE(data))
}

// timeOf returns the time in an unexported field. A node's clock has no monotonic reading, so the field wall has the
// nanoseconds, and the field ext has the seconds since year 1.
func timeOf(v reflect.Value) time.Time {
	const nanoseconds = 1<<30 - 1
	return time.Unix(time.Time{}.Unix()+v.FieldByName("ext").Int(), int64(v.FieldByName("wall").Uint()&nanoseconds)).UTC()
}
