package payload

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// A Connection describes the writes on one TCP connection. It must be given all of them, in order.
type Connection struct {
	port       uint16
	directions [2]direction // from the dialer, and to it
	route      string       // of the last HTTP/1 request
	calls      map[uint32]call
}

// A direction is the state of one of the two streams.
type direction struct {
	protocol protocol
	chunked  bool // the HTTP/1 body is chunked
	chunk    int  // the bytes that remain of the current chunk, with its line end
	frames   frames
}

type protocol int

const (
	undecided protocol = iota
	plain
	http1
	http2
	tls
)

// NewConnection returns a [Connection] that describes the writes on a TCP connection to the given port.
func NewConnection(port uint16) *Connection { return &Connection{port: port} }

// startLine matches the first line of an HTTP/1 request or response.
var startLine = regexp.MustCompile(`^(?:([A-Z]{3,10}) (\S+) HTTP/1\.[01]|HTTP/1\.[01] (\d{3})[^\r\n]*)\r\n`)

// Write describes the next write on the connection. dialer is true if the writer is the end that opened the connection.
func (c *Connection) Write(dialer bool, data []byte) Summary {
	d := &c.directions[1]
	if dialer {
		d = &c.directions[0]
	}
	if d.protocol == undecided {
		d.protocol = recognize(data)
	}
	switch d.protocol {
	case http1:
		return c.http1(d, data)
	case http2:
		return c.http2(&d.frames, dialer, data)
	case tls:
		text := Size(len(data)) + ", encrypted"
		return Summary{Type: fmt.Sprint("TLS port ", c.port), Text: text, Shape: text}
	}
	s := content(data)
	if s.Type = fmt.Sprint("TCP port ", c.port); isText(data) {
		if m := command.FindSubmatch(data); m != nil {
			s.Type = string(m[1])
		}
	}
	return s
}

// command matches the first word of a line-based protocol. In the Redis protocol, two length headers precede that word.
var command = regexp.MustCompile(`^(?:\*\d+\r\n\$\d+\r\n|[+-])?([A-Za-z]{2,16})\s`)

// recognize returns the protocol of a stream that starts with the data.
func recognize(data []byte) protocol {
	switch {
	case bytes.HasPrefix(data, []byte(preface)), startsWithSettings(data):
		return http2
	case startLine.Match(data):
		return http1
	case bytes.HasPrefix(data, []byte{0x16, 3}): // a handshake record
		return tls
	}
	return plain
}

// http1 describes a write that starts a request or a response, or continues a body.
func (c *Connection) http1(d *direction, data []byte) Summary {
	m := startLine.FindSubmatch(data)
	if m == nil || d.chunk > 0 {
		s := content(d.unchunk(data))
		s.Type, s.Control, s.Text = "HTTP body "+c.route, s.Text == "", cmp.Or(s.Text, "no data")
		return s
	}
	header, body, _ := bytes.Cut(data, []byte("\r\n\r\n"))
	d.chunked = bytes.Contains(bytes.ToLower(header), []byte("\ntransfer-encoding: chunked"))
	s := content(d.unchunk(body)).prefixed(string(m[2]), strings.ReplaceAll(string(header), "\r", "")+"\n")
	if m[1] != nil {
		c.route = route(string(m[2]))
		s.Type = string(m[1]) + " " + c.route
	} else {
		s.Type, s.Text = "HTTP "+string(m[3]), cmp.Or(s.Text, "no body")
	}
	return s
}

// unchunk returns the next bytes of a body without the framing of its chunks.
func (d *direction) unchunk(data []byte) (body []byte) {
	const lineEnd = len("\r\n")
	for d.chunked && len(data) > 0 {
		if d.chunk == 0 {
			line, rest, ends := bytes.Cut(data, []byte("\r\n"))
			size, err := strconv.ParseUint(string(line[:min(len(line), 16)]), 16, 30)
			if !ends || err != nil {
				break
			}
			d.chunk, data = int(size)+lineEnd, rest
		}
		n := min(d.chunk, len(data))
		body = append(body, data[:min(n, max(d.chunk-lineEnd, 0))]...)
		d.chunk, data = d.chunk-n, data[n:]
	}
	return append(body, data...)
}

// route returns the start of a request's path, up to the first element that is probably a key or an id.
func route(target string) string {
	const mostElements, longest = 3, 24
	path, _, _ := strings.Cut(target, "?")
	var kept []string
	for element := range strings.SplitSeq(strings.TrimPrefix(path, "/"), "/") {
		version := len(element) == 2 && element[0] == 'v'
		if len(kept) == mostElements || len(element) > longest || strings.ContainsAny(element, "0123456789") && !version {
			break
		}
		kept = append(kept, element)
	}
	return "/" + strings.Join(kept, "/")
}
