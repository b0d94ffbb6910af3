package host

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"faultlab/nodes"
)

// port runs a teller that keeps at most some connections, and that has not got init.
func port(t *testing.T, most int) *tcp {
	sys := system(plain)
	sys.Knobs = []nodes.Knob{nodes.DurationKnob("pace", time.Second, time.Second, time.Minute, "a pace")}
	h, err := New(Config{System: sys, Dir: t.TempDir(), Out: io.Discard, HTTP: &HTTP{Requests: []any{Say{}}}})
	if err != nil {
		t.Fatal(err)
	}
	tr, err := ListenTCP("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	tr.(*tcp).clients.most = most
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- h.Run(ctx, tr) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return tr.(*tcp)
}

// A caller is a client's connection.
type caller struct {
	net.Conn
	lines *bufio.Reader
}

func call(t *testing.T, tr *tcp) caller {
	conn, err := net.Dial("tcp", tr.listener.Addr().String())
	if err != nil {
		t.Error(err)
		runtime.Goexit()
	}
	t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(time.Minute))
	return caller{conn, bufio.NewReader(conn)}
}

// hear returns the destination, the request's number, the type and the text of the next reply.
func (c caller) hear() string {
	var m struct {
		Dest string
		Body struct {
			Type, Text string
			InReplyTo  int `json:"in_reply_to"`
		}
	}
	line, err := c.lines.ReadBytes('\n')
	if err == nil {
		err = json.Unmarshal(line, &m)
	}
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(m.Dest, " ", m.Body.InReplyTo, " ", m.Body.Type, " ", m.Body.Text)
}

func (c caller) ask(src, body string) string {
	fmt.Fprintf(c, `{"src":%q,"dest":"a1","body":{"msg_id":1,%s}}`+"\n", src, body)
	return c.hear()
}

const alone = `"type":"init","node_id":"a1","node_ids":["a1"]`

func TestEachReplyOfCarelessClientsMatchesItsRequest(t *testing.T) {
	tr := port(t, clientsMax)
	call(t, tr).ask("operator", alone)
	var all sync.WaitGroup
	for seed := range uint64(8) {
		all.Go(func() {
			r := rand.New(rand.NewPCG(seed, 0))
			for round := range 15 { // each round reconnects
				c := call(t, tr)
				var lines string
				var want []string
				for i := range 1 + r.IntN(5) { // the requests are pipelined, and the sync delays their replies
					src, id := []string{"c1", "web:5000", "a1"}[r.IntN(3)], 1+r.IntN(2)
					text := fmt.Sprint("r", seed, "-", round, "-", i)
					lines += fmt.Sprintf(`{"src":%q,"dest":"a1","body":{"type":"say","msg_id":%d,"Text":"x ! <%s"}}`+"\n", src, id, text)
					want = append(want, fmt.Sprint(src, " ", id, " say ", text))
				}
				cut := r.IntN(len(lines))
				io.WriteString(c, lines[:cut])
				if r.IntN(4) == 0 { // it leaves a line half sent, and reads nothing
					c.Close()
					continue
				}
				io.WriteString(c, lines[cut:])
				time.Sleep(time.Duration(r.IntN(3)) * time.Millisecond)
				for _, reply := range want {
					if got := c.hear(); got != reply {
						t.Errorf("got the reply %q, want %q", got, reply)
					}
				}
				c.Close()
			}
		})
	}
	all.Wait()
}

func TestSilentConnectionsMakeRoomForNewOnes(t *testing.T) {
	const most = 4
	tr := port(t, most)
	lab := call(t, tr)
	lab.ask("lab", alone)
	busy, leaked := call(t, tr), call(t, tr)
	for range 3 * most {
		call(t, tr)
	}
	if got := call(t, tr).ask("c1", `"type":"say","Text":"<hi"`) + busy.ask("c1", `"type":"say","Text":"<hi"`); got != "c1 1 say hic1 1 say hi" {
		t.Fatalf("after a flood of connections, the replies are %q", got)
	}
	for range 3 * most {
		for _, c := range []caller{call(t, tr), busy} {
			if got := c.ask("c1", `"type":"say","Text":"<hi"`); got != "c1 1 say hi" {
				t.Fatal(got)
			}
		}
	}
	if got := leaked.hear(); got != "EOF" {
		t.Errorf("the silent connection got %q", got)
	}
	if lab.hear(); lab.ask("lab", `"type":"ctl"`) != "lab 1 ctl_ok " { // the first line is the event of the start
		t.Error("the lab's connection was closed")
	}
	tr.clients.mu.Lock()
	defer tr.clients.mu.Unlock()
	if n := len(tr.clients.all); n > most {
		t.Errorf("%d connections are open", n)
	}
}

func TestNewConnectionsReplaceUsedOnesAndNotEachOther(t *testing.T) {
	const most = 16
	tr := port(t, most)
	for range most {
		call(t, tr).ask("operator", alone)
	}
	for _, c := range []caller{call(t, tr), call(t, tr), call(t, tr), call(t, tr)} {
		if got := c.ask("c1", `"type":"say","Text":"<hi"`); got != "c1 1 say hi" {
			t.Error(got)
		}
	}
}

func TestPortRefusesWhatAClientMayNotSend(t *testing.T) {
	c := call(t, port(t, clientsMax))
	const knobs = alone + `,"topology":{"members":[{"id":"a1"}],"knobs":`
	for _, step := range [][2]string{
		{knobs + `{"pace":300}}`, `error pace must be a duration from 1s to 1m0s, not "300ns"`},
		{knobs + `{"paec":1}}`, `error teller has no knob "paec"`},
		{knobs + `{"pace":2000000000}}`, "init_ok"},
		{`"type":"noted"`, "error"},
		{`"type":"say","Text":"` + strings.Repeat(" ", 3*clientLineMax) + `"`, "error the line exceeds"},
		{`"type":"say","Text":"<hi` + strings.Repeat(" ", httpBodyMax-100) + `"`, "say hi"},
	} {
		if got := c.ask("c1", step[0]); !strings.Contains(got, step[1]) {
			t.Errorf("%.80s: got %q, want %q", step[0], got, step[1])
		}
	}
}
