package graph

import (
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/internal/intake"
	"faultlab/nodes/replicated"
)

// A role is the part of a node that is not replicated. It routes client requests to shards, and stores the checkpoints of
// its region's shards.
type role struct {
	bug    string
	n      *replicated.Node
	places [Communities]string // the shard of each community, as far as this node knows
	shelf
}

func newRole(bug string, n *replicated.Node) *role {
	r := &role{bug: bug, n: n}
	for c := range r.places {
		r.places[c] = foundingPlace(c)
	}
	return r
}

// Start loads the checkpoints from disk.
func (r *role) Start(env nodes.Env) { r.read(env) }

// Wake does nothing, because a role sets no timers.
func (r *role) Wake(nodes.Env, string) {}

// Receive handles the writes and queries of clients, and the requests of nodes to store or return a checkpoint.
func (r *role) Receive(env nodes.Env, m nodes.Message) {
	if _, member := env.Topology().Member(m.From); member {
		switch b := m.Body.(type) {
		case Keep:
			r.keep(env, m.From, b)
		case Want:
			if data, ok := r.saved(b.Of, b.Job, b.Step); ok {
				env.Send(m.From, Have{b.Of, b.Job, b.Step, data})
			}
		}
		return
	}
	if why := wrong(m.Body); why != "" {
		env.Send(m.From, replicated.Refused{Why: why})
		return
	}
	switch b := m.Body.(type) {
	case Link:
		r.pass(env, m.From, b.From, b.Seen, b)
	case Unlink:
		r.pass(env, m.From, b.From, b.Seen, b)
	case Drop:
		r.pass(env, m.From, b.Vertex, b.Seen, b)
	case Near:
		(&search{r: r, client: m.From, Near: b, seen: map[int]bool{b.Of: true}, stamp: b.Seen}).expand(env, []int{b.Of})
	}
}

// wrong returns the reason why a write or a query is invalid, or "" if it is valid.
func wrong(request any) string {
	id, vertices := "any/1", []int(nil)
	switch b := request.(type) {
	case Link:
		if id, vertices = b.ID, []int{b.From, b.To}; b.Weight < 1 || b.Weight > 1000 {
			return "a weight is from 1 to 1000"
		}
	case Unlink:
		id, vertices = b.ID, []int{b.From, b.To}
	case Drop:
		id, vertices = b.ID, []int{b.Vertex}
	case Near:
		if vertices = []int{b.Of}; b.Hops < 1 || b.Hops > 3 {
			return "hops are from 1 to 3"
		}
	}
	if client, number := nameOf(id); client == "" || number == 0 {
		return "an id is a client, a slash and a number from 1"
	}
	if slices.ContainsFunc(vertices, func(v int) bool { return !Is(v) }) {
		return NoVertex
	}
	if len(vertices) == 2 && vertices[0] == vertices[1] {
		return "an edge has two ends"
	}
	return ""
}

// A route is a [replicated.Route] to the shard that holds a community.
type route struct {
	r         *role
	community int
}

// Group returns the shard that holds the community, as far as this node knows.
func (x route) Group() string { return x.r.places[x.community] }

// Heard handles a shard's reply. After Gone, it records the community's new shard, if the reply names one, and retries
// the request.
func (x route) Heard(env nodes.Env, answer any, _ bool) (told any, next replicated.Next) {
	gone, moved := answer.(Gone)
	if !moved {
		return answer, replicated.End
	}
	if gone.To != "" {
		env.Reached("graph: a request followed a community that moved")
		x.r.places[x.community] = gone.To
	}
	return nil, replicated.Elsewhere
}

// ask sends a request to the shard that holds a community, and passes the reply to then.
func (r *role) ask(env nodes.Env, community int, request any, then func(nodes.Env, any)) {
	r.n.Seek(env, route{r, community}, request, then)
}

// pass forwards a write to the shard of its vertex, and relays the reply to the client.
func (r *role) pass(env nodes.Env, client nodes.ID, vertex int, seen uint64, request any) {
	if nearOverflow(env, seen) {
		env.Send(client, intake.Malformed("seen is too far above 2^63; it must be a stamp from an earlier reply"))
		return
	}
	r.ask(env, CommunityOf(vertex), request, func(env nodes.Env, answer any) {
		if answer != nil {
			env.Send(client, answer)
		}
	})
}

// A search is a Near query in progress. It is a breadth-first search that proceeds one hop at a time.
type search struct {
	r      *role
	client nodes.ID
	Near
	hop     int
	seen    map[int]bool
	found   []int
	next    []int
	stamp   uint64
	waiting int // the number of communities that have not replied in this hop
	told
}

// expand starts the next hop. It requests the neighbours of the vertices in from, with one request per community.
func (s *search) expand(env nodes.Env, from []int) {
	s.hop++
	s.next = nil
	of := map[int][]int{}
	var order []int
	for _, v := range from {
		c := CommunityOf(v)
		if of[c] == nil {
			order = append(order, c)
		}
		of[c] = append(of[c], v)
	}
	s.waiting = len(order)
	for _, c := range order {
		s.r.ask(env, c, Reach{Of: of[c], Back: s.Back}, s.heard)
	}
}

// heard records a shard's reply. After the last reply of a hop, it starts the next hop or answers the client.
func (s *search) heard(env nodes.Env, answer any) {
	b, ok := answer.(Reached)
	switch {
	case s.client == "":
		return
	case !ok:
		s.tells()
		s.r.sorry(env, s.client)
		s.client = ""
		return
	case b.Missing && s.hop == 1:
		env.Send(s.client, replicated.Refused{Why: NoVertex})
		return
	}
	s.stamp = max(s.stamp, b.Stamp)
	for _, v := range b.Vertices {
		if !s.seen[v] {
			s.seen[v] = true
			s.next = append(s.next, v)
		}
	}
	if s.waiting--; s.waiting > 0 {
		return
	}
	s.found = append(s.found, s.next...)
	if s.hop < s.Hops && len(s.next) > 0 {
		s.expand(env, s.next)
		return
	}
	slices.Sort(s.found)
	s.tells()
	env.Send(s.client, Found{s.found, s.stamp})
}

// sorry notifies a client that a shard is unavailable. It first queries a shard in the local region, and notifies the
// client only if the query succeeds. A fully isolated node therefore sends no reply, and its clients try another node.
func (r *role) sorry(env nodes.Env, client nodes.ID) {
	me, _ := env.Topology().Member(env.ID())
	near := slices.IndexFunc(r.places[:], func(shard string) bool { return strings.HasPrefix(shard, me.Region) })
	if near < 0 {
		return
	}
	r.ask(env, near, Reach{Of: residents()[near][:1]}, func(env nodes.Env, answer any) {
		if _, ok := answer.(Reached); ok {
			env.Send(client, replicated.NotNow{Why: "a shard does not answer"})
		}
	})
}
