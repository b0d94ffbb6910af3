package client

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
)

// A SimulatedPool is the equivalent of [Pool] in the simulator. It has one process for each session, which it starts at
// the session's first call. Everything happens on the cluster's event loop, in virtual time.
type SimulatedPool struct {
	caller
	cluster  *gosim.Cluster
	client   Simulated
	sessions map[string]*session
	defined  []string
	consent  Consent
	declared []Declaration
	uncalled []string
	err      error

	endsOwnCalls bool        // see Reply.timeouts
	server       *forkServer // nil unless the client shares a machine and has started
}

// A session holds the state of one logical client, which makes one call at a time.
type session struct {
	name    string
	member  nodes.Member
	process *simulatedProcess // nil before the first call, and after a process was killed
	busy    bool
	calling bool // the process has a call that has not timed out
	waiting []call
}

type call struct {
	request Request
	done    func(Reply)
}

// A simulatedProcess is one client on a simulated machine.
type simulatedProcess struct {
	dialog
	control
	partial []byte       // an incomplete line of standard output
	await   func(*Reply) // gets the next reply
	gone    bool         // it has exited, and its session needs a new process
}

// A control is the handle of a simulated process: a [gosim.Client] or a [fork].
type control interface {
	Write(line []byte)
	Kill()
	Stack() string
}

// NewSimulatedPool returns a pool without processes. A process must answer hello within helloWithin; 0 means 30 s. log
// gets the standard error of all processes, and the first text of each kind of exception. The processes end when the
// cluster is closed.
func NewSimulatedPool(cluster *gosim.Cluster, client Simulated, hello Hello, helloWithin time.Duration,
	log func(line string)) *SimulatedPool {
	p := &SimulatedPool{
		caller: newCaller(hello, helloWithin, true), cluster: cluster, client: client, sessions: map[string]*session{},
	}
	p.log.forward = log
	return p
}

// Start starts the process of a session on a machine, if the session has none.
func (p *SimulatedPool) Start(name string, machine nodes.Member) {
	p.proceed(p.session(name, machine), true)
}

// Defined returns the functions of Hello.Functions that the client defines, sorted. It returns nil until a process has
// answered hello.
func (p *SimulatedPool) Defined() []string { return p.defined }

// Consent returns the consent in the client's reply to hello. It is valid once Defined is.
func (p *SimulatedPool) Consent() Consent { return p.consent }

// Declared is like [Pool.Declared]. It is valid once Defined is.
func (p *SimulatedPool) Declared() []Declaration { return p.declared }

// Uncalled is like [Pool.Uncalled]. It is valid once Defined is.
func (p *SimulatedPool) Uncalled() []string { return p.uncalled }

// Begin marks the start of the run, right after the cluster's Begin. The run starts with a period without faults.
func (p *SimulatedPool) Begin(faultFree time.Duration) { p.health.begin(p.now(), faultFree) }

// Err returns the first problem of the client, after which the pool makes no more calls.
func (p *SimulatedPool) Err() error { return p.err }

// LastFailure returns the last exception or timeout of a function.
func (p *SimulatedPool) LastFailure(function string) Reply { return p.health.lastFailure(function) }

// Call calls a function in the process of a session, after the session's earlier calls. The timeout starts when the
// request is written. done is called from the event loop, unless the pool fails first.
func (p *SimulatedPool) Call(name string, machine nodes.Member, r Request, done func(Reply)) {
	s := p.session(name, machine)
	s.waiting = append(s.waiting, call{r, done})
	p.proceed(s, false)
}

// Cancel drops the unanswered calls of a session, and kills its process if that is executing one of them.
func (p *SimulatedPool) Cancel(name string) {
	s := p.sessions[name]
	s.waiting = nil
	if s.calling {
		s.calling = false
		s.kill()
		p.release(s)
	}
}

func (s *session) kill() {
	s.process.Kill()
	s.process.stderr.flush()
	s.process = nil
}

func (p *SimulatedPool) now() time.Time { return time.Unix(0, 0).Add(p.cluster.Now()) }

func (p *SimulatedPool) fail(err error) { p.err = cmp.Or(p.err, err) }

func (p *SimulatedPool) session(name string, machine nodes.Member) *session {
	if p.sessions[name] == nil {
		p.sessions[name] = &session{name: name, member: machine}
	}
	return p.sessions[name]
}

// proceed starts the next action of an idle session. If the parameter "eager" is false, it starts a process only when a
// call is waiting.
func (p *SimulatedPool) proceed(s *session, eager bool) {
	if !s.busy && s.process != nil && s.process.gone {
		s.process = nil
	}
	switch {
	case s.busy || p.err != nil:
	case s.process == nil && (eager || len(s.waiting) > 0):
		s.busy = true
		p.fail(p.greet(s))
	case len(s.waiting) > 0:
		next := s.waiting[0]
		s.busy, s.waiting = true, s.waiting[1:]
		p.fail(p.call(s, next))
	}
}

func (p *SimulatedPool) release(s *session) {
	s.busy = false
	p.proceed(s, false)
}

// greet starts a client process and sends it the "hello" handshake.
func (p *SimulatedPool) greet(s *session) error {
	hello, err := p.greeting()
	if err != nil {
		return err
	}
	c := &simulatedProcess{dialog: dialog{
		stderr: &stream{log: p.log, name: s.name}, banner: p.client.Root == nil,
		interpreter: p.client.interpreter, alone: len(p.hello.Addresses) == 0,
	}}
	options := gosim.ClientOptions{
		Member: s.member, Program: p.client.Program, Root: p.client.Root, Mounts: p.client.Mounts,
		Stdout: func(data []byte) { p.fail(c.read(data)) },
		Stderr: func(data []byte) { _, _ = c.stderr.Write(data) },
		Exited: func(exit gosim.Exit) { p.lose(exit, c.exited(exit), c) },
	}
	if p.client.SharesMachine {
		c.control, err = p.startFork(options)
	} else {
		c.control, err = p.cluster.StartClient(options)
	}
	if err != nil {
		return err
	}
	s.process = c
	return p.send(c, hello, func(reply *Reply) {
		if reply == nil {
			p.fail(p.noHello(c.stderr.tail() + c.Stack()))
			return
		}
		defined, err := p.hello.defined(*reply)
		p.fail(err)
		p.defined, c.timeouts = append([]string{}, defined...), reply.timeouts
		p.endsOwnCalls = reply.timeouts
		p.consent, p.declared = reply.consent, reply.declared
		p.uncalled = p.hello.uncalled(*reply)
		p.release(s)
	})
}

// call sends the request of a call. After a timeout it replaces the process, as [Pool] does.
func (p *SimulatedPool) call(s *session, k call) error {
	c, r := s.process, k.request
	if f, forked := c.control.(*fork); forked {
		f.trace(s.member.ID, r.Function == Leader)
	}
	finish := func(reply Reply) {
		p.fail(p.note(p.now(), s.name, r, reply))
		k.done(reply)
	}
	recycle := func(late *Reply) {
		defer p.release(s)
		if late != nil {
			p.health.hungAt(r.Function, late.Traceback)
			return
		}
		if p.health.needsStack(r.Function) {
			p.health.hungAt(r.Function, Shorten(c.Stack(), maxTail))
		}
		s.kill()
	}
	s.calling = true
	return p.send(c, r, func(reply *Reply) {
		if s.process != c { // the call was canceled
			return
		}
		s.calling = false
		if reply != nil {
			finish(c.outcome(r, *reply))
			p.release(s)
			return
		}
		if finish(timedOut(r)); c.timeouts {
			p.expect(c, r.Timeout+lateWait, recycle)
		} else {
			recycle(nil)
		}
	})
}

// send writes a request, and expects the reply within the request's timeout.
func (p *SimulatedPool) send(c *simulatedProcess, r Request, then func(*Reply)) error {
	line, err := c.request(r)
	if err == nil {
		c.Write(line)
		p.expect(c, r.Timeout, then)
	}
	return err
}

// expect waits for the next reply of the process, and passes it to the callback, or nil after a timeout. The callback
// runs exactly once, in a separate simulator event.
func (p *SimulatedPool) expect(c *simulatedProcess, within time.Duration, then func(*Reply)) {
	waiting := true
	c.await = func(reply *Reply) {
		if waiting {
			waiting = false
			p.cluster.After(0, func() { then(reply) })
		}
	}
	p.cluster.After(within, func() {
		if waiting {
			waiting = false
			then(nil)
		}
	})
}

// read handles bytes of the standard output.
func (c *simulatedProcess) read(data []byte) error {
	for part := range bytes.Lines(data) {
		if len(c.partial)+len(part) > maxLine {
			return c.tooLong()
		}
		if c.partial = append(c.partial, part...); part[len(part)-1] != '\n' {
			break
		}
		reply, err := c.receive(c.partial)
		if c.partial = c.partial[:0]; err != nil {
			return err
		}
		if reply != nil {
			c.await(reply)
		}
	}
	return nil
}

// lose handles the exit of processes. The error ends the run, unless one of them is in a call with Request.MayExit.
func (p *SimulatedPool) lose(exit gosim.Exit, err error, processes ...*simulatedProcess) {
	i := slices.IndexFunc(processes, (*simulatedProcess).mayExit)
	if i < 0 {
		p.fail(err)
		return
	}
	for _, c := range processes {
		c.gone = true
	}
	why := cmp.Or(exit.Why, fmt.Sprint("exit status ", exit.Status))
	processes[i].await(&Reply{Outcome: Exited, Text: "the client exited (" + why + ")"})
}

func (c *simulatedProcess) exited(exit gosim.Exit) error {
	c.stderr.flush()
	if !exit.Crashed {
		return c.exitError(fmt.Sprint("exit status ", exit.Status))
	}
	return &Error{Problem: fmt.Sprintf("the client crashed %s: %s", c.when(), exit.Why), Detail: exit.Stack}
}
