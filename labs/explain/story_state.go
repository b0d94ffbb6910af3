package explain

import (
	"slices"
	"strings"
	"time"

	"faultlab/internal/inspect"
	"faultlab/internal/state"
	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file points from a story into the state of the nodes.

// maxStepChanges is the number of changes of a node's state that one step shows.
const maxStepChanges = 8

// A call identifies the calls of a node at one instant.
type call struct {
	node string
	at   time.Duration
}

// callsOf returns the calls in which the events of a step happened.
func callsOf(t *trace.Trace, s Step) (calls []call) {
	for _, id := range s.Events {
		if e := t.Event(id); e != nil && !isClient(e.Node) && !slices.Contains(calls, call{e.Node, e.At}) {
			calls = append(calls, call{e.Node, e.At})
		}
	}
	return calls
}

// readStates replays the run of a design, and compares the state of a node before and after each step of the story.
func (r *replayer) readStates() error {
	x := r.x
	if x.Run.Traits().UserCode() || x.Trace == nil {
		return nil
	}
	r.begin("reading states", 1)
	wanted, last := map[call]bool{}, time.Duration(0)
	for _, s := range x.Story.Steps {
		for _, c := range callsOf(x.Trace, s) {
			wanted[c], last = true, max(last, c.at)
		}
	}
	cursor, err := inspect.Open(r.ctx, r.lab, r.again(x.Run))
	if err != nil {
		if r.ctx.Err() == nil {
			x.note("The steps lack the changes of state, because the run could not be replayed again: %v.", err)
		}
		return nil
	}
	defer cursor.Close()
	selects := func(a nodes.Action) bool { return a.Kind != nodes.ActionBoot && wanted[call{string(a.Node), a.At}] }
	cursor.Watch(state.Filter{}, selects, func(changed bool, step func() inspect.Step) {
		if changed {
			r.steps = append(r.steps, step())
		}
	})
	_ = cursor.RunTo(last) // a run that a crash has ended keeps the steps before it
	r.advance(x.Run.Work())
	return nil
}

// addChanges sets the changes of the steps. Each call is shown once. The changes to the story's key come first.
func (story *Story) addChanges(t *trace.Trace, steps []inspect.Step) {
	key, shown := state.WordsOf(story.Key), map[call]bool{}
	mentionsKey := func(c state.Change) bool { return key.In(c.Path + " " + c.Before + " " + c.After) }
	for i := range story.Steps {
		if len(steps) == 0 {
			return
		}
		calls := slices.DeleteFunc(callsOf(t, story.Steps[i]), func(c call) bool { return shown[c] })
		for _, s := range steps {
			c := call{s.Cause.Node, s.Cause.At}
			if !slices.Contains(calls, c) {
				continue
			}
			shown[c] = true
			others := slices.DeleteFunc(slices.Clone(s.Changes), mentionsKey)
			s.Changes = append(slices.DeleteFunc(s.Changes, func(c state.Change) bool { return !mentionsKey(c) }), others...)
			for _, line := range s.Lines(maxStepChanges) {
				story.Steps[i].Changes = append(story.Steps[i].Changes, c.node+": "+line)
			}
		}
	}
}

// suspect returns the fields Key, Node and Forwarder of a story.
func (s *slice) suspect(in incident) (key, node, forwarder string) {
	isName := func(word string) bool {
		client, _, _ := strings.Cut(word, ".")
		return slices.Contains(s.Nodes, word) || slices.Contains(s.Clients, client)
	}
	if in.broken != nil {
		node = string(in.broken.Node)
	}
	ops := slices.DeleteFunc(slices.Clone(s.ops), func(op *operation) bool { return op.related })
	if len(in.evidence) > 0 && s.byIndex[in.evidence[0].Index] != nil {
		ops = append(ops, s.byIndex[in.evidence[0].Index])
	}
	var keys []string
	for _, op := range slices.Backward(ops) {
		keys = append(keys, op.invoke.Keys...)
		if reply := s.reply(op); node == "" && reply != nil {
			node = s.origin(op, reply).Node
			if node != reply.Node {
				forwarder = reply.Node
			}
		}
	}
	named := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !slices.Contains(in.keys, key) })
	isGroup := func(key string) bool {
		return slices.ContainsFunc(s.Events, func(e trace.Event) bool { return e.Group == key })
	}
	clues := slices.DeleteFunc(s.clues(in.keys), isGroup) // a group has the events of many keys
	keys = slices.DeleteFunc(slices.Concat(clues, named, s.clues(in.keys), keys), isName)
	if len(keys) > 0 {
		key = keys[0]
	}
	return key, node, forwarder
}

// origin returns the message in which the content of an operation's reply first appeared. It follows the messages that
// had all values of the reply, and that a node passed on from the peer to which it had forwarded the request. Unlike
// [slice.answer], it allows that peer to consult other nodes.
func (s *slice) origin(op *operation, reply *trace.Event) *trace.Event {
	isEnvelope := func(f field) bool { return slices.Contains([]string{"type", "msg_id", "in_reply_to"}, f.name) }
	values := slices.DeleteFunc(slices.Concat(objects(reply.Body)...), isEnvelope)
	for s.exactCauses() {
		received := s.Event(reply.Cause)
		if received == nil || !fromPeer(received, reply.Node) {
			break
		}
		if !hasFields(s.Content(received), values) || !s.forwarded(op, received) {
			break
		}
		reply = s.Content(received)
	}
	return reply
}

// forwarded reports whether the receiver of a message had sent an operation's request to the sender, and had done nothing
// else in that step. A leader that replicates a request also writes it, or sends it to several nodes.
func (s *slice) forwarded(op *operation, received *trace.Event) bool {
	fields := s.matcher.fields(op)
	return slices.ContainsFunc(s.between(op.invoke.ID, received.ID), func(e trace.Event) bool {
		if e.Kind != nodes.ActionSend || e.Node != received.Node || e.Peer != received.Peer {
			return false
		}
		cause := s.Event(e.Cause)
		return cause != nil && len(s.effects(cause, nodes.ActionSend, nodes.ActionWrite)) == 1 && hasFields(&e, fields)
	})
}
