package graph

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/designs/graph"
	"faultlab/nodes/replicated"
)

// A small is a history that a test builds by appending operations and events, 100 ms apart.
type small struct{ history.History }

func (s *small) op(in, out any) *small {
	at := time.Duration(len(s.Ops)+len(s.Events)+1) * 100 * time.Millisecond
	s.Ops = append(s.Ops, history.Op{
		Index: len(s.Ops), Client: fmt.Sprint("c", len(s.Ops)), Region: "A", In: in, Out: out,
		Call: at, Return: at + 50*time.Millisecond, Outcome: history.OK, Phase: history.Final,
	})
	return s
}

func (s *small) event(all ...any) *small {
	for _, e := range all {
		at := time.Duration(len(s.Ops)+len(s.Events)+1) * 100 * time.Millisecond
		s.Events = append(s.Events, history.Event{At: at, Node: "a1", Event: e})
	}
	return s
}

// unanswered returns a history in which a request for a job times out at 9 s, while another job runs until the given
// time.
func unanswered(busyUntil time.Duration) *small {
	place := graph.Place{Job: 1, Attempt: 1}
	s := new(small).event(graph.Began{Place: place, What: "rank"}, graph.Ended{Job: 1, Attempt: 1, Step: 40})
	s.Events[1].At = busyUntil
	s.Ops = []history.Op{{In: graph.Run{ID: "c1/1", What: "rank"}, Return: 9 * time.Second, Outcome: history.Unknown, Phase: history.Safety}}
	return s
}

// began returns the Began and Ended events of a correct job on the initial graph.
func began(what string, from int) (graph.Began, graph.Ended) {
	sum, place := uint64(0), graph.Place{Job: 1, Attempt: 1}
	for v, value := range founded().compute(what, from) {
		if v > 0 {
			sum += graph.SumOf(v, value)
		}
	}
	return graph.Began{Place: place, What: what, From: from}, graph.Ended{Place: place, Sum: sum}
}

func took(edges int) (all []any) {
	_, sum := founded().sum()
	for i, shard := range graph.Shards {
		t := graph.Took{Job: 1, Attempt: 1, Shard: shard}
		if i == 0 {
			t.Edges, t.Sum = edges, sum
		}
		all = append(all, t)
	}
	return all
}

// again returns a history in which a job takes a checkpoint at step 4, and then restarts from the given step.
func again(step int) *small {
	at := func(attempt, step int) graph.Place { return graph.Place{Job: 1, Attempt: attempt, Step: step} }
	return new(small).event(graph.Began{Place: at(1, 0), What: "rank"}, graph.Marked{Place: at(1, 4)}, graph.Began{Place: at(2, step), What: "rank"})
}

func stepped(step int, first bool, taken func(from, to string) graph.Pile) (all []any) {
	for _, to := range graph.Shards {
		s := graph.Stepped{Job: 1, Attempt: 1, Step: step, Shard: to, First: first}
		for _, from := range graph.Shards {
			s.Out = append(s.Out, graph.Pile{Shard: from, Attempt: 1, Step: step, Messages: 4})
			if !first {
				s.In = append(s.In, taken(from, to))
			}
		}
		all = append(all, s)
	}
	return all
}

// pathTo returns a history without events in which a client links two vertices with weight 4, and reads their distance.
func pathTo(distance int64) *small {
	return new(small).op(graph.Link{ID: "c1/1", From: 40, To: 2000, Weight: 4}, graph.Written{Stamp: 1}).
		op(graph.Run{ID: "c1/2", What: "paths", From: 40}, graph.Running{Job: "j1", At: 1}).
		op(graph.Result{Job: "j1", Of: []int{2000}}, graph.Values{At: 1, Values: [][]int64{{distance}}})
}

// retried makes the first operation of s time out, and adds a retry that gets its reply.
func retried(s *small) *small {
	s.op(s.Ops[0].In, s.Ops[0].Out)
	s.Ops[0].Out, s.Ops[0].Outcome = nil, history.Unknown
	return s
}

// twice returns a history of a write with timestamp 1, and of a retry with the given timestamp.
func twice(stamp uint64) *small {
	link := graph.Link{ID: "c1/1", From: 3, To: 18, Weight: 1}
	return new(small).op(link, graph.Written{Stamp: 1}).op(link, graph.Written{Stamp: stamp})
}

// expires returns a history in which the result of a job is rejected after n later jobs.
func expires(n int) *small {
	s := new(small)
	for i := range n + 1 {
		s.op(graph.Run{ID: fmt.Sprint("c/", i+1), What: "rank"}, graph.Running{Job: fmt.Sprint("j", i+1)})
	}
	return s.op(graph.Result{Job: "j1"}, replicated.Refused{})
}

// across returns a history in which region A is cut off, and its queries of another region all get the given reply.
func across(reply any) *small {
	s := new(small)
	s.Members = []history.Member{{ID: "a1", Region: "A"}, {ID: "b1", Region: "B"}}
	s.Windows = []history.Window{{
		Kind: "partition", Form: "region", End: time.Minute, Took: true, Nodes: []string{"a1"},
		Cuts: []history.Link{{From: "a1", To: "b1"}, {From: "b1", To: "a1"}},
	}}
	vertex := 1
	for regionOf(vertex) != "B" {
		vertex++
	}
	for range 20 {
		s.op(graph.Near{Of: vertex, Hops: 1}, reply)
	}
	return s
}

// recovered returns a history whose events precede the last heal, and that ends after recovery.
func recovered(events ...any) *small {
	s := new(small).event(events...)
	s.Healed, s.End = time.Second, time.Minute
	return s
}

// polled returns a history in which a job starts before the last heal, and a client reads its result after recovery.
func polled(reply any) *small {
	s := recovered().op(graph.Run{What: "rank"}, graph.Running{Job: "j1"}).op(graph.Result{Job: "j1"}, reply)
	s.Ops[1].Call, s.Ops[1].Return = 20*time.Second, 21*time.Second
	return s
}

// backlogged returns a history in which a shard has n copies in its outbox after recovery.
func backlogged(n int) *small {
	s := recovered(graph.Tally{Waiting: n})
	s.Events[0].At = 20 * time.Second
	return s
}

// Each case has a minimal history that violates a guarantee, and a similar history that does not.
func TestGuaranteesFailOnMinimalViolations(t *testing.T) {
	rank, ended := began("rank", 0)
	wrong := ended
	wrong.Sum++
	near := func(of int, back bool) graph.Near { return graph.Near{Of: of, Hops: 1, Back: back} }
	neighbours := func(of int, more ...int) graph.Found {
		for _, to := range graph.Founding()[of] {
			more = append(more, to.Vertex)
		}
		return graph.Found{Vertices: more}
	}
	whole := func(from, to string) graph.Pile { return graph.Pile{Shard: from, Attempt: 1, Messages: 4} }
	piles := func(change func(p *graph.Pile)) func(from, to string) graph.Pile {
		return func(from, to string) graph.Pile {
			p := whole(from, to)
			if from == "A1" && to == "C2" {
				change(&p)
			}
			return p
		}
	}
	job := func(taken func(from, to string) graph.Pile) *small {
		return new(small).event(rank).event(stepped(0, true, nil)...).event(stepped(1, false, taken)...).event(ended)
	}
	edges, _ := founded().sum()
	top, _ := topology(0)
	loss := func(regained time.Duration, repeated int) *small {
		s := new(small).event(rank)
		step := graph.Stepped{Job: 1, Attempt: 1, Step: 47}
		again := rank
		again.Attempt, again.Step = 2, 48-repeated
		back := graph.Stepped{Job: 1, Attempt: 2, Step: 47}
		s.event(step, again, back)
		s.Events[3].At = regained
		s.Windows = []history.Window{{Kind: "kill", Start: 250 * time.Millisecond, End: time.Second, Down: []string{"b1"}, Took: true}}
		return s
	}
	savesEvery := func(n int) *small {
		s := new(small).event(rank)
		for step := range 4 * checkpointAge {
			at := graph.Place{Job: 1, Attempt: 1, Step: step}
			if s.event(graph.Stepped{Place: at}); step%n == 0 {
				s.event(graph.Marked{Place: at})
			}
		}
		return s
	}
	link := graph.Link{From: 3, To: 2000, Weight: 4}
	gone := graph.Link{ID: "c1/2", From: 13, To: 3, Weight: 1}
	logged := func(stamp uint64) graph.Wrote {
		return graph.Wrote{Shard: "A1", Stamp: stamp, What: "link", From: 3, To: 2000, Weight: 4}
	}
	for _, c := range []struct {
		id, what     string
		holds, fails *small
	}{
		{
			"B1", "a link is seen by whoever looks later",
			new(small).op(graph.Link{From: 3, To: 2000, Weight: 1}, graph.Written{Stamp: 1}).op(near(3, false), neighbours(3, 2000)),
			new(small).op(graph.Link{From: 3, To: 2000, Weight: 1}, graph.Written{Stamp: 1}).op(near(3, false), neighbours(3)),
		}, {
			"B2", "a write that was acknowledged before a job is in its snapshot",
			new(small).op(graph.Link{}, graph.Written{Stamp: 7}).op(graph.Run{}, graph.Running{Job: "j1", At: 7}),
			new(small).op(graph.Link{}, graph.Written{Stamp: 7}).op(graph.Run{}, graph.Running{Job: "j1", At: 6}),
		}, {
			"B2", "a write that is called after the answer is not",
			new(small).op(graph.Run{}, graph.Running{Job: "j1", At: 6}).op(graph.Link{}, graph.Written{Stamp: 7}),
			new(small).op(graph.Run{}, graph.Running{Job: "j1", At: 6}).op(graph.Link{}, graph.Written{Stamp: 6}),
		}, {
			"B2", "a write comes after what its writer had seen",
			new(small).op(graph.Link{Seen: 8}, graph.Written{Stamp: 9}),
			new(small).op(graph.Link{Seen: 8}, graph.Written{Stamp: 8}),
		}, {
			"B2", "nobody forgets what they had seen",
			new(small).op(graph.Near{Of: 3, Hops: 2, Seen: 8}, graph.Found{Stamp: 8}),
			new(small).op(graph.Near{Of: 3, Hops: 2, Seen: 8}, graph.Found{Stamp: 7}),
		}, {
			"B18", "shards begin with what the logs have",
			new(small).event(rank).event(took(edges)...),
			new(small).event(rank).event(took(edges - 1)...),
		}, {
			"B3", "a result is that of the plain program",
			new(small).event(rank, ended),
			new(small).event(rank, wrong),
		}, {
			"B4", "what was sent is taken in", job(whole), job(piles(func(p *graph.Pile) { p.Messages-- })),
		}, {
			"B4", "a step later", job(whole), job(piles(func(p *graph.Pile) { p.Step = 1 })),
		}, {
			"B5", "what is taken in is of the same attempt", job(whole), job(piles(func(p *graph.Pile) { p.Attempt = 0 })),
		}, {
			"B6", "an edge is seen from both its ends",
			new(small).op(near(3, false), graph.Found{Vertices: []int{18}}).op(near(18, true), graph.Found{Vertices: []int{3}}),
			new(small).op(near(3, false), graph.Found{Vertices: []int{18}}).op(near(18, true), graph.Found{}),
		}, {
			"B6", "or from neither",
			new(small).op(near(3, false), graph.Found{}).op(near(18, true), graph.Found{}),
			new(small).op(near(3, false), graph.Found{}).op(near(18, true), graph.Found{Vertices: []int{3}}),
		}, {
			"B6", "no edge leads to what was dropped",
			new(small).op(graph.Drop{ID: "c1/1", Vertex: 13}, graph.Written{Stamp: 1}).op(near(3, false), graph.Found{}),
			new(small).op(graph.Drop{ID: "c1/1", Vertex: 13}, graph.Written{Stamp: 1}).op(near(3, false), graph.Found{Vertices: []int{13}}),
		},
		{"B7", "few steps are repeated", loss(time.Second, repeatedMost), loss(time.Second, repeatedMost+1)},
		{"B7", "progress is regained in time", loss(limitsOf(top).regain, 2), loss(limitsOf(top).regain+time.Second, 2)},
		{"B7", "a job begins again at its last whole checkpoint", again(4), again(0)},
		{
			"B8", "who has no edges leads nowhere, not even to itself",
			new(small).op(graph.Near{Of: 40, Hops: 2}, graph.Found{}),
			new(small).op(graph.Near{Of: 40, Hops: 2}, graph.Found{Vertices: []int{40}}),
		}, {
			"B19", "a write is done once",
			new(small).op(link, graph.Written{Stamp: 1}).event(logged(1)),
			new(small).op(link, graph.Written{Stamp: 1}).event(logged(1), logged(2)),
		}, {
			"B19", "and is in a log if it was acknowledged",
			new(small).op(link, graph.Written{Stamp: 1}).event(logged(1)),
			new(small).op(link, graph.Written{Stamp: 1}),
		}, {
			"B9", "or not done at all",
			new(small).op(graph.Drop{ID: "c1/1", Vertex: 13}, graph.Written{Stamp: 1}).event(graph.Wrote{Shard: "A1", Stamp: 1, What: "drop", From: 13}).op(gone, replicated.Refused{Why: graph.NoVertex}).op(gone, replicated.Refused{Why: graph.NoVertex}),
			new(small).op(graph.Drop{ID: "c1/1", Vertex: 13}, graph.Written{Stamp: 1}).event(graph.Wrote{Shard: "A1", Stamp: 1, What: "drop", From: 13}).op(gone, replicated.Refused{Why: graph.NoVertex}).op(gone, graph.Written{}),
		},
		{
			"B10", "what cannot be is refused",
			new(small).op(graph.Near{Of: 3, Hops: 4}, replicated.Refused{}),
			new(small).op(graph.Near{Of: 3, Hops: 4}, graph.Found{}),
		}, {
			"B10", "and what can be is not",
			new(small).op(graph.Near{Of: 3, Hops: 3}, graph.Found{}),
			new(small).op(graph.Near{Of: 3, Hops: 3}, replicated.Refused{}),
		},
		{"B11", "a job takes no longer than its steps need", new(small).event(rank, rank, rank, ended), new(small).event(rank, rank, rank, rank, rank, rank, ended)},
		{"B11", "a job request waits only for other jobs", unanswered(8 * time.Second), unanswered(6 * time.Second)},
		{"B12", "a job is saved often enough", savesEvery(graph.SaveEvery), savesEvery(checkpointAge + 1)},
		{"B12", "a job may be saved more often", savesEvery(1), savesEvery(checkpointAge + 1)},
		{"B3", "a client's history is enough to judge a result", pathTo(4), pathTo(5)},
		{"B3", "a retry reveals an unknown write", retried(pathTo(4)), retried(pathTo(5))},
		{"B9", "a retry gets the same stamp", twice(1), twice(2)},
		{"B10", "a result expires only after later jobs", expires(graph.ResultsKept), expires(graph.ResultsKept - 1)},
		{"B20", "a query across a cut gets not_now", across(replicated.NotNow{}), across(nil)},
		{"R1", "an interrupted job finishes", polled(graph.Values{}), polled(graph.Running{Job: "j1"})},
		{"R2", "an interrupted job is reported as finished", recovered(rank, ended), recovered(rank)},
		{"R2", "the outbox drains", backlogged(1), backlogged(100)},
	} {
		all := guarantees(top)
		g := all[slices.IndexFunc(all, func(g labs.Guarantee) bool { return g.ID == c.id })]
		if r := g.Checker.Check(&c.holds.History); r.Verdict == history.Fail {
			t.Errorf("%s (%s) failed on the valid history: %s", c.id, c.what, r.Reason)
		}
		if r := g.Checker.Check(&c.fails.History); r.Verdict != history.Fail {
			t.Errorf("%s (%s) on the violating history: got %v, want fail: %s", c.id, c.what, r.Verdict, r.Reason)
		} else {
			t.Log(c.id, r.Reason)
		}
	}
}
