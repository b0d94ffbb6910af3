package wire

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"strconv"
	"strings"

	"faultlab/nodes"
)

// A RawBody is the body of a message as a program wrote it. It may be any JSON value. Its methods scan the text and do not
// decode it, so that they keep the order of fields and the precision of numbers.
type RawBody []byte

// fields yields the name, with its quotes, and the value of each field. It yields nothing unless the body is an object.
func (b RawBody) fields() iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		text := bytes.TrimSpace(b)
		if len(text) == 0 || text[0] != '{' {
			return
		}
		depth, start, colon := 0, 1, 0
		for i := 1; i < len(text) && depth >= 0; i++ {
			switch c := text[i]; {
			case c == '"':
				i = closingQuote(text, i)
			case c == '{' || c == '[':
				depth++
			case c == ':' && depth == 0:
				colon = i
			case c == '}' || c == ']' || c == ',':
				if depth == 0 {
					if colon > start && !yield(bytes.TrimSpace(text[start:colon]), bytes.TrimSpace(text[colon+1:i])) {
						return
					}
					start = i + 1
				}
				if c != ',' {
					depth--
				}
			}
		}
	}
}

// closingQuote returns the index of the quote that ends the string at text[open], or len(text) if there is none.
func closingQuote(text []byte, open int) int {
	for i := open; ; {
		n := bytes.IndexByte(text[i+1:], '"')
		if n < 0 {
			return len(text)
		}
		i += 1 + n
		backslashes := 0
		for text[i-1-backslashes] == '\\' {
			backslashes++
		}
		if backslashes%2 == 0 {
			return i
		}
	}
}

// ofProtocol reports whether a quoted name is that of a field that the protocol defines for all bodies.
func ofProtocol(name []byte) bool {
	return string(name) == `"type"` || string(name) == `"msg_id"` || string(name) == `"in_reply_to"`
}

// IDs returns the values of msg_id and in_reply_to as JSON text. A field that is missing is "".
func (b RawBody) IDs() (id, inReplyTo string) {
	for name, value := range b.fields() {
		switch string(name) {
		case `"msg_id"`:
			id = string(value)
		case `"in_reply_to"`:
			inReplyTo = string(value)
		}
	}
	return id, inReplyTo
}

// Describe presents the body by its type and its own fields. The field "key" counts as the key of the message.
func (b RawBody) Describe() nodes.Description {
	d := nodes.Description{Body: json.RawMessage(b)}
	var parts []string
	for name, value := range b.fields() {
		switch string(name) {
		case `"type"`:
			d.Type = plain(value)
		case `"key"`:
			d.Keys = []string{plain(value)}
		}
		if !ofProtocol(name) {
			parts = append(parts, plain(name)+" "+compact(value))
		}
	}
	if d.Text = strings.Join(parts, ", "); d.Type == "" && d.Text == "" {
		d.Text = compact(b)
	}
	return d
}

// plain returns the content of a JSON string, and any other value as JSON.
func plain(value []byte) string {
	var s string
	if !bytes.HasPrefix(value, []byte(`"`)) || json.Unmarshal(value, &s) != nil {
		return compact(value)
	}
	return s
}

// compact returns a JSON value without the spaces that some languages put into it.
func compact(value []byte) string {
	var out bytes.Buffer
	if bytes.IndexByte(value, ' ') < 0 || json.Compact(&out, value) != nil {
		return string(value)
	}
	return out.String()
}

// Shorten returns the body unchanged if it has at most limit bytes, and otherwise a new JSON value that fits the limit.
// Each long field becomes a string with the start of its text. If that is not enough, fields other than "type",
// "msg_id" and "in_reply_to" are omitted. limit must be at least 256.
func (b RawBody) Shorten(limit int) RawBody {
	const short, reserved = 48, 128 // bytes of a value that is kept whole; of the protocol's fields
	if len(b) <= limit {
		return b
	}
	room, long := limit-reserved, 0
	for name, value := range b.fields() {
		if room -= len(name) + len(":,"); len(value) > short {
			long++
		} else {
			room -= len(value)
		}
	}
	out := append(make(RawBody, 0, limit), '{')
	for name, value := range b.fields() {
		if share := max(short, room/max(long, 1)); len(value) > share {
			value = excerpt(value, share)
		}
		if size := len(out) + len(name) + len(value) + len(":,"); size <= limit-reserved+len("{") || size <= limit && ofProtocol(name) {
			out = append(append(append(append(out, name...), ':'), value...), ',')
		}
	}
	if len(out) == 1 {
		return excerpt(b, limit)
	}
	out[len(out)-1] = '}'
	return out
}

// excerpt returns a JSON string of at most limit bytes with the start and the length of a longer text.
func excerpt(text []byte, limit int) []byte {
	end := fmt.Sprintf(`… (%d bytes)"`, len(text))
	out := append(make([]byte, 0, limit), '"')
	for _, r := range string(text[:limit]) {
		before := len(out)
		switch {
		case r == '"' || r == '\\':
			out = append(out, '\\', byte(r))
		case !strconv.IsPrint(r):
			out = append(out, ' ')
		default:
			out = append(out, string(r)...)
		}
		if len(out)+len(end) > limit {
			out = out[:before]
			break
		}
	}
	return append(out, end...)
}
