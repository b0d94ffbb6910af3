package host

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// Say and Noted are the bodies of the system under test.
type (
	Say   struct{ Text string }
	Noted struct{ Text string }
)

// teller does what a request tells it, word by word: a letter is appended, "!" is a sync, "^n" a snapshot up to n, ">x"
// sends x to a2, "<x" replies, "*x" emits, "~x" sends x to itself, "@name,d" sets a timer, "?" replies with the time,
// "%" panics.
type teller struct{}

func (teller) Start(env nodes.Env) {
	_, first, records, err := env.Disk().Log("log").Read()
	env.Emit(Noted{fmt.Sprintf("%s %d %s %v", env.Boot(), first, records, err)})
}

func (teller) Receive(env nodes.Env, m nodes.Message) {
	if _, _, request := m.From.Request(); !request {
		env.Emit(Noted{fmt.Sprintf("%s said %s", m.From, m.Body.(Say).Text)})
		return
	}
	log := env.Disk().Log("log")
	for _, word := range strings.Fields(m.Body.(Say).Text) {
		switch rest := word[1:]; word[0] {
		case '!':
			env.Disk().Sync()
		case '^':
			var n uint64
			fmt.Sscan(rest, &n)
			log.Snapshot(n, []byte("to"+rest))
		case '>':
			env.Send("a2", Say{rest})
		case '<':
			env.Send(m.From, Say{rest})
		case '~':
			env.Send(env.ID(), Say{rest})
		case '*':
			env.Emit(Noted{rest})
		case '@':
			name, d, _ := strings.Cut(rest, ",")
			wait, _ := time.ParseDuration(d)
			env.After(wait, name)
		case '?':
			env.Send(m.From, Say{env.Now().Format(time.RFC3339Nano)})
		case '#':
			env.Send(m.From, Say{fmt.Sprint(env.Rand().Uint64())})
		case '&':
			for {
				env.After(0, "x")
				env.Send("a1", Say{})
			}
		case '%':
			var none []int
			_ = none[len(rest)]
		default:
			log.Append([]byte(word))
		}
	}
}

func (teller) Wake(env nodes.Env, timer string) { env.Emit(Noted{"woken by " + timer}) }

// watcher is a teller that is told of members.
type watcher struct{ teller }

func (watcher) Member(env nodes.Env, id nodes.ID, state nodes.MemberState) {
	env.Emit(Noted{fmt.Sprintf("%s is %s", id, [...]string{"alive", "suspect", "gone"}[state])})
}

func system(n func() nodes.Node) nodes.System {
	return nodes.System{Name: "teller", New: func(string) nodes.Node { return n() }, Bodies: []any{Say{}, Noted{}}}
}

func plain() nodes.Node { return teller{} }

// running is a host in this process, and its lab's line to it.
type running struct {
	t     *testing.T
	id    nodes.ID
	stop  context.CancelFunc
	ended chan error
	lines chan wire.Message
	to    io.Writer
	n     uint64
}

// pipe runs a host on stdio.
func pipe(t *testing.T, sys nodes.System, dir string) *running {
	in, to := io.Pipe()
	from, out := io.Pipe()
	return begin(t, sys, dir, NewStdio(in, out), to, from)
}

// dialled runs a host on TCP.
func dialled(t *testing.T, sys nodes.System, dir, address string) *running {
	tr, err := ListenTCP(address)
	if err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", tr.(*tcp).listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return begin(t, sys, dir, tr, conn, conn)
}

func begin(t *testing.T, sys nodes.System, dir string, tr Transport, to io.Writer, from io.Reader) *running {
	h, err := New(Config{System: sys, Dir: dir, Out: io.Discard})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	r := &running{t: t, id: "a1", stop: stop, ended: make(chan error, 1), lines: make(chan wire.Message, 1<<14), to: to}
	go func() { r.ended <- h.Run(ctx, tr) }()
	go func() {
		defer close(r.lines)
		dec := json.NewDecoder(from)
		for {
			var line json.RawMessage
			if dec.Decode(&line) != nil {
				return
			}
			m, err := wire.ReadMessage(line)
			if err != nil {
				panic(err)
			}
			r.lines <- m
		}
	}()
	t.Cleanup(stop)
	return r
}

func (r *running) write(line string) {
	if _, err := r.to.Write([]byte(line + "\n")); err != nil {
		r.t.Helper()
		r.t.Fatal(err)
	}
}

// lab says a word to the node and returns what it answers.
func (r *running) lab(body string) string {
	r.t.Helper()
	r.n++
	r.write(fmt.Sprintf(`{"src":"lab","dest":%q,"body":%s,"msg_id":%d}}`, r.id, strings.TrimSuffix(body, "}"), r.n))
	return r.until(func(m wire.Message) bool { return m.InReplyTo == r.n })
}

func (r *running) init(more string) string {
	r.t.Helper()
	return r.lab(`{"type":"init","node_id":"a1","node_ids":["a1","a2"],"seed":7` + more + `}`)
}

// tell gives the node a request, number n of the client.
func (r *running) tell(words string) {
	r.n++
	r.write(fmt.Sprintf(`{"src":"c1","dest":%q,"body":{"type":"say","msg_id":%d,"Text":%q}}`, r.id, r.n, words))
}

// next returns what the host says next, in short.
func (r *running) next() (m wire.Message, short string) {
	r.t.Helper()
	select {
	case m, ok := <-r.lines:
		if !ok {
			return m, "end"
		}
		var b struct {
			Text  string
			Event struct{ Text string }
			Line  string
		}
		if err := json.Unmarshal(m.Body, &b); err != nil {
			r.t.Fatal(err)
		}
		switch m.Type {
		case "event":
			return m, "*" + b.Event.Text
		case "log":
			return m, "log " + b.Line
		case "say":
			return m, fmt.Sprintf("%s %s", m.Dest, b.Text)
		}
		return m, string(m.Body)
	case <-time.After(10 * time.Second):
		r.t.Fatal("it says nothing")
	}
	panic("not reached")
}

func (r *running) until(is func(wire.Message) bool) string {
	r.t.Helper()
	for {
		if m, short := r.next(); is(m) || short == "end" {
			return short
		}
	}
}

func (r *running) want(words ...string) {
	r.t.Helper()
	for _, w := range words {
		if _, got := r.next(); got != w {
			r.t.Fatalf("it says %q, not %q", got, w)
		}
	}
}

// end asks it to end, and returns why it did.
func (r *running) end() error {
	r.t.Helper()
	r.stop()
	select {
	case err := <-r.ended:
		return err
	case <-time.After(10 * time.Second):
		r.t.Fatal("it does not end")
	}
	panic("not reached")
}

// two are two hosts that reach each other.
func two(t *testing.T, sys nodes.System) [2]*running {
	var pair [2]*running
	addresses := map[nodes.ID]string{}
	for i, id := range []nodes.ID{"a1", "a2"} {
		pair[i] = dialled(t, sys, t.TempDir(), free(t))
		pair[i].id = id
		addresses[id] = pair[i].to.(net.Conn).RemoteAddr().String()
	}
	text, _ := json.Marshal(addresses)
	for _, r := range pair {
		if got := r.lab(fmt.Sprintf(`{"type":"init","node_id":%q,"node_ids":["a1","a2"],"seed":7,"addresses":%s}`, r.id, text)); !strings.Contains(got, "init_ok") {
			t.Fatal(got)
		}
		r.want("*new 1 [] <nil>")
	}
	return pair
}

// free returns an address of which the next port is free too.
func free(t *testing.T) string {
	for {
		a, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		next := nextPort(a.Addr().String())
		b, err := net.Listen("tcp", next)
		a.Close()
		if err == nil {
			b.Close()
			return a.Addr().String()
		}
	}
}
