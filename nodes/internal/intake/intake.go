// Package intake has the checks that designs share for clients' requests: limits on the sizes of fields, and digests
// that tell a retry from another request with the same id.
package intake

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"reflect"
	"strings"

	"faultlab/nodes/wire"
)

// The default limits.
const (
	NameBytes    = 1024
	ListElements = 256
)

// Malformed returns the refusal of a request that is invalid in every state.
func Malformed(format string, args ...any) wire.Error {
	return wire.Error{Code: wire.Malformed, Text: fmt.Sprintf(format, args...)}
}

// Length returns the refusal of a request whose field has a text of more than limit bytes, or nil.
func Length(field string, limit int, texts ...string) (refusal any) {
	for _, text := range texts {
		if len(text) > limit {
			return Malformed("the field %s has %d bytes, but the limit is %d", field, len(text), limit)
		}
	}
	return nil
}

// Names is [Length] with the limit NameBytes.
func Names(field string, names ...string) (refusal any) { return Length(field, NameBytes, names...) }

// Limits has the maximum number of bytes of string fields, by JSON name. Other strings may have NameBytes.
type Limits map[string]int

// Check returns the refusal of a request in which a string or a list of strings is too long, or nil. The request must
// be a struct. Nested structs are not checked.
func (l Limits) Check(request any) (refusal any) {
	v := reflect.ValueOf(request)
	for i := range v.NumField() {
		name, _, _ := strings.Cut(v.Type().Field(i).Tag.Get("json"), ",")
		var texts []string
		switch field := v.Field(i).Interface().(type) {
		case string:
			texts = []string{field}
		case []string:
			texts = field
		}
		if len(texts) > ListElements {
			return Malformed("the field %s has %d elements, but the limit is %d", name, len(texts), ListElements)
		}
		if refusal := Length(name, cmp.Or(l[name], NameBytes), texts...); refusal != nil {
			return refusal
		}
	}
	return nil
}

// A Digest identifies the body of a request. It is 0 in a record that was stored without a digest.
type Digest uint64

// DigestOf returns the digest of a request's fields, which is never 0. Digests are stored, so it must not change.
func DigestOf(fields ...string) Digest {
	var data []byte
	for _, field := range fields {
		data = append(binary.AppendUvarint(data, uint64(len(field))), field...)
	}
	sum := sha256.Sum256(data)
	return Digest(binary.BigEndian.Uint64(sum[:]) | 1)
}

// Conflicts reports whether d is known, and differs from the digest of a later request.
func (d Digest) Conflicts(later Digest) bool { return d != 0 && d != later }
