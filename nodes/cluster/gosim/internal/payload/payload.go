// Package payload describes the bytes that a program sends or stores, without a schema and without knowledge of the
// program. It recognizes HTTP/1, HTTP/2, gRPC, TLS, lines of text and protocol buffers, and finds the strings in anything
// else. Its results are guesses for a reader, and any input is valid.
package payload

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"faultlab/nodes"
)

// Limits for one write, in bytes.
const (
	maxScanned = 1 << 20 // of the data
	maxText    = 400
	maxBody    = 4096
)

// A Summary describes one write.
type Summary struct {
	Type string // "gRPC KV/Put", "HTTP 200"
	Text string // one line, with the strings first
	Body string // all that was recognized, one part per line
	// Shape is a fingerprint of the write. It is equal for writes that differ only in binary-encoded numbers.
	Shape string
	// Control means that the write only maintains its connection, as an HTTP/2 PING does.
	Control bool
}

// Datagram describes a UDP datagram.
func Datagram(data []byte) Summary {
	s := content(data)
	s.Type = "UDP"
	return s
}

// content describes data that has no protocol around it. The result has no Type.
func content(data []byte) Summary {
	if data = data[:min(len(data), maxScanned)]; !isText(data) {
		const longestInHex = 64
		s := summarize(carve(data), len(data))
		if s.Body == "" && len(data) <= longestInHex {
			s.Body = fmt.Sprintf("% x", data)
		}
		return s
	}
	text := string(data[:min(len(data), maxBody+1)])
	return Summary{Text: clip(strings.Join(strings.Fields(text), " "), maxText), Body: clip(text, maxBody), Shape: text}
}

// summarize describes a write of the given size from the readable fragments that were found in it.
func summarize(parts []part, size int) Summary {
	if len(parts) == 0 {
		text := Size(size)
		return Summary{Text: text, Shape: text}
	}
	var words, records, lines []string
	var shape strings.Builder
	length := 0
	for _, p := range parts {
		if length += len(p.text); !p.record {
			words = append(words, p.text)
		} else {
			records = append(records, p.text)
		}
		for _, s := range p.strings {
			if s = strconv.Quote(s); len(words) < maxText && !slices.Contains(words, s) {
				words = append(words, s)
			}
		}
		lines = append(lines, p.text)
		if shape.WriteString(p.shape); length > maxBody {
			break
		}
	}
	text := strings.Join(words, " ")
	if len(words) > 0 && len(records) > 0 {
		text += " in "
	}
	body := strings.Join(lines, "\n")
	if length > maxBody { // the strings matter more than the numbers between them
		body = allStrings(parts)
	}
	return Summary{Text: clip(text+strings.Join(records, " "), maxText), Body: clip(body, maxBody), Shape: shape.String()}
}

// allStrings returns the strings in the given fragments, and stops once they exceed maxBody. A protobuf message without
// strings is included whole.
func allStrings(parts []part) string {
	var all []byte
	for _, p := range parts {
		if len(p.strings) == 0 {
			all = append(append(all, p.text...), ' ')
		}
		for _, s := range p.strings {
			all = append(strconv.AppendQuote(all, s), ' ')
		}
		if len(all) > maxBody {
			break
		}
	}
	return strings.TrimSpace(string(all))
}

// Size returns a number of bytes with its unit.
func Size(n int) string {
	if n == 1 {
		return "1 " + nodes.SizeUnit
	}
	return fmt.Sprint(n, " ", nodes.SizeUnit, "s")
}

// clip returns at most n bytes of a text, and does not keep the rest in memory.
func clip(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return strings.ToValidUTF8(s[:n-len("…")], "") + "…"
}

// prefixed returns the summary with a line before its text and a header before its body.
func (s Summary) prefixed(line, header string) Summary {
	s.Text = clip(strings.TrimSpace(line+" "+s.Text), maxText)
	s.Body = clip(strings.TrimSpace(header+"\n"+s.Body), maxBody)
	s.Shape = line + s.Shape
	return s
}
