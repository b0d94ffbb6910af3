package txn

import (
	"cmp"
	"slices"
	"strconv"

	"faultlab/checker/history"
)

// between decides the models that neither cycle searches nor ordering constraints decide: update serializability, the
// monotonic views, and causal and prefix consistency without sessions. A model is checked only if it was requested, no
// stronger model holds, and no weaker model is violated. l is nil for registers, whose versions have no known order.
func (f *findings) between(c *compiled, searches []*search, l *lists) {
	if f.decidesVerdict("update-serializable", "G-update", "serializable") {
		f.onlyReaders(c, searches, l)
	}
	if f.decidesVerdict("monotonic-snapshot-read", "G-MSR", "snapshot-isolation") {
		f.snapshots(c, l)
	}
	if f.decidesVerdict("monotonic-view", "G-monotonic", "consistent-view", "monotonic-snapshot-read") {
		f.views(c, l)
	}
	if f.decidesVerdict("prefix-cerone", "prefix-cerone-violation", "prefix", "snapshot-isolation") {
		f.alone(c, l, "prefix-cerone", "prefix")
	}
	if f.decidesVerdict("causal-cerone", "causal-cerone-violation", "causal", "parallel-snapshot-isolation", "prefix-cerone") {
		f.alone(c, l, "causal-cerone", "causal")
	}
}

// decidesVerdict reports whether the verdict depends on a model that is still undecided. An undecided model that does
// not affect the verdict is left open.
func (f *findings) decidesVerdict(model, anomaly string, stronger ...string) bool {
	if f.inner || f.breaks(model) {
		return false
	}
	for _, s := range stronger {
		if !f.breaks(s) && !slices.ContainsFunc(f.open, func(open string) bool { return below(s)[open] }) {
			return false // it holds
		}
	}
	wanted := f.opts.wanted()
	asked := slices.ContainsFunc(f.opts.models(), func(m string) bool { return canonical(m) == model }) || f.sought(anomaly)
	if !asked || slices.ContainsFunc(f.names(), func(name string) bool { return wanted[name] }) {
		f.open = append(f.open, model)
		return false
	}
	return true
}

// adopt records the verdict on a model from the report of a derived history.
func (f *findings) adopt(r Report, model, anomaly string) {
	switch r.Verdict {
	case history.Fail:
		f.add(anomaly, func() Anomaly { return Anomaly{Reason: r.Reason, Ops: slices.Compact(r.Ops)} })
	case history.Undetermined:
		f.doubt(doubt{model, anomaly, cmp.Or(r.cause, r.Reason), r.OutOfSteps})
	}
}

// onlyReaders looks for a G-update: a cycle with at most one read-only transaction. Adya's PL-3U requires the update
// transactions to be serializable together with any single reader. Two readers may disagree.
func (f *findings) onlyReaders(c *compiled, searches []*search, l *lists) {
	const model, anomaly = "update-serializable", "G-update"
	f.steps = f.opts.Steps
	for _, s := range searches {
		only := make([]bool, s.p.nodes())
		var readers []int32
		for i := range only {
			only[i] = i >= s.p.real || c.changes(s.p.node[i])
			if !only[i] {
				readers = append(readers, int32(i))
			}
		}
		level := &level{p: s.p, mask: maskOf(ww, wr, rw), only: only}
		comps, of := level.components()
		for _, comp := range comps {
			if s.take(anomaly, level, rw, comp, of) {
				return
			}
		}
		for _, n := range readers {
			if f.steps < 0 {
				f.giveUp(model, anomaly, "for a cycle")
				return
			}
			only[n] = true
			if hops := s.cycle(level, n, rw, 0, nil, 0); hops != nil {
				s.add(anomaly, hops)
				return
			}
			only[n] = false
		}
	}
	f.unordered(c, model, anomaly, l)
}

// changes reports whether a transaction has a write.
func (c *compiled) changes(t int32) bool {
	return slices.ContainsFunc(c.write[c.start[t]:c.start[t+1]], func(w int32) bool { return w >= 0 })
}

// unordered marks a model as undecided if the known part of the version order does not violate the model but the
// unknown part might. The order is partly unknown for registers, and for appends that no read observed.
func (f *findings) unordered(c *compiled, model, anomaly string, l *lists) {
	if l == nil {
		if !c.rivals() {
			return
		}
		f.leaveUnordered(model, anomaly, "the reads do not show the order of some writes to a register")
		return
	}
	for k := range int32(len(l.keys.name)) {
		if l.unread[k+1]-l.unread[k] > 1 {
			f.leaveUnordered(model, anomaly, "no read shows the order of the last appends to "+l.keys.name[k])
			return
		}
	}
}

// rivals reports whether two transactions wrote the same key.
func (c *compiled) rivals() bool {
	by := map[int32]int32{}
	for w, t := range c.writer {
		if u, wrote := by[c.vs.key[w]]; wrote && u != t && c.in[t] {
			return true
		}
		if c.in[t] {
			by[c.vs.key[w]] = t
		}
	}
	return false
}

// snapshots checks monotonic snapshot reads: each read sees everything that was committed at some instant, and the instants
// of a transaction's reads never go backwards. To check that, each transaction becomes a session of single reads followed by
// one commit with all its writes. The result must be strong session serializable.
func (f *findings) snapshots(c *compiled, l *lists) {
	const model, anomaly = "monotonic-snapshot-read", "G-MSR"
	txns, blind := c.unfold(l)
	r := Check(txns, Options{Models: []string{"strong-session-serializable"}, Registers: l == nil, Steps: f.opts.Steps, Examples: 1, Word: f.opts.Word})
	f.adopt(r, model, anomaly)
	if r.Verdict == history.Pass && (l != nil || blind) {
		f.unordered(c, model, anomaly, l)
	}
}

// views checks monotonic views (Adya's PL-2L): once a transaction has observed another, its later reads miss nothing that the
// other depends on. With each read as a separate transaction, a violation is a cycle with one anti-dependency.
func (f *findings) views(c *compiled, l *lists) {
	const model, anomaly = "monotonic-view", "G-monotonic"
	txns, _ := c.unfold(l)
	r := Check(txns, Options{Anomalies: []string{"G-single-process", "G1c-process"}, Registers: l == nil, Steps: f.opts.Steps, Examples: 1, Word: f.opts.Word})
	if f.adopt(r, model, anomaly); r.Verdict == history.Pass {
		f.unordered(c, model, anomaly, l)
	}
}

// alone checks a model that includes session order, treating each transaction as a separate session.
func (f *findings) alone(c *compiled, l *lists, model, with string) {
	txns := slices.Clone(c.txns)
	for i := range txns {
		txns[i].Client = ""
	}
	opts := f.opts
	opts.Models, opts.Anomalies, opts.Registers = []string{with}, nil, l == nil
	r := Check(txns, opts)
	f.adopt(r, model, model+"-violation")
	if r.Verdict == history.Pass && opts.SequentialKeys {
		f.unordered(c, model, model+"-violation", l) // dropping the sessions also dropped the version order
	}
}

// unfold turns each transaction into a session: one transaction per read, and then one with all its writes. For lists, each
// write also adds a read from the writer of the previous version, which had committed by then. For registers that writer is
// unknown, and blind reports whether some transaction read after it had written.
func (c *compiled) unfold(l *lists) (txns []Txn, blind bool) {
	before := make([]int32, len(c.key)) // by operation: the writer of the previous version; -1: none
	leads := make([]bool, len(c.txns))
	for f := range before {
		if before[f] = -1; l != nil && c.write[f] >= 0 {
			if u := l.predecessor(int32(f)); u >= 0 {
				before[f], leads[u] = u, true
			}
		}
	}
	link := func(t int32, kind Kind) Op {
		op := Op{Kind: kind, Key: "\x00" + strconv.Itoa(int(t)), Value: 1}
		if kind == Read {
			op.List = []int64{1}
		}
		return op
	}
	for t := range int32(len(c.txns)) {
		if !c.in[t] {
			continue
		}
		x := c.txns[t]
		x.Client = strconv.Itoa(int(t))
		x.Call, x.Return = 0, 1
		step := func(ops ...Op) {
			one := x
			one.Ops = ops
			txns = append(txns, one)
			x.Call, x.Return = x.Call+2, x.Return+2
		}
		var writes []Op
		for f := c.start[t]; f < c.start[t+1]; f++ {
			switch op := *c.op(f, t); {
			case op.Kind != Read:
				writes = append(writes, op)
				if before[f] >= 0 && x.Outcome == history.OK {
					step(link(before[f], Read))
				}
			case !op.Unread && x.Outcome == history.OK && c.foreign(t, f, l == nil, &op):
				blind = blind || len(writes) > 0
				step(op)
			}
		}
		if leads[t] {
			writes = append(writes, link(t, Append))
		}
		if len(writes) > 0 {
			step(writes...)
		}
	}
	return txns, blind
}

// predecessor returns the writer of the version before an append, or -1 if there is none or it is the same transaction.
func (l *lists) predecessor(f int32) int32 {
	w, k := l.write[f], l.key[f]
	n := l.place[w]
	vs := l.versions(k)
	if n < 0 {
		n = int32(len(vs)) // after all versions that were read
	}
	if n == 0 || l.writer[vs[n-1]] == l.writer[w] {
		return -1
	}
	return l.writer[vs[n-1]]
}
