package analytics

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	a "faultlab/nodes/designs/analytics"
)

// publicKeys checks the keys to which clients seal their reports. Each node of a region has a key of its own. That key
// stays the same until the node gets a new one or loses data.
func (f *facts) publicKeys() history.Result {
	first := map[nodes.ID]*history.Op{} // the first operation that shows a node's key
	owner := map[string]nodes.ID{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		for _, id := range f.keyedNodes(op) {
			key := keyIn(op, id)
			if key == "" {
				return history.Refuted([]int{i}, "%s succeeded without a key for node %s", describe(op), id)
			}
			if other, known := owner[key]; known && other != id {
				return history.Refuted([]int{i}, "%s shows the key of node %s for node %s", describe(op), other, id)
			}
			owner[key] = id
			if first[id] == nil {
				first[id] = op
			}
			if key != keyIn(first[id], id) && !f.mayHaveNewKey(id, max(op.Return, first[id].Return)) {
				return history.Refuted([]int{first[id].Index, i},
					"%s and %s show different keys for node %s, which had neither been rekeyed nor lost data",
					describe(first[id]), describe(op), id)
			}
		}
	}
	return history.Passed("the public keys were consistent")
}

// keyedNodes returns the nodes whose keys op shows. A reply to Keys shows them, and so does an accepted upload of shares.
func (f *facts) keyedNodes(op *history.Op) []nodes.ID {
	if op.Outcome != history.OK || op.ClientFault == nemesis.Manual {
		return nil
	}
	switch in := op.In.(type) {
	case a.Keys:
		return f.t.In(in.Region)
	case a.Shared:
		if !isInvalid(in) {
			return in.To
		}
	}
	return nil
}

// keyIn returns the key that op shows for one of its [facts.keyedNodes].
func keyIn(op *history.Op, id nodes.ID) string {
	if in, uploads := op.In.(a.Shared); uploads {
		return string(in.Keys[slices.Index(in.To, id)])
	}
	out, _ := op.Out.(a.KeysOk)
	return string(out.Keys[id])
}

// mayHaveNewKey reports whether a node may have generated a second key by the given time.
func (f *facts) mayHaveNewKey(id nodes.ID, by time.Duration) bool {
	byFault := func(w history.Window) bool {
		return (judging.LosesData.Has(w.Kind) || w.Form == "rekey") && w.Start <= by && slices.Contains(w.Nodes, string(id))
	}
	byRequest := func(op history.Op) bool {
		_, rekeys := op.In.(a.Rekey)
		return rekeys && op.Call <= by
	}
	return slices.ContainsFunc(f.h.Windows, byFault) || slices.ContainsFunc(f.h.Ops, byRequest)
}
