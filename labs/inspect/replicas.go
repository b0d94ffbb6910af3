package inspect

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/state"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

// A presenter is a workload that says how the playground shows its design. Its methods change nothing.
type presenter interface {
	// ShowKey returns the value of a key in one replica's state of a Raft group. The group with the highest rank owns
	// the key. The rank is 0 if the group does not hold the key.
	ShowKey(group reflect.Value, key string) (lines []string, rank uint64)
	// RequestNames returns the names that a request has in the descriptions of messages and log entries. reply may be nil.
	RequestNames(request, reply any) []string
}

// Names returns the names of an operation in messages and log entries, or nil if the design gives none.
func (c *Cursor) Names(op history.Op) []string {
	if c.design != nil {
		return c.design.RequestNames(op.In, op.Out)
	}
	return nil
}

// Mentions reports whether an event has one of the names in its keys or its text.
func Mentions(e trace.Event, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		words := state.WordsOf(name)
		return len(words) > 0 && (slices.Contains(e.Keys, name) || words.In(e.Text))
	})
}

// A Replica is a node's member of one Raft group. It is valid until the cursor moves.
type Replica struct {
	*raftlog.Group
	Node   nodes.ID
	Values []string // of the key
	Rank   uint64   // see [presenter]
}

// Replicas returns the members of all Raft groups on the running nodes, with the values that the design shows for a key.
func (c *Cursor) Replicas(key string) (all []Replica) {
	for _, id := range c.Topology().IDs() {
		node, _ := c.Memory(id).(replicatedNode)
		for _, g := range state.Find[raftlog.Group](c.Memory(id)) {
			r := Replica{Group: g, Node: id}
			if key != "" && node != nil && isBuiltIn(node.State(g.Name())) && c.design != nil {
				r.Values, r.Rank = c.design.ShowKey(reflect.ValueOf(node.State(g.Name())), key)
			}
			if g.LastIndex() > 0 { // otherwise the node is a spare
				all = append(all, r)
			}
		}
	}
	return all
}

// isBuiltIn reports whether the state of a group belongs to one of lab's designs. A user's lab may combine a design's
// workload with another system, whose fields the [presenter] does not know.
func isBuiltIn(group any) bool {
	v := reflect.Indirect(reflect.ValueOf(group))
	return v.IsValid() && strings.HasPrefix(v.Type().PkgPath(), "faultlab/nodes/")
}

// Entry returns the term and the requests of an entry of a replica's log. The term is 0 if the log lacks the entry, or if
// the design does not describe its log.
func (c *Cursor) Entry(r Replica, index uint64) (term uint64, e trace.Event) {
	if record, ok := r.Entry(index); ok {
		e = c.Describe(nodes.Action{Kind: nodes.ActionWrite, Body: record})
		_, _ = fmt.Sscanf(e.Text, "term %d", &term)
		_, e.Text, _ = strings.Cut(e.Text, ": ")
	}
	return term, e
}
