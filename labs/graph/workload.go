package graph

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/graph"
	"faultlab/nodes/replicated"
)

// Which vertices clients write to. Those of the safety phase are left alone after it, so that both ends of their edges can be
// compared; and a vertex that may be dropped is none that others look at.
const (
	pools     = 15
	poolSafe  = 3 // a vertex is in the pool of its remainder
	poolCalm  = 8
	poolDrops = 13

	analysts = 3  // the first clients, one in each region, who have jobs run
	idle     = 12 // and of so many requests that they could begin with the next one

	sampled    = 40 // vertices whose values a client reads from each result
	earlyDrops = 8  // vertices that are dropped at a higher rate, so that a short run has enough drops
)

var kinds = []string{"rank", "paths", "embed", "rank", "components", "triangles", "paths"}

// A workload has clients write to vertices and look at their neighbours, mostly in their own region, while one job after another runs.
type workload struct {
	t       nodes.Topology
	seen    map[nodes.ID]uint64
	local   map[string][]int   // vertices by the region that they live in at first
	dropped []int              // the last ones
	last    map[string]int     // the vertex that was written last, by the region of its writer
	written map[nodes.ID][]any // by client: its last write to each community
	final   map[nodes.ID]int
	unknown map[nodes.ID][]any // by client: writes whose outcome it has yet to learn
	drops   int                // acknowledged so far

	runs  int           // so far
	asked nodes.ID      // who is asking for a job now
	job   graph.Running // the one that runs; "" if none does
}

func newWorkload(t nodes.Topology, _ *rand.Rand) labs.Workload {
	w := &workload{
		t: t, seen: map[nodes.ID]uint64{}, local: map[string][]int{}, last: map[string]int{},
		written: map[nodes.ID][]any{}, final: map[nodes.ID]int{}, unknown: map[nodes.ID][]any{},
	}
	for v := 1; v <= graph.Vertices; v++ {
		region := regionOf(v)
		w.local[region] = append(w.local[region], v)
	}
	return w
}

// regionOf is where a vertex lives at first.
func regionOf(vertex int) string {
	return shardAtFirst(vertex)[:1]
}

// shardAtFirst returns the shard of a vertex before any move.
func shardAtFirst(vertex int) string {
	return graph.Shards[graph.CommunityOf(vertex)*len(graph.Shards)/graph.Communities]
}

// hot are the vertices of a pool, in all regions.
func hot(pool int) (all []int) {
	for v := pool; v <= graph.Vertices; v += pools {
		all = append(all, v)
	}
	return all
}

// pick is a vertex of a pool, mostly of the client's region.
func (w *workload) pick(c *labs.Client, pool int) int {
	region := c.Region
	if c.Rand.IntN(6) == 0 {
		region = w.t.Regions()[c.Rand.IntN(3)]
	}
	all := w.local[region]
	for i := c.Rand.IntN(len(all)); ; i++ {
		if v := all[i%len(all)]; v%pools == pool {
			return v
		}
	}
}

// Roles returns the number of clients that include all analysts.
func (w *workload) Roles() int { return analysts }

// Next has a client ask.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	pool := poolSafe
	switch phase {
	case history.Final:
		return w.ends(c)
	case history.Recovery:
		// A retry returns the stamp of an unknown write, so the history determines the graph at every snapshot.
		if open := w.unknown[c.ID]; len(open) > 0 {
			w.unknown[c.ID] = open[1:]
			return labs.Near(w.t, c, open[0]), true
		}
		pool = poolCalm
	}
	if c.Place() < analysts {
		if r, ok := w.analyse(c); ok {
			return r, true
		}
	}
	id, seen := fmt.Sprint(c.Identity, "/", c.Number), w.seen[c.ID]
	from, to := w.pick(c, pool), w.pick(c, pool)
	for to == from {
		to = w.pick(c, pool)
	}
	dropsEarly := w.drops < earlyDrops && c.Rand.IntN(50) == 0
	switch n := c.Rand.IntN(1000); {
	case (n < 2 || dropsEarly) && phase == history.Safety:
		v := w.pick(c, poolDrops)
		if w.dropped = append(w.dropped, v); len(w.dropped) > 3 {
			w.dropped = w.dropped[1:]
		}
		return labs.Near(w.t, c, graph.Drop{ID: id, Vertex: v, Seen: seen}), true
	case n < 5 && len(w.dropped) > 0 && phase == history.Safety:
		return w.look(c, graph.Near{Of: w.dropped[0], Hops: 1 + c.Rand.IntN(2), Seen: seen}), true
	case n < 15 && len(w.dropped) > 0 && phase == history.Safety:
		b := graph.Link{ID: id, From: from, To: w.dropped[c.Rand.IntN(len(w.dropped))], Weight: 1, Seen: seen}
		if c.Rand.IntN(4) == 0 {
			b.From, b.To = b.To, b.From
		}
		return labs.Near(w.t, c, b), true
	case n < 30 && phase == history.Safety:
		b := odd(c)
		if near, isNear := b.(graph.Near); isNear {
			return w.look(c, near), true
		}
		return labs.Near(w.t, c, b), true
	case n < 250:
		return labs.Near(w.t, c, graph.Link{ID: id, From: from, To: to, Weight: int64(1 + c.Rand.IntN(9)), Seen: seen}), true
	case n < 430:
		if ties := graph.Founding()[from]; len(ties) > 0 && c.Rand.IntN(2) == 0 {
			to = ties[c.Rand.IntN(len(ties))].Vertex
		}
		return labs.Near(w.t, c, graph.Unlink{ID: id, From: from, To: to, Seen: seen}), true
	case n < 480:
		return w.look(c, graph.Near{Of: from, Hops: 2, Seen: seen}), true
	case n < 510:
		return w.look(c, graph.Near{Of: from, Hops: 1, Back: true, Seen: seen}), true
	case n < 750 && w.last[c.Region] > 0:
		from = w.last[c.Region]
	case n >= 970 && len(w.written[c.ID]) > 0: // as who has not heard the answer would: nothing may come of it
		return labs.Near(w.t, c, w.written[c.ID][c.Rand.IntN(len(w.written[c.ID]))]), true
	}
	return w.look(c, graph.Near{Of: from, Hops: 1, Seen: seen}), true
}

// analyse has a job run if none does, after a while, and asks now and then what came of it.
func (w *workload) analyse(c *labs.Client) (r labs.Request, ok bool) {
	switch {
	case w.asked != "", w.job.Job == "" && c.Rand.IntN(idle) > 0:
		return r, false
	case w.job.Job == "":
		w.asked = c.ID
		b := graph.Run{ID: fmt.Sprint(c.Identity, "/", c.Number), What: kinds[w.runs%len(kinds)]}
		if w.runs++; b.What == "paths" {
			b.From = w.pick(c, poolSafe)
		}
		r = labs.Near(w.t, c, b)
		r.Wait, r.Deadline = 3*time.Second, 9*time.Second
		return r, true
	case c.Rand.IntN(2) == 0:
		return r, false
	}
	sample := make([]int, sampled)
	for i := range sample {
		sample[i] = 1 + c.Rand.IntN(graph.Vertices)
	}
	return labs.Near(w.t, c, graph.Result{Job: w.job.Job, Of: sample}), true
}

// odd is something that cannot be done, or only just.
func odd(c *labs.Client) any {
	id := fmt.Sprint(c.Identity, "/", c.Number)
	all := []any{
		graph.Link{ID: id, From: 3, To: 3, Weight: 1}, graph.Link{ID: id, From: 3, To: 18}, graph.Link{ID: id, From: 3, To: 18, Weight: 1001},
		graph.Link{ID: id, From: 3, To: 3001, Weight: 1}, graph.Link{ID: "/7", From: 3, To: 18, Weight: 1}, graph.Unlink{ID: string(c.ID), From: 3, To: 18},
		graph.Unlink{ID: id, To: 3}, graph.Drop{ID: id, Vertex: 3001}, graph.Drop{ID: id}, graph.Near{Hops: 1}, graph.Near{Of: 3}, graph.Near{Of: 3, Hops: 4},
		graph.Run{ID: id, What: "paths"}, graph.Run{ID: id, What: "walks", From: 3}, graph.Run{ID: "c/0", What: "rank"}, graph.Run{ID: "/1", What: "rank"},
		graph.Result{Job: "j0", Of: []int{3}}, graph.Result{Job: "j9999", Of: []int{3}},
		graph.Move{Community: -1, To: "A1"}, graph.Move{Community: graph.Communities, To: "A1"}, graph.Move{To: "D1"},

		graph.Link{ID: id, From: 3, To: 18, Weight: 1000}, graph.Move{To: "A1"}, graph.Near{Of: 1, Hops: 1}, graph.Near{Of: graph.Vertices, Hops: 3}, graph.Checkpoint{}, graph.Checkpoint{},
	}
	return all[c.Rand.IntN(len(all))]
}

// isID says whether a request can have this name.
func isID(id string) bool {
	client, number, _ := strings.Cut(id, "/")
	n, err := strconv.Atoi(number)
	return client != "" && err == nil && n > 0
}

// home is the community that a write is for.
func home(write any) int {
	w, _ := wants(write)
	return graph.CommunityOf(w.From)
}

// ends looks at both ends of what was written, and farther: each client at a part of it.
func (w *workload) ends(c *labs.Client) (labs.Request, bool) {
	all := hot(poolSafe)
	n := w.final[c.ID]/3*18 + c.Place()
	if n >= len(all) {
		return labs.Request{}, false
	}
	return w.look(c, []graph.Near{{Of: all[n], Hops: 1}, {Of: all[n], Hops: 1, Back: true}, {Of: all[n], Hops: 2 + n%7/6}}[w.final[c.ID]%3]), true
}

// look is a request of somebody who waits until a node can tell that it is not possible now, and then asks the next one.
func (w *workload) look(c *labs.Client, b graph.Near) labs.Request {
	r := labs.Near(w.t, c, b)
	r.Wait = graph.ReadTimeout + 100*time.Millisecond
	return r
}

// wrote notes the last write of a client to a community, done or refused.
func (w *workload) wrote(c *labs.Client, write any) {
	w.written[c.ID] = append(slices.DeleteFunc(w.written[c.ID], func(in any) bool { return home(in) == home(write) }), write)
}

// Done notes what the client has seen.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	if w.asked == c.ID {
		w.asked = ""
	}
	_, writes := wants(op.In)
	if writes && op.Outcome == history.Unknown && possible(op.In) && !slices.Contains(w.written[c.ID], op.In) {
		w.unknown[c.ID] = append(w.unknown[c.ID], op.In)
	}
	switch out := op.Out.(type) {
	case graph.Written:
		if _, drops := op.In.(graph.Drop); drops && !slices.Contains(w.written[c.ID], op.In) {
			w.drops++
		}
		w.seen[c.ID] = max(w.seen[c.ID], out.Stamp)
		w.wrote(c, op.In)
		if in, links := op.In.(graph.Link); links {
			w.last[c.Region] = in.From
		}
	case replicated.Refused:
		if writes && possible(op.In) {
			w.wrote(c, op.In)
		}
	case graph.Found:
		w.seen[c.ID] = max(w.seen[c.ID], out.Stamp)
		if op.Phase == history.Final {
			w.final[c.ID]++
		}
	case graph.Running:
		w.job = out
	case graph.Values:
		if op.In.(graph.Result).Job == w.job.Job {
			w.job = graph.Running{}
		}
	}
}
