// Package docker runs a system in containers. Each node has an unprivileged container, and a sidecar that owns its network and
// disk (see package holder). A node's address and partitions therefore outlive its process, and lab does not need root.
// Partitions apply only to the addresses of nodes, so clients and lab are never cut off. Time, network and disks are real;
// lab's own part is one event loop on one goroutine. The package neither chooses faults nor checks the system.
package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/holder"
	"faultlab/nodes/cluster/internal/silent"
	"faultlab/nodes/cluster/live"
	"faultlab/nodes/wire"
)

// nodePort is the port of a node inside its network. Gossip uses the next port.
const nodePort = 7000

const (
	bootTimeout  = 15 * time.Second // for a node to answer init
	bootEach     = 2 * time.Second  // added for each node that boots at the same time
	callTimeout  = 15 * time.Second // for one call to the engine
	startTimeout = 2 * time.Minute  // for the engine to start all of a cluster's containers
	closeTimeout = time.Minute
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
	spec    nodes.Spec
	codec   *wire.Codec
	engine  *engine
	run     string // the name prefix and label of the cluster's Docker resources
	image   string // that nodes run at first
	theirs  *image // the third-party image that nodes run, if any; sidecars then run image
	can     holder.Abilities
	members []*member
	index   map[nodes.ID]*member

	numbers map[nodes.ID]uint64 // requests of each client so far
	calls   map[nodes.ID]*call
	harms   []*harm
	clients *clientLinks
	dark    map[nodes.ID]bool // nodes that lost power and have not booted; their replies are dropped
	broken  []*nodes.Broken
	probes  uint64
	served  bool // all have booted once
	closed  bool

	guard   *guard
	forgets bool // disks acknowledge an fsync without syncing
}

// A call is a request that waits for its first reply or its timeout.
type call struct {
	from, to nodes.ID
	done     func(any, bool)

	unchecked any // the request, until System.CheckReply has seen a reply to it
}

// Start starts a cluster and returns when all nodes have booted, which is time zero. It first removes the leftovers of lab
// processes that have exited. If it fails, it removes everything that it started. The error is a *Cannot if this machine cannot
// run the cluster.
//
// Each node is this program, run with the command node. The program must therefore pass its arguments to cmd.Main; a test
// binary does so in TestMain. [StartImage] has no such requirement.
func Start(spec nodes.Spec) (*Cluster, error) { return start(spec, "") }

// start starts a cluster of built-in nodes or, if ref is not empty, of that image. For an image, the error is a *nodes.Broken
// if a node does not boot correctly.
func start(spec nodes.Spec, ref string) (*Cluster, error) {
	return begin(spec, func(ctx context.Context, e *engine) (*image, error) {
		if ref == "" {
			return nil, nil
		}
		theirs, err := e.foreign(ctx, ref)
		if err == nil {
			theirs.words = words(spec)
		}
		return theirs, err
	})
}

// begin starts a cluster of the image that find returns, or of built-in nodes if find returns nil.
func begin(spec nodes.Spec, find func(context.Context, *engine) (*image, error)) (*Cluster, error) {
	if len(spec.Topology.Members) == 0 {
		return nil, errors.New("docker: the topology has no members")
	}
	codec, err := wire.New(spec.System.Bodies...)
	if err != nil {
		return nil, fmt.Errorf("docker: system %s: %w", spec.System.Name, err)
	}
	spec.Observer = silent.IfNil(spec.Observer)
	ctx := context.Background()
	e, err := connect(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := e.clean(ctx, false); err != nil {
		return nil, err
	}
	theirs, err := find(ctx, e)
	if err != nil {
		return nil, err
	}
	image := ""
	if theirs != nil && theirs.lab {
		image = theirs.ref
	} else if image, err = e.image(ctx); err != nil {
		return nil, err
	}
	c := &Cluster{
		Loop: live.New(), spec: spec, codec: codec, engine: e, run: newRun(), image: image, theirs: theirs,
		index:   map[nodes.ID]*member{},
		numbers: map[nodes.ID]uint64{}, calls: map[nodes.ID]*call{}, dark: map[nodes.ID]bool{},
		forgets: spec.Settings[nodes.Fsync] == nodes.Ignored,
	}
	c.clients = newClientLinks(c.Loop, spec.Seed)
	for _, who := range spec.Topology.Members {
		if c.index[who.ID] != nil || who.ID == "" || who.ID == nodes.Clients || strings.ContainsAny(string(who.ID), ":/ ") {
			return nil, fmt.Errorf("docker: the node name %q is invalid or already in use", who.ID)
		}
		m := &member{c: c, id: who.ID, image: image}
		c.members = append(c.members, m)
		c.index[who.ID] = m
	}
	c.guard = watch(c.run)
	if err := c.bringUp(ctx, image); err != nil {
		if bad := (*BadImage)(nil); errors.As(err, &bad) { // report it once, not once per node
			err = bad
		}
		if theirs == nil || theirs.lab {
			err = explainTestBinary(err)
		}
		if left := c.Close(); left != nil {
			err = fmt.Errorf("%w (the cleanup also failed: %v)", err, left)
		}
		return nil, err
	}
	if theirs != nil { // its files are unknown, so they are not saved for rollbacks
		if err := c.settled(ctx); err != nil {
			return nil, errors.Join(err, c.Close())
		}
		c.Begin()
		c.served = true
		return c, nil
	}
	c.Begin()
	c.served = true
	for i, m := range c.members {
		c.After(saveEvery*time.Duration(i+1)/time.Duration(len(c.members)), m.save)
	}
	return c, nil
}

// bringUp starts all containers concurrently, and boots the nodes.
func (c *Cluster) bringUp(ctx context.Context, image string) error {
	if err := c.engine.network(ctx, c.run); err != nil {
		return err
	}
	starting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	err := inParallel(c.members, func(m *member) error {
		ctx := starting
		pair, err := c.pair(ctx, m.id)
		if err != nil && ctx.Err() != nil {
			return &Cannot{
				fmt.Sprintf("the Docker engine did not start %d containers within %s", 2*len(c.members), startTimeout),
				"reduce the engine's load, or lower --nodes",
			}
		}
		if err != nil {
			return fmt.Errorf("docker: start %s: %w", m.id, err)
		}
		m.pair, m.started = pair, image
		m.holder = holder.Dial(pair.control)
		ctx, cancel := context.WithTimeout(ctx, bootTimeout)
		defer cancel()
		a, err := m.holder.Patiently(ctx, holder.Request{Can: true})
		if err != nil {
			return fmt.Errorf("docker: the sidecar of %s: %w", m.id, err)
		}
		m.can = *a.Can
		return nil
	})
	if err != nil {
		return err
	}
	c.can = c.members[0].can
	for _, m := range c.members {
		if !m.can.Power {
			c.can.Power, c.can.NoPower = false, cmp.Or(m.can.NoPower, m.pair.noPower)
		}
	}
	if c.forgets && !c.can.Power {
		return &Cannot{"this machine cannot provide a disk that ignores fsync: " + c.can.NoPower, PowerFix}
	}
	addresses := map[nodes.ID]string{}
	for _, m := range c.members {
		addresses[m.id] = netip.AddrPortFrom(m.pair.ip, nodePort).String()
	}
	return inParallel(c.members, func(m *member) error {
		m.addresses = addresses
		ctx, cancel := context.WithTimeout(ctx, bootTimeout)
		defer cancel()
		var l *line
		var err error
		if c.theirs != nil {
			l, err = m.greet(ctx, nodes.New)
		} else {
			l, err = m.join(ctx, nodes.New, m.wanted())
		}
		if own := (*fault)(nil); errors.As(err, &own) {
			return &nodes.Broken{Node: m.id, What: own.what, Starved: own.starved}
		}
		if err == nil {
			m.line, m.up, m.boot = l, true, nodes.Restart
		}
		return err
	})
}

// command returns the arguments of a node's container.
func (c *Cluster) command() []string { return []string{"node", c.spec.System.Name} }

// inParallel calls f concurrently for all elements. It returns the first *Cannot if there is one, and otherwise the joined
// errors.
func inParallel[T any](all []T, f func(T) error) error {
	errs := make([]error, len(all))
	done := make(chan struct{})
	for i, one := range all {
		go func() {
			defer func() { done <- struct{}{} }()
			errs[i] = f(one)
		}()
	}
	for range all {
		<-done
	}
	for _, err := range errs {
		if cannot := (*Cannot)(nil); errors.As(err, &cannot) {
			return cannot
		}
	}
	return errors.Join(errs...)
}

// Call sends a request. The node sees it come from nodes.Request(from.ID, n), where n counts the client's requests from 1. done
// is called exactly once: with the first reply, or with ok false after wait. Later replies are dropped. A request to a node
// that does not exist or is down times out.
func (c *Cluster) Call(from nodes.Member, to nodes.ID, body any, wait time.Duration, done func(reply any, ok bool)) {
	c.numbers[from.ID]++
	id := nodes.Request(from.ID, c.numbers[from.ID])
	c.calls[id] = &call{from: from.ID, to: to, done: done, unchecked: body}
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
	c.clients.carry(nodes.Link{From: nodes.Clients, To: to}, nodes.Link{From: from.ID, To: to}, func() { m.send(line) })
}

// answer completes a call, unless it is already complete.
func (c *Cluster) answer(id nodes.ID, reply any, ok bool) {
	if k := c.calls[id]; k != nil {
		delete(c.calls, id)
		k.done(reply, ok)
	}
}

// replied passes a node's reply over the client link. It drops the reply if the node has lost power.
func (c *Cluster) replied(m *member, id nodes.ID, reply any) {
	k := c.calls[id]
	if k == nil || c.dark[m.id] {
		return
	}
	c.clients.carry(nodes.Link{From: m.id, To: nodes.Clients}, nodes.Link{From: m.id, To: k.from}, func() { c.answer(id, reply, true) })
}

// Run handles all events up to and including the given time. If a node misbehaves, the node stays down and Run returns
// a *nodes.Broken immediately. Run may be called again to continue.
func (c *Cluster) Run(until time.Duration) error {
	if c.closed {
		return errors.New("docker: run: the cluster is closed")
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

// slowly uses Slowly to run f, one blocking call to the Docker engine, a sidecar or a node, without blocking the event
// loop.
func (c *Cluster) slowly(what string, f func(context.Context) error) error {
	return c.within(callTimeout, what, f)
}

// boots is like [Cluster.slowly] for a function f that boots the given nodes. The nodes share the machine, so the
// timeout grows with their number.
func (c *Cluster) boots(all []*member, f func(context.Context) error) error {
	return c.within(bootTimeout+time.Duration(len(all))*bootEach, "boot "+names(all), f)
}

func (c *Cluster) within(timeout time.Duration, what string, f func(context.Context) error) error {
	if err := c.Slowly(timeout, f); err != nil {
		return fmt.Errorf("docker: %s: %w", what, err)
	}
	return nil
}

// Close stops all nodes, saves their disks (see SaveDisks), and removes everything that the cluster started. It is idempotent.
func (c *Cluster) Close() error {
	if c == nil || c.closed {
		return nil
	}
	c.closed = true
	c.keepDisks()
	for _, m := range c.members {
		if m.line != nil {
			m.line.close()
		}
		if m.holder != nil {
			m.holder.Close()
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if c.theirs != nil {
		c.stopForeign(ctx)
	}
	err := c.engine.remove(ctx, c.run)
	c.guard.dismiss(err == nil)
	return err
}
