package docker

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/holder"
	"faultlab/nodes/cluster/live"
	"faultlab/nodes/host"
	"faultlab/nodes/wire"
)

// A member is the lab's state for one node. The event loop owns it, except for the work of its connections' goroutines.
type member struct {
	c         *Cluster
	id        nodes.ID
	pair      pair
	can       holder.Abilities
	holder    *holder.Client
	addresses map[nodes.ID]string

	up     bool // it is supposed to be running
	paused bool
	line   *line      // to the node; nil when it is down
	boot   nodes.Boot // of the next boot
	booted time.Duration
	image  string // of the next boot
	// started is the image of the node's current container.
	started string

	skew   host.Skew       // the current clock fault, which outlasts a boot
	disk   host.DiskFaults // the current disk faults, which outlast a boot
	mended time.Duration   // when its disk was last healed; it may have died of the fault just before
	frames []host.Harm
	told   sent
	tears  uint64        // the number of its power losses; each has its own seed
	kept   []stored      // its disk, as it was when the cluster was closed
	unkept error         // why kept is incomplete
	busy   chan struct{} // closed when the sidecar has finished work on its disk; may be nil
	ending chan struct{} // closed when the kill by broke is done, which must precede a boot; may be nil
	said   []outputLine  // the output of its removed containers
}

// sent records the link faults that were last sent to the sidecar (as JSON) and to the node.
type sent struct {
	links  string
	unsure bool // the node may not have received its frame faults
}

// wanted returns all faults that the node itself must apply.
func (m *member) wanted() host.Ctl {
	frames := m.frames
	if frames == nil {
		frames = []host.Harm{}
	}
	return host.Ctl{Skew: &m.skew, Frames: frames, Disk: &m.disk}
}

const (
	lineMax    = 16 << 20 // bytes of one line from a node
	lineQueue  = 1 << 13  // lines that wait to be sent to one node
	redial     = 5 * time.Millisecond
	redialMax  = 200 * time.Millisecond // limits the backoff, which delays nodes that boot together
	quoteBytes = 200
)

// A line is one connection to a node.
type line struct {
	m    *member
	conn net.Conn
	out  chan []byte
	once sync.Once
	dead chan struct{} // closed when the connection is closed

	mu    sync.Mutex
	n     uint64 // messages of the lab itself
	waits map[uint64]chan wire.Message
}

func (l *line) close() {
	l.once.Do(func() {
		close(l.dead)
		l.conn.Close()
	})
}

// send queues one message for the node. It drops the message if the node is down or the queue is full.
func (m *member) send(text []byte) {
	if m.line == nil {
		return
	}
	select {
	case m.line.out <- text:
	default:
	}
}

// join connects to the node and sends init until the node answers. The node applies the faults in ctl before it boots.
func (m *member) join(ctx context.Context, boot nodes.Boot, ctl host.Ctl) (*line, error) {
	var last error
	for wait := redial; ctx.Err() == nil; wait = min(2*wait, redialMax) {
		l, err := m.tryJoin(ctx, boot, ctl)
		if err == nil {
			return l, nil
		}
		last = err
		if broken := (*refusal)(nil); errors.As(err, &broken) {
			break
		}
		select {
		case <-ctx.Done():
		case <-time.After(wait):
		}
		// The proxy of a published port accepts connections even for a dead node, so check the container.
		if exit, gone := m.c.engine.exited(ctx, m.pair.node); gone {
			return nil, fmt.Errorf("node %s exited while booting: %s", m.id, exit.text)
		}
	}
	return nil, fmt.Errorf("node %s did not answer init: %w", m.id, last)
}

// A refusal is a reply to init that is not an init_ok.
type refusal struct{ text string }

func (r *refusal) Error() string { return r.text }

func (m *member) tryJoin(ctx context.Context, boot nodes.Boot, ctl host.Ctl) (*line, error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, "tcp", m.pair.address)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	topology := m.c.spec.Topology
	init := host.Init{
		NodeID: m.id, NodeIDs: topology.IDs(), Topology: &topology, Addresses: m.addresses,
		Seed: m.c.spec.Seed, Bug: m.c.spec.Bug, Boot: boot.String(),
	}
	var text []byte
	for i, word := range []any{ctl, init} {
		body, err := host.Protocol().Encode(word)
		if err != nil {
			panic(err)
		}
		if text, err = (wire.Message{Src: host.Lab, Dest: m.id, ID: uint64(i + 1), Body: body}).Append(text); err != nil {
			panic(err)
		}
	}
	if _, err := conn.Write(text); err != nil {
		conn.Close()
		return nil, err
	}
	in := bufio.NewReaderSize(conn, 1<<16)
	for {
		text, err := in.ReadSlice('\n')
		if err != nil {
			conn.Close()
			return nil, err
		}
		msg, err := wire.ReadMessage(text)
		if err != nil {
			conn.Close()
			return nil, &refusal{fmt.Sprintf("it answered %q", short(text))}
		}
		if msg.Type == "error" {
			conn.Close()
			return nil, &refusal{fmt.Sprintf("it answered %s", short(msg.Body))}
		}
		if msg.Type == "init_ok" && msg.InReplyTo == 2 {
			break
		}
		if msg.Type != "ctl_ok" {
			conn.Close()
			return nil, &refusal{fmt.Sprintf("it sent a message before init_ok: %s", short(text))}
		}
	}
	l := &line{m: m, conn: conn, out: make(chan []byte, lineQueue), dead: make(chan struct{}), n: 2, waits: map[uint64]chan wire.Message{}}
	go l.write()
	go l.read(in)
	return l, nil
}

func short(text []byte) []byte {
	text = bytes.TrimSpace(text)
	if len(text) > quoteBytes {
		return append(append([]byte(nil), text[:quoteBytes]...), "..."...)
	}
	return text
}

func (l *line) write() {
	w := bufio.NewWriterSize(l.conn, 1<<16)
	for {
		select {
		case <-l.dead:
			return
		case text := <-l.out:
			_, err := w.Write(text)
			if err == nil && len(l.out) == 0 {
				err = w.Flush()
			}
			if err != nil {
				return // the reader finds out
			}
		}
	}
}

func (l *line) read(in *bufio.Reader) {
	c, m := l.m.c, l.m
	var long []byte
	for {
		text, err := in.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) && len(long) < lineMax {
			long = append(long, text...)
			continue
		}
		if err != nil {
			l.close()
			c.Arrive(func() { m.lost(l) })
			return
		}
		if len(long) > 0 {
			text = append(long, text...)
			long = nil
		}
		f, err := l.parseLine(text)
		if err != nil {
			what := fmt.Sprintf("broke the protocol: %v: %q", err, short(text))
			f = func() { m.broke(what) }
		}
		if f != nil && !c.Arrive(f) {
			c.Post(c.Elapsed(), func() { m.broke(fmt.Sprintf("flooded: %d messages are waiting to be handled", live.InboxMax)) })
			l.close()
			return
		}
	}
}

// parseLine parses one line from the node, and returns the function to run on the event loop, if any.
func (l *line) parseLine(text []byte) (func(), error) {
	c, m := l.m.c, l.m
	msg, err := wire.ReadMessage(text)
	if err != nil {
		return nil, err
	}
	if msg.Dest != host.Lab {
		if msg.InReplyTo == 0 {
			return nil, nil // to a client, but no reply
		}
		var reply any
		if msg.Type == "error" {
			reply, err = host.Protocol().Decode(msg.Body)
		} else {
			reply, err = c.codec.Decode(msg.Body)
		}
		if err != nil {
			return nil, err
		}
		id := nodes.Request(msg.Dest, msg.InReplyTo)
		return func() { c.replied(m, id, reply) }, nil
	}
	switch msg.Type {
	case "ctl_ok", "error", "init_ok":
		l.mu.Lock()
		wait := l.waits[msg.InReplyTo]
		delete(l.waits, msg.InReplyTo)
		l.mu.Unlock()
		if wait != nil {
			wait <- msg
		}
		return nil, nil
	}
	word, err := host.Protocol().Decode(msg.Body)
	if err != nil {
		return nil, err
	}
	switch w := word.(type) {
	case host.Event:
		event, err := c.codec.Decode(w.Event)
		if err != nil {
			return nil, err
		}
		return func() { c.Tell(w.At, func(at time.Duration) { c.spec.Observer.Event(at, m.id, event) }) }, nil
	case host.Reached:
		return func() { c.spec.Observer.Reached(m.id, w.Probe) }, nil
	case host.Log:
		return func() { c.Tell(w.At, func(at time.Duration) { c.spec.Observer.Log(at, m.id, w.Line) }) }, nil
	}
	return nil, fmt.Errorf("a node must not send %q to lab", msg.Type)
}

// ask sends a control message to the node. If wait is true, it waits for the reply.
func (l *line) ask(ctx context.Context, word any, wait bool) error {
	body, err := host.Protocol().Encode(word)
	if err != nil {
		panic(err)
	}
	answer := make(chan wire.Message, 1)
	l.mu.Lock()
	l.n++
	n := l.n
	l.waits[n] = answer
	l.mu.Unlock()
	text, err := wire.Message{Src: host.Lab, Dest: l.m.id, ID: n, Body: body}.Append(nil)
	if err != nil {
		panic(err)
	}
	select {
	case l.out <- text:
	case <-l.dead:
		return errGone
	case <-ctx.Done():
		return fmt.Errorf("node %s does not accept messages", l.m.id)
	}
	if !wait {
		return nil
	}
	select {
	case msg := <-answer:
		if msg.Type == "error" {
			return fmt.Errorf("node %s answers %s", l.m.id, short(msg.Body))
		}
		return nil
	case <-l.dead:
		return errGone
	case <-ctx.Done():
		return fmt.Errorf("node %s does not answer", l.m.id)
	}
}

// errGone is the error of a request to a node that has died.
var errGone = errors.New("the node died")

// apply sends faults to the node. A node that is down gets them when it boots, and a paused node reads them when it resumes.
func (m *member) apply(ctx context.Context, l *line, paused bool, ctl host.Ctl) error {
	if l == nil {
		return nil
	}
	if err := l.ask(ctx, ctl, !paused); err != nil && !errors.Is(err, errGone) {
		return err
	}
	return nil
}

// broke records the node as broken, and kills it.
func (m *member) broke(what string) {
	m.c.broken = append(m.c.broken, &nodes.Broken{Node: m.id, At: m.c.Now(), What: what})
	if m.line != nil {
		m.line.close()
	}
	m.markDown()
	before, killed := m.ending, make(chan struct{})
	m.ending = killed
	go func() {
		defer close(killed)
		m.c.engine.kill(context.Background(), m.pair.node)
		if before != nil {
			<-before
		}
	}()
}

// lost handles the end of a connection. If the node should be running, lost checks whether it has died, and reconnects if not.
func (m *member) lost(l *line) {
	if m.line != l {
		return // it was killed
	}
	m.line = nil
	if m.c.closed {
		return
	}
	paused, ctl := m.paused, m.wanted()
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), bootTimeout)
		defer cancel()
		if paused {
			return
		}
		exit, gone := m.c.engine.ended(ctx, m.pair.node)
		if gone {
			m.c.Arrive(func() { m.ended(exit) })
			return
		}
		again, err := m.join(ctx, nodes.Restart, ctl)
		m.c.Arrive(func() {
			switch {
			case err != nil && m.up && m.line == nil:
				m.broke(err.Error())
			case err == nil && m.up && m.line == nil:
				m.line = again
			case err == nil:
				again.close()
			}
		})
	}()
}

// stopped is the exit status of a node that stopped because of a disk failure.
const stopped = 3

// ended handles the exit of a node's process that the lab did not kill.
func (m *member) ended(e exit) {
	if !m.up || m.line != nil {
		return // it was killed meanwhile, or is up again
	}
	if e.status == stopped && m.failing() {
		m.markDown()
		m.tears++
		seed := tearSeed(m.c.spec.Seed, m.id, m.tears)
		m.c.spec.Observer.Log(m.c.Now(), m.id, "the node stopped because of a disk fault")
		h, busy := m.holder, make(chan struct{})
		m.busy = busy
		go func() {
			defer close(busy)
			ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
			defer cancel()
			if _, err := h.Do(ctx, holder.Request{Tear: &seed}); err != nil {
				m.c.Arrive(func() {
					m.c.spec.Observer.Log(m.c.Now(), m.id,
						fmt.Sprintf("cannot drop the node's unsynced writes: %v", err))
				})
			}
		}()
		return
	}
	m.broke(e.text)
}
