package graph

import (
	"slices"

	"faultlab/nodes"
)

// This file applies writes to edges. An edge is stored at its source vertex, and an edge update (Copy) replicates it to
// its target vertex.

func (s *shard) link(env nodes.Env, from int, e Edge) {
	env.Emit(Wrote{s.Name, e.Born, "link", from, e.Vertex, e.Weight})
	s.change(from, func(v *Vertex) {
		kill(v.Out, e.Vertex, e.Born)
		v.Out = append(v.Out, e)
	})
	s.post(env, Copy{From: from, To: e.Vertex, Weight: e.Weight, Stamp: e.Born, Linked: true})
}

func (s *shard) unlink(env nodes.Env, from, to int, stamp uint64) {
	env.Emit(Wrote{s.Name, stamp, "unlink", from, to, 0})
	s.change(from, func(v *Vertex) { kill(v.Out, to, stamp) })
	s.post(env, Copy{From: from, To: to, Stamp: stamp})
}

// kill marks the edge to the given vertex as removed at the given timestamp. Edges that were already removed stay
// unchanged.
func kill(edges []Edge, to int, stamp uint64) {
	for i := range edges {
		if e := &edges[i]; e.Vertex == to && e.Died == 0 {
			e.Died = stamp
		}
	}
}

// drop deletes a vertex. It notifies the targets of the outgoing edges, and makes the sources of the incoming edges
// remove those edges.
func (s *shard) drop(env nodes.Env, n int, stamp uint64) {
	env.Emit(Wrote{s.Name, stamp, "drop", n, 0, 0})
	s.Gone = append(s.Gone, Edge{Vertex: n, Died: stamp})
	var out, back []Edge
	s.change(n, func(v *Vertex) {
		out, back = slices.Clone(v.Out), slices.Clone(v.Back)
		v.Dropped = stamp
	})
	for _, e := range out {
		if e.Died == 0 {
			s.post(env, Copy{From: n, To: e.Vertex, Stamp: stamp})
		}
	}
	for _, e := range back {
		if e.Died == 0 {
			s.post(env, Copy{From: e.Vertex, To: n, Stamp: stamp, Cut: true})
		}
	}
}

// post applies an edge update at once if this shard holds the vertex that the update changes. Otherwise it appends the
// update to the outbox, for delivery to another shard.
func (s *shard) post(env nodes.Env, c Copy) {
	if s.Parts[c.community()] != nil {
		s.take(env, c)
		return
	}
	s.Last++
	c.Number = s.Last
	s.Outbox = append(s.Outbox, c)
}

// community returns the community of the vertex that the edge update changes: the edge's source if Cut is set, and
// otherwise its target.
func (c Copy) community() int {
	if c.Cut {
		return CommunityOf(c.From)
	}
	return CommunityOf(c.To)
}

// take applies an edge update. It records a link or an unlink at the edge's target, unless the target already has a
// newer update. If c.Cut is set, take removes the edge at its source instead. If a link leads to a deleted vertex, take
// sends an update with Cut set back to the source. Updates may arrive late, more than once and in any order.
func (s *shard) take(env nodes.Env, c Copy) {
	p := s.Parts[c.community()]
	if c.Cut {
		if v := p.vertex(c.From); v.Dropped == 0 && slices.ContainsFunc(v.Out, func(e Edge) bool { return e.Vertex == c.To && e.Died == 0 }) {
			env.Reached("graph: an edge to a dropped vertex was cut")
			stamp := s.next(c.Stamp)
			env.Emit(Wrote{s.Name, stamp, "unlink", c.From, c.To, 0})
			s.change(c.From, func(v *Vertex) { kill(v.Out, c.To, stamp) })
		}
		return
	}
	if v := p.vertex(c.To); v.Dropped > 0 && c.Linked && s.bug != zombieVertex {
		env.Reached("graph: an edge came to a vertex that was dropped")
		// The cut is stamped after the drop, so that no snapshot has the cut without the drop.
		s.post(env, Copy{From: c.From, To: c.To, Stamp: max(c.Stamp, v.Dropped), Cut: true})
		return
	}
	s.change(c.To, func(v *Vertex) {
		i := slices.IndexFunc(v.Back, func(e Edge) bool { return e.Vertex == c.From })
		if i < 0 {
			i = len(v.Back)
			v.Back = append(v.Back, Edge{Vertex: c.From})
		} else if max(v.Back[i].Born, v.Back[i].Died) > c.Stamp {
			env.Reached("graph: a copy came after a later one")
			return
		}
		e := Edge{Vertex: c.From, Weight: c.Weight, Born: c.Stamp}
		if !c.Linked {
			e.Died = c.Stamp
		}
		v.Back[i] = e
	})
}
