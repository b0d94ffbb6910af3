package graph

import (
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nodes/designs/graph"
)

const protocolIntro = "## Overview\n\n" +
	"Any node accepts any request. A request id is the client's name, a slash and an increasing number."

// protocol returns the requests that a third-party node must handle, each with an example and its replies.
func protocol() []labs.Endpoint {
	return append([]labs.Endpoint{
		standard.Endpoint("Creates an edge, or changes its weight.",
			graph.Link{ID: "c3/7", From: 17, To: 940, Weight: 3, Seen: 904}, graph.Written{Stamp: 911}),
		standard.Endpoint("Removes an edge, if it exists.",
			graph.Unlink{ID: "c3/8", From: 17, To: 940, Seen: 911}, graph.Written{Stamp: 915}),
		standard.Endpoint("Removes a vertex permanently, with all its edges.",
			graph.Drop{ID: "c3/9", Vertex: 940, Seen: 915}, graph.Written{Stamp: 918}),
		standard.Endpoint("Returns the vertices within a number of hops.",
			graph.Near{Of: 17, Hops: 2, Seen: 918}, graph.Found{Vertices: []int{4, 31}, Stamp: 920}),
		standard.Endpoint("Starts a job on the whole graph.",
			graph.Run{ID: "c3/10", What: "paths", From: 17}, graph.Running{Job: "j5", At: 920}),
		standard.Endpoint("Returns the result of a job for some vertices. Until the job ends, the reply is `running`.",
			graph.Result{Job: "j5", Of: []int{31}}, graph.Values{At: 920, Steps: 9, Values: [][]int64{{12}}}, graph.Running{Job: "j5", At: 920}),
		standard.Operation("Moves a community to another shard (`--nemesis ops:move`).",
			graph.Move{Community: 3, To: "B1"}),
		standard.Operation("Checkpoints the running job at the start of its next step (`--nemesis ops:checkpoint`).",
			graph.Checkpoint{}),
	}, standard.GroupOperations()...)
}
