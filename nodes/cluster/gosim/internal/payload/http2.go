package payload

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/net/http2/hpack"
)

// preface starts the stream of an HTTP/2 client.
const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"

// The types and flags of frames (RFC 9113).
const (
	dataFrame, headersFrame, resetFrame, settingsFrame, goAwayFrame, continuationFrame = 0, 1, 3, 4, 7, 9

	endStream, endHeaders, padded, hasPriority = 0x1, 0x4, 0x8, 0x20
)

var frameNames = [...]string{
	"DATA", "HEADERS", "PRIORITY", "RST_STREAM", "SETTINGS", "PUSH_PROMISE", "PING", "GOAWAY", "WINDOW_UPDATE", "CONTINUATION",
}

const (
	frameHeader = 9
	maxFrame    = 1 << 16 // of a frame that is not DATA, only so many bytes are kept
	maxCalls    = 1 << 10 // open streams whose requests are remembered
)

// A call describes the request on one HTTP/2 stream.
type call struct {
	name string // "gRPC KV/Put", "GET /status"
	grpc bool
}

// frames is the state of one direction of an HTTP/2 connection. A frame may span writes.
type frames struct {
	header  []byte // of the current frame, as far as it has been written
	left    int    // bytes of its payload that have not been written
	payload []byte // unless it is a DATA frame
	decoder *hpack.Decoder
	fields  []hpack.HeaderField // that the decoder has found in the current frame
}

// A batch collects the contents of the HTTP/2 frames in one write.
type batch struct {
	names   []string // of the frames
	call    call     // of the first frame that belongs to a request
	notes   []string // for the text
	headers []string
	data    []byte
	matters bool // a frame does more than maintain the connection
}

func startsWithSettings(data []byte) bool {
	return len(data) >= frameHeader && data[0] == 0 && data[1] == 0 && data[2]%6 == 0 &&
		bytes.Equal(data[3:frameHeader], []byte{settingsFrame, 0, 0, 0, 0, 0})
}

// http2 describes the frames of a write.
func (c *Connection) http2(f *frames, dialer bool, data []byte) Summary {
	var b batch
	if f.decoder == nil {
		f.decoder = hpack.NewDecoder(4096, func(field hpack.HeaderField) { f.fields = append(f.fields, field) })
		f.decoder.SetAllowedMaxDynamicTableSize(maxFrame)
		f.decoder.SetMaxStringLength(maxFrame)
		if rest, found := bytes.CutPrefix(data, []byte(preface)); found {
			data, b.names = rest, []string{"preface"}
		}
	}
	for len(data) > 0 {
		data = c.readFrame(f, &b, dialer, data)
	}
	names := strings.Join(b.names, ", ")
	if !b.matters {
		return Summary{Type: "HTTP/2 control", Text: cmp.Or(names, "part of a frame"), Control: true}
	}
	s := b.content().prefixed(strings.Join(b.notes, " "), "")
	s.Body = clip(strings.TrimSpace(s.Body+"\n\n"+strings.Join(append(b.headers, "frames: "+names), "\n")), maxBody)
	s.Type, s.Text = cmp.Or(b.call.name, "HTTP/2"), cmp.Or(s.Text, names)
	if !dialer && b.call.name != "" {
		s.Type += " reply"
	}
	return s
}

// content describes the payload of the DATA frames. In gRPC the payload is a sequence of messages, each prefixed with a
// flag and a length.
func (b *batch) content() Summary {
	if !b.call.grpc || len(b.data) == 0 {
		return content(b.data)
	}
	var parts []part
	rest := b.data
	for len(rest) >= 5 && rest[0] == 0 && int64(binary.BigEndian.Uint32(rest[1:])) <= int64(len(rest)-5) {
		end := 5 + int(binary.BigEndian.Uint32(rest[1:]))
		parts, rest = append(parts, carve(rest[5:end])...), rest[end:]
	}
	return summarize(append(parts, carve(rest)...), len(b.data))
}

// readFrame takes the bytes of one frame from the data, and returns the rest.
func (c *Connection) readFrame(f *frames, b *batch, dialer bool, data []byte) (rest []byte) {
	if missing := frameHeader - len(f.header); missing > 0 {
		n := min(missing, len(data))
		if f.header, data = append(f.header, data[:n]...), data[n:]; n < missing {
			return nil
		}
		f.left = int(binary.BigEndian.Uint32(f.header) >> 8)
	}
	kind, flags, stream := f.header[3], f.header[4], binary.BigEndian.Uint32(f.header[5:])&(1<<31-1)
	n := min(f.left, len(data))
	if f.left -= n; kind == dataFrame {
		b.data = append(b.data, data[:min(n, maxScanned-len(b.data))]...)
	} else {
		f.payload = append(f.payload, data[:min(n, maxFrame-len(f.payload))]...)
	}
	if int(kind) < len(frameNames) && !slices.Contains(b.names, frameNames[kind]) {
		b.names = append(b.names, frameNames[kind])
	}
	if f.left == 0 && (kind == headersFrame || kind == continuationFrame) {
		c.readHeaders(f.decode(kind, flags), b, stream)
	}
	switch kind {
	case dataFrame, headersFrame, continuationFrame, resetFrame, goAwayFrame:
		b.call, b.matters = cmp.Or(b.call, c.calls[stream]), true
	}
	if f.left == 0 {
		if kind == resetFrame || !dialer && kind <= headersFrame && flags&endStream != 0 {
			delete(c.calls, stream)
		}
		f.header, f.payload = f.header[:0], f.payload[:0]
	}
	return data[n:]
}

// decode returns the fields of a complete HEADERS or CONTINUATION frame.
func (f *frames) decode(kind, flags byte) []hpack.HeaderField {
	block := f.payload
	if kind == headersFrame && flags&padded != 0 && len(block) > 0 {
		block = block[1:max(1, len(block)-int(block[0]))]
	}
	if kind == headersFrame && flags&hasPriority != 0 {
		block = block[min(5, len(block)):]
	}
	f.fields = f.fields[:0]
	if _, err := f.decoder.Write(block); err != nil || flags&endHeaders != 0 {
		_ = f.decoder.Close() // after an error, the fields so far are all that can be shown
	}
	return f.fields
}

// readHeaders notes the request or the status in header fields.
func (c *Connection) readHeaders(fields []hpack.HeaderField, b *batch, stream uint32) {
	values := map[string]string{}
	for _, f := range fields {
		if values[f.Name] = f.Value; len(b.headers) < 64 {
			b.headers = append(b.headers, f.Name+": "+f.Value)
		}
	}
	if path := values[":path"]; path != "" {
		if c.calls == nil || len(c.calls) >= maxCalls {
			c.calls = map[uint32]call{}
		}
		if strings.HasPrefix(values["content-type"], "application/grpc") {
			method := strings.TrimPrefix(path[strings.LastIndexByte(path, '.')+1:], "/") // without the package
			c.calls[stream] = call{"gRPC " + clip(method, 80), true}
		} else {
			c.calls[stream], b.notes = call{name: clip(values[":method"], 16) + " " + route(path)}, append(b.notes, path)
		}
	}
	if status := values[":status"]; status != "" && !c.calls[stream].grpc {
		b.notes = append(b.notes, "status "+status)
	}
	if status := values["grpc-status"]; status != "" && status != "0" {
		b.notes = append(b.notes, fmt.Sprintf("error %s %q", status, values["grpc-message"]))
	}
}
