package gosim

import (
	"bytes"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/internal/talk"
)

// The timers of a node.
const (
	outputTimer = "output" // the process has written to standard output
	watchTimer  = "watch"  // checks that the process makes progress

	watchInterval = time.Second
)

// workPerLogLine is what a line of standard error adds to the work of a node; see kernel.Machine.LimitWork.
const workPerLogLine = time.Microsecond

// A node relays messages between the network of package sim and the standard input and output of one process.
type node struct {
	cluster *NodeCluster
	talker  *talk.Talker
	machine *machine
	process *kernel.Process
	log     lines  // standard error
	written []byte // standard output that has not been sent

	given, read int           // bytes of standard input; read is as of the last watchTimer
	starting    time.Duration // for which the program has not been ready
	stalled     time.Duration // for which it has had input, and has read nothing
}

func (n *node) Start(env nodes.Env) {
	id := env.ID()
	n.cluster.nodes[id], n.machine = n, n.cluster.services[id]
	n.process = n.machine.process
	n.log = lines{max: maxLine, take: func(line []byte) {
		n.machine.Charge(workPerLogLine)
		n.talker.Remember(line)
		n.cluster.log(id, string(line))
		if !n.process.Ended() { // a kill flushes the log, perhaps from within a watcher
			n.machine.printed(line)
		}
	}}
	n.talker.Start(env)
	n.give(nil)
	env.After(watchInterval, watchTimer)
}

func (n *node) Receive(_ nodes.Env, m nodes.Message) {
	line := n.talker.Receive(m)
	if unread := n.process.UnreadInput(); line != nil && (unread == 0 || unread+len(line) <= talk.MaxUnread) {
		n.give(line)
	}
}

// give writes any input that n.talker has queued, followed by line, to the process's standard input.
func (n *node) give(line []byte) {
	if data := append(n.talker.Input, line...); len(data) > 0 {
		n.talker.Input, n.given = data[:0], n.given+len(data)
		n.process.Input(data)
	}
}

// output receives data from the process's standard output. The messages in it are sent later, because a message may
// trigger a fault, which must not happen during a callback of the process.
func (n *node) output(data []byte) {
	n.written = append(n.written, data...)
	n.cluster.Wake(n.machine.member.ID, outputTimer)
}

func (n *node) Wake(env nodes.Env, timer string) {
	if timer == watchTimer {
		n.watch()
		env.After(watchInterval, watchTimer)
		return
	}
	for line := range bytes.Lines(n.written) {
		if err := n.talker.Write(line, n.machine.Monotonic()); err != nil {
			panic(nodes.Breach(err.Error()))
		}
		if n.process.Ended() {
			return
		}
	}
	n.written = n.written[:0]
	n.give(nil)
}

// watch reports a program as failed if it does not answer the init message or does not read its input in time. Time
// during which a fault slows the program does not count.
func (n *node) watch() {
	unread, before := n.process.UnreadInput(), n.read
	n.read = n.given - unread
	switch {
	case n.process.Paused() || n.cluster.slowed(n.machine.member.ID):
		n.starting, n.stalled = 0, 0
	case !n.talker.Ready:
		if n.starting += watchInterval; n.starting >= talk.InitTimeout {
			panic(nodes.Breach(n.talker.NoInit()))
		}
	case unread == 0 || n.read > before:
		n.stalled = 0
	default:
		// The input may have arrived at the end of the first interval.
		if n.stalled += watchInterval; n.stalled > talk.ReadTimeout {
			panic(nodes.Breach(n.talker.NotReading()))
		}
	}
}

// End is called when the process ends, and when the node has broken the protocol.
func (n *node) End() {
	n.log.flush()
	if n.process != nil && !n.process.Ended() {
		n.machine.kill()
	}
}
