package labs

import "sync"

// A progress holds the results so far of a multi-seed run, in seed order. Goroutines wait on it for the first n runs,
// so that their decisions do not depend on the order in which runs finish.
type progress struct {
	mu      sync.Mutex
	changed sync.Cond
	lines   []Line
	stopped bool
}

func newProgress() *progress {
	p := &progress{}
	p.changed.L = &p.mu
	return p
}

// update publishes the summaries of the runs that have finished so far. If stopped is true, no more will follow.
func (p *progress) update(lines []Line, stopped bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lines, p.stopped = lines, stopped
	p.changed.Broadcast()
}

// await blocks until the first n runs have finished, and returns their summaries. It returns false if the multi-seed
// run has stopped.
func (p *progress) await(n int) (lines []Line, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.lines) < n && !p.stopped {
		p.changed.Wait()
	}
	if p.stopped {
		return nil, false
	}
	return p.lines[:n], true
}
