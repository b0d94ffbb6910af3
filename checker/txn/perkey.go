package txn

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
)

// eachKey checks each key's operations as a separate history. A key is linearizable if that history is strictly
// serializable, and sequential if it is strong session serializable. Both properties are local, so keys can be checked
// one at a time (Herlihy and Wing, "Linearizability", TOPLAS 1990). If the parameter "only" is not nil, just the keys
// marked in that slice are checked.
func (f *findings) eachKey(c *compiled, only []bool, check func(txns []Txn, one *findings)) {
	if f.inner || f.breaks("per-key-sequential") && !f.sought("per-key-linearizable-violation") && !f.sought("per-key-sequential-violation") {
		return
	}
	left := f.opts.Steps
	for k, txns := range c.byKey(only) {
		one := newFindings(Options{Steps: max(100_000, left), Examples: 1, Word: f.opts.Word})
		one.inner = true
		check(txns, one)
		left -= one.spent + one.opts.Steps - one.steps
		for _, pair := range [...][2]string{{"strict-serializable", "per-key-linearizable"}, {"strong-session-serializable", "per-key-sequential"}} {
			model, m := pair[0], pair[1]
			switch {
			case one.breaks(model):
				f.add(m+"-violation", func() Anomaly { return one.ofOneKey(model, c.keys.name[k]) })
			case slices.ContainsFunc(one.open, func(o string) bool { return below(model)[o] }):
				f.giveUp(m, m+"-violation", "for an order of the versions of key "+c.keys.name[k])
			}
		}
	}
}

// byKey yields, for one key after another, the transactions that used it, restricted to their operations on that key. Failed
// transactions are included, because others may have read from them.
func (c *compiled) byKey(only []bool) iter.Seq2[int32, []Txn] {
	return func(yield func(int32, []Txn) bool) {
		var uses edges // from a key to a transaction
		for t := range int32(len(c.txns)) {
			for f := c.start[t]; f < c.start[t+1]; f++ {
				if k := c.key[f]; c.prev[f] < 0 && (only == nil || only[k]) {
					uses.add(k, t, relay)
				}
			}
		}
		users := uses.graph(len(c.keys.name), 0)
		for k := range int32(users.nodes()) {
			txns := make([]Txn, len(users.out(k)))
			ops := make([]Op, 0, len(txns))
			for i, a := range users.out(k) {
				t, from := a.node(), len(ops)
				for f := c.start[t]; f < c.start[t+1]; f++ {
					if c.key[f] == k {
						ops = append(ops, *c.op(f, t))
					}
				}
				txns[i] = c.txns[t]
				txns[i].Ops = slices.Clip(ops[from:])
			}
			if len(txns) > 0 && !yield(k, txns) {
				return
			}
		}
	}
}

// ofOneKey returns the worst anomaly that violates a model, among the findings for one key.
func (f *findings) ofOneKey(model, key string) Anomaly {
	names := slices.DeleteFunc(f.names(), func(name string) bool { return !slices.Contains(brokenBy([]string{name}), model) })
	worst := slices.MinFunc(names, func(a, b string) int { return cmp.Compare(severity(a), severity(b)) })
	a := f.anomalies[worst][0]
	a.Reason = fmt.Sprintf("key %s alone shows %s: %s", key, worst, a.Reason)
	return a
}
