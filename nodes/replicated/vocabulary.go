package replicated

import (
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes/pack"
)

// A Codec encodes and decodes the requests of one log entry. They may include this package's [Agreed], and a [Snapshot] if a
// leader of the design proposes one.
type Codec interface {
	Encode(requests []any) []byte
	Decode(entry []byte) []any
}

// A vocabulary encodes a closed set of bodies as CBOR. Each body is tagged with the name of its type, so the data on disk
// does not depend on the order in which a design lists its types. Equal bodies give equal bytes, and encodings can be
// concatenated.
type vocabulary struct {
	types map[string]reflect.Type
	names map[reflect.Type]string
	sorts map[reflect.Type]string // see parcel.sort
}

func newVocabulary(bodies []any) *vocabulary {
	v := &vocabulary{map[string]reflect.Type{}, map[reflect.Type]string{}, map[reflect.Type]string{}}
	for _, b := range bodies {
		t := reflect.TypeOf(b)
		if other := v.types[t.Name()]; other != nil && other != t {
			panic(fmt.Sprintf("replicated: the types %s and %s have the same name", other, t))
		}
		v.types[t.Name()], v.names[t], v.sorts[t] = t, t.Name(), sortOf(t.Name())
	}
	return v
}

type named struct {
	_    struct{} `cbor:",toarray"`
	Name string
	Body cbor.RawMessage
}

func (v *vocabulary) encode(body any) []byte {
	return marshal(named{Name: v.name(body), Body: marshal(body)})
}

func (v *vocabulary) name(body any) string {
	name, known := v.names[reflect.TypeOf(body)]
	if !known {
		panic(fmt.Sprintf("replicated: %T is not listed in Design.Bodies", body))
	}
	return name
}

func (v *vocabulary) decode(data []byte) any {
	body, _ := v.next(data)
	return body
}

// next decodes the first body in data, and returns the remaining bytes.
func (v *vocabulary) next(data []byte) (body any, rest []byte) {
	var n named
	rest, err := decoder.UnmarshalFirst(data, &n)
	if err != nil {
		panic(fmt.Sprintf("replicated: decode a body: %v", err)) // lower layers verify checksums
	}
	t := v.types[n.Name]
	if t == nil {
		panic("replicated: " + n.Name + " is not listed in Design.Bodies")
	}
	p := reflect.New(t)
	unmarshal(n.Body, p.Interface())
	return p.Elem().Interface(), rest
}

// entry decodes all requests in a log entry.
func (v *vocabulary) entry(data []byte) (bodies []any) {
	for len(data) > 0 {
		var b any
		b, data = v.next(data)
		bodies = append(bodies, b)
	}
	return bodies
}

// A parcel is a request or a reply in transit between nodes. It is passed as a Go value within one process, and as CBOR
// (see [vocabulary]) between processes.
type parcel struct {
	words *vocabulary
	body  any
	bytes []byte // the encoded form, used instead of body
}

func (v *vocabulary) wrap(body any) parcel {
	v.name(body)
	return parcel{words: v, body: body}
}

func (v *vocabulary) open(p parcel) any {
	if p.bytes != nil {
		return v.decode(p.bytes)
	}
	return p.body
}

func (p parcel) empty() bool { return p.body == nil && p.bytes == nil }

// sort returns the message type of a parcel's content: GetBalance is get_balance.
func (p parcel) sort() string {
	if p.bytes == nil {
		return p.words.sorts[reflect.TypeOf(p.body)]
	}
	var n named
	if _, err := decoder.UnmarshalFirst(p.bytes, &n); err != nil {
		return "?"
	}
	return sortOf(n.Name)
}

// String returns the type of a parcel's content, followed by the content as JSON unless it is encoded.
func (p parcel) String() string {
	if p.bytes != nil {
		return p.sort()
	}
	text, err := json.Marshal(p.body)
	if err != nil {
		return p.sort()
	}
	return p.sort() + " " + string(text)
}

func sortOf(name string) string {
	return strings.ToLower(capital.ReplaceAllString(name, "${1}_$2"))
}

var capital = regexp.MustCompile("([a-z0-9])([A-Z])")

// encoded returns the content as CBOR, or nil if there is none.
func (p parcel) encoded() []byte {
	if p.body != nil {
		return p.words.encode(p.body)
	}
	return p.bytes
}

func (p *parcel) pack(to *pack.Pack) {
	data := p.encoded()
	to.Slice(&data)
	if to.Reading() {
		p.bytes = data
	}
}

// MarshalJSON implements json.Marshaler.
func (p parcel) MarshalJSON() ([]byte, error) { return json.Marshal(p.encoded()) }

// UnmarshalJSON implements json.Unmarshaler.
func (p *parcel) UnmarshalJSON(data []byte) error { return json.Unmarshal(data, &p.bytes) }

var (
	// canonical encodes equal values as equal bytes.
	canonical = must(cbor.CanonicalEncOptions().EncMode())
	// nilAsEmpty also gives the same bytes for an omitted list or map as for an empty one.
	nilAsEmpty = must(cbor.EncOptions{Sort: cbor.SortCanonical, NilContainers: cbor.NilContainerAsEmpty}.EncMode())
	// decoder reads everything that canonical writes. The library's defaults reject long lists, large maps, deep nesting
	// and invalid UTF-8, which would make a committed entry or a snapshot unreadable.
	decoder = must(cbor.DecOptions{
		MaxArrayElements: math.MaxInt32, MaxMapPairs: math.MaxInt32, MaxNestedLevels: math.MaxUint16,
		UTF8: cbor.UTF8DecodeInvalid,
	}.DecMode())
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func marshal(v any) []byte { return marshalWith(canonical, v) }

func marshalWith(mode cbor.EncMode, v any) []byte {
	data, err := mode.Marshal(v)
	if err != nil {
		panic(fmt.Sprintf("replicated: encode %T: %v", v, err)) // only plain values can be encoded
	}
	return data
}

func unmarshal(data []byte, v any) {
	if err := decoder.Unmarshal(data, v); err != nil {
		panic(fmt.Sprintf("replicated: decode %T: %v", v, err)) // lower layers verify checksums
	}
}
