package txn

import (
	"slices"
	"strconv"

	"faultlab/checker/history"
)

// cursor decides cursor stability if single updates do not. That happens when a transaction read a key and then wrote it, and
// whether another write came in between depends on a version order that no read shows.
//
// cursor checks whether a reduced history is serializable. In that history, a transaction keeps its reads of keys that it
// later wrote. Its other reads only order it after the transactions that it read from. In a serial order, no write comes
// between a read and the following write. Conversely, if the ww and wr dependencies allow a version order without such a
// write, a serial order exists.
func (f *findings) cursor(c *compiled, g *graph, registers bool) {
	if f.inner || !f.cursors || f.breaks("cursor-stability") || !f.breaks("consistent-view") && !slices.Contains(f.open, "consistent-view") {
		return
	}
	if wanted := f.opts.wanted(); !f.opts.wants("cursor-stability") || slices.ContainsFunc(f.names(), func(name string) bool { return wanted[name] }) {
		f.open = append(f.open, "cursor-stability") // the verdict does not depend on it
		return
	}
	r := Check(c.updates(g, registers), Options{Models: []string{"serializable"}, Registers: registers, Steps: f.opts.Steps, Examples: 1})
	switch r.Verdict {
	case history.Fail:
		f.add("G-cursor", func() Anomaly {
			return Anomaly{Reason: "in every possible version order, a transaction that read a key and then wrote it missed an intervening write", Ops: r.Ops}
		})
	case history.Undetermined:
		why := "it is unknown whether a write came between another transaction's read and write of a key"
		if r.OutOfSteps {
			why = r.cause
		}
		f.doubt(doubt{"cursor-stability", "G-cursor", why, r.OutOfSteps})
	}
}

// updates returns the reduced history that [findings.cursor] checks. The original history must have no read that is
// anomalous by itself. An order between two transactions is encoded as a read of a key that only the earlier
// transaction writes.
func (c *compiled) updates(g *graph, registers bool) []Txn {
	after := make([][]int32, len(c.txns)) // the predecessors of each transaction
	leads := make([]bool, len(c.txns))
	for t := range int32(len(c.txns)) {
		for _, a := range g.out(t) {
			if a.edge() == ww || a.edge() == wr {
				after[a.node()] = append(after[a.node()], t)
				leads[t] = true
			}
		}
	}
	link := func(t int32, kind Kind) Op {
		op := Op{Kind: kind, Key: "\x00" + strconv.Itoa(int(t)), Value: 1}
		if kind == Read && !registers {
			op.List = []int64{1}
		}
		return op
	}
	kind := Append
	if registers {
		kind = Write
	}
	txns := make([]Txn, 0, len(c.txns))
	for t := range int32(len(c.txns)) {
		if !c.in[t] {
			continue
		}
		x := c.txns[t]
		x.Ops = nil
		var writes []Op
		later := map[int32]bool{} // the keys that it writes after the operation
		for f := c.start[t+1] - 1; f >= c.start[t]; f-- {
			op := *c.op(f, t)
			switch {
			case op.Kind != Read:
				later[c.key[f]] = true
				writes = append(writes, op)
			case later[c.key[f]] && !op.Unread && x.Outcome == history.OK && c.foreign(t, f, registers, &op):
				x.Ops = append(x.Ops, op)
			}
		}
		for _, u := range after[t] {
			x.Ops = append(x.Ops, link(u, Read))
		}
		slices.Reverse(writes)
		x.Ops = append(x.Ops, writes...)
		if leads[t] {
			x.Ops = append(x.Ops, link(t, kind))
		}
		txns = append(txns, x)
	}
	return txns
}

// foreign removes a transaction's own writes from the result of its read. It returns false for a register read that saw the
// transaction's own write.
func (c *compiled) foreign(t, f int32, registers bool, op *Op) bool {
	own := func(value int64) bool {
		w := c.vs.find(c.key[f], value)
		return w >= 0 && c.writer[w] == t
	}
	if registers {
		return op.Nil || !own(op.Value)
	}
	for n := len(op.List); n > 0 && own(op.List[n-1]); n-- {
		op.List = op.List[:n-1]
	}
	return true
}
