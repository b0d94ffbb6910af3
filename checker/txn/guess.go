package txn

// guessTimes returns when each transaction probably ran. That is the recorded time, unless the reads contradict it or it
// orders nothing, as in a history that joins the logs of several clients. The guess then comes from the sessions and
// the reads: a transaction lies between its longest chain of predecessors and its longest chain of successors.
func (r *registers) guessTimes(recorded *timeline) *timeline {
	reads, backward, forward := 0, 0, 0
	r.eachRead(func(t, _, from int32) {
		if from < 0 {
			return
		}
		reads++
		if u := r.writer[from]; recorded.end[t] < recorded.call[u] {
			backward++
		} else if int64(r.txns[u].Return) < recorded.call[t] {
			forward++
		}
	})
	if 100*backward <= reads && 20*forward >= reads {
		return recorded
	}
	g := r.flow(true)
	order, acyclic := g.sorted()
	if !acyclic {
		return recorded
	}
	guess := &timeline{call: make([]int64, len(r.txns)), end: make([]int64, len(r.txns))}
	for _, t := range order {
		for _, a := range g.out(t) {
			guess.call[a.node()] = max(guess.call[a.node()], guess.call[t]+1)
		}
	}
	depth := int64(0)
	for _, d := range guess.call {
		depth = max(depth, d)
	}
	for i := len(order) - 1; i >= 0; i-- {
		t := order[i]
		guess.end[t] = depth
		for _, a := range g.out(t) {
			guess.end[t] = min(guess.end[t], guess.end[a.node()]-1)
		}
	}
	for t := range guess.end {
		guess.end[t] = guess.call[t] + guess.end[t]
		guess.call[t] *= 2
	}
	return guess
}
