package compose

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"time"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/workload"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/wire"
)

// clientLog is the file in a run's folder that has the standard error of the client processes.
const clientLog = "client.log"

// A ClientError is a problem of the user's client program, or a system that never became ready for it. It is not a
// verdict on the system.
type ClientError = client.Error

// A cluster is a running System. It holds the containers, which provide the fault-injection methods, and the client
// processes.
type cluster struct {
	*docker.Compose
	operator
	system   *System
	observer nodes.Observer // may be nil

	host     *client.Host    // nil unless the client runs on this machine
	pool     *client.Pool    // nil if there is no client
	run      context.Context // ends when the run is interrupted; nil until the run has started
	rejected error           // about the first value that the workload did not accept
	closed   bool

	clientContainer *docker.ClientContainer // nil unless the client was moved

	topology   nodes.Topology // has the knobs of the run
	corruption workload.Corruption

	mailbox *mailbox    // nil unless assertions are collected
	harness *harnessJob // nil unless the system is a harness
}

// Unstarted returns a cluster that only shows which faults a System supports. It needs no Docker engine.
func Unstarted() labs.Cluster { return &cluster{Compose: &docker.Compose{}} }

// wrap returns a cluster of containers, without a client.
func (s *System) wrap(containers *docker.Compose) *cluster {
	c := &cluster{Compose: containers, system: s}
	c.operator = operator{settings: s.about, runtime: c}
	return c
}

// Within sets the context of the run.
func (c *cluster) Within(ctx context.Context) { c.run = ctx }

// Call calls a function in the process of a client. The caller has taken the time of the call before the request is
// written, and the reply is stamped after it is read, so the recorded interval contains the real one.
func (c *cluster) Call(from nodes.Member, to nodes.ID, body any, wait time.Duration, done func(reply any, ok bool)) {
	deadline := c.Now() + wait
	if c.pool == nil {
		c.Post(deadline, func() { done(nil, false) })
		return
	}
	session, request := c.system.request(c.topology, from.ID, to, body, wait)
	finished, inClient := false, false
	finish := func(reply any, ok bool) {
		if !finished {
			finished = true
			done(reply, ok)
		}
	}
	// Once the pool has the request, the pool's own timeout applies. That timeout starts when a process is ready.
	c.Post(deadline, func() {
		if !inClient {
			finish(nil, false)
		}
	})
	returned := func(reply client.Reply) {
		inClient = false
		if reply.Outcome != client.TimedOut {
			out, err := c.system.screenedReply(c.topology, &c.corruption, body, request, reply)
			if err != nil {
				if c.rejected == nil {
					c.rejected = err
				}
				return
			}
			c.CarryReply(from.ID, to, func() { finish(out, true) })
		}
		if !finished && (reply.Outcome == client.TimedOut || c.Now() >= deadline) {
			c.Post(max(c.Now(), deadline), func() { finish(nil, false) })
		}
	}
	c.CarryRequest(from.ID, to, func() {
		if inClient || finished { // a network fault has duplicated or delayed the request
			return
		}
		inClient = true
		go func() {
			if reply, err := c.pool.Call(context.Background(), session, request); err == nil { // else Run reports it
				c.Arrive(func() { returned(reply) })
			}
		}()
	})
}

// request converts a workload's request body into a call of a client function. It also returns the name of the client
// session that makes the call.
func (s *System) request(t nodes.Topology, from, to nodes.ID, body any, wait time.Duration) (
	session string, r client.Request,
) {
	r = client.Request{Node: string(to), Timeout: wait}
	if _, poll := body.(labs.IsLeader); poll { // a blocked poll must not delay those of other nodes
		r.Function = client.Leader
		return client.Leader + "-" + string(to), r
	}
	if call, is := body.(labs.Administer); is { // an undo must not overtake its call
		r.Function, r.Administrative = call.Function, true
		return "admin-" + string(to), r
	}
	if call, is := body.(checkCall); is {
		r.Function, r.Args = call.name, call.args
		r.Administrative, r.MayExit, r.Trial = true, call.final, call.altered
		return string(from), r
	}
	r.Function, r.Args = s.workload.RequestIn(t, body)
	return string(from), r
}

// screenedReply is like replyBody, but turns corrupt data into a reply that violates a guarantee.
func (s *System) screenedReply(t nodes.Topology, corruption *workload.Corruption, body any, request client.Request,
	reply client.Reply) (any, error) {
	if reply.Text != "" || reply.Violated != "" {
		reply.Text = s.Secrets().Hide(reply.Text)
		reply.Violated = s.Secrets().Hide(reply.Violated)
	}
	out, err := s.replyBody(body, request, reply)
	out, err = corruption.Screen(request.Function, reply.Value, out, err)
	return s.workload.ScreenPadding(t, request.Function, reply.Value, out), err
}

// replyBody returns the body that the history records for a reply. It returns an error if the client's value has the
// wrong shape.
func (s *System) replyBody(body any, request client.Request, reply client.Reply) (out any, err error) {
	switch reply.Outcome {
	case client.Failed:
		return wire.Error{Code: wire.Abort, Text: reply.Text}, nil
	case client.Unknown:
		return wire.Error{Code: wire.Crash, Text: reply.Text}, nil
	}
	if call, is := body.(checkCall); is {
		return call.evaluation(reply)
	}
	if reply.Violated != "" {
		return workload.Violation(request.Function, reply.Violated), nil
	}
	if request.Administrative {
		return labs.AdministerOK{}, nil
	}
	parse := s.workload.Reply
	if _, poll := body.(labs.IsLeader); poll {
		parse = leaderReply
	}
	wrong := &ClientError{Problem: fmt.Sprintf("the client's %s returned an invalid value", request)}
	// A Starlark model or a custom operation may have no return value. Elsewhere, the null from a function that returns
	// nothing must not be read as "no value found".
	switch void := reply.Void && s.about.Model == "" && s.workload.Name != workload.Custom; {
	case reply.Unencodable != "" && needsValue(parse, body):
		wrong.Detail = reply.Unencodable + ", but it must be a number, a string, a boolean, null, a list or a map"
	case void && needsValue(parse, body):
		wrong.Problem = fmt.Sprintf("the client's %s has no return value", request.Function)
	default:
		if out, err = parse(body, reply.Value); err == nil {
			return out, nil
		}
		wrong.Detail = err.Error()
	}
	for _, f := range s.workload.Functions {
		if f.Name == request.Function {
			wrong.Advice = f.Name + ": " + f.About
		}
	}
	return nil, wrong
}

// needsValue reports whether the reply to a request depends on the value that the function returns.
func needsValue(parse func(any, json.RawMessage) (any, error), body any) bool {
	one, err := parse(body, json.RawMessage("1"))
	zero, _ := parse(body, json.RawMessage("0"))
	return err != nil || !reflect.DeepEqual(one, zero)
}

func leaderReply(_ any, value json.RawMessage) (any, error) {
	switch string(value) {
	case "true", "1":
		return labs.IsLeaderOK{Leader: true}, nil
	case "false", "0", "null":
		return labs.IsLeaderOK{}, nil
	}
	return nil, fmt.Errorf("leader returned %s, but it must return true or false", client.Shorten(string(value), 80))
}

// Run handles all events up to that time. The error is a *ClientError if the client has failed.
func (c *cluster) Run(until time.Duration) error {
	if err := c.Compose.Run(until); err != nil {
		return err
	}
	return c.clientError()
}

func (c *cluster) clientError() error {
	if c.harness != nil && c.harness.session.Err() != nil {
		return c.harness.session.Err()
	}
	if c.rejected != nil || c.pool == nil {
		return c.rejected
	}
	return c.pool.Err()
}

// Close ends the client processes and removes the containers. After a complete run it returns a *ClientError if a
// function of the client has never worked.
func (c *cluster) Close() error {
	if c.closed {
		return nil
	}
	c.closed = true
	if c.harness != nil {
		c.harness.session.Close()
	}
	var err error
	if c.pool != nil {
		if c.run != nil && c.run.Err() == nil {
			if err = c.clientError(); err == nil {
				err = c.pool.Review()
			}
		}
		c.pool.Close()
		if c.observer != nil && (err != nil || c.run == nil) { // there will be no run folder for SaveDisks
			for line := range strings.Lines(c.pool.Log()) {
				c.observer.Log(c.Now(), "client", strings.TrimSuffix(line, "\n"))
			}
		}
	}
	if c.host != nil {
		c.host.Close()
	}
	if c.clientContainer != nil {
		err = errors.Join(err, c.clientContainer.Close())
	}
	return errors.Join(err, c.Compose.Close())
}

// SaveDisks writes the client's log to the run's folder, which is the parent of dir. Volumes are not saved.
func (c *cluster) SaveDisks(dir string) error {
	if c.pool == nil {
		return nil
	}
	return os.WriteFile(filepath.Join(filepath.Dir(dir), clientLog), []byte(c.Secrets().Hide(c.pool.Log())), 0o666)
}
