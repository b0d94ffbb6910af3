package explain

import (
	"slices"
	"sort"

	"faultlab/internal/state"
	"faultlab/labs"
	"faultlab/labs/inspect"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// This file watches a replay for the calls that change the state to which a violation refers.

// A stateDescriber words a part of its state; see [replicated.State].
type stateDescriber interface {
	DescribeState(about []any, say func(subject, value string))
}

// A fact is one value of a state, in the words of the design.
type fact struct{ subject, value string }

// An update is a fact with two values. "" means that the state has no such fact.
type update struct{ subject, before, after string }

// A transition is a call in which a node is the first to apply entries of a group, or changes its unreplicated state.
// It is also a call after which a replica's facts differ from those that its group had at the same entry.
type transition struct {
	call
	group   string        // "" for unreplicated state
	index   uint64        // of the last entry that the node has applied
	applied uint64        // the number of entries that it applied in this call
	entries []trace.Event // the last of those, as their writes would appear
	input   trace.Event   // the boot, timer or message; only if there are no entries
	changes []update
	differs string // the node whose facts at that entry are the values before, or ""
}

// A reading holds the facts that a replica had from one log index to another.
type reading struct {
	node     string
	from, to uint64
	facts    []fact
}

type replica struct{ node, group string }

// A watch finds the transitions of a replay.
type watch struct {
	about    []any
	describe func(nodes.Action) trace.Event
	answers  map[call]bool // see [index.answeringCalls]; may be nil

	groups   map[nodes.ID][]*raftlog.Group
	last     map[replica]reading
	history  map[string][]reading // by group, in log order: the facts of the first replica at each index
	reported map[[2]string]bool   // by group and subject: replicas have differed
	found    []transition
	failure  error // the first panic of a DescribeState; found is then incomplete
}

func newWatch(about []any, describe func(nodes.Action) trace.Event) *watch {
	return &watch{
		about: about, describe: describe, groups: map[nodes.ID][]*raftlog.Group{}, last: map[replica]reading{},
		history: map[string][]reading{}, reported: map[[2]string]bool{},
	}
}

// attach makes the watch look at each further call of the nodes.
func (w *watch) attach(c *inspect.Cursor) {
	c.Simulator().OnStep(func(a nodes.Action) func() {
		return func() {
			if node := c.Memory(a.Node); node != nil { // a fault may have killed it
				w.look(a, node)
			}
		}
	})
}

// look reads the states that a call may have changed.
func (w *watch) look(a nodes.Action, node nodes.Node) {
	boot := a.Kind == nodes.ActionBoot
	if _, known := w.groups[a.Node]; boot || !known {
		w.groups[a.Node] = state.Find[raftlog.Group](node)
	}
	host, _ := node.(*replicated.Node)
	_, _, fromClient := a.Peer.Request() // an admin request may change a replica without an entry
	for _, g := range w.groups[a.Node] {
		reads := g.Leading() && w.answers[call{string(a.Node), a.At}] // so may a read, once a quorum has confirmed it
		if !boot && !fromClient && !reads && g.Applied() == w.last[replica{string(a.Node), g.Name()}].to {
			continue
		}
		var facts []fact
		if host != nil {
			replicatedState := host.State(g.Name())
			if replicatedState == nil { // the replica has stopped
				continue
			}
			facts = w.read(replicatedState)
		}
		w.noteReplica(a, g.Name(), g.Applied(), facts, g.Entry)
	}
	if host != nil {
		w.noteUnreplicated(a, w.read(host.Beside()))
	}
}

// answeringCalls returns the calls in which a node may have answered a request: it sent a message that is not Raft's.
func (x *index) answeringCalls() map[call]bool {
	calls := map[call]bool{}
	for i := range x.Events {
		if e := &x.Events[i]; e.Kind == nodes.ActionSend && !isRaft(e) {
			calls[call{e.Node, e.At}] = true
		}
	}
	return calls
}

func (w *watch) read(v any) (facts []fact) {
	if d, ok := v.(stateDescriber); ok && w.failure == nil {
		defer labs.Recover(&w.failure)
		d.DescribeState(w.about, func(subject, value string) {
			if valueOf(facts, subject) == "" {
				facts = append(facts, fact{subject, value})
			}
		})
	}
	return facts
}

func (w *watch) noteUnreplicated(a nodes.Action, facts []fact) {
	id := replica{node: string(a.Node)}
	if changes := compareFacts(w.last[id].facts, facts); changes != nil {
		w.last[id] = reading{facts: facts}
		w.found = append(w.found, transition{call: call{id.node, a.At}, input: w.describe(a), changes: changes})
	}
}

// noteReplica takes the facts of a replica that has applied its log up to an index. A replica that only catches up with
// the others, as after a restart, makes no transition.
func (w *watch) noteReplica(a nodes.Action, group string, index uint64, facts []fact, log entryReader) {
	id := replica{string(a.Node), group}
	was, now := w.last[id], reading{id.node, index, index, facts}
	w.last[id] = now
	if a.Kind == nodes.ActionBoot {
		was = reading{to: index}
	}
	t := transition{call: call{id.node, a.At}, group: group, index: index, applied: index - min(index, was.to)}
	past := w.history[group]
	i := sort.Search(len(past), func(i int) bool { return past[i].to >= index })
	switch {
	case len(past) == 0:
		w.history[group] = []reading{now}
		return
	case i == len(past):
		head := &past[i-1]
		t.changes = slices.DeleteFunc(compareFacts(was.facts, facts), func(c update) bool {
			return was.to != head.to && valueOf(head.facts, c.subject) == c.after
		})
		if slices.Equal(head.facts, facts) {
			head.to = index
		} else {
			w.history[group] = append(past, now)
		}
	case past[i].from <= index:
		t.changes = slices.DeleteFunc(compareFacts(past[i].facts, facts), func(c update) bool {
			return w.reported[[2]string{group, c.subject}]
		})
		if len(t.changes) == 0 {
			return
		}
		for _, c := range t.changes {
			w.reported[[2]string{group, c.subject}] = true
		}
		t.differs = past[i].node
		w.history[group] = append(past[:i], now) // so that the consequences are transitions too
	default: // no replica was read at this index
		return
	}
	const most = 16
	for n := index - min(t.applied, most) + 1; n <= index; n++ {
		if record, ok := log(n); ok {
			entry := w.describe(nodes.Action{Kind: nodes.ActionWrite, Body: record})
			entry.Body = ""
			t.entries = append(t.entries, entry)
		}
	}
	if t.entries == nil {
		t.input = w.describe(a)
	}
	w.found = append(w.found, t)
}

// An entryReader returns an entry of a replica's log, unless a snapshot has replaced the entry.
type entryReader func(index uint64) (nodes.LogRecord, bool)

func valueOf(facts []fact, subject string) string {
	if i := slices.IndexFunc(facts, func(f fact) bool { return f.subject == subject }); i >= 0 {
		return facts[i].value
	}
	return ""
}

// compareFacts returns the changes in the order of the later facts, and then the facts that are gone.
func compareFacts(before, after []fact) (changes []update) {
	for _, f := range after {
		if was := valueOf(before, f.subject); was != f.value {
			changes = append(changes, update{f.subject, was, f.value})
		}
	}
	for _, f := range before {
		if valueOf(after, f.subject) == "" {
			changes = append(changes, update{f.subject, f.value, ""})
		}
	}
	return changes
}
