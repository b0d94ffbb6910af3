package maelstrom

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// writeType returns the message type of a request that writes, and "" for any other request.
func writeType(request any) string {
	switch in := request.(type) {
	case Write, Cas, Add, Broadcast, Send, CommitOffsets:
		return nameOf(in)
	case Txn:
		if slices.ContainsFunc(in.Txn, func(s Step) bool { return s[0] != doRead }) {
			return nameOf(in)
		}
	}
	return ""
}

// writeKinds returns the two categories that a write belongs to: all writes of its request type, and the writes of that
// type on the same node.
func writeKinds(op *history.Op) []string {
	kind := writeType(op.In)
	if kind == "" {
		return nil
	}
	return []string{kind + " requests", kind + " requests to node " + op.Node}
}

// A writeDebt records, by node and type of write, whether the node has yet to acknowledge such a write after the last heal.
type writeDebt map[nodes.ID]map[string]bool

// record notes the outcome of an operation. After the last fault is healed, a node must acknowledge one write of each
// type that it was ever sent.
func (d writeDebt) record(op *history.Op) {
	kind, node := writeType(op.In), nodes.ID(op.Node)
	if kind == "" {
		return
	}
	if d[node] == nil {
		d[node] = map[string]bool{}
	}
	if op.Phase == history.Recovery && op.Outcome == history.OK {
		d[node][kind] = false
	} else if _, known := d[node][kind]; !known {
		d[node][kind] = true
	}
}

// owedBy reports whether a node has yet to acknowledge some type of write.
func (d writeDebt) owedBy(node nodes.ID) bool {
	for _, owed := range d[node] {
		if owed {
			return true
		}
	}
	return false
}

// owed reports whether any node has yet to acknowledge some type of write.
func (d writeDebt) owed() bool {
	for node := range d {
		if d.owedBy(node) {
			return true
		}
	}
	return false
}
