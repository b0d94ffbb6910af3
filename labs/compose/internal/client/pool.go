package client

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"time"
)

const (
	closeWait      = 500 * time.Millisecond // for a process to exit at the end of its input
	spareProcesses = 2                      // that are kept ready once a process has had to be replaced
)

var errClosed = errors.New("the client pool is closed")

// A Pool has one process for each session. Its methods may be called from any goroutine.
//
// A process whose call times out is killed and replaced, unless it has declared that it ends such calls itself. Its
// replacement has new pipes and new connections, so a late reply cannot be taken for that of a later call.
type Pool struct {
	caller
	runner Runner

	ctx      context.Context // ends with the first error, or at Close
	cancel   context.CancelCauseFunc
	ready    chan *process // processes that have answered hello and have no session
	starting chan struct{} // limits the processes that start at one time
	work     sync.WaitGroup

	mu        sync.Mutex
	sessions  map[string]chan *process // each holds its process, or nil, unless a call is in progress
	processes map[*process]bool
	surplus   int // processes that are ready or ordered, minus the calls that wait for one
	spares    int // the least surplus
	defined   []string
	consent   Consent
	declared  []Declaration
	uncalled  []string
}

// NewPool returns a pool without processes. A process must answer hello within helloWithin; 0 means 30 s.
func NewPool(runner Runner, hello Hello, helloWithin time.Duration) *Pool {
	p := &Pool{
		caller: newCaller(hello, helloWithin, !runner.unresolved), runner: runner,
		ready: make(chan *process), starting: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
		sessions: map[string]chan *process{}, processes: map[*process]bool{},
	}
	p.ctx, p.cancel = context.WithCancelCause(context.Background())
	return p
}

// Start starts n client processes, and returns when the first has answered the handshake. More are started on demand.
// The caller must call Close, even after an error.
func (p *Pool) Start(ctx context.Context, n int) error {
	first, err := p.take(ctx)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.surplus++
	p.offer(first)
	p.order(n)
	return nil
}

// Defined returns the functions of Hello.Functions that the client defines, sorted. It is valid after Start.
func (p *Pool) Defined() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.defined)
}

// Consent returns the consent in the client's reply to hello. It is valid after Start.
func (p *Pool) Consent() Consent {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.consent
}

// Declared returns the client's checks and its own operations, sorted by name. It is valid after Start.
func (p *Pool) Declared() []Declaration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.declared
}

// Uncalled returns the client's functions that lab never calls, sorted. It is valid after Start.
func (p *Pool) Uncalled() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.uncalled
}

// Begin waits until the processes that were requested have started, and marks the start of the run. Earlier exceptions
// are attributed to the system not being ready. The run starts with a period without faults.
func (p *Pool) Begin(ctx context.Context, faultFree time.Duration) error {
	p.mu.Lock()
	all := make([]*process, p.surplus)
	p.mu.Unlock()
	for i := range all {
		select {
		case all[i] = <-p.ready:
		case <-ctx.Done():
			return ctx.Err()
		case <-p.ctx.Done():
			return p.Err()
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range all {
		p.offer(c)
	}
	p.log.begin()
	p.health.begin(time.Now(), faultFree)
	return nil
}

// Err returns the first problem of the client, after which the pool makes no more calls.
func (p *Pool) Err() error { return context.Cause(p.ctx) }

// Log returns the standard error of all processes, and the first traceback of each kind of exception.
func (p *Pool) Log() string { return p.log.String() }

// LastFailure returns the last exception or timeout of a function, with the stack of a call that hung if it is known.
// It first waits until a session has ended the call that timed out.
func (p *Pool) LastFailure(session, function string) Reply {
	slot := p.slot(session)
	select {
	case c := <-slot:
		slot <- c
	case <-p.ctx.Done():
	}
	return p.health.lastFailure(function)
}

// Call calls a function in the process of a session, after the session's earlier calls. The timeout starts when the
// request is written. Any error comes from ctx or from [Pool.Err].
func (p *Pool) Call(ctx context.Context, session string, r Request) (Reply, error) {
	slot := p.slot(session)
	var c *process
	select {
	case c = <-slot:
	case <-ctx.Done():
		return Reply{}, ctx.Err()
	case <-p.ctx.Done():
		return Reply{}, p.Err()
	}
	if c == nil {
		var err error
		if c, err = p.take(ctx); err != nil {
			slot <- nil
			return Reply{}, err
		}
		c.stderr.rename(session)
	}
	sent := r
	if !p.hello.Resolves {
		sent.Node = cmp.Or(p.hello.Addresses[r.Node], r.Node)
	}
	timer := time.NewTimer(r.Timeout)
	defer timer.Stop()
	if err := c.send(sent); err != nil {
		p.cancel(err)
	}
	select {
	case reply := <-c.replies:
		slot <- c.unlessExited(reply)
		reply = c.outcome(r, reply)
		p.record(session, r, reply)
		return reply, nil
	case <-timer.C:
		reply := timedOut(r)
		p.record(session, r, reply)
		go func() { slot <- p.recycle(c, r) }()
		return reply, nil
	case <-ctx.Done():
		go func() { slot <- p.recycle(c, r) }()
		return Reply{}, ctx.Err()
	case <-p.ctx.Done():
		return Reply{}, p.Err()
	}
}

func (p *Pool) slot(session string) chan *process {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.sessions[session] == nil {
		p.sessions[session] = make(chan *process, 1)
		p.sessions[session] <- nil
	}
	return p.sessions[session]
}

func (p *Pool) record(session string, r Request, reply Reply) {
	if err := p.note(time.Now(), session, r, reply); err != nil {
		p.cancel(err)
	}
}

// recycle handles a process whose call was abandoned. It returns the process once it is usable again, or stops the
// process and returns nil.
func (p *Pool) recycle(c *process, r Request) *process {
	if c.timeouts {
		select {
		case late := <-c.replies:
			p.health.hungAt(r.Function, late.Traceback)
			return c.unlessExited(late)
		case <-time.After(r.Timeout + lateWait):
		case <-p.ctx.Done():
			return nil
		}
	}
	p.mu.Lock()
	p.spares = spareProcesses
	p.order(p.spares)
	p.mu.Unlock()
	if p.health.needsStack(r.Function) {
		p.health.hungAt(r.Function, c.stack())
	} else {
		c.stop(0)
	}
	return nil
}

// take returns a spare client process, which no session uses yet.
func (p *Pool) take(ctx context.Context) (*process, error) {
	p.mu.Lock()
	p.surplus--
	p.order(p.spares)
	p.mu.Unlock()
	select {
	case c := <-p.ready:
		return c, nil
	case <-ctx.Done():
		p.mu.Lock()
		defer p.mu.Unlock()
		p.surplus++
		return nil, ctx.Err()
	case <-p.ctx.Done():
		return nil, p.Err()
	}
}

// order starts client processes until there are n spare ones. The caller holds p.mu.
func (p *Pool) order(n int) {
	for ; p.surplus < n && p.ctx.Err() == nil; p.surplus++ {
		p.work.Go(func() {
			c, err := p.greet()
			if err != nil {
				p.cancel(err)
				return
			}
			p.offer(c)
		})
	}
}

// offer makes a spare process available to the next call of [Pool.take].
func (p *Pool) offer(c *process) {
	go func() {
		select {
		case p.ready <- c:
		case <-p.ctx.Done():
		}
	}()
}

// greet starts a client process and waits for its reply to the "hello" handshake.
func (p *Pool) greet() (*process, error) {
	select {
	case p.starting <- struct{}{}:
		defer func() { <-p.starting }()
	case <-p.ctx.Done():
	}
	if err := p.Err(); err != nil {
		return nil, err
	}
	hello, err := p.greeting()
	if err != nil {
		return nil, err
	}
	c, err := p.startProcess("new")
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	p.processes[c] = true
	p.mu.Unlock()
	err = c.send(hello)
	go p.watch(c)
	if err != nil {
		return nil, err
	}
	select {
	case reply := <-c.replies:
		defined, err := p.hello.defined(reply)
		c.timeouts = reply.timeouts
		p.mu.Lock()
		defer p.mu.Unlock()
		p.defined, p.consent = defined, reply.consent
		p.declared = reply.declared
		p.uncalled = p.hello.uncalled(reply)
		return c, err
	case <-time.After(p.helloWithin):
		return nil, p.noHello(c.stack())
	case <-p.ctx.Done():
		return nil, p.Err()
	}
}

// watch reads the replies of a process until it has exited.
func (p *Pool) watch(c *process) {
	if err := c.read(); err != nil {
		p.cancel(err)
	}
	<-c.exited
	c.in.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.processes, c)
}

// Close ends all processes. Calls in progress return an error.
func (p *Pool) Close() {
	p.mu.Lock()
	p.cancel(errClosed)
	p.mu.Unlock()
	p.work.Wait()
	var stopping sync.WaitGroup
	p.mu.Lock()
	for c := range p.processes {
		stopping.Go(func() { c.stop(closeWait) })
	}
	p.mu.Unlock()
	stopping.Wait()
}
