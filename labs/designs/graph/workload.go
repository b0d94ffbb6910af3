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
	"faultlab/nodes/designs/graph"
	"faultlab/nodes/replicated"
)

// Vertices are divided into pools, each with its own use. Clients write to poolSafe in the safety phase and leave it
// unchanged afterwards, so that both ends of its edges can be compared. They write to poolCalm during recovery, and drop
// only vertices of poolDrops.
const (
	pools     = 15
	poolSafe  = 3 // vertex v is in pool v%pools
	poolCalm  = 8
	poolDrops = 13

	analysts = 3  // the number of clients that run jobs: the first one of each region
	idle     = 12 // while no job runs, an analyst's request starts a job with probability 1/idle

	sampled    = 40 // vertices whose values a client reads from each result
	earlyDrops = 8  // vertices that are dropped at a higher rate, so that a short run has enough drops
)

var kinds = []string{"rank", "paths", "embed", "rank", "components", "triangles", "paths"}

// A workload makes clients write edges and query neighbours, mostly in their own region, while jobs run one after
// another.
type workload struct {
	t       nodes.Topology
	seen    map[nodes.ID]uint64
	local   map[string][]int   // the vertices that each region initially holds
	dropped []int              // the last three vertices that clients tried to drop
	last    map[string]int     // by the client's region: the source of the last acknowledged link
	written map[nodes.ID][]any // by client: its last write to each community
	final   map[nodes.ID]int
	unknown map[nodes.ID][]any // by client: writes whose outcome it has yet to learn
	drops   int                // the number of acknowledged drops

	runs  int           // the number of jobs requested so far
	asked nodes.ID      // the client whose Run request is outstanding, or ""
	job   graph.Running // the running job; Job is "" if none runs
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

// regionOf returns the region that initially holds a vertex.
func regionOf(vertex int) string {
	return shardAtFirst(vertex)[:1]
}

// shardAtFirst returns the shard of a vertex before any move.
func shardAtFirst(vertex int) string {
	return graph.Shards[graph.CommunityOf(vertex)*len(graph.Shards)/graph.Communities]
}

// hot returns the vertices of a pool, in all regions: those whose number modulo pools equals pool.
func hot(pool int) (all []int) {
	for v := pool; v <= graph.Vertices; v += pools {
		all = append(all, v)
	}
	return all
}

// pick returns a random vertex v with v%pools == pool. With probability 5/6, it picks from the client's region.
// Otherwise it picks from a random region.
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

// Roles returns the number of clients with a special role: the analysts, which run jobs.
func (w *workload) Roles() int { return analysts }

// Next returns a client's next request.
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
	case n < 5 && len(w.dropped) > 0 && phase == history.Safety: // query a dropped vertex, which must be refused
		return w.look(c, graph.Near{Of: w.dropped[0], Hops: 1 + c.Rand.IntN(2), Seen: seen}), true
	case n < 15 && len(w.dropped) > 0 && phase == history.Safety: // add an edge to or from a recently dropped vertex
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
	case n < 750 && w.last[c.Region] > 0: // query a vertex that was just written, to expose stale reads
		from = w.last[c.Region]
	case n >= 970 && len(w.written[c.ID]) > 0: // resend an old write, which must have no further effect
		return labs.Near(w.t, c, w.written[c.ID][c.Rand.IntN(len(w.written[c.ID]))]), true
	}
	return w.look(c, graph.Near{Of: from, Hops: 1, Seen: seen}), true
}

// analyse returns the next request of a client that runs jobs. If no job is running, it returns a Run request with
// probability 1/12 (see the constant idle). If a job is running, it returns a Result request for random vertices with
// probability 1/2. ok is false if the client should send an ordinary request instead.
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

// odd returns a random edge case: a request that is invalid, or only just valid.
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

// isID reports whether id is a valid request id: a client's name, a slash and a positive number.
func isID(id string) bool {
	client, number, _ := strings.Cut(id, "/")
	n, err := strconv.Atoi(number)
	return client != "" && err == nil && n > 0
}

// home returns the community to which a write goes.
func home(write any) int {
	w, _ := wants(write)
	return graph.CommunityOf(w.From)
}

// ends returns a client's next query in the final phase. Each client gets a share of the vertices in poolSafe. For each
// vertex, the client sends three queries: for the outgoing edges, for the incoming edges, and for the neighbours within
// two or three hops. The shares are sized for the default of 18 clients, so fewer clients leave some vertices unread.
func (w *workload) ends(c *labs.Client) (labs.Request, bool) {
	all := hot(poolSafe)
	n := w.final[c.ID]/3*18 + c.Place()
	if n >= len(all) {
		return labs.Request{}, false
	}
	return w.look(c, []graph.Near{{Of: all[n], Hops: 1}, {Of: all[n], Hops: 1, Back: true}, {Of: all[n], Hops: 2 + n%7/6}}[w.final[c.ID]%3]), true
}

// look returns the request for a neighbour query. The client waits longer than [graph.ReadTimeout] for each node, so
// that the node has time to reply with not_now. The client tries the next node only if no reply arrives.
func (w *workload) look(c *labs.Client, b graph.Near) labs.Request {
	r := labs.Near(w.t, c, b)
	r.Wait = graph.ReadTimeout + 100*time.Millisecond
	return r
}

// wrote records a client's last acknowledged or refused write to a community.
func (w *workload) wrote(c *labs.Client, write any) {
	w.written[c.ID] = append(slices.DeleteFunc(w.written[c.ID], func(in any) bool { return home(in) == home(write) }), write)
}

// Done updates the workload with the outcome of an operation: the timestamp that the client has seen, its writes, and the
// running job.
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
