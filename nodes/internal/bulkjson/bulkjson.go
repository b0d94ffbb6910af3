// Package bulkjson encodes and decodes a JSON object that has one large field of bytes. The results equal those of
// package json, which would scan the field's base64 text several times.
package bulkjson

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"slices"
)

// A Body is a message whose MarshalJSON and UnmarshalJSON use this package. Package wire calls those methods directly.
type Body interface {
	json.Marshaler
	BulkJSON()
}

// Marshal encodes the struct that v points to. field points to the large field, and no other field at any depth may
// have that field's JSON name.
func Marshal(v any, name string, field *[]byte) ([]byte, error) {
	data := *field
	if len(data) == 0 {
		return json.Marshal(v)
	}
	*field = data[:1]
	text, err := json.Marshal(v)
	*field = data
	if err != nil {
		return nil, err
	}
	before, _, after := cut(text, name)
	out := make([]byte, 0, len(text)+base64.StdEncoding.EncodedLen(len(data)))
	return append(base64.StdEncoding.AppendEncode(append(out, before...), data), after...), nil
}

// Unmarshal reverses [Marshal]. text need not be valid JSON.
func Unmarshal(text []byte, v any, name string, field *[]byte) error {
	before, value, after := cut(text, name)
	data, err := base64.StdEncoding.AppendDecode(nil, value)
	if err != nil || len(data) == 0 { // another encoder may have added spaces or escapes
		return json.Unmarshal(text, v)
	}
	err = json.Unmarshal(slices.Concat(before, after), v)
	*field = data
	return err
}

// cut splits text around the content of the named string field. value is nil if there is no such field.
func cut(text []byte, name string) (before, value, after []byte) {
	_, rest, _ := bytes.Cut(text, []byte(`"`+name+`":"`))
	end := bytes.IndexByte(rest, '"')
	if end < 0 {
		return text, nil, nil
	}
	return text[:len(text)-len(rest)], rest[:end], rest[end:]
}
