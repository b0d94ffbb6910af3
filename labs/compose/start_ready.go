package compose

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/nodes"
)

const (
	defaultReadyWithin = time.Minute
	retryEvery         = 200 * time.Millisecond
	noteAfter          = 5 * time.Second  // of failed attempts, until the user is told why
	stragglersWithin   = 10 * time.Second // for the other nodes, once one node has served a request
)

// readySession names the client session that makes the readiness calls before the run. The run's first client then
// reuses the session's process.
const readySession = "c1"

// startCalls makes the client calls that check readiness before a run, and provides the runtime's clock; see
// [readySession].
type startCalls interface {
	call(context.Context, client.Request) (client.Reply, error)
	lastFailure(function string) client.Reply
	elapsed() time.Duration
	sleep(context.Context, time.Duration) error
	progress(step string)
	note(text string)
}

// realCalls implements [startCalls] for containers.
type realCalls struct {
	*cluster
	began time.Time
}

func (c *cluster) startCalls() startCalls { return realCalls{c, time.Now()} }

func (c realCalls) call(ctx context.Context, request client.Request) (client.Reply, error) {
	return c.pool.Call(ctx, readySession, request)
}

func (realCalls) sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

func (c realCalls) lastFailure(function string) client.Reply {
	return c.pool.LastFailure(readySession, function)
}
func (c realCalls) elapsed() time.Duration { return time.Since(c.began) }
func (c realCalls) progress(step string)   { c.system.options.Progress(step) }
func (c realCalls) note(text string)       { c.system.options.Note(text) }

// A readiness holds the state of waiting for a newly started system to become ready.
type readiness struct {
	startCalls
	system   *System
	within   time.Duration
	deadline time.Duration
	noteAt   time.Duration // zero after the note
}

// awaitReady waits until the client's setup function has returned for every node, and a harmless operation has
// succeeded.
func (s *System) awaitReady(ctx context.Context, calls startCalls) error {
	r := &readiness{startCalls: calls, system: s, within: cmp.Or(s.file.Settings.StartWithin, defaultReadyWithin)}
	r.deadline, r.noteAt = r.elapsed()+r.within, r.elapsed()+noteAfter
	config := s.about.Config
	hasSetup := slices.Contains(config.Defined, client.Setup)
	if hasSetup {
		r.progress("calling setup")
		setup := client.Request{Function: client.Setup, Timeout: max(config.Timeout, r.within/2)}
		if err := r.await(ctx, setup, nil, func(left []nodes.ID) bool { return len(left) == 0 }); err != nil {
			return err
		}
	}
	var body any
	exists := false
	if s.workload.Probe != nil {
		body, exists = s.workload.Probe(config)
	}
	probe := client.Request{Timeout: config.Timeout}
	switch {
	case exists:
		probe.Function, probe.Args = s.workload.Request(body)
	case s.about.definesLeader() && len(config.Nodes) > 0:
		probe.Function, body = client.Leader, labs.IsLeader{}
	default:
		return nil
	}
	r.progress("waiting for the first operation")
	var served time.Duration
	return r.await(ctx, probe, body, func(left []nodes.ID) bool {
		if len(left) == len(config.Nodes) {
			return false
		}
		if served == 0 {
			served = r.elapsed()
		}
		// Some nodes never serve operations, such as followers that do not forward them.
		return len(left) == 0 || hasSetup || r.elapsed()-served > stragglersWithin || r.elapsed() > r.deadline
	})
}

// await sends a request to each node, and retries on the nodes where it failed. It stops when the "enough" callback,
// given the nodes that still fail, returns true. If body is not nil, it is the body of the request, and await also
// validates the reply.
func (r *readiness) await(ctx context.Context, request client.Request, body any, enough func([]nodes.ID) bool) error {
	left := slices.Clone(r.system.about.Config.Nodes)
	var failed client.Request
	var failure client.Reply
	for {
		for _, node := range slices.Clone(left) {
			request.Node = string(node)
			reply, err := r.call(ctx, request)
			if err == nil && reply.Outcome == client.OK && body != nil {
				_, err = r.system.replyBody(body, request, reply)
			}
			if err != nil {
				return err
			}
			if reply.Outcome == client.OK {
				left = slices.DeleteFunc(left, func(id nodes.ID) bool { return id == node })
			} else if failed, failure = request, reply; r.elapsed() > r.deadline {
				break
			}
		}
		switch now := r.elapsed(); {
		case enough(left):
			return nil
		case now > r.deadline:
			return r.notReady(failed, failure, len(left))
		case r.noteAt > 0 && now > r.noteAt:
			r.noteAt = 0
			r.note(fmt.Sprintf("waiting for %s: %s", failed, failure.Text))
		}
		if err := r.sleep(ctx, retryEvery); err != nil {
			return err
		}
	}
}

// notReady returns the error for a request that still fails on n nodes.
func (r *readiness) notReady(request client.Request, reply client.Reply, n int) error {
	advice := "Fix the client, or raise x-lab.start_within if the system needs more time."
	if reply.Outcome == client.TimedOut {
		reply = r.lastFailure(request.Function)
		if request.Function != client.Setup {
			advice = "Fix the client, or raise x-lab.timeout or x-lab.start_within."
		}
	}
	if request.Function == client.Setup && n < len(r.system.about.Config.Nodes) {
		advice += "\nsetup has returned for other nodes. It must return for every node in x-lab.nodes,\n" +
			"including replicas, and even if its tables already exist."
	}
	return &ClientError{
		Problem: fmt.Sprintf("the system was not ready within %s: the client's %s still fails", r.within, request),
		Detail:  reply.Detail(), Advice: advice,
	}
}
