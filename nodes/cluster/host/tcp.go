package host

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// lingerTime is how long replies are still written to a client that has closed its sending side.
const lingerTime = 2 * time.Second

// silenceMax is how long a new connection may send nothing.
const silenceMax = time.Minute

// tcp is a transport for nodes that connect to each other directly. One port serves packets from other nodes, lines
// from clients and the lab, and HTTP.
type tcp struct {
	listener net.Listener
	clients  *clients
	in       Inbox
	stop     context.Context
	cancel   context.CancelFunc
	all      sync.WaitGroup // goroutines of connections that were accepted

	serveHTTP func(net.Conn, io.Reader) // nil if the host serves no HTTP

	joined   chan struct{} // closed by the first Join
	mu       sync.Mutex
	group    Group
	conns    map[net.Conn]*writer // accepted; nil for those of peers
	from     map[nodes.ID]net.Conn
	problems map[string]uint64 // see [tcp.count]

	// Only the host's loop uses these fields.
	gossip *gossip // nil unless the node watches members
	peers  map[nodes.ID]*peer
	harms  map[nodes.ID][]Quality
	rand   *rand.PCG
}

// ListenTCP returns a transport that listens on an address, host:port.
func ListenTCP(address string) (Transport, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("host: %w", err)
	}
	stop, cancel := context.WithCancel(context.Background())
	return &tcp{
		listener: listener, clients: newClients(), stop: stop, cancel: cancel, joined: make(chan struct{}),
		conns: map[net.Conn]*writer{}, from: map[nodes.ID]net.Conn{}, problems: map[string]uint64{},
		peers: map[nodes.ID]*peer{}, harms: map[nodes.ID][]Quality{},
	}, nil
}

func (t *tcp) Open(in Inbox, fail func(error)) {
	t.in = in
	t.all.Go(func() {
		for {
			conn, err := t.listener.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			}
			if err != nil { // too many open files, perhaps for a while only
				in.Logf("accept: %s", err)
				select {
				case <-t.stop.Done():
					return
				case <-time.After(backOffMin):
				}
				continue
			}
			c := t.clients.add(conn)
			t.all.Go(func() { t.serve(c) })
		}
	})
}

// serve reads one connection. The first byte shows whether it carries packets, HTTP or lines.
func (t *tcp) serve(accepted *client) {
	defer accepted.Close()
	conn := accepted.Conn
	if c, ok := conn.(*net.TCPConn); ok {
		_ = c.SetKeepAliveConfig(keepAlive)
	}
	r := bufio.NewReaderSize(accepted, writeSize)
	if !t.admit(conn) {
		return
	}
	defer t.forget(conn)
	_ = conn.SetReadDeadline(time.Now().Add(silenceMax)) // it fails only on a closed connection
	first, err := r.Peek(1)
	if err != nil || conn.SetReadDeadline(time.Time{}) != nil {
		return
	}
	if first[0] == greeting[0] {
		t.readPeer(accepted, r)
		return
	}
	if t.serveHTTP != nil && 'A' <= first[0] && first[0] <= 'Z' { // a method, with which no JSON value starts
		t.serveHTTP(conn, r)
		return
	}
	w := newWriter(conn)
	t.mu.Lock()
	t.conns[conn] = w
	t.mu.Unlock()
	lab := false
	err = readLines(r, t.in, w, func(m wire.Message) bool {
		if m.Src == Lab && !lab {
			lab = true
			accepted.exempt()
		}
		return lab
	})
	if errors.Is(err, bufio.ErrTooLong) {
		t.in.Logf("received a line of more than %d bytes from %s", lineMax, conn.RemoteAddr())
	}
	if err == nil && !lab { // a client may have finished sending but still be reading
		select {
		case <-w.ended:
		case <-t.stop.Done():
		case <-time.After(lingerTime):
		}
	}
	w.end()
	<-w.ended
}

func (t *tcp) admit(conn net.Conn) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stop.Err() != nil {
		return false
	}
	t.conns[conn] = nil
	return true
}

func (t *tcp) forget(conn net.Conn) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.conns, conn)
}

// readPeer reads the packets of another member. Its newest connection replaces earlier ones.
func (t *tcp) readPeer(conn *client, r io.Reader) {
	start := make([]byte, len(greeting))
	if _, err := io.ReadFull(r, start); err != nil || string(start) != greeting {
		return
	}
	text, err := readPacket(r)
	if err != nil {
		return
	}
	var h hello
	if err := json.Unmarshal(text, &h); err != nil {
		return
	}
	select { // a connection that arrives before Init waits for it
	case <-t.joined:
	case <-t.stop.Done():
		return
	}
	if why := t.acceptPeer(h, conn); why != "" {
		if _, due := t.count("rejected " + why); due { // the peer connects again for each message
			t.in.Logf("rejected a connection from %s (node %q): %s", conn.RemoteAddr(), h.Src, why)
		}
		return
	}
	conn.exempt()
	for {
		body, err := readPacket(r)
		switch {
		case errors.Is(err, errCorrupt):
			t.corrupt(h.Src)
		case errors.Is(err, errLength):
			t.in.Logf("closed the connection from %s: %s", h.Src, err)
			return
		case err != nil:
			return
		default:
			t.in.Body(h.Src, body)
		}
	}
}

// acceptPeer accepts a peer's connection and returns "", or returns the reason for rejecting it.
func (t *tcp) acceptPeer(h hello, conn net.Conn) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	system, version, _ := strings.Cut(h.System, versionSeparator)
	switch _, known := t.group.Addresses[h.Src]; {
	case h.Dest != t.group.Self || system != t.group.System:
		return fmt.Sprintf("the peer expected node %s of system %s", h.Dest, system)
	case version != t.group.Version:
		return "the peer runs a release with other messages; stop all nodes, and upgrade them together"
	case !known || h.Src == t.group.Self:
		return "the peer is not another member of this cluster"
	}
	if old := t.from[h.Src]; old != nil {
		old.Close()
	}
	t.from[h.Src] = conn
	return ""
}

func (t *tcp) corrupt(from nodes.ID) {
	if n, due := t.count("corrupt " + string(from)); due {
		t.in.Logf("dropped %d corrupt frames from %s so far", n, from)
	}
}

// count counts a problem, and reports whether to log it. That is so whenever its count doubles.
func (t *tcp) count(problem string) (n uint64, due bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.problems[problem]++
	return t.problems[problem], bits.OnesCount64(t.problems[problem]) == 1
}

func (t *tcp) Join(g Group) error {
	for _, id := range g.Members {
		if id != g.Self && g.Addresses[id] == "" {
			return fmt.Errorf("host: the address of %s is unknown", id)
		}
	}
	t.mu.Lock()
	t.group = g
	t.mu.Unlock()
	switch {
	case t.gossip != nil:
		t.gossip.move(g)
	case g.Watched:
		var err error
		if t.gossip, err = startGossip(t.stop, t.listener.Addr().(*net.TCPAddr), g, t.in); err != nil {
			return err
		}
	}
	for _, id := range g.Members {
		switch p := t.peers[id]; {
		case id == g.Self:
		case p != nil:
			p.move(g.Addresses[id])
		default:
			reached := func(bool) {}
			if t.gossip != nil {
				reached = func(ok bool) { t.gossip.reached(id, ok) }
			}
			t.peers[id] = newPeer(t.stop, hello{g.Self, id, g.System + versionSeparator + g.Version}, g.Addresses[id], reached)
			t.peers[id].reportLoss = func(n uint64) { // in a goroutine, because the event loop cannot wait for its own inbox
				go t.in.Logf("dropped %d messages to %s so far, because it was slow or unreachable", n, id)
			}
		}
	}
	if t.rand == nil {
		t.rand = nodes.Generator(g.Seed, "frames "+string(g.Self))
		close(t.joined)
	}
	return nil
}

func (t *tcp) Send(to nodes.ID, body []byte) {
	p := t.peers[to]
	if p == nil {
		return
	}
	data := appendPacket(make([]byte, 0, packetHead+len(body)), body)
	harms := t.harms[to]
	if len(harms) == 0 {
		p.send(data)
		return
	}
	t.harmed(p, to, data, harms)
}

func (t *tcp) Close(ctx context.Context) {
	t.listener.Close()
	for _, p := range t.peers {
		p.end()
	}
	for _, p := range t.peers {
		select {
		case <-p.done:
		case <-ctx.Done():
		}
	}
	t.cancel()
	if t.gossip != nil {
		select {
		case <-t.gossip.done:
		case <-ctx.Done():
		}
	}
	t.mu.Lock()
	var lines []*writer
	for conn, w := range t.conns {
		if w == nil {
			conn.Close()
		} else {
			lines = append(lines, w)
		}
	}
	t.mu.Unlock()
	for _, w := range lines {
		w.close(ctx)
	}
	t.all.Wait()
}
