// Package docker runs a system in containers. Each node has an unprivileged container, and a sidecar that owns its network and
// disk (see package holder). A node's address and partitions therefore outlive its process, and lab does not need root.
// Partitions apply only to the addresses of nodes, so clients and lab are never cut off. Time, network and disks are real;
// lab's own part is one event loop on one goroutine. The package neither chooses faults nor checks the system.
//
// [Compose] implements the life cycle of all containers. A [Cluster] runs its nodes as the services of a generated
// project, and adds the node protocol.
package docker

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/internal/pending"
	"faultlab/nodes/cluster/internal/silent"
	"faultlab/nodes/cluster/live"
	"faultlab/nodes/wire"
)

// nodePort is the port of a node inside its network. Gossip uses the next port.
const nodePort = 7000

const (
	bootTimeout = 15 * time.Second // for a node to answer init
	bootEach    = 2 * time.Second  // added for each node that boots at the same time
	callTimeout = 15 * time.Second // for a node to answer a control message
)

// Cannot is the error for a feature that this machine does not support.
type Cannot struct {
	Why string // one sentence
	Fix string // a command or other remedy; "" if there is none
}

func (c *Cannot) Error() string {
	if c.Fix == "" {
		return c.Why
	}
	return c.Why + "; " + c.Fix
}

// A Cluster is a running system.
type Cluster struct {
	*live.Loop
	containers *Compose
	spec       nodes.Spec
	codec      *wire.Codec
	theirs     *image // the third-party image that the nodes run; nil for built-in nodes
	members    []*member
	index      map[nodes.ID]*member

	numbers map[nodes.ID]uint64 // requests of each client so far
	calls   map[nodes.ID]*call
	broken  []*nodes.Broken
	served  bool // all have booted once
	closed  bool

	lateReply func(reply any) // see OnLateReply
}

// A call is a request that waits for its first reply or its timeout.
type call struct {
	from nodes.ID
	pending.Call

	unchecked any // the request, until System.CheckReply has seen a reply to it
}

// Start starts a cluster and returns when all nodes have booted, which is time zero. It first removes the leftovers of lab
// processes that have exited. If it fails, it removes everything that it started. The error is a *Cannot if this machine cannot
// run the cluster.
//
// Each node is this program, run with the command node. The program must therefore pass its arguments to cmd.Main; a test
// binary does so in TestMain. [StartImage] has no such requirement.
func Start(spec nodes.Spec) (*Cluster, error) { return StartPublished(spec, nil) }

// StartPublished is like [Start], and publishes the nodes in addresses there. Other nodes get a free port on loopback.
func StartPublished(spec nodes.Spec, addresses map[nodes.ID]netip.AddrPort) (*Cluster, error) {
	return begin(spec, addresses, func(context.Context, *engine) (*image, error) { return nil, nil })
}

// begin starts a cluster of the image that find returns, or of built-in nodes if find returns nil. For an image,
// the error is a *nodes.Broken if a node does not boot correctly.
func begin(spec nodes.Spec, addresses map[nodes.ID]netip.AddrPort,
	find func(context.Context, *engine) (*image, error)) (*Cluster, error) {
	if len(spec.Topology.Members) == 0 {
		return nil, errors.New("docker: the topology has no members")
	}
	codec, err := wire.New(spec.System.Bodies...)
	if err != nil {
		return nil, fmt.Errorf("docker: system %s: %w", spec.System.Name, err)
	}
	spec.Observer = silent.IfNil(spec.Observer)
	c := &Cluster{
		spec: spec, codec: codec,
		index: map[nodes.ID]*member{}, numbers: map[nodes.ID]uint64{}, calls: map[nodes.ID]*call{},
	}
	for _, id := range spec.Topology.IDs() {
		if c.index[id] != nil || id == "" || id == nodes.Clients || strings.ContainsAny(string(id), ":/ ") {
			return nil, fmt.Errorf("docker: the node name %q is invalid or already in use", id)
		}
		c.index[id] = &member{c: c, id: id}
		c.members = append(c.members, c.index[id])
	}
	ctx := context.Background()
	e, err := connectAndClean(ctx, true)
	if err != nil {
		return nil, err
	}
	if c.theirs, err = find(ctx, e); err != nil {
		return nil, err
	}
	c.containers, err = e.startNodes(ctx, spec, c.theirs, addresses)
	if err != nil {
		return nil, err
	}
	c.Loop = c.containers.Loop
	if err := c.greetAll(ctx); err != nil {
		if bad, is := errors.AsType[*BadImage](err); is { // report it once, not once per node
			err = bad
		}
		if c.theirs == nil || c.theirs.lab {
			err = explainTestBinary(err)
		}
		return nil, errors.Join(err, c.Close())
	}
	c.served = true
	if c.theirs == nil { // the files of an image are unknown, so they are not saved for rollbacks
		for i, m := range c.members {
			c.After(saveEvery*time.Duration(i+1)/time.Duration(len(c.members)), m.save)
		}
	}
	return c, nil
}

// greetAll connects to all nodes after their first start, and starts the clock.
func (c *Cluster) greetAll(ctx context.Context) error {
	err := inParallel(c.members, func(m *member) (err error) {
		m.service = c.containers.index[m.id]
		m.line, err = m.connect(ctx, nodes.New, m.wanted())
		if own, is := errors.AsType[*fault](err); is {
			return &nodes.Broken{Node: m.id, What: own.what, Cause: own.cause, Starved: own.starved}
		}
		m.up, m.boot = err == nil, nodes.Restart
		return err
	})
	if err != nil {
		return err
	}
	return c.containers.begin(c.theirs != nil && c.theirs.server)
}

// inParallel calls f concurrently for all elements. It returns the first *Cannot if there is one, and otherwise the joined
// errors.
func inParallel[T any](all []T, f func(T) error) error {
	errs := make([]error, len(all))
	var calls sync.WaitGroup
	for i, one := range all {
		calls.Go(func() { errs[i] = f(one) })
	}
	calls.Wait()
	for _, err := range errs {
		if cannot, ok := errors.AsType[*Cannot](err); ok {
			return cannot
		}
	}
	return errors.Join(errs...)
}

// OnLateReply sets the function that gets a reply which follows its request's timeout. It applies to the requests that
// Call sends from now on. If late is nil, such replies are dropped.
func (c *Cluster) OnLateReply(late func(reply any)) { c.lateReply = late }

// Call sends a request. The node sees it come from nodes.Request(from.ID, n), where n counts the client's requests from 1. done
// is called exactly once: with the first reply, or with ok false after wait. See also OnLateReply. A request to a node
// that does not exist or is down times out.
func (c *Cluster) Call(from nodes.Member, to nodes.ID, body any, wait time.Duration, done func(reply any, ok bool)) {
	c.numbers[from.ID]++
	id := nodes.Request(from.ID, c.numbers[from.ID])
	c.calls[id] = &call{from: from.ID, Call: pending.Call{Done: done, Late: c.lateReply}, unchecked: body}
	c.Post(c.Now()+max(wait, 0), func() { c.answer(id, nil, false) })
	m := c.index[to]
	text, err := c.codec.Encode(body)
	if err != nil {
		panic(err) // the lab sent a request type that its system does not declare
	}
	if m == nil {
		return
	}
	line, err := wire.Message{Src: from.ID, Dest: to, ID: c.numbers[from.ID], Body: text}.Append(nil)
	if err != nil {
		panic(err)
	}
	c.containers.CarryRequest(from.ID, to, func() { m.send(line) })
}

// answer completes a call, unless it is already complete.
func (c *Cluster) answer(id nodes.ID, reply any, ok bool) {
	if k := c.calls[id]; k != nil && k.Answer(reply, ok) {
		delete(c.calls, id)
	}
}

// replied passes a node's reply over the client link.
func (c *Cluster) replied(m *member, id nodes.ID, reply any) {
	k := c.calls[id]
	if k == nil {
		return
	}
	c.containers.CarryReply(k.from, m.id, func() { c.answer(id, reply, true) })
}

// Run handles all events up to and including the given time. If a node misbehaves, the node stays down and Run returns
// a *nodes.Broken immediately. Run may be called again to continue.
func (c *Cluster) Run(until time.Duration) error {
	err := c.containers.runWhile(until, func() bool { return len(c.broken) == 0 })
	if err == nil && len(c.broken) > 0 {
		err, c.broken = c.broken[0], c.broken[1:]
	}
	return err
}

// Stalls returns the intervals in which the machine was overloaded; see [Compose.Stalls].
func (c *Cluster) Stalls() [][2]time.Duration { return c.containers.Stalls() }

// Close stops all nodes, saves their disks (see SaveDisks), and removes everything that the cluster started. It is idempotent.
func (c *Cluster) Close() error {
	if c == nil || c.closed {
		return nil
	}
	c.closed = true
	ctx, cancel := uninterrupted(context.Background())
	defer cancel()
	inParallel(c.members, func(m *member) error {
		m.service.operation.Lock() // the sidecar may still be dropping the unsynced writes of a node that stopped
		defer m.service.operation.Unlock()
		if m.line != nil && c.theirs != nil { // it may wait for the end of its connection
			m.line.close()
		}
		err := c.containers.stop(ctx, m.service) // a container that does not stop is removed anyway
		if c.served && c.theirs == nil {
			if err == nil {
				m.kept, err = c.containers.engine.files(ctx, m.service.sidecar.container)
			}
			if err != nil {
				c.containers.Note(m.id, fmt.Sprintf("the node's disk was saved only in part: %v", err))
			}
		}
		if m.line != nil {
			m.line.close()
		}
		return nil
	})
	err := c.containers.Close()
	if c.theirs != nil {
		c.containers.reportNodeOutput()
	}
	return err
}
