package describe

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"faultlab/internal/plural"
	"faultlab/nodes/wire"
)

// Fields returns the fields of v that are not zero, under their JSON names: "key k7, value 5, final". It abridges long
// lists and strings, and shows binary data by its size.
func Fields(v any) string {
	var w writer
	w.value(reflect.ValueOf(v), 0)
	return w.String()
}

// Keys returns the strings in the fields of v, at any depth, that have one of these JSON names.
func Keys(v any, names ...string) (keys []string) {
	var walk func(v reflect.Value, named bool, depth int)
	walk = func(v reflect.Value, named bool, depth int) {
		switch kind := v.Kind(); {
		case depth > maxDepth:
		case kind == reflect.String && named:
			keys = AddKeys(keys, v.String())
		case kind == reflect.Pointer || kind == reflect.Interface:
			walk(v.Elem(), named, depth)
		case kind == reflect.Struct:
			for _, f := range layoutOf(v.Type()).fields {
				walk(v.Field(f.index), slices.Contains(names, f.name), depth+1)
			}
		case kind == reflect.Slice && v.Type().Elem().Kind() > reflect.Complex128: // the items are not numbers
			for i := range v.Len() {
				walk(v.Index(i), named, depth+1)
			}
		}
	}
	walk(reflect.ValueOf(v), false, 0)
	return keys
}

// Type returns the name of v's type in the form that messages use: TxnOK becomes "txn_ok".
func Type(v any) string {
	t := reflect.TypeOf(v)
	if t == nil {
		return ""
	}
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return layoutOf(t).name
}

// A layout has the names of a type and of its fields.
type layout struct {
	name   string
	fields []field
}

type field struct {
	index    int
	name     string
	embedded bool
}

var layouts sync.Map // of *layout, by reflect.Type

func layoutOf(t reflect.Type) *layout {
	if l, known := layouts.Load(t); known {
		return l.(*layout)
	}
	l := &layout{name: wire.Snake(t.Name())}
	for i := 0; t.Kind() == reflect.Struct && i < t.NumField(); i++ {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name != "-" && (f.IsExported() || f.Anonymous) {
			l.fields = append(l.fields, field{i, cmp.Or(name, wire.Snake(f.Name)), f.Anonymous && name == ""})
		}
	}
	layouts.Store(t, l)
	return l
}

const (
	maxDepth  = 6
	maxString = 120 // bytes of a text that are shown
	maxWord   = 36  // bytes of a string without spaces that are shown; a longer one is a hash, a token or encoded data
)

// A writer builds the text of a value.
type writer struct{ strings.Builder }

func (w *writer) value(v reflect.Value, depth int) {
	if depth > maxDepth {
		w.WriteString("…")
		return
	}
	switch v.Kind() {
	case reflect.Invalid:
	case reflect.Pointer, reflect.Interface:
		w.value(v.Elem(), depth)
	case reflect.String:
		w.WriteString(Short(v.String()))
	case reflect.Struct:
		if s, ok := stringer(v); ok && depth > 0 {
			w.WriteString(s.String())
			return
		}
		w.WriteString(If(depth > 0, "{"))
		w.fields(v, depth, w.Len())
		w.WriteString(If(depth > 0, "}"))
	case reflect.Slice, reflect.Array:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			w.bytes(v)
			return
		}
		w.list(v.Len(), func(i int) { w.value(v.Index(i), depth+1) })
	case reflect.Map:
		keys := v.MapKeys()
		slices.SortFunc(keys, func(a, b reflect.Value) int { return cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
		w.list(len(keys), func(i int) {
			w.value(keys[i], depth+1)
			w.WriteByte('=')
			w.value(v.MapIndex(keys[i]), depth+1)
		})
	case reflect.Float32, reflect.Float64:
		w.WriteString(strconv.FormatFloat(v.Float(), 'g', 5, 64))
	default:
		w.number(v)
	}
}

// bytes writes a byte slice as data, and a byte array as the first digits of a hash.
func (w *writer) bytes(v reflect.Value) {
	if v.Kind() == reflect.Slice {
		w.WriteString(Bytes(v.Bytes()))
		return
	}
	w.WriteByte('#')
	for i := range min(v.Len(), 4) {
		fmt.Fprintf(w, "%02x", v.Index(i).Uint())
	}
}

func stringer(v reflect.Value) (s fmt.Stringer, ok bool) {
	if v.CanInterface() && v.Type().NumMethod() > 0 {
		s, ok = v.Interface().(fmt.Stringer)
	}
	return s, ok
}

// number writes a number or a bool. An unsigned number of more than 40 bits is assumed to be a hash or a counter with a
// random start, and only its last digits are shown.
func (w *writer) number(v reflect.Value) {
	switch s, named := stringer(v); {
	case v.Type() == reflect.TypeFor[time.Duration]():
		w.WriteString(Seconds(time.Duration(v.Int())))
	case named:
		w.WriteString(s.String())
	case v.CanUint() && v.Uint() == math.MaxUint64, v.CanInt() && v.Int() == math.MaxInt64:
		w.WriteString("max")
	case v.CanUint() && v.Uint()>>40 != 0:
		fmt.Fprintf(w, "…%06d", v.Uint()%1e6)
	case v.CanUint():
		w.WriteString(strconv.FormatUint(v.Uint(), 10))
	case v.CanInt():
		w.WriteString(strconv.FormatInt(v.Int(), 10))
	case v.Kind() == reflect.Bool:
		w.WriteString(strconv.FormatBool(v.Bool()))
	}
}

// fields writes the fields of a struct. start is the length of the text before the first field.
func (w *writer) fields(v reflect.Value, depth, start int) {
	for _, f := range layoutOf(v.Type()).fields {
		x := v.Field(f.index)
		if x.IsZero() || (x.Kind() == reflect.Slice || x.Kind() == reflect.Map) && x.Len() == 0 {
			continue
		}
		if f.embedded && x.Kind() == reflect.Struct {
			w.fields(x, depth, start)
			continue
		}
		w.WriteString(If(w.Len() > start, ", "))
		w.WriteString(f.name)
		if x.Kind() != reflect.Bool {
			w.WriteByte(' ')
			w.value(x, depth+1)
		}
	}
}

func (w *writer) list(n int, item func(i int)) {
	w.WriteByte('[')
	abridge(n, func(i int) {
		w.WriteString(If(i > 0, " "))
		item(i)
	}, func(gap string) { w.WriteString(" " + gap) })
	w.WriteByte(']')
}

// Short formats a string for a description: on one line, and truncated if it is long. For binary data, only the size is
// shown.
func Short(s string) string {
	if !utf8.ValidString(s) || strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) && !unicode.IsSpace(r) }) {
		return "<" + plural.Count(len(s), "byte") + ">"
	}
	limit := maxString
	if strings.ContainsFunc(s, unicode.IsSpace) {
		s = strings.Join(strings.Fields(s), " ")
	} else if len(s) > maxWord {
		limit = maxWord * 2 / 3
	}
	if len(s) > limit {
		return strings.ToValidUTF8(s[:limit], "") + "…"
	}
	return s
}

// Bytes returns data unchanged if it is short text, and otherwise a description of its size.
func Bytes(data []byte) string {
	if len(data) > maxString {
		return "<" + plural.Count(len(data), "byte") + ">"
	}
	return Short(string(data))
}

// Sum returns the first digits of a checksum, which are enough to tell two checksums apart.
func Sum(sum uint64) string { return fmt.Sprintf("#%08x", sum>>32) }

// Seconds returns a duration or a time since the start of the cluster, to the millisecond.
func Seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', 3, 64) + " s" }
