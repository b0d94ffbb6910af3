package explain

import (
	"encoding/json"
	"strconv"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// A script builds the trace of a cluster of n1, n2 and n3. Each of its events takes a millisecond.
type script struct {
	*trace.Recorder
	now time.Duration
	ops []*history.Op
}

const (
	put = `{"type":"put","session":"s1","key":"k1","value":"v100"}`
	get = `{"type":"get","key":"k1"}`

	tick = time.Millisecond
)

func (s *script) do(kind trace.Kind, node nodes.ID, a nodes.Action) trace.ID {
	s.now += tick
	a.At, a.Kind, a.Node = s.now, kind, node
	return s.Record(a)
}

func (s *script) send(from, to nodes.ID, body string) {
	sent := s.do(nodes.ActionSend, from, nodes.Action{Peer: to, Body: json.RawMessage(body)})
	s.do(nodes.ActionReceive, to, nodes.Action{Peer: from, Cause: sent})
}

func (s *script) write(node nodes.ID, file, body string, sync bool) trace.ID {
	id := s.do(nodes.ActionWrite, node, nodes.Action{Name: file, Body: json.RawMessage(body)})
	if sync {
		s.now -= tick
		s.do(nodes.ActionSync, node, nodes.Action{})
		s.do(nodes.ActionSynced, node, nodes.Action{Ref: id})
	}
	return id
}

// replicate copies a request from n1 to the log of another node, which acknowledges it.
func (s *script) replicate(to nodes.ID, request string) {
	s.send("n1", to, `{"type":"append","entry":`+request+`}`)
	s.write(to, "log", request, true)
	s.send(to, "n1", `{"type":"append_ok"}`)
}

// call sends a request to a node, and returns the function that sends the reply.
func (s *script) call(node nodes.ID, request string) (reply func()) {
	replyWith := s.start(node, request)
	return func() { replyWith(`{"type":"ok"}`) }
}

// start is like call, but its result takes the body of the reply.
func (s *script) start(node nodes.ID, request string) (replyWith func(body string)) {
	op := &history.Op{Index: len(s.ops), Call: s.now, In: json.RawMessage(request), Node: string(node)}
	s.ops = append(s.ops, op)
	client := "c" + strconv.Itoa(op.Index%10)
	s.Invoked(client, op)
	from := nodes.Request(nodes.ID(client), 1)
	s.send(from, node, request)
	return func(body string) {
		s.send(node, from, body)
		op.Return, op.Outcome, op.Out = s.now, history.OK, json.RawMessage(body)
		s.Returned(client, op)
	}
}

// safePut makes a request durable on n1 and n2 before its reply.
func (s *script) safePut(request string) {
	reply := s.call("n1", request)
	s.write("n1", "log", request, true)
	s.replicate("n2", request)
	reply()
}

// safeGet reads at a node that first hears from n2.
func (s *script) safeGet(node nodes.ID) {
	reply := s.call(node, get)
	s.send(node, "n2", `{"type":"confirm"}`)
	s.send("n2", node, `{"type":"confirmed"}`)
	reply()
}

// story cites the first and the last operation.
func (s *script) story() Story { return s.storyOf(func(*trace.Trace) {}) }

// storyOf is like story, but first changes the trace.
func (s *script) storyOf(change func(*trace.Trace)) Story {
	t := s.trace()
	change(t)
	return tellIncident(t, incident{cited: []int{0, len(s.ops) - 1}})
}

func (s *script) trace() *trace.Trace {
	h := &history.History{Members: []history.Member{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}}, End: s.now}
	return s.Finish(trace.Simulator, nodes.System{}, h)
}
