package multimaster

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"faultlab/nodes"
	"faultlab/nodes/nodestest"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// The scripts are the store's specification. They show each transaction message that reaches a node able to act on it,
// and each state change at a group's leader. They hide Raft messages and leader discovery.
//
// Ranges A1 and A2, led by a1 and a2, and so on by region; status groups S1 to S3, led by a1 to a3.
func TestScripts(t *testing.T) {
	s := System()
	begin := s.New
	s.New = func(bug string) nodes.Node {
		n := told{begin(bug).(*replicated.Node)}
		return &nodestest.Teller{Node: n, Prefix: "multi-master: ", Words: n.words, Follows: n.follows, Many: many, State: n.state, Forgets: true}
	}
	s.Bodies = append(s.Bodies, Fill{}, wire.Error{})
	nodestest.Run(t, s, "testdata")
}

// Fill requests many appends to one key, so that the log of its range is compacted.
type Fill struct {
	Key string `json:"key"`
	N   uint64 `json:"n"`
}

func many(body any) (list []any) {
	if f, ok := body.(Fill); ok {
		for i := range f.N {
			list = append(list, Txn{"filler", i + 1, []Op{{F: Append, Key: f.Key, Value: int64(i)}}})
		}
	}
	return list
}

// told wraps a node and prints its actions in the script's output.
type told struct{ *replicated.Node }

func (n told) store() *node { return n.Beside().(*node) }

// words describes a message, if this node can act on it.
func (n told) words(body any) string {
	if r, ok := body.(replicated.Relay); ok {
		if t, ok := n.Request(r).(Txn); ok && n.Leads(r.Group) {
			return fmt.Sprintf("execute %s at %s", text(t.id()), n.store().home(&t).Name)
		}
		return ""
	}
	name, text := scriptLine(body)
	if m := n.store().machine(name); m != nil && m.lead == nil {
		return ""
	}
	return text
}

// state returns the locks and transaction records of the groups that this node leads.
func (n told) state() map[string]string {
	now := map[string]string{}
	for _, own := range n.store().own {
		if g := n.store().group(own); g != nil {
			g.each(func(l *leader) { l.words(now) })
		}
	}
	return now
}

func (m *machine) words(now map[string]string) {
	for _, r := range m.records {
		state := [...]string{"pending", "committed", "aborted"}[r.State]
		now[m.name+" has "+text(r.ID)] = cmp.Or(map[bool]string{true: state}[r.Attempt == 1], fmt.Sprint(state, ", attempt ", r.Attempt))
	}
	for _, p := range m.prepared {
		now[m.name+" holds "+strings.Join(p.keys, " ")+" for "+text(p.ID)] = fmt.Sprint("attempt ", p.Attempt)
	}
	for _, w := range m.queue {
		now[m.name+" makes "+text(w.command.ID)+" wait"] = "for a lock"
	}
}

// follows says whether a message makes a follower of a group apply what its leader has applied.
func (n told) follows(body any) bool {
	r, ok := body.(raftlog.Raft)
	return ok && n.State(r.Group) != nil && !n.Leads(r.Group)
}

func text(id ID) string { return fmt.Sprint(id.Session, "/", id.Number) }

// scriptLine returns a message in words, and the range whose leader it looks for.
func scriptLine(body any) (name, words string) {
	switch b := body.(type) {
	case Prepare:
		return b.Range, fmt.Sprintf("prepare %s attempt %d at %s", text(b.ID), b.Attempt, b.Range)
	case Vote:
		vote := map[bool]string{true: "yes", false: "no: " + b.Reason}[b.Yes]
		if b.Conflict {
			vote = "not now: " + b.Reason
		}
		return b.Range, fmt.Sprintf("%s votes on %s attempt %d: %s", b.Participant, text(b.ID), b.Attempt, vote)
	case Resolve:
		return b.Range, fmt.Sprintf("%s %s attempt %d at %s", map[bool]string{true: "commit", false: "abort"}[b.Commit], text(b.ID), b.Attempt, b.Range)
	case Resolved:
		return b.Range, fmt.Sprintf("%s has resolved %s attempt %d", b.Participant, text(b.ID), b.Attempt)
	case Query:
		return b.Range, fmt.Sprintf("%s asks what became of %s attempt %d", b.Participant, text(b.ID), b.Attempt)
	}
	return "", ""
}
