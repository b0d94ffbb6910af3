package graph

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/requestfuzz"
	"faultlab/labs/internal/requesttest"
	"faultlab/nodes/designs/graph"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

func FuzzRequests(f *testing.F) {
	// A Checkpoint request waits until a client has started a job.
	requestfuzz.Fuzz(f, requestfuzz.Design{Lab: Lab(), Waits: func(request, _ any) bool {
		_, isCheckpoint := request.(graph.Checkpoint)
		return isCheckpoint
	}})
}

func TestMalformedRequestsAreRefused(t *testing.T) {
	c := requesttest.Start(t, Lab())
	requesttest.Each[wire.Error](c, "a1", graph.Drop{ID: "c/1", Vertex: 1, Seen: math.MaxUint64},
		graph.Drop{ID: "c/99999999999999999999", Vertex: 1}, graph.Run{ID: strings.Repeat("c", 1024) + "/1"},
		graph.Result{Job: "j1", Of: make([]int, 10_001)})
}

func TestStampsAfterHighestSeenStayValid(t *testing.T) {
	c := requesttest.Start(t, Lab())
	seen := uint64(1 << 63)
	for i := 1; i <= 3; i++ {
		seen = requesttest.Want[graph.Written](c, graph.Drop{ID: fmt.Sprint("c/", i), Vertex: i, Seen: seen}).Stamp
	}
}

func TestReusedIDIsRefused(t *testing.T) {
	c := requesttest.Start(t, Lab())
	link, run := graph.Link{ID: "c/1", From: 1, To: 9, Weight: 1}, graph.Run{ID: "c/2", What: "paths", From: 1}
	link.Seen = requesttest.Each[graph.Written](c, "a1", link).Stamp
	requesttest.Each[graph.Running](c, "a1", run)
	requesttest.Each[replicated.Refused](c, "b1", graph.Link{ID: "c/1", From: 1, To: 9, Weight: 2},
		graph.Unlink{ID: "c/1", From: 1, To: 9}, graph.Drop{ID: "c/1", Vertex: 1},
		graph.Run{ID: "c/2", What: "rank"}, graph.Run{ID: "c/2", What: "paths", From: 2})
	requesttest.Each[graph.Written](c, "c1", link)
	requesttest.Each[graph.Running](c, "c1", run)
}

func TestQueuedJobsGetReplies(t *testing.T) {
	c := requesttest.Start(t, Lab())
	var runs []any
	for i := range 5 {
		runs = append(runs, graph.Run{ID: fmt.Sprint("c/", i+1), What: "rank"})
	}
	c.Send(runs...) // fails the test if a reply is missing
}

func TestJobRunsWithEmptyShard(t *testing.T) {
	c := requesttest.Start(t, Lab())
	for community := range graph.Communities / len(graph.Shards) {
		c.Send(graph.Move{Community: community, To: "A2"})
		c.Wait(time.Second)
	}
	job := requesttest.Each[graph.Running](c, "a1", graph.Run{ID: "c/1", What: "components"}).Job
	c.Wait(5 * time.Second)
	requesttest.Each[graph.Values](c, "a1", graph.Result{Job: job, Of: []int{-1, 1, math.MaxInt}})
}

func TestChecksDoNotPanicOnManualRequests(t *testing.T) {
	h := &history.History{Ops: []history.Op{
		{In: graph.Unlink{ID: "c/1", From: -1}},
		{In: graph.Drop{ID: "c/1", Vertex: 1}, Out: graph.Written{Stamp: 1}},
		{In: graph.Run{What: "components"}, Out: graph.Running{Job: "j1", At: 1}},
		{In: graph.Result{Job: "j1", Of: []int{-1}}, Out: graph.Values{At: 1, Values: [][]int64{nil}}},
	}}
	linearizable(factsOf(h))
	right(factsOf(h))
}
