package graph

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/graph"
)

// facts holds the data that several checks extract from a history.
type facts struct {
	h *history.History

	// From the clients' operations.
	writes []*write     // one for each id, in the order of the first request
	drops  map[int]bool // vertices that a client requested to drop
	again  map[int]int  // for each operation that repeats a write under its id, the first such operation

	// From the events of nodes.
	log   []graph.Wrote // sorted by timestamp
	jobs  []*job        // job n is at index n-1
	moves map[int]bool  // communities that moved

	shots []*shot // the cached result of the method snapshots
}

// A job holds the events that the nodes emitted about one job.
type job struct {
	graph.Began
	at     time.Duration
	ended  *graph.Ended
	end    time.Duration
	begins []begin // the start of each attempt
	steps  []step
	took   map[graph.Place]map[string]graph.Took
	marks  []mark // the complete checkpoints
	fenced int
}

type begin struct {
	graph.Place
	at time.Duration
}

type step struct {
	graph.Stepped
	at time.Duration
}

type mark struct {
	graph.Marked
	at time.Duration
}

func factsOf(h *history.History) *facts {
	f := &facts{h: h, drops: map[int]bool{}, again: map[int]int{}, moves: map[int]bool{}}
	told := map[string]uint64{}
	for i := range h.Events {
		at := h.Events[i].At
		switch b := h.Events[i].Event.(type) {
		case graph.Wrote:
			if b.Stamp > told[b.Shard] { // every replica emits every write, in log order; keep the first
				told[b.Shard] = b.Stamp
				f.log = append(f.log, b)
			}
		case graph.Began:
			j := f.job(b.Job)
			if j.What == "" {
				j.Began, j.at = b, at
			}
			if n := len(j.begins); n == 0 || j.begins[n-1].Attempt < b.Attempt {
				j.begins = append(j.begins, begin{b.Place, at})
			}
		case graph.Ended:
			if j := f.job(b.Job); j.ended == nil {
				j.ended, j.end = &b, at
			}
		case graph.Took:
			j := f.job(b.Job)
			if j.took[b.Place] == nil {
				j.took[b.Place] = map[string]graph.Took{}
			}
			j.took[b.Place][b.Shard] = b
		case graph.Stepped:
			j := f.job(b.Job)
			j.steps = append(j.steps, step{b, at})
		case graph.Marked:
			j := f.job(b.Job)
			if n := len(j.marks); n == 0 || j.marks[n-1].Place != b.Place {
				j.marks = append(j.marks, mark{b, at})
			}
		case graph.Fenced:
			f.job(b.Job).fenced++
		case graph.Lives:
			f.moves[b.Community] = true
		}
	}
	slices.SortStableFunc(f.log, func(a, b graph.Wrote) int { return cmp.Compare(a.Stamp, b.Stamp) })
	f.collectWrites()
	return f
}

// job returns the job with the given number, and creates it if necessary. In real time, events of different nodes may
// arrive out of order, so the job's Began event may still be missing.
func (f *facts) job(number int) *job {
	for len(f.jobs) < number {
		f.jobs = append(f.jobs, &job{took: map[graph.Place]map[string]graph.Took{}})
	}
	return f.jobs[number-1]
}

func (f *facts) named(name string) *job {
	var n int
	if fmt.Sscanf(name, "j%d", &n); n < 1 || n > len(f.jobs) {
		return nil
	}
	return f.jobs[n-1]
}

// stays returns the region of the shard that serves op, if op is a write or a one-hop query. The boolean result is
// false for any other request. It is also false if the vertex is invalid or may have moved to another shard.
func (f *facts) stays(op *history.Op) (region string, one bool) {
	w, _ := wants(op.In)
	vertex := w.From
	if in, is := op.In.(graph.Near); is && in.Hops == 1 {
		vertex = in.Of
	}
	if !graph.Is(vertex) || f.moves[graph.CommunityOf(vertex)] {
		return "", false
	}
	// A window does not name the community that it moves, so without events any community may have moved.
	moved := func(w history.Window) bool { return w.Form == "move" && w.Start <= op.Return }
	if len(f.h.Events) == 0 && slices.ContainsFunc(f.h.Windows, moved) {
		return "", false
	}
	return regionOf(vertex), true
}

// alone reports whether w was the only fault in the interval [w.Start, until]. The parameter others selects the kinds
// of fault that count.
func (f *facts) alone(w history.Window, until time.Duration, others judging.FaultFree) bool {
	others.Only = func(o history.Window) bool {
		return o.Start != w.Start || o.Kind != w.Kind || !slices.Equal(o.Nodes, w.Nodes)
	}
	return others.Between(f.h, w.Start, until)
}

// describe returns a description of an operation for the reason of a verdict, such as "client c3's deletion of vertex 17
// at 12.345 s".
func describe(op *history.Op) string {
	what := "checkpoint request"
	switch in := op.In.(type) {
	case graph.Link, graph.Unlink, graph.Drop:
		w, _ := wants(in)
		what = describeWrite(w)
	case graph.Near:
		what = fmt.Sprintf("%d-hop query of vertex %d", in.Hops, in.Of)
	case graph.Run:
		what = fmt.Sprintf("request for a %q job", in.What)
	case graph.Result:
		what = "request for the result of job " + in.Job
	case graph.Move:
		what = fmt.Sprintf("move of community %d to shard %s", in.Community, in.To)
	}
	return fmt.Sprintf("client %s's %s at %s", op.Client, what, judging.Seconds(op.Call))
}

func describeWrite(w graph.Wrote) string {
	if w.What == "drop" {
		return fmt.Sprint("deletion of vertex ", w.From)
	}
	return fmt.Sprintf("%q request for the edge from vertex %d to vertex %d", w.What, w.From, w.To)
}

// nameOf returns the id of a write, or "" for any other request.
func nameOf(request any) string {
	switch in := request.(type) {
	case graph.Link:
		return in.ID
	case graph.Unlink:
		return in.ID
	case graph.Drop:
		return in.ID
	}
	return ""
}
