package cdn

import (
	"fmt"
	"math/rand/v2"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/designs/cdn"
)

const (
	editors     = 3   // the first clients, one in each region, also publish and purge
	publishes   = 25  // publishes per 1,000 requests of an editor
	republishes = 5   // how many of those 25 repeat the object of the previous publish, which may be unfinished
	purges      = 6   // purges per 1,000 requests of an editor
	follows     = 60  // percentage of page reads that are followed by a read of the next object
	burstEvery  = 700 // requests between two bursts
	burstOf     = 12  // clients in one burst

	deadline = 1500 * time.Millisecond // the deadline of a get
)

var langs = []string{"de", "en", "fr"}

// A workload simulates users who read objects with Zipf-distributed popularity. A user reads a byte range, a whole
// page, or the consecutive parts of a large object. After a page, a user often reads the object with the next number.
// Periodically, many users read the same unpopular object in a burst.
type workload struct {
	t     nodes.Topology
	ranks map[nodes.ID]*rand.Zipf
	last  map[nodes.ID]cdn.Get
	final map[nodes.ID]int

	thirdParty bool

	testers leaseTesters

	published string // the object of the last ordinary publish

	asked  int
	burst  string            // the object of the last burst
	in     map[nodes.ID]bool // the clients that have requested that object in the burst
	first  map[nodes.ID]bool // the edges that have received a request of the burst
	edited bool              // the burst needs no further publish; every second burst gets one
}

func newWorkload(t nodes.Topology, _ *rand.Rand) labs.Workload {
	return &workload{
		t: t, ranks: map[nodes.ID]*rand.Zipf{}, last: map[nodes.ID]cdn.Get{}, final: map[nodes.ID]int{},
		in: map[nodes.ID]bool{}, first: map[nodes.ID]bool{}, testers: newLeaseTesters(),
	}
}

// Roles returns the number of clients that a run needs in order to include all lease testers.
func (w *workload) Roles() int { return testersEnd }

// Next returns a client's next request. Most clients only read. The first few clients also publish and purge, and the
// last clients test leases. In the final phase, each client sends one get.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	if w.ranks[c.ID] == nil {
		w.ranks[c.ID] = rand.NewZipf(c.Rand, 1.1, 3, cdn.Founding-1)
	}
	if phase == history.Final {
		w.final[c.ID]++
		return w.edge(c, w.some(c, cdn.Name(1+c.Place()))), w.final[c.ID] == 1
	}
	if testsLeases(c) {
		return w.work(c, phase)
	}
	w.asked++
	if n := c.Rand.IntN(1000); c.Place() < editors && phase != history.WarmUp {
		switch name := cdn.Name(1 + int(w.ranks[c.ID].Uint64())); {
		case len(w.in) > 3 && !w.edited:
			w.edited = true
			return w.publish(c, w.burst), true
		case n < publishes:
			if n >= republishes || w.published == "" {
				w.published = name
			}
			return w.publish(c, w.published), true
		case n < publishes+purges:
			return w.purge(c, name), true
		}
	}
	if c.Rand.IntN(400) == 0 {
		r := w.edge(c, odd(c))
		if w.thirdParty && !public(r.Body) {
			return r, false
		}
		r.Wait = 0
		if internal(r.Body) {
			r.Deadline = 100 * time.Millisecond // edges do not reply to such a request
		}
		return r, true
	}
	get := w.get(c)
	w.last[c.ID] = get
	return w.edge(c, get), true
}

// get returns a user's next read. The read may join a burst of reads of one object. It may instead request the next
// part of the large object that the user last read. Otherwise it requests a randomly chosen object.
func (w *workload) get(c *labs.Client) cdn.Get {
	if w.asked%burstEvery == 0 {
		n := w.asked / burstEvery
		if w.burst, w.edited = cdn.Name(cdn.Founding-n*7%300), n%2 == 0; !w.edited {
			// This object is large, so it often comes through a distant regional cache, and its fetch overlaps with the
			// publish.
			w.burst = cdn.Name(cdn.Founding - 2 - n*6%300)
		}
		clear(w.in)
		clear(w.first)
	}
	if w.burst != "" && !w.in[c.ID] && len(w.in) < burstOf {
		w.in[c.ID] = true
		get := w.user(c, w.burst)
		get.Range = []int{0, 99}
		if edge := w.edge(c, get).To[0]; !w.first[edge] {
			w.first[edge] = true
			get.Wait = 35 // the first client at each edge gives up early
		}
		return get
	}
	if w.burst != "" && c.Rand.IntN(30) == 0 {
		get := w.some(c, w.burst)
		if c.Rand.IntN(2) == 0 {
			get.Range = []int{0, 99} // reads only the part that the burst made the edges store
		}
		return get
	}
	last := w.last[c.ID]
	h := cdn.Founded(last.Name)
	if h.Size > cdn.PartSize && len(last.Range) == 2 && last.Range[1]+cdn.PartSize < h.Size {
		last.Range = []int{last.Range[0] + cdn.PartSize, last.Range[1] + cdn.PartSize} // the next part
		last.Wait = 0
		return last
	}
	name := cdn.Name(1 + int(w.ranks[c.ID].Uint64()))
	if n := number(last.Name); n%3 > 0 && n < cdn.Founding && c.Rand.IntN(100) < follows {
		name = cdn.Name(n + 1)
	}
	if c.Rand.IntN(200) == 0 {
		name = "none"
	}
	return w.some(c, name)
}

// odd returns a random request that is invalid or tests an edge case. The last two requests in the list below are valid
// gets whose ranges extend beyond the end of the body. All other requests are invalid.
func odd(c *labs.Client) any {
	name, id := cdn.Name(1+c.Rand.IntN(cdn.Founding)), fmt.Sprint(c.ID, ":", c.Number)
	return []any{
		cdn.Get{Name: name, Range: []int{5}},
		cdn.Get{Name: name, Range: []int{9, 3}},
		cdn.Get{Name: name, Range: []int{-1, 3}},
		cdn.Publish{Name: name, Size: 1},
		cdn.Publish{Name: name, ID: id},
		cdn.Publish{Name: name, ID: id, Size: cdn.MostSize + 1},
		cdn.Publish{Name: name, ID: id, Size: 1, Vary: []string{"user"}},
		cdn.Purge{Name: name},
		cdn.Purge{ID: id},
		cdn.Resize{Size: 1},
		cdn.Changes{Position: 1 << 40},
		cdn.Fetch{Want: cdn.Want{Name: name, User: "u1"}, ID: c.Number},
		cdn.Get{Name: name, Range: []int{9, 1 << 40}},
		cdn.Get{Name: name, Range: []int{cdn.MostSize, cdn.MostSize + 9}},
	}[c.Rand.IntN(14)]
}

// public reports whether a request is a get, a publish or a purge, which protocol.md documents.
func public(in any) bool { return gets(in) || isWrite(in) }

// internal reports whether a request is a message between nodes, which no client may send.
func internal(in any) bool {
	switch in.(type) {
	case cdn.Changes, cdn.Fetch:
		return true
	}
	return false
}

// invalid reports whether a request is malformed or internal.
func invalid(in any) bool {
	switch in := in.(type) {
	case cdn.Get:
		return len(in.Range) > 0 && (len(in.Range) != 2 || in.Range[0] < 0 || in.Range[1] < in.Range[0])
	case cdn.Publish:
		return in.ID == "" || in.Size < 1 || in.Size > cdn.MostSize || len(in.Vary) > 0 && in.Vary[0] != "lang"
	case cdn.Purge:
		return in.ID == "" || in.Name == "" && in.Tag == "" && !in.All
	case cdn.Resize:
		return in.Size < cdn.PartSize
	}
	return internal(in)
}

// some returns a get for an object. For an object of one part, it requests a random range or the whole body. For a
// larger object, it requests a range that crosses the end of the first part.
func (w *workload) some(c *labs.Client, name string) cdn.Get {
	get := w.user(c, name)
	h := cdn.Founded(name)
	switch from := c.Rand.IntN(1 + h.Size/2); {
	case h.Size > cdn.PartSize:
		get.Range = []int{cdn.PartSize - 80, cdn.PartSize + c.Rand.IntN(80)} // the range may end at the first byte of a part
	case c.Rand.IntN(10) > 0:
		get.Range = []int{from, from + c.Rand.IntN(200)}
	}
	return get
}

func (w *workload) user(c *labs.Client, name string) cdn.Get {
	return cdn.Get{Name: name, Lang: langs[c.Place()/3%len(langs)], User: fmt.Sprint("u", c.Place()+1)}
}

func number(name string) (n int) {
	fmt.Sscanf(name, "n%d", &n)
	return n
}

func (w *workload) publish(c *labs.Client, name string) labs.Request {
	h := cdn.Founded(name)
	b := cdn.Publish{Name: name, ID: fmt.Sprint(c.ID, ":", c.Number), Size: h.Size + c.Rand.IntN(200), Private: h.Private, Tags: h.Tags}
	if h.Varies != (c.Rand.IntN(8) == 0) {
		b.Vary = []string{"lang"}
	}
	return w.slow(c, b)
}

// purge returns a purge request. With probability 0.5 the request purges the named object, and otherwise it purges all
// objects with the tag "news".
func (w *workload) purge(c *labs.Client, name string) labs.Request {
	b := cdn.Purge{ID: fmt.Sprint(c.ID, ":", c.Number), Name: name}
	if c.Rand.IntN(2) == 0 {
		b.Name, b.Tag = "", "news"
	}
	return w.slow(c, b)
}

// slow returns a request with long timeouts, for a write that may have to wait for leases to expire.
func (w *workload) slow(c *labs.Client, body any) labs.Request {
	r := w.edge(c, body)
	r.Wait, r.Deadline = 2*time.Second, 20*time.Second
	return r
}

// edge returns a request to the two edges in the client's region. A client always tries the same edge first.
func (w *workload) edge(c *labs.Client, body any) labs.Request {
	all := w.t.In(c.Region)[:2]
	first := c.Place() / 3 % 2
	return labs.Request{Body: body, To: []nodes.ID{all[first], all[1-first]}, Wait: 700 * time.Millisecond, Deadline: deadline}
}

// Done passes a completed operation to the clients that test leases, which track the changed pages.
func (w *workload) Done(c *labs.Client, op *history.Op) { w.testers.note(c, op) }

// Foreign limits the workload to the requests that protocol.md documents.
func (w *workload) Foreign() { w.thirdParty = true }
