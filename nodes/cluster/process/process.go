// Package process runs each node of a system as an operating system process that speaks the message protocol: JSON lines on
// standard input and output. Time and processes are real. The lab is the network: it carries every line, and injects the same
// faults as the simulator. A node is an external program ([Start]) or the built-in `lab node` ([StartOwn]), which also
// supports clock faults, disk faults and power loss. The package does not choose faults or check the system.
//
// A program runs as the lab's user, and is not confined unless it is in a [Cell]. Its input and output cannot hang the lab,
// exhaust its memory or crash it, because all buffers for the program are bounded.
package process

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"faultlab/internal/scratch"
	"faultlab/nodes"
	"faultlab/nodes/cluster/internal/pending"
	"faultlab/nodes/cluster/internal/silent"
	"faultlab/nodes/cluster/internal/starve"
	"faultlab/nodes/cluster/live"
	"faultlab/nodes/internal/envelope"
	"faultlab/nodes/wire"
)

const (
	bootTimeout  = 10 * time.Second // timeout for a node's reply to init
	startTimeout = 30 * time.Second // timeout for all nodes' replies, on an overloaded machine
	callTimeout  = 10 * time.Second // timeout for one operating system operation
	closeTimeout = 10 * time.Second // timeout for killed processes and their descendants to disappear
	endTimeout   = time.Second      // timeout for built-in nodes to exit on their own
)

// Cannot is the error for a machine that lacks a feature needed to run nodes as processes.
type Cannot struct{ Why string }

func (c *Cannot) Error() string { return c.Why }

// Check returns a *Cannot if nodes cannot run as processes on this machine, and nil otherwise.
func Check() error {
	if !supported {
		return &Cannot{"nodes cannot run as processes on this operating system, " +
			"because it has no process groups to kill or pause"}
	}
	return nil
}

// Unrunnable is the error of a program that cannot be started.
type Unrunnable struct {
	Path string
	Err  error
}

func (u *Unrunnable) Error() string { return u.Path + ": " + u.Err.Error() }
func (u *Unrunnable) Unwrap() error { return u.Err }

// A Cluster is a running system whose nodes are processes.
type Cluster struct {
	*live.Loop
	spec     nodes.Spec
	codec    *wire.Codec
	program  []string
	own      bool  // the program is lab node
	cell     *Cell // the sandbox of the nodes, or nil
	folder   *scratch.Folder
	begun    bool   // all nodes have booted, and the clock has started
	run      string // the mark of all processes of this run
	members  []*member
	index    map[nodes.ID]*member
	services map[nodes.ID]*service
	network  network
	carried  uint64 // messages from members to other members
	budget   budget // bytes of lines that are read but not yet handled

	envelopes envelope.Counter

	numbers map[nodes.ID]uint64 // requests of each client so far
	calls   map[nodes.ID]*call
	broken  []*nodes.Broken
	notLab  bool // a node exited with notLabStatus
	booting sync.WaitGroup
	closed  bool
	gone    chan struct{} // closed by Close

	waits starve.Monitor

	lateReply func(reply any) // see OnLateReply
}

// Carried returns how many messages members have sent to other members.
func (c *Cluster) Carried() uint64 { return c.carried }

// Stalls returns the intervals in which the machine was overloaded, in time order: the lab was suspended, or a node
// waited for a processor.
func (c *Cluster) Stalls() [][2]time.Duration { return c.waits.Stalls(c.Loop.Stalls()) }

// A call is a request that waits for its first reply or its timeout.
type call struct {
	from  nodes.Member
	asked string // the type of the request
	pending.Call

	unchecked any // the request, until System.CheckReply has seen a reply to it
}

// Start creates a cluster of the topology's members. Each runs the spec's program in its own working folder. Start
// returns at time zero, when all nodes have replied to the setup requests ("init" and the system's greeting). Run
// reports a node that failed to reply as broken. The error is an *Unrunnable if the program cannot be started, and a
// *Cannot if the machine lacks a needed feature.
func Start(spec nodes.Spec) (*Cluster, error) {
	if len(spec.Program) == 0 {
		return nil, errors.New("process: there is no program to run")
	}
	return start(spec, spec.Program, false, nil, nil)
}

func start(spec nodes.Spec, program []string, own bool, cell *Cell,
	http map[nodes.ID]netip.AddrPort) (c *Cluster, err error) {
	spec.Observer = silent.IfNil(spec.Observer)
	if err := Check(); err != nil {
		return nil, err
	}
	if len(spec.Topology.Members) == 0 {
		return nil, errors.New("process: the topology has no members")
	}
	codec, err := wire.New(spec.System.Bodies...)
	if err != nil {
		return nil, fmt.Errorf("process: system %s: %w", spec.System.Name, err)
	}
	if err := Runnable(program[0]); err != nil {
		return nil, err
	}
	inherit()
	Clean()
	c = &Cluster{
		Loop: live.New(), spec: spec, codec: codec, program: program, own: own, cell: cell, run: newRun(),
		index: map[nodes.ID]*member{}, services: map[nodes.ID]*service{}, numbers: map[nodes.ID]uint64{}, calls: map[nodes.ID]*call{},
		gone: make(chan struct{}),
	}
	c.budget.init(readMax)
	c.network.init(c)
	if c.folder, err = scratch.New("", folderPrefix); err != nil {
		return nil, fmt.Errorf("process: %w", err)
	}
	defer func() {
		if err != nil {
			c.Close()
			c = nil
		}
	}()
	for _, who := range spec.Topology.Members {
		_, service := spec.System.Services[string(who.ID)]
		if c.index[who.ID] != nil || service || !plain(who.ID) {
			return c, fmt.Errorf("process: the node name %q is invalid or already in use", who.ID)
		}
		m := &member{c: c, id: who.ID, at: who, dir: filepath.Join(c.folder.Path, string(who.ID)), program: program}
		if address, ok := http[who.ID]; ok {
			m.program = append(slices.Clip(program), "--http", address.String())
		}
		c.members = append(c.members, m)
		c.index[who.ID] = m
		if err := errors.Join(os.Mkdir(m.dir, 0o777), cell.makePrivate(m.dir, len(c.members))); err != nil {
			return c, fmt.Errorf("process: %w", err)
		}
	}
	for name, make := range spec.System.Services {
		c.serve(nodes.ID(name), make())
	}
	for _, s := range c.services {
		s.node.Start(s)
	}
	return c, c.bringUp()
}

// plain reports whether a name is valid both for a node and for a folder.
func plain(id nodes.ID) bool {
	return id != "" && id != nodes.Clients && id != labName && id != greeter && id != "." && id != ".." && !strings.ContainsAny(string(id), ":/\\ ")
}

// bringUp boots all nodes concurrently, and starts the clock.
func (c *Cluster) bringUp() error {
	waiting, up := len(c.members), make(chan struct{})
	for _, m := range c.members {
		m.settled = func() {
			m.settled = nil
			if waiting--; waiting == 0 {
				close(up)
			}
		}
		m.start()
	}
	err := c.Slowly(startTimeout+callTimeout, func(ctx context.Context) error {
		select {
		case <-up:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	})
	if err != nil {
		for _, m := range c.members {
			if m.settled != nil { // the lab was suspended for so long that overdue has not been called
				m.stop(nodes.Broken{What: starve.Reason(startTimeout, 0), Starved: true})
			}
		}
	}
	for _, m := range c.members {
		if _, ok := errors.AsType[*Unrunnable](m.failed); ok {
			return m.failed
		}
	}
	c.Begin()
	c.begun = true
	for _, b := range c.broken {
		b.At = 0
	}
	c.After(watchEvery, c.watch)
	go c.waits.Run(c.Elapsed, c.gone)
	return nil
}

// OnLateReply sets the function that gets a reply which follows its request's timeout. It applies to the requests that
// Call sends from now on. If late is nil, such replies are dropped.
func (c *Cluster) OnLateReply(late func(reply any)) { c.lateReply = late }

// Call sends a client's request to a node. Each client's requests are numbered from 1. done is called exactly once:
// with the first reply, or with ok set to false after the timeout given by wait. See also OnLateReply. A request
// to a node that does not exist or is down times out.
func (c *Cluster) Call(from nodes.Member, to nodes.ID, body any, wait time.Duration, done func(reply any, ok bool)) {
	if c.index[from.ID] != nil {
		from.ID = envelope.ClientPrefix + from.ID // lines and links cannot distinguish a client from a node of the same name
	}
	name := from.ID
	c.numbers[name]++
	n := c.numbers[name]
	id := nodes.Request(name, n)
	asked, _ := c.codec.Name(body)
	c.calls[id] = &call{from, asked, pending.Call{Done: done, Late: c.lateReply}, body}
	c.Post(c.Now()+max(wait, 0), func() { c.answer(id, nil, false) })
	text, err := c.codec.Encode(body)
	if err != nil {
		panic(err) // the request's type is not one of the system's bodies
	}
	line, err := wire.Message{Src: name, Dest: to, ID: n, Body: text}.Append(nil)
	if err != nil {
		panic(err)
	}
	if len(line) > maxRequestBytes && !c.own {
		panic(fmt.Sprintf("process: a request has %d bytes, but many programs cannot read a line of more than %d",
			len(line), maxRequestBytes))
	}
	if m := c.index[to]; m != nil {
		traced := c.traceSend(tracedRequest(name, n), to, body, "")
		c.network.carry(from, m.at, len(line), traced, func(delay string) { m.take(line, traced, delay) },
			c.network.faults(nil, nodes.Link{From: nodes.Clients, To: to}, nodes.Link{From: from.ID, To: to}))
	}
}

// maxRequestBytes is the longest line that a client sends.
const maxRequestBytes = 64 << 10

// answer completes a pending client request, unless it has already completed.
func (c *Cluster) answer(id nodes.ID, reply any, ok bool) {
	if k := c.calls[id]; k != nil && k.Answer(reply, ok) {
		delete(c.calls, id)
	}
}

// Run handles all events due at or before the given time. If a node crashes by itself or misbehaves, it stays down and
// Run immediately returns a *nodes.Broken. Run may be called again to continue.
func (c *Cluster) Run(until time.Duration) error {
	if c.closed {
		return errors.New("process: run: the cluster is closed")
	}
	for {
		if len(c.broken) > 0 {
			b := c.broken[0]
			c.broken = c.broken[1:]
			return b
		}
		if !c.Step(until, true, nil) {
			return nil
		}
	}
}

// end sends SIGTERM to all nodes, and waits up to endTimeout for them to exit.
func (c *Cluster) end() {
	late := time.After(endTimeout)
	for _, m := range c.members {
		if m.child != nil {
			signalGroup(m.child.pid, end)
		}
	}
	for _, m := range c.members {
		if m.child != nil {
			select {
			case <-m.child.dead:
			case <-late:
				return
			}
		}
	}
}

// Close kills all nodes and their descendants, keeps the contents of their folders in memory (see SaveDisks), and removes the
// folders. Built-in nodes first get time to sync their writes. Close is idempotent.
func (c *Cluster) Close() error {
	if c == nil || c.closed {
		return nil
	}
	c.closed = true
	if c.own {
		c.end()
	}
	close(c.gone)
	for _, m := range c.members {
		m.goDown(killed, nil)
	}
	c.budget.close()
	c.booting.Wait()
	var errs []error
	deadline := time.Now().Add(closeTimeout)
	for _, m := range c.members {
		if k := m.last; k != nil {
			k.kill() // it may have been starting when the member was killed
			select {
			case <-k.dead:
			case <-time.After(time.Until(deadline)):
				errs = append(errs, fmt.Errorf("process: %s did not exit after it was killed", m.id))
			}
		}
		if m.busy != nil {
			<-m.busy
		}
	}
	sweep(c.run+"/", c.folder.Path)
	c.keepDisks()
	errs = append(errs, c.folder.Remove())
	return errors.Join(errs...)
}
