package graph

import (
	"slices"
	"sync"

	"faultlab/nodes/pack"
)

// residents returns the vertices of each community.
var residents = sync.OnceValue(func() [][]int {
	all := make([][]int, Communities)
	for v := 1; v <= Vertices; v++ {
		all[CommunityOf(v)] = append(all[CommunityOf(v)], v)
	}
	return all
})

// An engine runs the vertices of one shard in one attempt of a job. Place.Step is the next step to run.
type engine struct {
	Place
	mail
	shard    string
	first    bool // the next step is the attempt's first, and starts from a checkpoint or from scratch
	vertices []vertex
	local    []int32 // by vertex: its position in vertices, counted from 1; 0 if it is not here
	room     []int64 // storage for the combined incoming messages, in the order of vertices
	edges    int
	sum      uint64 // the checksum of all edges
}

// A mail collects the messages that the vertices of a shard send in one step.
type mail struct {
	program
	bug     string
	from    int // the source vertex of a paths job
	totals  Totals
	step    int
	loose   int64
	home    []int8  // by vertex: the index of its shard in Shards
	at      []int32 // by vertex: the position in its batch of the last message to it, counted from 1
	batches []Batch // by destination shard
}

// put sends a message to a vertex. If the program allows it, put combines the message with an earlier one to the same
// vertex.
func (m *mail) put(to int, message ...int64) {
	b := &m.batches[m.home[to]]
	if i := int(m.at[to]); i > 0 && m.step >= m.listed {
		m.join(b.Numbers[(i-1)*m.width:i*m.width], message)
		return
	}
	b.Targets = append(b.Targets, to)
	b.Numbers = append(b.Numbers, message...)
	m.at[to] = int32(len(b.Targets))
}

// join combines two messages to the same vertex, and overwrites the first message with the result. The result is the
// element-wise minimum if m.least is set, and the element-wise sum otherwise.
func (m *mail) join(into, more []int64) {
	for i, n := range more {
		if m.least {
			into[i] = min(into[i], n)
		} else {
			into[i] += n
		}
	}
}

// newEngine returns an engine with a shard's vertices and edges as of the task's snapshot.
func newEngine(s *shard, place Place, task *Task) *engine {
	e := emptyEngine(s.Name, place, task.What, make([]int8, Vertices+1))
	e.bug, e.from, e.vertices = s.bug, task.From, make([]vertex, 0, Vertices/len(Shards))
	gone := make([]bool, Vertices+1)
	for _, v := range task.Dropped {
		gone[v] = true
	}
	for c, where := range task.Places {
		home := int8(slices.Index(Shards, where))
		for _, n := range residents()[c] {
			e.home[n] = home
		}
		if where != s.Name {
			continue
		}
		p := s.Parts[c]
		if p == nil {
			p = s.Sealed[c]
		}
		for _, n := range residents()[c] {
			if !gone[n] {
				e.add(n, p.ties(n, task.At, gone))
			}
		}
	}
	return e
}

// emptyEngine returns an engine without vertices. home holds the index of each vertex's shard.
func emptyEngine(shard string, place Place, what string, home []int8) *engine {
	return &engine{
		Place: place, shard: shard, local: make([]int32, len(home)),
		mail: mail{program: programs[what], home: home, at: make([]int32, len(home)), batches: make([]Batch, len(Shards))},
	}
}

func (e *engine) add(n int, out []Tie) {
	e.vertices = append(e.vertices, vertex{id: n, out: out})
	e.local[n] = int32(len(e.vertices))
	e.edges += len(out)
	for _, t := range out {
		e.sum += EdgeSum(n, t)
	}
}

// ties returns the outgoing edges that vertex n had at the given timestamp. It omits edges that lead to deleted
// vertices.
func (p *Part) ties(n int, at uint64, gone []bool) []Tie {
	v := p.Vertices[n]
	if v == nil {
		all := Founding()[n]
		if !slices.ContainsFunc(all, func(t Tie) bool { return gone[t.Vertex] }) {
			return all
		}
		v = p.vertex(n)
	}
	var all []Tie
	for _, e := range v.Out {
		if e.Born <= at && (e.Died == 0 || e.Died > at) && !gone[e.Vertex] {
			all = append(all, Tie{e.Vertex, e.Weight})
		}
	}
	return all
}

// deliver adds the messages of a batch to the input of their target vertices.
func (e *engine) deliver(b *Batch) {
	apart := b.Step < e.listed
	for i, to := range b.Targets {
		at := int(e.local[to]) - 1
		if at < 0 {
			continue // only a bug sends to a vertex that is not here: edges to dropped vertices are omitted
		}
		v, message := &e.vertices[at], b.Numbers[i*e.width:(i+1)*e.width]
		switch {
		case apart:
			v.in = append(v.in, message...)
		case v.in == nil:
			if e.room == nil {
				e.room = make([]int64, len(e.vertices)*e.width)
			}
			v.in = e.room[at*e.width : (at+1)*e.width]
			copy(v.in, message)
		default:
			e.join(v.in, message)
		}
	}
}

// work runs one step of the program on the shard's vertices, and returns one batch of messages for each shard.
func (e *engine) work(totals Totals) []Batch {
	e.mail.step, e.totals, e.loose = e.Step, totals, 0
	last := e.batches
	e.batches = make([]Batch, len(Shards))
	for i, shard := range Shards { // preallocate for as many messages as in the last step
		e.batches[i] = Batch{shard, e.Place, e.shard, make([]int, 0, len(last[i].Targets)), make([]int64, 0, len(last[i].Numbers))}
	}
	for i := range e.vertices {
		if v := &e.vertices[i]; e.all || v.in != nil || e.Step == 0 {
			e.program.vertex(&e.mail, v)
			v.in = nil
		}
	}
	for _, b := range e.batches {
		for _, v := range b.Targets {
			e.at[v] = 0
		}
	}
	e.Step++
	e.first = false
	return e.batches
}

// state encodes or decodes a checkpoint: the values of all vertices, and their input for the next step.
func (e *engine) state(p *pack.Pack) {
	for i := range e.vertices {
		pack.List(p, &e.vertices[i].value, packNumber)
		pack.List(p, &e.vertices[i].in, packNumber)
	}
}

func packNumber(n *int64, p *pack.Pack) { p.Signed(n) }

// values returns the encoded results of all vertices.
func (e *engine) values() []byte {
	return pack.Write(8*len(e.vertices), func(p *pack.Pack) {
		for _, v := range e.vertices {
			value := v.value
			if e.result != nil {
				value = e.result(value)
			}
			id := int64(v.id)
			p.Signed(&id)
			pack.List(p, &value, packNumber)
		}
	})
}

// readValues decodes the output of engine.values. It calls the callback with each vertex and its value.
func readValues(data []byte, each func(vertex int, value []int64)) {
	pack.Read(data, func(p *pack.Pack) {
		for p.Left() {
			var id int64
			var value []int64
			p.Signed(&id)
			pack.List(p, &value, packNumber)
			each(int(id), value)
		}
	})
}
