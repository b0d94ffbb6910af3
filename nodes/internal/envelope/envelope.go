// Package envelope fills in the envelopes of the lines that external nodes receive. Maelstrom starts every envelope with a
// field "id" that is unique in the run, and some nodes written for it require that field.
package envelope

import (
	"bytes"
	"encoding/json"
	"strconv"
)

// ClientPrefix precedes a client's name in an envelope if a node has the same name. A reply could otherwise not be told from
// a message to that node.
const ClientPrefix = "client."

// A Counter numbers the lines of one run, starting at 0.
type Counter struct{ next uint64 }

// Number returns a copy of line whose first field is the next id. As in Maelstrom, it replaces an id that the sender
// wrote. All other fields are unchanged. line must be a valid JSON object with a field besides "id", and no leading space.
func (c *Counter) Number(line []byte) []byte {
	out := make([]byte, 0, len(`{"id":18446744073709551615,`)+len(line))
	out = strconv.AppendUint(append(out, `{"id":`...), c.next, 10)
	c.next++
	if !bytes.Contains(line, []byte(`"id"`)) {
		return append(append(out, ','), line[1:]...)
	}
	d := json.NewDecoder(bytes.NewReader(line))
	must := func(err error) {
		if err != nil {
			panic(err) // the runtime has validated the line
		}
	}
	_, err := d.Token()
	must(err)
	for d.More() {
		start := d.InputOffset()
		name, err := d.Token()
		must(err)
		must(d.Decode(&skipped{}))
		if name != "id" {
			out = append(append(out, ','), bytes.TrimLeft(line[start:d.InputOffset()], ", \t\r")...)
		}
	}
	return append(out, "}\n"...)
}

// skipped decodes any JSON value without copying it.
type skipped struct{}

func (*skipped) UnmarshalJSON([]byte) error { return nil }
