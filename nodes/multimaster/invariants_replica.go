package multimaster

import "fmt"

// What always holds of an analytics replica: as in invariants.go.

// checkWaiting panics if a query waits that could be answered, or whose time is over.
func (r *replica) checkWaiting() {
	for _, q := range r.waiting {
		if r.mark >= q.after() || q.left < 0 {
			panic(fmt.Sprintf("a query waits no longer than for the watermark, and than it may: one for %d does at %d, with %d pulls left", q.after(), r.mark, q.left))
		}
	}
}

// checkKept panics if a query that is not answered is forgotten.
func (r *replica) checkKept(q query) {
	if n := len(r.waiting); n == 0 || r.waiting[n-1].after() != q.after() {
		panic(fmt.Sprintf("a query waits for its watermark: one for %d does not", q.after()))
	}
}

// checkVersions panics if a key has versions that no query can see.
func (n *node) checkVersions(changes []Change) {
	for _, v := range changes {
		all := n.replica.has[v.Key].versions
		if last := len(all) - 1; n.bug == "" && last > 0 && all[last].N == v.N && all[last-1].Mark == all[last].Mark {
			panic(fmt.Sprintf("a key has one version for each mark: %s has two for %d", v.Key, all[last].Mark))
		}
	}
}

// checkCovered panics if the watermark is to rise though some keys are in none of these copies.
func checkCovered(spans []*held) {
	for i, c := range spans {
		if next := spans[(i+1)%len(spans)]; c.to != next.from {
			panic(fmt.Sprintf("a watermark speaks of all keys: one copy ends at %q, and the next begins at %q", c.to, next.from))
		}
	}
}
