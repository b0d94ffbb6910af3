package payload

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/http2/hpack"
)

// pair returns the record {1:key 2:revision 5:value}.
func pair(key string, revision byte, value string) string {
	return fmt.Sprintf("\x0a%c%s\x10%c\x2a%c%s", len(key), key, revision, len(value), value)
}

func frame(kind, flags byte, stream uint32, payload string) string {
	header := binary.BigEndian.AppendUint32(nil, uint32(len(payload))<<8|uint32(kind))
	return string(binary.BigEndian.AppendUint32(append(header, flags), stream)) + payload
}

func withLength(data string) string {
	return string(binary.BigEndian.AppendUint32(nil, uint32(len(data)))) + data
}

// headerEncoder returns a function that encodes names and values for one direction of a connection.
func headerEncoder() func(...string) string {
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	return func(fields ...string) string {
		block.Reset()
		for f := range slices.Chunk(fields, 2) {
			_ = encoder.WriteField(hpack.HeaderField{Name: f[0], Value: f[1]}) // a buffer cannot fail
		}
		return block.String()
	}
}

// A step is a write, and its type and text.
type step struct {
	dialer     bool
	data, want string
}

func conversations() map[string][]step {
	request, reply := headerEncoder(), headerEncoder()
	put := func(stream uint32, key string) string {
		return frame(headersFrame, endHeaders, stream, request(":path", "/store.v1.KV/Put", "content-type", "application/grpc")) +
			frame(dataFrame, endStream, stream, "\x00"+withLength(pair(key, 9, "5")))
	}
	first, second := put(1, "a"), put(3, "b") // the second has only indexes into the table of headers
	message := "\x00\x00\x00\x00" + withLength("\x08\x03\x12\x08"+pair("k", 7, "v"))
	return map[string][]step{
		"gRPC": {
			{false, frame(settingsFrame, 0, 0, ""), "HTTP/2 control: SETTINGS"},
			{true, preface + first, `gRPC KV/Put: "a" "5" in {1:"a" 2:9 5:"5"}`},
			{true, second[:4], "HTTP/2 control: part of a frame"},
			{true, second[4:], `gRPC KV/Put: "b" "5" in {1:"b" 2:9 5:"5"}`},
			{false, frame(headersFrame, endHeaders|endStream, 3, reply("grpc-status", "14", "grpc-message", "no leader")),
				`gRPC KV/Put reply: error 14 "no leader"`},
		},
		"HTTP/1": {
			{true, "PUT /v1/kv/12?sync HTTP/1.1\r\nHost: n1\r\n\r\n34", "PUT /v1/kv: /v1/kv/12?sync 34"},
			{false, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n", "HTTP 200: no body"},
			{false, fmt.Sprintf("%x\r\n%s\r\n", len(message), message), `HTTP body /v1/kv: "k" "v" in {1:3 2:{1:"k" 2:7 5:"v"}}`},
			{false, "a\r\nhello", "HTTP body /v1/kv: hello"},
			{false, "world\r\n0\r\n\r\n", "HTTP body /v1/kv: world"},
		},
		"lines": {
			{true, "PUB orders 2\r\n17\r\n", "PUB: PUB orders 2 17"},
			{true, "*2\r\n$3\r\nGET\r\n$1\r\nx\r\n", "GET: *2 $3 GET $1 x"},
			{false, "17\n", "TCP port 7000: 17"},
		},
		"binary": {
			{true, "\x01\xffuser/7\x00q$Z~\x80", `TCP port 7000: "user/7"`},
			{true, "\x00\x01\x02", "TCP port 7000: 3 bytes"},
		},
		"MessagePack": {
			{true, "\x84\xa7LastLog\xcd\x01\x07\xa7Success\xc2\xa4Term\x32\xa4Addr\xa7n1:7000", `TCP port 7000: LastLog=263 Success=false Term=50 "Addr" "n1:7000"`},
			{true, "\x82\xa5Delta\xd0\xff\xa4Term\xcd\x01", `TCP port 7000: "Delta" "Term"`},
			{true, "\x01\xa4value-17\x00", `TCP port 7000: "value-17"`},
		},
		"TLS": {{true, "\x16\x03\x01 random text", "TLS port 7000: 15 bytes, encrypted"}},
	}
}

func TestProtocolsAreRecognized(t *testing.T) {
	for name, steps := range conversations() {
		c := NewConnection(7000)
		for _, step := range steps {
			s := c.Write(step.dialer, []byte(step.data))
			if got := s.Type + ": " + s.Text; got != step.want || s.Control != (s.Type == "HTTP/2 control") {
				t.Errorf("%s: got %s (control: %t), want %s", name, got, s.Control, step.want)
			}
		}
	}
}

func TestPayloadShapeIgnoresNumbersButKeepsKindAndStrings(t *testing.T) {
	shape := func(data string) string { return Datagram([]byte(data)).Shape }
	beat := shape("\x08\x08\x10\x01")
	if shape("\x81\xa4Term\x01") != shape("\x81\xa4Term\x02") {
		t.Error("the shape of a MessagePack map has its number")
	}
	if beat != shape("\x08\x08\x10\x02") || beat == shape("\x08\x04\x10\x01") || shape(pair("a", 1, "b")) == shape(pair("a", 1, "c")) {
		t.Errorf("the shape of a heartbeat is %q", beat)
	}
}

func TestPageWriteShowsOnlyNewContent(t *testing.T) {
	var f File
	const counter = "\x00{}applied\x00\x00\x00\x00\x00\x00\x00"
	for _, step := range [][2]string{
		{pair("x", 1, "7") + counter + "A", `"x" "7" applied=65 in {1:"x" 2:1 5:"7"}`},
		{pair("x", 1, "7") + pair("x", 2, "8") + counter + "A", `"x" "8" in {1:"x" 2:2 5:"8"}`},
		{pair("x", 2, "8") + counter + "B", "applied=66"},
		{pair("x", 2, "8"), "4096 bytes, nothing new"},
	} {
		page := make([]byte, 4096)
		copy(page[16:], step[0])
		if got := f.Write(page).Text; got != step[1] {
			t.Errorf("got %s, want %s", got, step[1])
		}
	}
}

func TestALongBodyKeepsItsStrings(t *testing.T) {
	var data []byte
	for i := range 250 {
		data = append(append(data, pair(fmt.Sprint("key", i), 100, "v")...), 0)
	}
	if s := Datagram(data); !strings.HasSuffix(s.Body, `"key249" "v"`) {
		t.Errorf("the body is %s", s.Body)
	}
}

func FuzzAnyBytesHaveABoundedSummary(f *testing.F) {
	for _, steps := range conversations() {
		for _, step := range steps {
			f.Add([]byte(steps[0].data), []byte(step.data))
		}
	}
	f.Fuzz(func(t *testing.T, first, second []byte) {
		c := NewConnection(1)
		for _, s := range []Summary{c.Write(true, first), c.Write(true, second), Datagram(second), new(File).Write(second)} {
			if len(s.Text) > maxText || len(s.Body) > maxBody {
				t.Errorf("the text has %d bytes, and the body has %d", len(s.Text), len(s.Body))
			}
		}
	})
}
