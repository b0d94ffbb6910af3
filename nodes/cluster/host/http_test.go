package host

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

// startHTTP runs a teller, and returns the address of its transport and that of its HTTP-only port. The reply "no" is
// a definite failure.
func startHTTP(t *testing.T, init *Init, readTimeout time.Duration) []string {
	transport, err := ListenTCP("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	config := &HTTP{Requests: []any{Say{}}, Listener: listener, Status: func(_, reply any) int {
		if reply == (Say{"no"}) {
			return http.StatusConflict
		}
		return http.StatusOK
	}}
	h, err := New(Config{System: system(plain), Dir: t.TempDir(), Out: io.Discard, HTTP: config, Init: init})
	if err != nil {
		t.Fatal(err)
	}
	h.http.server.ReadTimeout = readTimeout
	ended := make(chan error)
	go func() { ended <- h.Run(t.Context(), transport) }()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Errorf("the host stopped: %v", err)
		}
	})
	return []string{transport.(*tcp).listener.Addr().String(), listener.Addr().String()}
}

func singleNode() *Init {
	return &Init{NodeID: "a1", NodeIDs: []nodes.ID{"a1"}, Addresses: map[nodes.ID]string{"a1": "a1.cluster.test:7000"}}
}

// sendRaw writes text to a new connection, and returns the reader of the replies.
func sendRaw(t *testing.T, address, text string) *bufio.Reader {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	go io.WriteString(conn, text)
	return bufio.NewReader(conn)
}

func expectResponse(t *testing.T, r *bufio.Reader, status int, part string) {
	t.Helper()
	response, err := http.ReadResponse(r, nil)
	if err != nil {
		t.Fatal(err)
	}
	body, _ := io.ReadAll(response.Body)
	if response.StatusCode != status || !strings.Contains(string(body), part) {
		t.Errorf("got %d %s, want %d with %s", response.StatusCode, body, status, part)
	}
}

func post(path, body string, headers ...string) string {
	headers = append(headers, "Host: a1:7000", fmt.Sprint("Content-Length: ", len(body)))
	return "POST " + path + " HTTP/1.1\r\n" + strings.Join(headers, "\r\n") + "\r\n\r\n" + body
}

func get(path, host string) string { return "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\n\r\n" }

func TestHTTPStatuses(t *testing.T) {
	const crash = `{"Text":"%"}` // fails the test if it reaches the node
	addresses := startHTTP(t, singleNode(), time.Minute)
	for _, c := range []struct {
		name, request string
		status        int
		part          string
	}{
		{"success", post("/say", `{"Text":"a ! <hi"}`), 200, `{"type":"say","Text":"hi"}` + "\n"},
		{"type in the body", post("/", `{"Text":"<hi","type":"say","msg_id":1}`), 200, "hi"},
		{"BOM and CRLF", post("/say", "\ufeff{\r\n\"Text\":\"<hi\"}\r\n"), 200, "hi"},
		{"definite failure", post("/say", `{"Text":"<no"}`), 409, `"no"`},
		{"no reply", post("/say?timeout=1ns", ""), 504, "outcome is unknown"},
		{"bad timeout", post("/say?timeout=2h", crash), 400, "at most 1m"},
		{"form", post("/say", "Text=x"), 400, "must be a JSON object"},
		{"two objects", post("/say", crash+crash), 400, "not valid JSON"},
		{"Latin-1", post("/say", "{\"Text\":\"<caf\xe9\"}"), 400, "invalid UTF-8"},
		{"high surrogate", post("/say", `{"Text":"<\uD83Dx"}`), 400, "surrogate"},
		{"low surrogate", post("/say", `{"Text":"<\\\ude00"}`), 400, "surrogate"},
		{"valid escapes", post("/say", `{"Text":"<\ud83d\uDE00\ufffd\\ud800"}`), 200, "\U0001f600\ufffd"},
		{"misspelled field", post("/say", `{"Txt":"x"}`), 400, "unknown field"},
		{"wrong field type", post("/say", `{"Text":1}`), 400, "Text cannot hold this number"},
		{"two types", post("/say", `{"type":"noted"}`), 400, "but the body has"},
		{"internal message", post("/noted", crash), 404, "types: say"},
		{"control message", post("/ctl", ""), 404, "unknown request type"},
		{"wrong method", get("/say", "a1"), 405, "POST /TYPE"},
		{"large body", post("/say", crash+strings.Repeat(" ", httpBodyMax)), 413, "exceeds"},
		{"large header", post("/say", crash, "X: "+strings.Repeat("x", 2*httpHeaderMax)), 431, "Too Large"},
		{"other origin", post("/say", crash, "Origin: http://page.test"), 403, "web pages"},
		{"other site", post("/say", crash, "Sec-Fetch-Site: same-site"), 403, "web pages"},
		{"line in a body", post("/", "\n"+`{"src":"c1","body":{"type":"say","msg_id":1,"Text":"%"}}`+"\n"), 404, "unknown"},
		{"rebound name", get("/health", "page.test:7000"), 403, "not allowed"},
		{"member's name", get("/health", "A1.cluster.test"), 200, "health"},
		{"IPv6", get("/health", "[::1]:7000"), 200, "health"},
		{"health", get("/health", "127.0.0.1:7000"), 200, `{"type":"health","node":"a1","system":"teller"}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, address := range addresses {
				expectResponse(t, sendRaw(t, address, c.request), c.status, c.part)
			}
		})
	}
}

func TestHTTPIsUnavailableUntilInitArrivesOnTheSamePort(t *testing.T) {
	address := startHTTP(t, nil, time.Minute)[0]
	requests := get("/health", "localhost") + post("/say", `{"Text":"<hi"}`)
	r := sendRaw(t, address, requests)
	expectResponse(t, r, 503, "has not started")
	expectResponse(t, r, 503, "no init yet")
	init := `{"src":"lab","body":{"type":"init","msg_id":1,"node_id":"a1","node_ids":["a1"]}}` + "\n"
	if line, err := sendRaw(t, address, init).ReadString('\n'); !strings.Contains(line, "init_ok") {
		t.Fatal(line, err)
	}
	r = sendRaw(t, address, requests)
	expectResponse(t, r, 200, "a1")
	expectResponse(t, r, 200, "hi")
}

func TestHTTPRequestsWithoutASessionReuseIdleSessions(t *testing.T) {
	type Put struct {
		Session string
		Number  uint64
	}
	var pool sessionPool
	first, release := pool.lend(Put{})
	concurrent, _ := pool.lend(Put{})
	release()
	named, _ := pool.lend(Put{"s", 7})
	later, _ := pool.lend(Put{})
	session := first.(Put).Session
	if concurrent.(Put).Session == session || named != (Put{"s", 7}) || later != (Put{session, 2}) {
		t.Errorf("got %v, %v, %v and %v", first, concurrent, named, later)
	}
}

func TestHTTPRejectsSlowRequests(t *testing.T) {
	address := startHTTP(t, singleNode(), 50*time.Millisecond)[0]
	request := post("/say", `{"Text":"%"} `)
	for _, length := range []int{2, strings.Index(request, "Host"), len(request) - 1} {
		expectResponse(t, sendRaw(t, address, request[:length]), 408, "incomplete after 50ms")
	}
}
