package cdn

import "faultlab/nodes"

const (
	seenLeast = 3 // times that an object was asked for before anything is foretold

	// PrefetchShare limits prefetching: at most one in PrefetchShare bytes that an edge fetches is prefetched.
	PrefetchShare = 10
)

// A predictor counts which object users ask for after which.
type predictor struct {
	last  map[nodes.ID]string       // that a client asked for
	after map[string]map[string]int // how often; under "" all of them
}

// saw notes what a client asks for, and returns what it will probably ask for next: what came next at least half of the time;
// "" if nothing did.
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

// foresee fetches what a user will probably ask for next, as far as the budget allows.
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

// has says whether a part is here, or on its way.
func (c *cache) has(k Want) bool {
	for _, f := range c.fetches {
		if f.key == k {
			return true
		}
	}
	return c.store.memory.entries[k] != nil || c.store.disk.entries[k] != nil
}

// coming are the bytes at most that are on their way before anybody asked.
func (c *cache) coming() (n int) {
	for _, f := range c.fetches {
		if f.ahead {
			n += PartSize
		}
	}
	return n
}
