package gateway

import (
	"bufio"
	"io"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	get     = "GET / HTTP/1.1\r\n\r\n"
	post    = "POST / HTTP/1.1\r\ncontent-length: 18\r\n\r\n" + get
	chunks  = "Transfer-Encoding: chunked\r\n\r\n12;x\r\n" + get + "\r\n1\r\n0\r\n0\r\nSum: 1\r\n\r\n"
	ok      = "HTTP/1.1 200 OK\r\n"
	sized   = ok + "Content-Length: 4\r\n\r\npaid"
	interim = "HTTP/1.1 100 Continue\r\n\r\n"
)

var exchanges = [][2]string{
	{get, sized}, {post, ok + chunks}, {"PUT / HTTP/1.1\r\n" + chunks, "HTTP/1.1 204 No Content\r\n\r\n"},
	{"HEAD / HTTP/1.1\r\n\r\n", ok + "Content-Length: 9\r\n\r\n"}, {post, interim + sized},
}

// A session passes bytes through a Conn in random pieces.
type session struct {
	Gateway
	conn Conn
	now  time.Duration
}

func newSession(seed uint64) *session {
	s := &session{}
	s.Gateway = Gateway{Now: func() time.Duration { return s.now }, Rand: rand.New(rand.NewPCG(seed, 0))}
	s.conn = s.Accept(netip.IPv6Loopback())
	return s
}

func (s *session) inject(form string) func() int {
	return s.Inject(Fault{Form: form, Status: 502, PerMille: 1000, Callers: []netip.Addr{netip.IPv6Loopback()}})
}

// request keeps the first line in one piece.
func (s *session) request(text string) (forwarded, replied string) {
	for n := strings.Index(text, "\n") + 1; text != ""; n = s.Rand.IntN(len(text) + 1) {
		forward, reply := s.conn.Receive([]byte(text[:n]))
		forwarded += string(forward)
		replied += string(reply)
		text = text[n:]
	}
	s.conn.ReadAll()
	return forwarded, replied
}

func (s *session) reply(text string) (sent string) {
	for text != "" {
		n := 1 + s.Rand.IntN(len(text))
		sent += string(s.conn.Send([]byte(text[:n])))
		text = text[n:]
	}
	return sent
}

// outcome returns the status or the error that Go's client finds in a reply.
func outcome(text string) string {
	reply, err := http.ReadResponse(bufio.NewReader(strings.NewReader(strings.TrimPrefix(text, interim))), nil)
	if err == nil {
		_, err = io.ReadAll(reply.Body)
	}
	if err != nil {
		return "broken"
	}
	return reply.Status
}

func TestFaultHitsExactlyTheNextRequestOfAConnection(t *testing.T) {
	wants := map[string]string{ErrorBefore: "502 Bad Gateway", ErrorAfter: "502 Bad Gateway", CutBody: "broken", NoAnswer: "broken"}
	for form, want := range wants {
		for seed := range uint64(300) {
			s := newSession(seed)
			for range s.Rand.IntN(5) {
				x := exchanges[s.Rand.IntN(len(exchanges))]
				if got, own := s.request(x[0]); got != x[0] || own != "" || s.reply(x[1]) != x[1] {
					t.Fatalf("seed %d: %q changed without a fault", seed, x)
				}
			}
			heal, x := s.inject(form), exchanges[s.Rand.IntN(len(exchanges))]
			forwarded, replied := s.request(x[0] + get)
			if form == ErrorBefore {
				x = [2]string{}
			}
			replied += s.reply(x[1])
			if heal() != 1 || forwarded != x[0] || outcome(replied) != want || s.conn.Finished() == (form == NoAnswer) {
				t.Fatalf("%s, seed %d: the service got %q, and the client %q", form, seed, forwarded, replied)
			}
		}
	}
}

func TestOtherProtocolsPassUnchanged(t *testing.T) {
	for _, start := range []string{"\x16\x03\x01", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "GET key\r\n", "*1\r\n"} {
		s := newSession(1)
		heal := s.inject(ErrorBefore)
		if got, _ := s.request(start + get); got != start+get || heal() != 0 || !s.Opaque() {
			t.Errorf("%q became %q", start, got)
		}
	}
}

func TestMalformedMessagesPassUnchanged(t *testing.T) {
	for seed := range uint64(3000) {
		s := newSession(seed)
		damage := func(text string) string {
			at := s.Rand.IntN(len(text))
			return text[:at] + []string{"", "\n", "-", "99999999999999999999"}[s.Rand.IntN(4)] + text[at+1:]
		}
		for _, i := range s.Rand.Perm(len(exchanges)) {
			request, reply := damage(exchanges[i][0]), damage(exchanges[i][1])
			if got, _ := s.request(request); got != request || s.reply(reply) != reply {
				t.Fatalf("seed %d: %q or %q changed", seed, request, reply)
			}
		}
	}
}

func TestCloseDropsARequestUnlessItsReplyIsComplete(t *testing.T) {
	for reply, want := range map[string]bool{"": true, interim: true, sized[:len(sized)-1]: true, sized: false, ok + "\r\nx": false} {
		s, dropped := newSession(1), false
		s.request(post)
		if len(s.Accepted()) > 0 {
			t.Error("a request is accepted before the service can have parsed it")
		}
		s.now += acceptDelay
		s.Watch(func(Drop) { dropped = true })
		s.reply(reply)
		s.conn.Close()
		if dropped != want || len(s.Accepted()) > 0 {
			t.Errorf("after %q, dropped is %t", reply, dropped)
		}
	}
}

func TestWatchReportsOnlyTheLaterRequestsThatTheServiceAccepts(t *testing.T) {
	for name, c := range map[string]struct {
		play func(s *session)
		want []bool // Killed of each drop
	}{
		"accepted":           {func(s *session) { s.request(post); s.now += time.Second }, []bool{false}},
		"killed":             {func(s *session) { s.request(post); s.now += time.Second; s.Kill() }, []bool{true}},
		"still being parsed": {func(s *session) { s.request(post) }, nil},
		"never read":         {func(s *session) { s.conn.Receive([]byte(post)); s.now += time.Second }, nil},
		"idle":               {func(s *session) { s.request(post); s.reply(sized); s.now += time.Second }, nil},
		"client left":        {func(s *session) { s.request(post); s.now += time.Second; s.conn.Release() }, nil},
		"lingering close":    {func(s *session) { s.conn.Close(); s.request(post); s.now += time.Second }, nil},
	} {
		s := newSession(1)
		var got []bool
		s.Watch(func(d Drop) { got = append(got, d.Killed) })
		c.play(s)
		s.conn.Close()
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
