package txn

import (
	"slices"
	"strconv"

	"faultlab/checker/history"
)

// cursor decides cursor stability where single updates do not: a transaction read a key and then wrote it, and whether
// another's write came between depends on an order of versions that no read shows.
//
// It asks whether a lesser history is serializable, in which a transaction still reads what it then wrote, but of all else
// only comes after those it read from. In such an order nobody writes between the read and the write. And if the
// dependencies of writes and reads allow an order of versions in which nobody does, there is such an order.
func (f *findings) cursor(c *compiled, g *graph, registers bool) {
	if f.inner || !f.cursors || f.breaks("cursor-stability") || !f.breaks("consistent-view") && !slices.Contains(f.open, "consistent-view") {
		return
	}
	if wanted := f.opts.wanted(); !f.opts.wants("cursor-stability") || slices.ContainsFunc(f.names(), func(name string) bool { return wanted[name] }) {
		f.open = append(f.open, "cursor-stability") // the verdict does not hang on it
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

// updates returns the lesser history of cursor, of one in which no read is wrong in itself. That a transaction comes after
// another is told by a key that the other alone writes.
func (c *compiled) updates(g *graph, registers bool) []Txn {
	after := make([][]int32, len(c.txns)) // whom each comes after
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

// foreign makes of a read what it would have returned before its transaction's own writes; false if it saw only those.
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
