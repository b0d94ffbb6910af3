package host

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"reflect"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"

	"faultlab/internal/text"
	"faultlab/nodes/wire"
)

// Limits of an HTTP request.
const (
	httpBodyMax      = 1 << 20 // bytes
	httpReplyTime    = 5 * time.Second
	httpReplyTimeMax = time.Minute
)

// HTTP configures a host to serve clients over HTTP, on the port of its TCP transport. POST /TYPE passes a JSON request
// to the node and returns its reply. GET /health reports whether the node runs.
type HTTP struct {
	Requests []any                        // one value of each type that clients may send
	Status   func(request, reply any) int // the status of a reply that is not a wire.Error
	Listener net.Listener                 // an optional further port, which the host closes when it stops
}

// An httpAdapter translates between HTTP and the messages of a host's event loop.
type httpAdapter struct {
	h        *Host
	requests *wire.Codec
	server   *http.Server
	sessions sessionPool
}

// An httpReply is a status and a JSON body.
type httpReply struct {
	status int
	body   []byte
}

func httpError(status int, code wire.Code, format string, args ...any) *httpReply {
	body, _ := protocol.Encode(wire.Error{Code: code, Text: fmt.Sprintf(format, args...)})
	return &httpReply{status, body}
}

func badRequest(format string, args ...any) *httpReply {
	return httpError(http.StatusBadRequest, wire.Malformed, format, args...)
}

// ServeHTTP implements http.Handler.
func (a *httpAdapter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	reply := a.route(w, r)
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(reply.status)
	_, _ = w.Write(append(reply.body, '\n'))
}

func (a *httpAdapter) route(w http.ResponseWriter, r *http.Request) *httpReply {
	name := strings.Trim(r.URL.Path, "/")
	switch {
	case r.Header.Get("Origin") != "" || cmp.Or(r.Header.Get("Sec-Fetch-Site"), "none") != "none":
		return httpError(http.StatusForbidden, wire.NotSupported, "web pages may not send requests to a node")
	case !a.allowsHost(r):
		return httpError(http.StatusForbidden, wire.NotSupported,
			"the host %.80q is not allowed: use an IP address, localhost or a service name", r.Host)
	case name == "health":
		group := a.group()
		if group.Self == "" {
			return httpError(http.StatusServiceUnavailable, wire.Unavailable, "the node has not started, or is stalled")
		}
		return &httpReply{http.StatusOK, fmt.Appendf(nil, `{"type":"health","node":%q,"system":%q}`, group.Self, group.System)}
	case r.Method != http.MethodPost:
		w.Header().Set("Allow", http.MethodPost)
		return httpError(http.StatusMethodNotAllowed, wire.NotSupported, "%s", a.usage())
	}
	timeout, err := time.ParseDuration(cmp.Or(r.URL.Query().Get("timeout"), httpReplyTime.String()))
	if err != nil || timeout <= 0 || timeout > httpReplyTimeMax {
		return badRequest("timeout must be a positive duration of at most %s, such as 20s", httpReplyTimeMax)
	}
	text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, httpBodyMax))
	switch {
	case errors.As(err, new(*http.MaxBytesError)):
		return httpError(http.StatusRequestEntityTooLarge, wire.Malformed, "the body exceeds %d bytes", httpBodyMax)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return a.tooSlow()
	case err != nil:
		return badRequest("read the body: %s", err)
	}
	request, rejection := a.decode(name, text)
	if rejection != nil {
		return rejection
	}
	request, release := a.sessions.lend(request)
	defer release()
	return a.call(request, timeout)
}

func (a *httpAdapter) usage() string {
	types := cmp.Or(strings.Join(a.requests.Names(), ", "), "none")
	return "use GET /health, or POST /TYPE with a JSON body; this system's types: " + types
}

func (a *httpAdapter) tooSlow() *httpReply {
	return httpError(http.StatusRequestTimeout, wire.Malformed, "the request was incomplete after %s", a.server.ReadTimeout)
}

// allowsHost prevents DNS rebinding. It rejects every name that a public DNS zone could have, except those of the members.
func (a *httpAdapter) allowsHost(r *http.Request) bool {
	hostname := func(address string) string { return (&url.URL{Host: address}).Hostname() }
	name := hostname(r.Host)
	if !strings.Contains(name, ".") || net.ParseIP(name) != nil {
		return true
	}
	for _, address := range a.group().Addresses {
		if strings.EqualFold(hostname(address), name) {
			return true
		}
	}
	return false
}

// decode returns the request in a body, or the reply that rejects it. name is the type in the path, or "". Unknown fields
// are rejected, because a misspelled field would silently mean zero.
func (a *httpAdapter) decode(name string, body []byte) (request any, rejection *httpReply) {
	var fields map[string]json.RawMessage
	data := bytes.TrimSpace(text.Decode(body))
	if len(data) > 0 && data[0] != '{' {
		return nil, badRequest("the body must be a JSON object in UTF-8, but starts with %.20q", data)
	}
	if err := json.Unmarshal(data, &fields); err != nil && len(data) > 0 {
		return nil, badRequest("the body is not valid JSON: %s", err)
	}
	if !validUnicode(body) {
		return nil, badRequest("the body has invalid UTF-8, or an escape of half a surrogate pair")
	}
	typeName := name
	if tag := fields["type"]; tag != nil && json.Unmarshal(tag, &typeName) != nil {
		return nil, badRequest("the field type must be a string")
	}
	if name != "" && typeName != name {
		return nil, badRequest("the path has the type %.40q, but the body has %.40q", name, typeName)
	}
	zero, known := a.requests.Zero(typeName)
	if !known {
		return nil, httpError(http.StatusNotFound, wire.NotSupported, "unknown request type %.40q: %s", typeName, a.usage())
	}
	delete(fields, "type")
	delete(fields, "msg_id")
	data, _ = json.Marshal(fields)
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	value := reflect.New(reflect.TypeOf(zero))
	err := decoder.Decode(value.Interface())
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return nil, badRequest("%s: the field %.80s cannot hold this %.40s", typeName, mismatch.Field, mismatch.Value)
	}
	if err != nil {
		return nil, badRequest("%s: %.200s", typeName, err)
	}
	return value.Elem().Interface(), nil
}

// jsonEscape matches an escaped surrogate pair, a lone surrogate, or the first two bytes of any other escape.
var jsonEscape = regexp.MustCompile(`\\(?i:ud[89ab]..\\ud[c-f]..|ud[89a-f]..|.)`)

// validUnicode reports whether the strings of a JSON text decode without loss. Package json replaces invalid UTF-8 and
// lone surrogates with U+FFFD, so different keys would become the same key.
func validUnicode(text []byte) bool {
	for _, escape := range jsonEscape.FindAll(text, -1) {
		if len(escape) == len(`\ud800`) {
			return false
		}
	}
	return utf8.Valid(text)
}

// A replyLine is a Line for one reply. Its capacity is 1.
type replyLine chan []byte

// Write implements Line.
func (l replyLine) Write(line []byte) bool {
	select {
	case l <- bytes.Clone(line):
		return true
	default:
		return false
	}
}

// call passes a request to the node, and waits for the reply.
func (a *httpAdapter) call(request any, timeout time.Duration) *httpReply {
	m := wire.Message{Src: "http", ID: 1}
	back := make(replyLine, 1)
	line, queued := roundTrip(a.h, timeout, arrival{from: m.From(), body: request, m: m, back: back}, back)
	if !queued {
		return httpError(http.StatusServiceUnavailable, wire.Unavailable, "the node is overloaded")
	}
	if line == nil {
		return httpError(http.StatusGatewayTimeout, wire.Timeout, "no reply within %s: the outcome is unknown", timeout)
	}
	envelope, _ := wire.ReadEnvelope(line) // the host wrote the line
	reply, err := a.h.codec.Decode(envelope.Body)
	if err != nil {
		return httpError(http.StatusGatewayTimeout, wire.Crash, "decode the reply: %s", err)
	}
	body, _ := a.h.codec.Encode(reply) // without in_reply_to
	failure, isError := reply.(wire.Error)
	switch {
	case !isError:
		return &httpReply{a.h.cfg.HTTP.Status(request, reply), body}
	case failure.Code == wire.Unavailable:
		return &httpReply{http.StatusServiceUnavailable, body}
	case failure.Code == wire.Malformed:
		return &httpReply{http.StatusBadRequest, body}
	case failure.Code.Definite():
		return &httpReply{http.StatusConflict, body}
	}
	return &httpReply{http.StatusGatewayTimeout, body}
}

// group returns the node's cluster. It returns the zero Group before Init, or if the event loop does not respond.
func (a *httpAdapter) group() Group {
	result := make(chan Group, 1)
	group, _ := roundTrip(a.h, httpReplyTime, arrival{inspect: result}, result)
	return group
}

// roundTrip queues an input for the event loop, and returns its result. The result is zero after the timeout, or if the
// host stops first. queued is false if the queue is full.
func roundTrip[T any](h *Host, timeout time.Duration, in arrival, out <-chan T) (result T, queued bool) {
	select {
	case h.in <- in:
	default:
		return result, false
	}
	select {
	case result = <-out:
	case <-time.After(timeout):
	case <-h.quit:
		if len(out) > 0 {
			result = <-out
		}
	}
	return result, true
}
