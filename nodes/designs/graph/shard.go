package graph

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A shard is the replicated state of one shard's Raft group.
type shard struct {
	bug string

	Name   string
	Stamp  uint64         // the highest timestamp so far
	Parts  []*Part        // by community; nil if elsewhere (not a map: decoding a snapshot would keep initial entries)
	Sealed map[int]*Part  // communities that left since the last job started, which that job may still need
	Left   map[int]string // by community: the shard to which it moved from here
	Moves  map[int]int    // by community: the number of the last move that brought it here
	Outbox []Copy
	Last   uint64 // the number of the last edge update that was added to the outbox
	Job    int    // the number of the last job that sent Open
	Gone   []Edge // the vertices that were dropped here, with the timestamp in Died
	Total  uint64 // the running checksum of the stored vertices, so that Sum need not read them all

	past // for invariants.go
}

// A Part holds the data of one community. A vertex that is not in Vertices is as in the initial graph.
type Part struct {
	Vertices map[int]*Vertex `json:"vertices"` // a Vertex is immutable; a write replaces it
	Done     map[string]Last `json:"done"`     // the last write of each client
}

// A Last records the outcome of a client's last write, so that a retry gets the same reply.
type Last struct {
	Number uint64 `json:"number"`
	Stamp  uint64 `json:"stamp"` // 0 if the write was refused
	// Digest identifies the write. It is 0 in the snapshots of earlier releases, so it must affect only replies.
	Digest uint64 `json:"digest,omitempty"`
}

// A Vertex holds a vertex's outgoing edges, and copies of its incoming edges.
type Vertex struct {
	Dropped uint64 `json:"dropped,omitempty"`
	Out     []Edge `json:"out"`
	Back    []Edge `json:"back"`
}

// An Edge is an edge with its lifetime. For an outgoing edge, Born is the timestamp of its creation, and Died is the
// timestamp of its removal. An incoming edge records only the last applied update: a link sets Born to the update's
// timestamp and clears Died, and a removal sets both fields to the update's timestamp.
type Edge struct {
	_      struct{} `cbor:",toarray"`
	Vertex int      `json:"vertex"`
	Weight int64    `json:"weight"`
	Born   uint64   `json:"born"`
	Died   uint64   `json:"died"` // 0 while the edge exists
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

// vertex returns a vertex of this community. A vertex that was never written is built from the initial graph.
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

// change copies vertex n, lets the callback modify the copy, and stores the copy in place of the vertex. It also
// updates the shard's checksum.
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

// next returns the timestamp for a new write. The timestamp is higher than the argument and higher than all earlier
// timestamps of this shard.
func (s *shard) next(seen uint64) uint64 {
	s.Stamp = max(s.Stamp, seen) + 1
	return s.Stamp
}

// Do applies a request from the shard's log, and returns the reply.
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

// write applies a client's write to a vertex at most once, and returns the reply. The callback performs the write and
// receives its timestamp. The parameter edge is used only to detect the reuse of an ID for a different write. For an
// unlink, edge has the weight 0. For a vertex deletion, edge is the zero Tie.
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
	case max(s.Stamp, seen)+1 < s.Stamp: // only a log of an earlier release has such timestamps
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

// NoVertex is the reason for refusing a request whose vertex does not exist or has been dropped.
const NoVertex = "there is no such vertex"

// nameOf splits a request's id into the client and the number. The number is 0 if the id has no decimal number after its
// slash.
func nameOf(id string) (client string, number uint64) {
	client, n, _ := strings.Cut(id, "/")
	number, _ = strconv.ParseUint(n, 10, 64)
	return client, number
}

// forget discards the data that only earlier jobs needed: the communities that have moved away, and the removed outgoing
// edges.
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

// seal stops serving a community, and returns its data. A retry gets the same data until the next job starts, by which
// time the move has ended.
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

// Read answers Reach requests for the neighbours of vertices.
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
