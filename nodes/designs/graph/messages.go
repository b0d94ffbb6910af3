package graph

import "faultlab/nodes"

// Client requests, which any node accepts, and their replies. A write has an ID such as "c3/7", and is applied at most
// once for each ID. Seen is the highest Lamport timestamp (stamp) that the client has received.
type (
	// Link creates an edge, or changes its weight.
	Link struct {
		ID     string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		From   int    `json:"from" doc:"The source vertex."`
		To     int    `json:"to" doc:"The target vertex."`
		Weight int64  `json:"weight" doc:"The weight, from 1 to 1000."`
		Seen   uint64 `json:"seen,omitempty" doc:"The highest stamp that the client has seen."`
	}
	// Unlink removes an edge, if it exists.
	Unlink struct {
		ID   string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		From int    `json:"from" doc:"The source vertex."`
		To   int    `json:"to" doc:"The target vertex."`
		Seen uint64 `json:"seen,omitempty" doc:"The highest stamp that the client has seen."`
	}
	// Drop deletes a vertex permanently, with all its edges.
	Drop struct {
		ID     string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Vertex int    `json:"vertex" doc:"The vertex."`
		Seen   uint64 `json:"seen,omitempty" doc:"The highest stamp that the client has seen."`
	}
	// Written is the reply to Link, Unlink and Drop.
	Written struct {
		Stamp uint64 `json:"stamp" doc:"The logical time of the write."`
	}
	// Near requests the vertices that are at most Hops edges away from a vertex.
	Near struct {
		Of   int    `json:"of" doc:"The vertex at which the search starts."`
		Hops int    `json:"hops" doc:"The maximum number of edges, from 1 to 3."`
		Back bool   `json:"back,omitempty" doc:"Follows edges against their direction."`
		Seen uint64 `json:"seen,omitempty" doc:"The highest stamp that the client has seen."`
	}
	// Found is the reply to Near.
	Found struct {
		Vertices []int  `json:"vertices" doc:"The vertices."`
		Stamp    uint64 `json:"stamp" doc:"The logical time of the read."`
	}
	// Run starts a job on the whole graph. The algorithm is paths (from one vertex), triangles, embed, rank or
	// components.
	Run struct {
		ID   string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		What string `json:"what" doc:"The algorithm: paths, triangles, embed, rank or components."`
		From int    `json:"from,omitempty" doc:"For paths, the source vertex."`
	}
	// Running is the reply to Run. The job's snapshot has all writes up to the timestamp At.
	Running struct {
		Job string `json:"job" doc:"The name of the job."`
		At  uint64 `json:"at" doc:"The job sees all writes up to this stamp."`
	}
	// Result requests a job's values for some vertices. Until the job ends, the reply is Running.
	Result struct {
		Job string `json:"job" doc:"The job."`
		Of  []int  `json:"of" doc:"The vertices."`
	}
	// Values is the reply to Result. It has a list of numbers for each vertex, which is empty if the vertex did not
	// exist.
	Values struct {
		At     uint64    `json:"at" doc:"The job saw all writes up to this stamp."`
		Steps  int       `json:"steps" doc:"The number of steps that the job took."`
		Values [][]int64 `json:"values" doc:"A list of numbers for each requested vertex. It is empty if the vertex did not exist."`
	}
)

// Admin requests.
type (
	// Move moves a community to another shard. The reply is Done once the community is there.
	Move struct {
		Community int    `json:"community" doc:"The community."`
		To        string `json:"to" doc:"The destination shard."`
	}
	// Checkpoint requests an extra checkpoint of the running job, at the start of its next step.
	Checkpoint struct{}
)

// Requests that nodes send to shards, and their replies.
type (
	// Reach requests the neighbours of some vertices, which must all be in one community.
	Reach struct {
		Of   []int `json:"of"`
		Back bool  `json:"back,omitempty"`
	}
	// Reached is the reply to Reach.
	Reached struct {
		Vertices []int  `json:"vertices"`
		Stamp    uint64 `json:"stamp"`
		Missing  bool   `json:"missing,omitempty"` // one of the requested vertices has been dropped
	}
	// Gone is a shard's reply to a request for a community that the shard does not hold. To is the shard to which the
	// community moved, if that is known.
	Gone struct {
		Community int    `json:"community"`
		To        string `json:"to,omitempty"`
	}
	// Copies delivers edge updates from another shard to the shard that holds a community.
	Copies struct {
		Community int    `json:"community"`
		List      []Copy `json:"list"`
	}
	// A Copy is an edge update. It notifies the edge's target vertex that the edge was created or removed. If Cut is
	// set, the target has been deleted, and the update instead makes the source vertex remove the edge.
	Copy struct {
		Number uint64 `json:"number"` // identifies the update in the sender's outbox
		From   int    `json:"from"`
		To     int    `json:"to"`
		Weight int64  `json:"weight"`
		Stamp  uint64 `json:"stamp"`
		Linked bool   `json:"linked"`
		Cut    bool   `json:"cut,omitempty"`
	}
	// Sent removes acknowledged edge updates from the outbox.
	Sent struct {
		Numbers []uint64 `json:"numbers"`
	}
	// Open is the first request to a shard when a job's snapshot is taken. The shard discards the records of removed
	// edges, which only earlier jobs needed. The shard keeps the records of edges that are removed later.
	Open struct {
		Job int `json:"job"`
	}
	// Opened is the reply to Open. It gives the shard's highest timestamp.
	Opened struct {
		Stamp uint64 `json:"stamp"`
	}
	// Close makes a shard give all later writes a timestamp above At.
	Close struct {
		At uint64 `json:"at"`
	}
	// Closed is the reply to Close. It lists the vertices that the shard dropped at or before the snapshot's timestamp.
	Closed struct {
		Dropped []int `json:"dropped"`
	}
	// Seal makes a shard stop serving a community and hand it over.
	Seal struct {
		Move      int    `json:"move"`
		Community int    `json:"community"`
		To        string `json:"to"`
	}
	// Handed is the reply to Seal. It carries the community and the old shard's timestamp.
	Handed struct {
		Stamp uint64 `json:"stamp"`
		Part  *Part  `json:"part"`
	}
	// Adopt gives a moving community, as returned by Seal, to its new shard.
	Adopt struct {
		Move      int    `json:"move"`
		Community int    `json:"community"`
		Stamp     uint64 `json:"stamp"`
		Part      *Part  `json:"part"`
	}
	// Entered is the reply to a request that has no other result.
	Entered struct{}
)

// Entries that the leader of S, the coordinator's Raft group, proposes to its log.
type (
	// Shot records a job's snapshot, and starts its first attempt.
	Shot struct {
		Job     int    `json:"job"`
		At      uint64 `json:"at"`
		Dropped []int  `json:"dropped"`
	}
	// Attempt restarts a job from its last complete checkpoint. If the field Without is set, the job restarts from step
	// 0 instead.
	Attempt struct {
		Job     int  `json:"job"`
		Number  int  `json:"number"`
		Without bool `json:"without,omitempty"`
	}
	// Whole records a complete checkpoint: all shards have saved their state at the start of a step.
	Whole struct {
		Job  int  `json:"job"`
		Mark Mark `json:"mark"`
	}
	// Over ends a job, and records its result.
	Over struct {
		Job     int      `json:"job"`
		Attempt int      `json:"attempt"`
		Steps   int      `json:"steps"`
		Parts   [][]byte `json:"parts"` // the values of each shard's vertices
	}
	// Moved ends a move, and records the community's new location.
	Moved struct {
		Move int `json:"move"`
	}
)

// Messages between leaders while a job runs. The field Shard names the group for which a message is meant. Reports to S
// have no such field.
type (
	// Go commands a shard to run a step.
	Go struct {
		Shard string   `json:"shard"`
		By    nodes.ID `json:"by"` // the leader of S
		Place
		Task    Task       `json:"task"`
		Totals  Totals     `json:"totals"`
		Leaders []nodes.ID `json:"leaders"`         // the leaders of all shards, as far as S knows
		First   bool       `json:"first,omitempty"` // the attempt's first step: load the checkpoint, if any
		Save    bool       `json:"save,omitempty"`  // save a checkpoint before the step
		End     bool       `json:"end,omitempty"`   // run no step, and return the vertices' values
	}
	// A Place identifies a step of one attempt of a job.
	Place struct {
		Job     int `json:"job"`
		Attempt int `json:"attempt"`
		Step    int `json:"step"`
	}
	// A Batch holds all messages that the vertices of one shard send to those of another shard in one step.
	Batch struct {
		Shard string `json:"shard"`
		Place
		From    string  `json:"from"`
		Targets []int   `json:"targets"`
		Numbers []int64 `json:"numbers"` // the messages, which all have the same length, in the order of Targets
	}
	// Missing requests that a shard resend the batch of its last step, because the batch has not arrived.
	Missing struct {
		Shard string `json:"shard"`
		Place
		To string   `json:"to"`
		By nodes.ID `json:"by"`
	}
	// Heard notifies the coordinator's leader that a shard has received a Go command.
	Heard struct {
		Place
		By string `json:"by"`
	}
	// Did reports that a shard has run a step, and has received the batches that all shards sent in that step.
	Did struct {
		Place
		By       string `json:"by"`
		Messages int    `json:"messages"` // the number of messages that the shard sent
		Totals   Totals `json:"totals"`   // the aggregates over the shard's vertices
	}
	// Lost reports that a shard cannot continue the job's current attempt, typically because the shard has a new
	// leader. The field Without is set if the shard could not find its checkpoint.
	Lost struct {
		Place
		By      string `json:"by"`
		Without bool   `json:"without,omitempty"`
	}
	// Saved reports that a shard's checkpoint from the start of a step is on the disks of savesNeed nodes.
	Saved struct {
		Place
		By string `json:"by"`
	}
	// Gave reports the final values of a shard's vertices.
	Gave struct {
		Place
		By     string `json:"by"`
		Values []byte `json:"values"`
	}
	// A Task describes a job's algorithm and its snapshot.
	Task struct {
		What    string   `json:"what"`
		From    int      `json:"from,omitempty"`
		At      uint64   `json:"at"`
		Places  []string `json:"places"`  // the shard of each community at the snapshot
		Dropped []int    `json:"dropped"` // the vertices that were dropped up to the snapshot
	}
	// A Mark is the coordinator's part of a checkpoint: the step from which a job can restart, and that step's
	// aggregates.
	Mark struct {
		Step   int    `json:"step"`
		Totals Totals `json:"totals"`
	}
	// Totals are the aggregates of a step, which every vertex can read in the next step.
	Totals struct {
		Count int64 `json:"count"` // the number of vertices
		Loose int64 `json:"loose"` // the total rank of the vertices without outgoing edges
	}
)

// Messages by which a shard's leader stores and retrieves checkpoints on the nodes of its region.
type (
	// Keep requests that a node write a shard's checkpoint to its disk.
	Keep struct {
		Of   string `json:"of"`
		Job  int    `json:"job"`
		Step int    `json:"step"`
		Data []byte `json:"data"`
	}
	// Kept is the reply to Keep. The checkpoint is on the disk of the node By.
	Kept struct {
		Shard string   `json:"shard"`
		Job   int      `json:"job"`
		Step  int      `json:"step"`
		By    nodes.ID `json:"by"`
	}
	// Want requests a shard's checkpoint from a node.
	Want struct {
		Of   string `json:"of"`
		Job  int    `json:"job"`
		Step int    `json:"step"`
	}
	// Have is the reply to Want. A node that lacks the checkpoint does not reply.
	Have struct {
		Shard string `json:"shard"`
		Job   int    `json:"job"`
		Step  int    `json:"step"`
		Data  []byte `json:"data"`
	}
)

// Events that nodes emit for the lab's checks.
type (
	// Wrote reports a write. Each replica emits these events in the order of its shard's log.
	Wrote struct {
		Shard  string `json:"shard"`
		Stamp  uint64 `json:"stamp"`
		What   string `json:"what"` // "link", "unlink" or "drop"
		From   int    `json:"from"`
		To     int    `json:"to,omitempty"`
		Weight int64  `json:"weight,omitempty"`
	}
	// Began reports that an attempt of a job has started, and from which step.
	Began struct {
		Place
		What string `json:"what"`
		From int    `json:"from,omitempty"`
		At   uint64 `json:"at"`
	}
	// Took reports the number and the checksum of the edges that a shard loaded for an attempt.
	Took struct {
		Place
		Shard string `json:"shard"`
		Edges int    `json:"edges"`
		Sum   uint64 `json:"sum"`
	}
	// Stepped reports that a shard has run a step, with the messages that it received and sent.
	Stepped struct {
		Place
		Shard string `json:"shard"`
		First bool   `json:"first,omitempty"` // the attempt's first step, which receives no batches
		In    []Pile `json:"in,omitempty"`
		Out   []Pile `json:"out,omitempty"`
	}
	// A Pile counts the messages of one step that came from a shard or went to it.
	Pile struct {
		Shard    string `json:"shard"`
		Attempt  int    `json:"attempt"`
		Step     int    `json:"step"`
		Messages int    `json:"messages"`
	}
	// Fenced reports that a shard has rejected a batch of an older attempt.
	Fenced struct {
		Place
		Shard string `json:"shard"`
	}
	// Ended reports that a job has finished.
	Ended struct {
		Place
		Sum uint64 `json:"sum"` // the checksum of the values of all vertices: see [SumOf]
	}
	// Marked reports a complete checkpoint: all shards have saved their state at the start of a step.
	Marked struct {
		Place
	}
	// Lives reports that a community has moved to the shard In.
	Lives struct {
		Community int    `json:"community"`
		In        string `json:"in"`
	}
)
