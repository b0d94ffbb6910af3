package protocol

import (
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// A kind is a JSON type, or a restriction of one.
type kind int

const (
	anyKind kind = iota
	booleanKind
	integerKind
	numberKind
	stringKind
	decimalKind // an integer in a string
	base64Kind
	listKind
	mapKind
	objectKind
)

// A shape describes the JSON form of a Go type.
type shape struct {
	kind   kind
	goType reflect.Type
	enum   []string // the allowed values of a string; nil allows all
	elem   *shape   // of a list or map
	length int      // of a list; 0 allows any length
	name   string   // of an object
	fields []field  // of an object

	parses    bool // the Go type is an encoding.TextUnmarshaler
	nullElems bool // an element of the list or map may be null
}

// A presence says when a sender must include a field.
type presence int

const (
	optional presence = iota
	unlessZero
	required
)

// A field is one field of an object.
type field struct {
	name, doc string
	shape     *shape
	presence  presence
	nullable  bool
}

// shapes builds shapes, and keeps one for each struct type that a field refers to.
type shapes struct {
	zeroIsOptional bool
	objects        map[reflect.Type]*shape
	order          []*shape // the objects, by first use
}

// of returns the shape of a type. fieldName names the shape of an anonymous struct.
func (all *shapes) of(t reflect.Type, fieldName string, enum []string) *shape {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	s := &shape{goType: t, parses: reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())}
	switch zero := reflect.Zero(t); {
	case reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()), t.Kind() == reflect.Interface:
		s.kind = anyKind
	case s.parses, t.Kind() == reflect.String:
		s.kind, s.enum = stringKind, enum
	case t.Kind() == reflect.Bool:
		s.kind = booleanKind
	case zero.CanInt(), zero.CanUint():
		s.kind = integerKind
	case zero.CanFloat():
		s.kind = numberKind
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		s.kind = base64Kind
	case t.Kind() == reflect.Struct:
		return all.object(t, fieldName)
	default:
		s.kind, s.elem = listKind, all.of(t.Elem(), fieldName, enum)
		s.nullElems = all.zeroIsOptional || hasNil(t.Elem()) || s.elem.kind == anyKind
		if t.Kind() == reflect.Map {
			s.kind = mapKind
		} else if t.Kind() == reflect.Array {
			s.length = t.Len()
		}
	}
	return s
}

func (all *shapes) object(t reflect.Type, fieldName string) *shape {
	if s := all.objects[t]; s != nil {
		return s
	}
	base, _, _ := strings.Cut(cmp.Or(t.Name(), fieldName), "[")
	base = strings.ToUpper(base[:1]) + base[1:] // message names are in lower case
	s := &shape{kind: objectKind, goType: t, name: base}
	for n := 2; slices.ContainsFunc(all.order, func(o *shape) bool { return o.name == s.name }); n++ {
		s.name = fmt.Sprint(base, n)
	}
	all.objects[t], all.order = s, append(all.order, s)
	s.fields = all.fields(t)
	return s
}

// fields returns the fields that encoding/json writes for a struct. It omits a field with the tag doc:"-", which only some
// requests use and their own texts describe.
func (all *shapes) fields(t reflect.Type) []field {
	var list []field
	for i := range t.NumField() {
		f := t.Field(i)
		tag := strings.Split(f.Tag.Get("json"), ",")
		if f.Anonymous && tag[0] == "" && f.Type.Kind() == reflect.Struct {
			list = append(list, all.fields(f.Type)...)
			continue
		}
		if !f.IsExported() || tag[0] == "-" || f.Tag.Get("doc") == "-" {
			continue
		}
		enum := strings.FieldsFunc(f.Tag.Get("enum"), func(r rune) bool { return r == ',' || r == ' ' })
		s := all.of(f.Type, f.Name, enum)
		if s.kind == integerKind && slices.Contains(tag[1:], "string") {
			s.kind = decimalKind
		}
		presence := required
		switch {
		case f.Tag.Get("required") == "true":
		case slices.Contains(tag[1:], "omitempty"), slices.Contains(tag[1:], "omitzero"):
			presence = optional
		case all.zeroIsOptional:
			presence = unlessZero
		}
		list = append(list, field{
			name: cmp.Or(tag[0], f.Name), doc: f.Tag.Get("doc"), shape: s, presence: presence,
			nullable: presence != required || hasNil(f.Type) || s.kind == anyKind,
		})
	}
	return list
}

// hasNil reports whether Go encodes the zero value of a type as null.
func hasNil(t reflect.Type) bool {
	return slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Map, reflect.Interface}, t.Kind())
}

func (s *shape) unsigned() bool { return reflect.Zero(s.goType).CanUint() }
