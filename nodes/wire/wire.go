// Package wire encodes a closed set of Go structs as tagged JSON objects, and decodes them. The tag is the first field,
// "type", and is derived from the name of the Go type:
//
//	type TxnOK struct { Reads []int64 `json:"reads"` }    {"type":"txn_ok","reads":[1,2]}
//
// The object is a body in the message protocol, which adds its own fields ("msg_id", "in_reply_to"). A struct may not use the
// protocol's field names. Unknown fields are ignored when decoding. A Codec knows nothing about envelopes, senders or the
// meaning of a body.
package wire

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"unicode"
)

var (
	// ErrUnknown is wrapped by errors about a type that is not in the set.
	ErrUnknown = errors.New("unknown type")
	// ErrNotObject is wrapped by errors about a body that is not a JSON object or has no "type".
	ErrNotObject = errors.New("not an object with a type")
)

// reserved lists the fields that the message protocol adds to a body.
var reserved = []string{"type", "msg_id", "in_reply_to"}

// A Codec encodes and decodes one closed set of types. It is safe for concurrent use.
type Codec struct {
	byName map[string]reflect.Type
	byType map[reflect.Type]tag
	names  []string
	spare  sync.Pool // of *encoder
}

// A tag holds the name of a type and the prefix of its JSON objects.
type tag struct {
	name, open string
	packs      bool // a pointer to the type is a packer
}

type encoder struct {
	buf  bytes.Buffer
	json *json.Encoder
}

// New returns a codec for the types of these values, which must be structs and not pointers. A type may be listed twice. New
// returns an error if two types have the same name, or if a field has a name that the protocol reserves.
func New(bodies ...any) (*Codec, error) {
	c := &Codec{byName: map[string]reflect.Type{}, byType: map[reflect.Type]tag{}}
	for _, body := range bodies {
		t := reflect.TypeOf(body)
		if t == nil || t.Kind() != reflect.Struct || t.Name() == "" {
			return nil, fmt.Errorf("wire: %T: a body must be a named struct, not a pointer to one", body)
		}
		if _, known := c.byType[t]; known {
			continue
		}
		name := Snake(t.Name())
		if other, taken := c.byName[name]; taken {
			return nil, fmt.Errorf("wire: %s: both %s and %s have this name", name, other, t)
		}
		if field := taken(t); field != "" {
			return nil, fmt.Errorf("wire: %s: field %q belongs to the message protocol", name, field)
		}
		c.byName[name] = t
		c.byType[t] = tag{name, `{"type":"` + name + `"`, reflect.PointerTo(t).Implements(reflect.TypeFor[packer]())}
		c.names = append(c.names, name)
	}
	slices.Sort(c.names)
	c.spare.New = func() any {
		e := &encoder{}
		e.json = json.NewEncoder(&e.buf)
		e.json.SetEscapeHTML(false)
		return e
	}
	return c, nil
}

// Must is like [New], but panics on an error. It is for lists of types that are fixed in the source code.
func Must(bodies ...any) *Codec {
	c, err := New(bodies...)
	if err != nil {
		panic(err)
	}
	return c
}

// Names returns the names of all types, sorted.
func (c *Codec) Names() []string { return slices.Clone(c.names) }

// Name returns the name of the body's type; ok is false if it is not in the set.
func (c *Codec) Name(body any) (name string, ok bool) {
	t, ok := c.byType[reflect.TypeOf(body)]
	return t.name, ok
}

// Zero returns the zero value of the type of that name; ok is false if there is none.
func (c *Codec) Zero(name string) (body any, ok bool) {
	t, ok := c.byName[name]
	if !ok {
		return nil, false
	}
	return reflect.Zero(t).Interface(), true
}

// Encode returns the body as one JSON object on one line. Equal bodies give equal bytes.
func (c *Codec) Encode(body any) ([]byte, error) { return c.Append(nil, body) }

// Append is like Encode, but appends to dst. On an error it returns dst unchanged.
func (c *Codec) Append(dst []byte, body any) ([]byte, error) {
	tag, ok := c.byType[reflect.TypeOf(body)]
	if !ok {
		return dst, fmt.Errorf("wire: %T: %w", body, ErrUnknown)
	}
	e := c.spare.Get().(*encoder)
	defer c.spare.Put(e)
	e.buf.Reset()
	if err := e.json.Encode(body); err != nil {
		return dst, fmt.Errorf("wire: %s: %w", tag.name, err)
	}
	text := bytes.TrimSuffix(e.buf.Bytes(), []byte("\n"))
	if text[0] != '{' {
		return dst, fmt.Errorf("wire: %s: %w", tag.name, ErrNotObject)
	}
	dst = append(dst, tag.open...)
	if text[1] != '}' {
		dst = append(dst, ',')
	}
	return append(dst, text[1:]...), nil
}

// Decode decodes one JSON object, and returns a struct (not a pointer).
func (c *Codec) Decode(data []byte) (any, error) {
	name, err := typeOf(data)
	if err != nil {
		return nil, err
	}
	t, ok := c.byName[name]
	if !ok {
		return nil, fmt.Errorf("wire: %s: %w", quote(name), ErrUnknown)
	}
	v := reflect.New(t)
	if text, ok := c.byType[t].packed(data); ok {
		err = unpack(text, v.Interface().(packer))
	} else {
		err = json.Unmarshal(data, v.Interface())
	}
	if err != nil {
		return nil, fmt.Errorf("wire: %s: %w", name, err)
	}
	return v.Elem().Interface(), nil
}

// typeOf returns the tag of a body. If the tag comes first, as Encode writes it, the rest is not parsed.
func typeOf(data []byte) (string, error) {
	if rest, ok := bytes.CutPrefix(data, []byte(`{"type":"`)); ok {
		if end := bytes.IndexAny(rest, `"\`); end >= 0 && rest[end] == '"' {
			return string(rest[:end]), nil
		}
	}
	var head struct {
		Type *string `json:"type"`
	}
	if err := json.Unmarshal(data, &head); err != nil {
		return "", fmt.Errorf("wire: body: %w", err)
	}
	if head.Type == nil {
		return "", fmt.Errorf("wire: body: %w", ErrNotObject)
	}
	return *head.Type, nil
}

// quote truncates and quotes an untrusted name for an error message.
func quote(name string) string {
	if len(name) > 40 {
		name = name[:40] + "..."
	}
	return fmt.Sprintf("%q", name)
}

// taken returns the name of the first field of a struct, including embedded fields, whose JSON name is reserved, or "". JSON
// matches names case-insensitively, so a field named Type is reserved too.
func taken(t reflect.Type) string {
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "-" || !f.IsExported() || f.Anonymous && name == "" {
			continue
		}
		if name == "" {
			name = f.Name
		}
		if slices.ContainsFunc(reserved, func(r string) bool { return strings.EqualFold(r, name) }) {
			return name
		}
	}
	return ""
}

// Snake turns TxnOK into txn_ok and HTTPReply into http_reply.
func Snake(name string) string {
	var b strings.Builder
	letters := []rune(name)
	for i, r := range letters {
		if i > 0 && unicode.IsUpper(r) && (!unicode.IsUpper(letters[i-1]) || i+1 < len(letters) && unicode.IsLower(letters[i+1])) {
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}
