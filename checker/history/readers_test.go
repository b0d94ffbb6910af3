package history

import (
	"bytes"
	"encoding/json"
	"io"
	"iter"
)

// These functions read one dialect each, without detecting it.

func JepsenJSON(r io.Reader) iter.Seq2[Op, error]  { return readAs(JepsenLine, r) }
func JepsenArray(r io.Reader) iter.Seq2[Op, error] { return readAs(JepsenList, r) }
func JepsenEDN(r io.Reader) iter.Seq2[Op, error]   { return readAs(EDN, r) }
func JepsenText(r io.Reader) iter.Seq2[Op, error]  { return readAs(JepsenLog, r) }

// readAs reads one file of Jepsen's events in a known dialect.
func readAs(d Dialect, r io.Reader) iter.Seq2[Op, error] {
	return func(yield func(Op, error) bool) {
		readEvents([]input{{d, r, &Origin{all: &notes{}}}}, Checked, yield)
	}
}

// JSON is a Codec without body types. It encodes anything that encoding/json can. It decodes into maps,
// slices, strings and json.Number, so that no digit is lost.
type JSON struct{}

// Append appends the json.Marshal encoding of body.
func (JSON) Append(dst []byte, body any) ([]byte, error) {
	b, err := json.Marshal(body)
	return append(dst, b...), err
}

// Decode returns nil, bool, json.Number, string, []any or map[string]any.
func (JSON) Decode(data []byte) (any, error) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	var v any
	err := d.Decode(&v)
	return v, err
}
