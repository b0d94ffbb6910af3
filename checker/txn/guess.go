package txn

import "slices"

// guessTimes estimates when each transaction ran. It uses the recorded times, unless the reads contradict them or they
// order no transactions, as in a history that has no times or that joins the logs of several clients.
func (r *registers) guessTimes(recorded *timeline) *timeline {
	if r.plausible(recorded) {
		return recorded
	}
	if listed := r.timesByPosition(); r.plausible(listed) {
		return listed
	}
	if deep := r.timesByDepth(); deep != nil {
		return deep
	}
	return recorded
}

// plausible reports whether at most 1% of the reads end before their writer starts, and at least 5% start later.
func (r *registers) plausible(tl *timeline) bool {
	reads, backward, forward := 0, 0, 0
	r.eachRead(func(t, _, from int32) {
		if from < 0 {
			return
		}
		reads++
		if u := r.writer[from]; tl.end[t] < tl.call[u] {
			backward++
		} else if tl.call[u] < tl.call[t] {
			forward++
		}
	})
	return 100*backward <= reads && 20*forward >= reads
}

// timesByPosition assumes that the history lists transactions roughly in the order in which they ran.
func (r *registers) timesByPosition() *timeline {
	const overlap = 100 // how many neighbors a transaction may be concurrent with
	guess := &timeline{call: make([]int64, len(r.txns)), end: make([]int64, len(r.txns))}
	for t := range int64(len(r.txns)) {
		guess.call[t], guess.end[t] = t-overlap, t
	}
	return guess
}

// timesByDepth places each transaction halfway between its longest chain of predecessors and its longest chain of
// successors, through sessions and reads. It returns nil if those have a cycle.
func (r *registers) timesByDepth() *timeline {
	g := r.flow(true)
	order, acyclic := g.sorted(anyEdge)
	if !acyclic {
		return nil
	}
	earliest := make([]int64, len(r.txns))
	for _, t := range order {
		for _, a := range g.out(t) {
			earliest[a.node()] = max(earliest[a.node()], earliest[t]+1)
		}
	}
	latest := slices.Repeat([]int64{slices.Max(earliest)}, len(r.txns))
	for _, t := range slices.Backward(order) {
		for _, a := range g.out(t) {
			latest[t] = min(latest[t], latest[a.node()]-1)
		}
	}
	for t := range latest { // in half steps
		earliest[t], latest[t] = 2*earliest[t], earliest[t]+latest[t]
	}
	return &timeline{call: earliest, end: latest}
}
