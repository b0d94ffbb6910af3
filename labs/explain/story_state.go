package explain

import (
	"slices"
	"strconv"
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
		return err
	}
	defer cursor.Close()
	selects := func(a nodes.Action) bool { return a.Kind != nodes.ActionBoot && wanted[call{string(a.Node), a.At}] }
	cursor.Watch(state.Filter{}, selects, func(changed bool, step func() inspect.Step) {
		if changed {
			r.steps = append(r.steps, step())
		}
	})
	_ = cursor.RunTo(last) // a run that a crash has ended keeps the steps before it
	r.advance(0)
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
	isOperation := func(word string) bool {
		index, err := strconv.Atoi(word)
		return err == nil && slices.Contains(in.cited, index)
	}
	keys := slices.DeleteFunc(slices.Clone(in.keys), isOperation)
	if in.broken != nil {
		node = string(in.broken.Node)
	}
	for _, op := range slices.Backward(s.ops) {
		if op.related {
			continue
		}
		keys = append(keys, op.invoke.Keys...)
		if reply := s.reply(op); node == "" && reply != nil {
			node = s.origin(reply).Node
			if node != reply.Node {
				forwarder = reply.Node
			}
		}
	}
	keys = slices.DeleteFunc(keys, isName)
	if len(keys) > 0 {
		key = keys[0]
	}
	return key, node, forwarder
}

// origin returns the message in which the content of a reply first appeared. It follows the messages that had all
// values of the reply, and that a node passed on as soon as it got them.
func (s *slice) origin(reply *trace.Event) *trace.Event {
	isEnvelope := func(f field) bool { return slices.Contains([]string{"type", "msg_id", "in_reply_to"}, f.name) }
	values := slices.DeleteFunc(slices.Concat(objects(reply.Body)...), isEnvelope)
	for len(values) > 0 {
		received := s.Event(reply.Cause)
		if received == nil || !fromPeer(received, reply.Node) {
			break
		}
		has := slices.Concat(objects(s.Content(received).Body)...)
		if slices.ContainsFunc(values, func(f field) bool { return !slices.Contains(has, f) }) {
			break
		}
		reply = s.Content(received)
	}
	return reply
}
