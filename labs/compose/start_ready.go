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

// readySession is the client whose process makes the calls before the run. The run's first client continues with it.
const readySession = "c1"

// A readiness is the wait for a system that has just started.
type readiness struct {
	system   *System
	pool     *client.Pool
	within   time.Duration
	deadline time.Time
	noteAt   time.Time // zero after the note
}

// awaitReady returns when setup has returned for every node, and a harmless operation has succeeded.
func (s *System) awaitReady(ctx context.Context, pool *client.Pool) error {
	r := &readiness{system: s, pool: pool, within: cmp.Or(s.file.Settings.StartWithin, defaultReadyWithin)}
	r.deadline, r.noteAt = time.Now().Add(r.within), time.Now().Add(noteAfter)
	config := s.about.Config
	hasSetup := slices.Contains(config.Defined, client.Setup)
	if hasSetup {
		s.options.Progress("calling setup")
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
	s.options.Progress("waiting for the first operation")
	var served time.Time
	return r.await(ctx, probe, body, func(left []nodes.ID) bool {
		if len(left) == len(config.Nodes) {
			return false
		}
		if served.IsZero() {
			served = time.Now()
		}
		// Some nodes never serve operations, such as followers that do not forward them.
		return len(left) == 0 || hasSetup || time.Since(served) > stragglersWithin || time.Now().After(r.deadline)
	})
}

// await sends a request to each node in turn, and again to the nodes where it failed, until enough reports true for
// those. If body is not nil, it is the request's, and the shape of the reply is checked.
func (r *readiness) await(ctx context.Context, request client.Request, body any, enough func([]nodes.ID) bool) error {
	left := slices.Clone(r.system.about.Config.Nodes)
	var failed client.Request
	var failure client.Reply
	for {
		for _, node := range slices.Clone(left) {
			request.Node = string(node)
			reply, err := r.pool.Call(ctx, readySession, request)
			if err == nil && reply.Outcome == client.OK && body != nil {
				_, err = r.system.replyBody(body, request, reply)
			}
			if err != nil {
				return err
			}
			if reply.Outcome == client.OK {
				left = slices.DeleteFunc(left, func(id nodes.ID) bool { return id == node })
			} else if failed, failure = request, reply; time.Now().After(r.deadline) {
				break
			}
		}
		switch now := time.Now(); {
		case enough(left):
			return nil
		case now.After(r.deadline):
			return r.notReady(failed, failure, len(left))
		case !r.noteAt.IsZero() && now.After(r.noteAt):
			r.noteAt = time.Time{}
			r.system.options.Note(fmt.Sprintf("waiting for %s: %s", failed, failure.Text))
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(retryEvery):
		}
	}
}

// notReady returns the error for a request that still fails on n nodes.
func (r *readiness) notReady(request client.Request, reply client.Reply, n int) error {
	advice := "Fix the client, or raise x-lab.start_within if the system needs more time."
	if reply.Outcome == client.TimedOut {
		reply = r.pool.LastFailure(readySession, request.Function)
		if request.Function != client.Setup {
			advice = "Fix the client, or raise x-lab.timeout or x-lab.start_within."
		}
	}
	if request.Function == client.Setup && n < len(r.system.about.Config.Nodes) {
		advice += "\nsetup has returned for other nodes. It must return for every node in x-lab.nodes,\n" +
			"also for a replica, and also if its tables exist already."
	}
	return &ClientError{
		Problem: fmt.Sprintf("the system was not ready within %s: the client's %s still fails", r.within, request),
		Detail:  reply.Detail(), Advice: advice,
	}
}
