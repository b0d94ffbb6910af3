package graph

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A shard is what a group replicates of the graph.
type shard struct {
	bug string

	Name   string
	Stamp  uint64         // the highest one given
	Parts  []*Part        // by community; nil: it lives elsewhere. (A map would keep what New puts in it when a snapshot is read.)
	Sealed map[int]*Part  // communities that left since the last job began: it may need them
	Left   map[int]string // where communities went that lived here once
	Moves  map[int]int    // the last move that brought a community
	Outbox []Copy
	Last   uint64 // the number of the last copy
	Job    int    // the last one that was told of
	Gone   []Edge // vertices that were dropped here, and when
	Total  uint64 // what all vertices add up to, so that nobody has to read them all

	past // for invariants.go
}

// A Part is a community. Vertices that are not in it are as they were founded.
type Part struct {
	Vertices map[int]*Vertex `json:"vertices"` // a vertex is never changed: another takes its place
	Done     map[string]Last `json:"done"`     // by client
}

// A Last is what a client was answered last.
type Last struct {
	Number uint64 `json:"number"`
	Stamp  uint64 `json:"stamp"` // 0: it was refused
	// Digest identifies the write. It is 0 in an old snapshot, so it affects only replies.
	Digest uint64 `json:"digest,omitempty"`
}

// A Vertex has edges, and copies of those that come to it.
type Vertex struct {
	Dropped uint64 `json:"dropped,omitempty"`
	Out     []Edge `json:"out"`
	Back    []Edge `json:"back"`
}

// An Edge has lived from a stamp to another one. Of a copy the later one counts.
type Edge struct {
	_      struct{} `cbor:",toarray"`
	Vertex int      `json:"vertex"`
	Weight int64    `json:"weight"`
	Born   uint64   `json:"born"`
	Died   uint64   `json:"died"` // 0: it lives
}

func newShard(bug, name string) *shard {
	s := &shard{bug: bug, Name: name, Parts: make([]*Part, Communities), Sealed: map[int]*Part{}, Left: map[int]string{}, Moves: map[int]int{}}
	for c := range Communities {
		if foundingPlace(c) == name {
			s.Parts[c] = &Part{Vertices: map[int]*Vertex{}, Done: map[string]Last{}}
		}
	}
	return s
}

// vertex returns a vertex of this part.
func (p *Part) vertex(n int) *Vertex {
	if v := p.Vertices[n]; v != nil {
		return v
	}
	edges := func(ties []Tie) []Edge {
		all := make([]Edge, len(ties))
		for i, t := range ties {
			all[i] = Edge{Vertex: t.Vertex, Weight: t.Weight}
		}
		return all
	}
	return &Vertex{Out: edges(Founding()[n]), Back: edges(foundingBack()[n])}
}

// change puts another vertex in the place of one.
func (s *shard) change(n int, do func(v *Vertex)) {
	p := s.Parts[CommunityOf(n)]
	old := p.vertex(n)
	v := &Vertex{old.Dropped, slices.Clone(old.Out), slices.Clone(old.Back)}
	do(v)
	s.checkVertex(n, old, v)
	if p.Vertices[n] != nil {
		s.Total -= old.sum(n)
	}
	s.Total += v.sum(n)
	p.Vertices[n] = v
}

// next is the stamp of a write whose writer has seen another one.
func (s *shard) next(seen uint64) uint64 {
	s.Stamp = max(s.Stamp, seen) + 1
	return s.Stamp
}

// Do does a request.
func (s *shard) Do(env nodes.Env, request any) any {
	switch b := request.(type) {
	case Link:
		return s.write(b.ID, b.From, Tie{b.To, b.Weight}, b.Seen, func(stamp uint64) {
			s.link(env, b.From, Edge{Vertex: b.To, Weight: b.Weight, Born: stamp})
		})
	case Unlink:
		return s.write(b.ID, b.From, Tie{b.To, 0}, b.Seen, func(stamp uint64) { s.unlink(env, b.From, b.To, stamp) })
	case Drop:
		return s.write(b.ID, b.Vertex, Tie{}, b.Seen, func(stamp uint64) { s.drop(env, b.Vertex, stamp) })
	case Copies:
		if s.Parts[b.Community] == nil {
			return s.gone(b.Community)
		}
		for _, c := range b.List {
			s.take(env, c)
		}
	case Sent:
		s.Outbox = slices.DeleteFunc(slices.Clone(s.Outbox), func(c Copy) bool { return slices.Contains(b.Numbers, c.Number) })
	case Open:
		if b.Job > s.Job {
			s.Job = b.Job
			s.forget()
			s.checkTotal()
		}
		return Opened{s.Stamp}
	case Close:
		if s.bug != staysOpen {
			s.Stamp = max(s.Stamp, b.At)
		}
		var c Closed
		for _, e := range s.Gone {
			if e.Died <= b.At {
				c.Dropped = append(c.Dropped, e.Vertex)
			}
		}
		return c
	case Seal:
		return s.seal(b)
	case Adopt:
		if s.Moves[b.Community] >= b.Move {
			break
		}
		s.Moves[b.Community] = b.Move
		s.Stamp = max(s.Stamp, b.Stamp)
		p := &Part{maps.Clone(b.Part.Vertices), maps.Clone(b.Part.Done)}
		if p.Vertices == nil {
			p.Vertices = map[int]*Vertex{}
		}
		if p.Done == nil {
			p.Done = map[string]Last{}
		}
		s.Parts[b.Community] = p
		s.Total += p.sum()
		delete(s.Left, b.Community)
		s.checkAdopted(b.Community)
	}
	return Entered{}
}

// write does what a client asks of a vertex, once. The edge has no weight for an unlink, and is zero for a drop.
func (s *shard) write(id string, vertex int, edge Tie, seen uint64, do func(stamp uint64)) any {
	p := s.Parts[CommunityOf(vertex)]
	if p == nil {
		return s.gone(CommunityOf(vertex))
	}
	client, number := nameOf(id)
	last := p.Done[client]
	digest := EdgeSum(vertex, edge)
	switch {
	case number == last.Number && last.Digest != 0 && last.Digest != digest:
		return replicated.Refused{Why: reusedID}
	case number == last.Number && last.Stamp > 0:
		return Written{last.Stamp}
	case number < last.Number:
		return replicated.Refused{Why: "its client has gone past this number"}
	case number == last.Number || p.vertex(vertex).Dropped > 0:
		p.Done[client] = Last{Number: number, Digest: digest}
		return replicated.Refused{Why: NoVertex}
	case max(s.Stamp, seen)+1 < s.Stamp: // only an old log has such stamps
		return replicated.Refused{Why: "its stamp would overflow"}
	}
	if s.bug == seenForgotten {
		seen = 0
	}
	stamp := s.next(seen)
	p.Done[client] = Last{number, stamp, digest}
	do(stamp)
	return Written{stamp}
}

// NoVertex is why nothing can be done with a vertex.
const NoVertex = "there is no such vertex"

// nameOf takes the ID of a request apart; the number is 0 if it is none.
func nameOf(id string) (client string, number uint64) {
	client, n, _ := strings.Cut(id, "/")
	number, _ = strconv.ParseUint(n, 10, 64)
	return client, number
}

// forget drops what no job needs any more.
func (s *shard) forget() {
	clear(s.Sealed)
	for _, p := range s.Parts {
		if p == nil {
			continue
		}
		for n, v := range p.Vertices {
			if slices.ContainsFunc(v.Out, func(e Edge) bool { return e.Died > 0 }) {
				s.change(n, func(v *Vertex) { v.Out = slices.DeleteFunc(v.Out, func(e Edge) bool { return e.Died > 0 }) })
			}
		}
	}
}

// seal hands a community over. Whoever asks again is given the same, until the next job begins: then the move is over.
func (s *shard) seal(b Seal) any {
	if p := s.Parts[b.Community]; p != nil && s.Moves[b.Community] < b.Move {
		s.Sealed[b.Community] = p
		s.Left[b.Community] = b.To
		s.Parts[b.Community] = nil
		s.Total -= p.sum()
	}
	if x := s.Sealed[b.Community]; x != nil {
		return Handed{s.Stamp, x}
	}
	return s.gone(b.Community)
}

func (s *shard) gone(community int) Gone { return Gone{community, s.Left[community]} }

// Read answers for the neighbours of vertices.
func (s *shard) Read(request any) (answer any, reads bool) {
	b, reads := request.(Reach)
	if !reads {
		return nil, false
	}
	c := CommunityOf(b.Of[0])
	p := s.Parts[c]
	if old := s.Sealed[c]; p == nil && old != nil && s.bug == servesOn {
		p = old
	}
	if p == nil {
		return s.gone(c), true
	}
	r := Reached{Stamp: s.Stamp}
	for _, n := range b.Of {
		v := p.vertex(n)
		if v.Dropped > 0 {
			r.Missing = true
			continue
		}
		list := v.Out
		if b.Back {
			list = v.Back
		}
		for _, e := range list {
			if e.Died == 0 {
				r.Vertices = append(r.Vertices, e.Vertex)
			}
		}
	}
	return r, true
}
