package graph

import "faultlab/nodes"

// What clients ask, of any node, and are answered. A write has an ID, "c3/7", under which it is done once, and Seen: the highest
// stamp that its writer has been told.
type (
	// Link makes an edge, or gives it another weight.
	Link struct {
		ID     string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		From   int    `json:"from" doc:"The source vertex."`
		To     int    `json:"to" doc:"The target vertex."`
		Weight int64  `json:"weight" doc:"The weight, from 1 to 1000."`
		Seen   uint64 `json:"seen,omitempty" doc:"The highest stamp that the client has seen."`
	}
	// Unlink takes an edge away, if it is there.
	Unlink struct {
		ID   string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		From int    `json:"from" doc:"The source vertex."`
		To   int    `json:"to" doc:"The target vertex."`
		Seen uint64 `json:"seen,omitempty" doc:"The highest stamp that the client has seen."`
	}
	// Drop takes a vertex away for ever, with all its edges.
	Drop struct {
		ID     string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Vertex int    `json:"vertex" doc:"The vertex."`
		Seen   uint64 `json:"seen,omitempty" doc:"The highest stamp that the client has seen."`
	}
	// Written answers them.
	Written struct {
		Stamp uint64 `json:"stamp" doc:"The logical time of the write."`
	}
	// Near asks which vertices are at most so many edges away.
	Near struct {
		Of   int    `json:"of" doc:"The vertex at which the search starts."`
		Hops int    `json:"hops" doc:"The maximum number of edges, from 1 to 3."`
		Back bool   `json:"back,omitempty" doc:"Follows edges against their direction."`
		Seen uint64 `json:"seen,omitempty" doc:"The highest stamp that the client has seen."`
	}
	// Found answers it.
	Found struct {
		Vertices []int  `json:"vertices" doc:"The vertices."`
		Stamp    uint64 `json:"stamp" doc:"The logical time of the read."`
	}
	// Run has something computed on the whole graph: paths (from a vertex), triangles, embed, rank or components.
	Run struct {
		ID   string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		What string `json:"what" doc:"The algorithm: paths, triangles, embed, rank or components."`
		From int    `json:"from,omitempty" doc:"For paths, the source vertex."`
	}
	// Running answers it: the job works on all that was written up to a stamp.
	Running struct {
		Job string `json:"job" doc:"The name of the job."`
		At  uint64 `json:"at" doc:"The job sees all writes up to this stamp."`
	}
	// Result asks what came of a job, for some vertices. Until it is over the answer is Running.
	Result struct {
		Job string `json:"job" doc:"The job."`
		Of  []int  `json:"of" doc:"The vertices."`
	}
	// Values answers it, with a list of numbers for each vertex: none if it was not there.
	Values struct {
		At     uint64    `json:"at" doc:"The job saw all writes up to this stamp."`
		Steps  int       `json:"steps" doc:"The number of steps that the job took."`
		Values [][]int64 `json:"values" doc:"A list of numbers for each requested vertex. It is empty if the vertex did not exist."`
	}
)

// What an administrator asks.
type (
	// Move has a community live in another shard. It is answered with done once it does.
	Move struct {
		Community int    `json:"community" doc:"The community."`
		To        string `json:"to" doc:"The destination shard."`
	}
	// Checkpoint requests an extra checkpoint of the running job, after its next step.
	Checkpoint struct{}
)

// What shards are asked by nodes.
type (
	// Reach asks for the neighbours of vertices of one community.
	Reach struct {
		Of   []int `json:"of"`
		Back bool  `json:"back,omitempty"`
	}
	// Reached answers it.
	Reached struct {
		Vertices []int  `json:"vertices"`
		Stamp    uint64 `json:"stamp"`
		Missing  bool   `json:"missing,omitempty"` // one of those asked about is not there
	}
	// Gone says that a community does not live here, and where it went, if that is known.
	Gone struct {
		Community int    `json:"community"`
		To        string `json:"to,omitempty"`
	}
	// Copies tell the shard of one community what others have done.
	Copies struct {
		Community int    `json:"community"`
		List      []Copy `json:"list"`
	}
	// A Copy tells the shard of an edge's target of the edge, or has that of its source cut it, since the target is dropped.
	Copy struct {
		Number uint64 `json:"number"` // in the outbox that it is in
		From   int    `json:"from"`
		To     int    `json:"to"`
		Weight int64  `json:"weight"`
		Stamp  uint64 `json:"stamp"`
		Linked bool   `json:"linked"`
		Cut    bool   `json:"cut,omitempty"`
	}
	// Sent takes copies out of the outbox.
	Sent struct {
		Numbers []uint64 `json:"numbers"`
	}
	// Open has a shard keep what is unlinked from now on, for a job, and say its highest stamp.
	Open struct {
		Job int `json:"job"`
	}
	// Opened answers it.
	Opened struct {
		Stamp uint64 `json:"stamp"`
	}
	// Close has all later writes get higher stamps.
	Close struct {
		At uint64 `json:"at"`
	}
	// Closed answers it, with all vertices that were dropped by then.
	Closed struct {
		Dropped []int `json:"dropped"`
	}
	// Seal has a shard serve a community no more, and hand it over.
	Seal struct {
		Move      int    `json:"move"`
		Community int    `json:"community"`
		To        string `json:"to"`
	}
	// Handed answers it.
	Handed struct {
		Stamp uint64 `json:"stamp"`
		Part  *Part  `json:"part"`
	}
	// Adopt gives a community to a shard.
	Adopt struct {
		Move      int    `json:"move"`
		Community int    `json:"community"`
		Stamp     uint64 `json:"stamp"`
		Part      *Part  `json:"part"`
	}
	// Entered answers what has nothing to say.
	Entered struct{}
)

// What the leader of S puts in its log.
type (
	// Shot says which snapshot a job works on.
	Shot struct {
		Job     int    `json:"job"`
		At      uint64 `json:"at"`
		Dropped []int  `json:"dropped"`
	}
	// Attempt begins a job anew, from its last whole checkpoint, or without any.
	Attempt struct {
		Job     int  `json:"job"`
		Number  int  `json:"number"`
		Without bool `json:"without,omitempty"`
	}
	// Whole says that all shards have saved what a step begins with.
	Whole struct {
		Job  int  `json:"job"`
		Mark Mark `json:"mark"`
	}
	// Over ends a job.
	Over struct {
		Job     int      `json:"job"`
		Attempt int      `json:"attempt"`
		Steps   int      `json:"steps"`
		Parts   [][]byte `json:"parts"` // the values of each shard's vertices
	}
	// Moved ends a move.
	Moved struct {
		Move int `json:"move"`
	}
)

// What leaders tell each other while a job runs. Shard names the group that a message is for, but in what a shard reports to S.
type (
	// Go has a shard do a step.
	Go struct {
		Shard string   `json:"shard"`
		By    nodes.ID `json:"by"` // who leads S
		Place
		Task    Task       `json:"task"`
		Totals  Totals     `json:"totals"`
		Leaders []nodes.ID `json:"leaders"`         // of all shards, as far as S knows
		First   bool       `json:"first,omitempty"` // of the attempt: the shard begins with what was saved
		Save    bool       `json:"save,omitempty"`  // first it saves what the step begins with
		End     bool       `json:"end,omitempty"`   // there is none: the shard gives its values
	}
	// A Place is where a job is.
	Place struct {
		Job     int `json:"job"`
		Attempt int `json:"attempt"`
		Step    int `json:"step"`
	}
	// A Batch has all messages of a step from the vertices of one shard to those of another.
	Batch struct {
		Shard string `json:"shard"`
		Place
		From    string  `json:"from"`
		Targets []int   `json:"targets"`
		Numbers []int64 `json:"numbers"` // as many for each target
	}
	// Missing asks a shard for the messages of its last step, which have not come.
	Missing struct {
		Shard string `json:"shard"`
		Place
		To string   `json:"to"`
		By nodes.ID `json:"by"`
	}
	// Heard tells S that a shard knows what it has to do.
	Heard struct {
		Place
		By string `json:"by"`
	}
	// Did reports that a shard has done a step, and has what all others have sent it in theirs.
	Did struct {
		Place
		By       string `json:"by"`
		Messages int    `json:"messages"` // sent
		Totals   Totals `json:"totals"`   // of its vertices
	}
	// Lost reports that a shard cannot go on: its leader is a new one. Without what was saved it cannot even begin.
	Lost struct {
		Place
		By      string `json:"by"`
		Without bool   `json:"without,omitempty"`
	}
	// Saved reports that a shard has saved what a step begins with.
	Saved struct {
		Place
		By string `json:"by"`
	}
	// Gave reports the values of a shard's vertices.
	Gave struct {
		Place
		By     string `json:"by"`
		Values []byte `json:"values"`
	}
	// A Task is what a job works on.
	Task struct {
		What    string   `json:"what"`
		From    int      `json:"from,omitempty"`
		At      uint64   `json:"at"`
		Places  []string `json:"places"`  // where each community lived
		Dropped []int    `json:"dropped"` // vertices, by then
	}
	// A Mark is where a job can begin again.
	Mark struct {
		Step   int    `json:"step"`
		Totals Totals `json:"totals"`
	}
	// Totals are what all vertices know of all others.
	Totals struct {
		Count int64 `json:"count"` // of vertices
		Loose int64 `json:"loose"` // the rank of those without an edge to give it to
	}
)

// What the nodes of a region keep for the leaders of its shards.
type (
	// Keep has a node write what a shard has saved to its disk.
	Keep struct {
		Of   string `json:"of"`
		Job  int    `json:"job"`
		Step int    `json:"step"`
		Data []byte `json:"data"`
	}
	// Kept answers it.
	Kept struct {
		Shard string   `json:"shard"`
		Job   int      `json:"job"`
		Step  int      `json:"step"`
		By    nodes.ID `json:"by"`
	}
	// Want asks for it.
	Want struct {
		Of   string `json:"of"`
		Job  int    `json:"job"`
		Step int    `json:"step"`
	}
	// Have answers it.
	Have struct {
		Shard string `json:"shard"`
		Job   int    `json:"job"`
		Step  int    `json:"step"`
		Data  []byte `json:"data"`
	}
)

// Events.
type (
	// Wrote tells of a write, in the order of its shard's log.
	Wrote struct {
		Shard  string `json:"shard"`
		Stamp  uint64 `json:"stamp"`
		What   string `json:"what"` // "link", "unlink" or "drop"
		From   int    `json:"from"`
		To     int    `json:"to,omitempty"`
		Weight int64  `json:"weight,omitempty"`
	}
	// Began tells that an attempt of a job begins at a step.
	Began struct {
		Place
		What string `json:"what"`
		From int    `json:"from,omitempty"`
		At   uint64 `json:"at"`
	}
	// Took tells what a shard began a job with.
	Took struct {
		Place
		Shard string `json:"shard"`
		Edges int    `json:"edges"`
		Sum   uint64 `json:"sum"`
	}
	// Stepped tells of a step of a shard.
	Stepped struct {
		Place
		Shard string `json:"shard"`
		First bool   `json:"first,omitempty"` // its messages come from what was saved
		In    []Pile `json:"in,omitempty"`
		Out   []Pile `json:"out,omitempty"`
	}
	// A Pile is messages from or to a shard, all of one step.
	Pile struct {
		Shard    string `json:"shard"`
		Attempt  int    `json:"attempt"`
		Step     int    `json:"step"`
		Messages int    `json:"messages"`
	}
	// Fenced tells that a shard has refused messages of an older attempt.
	Fenced struct {
		Place
		Shard string `json:"shard"`
	}
	// Ended tells of a job's end.
	Ended struct {
		Place
		Sum uint64 `json:"sum"` // of the values of all vertices: see [SumOf]
	}
	// Marked tells that all shards have saved what a step begins with.
	Marked struct {
		Place
	}
	// Lives tells that a community has moved.
	Lives struct {
		Community int    `json:"community"`
		In        string `json:"in"`
	}
)
