package docker

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/cluster/live"
	"faultlab/nodes/internal/rawio"
	"faultlab/nodes/wire"
)

// This file implements the node protocol on one connection.

const (
	lineMax    = 16 << 20 // bytes of one line from a node
	lineQueue  = 1 << 13  // lines that wait to be sent to one node
	backlogMax = 64 << 20 // bytes of lines from a third-party node that wait to be handled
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
	l := cmp.Or(m.line, m.dying)
	if l == nil {
		return
	}
	select {
	case l.out <- text:
	default:
	}
}

// encode returns the nth message of lab itself to the node.
func (m *member) encode(n uint64, word any) []byte {
	text, err := host.Protocol().Encode(word)
	if err == nil {
		text, err = wire.Message{Src: host.Lab, Dest: m.id, ID: n, Body: text}.Append(nil)
	}
	if err != nil {
		panic(err)
	}
	return text
}

// initOK returns the expected reply to the last of the opening messages, for errors.
func (m *member) initOK(opening []any) string {
	return fmt.Sprintf(`{"src":%q,"dest":"lab","body":{"type":"init_ok","in_reply_to":%d}}`, m.id, len(opening))
}

// errSilent is the error of a connection that stayed open until the deadline without a reply.
var errSilent = errors.New("it accepted the connection but sent nothing")

// greet connects once, and sends the opening messages, of which init is the last. A wrong reply is a *fault.
func (m *member) greet(ctx context.Context, opening []any) (l *line, err error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", m.c.containers.nodeAddress(m.id))
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			conn.Close()
		}
	}()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	for i, word := range opening {
		if _, err := conn.Write(m.encode(uint64(i+1), word)); err != nil {
			return nil, err
		}
	}
	in, n := bufio.NewReaderSize(rawio.Reader(conn), 1<<16), uint64(len(opening))
	for done := false; !done; {
		text, err := in.ReadSlice('\n')
		if err != nil && ctx.Err() != nil {
			return nil, errSilent
		} else if len(text) == 0 {
			return nil, err
		}
		msg, malformed := wire.ReadMessage(text)
		done = msg.Type == "init_ok" && msg.InReplyTo == n
		expected := done || msg.Type == "ctl_ok" && n > 1
		if err != nil || malformed != nil || !expected {
			return nil, &fault{what: fmt.Sprintf("answered init with %q; expected %s", short(text), m.initOK(opening))}
		}
	}
	l = &line{
		m: m, conn: conn, out: make(chan []byte, lineQueue), dead: make(chan struct{}),
		n: n, waits: map[uint64]chan wire.Message{},
	}
	go l.write()
	go func() {
		defer l.close()
		if err := l.read(in); err != nil {
			m.c.Post(m.c.Elapsed(), func() { l.violated(err) })
		} else {
			l.close() // before lost runs, for a boot that has not stored the line yet
			m.c.Post(m.c.Elapsed(), func() { m.lost(l) })
		}
	}()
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
	w := bufio.NewWriterSize(rawio.Writer(l.conn), 1<<16)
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

// read passes the node's messages to the event loop until the connection ends, or until the node violates the
// protocol, which is an error.
func (l *line) read(in *bufio.Reader) error {
	c, parse := l.m.c, l.parseLine
	if c.theirs != nil {
		parse = l.parseForeignLine
	}
	var backlog atomic.Int64
	var long []byte
	for {
		text, err := in.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			if long = append(long, text...); len(long) > lineMax {
				return violation(fmt.Errorf("a line of more than %d MiB", lineMax>>20), long)
			}
			continue
		}
		if err != nil {
			return nil
		}
		if len(long) > 0 {
			text, long = append(long, text...), nil
		}
		handle, err := parse(text)
		size := int64(len(text))
		switch {
		case err != nil:
			return violation(err, text)
		case handle == nil:
		case backlog.Add(size) > backlogMax && c.theirs != nil:
			return fmt.Errorf("flooded: more than %d MiB of replies are waiting to be handled", backlogMax>>20)
		case !c.Arrive(func() { backlog.Add(-size); handle() }):
			return fmt.Errorf("flooded: %d messages are waiting to be handled", live.InboxMax)
		}
	}
}

func violation(err error, text []byte) error {
	return fmt.Errorf("broke the protocol: %w: %q", err, short(text))
}

// violated reports the node as broken, unless it is a third-party node that was killed meanwhile.
func (l *line) violated(err error) {
	if l.m.line == l || l.m.c.theirs == nil {
		l.m.broke(fault{what: err.Error()})
	}
}

// decodeReply decodes the body of a message to a client.
func (c *Cluster) decodeReply(msg wire.Message) (any, error) {
	if msg.Type == "error" {
		return host.Protocol().Decode(msg.Body)
	}
	reply, err := c.codec.Decode(msg.Body)
	if errors.Is(err, wire.ErrUnknown) {
		err = fmt.Errorf("%w; expected one of %s, or error", err, strings.Join(c.codec.Names(), ", "))
	}
	return reply, err
}

// parseLine parses one line from a built-in node, and returns the function to run on the event loop, if any.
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
		reply, err := c.decodeReply(msg)
		return func() { c.replied(m, nodes.Request(msg.Dest, msg.InReplyTo), reply) }, err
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

// parseForeignLine is parseLine for a third-party node, whose messages are all for clients.
func (l *line) parseForeignLine(text []byte) (func(), error) {
	c := l.m.c
	msg, err := wire.ReadMessage(text)
	switch {
	case err != nil:
		return nil, fmt.Errorf(`%w; expected one message per line: `+
			`{"src":%q,"dest":CLIENT,"body":{"type":...,"in_reply_to":NUMBER,...}}`, err, l.m.id)
	case msg.InReplyTo == 0 && c.index[msg.Dest] != nil: // a client may have the name of a node
		return nil, fmt.Errorf("a message for %s was sent to lab; nodes must contact each other directly, "+
			"at the addresses in init", msg.Dest)
	case msg.InReplyTo == 0 || msg.Dest == host.Lab:
		return nil, nil
	}
	reply, err := c.decodeReply(msg)
	if err != nil {
		err = violation(err, text)
	}
	return func() {
		id, check := nodes.Request(msg.Dest, msg.InReplyTo), c.spec.System.CheckReply
		if k := c.calls[id]; check != nil && k != nil && k.unchecked != nil {
			err = cmp.Or(check(k.unchecked, reply, msg.Body), err)
			k.unchecked = nil
		}
		if err != nil {
			l.violated(err)
		} else {
			c.replied(l.m, id, reply)
		}
	}, nil
}

// control sends faults to a built-in node, and waits for the reply if wait is true. The death of the node is no error.
func (l *line) control(ctx context.Context, ctl host.Ctl, wait bool) error {
	answer := make(chan wire.Message, 1)
	l.mu.Lock()
	l.n++
	n := l.n
	l.waits[n] = answer
	l.mu.Unlock()
	select {
	case l.out <- l.m.encode(n, ctl):
	case <-l.dead:
		return nil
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
		return nil
	case <-ctx.Done():
		return fmt.Errorf("node %s does not answer", l.m.id)
	}
}
