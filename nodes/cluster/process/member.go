package process

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/internal/excerpt"
	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/cluster/internal/starve"
	"faultlab/nodes/wire"
)

// A member holds the state of one node across restarts. Only the cluster's event loop uses it.
type member struct {
	c       *Cluster
	id      nodes.ID
	at      nodes.Member
	dir     string   // its working folder
	program []string // of the next boot

	up     bool   // it is running or starting
	life   uint64 // boots so far
	paused bool
	ready  bool          // it has replied to init and to the greeting
	early  []earlyLine   // lines that arrived before it was ready
	child  *child        // nil when it is down, or not yet started
	last   *child        // the latest, dead or alive
	busy   chan struct{} // closed when background work on its folder ends; nil if there was none
	booted time.Duration
	meter  *starve.Meter // measures the time that it has had for init; nil before its process starts
	failed error         // why it could not be started
	slow   int           // seconds in which it read nothing although lines were queued
	taken  uint64        // completed writes to it, as of one second ago

	unread []*tracedMessage // messages written to its input while it was paused

	kept []stored // the files of its folder, once the cluster is closed

	settled func() // called when the first boot has succeeded or failed

	own own
}

// An earlyLine is a message that is queued until its receiver has finished booting.
type earlyLine struct {
	text   []byte
	traced *tracedMessage
}

// The names under which the lab sends messages: labName to built-in nodes, and greeter to external programs.
const (
	labName          = host.Lab
	greeter nodes.ID = "c0"
)

const (
	earlyMax   = 1024 // lines kept for a node that boots
	watchEvery = time.Second
	slowMax    = 5 // seconds without reading
	quoteMax   = 200
)

// start boots the node. Its process starts outside the loop, and then receives init. The channel is closed when
// the process exists or could not be started.
func (m *member) start() <-chan struct{} {
	c := m.c
	m.up, m.ready, m.booted, m.life, m.slow = true, false, c.Now(), m.life+1, 0
	m.meter = nil
	m.traceBoot()
	life, old, busy, wipe, program, mark := m.life, m.last, m.busy, m.own.gone, m.program, fmt.Sprintf("%s/%s/%d", c.run, m.id, m.life)
	spawned := make(chan struct{})
	c.booting.Add(1)
	go func() {
		defer c.booting.Done()
		defer close(spawned)
		if old != nil {
			<-old.dead // and all its descendants, so the folder is free
		}
		if busy != nil {
			<-busy
		}
		if wipe {
			if err := empty(m.dir); err != nil {
				c.Arrive(func() { m.startFailed(life, err) })
				return
			}
		}
		k, err := c.spawn(m, program, mark)
		if err != nil {
			c.Arrive(func() { m.startFailed(life, &Unrunnable{program[0], err}) })
			return
		}
		c.Arrive(func() {
			m.last = k
			if m.life != life || !m.up {
				k.kill()
				return
			}
			m.child = k
			m.sendInit(k)
		})
	}()
	c.Post(c.Now()+bootTimeout, func() { m.overdue(life) })
	return spawned
}

// overdue is called when the timeout for a node's reply to "init" expires. Time that the node lost to a busy machine
// does not count. If the node still has not had its full time after startTimeout, it is stopped and reported as starved
// of CPU.
func (m *member) overdue(life uint64) {
	if m.life != life || !m.up || m.ready || m.paused {
		return
	}
	var had time.Duration
	if m.meter != nil {
		had = m.meter.Had()
	}
	now, last := m.c.Now(), m.booted+startTimeout
	switch left := bootTimeout - had; {
	case left <= bootTimeout/100:
		m.broke(fmt.Sprintf("did not answer init within %s; expected %s%s", bootTimeout, m.wantInit(), m.lastWords()))
	case now < last:
		m.c.Post(min(now+left, last), func() { m.overdue(life) })
	default:
		m.stop(nodes.Broken{What: starve.Reason(startTimeout, had), Starved: true})
	}
}

// startFailed handles a process that could not be started.
func (m *member) startFailed(life uint64, err error) {
	if m.life == life && m.up {
		m.failed = err
		m.broke("could not be started: " + err.Error())
	}
}

// sendInit sends init. A built-in node first receives its active faults.
func (m *member) sendInit(k *child) {
	topology := m.c.spec.Topology
	m.meter = starve.Watch(k.pid)
	if m.c.own {
		k.say(labName, 1, host.Ctl{Skew: &m.own.skew, Disk: &m.own.disk})
		k.say(labName, 2, host.Init{
			NodeID: m.id, NodeIDs: topology.IDs(), Topology: &topology, Seed: m.c.spec.Seed, Bug: m.c.spec.Bug, Boot: m.bootWord(),
		})
		return
	}
	k.say(greeter, 1, host.Init{NodeID: m.id, NodeIDs: topology.IDs()})
}

func (m *member) wantInit() string {
	if m.c.own {
		return "init_ok"
	}
	return fmt.Sprintf(`{"src":"%s","dest":"%s","body":{"type":"init_ok","in_reply_to":1}}`, m.id, greeter)
}

// inited handles the node's reply to "init". It then sends the greeting (a second setup request) if the system has one.
func (m *member) inited() {
	if greet := m.c.spec.System.Greet; greet != nil && !m.c.own {
		if body := greet(m.c.spec.Topology, m.id); body != nil {
			text, err := m.c.codec.Encode(body)
			if err != nil {
				panic(err)
			}
			m.child.sayText(greeter, 2, text)
			return
		}
	}
	m.greeted()
}

// greeted marks the node as ready, and delivers the lines that arrived while it booted.
func (m *member) greeted() {
	m.ready = true
	m.meter.Stop()
	early := m.early
	m.early = nil
	for _, e := range early {
		m.give(e.text, e.traced, "delayed by a boot")
	}
	if m.settled != nil {
		m.settled()
	}
}

// take delivers a line to the node. The line is dropped if the node is down, and queued if it is booting.
func (m *member) take(line []byte, traced *tracedMessage, delay string) {
	switch {
	case !m.up:
		traced.drop(receiverDown)
	case m.ready:
		m.give(line, traced, delay)
	case len(m.early) < earlyMax:
		m.early = append(m.early, earlyLine{line, traced})
	default:
		traced.drop(inputFull)
	}
}

// give queues a line for the standard input of the node's process, which must exist.
func (m *member) give(line []byte, traced *tracedMessage, delay string) {
	switch lost := m.child.send(line); {
	case lost != "":
		traced.drop(lost)
	case m.paused && traced != nil:
		m.unread = append(m.unread, traced)
	default:
		traced.receive(delay)
	}
}

// goDown kills the node's process and all its descendants. Lines that the process has already written are still
// handled. The parameters how and why describe the crash in the trace.
func (m *member) goDown(how string, why any) {
	m.traceCrash(how, why)
	m.own.goDown(m)
	m.meter.Stop()
	m.up, m.ready, m.paused, m.early = false, false, false, nil
	if m.child != nil {
		m.child.kill()
		m.child = nil
	}
}

// broke reports that the node misbehaved, and kills it.
func (m *member) broke(what string) { m.stop(nodes.Broken{What: what}) }

// stop ends the node and reports why.
func (m *member) stop(b nodes.Broken) {
	b.Node, b.At = m.id, m.c.Now()
	m.c.broken = append(m.c.broken, &b)
	m.goDown("crashed", b.What)
	if m.settled != nil {
		m.settled()
	}
}

// ended handles a process that exited without being killed.
func (m *member) ended(k *child) {
	if m.child != k {
		return
	}
	if m.c.own && m.stoppedByItsDisk(k) {
		return
	}
	m.c.notLab = m.c.notLab || k.code == notLabStatus
	what := fmt.Sprintf("exited unexpectedly with %s", k.exit)
	if crash, _ := host.LastWords(k.stderrText()); m.c.own && crash != "" {
		m.stop(nodes.Broken{What: crash, Cause: k.cause(crash)})
		return
	}
	if !m.ready {
		what += " before it answered init"
		if k.shell {
			what += " (it has no #! line, so " + shell + " ran it)"
		}
	}
	what += "; a node is expected to run until it is killed" + m.lastWords()
	m.stop(nodes.Broken{What: what, Cause: k.cause("")})
}

// lastWords returns the end of the process's standard error, as a clause to append to a sentence.
func (m *member) lastWords() string {
	if m.last == nil {
		return ""
	}
	text := m.last.stderrText()
	if text == "" {
		return "; it wrote nothing to standard error"
	}
	return "; " + excerpt.Stderr(strings.Split(text, "\n"))
}

// watch checks once per second that each node still reads its input. Nodes that a fault has stopped are exempt.
func (c *Cluster) watch() {
	c.After(watchEvery, c.watch)
	if c.Elapsed()-c.Now() > watchEvery/2 {
		return // a loop that is catching up calls watch in quick succession, and nodes have no time to read in between
	}
	for _, m := range c.members {
		if m.child == nil || m.paused || m.child.behind.Load() || c.waits.Starved(m.child.pid) {
			m.slow = 0
			continue
		}
		waiting, taken := m.child.backlog()
		if waiting == 0 || taken != m.taken {
			m.slow, m.taken = 0, taken
			continue
		}
		if m.slow++; m.slow >= slowMax {
			m.broke(fmt.Sprintf("stopped reading: for %d s it has read none of the %d lines waiting on standard input; "+
				"a node must read its input promptly%s", slowMax, waiting, m.lastWords()))
		}
	}
}

// odd returns the error for a protocol violation in a node's output.
func odd(what, want string) error { return &wire.Odd{What: what, Want: want} }

// parseLine parses one line from the node, in the reading goroutine. It returns the function that handles the line in
// the loop.
func (k *child) parseLine(text []byte) (func(), error) {
	c, m := k.c, k.m
	text = bytes.TrimSpace(text)
	if len(text) == 0 {
		return nil, nil
	}
	e, why := wire.Hear(text)
	if why != nil {
		return nil, why
	}
	if to := c.index[e.Dest]; to != nil {
		src := e.Src
		if src == "" {
			src = m.id
		}
		line := append(slices.Grow(bytes.Clone(text), 1), '\n')
		if e.Src == "" {
			var err error
			if line, err = (wire.Message{Src: src, Dest: e.Dest, Body: e.Body}).Append(nil); err != nil {
				return nil, odd("wrote an invalid message", err.Error())
			}
		}
		return func() {
			if to != m {
				c.carried++
			}
			traced := k.traceSend(e.Dest, wire.RawBody(e.Body))
			link, arrive := nodes.Link{From: m.id, To: e.Dest}, func(delay string) { to.take(line, traced, delay) }
			c.network.carry(m.at, to.at, len(line), traced, arrive, c.network.faults(wire.RawBody(e.Body), link))
			c.network.copyLate(link, len(line), arrive)
		}, nil
	}
	if s := c.services[e.Dest]; s != nil {
		return s.parseLine(k, e)
	}
	msg, why := e.Said()
	if why != nil {
		return nil, why
	}
	switch {
	case c.own && e.Dest == labName:
		return k.parseControl(msg)
	case !c.own && e.Dest == greeter:
		return k.parseHandshake(msg)
	}
	if len(text) > longReply {
		if k.long += len(text); k.long > longMax {
			return nil, odd(fmt.Sprintf("flooded: its replies of more than %d MiB add up to more than %d MiB",
				longReply>>20, longMax>>20), "shorter replies")
		}
	}
	reply, err := c.decode(msg)
	a := answer{msg.Dest, msg.InReplyTo, reply, err, len(text), wire.Short(text), msg.Body}
	return func() { m.replied(k, a) }, nil
}

// decode decodes the body of a node's reply.
func (c *Cluster) decode(msg wire.Message) (any, error) {
	reply, err := c.codec.Decode(msg.Body)
	if msg.Type == "error" && errors.Is(err, wire.ErrUnknown) {
		return host.Protocol().Decode(msg.Body)
	}
	return reply, err
}

// parseHandshake parses an external program's reply to "init", or to the setup request that follows it (the greeting).
func (k *child) parseHandshake(msg wire.Message) (func(), error) {
	switch {
	case msg.InReplyTo == 2:
		return func() {
			if m := k.m; m.child == k && !m.ready {
				m.greeted()
			}
		}, nil
	case msg.InReplyTo != 1 || msg.Type != "init_ok":
		return nil, odd("sent an invalid reply to init", k.m.wantInit())
	}
	heard := k.inited
	k.inited = true
	return func() {
		if m := k.m; m.child == k && !heard {
			m.inited()
		}
	}, nil
}

// An answer is a node's reply to a client.
type answer struct {
	to    nodes.ID
	n     uint64 // of the request
	reply any
	err   error // the body is not a known reply
	size  int   // of its line
	quote string
	body  []byte
}

// replied handles a node's reply to a client. A reply to a request that was never made is a bug in the node. A late or
// repeated reply is not.
func (m *member) replied(k *child, a answer) {
	c := m.c
	said := wire.Answer{To: a.to, Number: a.n, Err: a.err}
	call := c.calls[nodes.Request(a.to, a.n)]
	if call != nil {
		said.Asked = call.asked
	}
	asked, known := c.numbers[a.to]
	var traced *tracedMessage
	if known {
		traced = k.traceSend(tracedRequest(a.to, a.n), wire.RawBody(a.body))
	}
	if check := c.spec.System.CheckReply; check != nil && call != nil && call.unchecked != nil {
		err := check(call.unchecked, a.reply, a.body)
		if call.unchecked = nil; err != nil {
			if traced.drop(badReply); m.child == k {
				m.broke(err.Error())
			}
			return
		}
	}
	if why := said.Odd(asked, known, c.serviceNames()); why != nil {
		traced.drop(badReply)
		m.failProtocol(k, a.quote, why)
		return
	}
	if call == nil {
		traced.drop(clientGone)
		return
	}
	arrive := func(delay string) {
		id := nodes.Request(a.to, a.n)
		if call.Done == nil {
			traced.drop(clientGone)
		} else {
			traced.receive(delay)
		}
		c.answer(id, a.reply, true)
	}
	c.network.carry(m.at, call.from, a.size, traced, arrive,
		c.network.faults(nil, nodes.Link{From: m.id, To: nodes.Clients}, nodes.Link{From: m.id, To: call.from.ID}))
}

// failProtocol kills a node for a protocol violation.
func (m *member) failProtocol(k *child, quote string, why *wire.Odd) {
	if m.child == k {
		m.broke(why.Breach(quote))
	}
}
