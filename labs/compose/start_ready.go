package compose

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"time"

	"faultlab/internal/errorcount"
	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/nodes"
)

const (
	defaultReadyWithin = time.Minute
	retryEvery         = 200 * time.Millisecond
	scratchAfter       = 5 * time.Second  // in which no node serves the readiness request, until lab tries a write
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

// A readiness holds the state of waiting for a newly started system to become ready.
type readiness struct {
	startCalls
	system   *System
	within   time.Duration
	deadline time.Duration

	scratchAt time.Duration // when lab starts to try the workload's scratch key
	noValue   bool          // the readiness request fails only because nothing has been written yet
}

// awaitReady waits until the client's setup function has returned for every node, and a harmless operation has
// succeeded.
func (s *System) awaitReady(ctx context.Context, calls startCalls) error {
	r := &readiness{startCalls: calls, system: s, within: cmp.Or(s.file.Settings.StartWithin, defaultReadyWithin)}
	r.deadline = r.elapsed() + r.within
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
	r.scratchAt = r.elapsed() + min(scratchAfter, r.within/2)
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
	all := r.system.about.Config.Nodes
	left := slices.Clone(all)
	isProbe := request.Function != client.Setup && request.Function != client.Leader
	var failed client.Request
	var failure client.Reply
	replies := map[nodes.ID]client.Reply{} // the last of each node
	var failures errorcount.Counter
	for {
		for _, node := range slices.Clone(left) {
			request.Node = string(node)
			reply, err := r.checkedCall(ctx, request, body)
			replies[node] = reply
			ready := reply.Outcome == client.OK
			if err == nil && !ready && isProbe && (r.noValue || len(left) == len(all)) {
				ready, err = r.servesScratch(ctx, request, body)
			}
			if err != nil {
				return err
			}
			if ready {
				left = slices.DeleteFunc(left, func(id nodes.ID) bool { return id == node })
				continue
			}
			reply.Count(&failures, request.Node)
			if failed, failure = request, reply; r.elapsed() > r.deadline {
				break
			}
		}
		switch now := r.elapsed(); {
		case enough(left):
			return nil
		case now > r.deadline && isProbe && r.reportsNoValue(request, replies):
			return nil
		case now > r.deadline:
			return r.notReady(failed, failure, left, failures.Table())
		}
		r.progress(fmt.Sprintf("waiting for the client's %s: %s", failed, client.Shorten(failure.Text, maxStepDetail)))
		if err := r.sleep(ctx, retryEvery); err != nil {
			return err
		}
	}
}

// checkedCall sends a request. If body is not nil, it is the body of the request, and an invalid reply is an error.
func (r *readiness) checkedCall(ctx context.Context, request client.Request, body any) (client.Reply, error) {
	reply, err := r.call(ctx, request)
	if err == nil && reply.Outcome == client.OK && body != nil {
		_, err = r.system.replyBody(body, request, reply)
	}
	return reply, err
}

// absent matches the errors with which servers and drivers usually report a missing value.
var absent = regexp.MustCompile(`(?i)not[ _]?found|\b404\b|no such (key|entry)|no (rows|value)|KeyError|NoNode|: nil$|` +
	`key .*(not exist|missing)|(unknown|missing) key`)

// reportsNoValue reports whether the last reply of some node says that the workload's only value does not exist yet. Such
// a reply counts only at the deadline, because the system may still be creating its tables.
func (r *readiness) reportsNoValue(probe client.Request, replies map[nodes.ID]client.Reply) bool {
	for _, node := range r.system.about.Config.Nodes {
		if r.system.workload.StartsAbsent && absent.MatchString(replies[node].Text) {
			r.noteNoValue(probe, replies[node], fmt.Sprintf(". Each run also waits %s before it starts", r.within))
			return true
		}
	}
	return false
}

// servesScratch reports whether a node serves the workload's scratch key, although the readiness request has failed on
// it. Some clients cannot read before the first write.
func (r *readiness) servesScratch(ctx context.Context, probe client.Request, body any) (bool, error) {
	scratch := r.system.workload.Scratch
	if scratch == nil || r.elapsed() < r.scratchAt {
		return false, nil
	}
	for i, body := range scratch {
		if i == 0 && r.noValue { // the value is written, and this node may be a replica
			continue
		}
		request := probe
		request.Function, request.Args = r.system.workload.Request(body)
		if reply, err := r.checkedCall(ctx, request, body); err != nil || reply.Outcome != client.OK {
			return false, err
		}
	}
	failure, err := r.checkedCall(ctx, probe, body) // the system may have become ready just now
	if err == nil && failure.Outcome != client.OK {
		r.noteNoValue(probe, failure, "")
	}
	return err == nil, err
}

// noteNoValue records that the readiness request fails for lack of a value, and warns the user once.
func (r *readiness) noteNoValue(probe client.Request, failure client.Reply, delay string) {
	if !r.noValue {
		r.system.noteOnce(fmt.Sprintf("the client's %s fails before the first write (%s), so runs cannot prove that a key "+
			"was lost%s. Return null or an empty value instead", probe.Function, client.Shorten(failure.Text, 80), delay))
	}
	r.noValue = true
}

// notReady returns the error for a request that still fails on the nodes in left. It has the details of the last
// reply, and the commonest errors of those nodes if they gave more than one error.
func (r *readiness) notReady(request client.Request, reply client.Reply, left []nodes.ID, failures errorcount.Table) error {
	advice := "Fix the client, or raise x-lab.start_within if the system needs more time."
	if reply.Outcome == client.TimedOut {
		reply = r.lastFailure(request.Function)
		if request.Function != client.Setup {
			advice = "Fix the client, or raise x-lab.timeout or x-lab.start_within."
		}
	}
	if request.Function == client.Setup && len(left) < len(r.system.about.Config.Nodes) {
		advice += "\nsetup has returned for other nodes. It must return for every node in x-lab.nodes,\n" +
			"including replicas, and even if its tables already exist."
	}
	failures = slices.DeleteFunc(failures, func(c errorcount.Count) bool { return !slices.Contains(left, nodes.ID(c.Node)) })
	return &ClientError{
		Problem: fmt.Sprintf("the system was not ready within %s: the client's %s still fails", r.within, request),
		Detail:  reply.Detail(), Advice: failures.Block() + advice,
	}
}
