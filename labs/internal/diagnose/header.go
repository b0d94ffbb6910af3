package diagnose

import (
	"bytes"
	"encoding/json"
)

// A header holds the fields of a message that a [Collector] needs. Except for the field kind, each is raw JSON, or nil
// if the message lacks it.
type header struct {
	kind                           string
	src, dest, id, inReplyTo, code []byte
}

// readHeader returns the header of a message. It runs for every message in the cluster's loop, so it skips over the
// payload without decoding or validating it.
func readHeader(line []byte) (h header) {
	var (
		depth, start int
		keys         [3][]byte // of the current field at each depth
		kind         []byte
	)
	for i := 0; i < len(line); i++ {
		switch c := line[i]; c {
		case '"':
			from := i + 1
			for i++; i < len(line) && line[i] != '"'; i++ {
				if line[i] == '\\' {
					i++
				}
			}
			if depth < len(keys) && keys[depth] == nil && i < len(line) {
				keys[depth] = line[from:i]
			}
		case ':':
			if depth < len(keys) {
				start = i + 1
			}
		case '{', '[':
			depth++
		case ',', '}', ']':
			if depth == 1 || depth == 2 {
				value, inBody := bytes.TrimSpace(line[start:i]), depth == 2 && string(keys[1]) == "body"
				switch key := keys[depth]; {
				case depth == 1 && string(key) == "src":
					h.src = value
				case depth == 1 && string(key) == "dest":
					h.dest = value
				case !inBody:
				case string(key) == "type":
					kind = value
				case string(key) == "msg_id":
					h.id = value
				case string(key) == "in_reply_to":
					h.inReplyTo = value
				case string(key) == "code":
					h.code = value
				}
				keys[depth] = nil
			}
			if c != ',' && depth > 0 {
				depth--
			}
		}
	}
	if json.Unmarshal(kind, &h.kind) != nil {
		h.kind = ""
	}
	return h
}
