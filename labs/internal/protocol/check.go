package protocol

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"faultlab/nodes/wire"
)

// Check returns the first rule that the body of a reply violates, or nil. A request that the protocol does not declare has
// no rules. Like encoding/json, Check ignores the case of field names.
func (p *Protocol) Check(body any, reply []byte) error {
	r := p.byType[reflect.TypeOf(body).Name()]
	if r == nil {
		return nil
	}
	object, name, err := parseBody(reply)
	if err != nil {
		return err
	}
	m := p.failure
	if name != m.name {
		text, _ := name.(string)
		if m = r.reply(text); m == nil {
			return fmt.Errorf("the type of a reply to %s must be %s or error, not %s", r.name, strings.Join(r.replyNames(), ", "), show(name))
		}
	}
	return m.check(object)
}

// ParseRequest decodes the body of a request, or returns the first rule that the body violates.
func (p *Protocol) ParseRequest(codec *wire.Codec, text []byte) (any, error) {
	object, name, err := parseBody(text)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(p.requests, func(r *request) bool { return name == r.name })
	if i < 1 { // the first request is init
		return nil, fmt.Errorf("clients have no request of the type %s; see lab protocol", show(name))
	}
	if err := p.requests[i].check(object); err != nil {
		return nil, err
	}
	return codec.Decode(text)
}

// parseBody returns the fields of a message body, and the value of its field "type".
func parseBody(text []byte) (object map[string]any, name any, err error) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&object); err != nil {
		return nil, nil, fmt.Errorf("the body must be a JSON object: %w", err)
	}
	name, _ = lookup(object, "type")
	return object, name, nil
}

func (m *message) check(object map[string]any) error {
	if v := checkFields(m.fields, object); v != nil {
		return fmt.Errorf("the field %q of %s %s", strings.TrimPrefix(v.path, "."), m.name, v.problem)
	}
	return nil
}

// A violation describes a JSON value that does not match its declared type.
type violation struct {
	path    string // ".records[2].seq"
	problem string // completes "the field ..."
}

// within returns a copy of v with one more element at the front of its JSON path.
func (v *violation) within(step string) *violation { return &violation{step + v.path, v.problem} }

func lookup(object map[string]any, name string) (value any, present bool) {
	if value, present = object[name]; present {
		return value, true
	}
	for _, key := range slices.Sorted(maps.Keys(object)) {
		if strings.EqualFold(key, name) {
			return object[key], true
		}
	}
	return nil, false
}

func checkFields(fields []field, object map[string]any) *violation {
	for _, f := range fields {
		value, present := lookup(object, f.name)
		switch {
		case !present && f.presence == required:
			return &violation{"." + f.name, "is required, but missing"}
		case value == nil && f.nullable, value == "" && f.presence != required && len(f.shape.enum) > 0:
			continue
		}
		if v := f.shape.check(value); v != nil {
			return v.within("." + f.name)
		}
	}
	return nil
}

// check checks a value that was decoded with json.Decoder.UseNumber.
func (s *shape) check(value any) *violation {
	switch value := value.(type) {
	case map[string]any:
		if s.kind == objectKind {
			return checkFields(s.fields, value)
		}
		if s.kind == mapKind {
			for _, key := range slices.Sorted(maps.Keys(value)) {
				if v := s.checkElem(value[key]); v != nil {
					return v.within("." + wire.Short([]byte(key)))
				}
			}
			return nil
		}
	case []any:
		if s.kind == listKind && (s.length == 0 || s.length == len(value)) {
			for i, elem := range value {
				if v := s.checkElem(elem); v != nil {
					return v.within(fmt.Sprintf("[%d]", i))
				}
			}
			return nil
		}
	}
	if s.acceptsScalar(value) {
		return nil
	}
	return &violation{problem: fmt.Sprintf("must be %s, not %s", s.expected(value), show(value))}
}

func (s *shape) checkElem(value any) *violation {
	if value == nil && s.nullElems {
		return nil
	}
	return s.elem.check(value)
}

func (s *shape) acceptsScalar(value any) bool {
	text, isString := value.(string)
	number, isNumber := value.(json.Number)
	switch s.kind {
	case anyKind:
		return true
	case booleanKind:
		_, ok := value.(bool)
		return ok
	case integerKind:
		return isNumber && s.holds(string(number))
	case numberKind:
		return isNumber
	case decimalKind:
		return isString && s.holds(text)
	case base64Kind:
		_, err := base64.StdEncoding.DecodeString(text)
		return isString && err == nil
	case stringKind:
		return isString && s.parse(text) == nil && (len(s.enum) == 0 || slices.Contains(s.enum, text))
	}
	return false
}

// holds reports whether a text is an integer in the range of the shape's Go type.
func (s *shape) holds(text string) bool {
	var err error
	if s.unsigned() {
		_, err = strconv.ParseUint(text, 10, s.goType.Bits())
	} else {
		_, err = strconv.ParseInt(text, 10, s.goType.Bits())
	}
	return err == nil
}

// parse returns the error of the Go type's UnmarshalText, if it has that method.
func (s *shape) parse(text string) error {
	if s.parses {
		return reflect.New(s.goType).Interface().(encoding.TextUnmarshaler).UnmarshalText([]byte(text))
	}
	return nil
}

// expected describes the value that s requires, for the error message about a rejected value.
func (s *shape) expected(value any) string {
	text, isString := value.(string)
	switch {
	case len(s.enum) > 0:
		return `one of "` + strings.Join(s.enum, `", "`) + `"`
	case s.kind == stringKind && isString:
		return fmt.Sprintf("a valid %s (%v)", strings.ToLower(s.goType.Name()), s.parse(text))
	case s.kind == listKind && s.length > 0:
		return fmt.Sprintf("a list of %d elements", s.length)
	case s.kind == integerKind, s.kind == decimalKind:
		integer := fmt.Sprintf("a %d-bit integer", s.goType.Bits())
		if s.unsigned() {
			integer = fmt.Sprintf("an unsigned %d-bit integer", s.goType.Bits())
		}
		if s.kind == decimalKind {
			return "a string that holds " + integer
		}
		return integer
	}
	return cmp.Or(map[kind]string{
		booleanKind: "true or false", numberKind: "a number", stringKind: "a string", base64Kind: "a string in base64", listKind: "a list",
	}[s.kind], "an object")
}

// show returns a decoded value as JSON, shortened for use in a sentence.
func show(value any) string {
	text, _ := json.Marshal(value)
	return wire.Short(text)
}
