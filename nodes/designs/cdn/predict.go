package cdn

import "faultlab/nodes"

const (
	seenLeast = 3 // number of successors of an object that must be observed before a prediction is made

	// PrefetchShare limits prefetching: at most one in PrefetchShare bytes that an edge fetches is prefetched.
	PrefetchShare = 10
)

// A predictor counts how often users request one object directly after another.
type predictor struct {
	last  map[nodes.ID]string       // the object that each client requested last
	after map[string]map[string]int // counts by object and then by successor; the successor "" holds the total
}

// saw records that a client requested the named object, and predicts the client's next request. It returns the object
// that clients requested directly after the named object in at least 50% of the cases. It returns "" if there is no
// such object, or if there are too few samples.
func (p *predictor) saw(client nodes.ID, name string) (next string) {
	if before := p.last[client]; before != "" && before != name {
		if p.after[before] == nil {
			p.after[before] = map[string]int{}
		}
		p.after[before][name]++
		p.after[before][""]++
	}
	p.last[client] = name
	counts := p.after[name]
	for other, n := range counts {
		if other != "" && counts[""] >= seenLeast && 2*n >= counts[""] && (next == "" || n > counts[next] || n == counts[next] && other < next) {
			next = other
		}
	}
	return next
}

// foresee prefetches the parts of the object that j's user will probably request next. Prefetches may account for at
// most 1/PrefetchShare of all fetched bytes.
func (c *cache) foresee(env nodes.Env, j *job) {
	client, _, _ := j.client.Request()
	next := c.saw(client, j.Name)
	h := c.header(next)
	if next == "" || c.private(next, h) || !c.leased(env) {
		return
	}
	for n := 0; n*PartSize < h.Size; n++ {
		w := waiter{Want: Want{Name: next, Lang: j.Lang, Number: n}, then: func(nodes.Env, *Part, bool) {}}
		k := c.key(w.Want, h)
		if c.has(k) {
			continue
		}
		if PrefetchShare*(c.store.Prefetched+c.coming()+PartSize) > c.store.Fetched {
			return
		}
		env.Reached("cdn: a part was fetched before anybody asked")
		c.fetch(env, k, w, true)
	}
}

// has reports whether a part is stored or is being fetched.
func (c *cache) has(k Want) bool {
	for _, f := range c.fetches {
		if f.key == k {
			return true
		}
	}
	return c.store.memory.entries[k] != nil || c.store.disk.entries[k] != nil
}

// coming returns an upper bound on the bytes of the prefetches that are in flight.
func (c *cache) coming() (n int) {
	for _, f := range c.fetches {
		if f.ahead {
			n += PartSize
		}
	}
	return n
}
