package training

import "faultlab/nodes"

// Client requests and their replies. Weights and Next must be sent to a store. Any node accepts the other requests.
type (
	// Submit requests a training job. Requests with the same ID create only one job.
	Submit struct {
		ID       string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Steps    int    `json:"steps" doc:"The number of training steps."`
		Seed     uint64 `json:"seed" doc:"The random seed."`
		Exchange string `json:"exchange" doc:"How gradients are summed: ring or servers."`
		Compress bool   `json:"compress,omitempty" doc:"Compresses the gradients."`
		Priority int    `json:"priority,omitempty" doc:"A job with a higher priority preempts one with a lower priority."`
	}
	// Accepted is the reply to Submit.
	Accepted struct {
		Job string `json:"job" doc:"The name of the job."`
	}
	// Status requests the progress of a job.
	Status struct {
		Job string `json:"job" doc:"The job."`
	}
	// At is the reply to Status.
	At struct {
		Step       int     `json:"step" doc:"The last step that a worker has reported."`
		Generation int     `json:"generation" doc:"Rises whenever the job gets a new set of workers."`
		Workers    int     `json:"workers" doc:"The number of workers. It is 0 while the job waits."`
		Loss       float64 `json:"loss,omitempty" doc:"The last reported loss."`
		Saved      int     `json:"saved" doc:"The step of the last complete checkpoint."`
	}
	// Weights requests the checksum and the loss of the weights in a job's last checkpoint.
	Weights struct {
		Job string `json:"job" doc:"The job."`
	}
	// Summed is the reply to Weights.
	Summed struct {
		Step int     `json:"step" doc:"The step of the checkpoint."`
		Sum  string  `json:"sum" doc:"The checksum of the weights."`
		Loss float64 `json:"loss" doc:"The loss on text that was not used for training."`
	}
	// Next requests the most probable next letter of a text, according to a job's last checkpoint.
	Next struct {
		Job  string `json:"job" doc:"The job."`
		Text string `json:"text" doc:"The text so far."`
	}
	// Letter is the reply to Next.
	Letter struct {
		Step   int    `json:"step" doc:"The step of the checkpoint that was used."`
		Letter string `json:"letter" doc:"The most probable next letter."`
	}
	// Fit requests a layout for a model of the given size, on accelerators with the given memory.
	Fit struct {
		Parameters int64 `json:"parameters" doc:"The number of parameters."`
		MemoryGB   int64 `json:"memory_gb" doc:"The memory of one accelerator in GB."`
	}
	// Layout is the reply to Fit. It gives the degrees of tensor, pipeline and data parallelism.
	Layout struct {
		Tensor   int `json:"tensor" doc:"The number of accelerators that share a matrix."`
		Pipeline int `json:"pipeline" doc:"The number of pipeline stages."`
		Data     int `json:"data" doc:"The number of data-parallel copies."`
	}
)

// Admin requests.
type (
	// Resize limits the number of workers of every job. The running job adopts the limit at its next checkpoint.
	Resize struct {
		Workers int `json:"workers" doc:"The maximum number of workers."`
	}
	// Save requests a checkpoint ahead of the regular schedule.
	Save struct{}
)

// Log entries that the leader proposes by itself.
type (
	// Form starts a generation: a numbered assignment of a job's ranks to workers.
	Form struct {
		Generation int        `json:"generation"`
		Job        int        `json:"job"`            // the job's number, from 1
		Hosts      []nodes.ID `json:"hosts"`          // the worker that hosts each rank
		Lives      []uint64   `json:"lives"`          // the incarnation of each host; a restarted worker has lost its state
		Lost       bool       `json:"lost,omitempty"` // the previous generation ended because a worker failed
	}
	// Whole records that a checkpoint is complete: each of its chunks is on two stores.
	Whole struct {
		Generation int      `json:"generation"`
		Step       int      `json:"step"`
		Sums       []uint64 `json:"sums"` // the checksums of the chunks, by rank
	}
)

// Messages between nodes.
type (
	// Beat is a worker's heartbeat to the coordinators' leader. It reports the worker's progress and connectivity.
	Beat struct {
		Worker     nodes.ID   `json:"worker"`
		Life       uint64     `json:"life"`
		Generation int        `json:"generation"`
		Step       int        `json:"step"`
		Loss       float64    `json:"loss,omitempty"`
		Deaf       []nodes.ID `json:"deaf,omitempty"` // the workers and stores from which this worker gets no messages
		Saved      []Stored   `json:"saved,omitempty"`
		Serial     uint64     `json:"serial,omitempty"` // a sequence number, for dropping outdated heartbeats
		Via        nodes.ID   `json:"via,omitempty"`    // the coordinator that forwarded this heartbeat, if any
	}
	// indirectBeat carries a heartbeat that a coordinator forwards to its leader.
	indirectBeat struct {
		Beat Beat `json:"beat"`
	}
	// indirectAssign is the reply to a forwarded heartbeat. The same coordinator forwards it to the worker.
	indirectAssign struct {
		Worker nodes.ID `json:"worker"`
		Assign Assign   `json:"assign"`
	}
	// Assign is the reply to Beat. It names the current generation, the host of each rank, and the checkpoint to load.
	Assign struct {
		Generation int        `json:"generation"`
		Job        string     `json:"job"`
		Task       Submit     `json:"task"`
		From       int        `json:"from"` // the step of the checkpoint
		Sums       []uint64   `json:"sums,omitempty"`
		Hosts      []nodes.ID `json:"hosts,omitempty"`
		Lives      []uint64   `json:"lives,omitempty"`
		Extra      int        `json:"extra,omitempty"` // the step of an additional checkpoint that Save has requested
	}
	// Ping is a heartbeat between workers. It also acknowledges every Piece message with a sequence number <= Got.
	// A store answers a worker's Ping with an empty one.
	Ping struct {
		Generation int    `json:"generation"`
		Got        uint64 `json:"got"`
	}
	// A Piece is a message from one rank to another within a step. It carries activations, gradients or weights.
	Piece struct {
		Generation int       `json:"generation"`
		Number     uint64    `json:"number"` // the sequence number on the link between the two workers
		Step       int       `json:"step"`
		From       int       `json:"from"`
		To         int       `json:"to"`
		Kind       string    `json:"kind"`
		Of         int       `json:"of"` // the index of the micro-batch, or the slot that owns the shard
		Numbers    []float64 `json:"numbers,omitempty"`
		Sums       []int64   `json:"sums,omitempty"`
		At         []int     `json:"at,omitempty"` // for compressed gradients, the index of each element of Sums
	}
	// Load requests chunks of a checkpoint from a store.
	Load struct {
		Job   string `json:"job"`
		Step  int    `json:"step"`
		Ranks []int  `json:"ranks"`
	}
	// A Chunk is one rank's share of a checkpoint.
	Chunk struct {
		Job  string `json:"job"`
		Step int    `json:"step"`
		Rank int    `json:"rank"`
		Data []byte `json:"data"`
	}
	// Stored is a store's acknowledgement that a chunk is on its disk. The store also emits it as an event.
	Stored struct {
		Job  string `json:"job"`
		Step int    `json:"step"`
		Rank int    `json:"rank"`
		Sum  uint64 `json:"sum"`
	}
	// Wholes notifies a store of the last complete checkpoint of each job.
	Wholes struct {
		Jobs []Checkpoint `json:"jobs"`
	}
	// A Checkpoint identifies a job's saved state after a step, by the checksums of its chunks. The chunks hold the
	// weights, the optimizer's moments and the residuals of compression.
	Checkpoint struct {
		Job  string   `json:"job"`
		Step int      `json:"step"`
		Sums []uint64 `json:"sums"`
	}
)

// Events that the nodes emit for the lab.
type (
	// Queued reports that a new job was accepted.
	Queued struct {
		Job      string `json:"job"`
		Priority int    `json:"priority,omitempty"`
	}
	// Resized reports a new limit on the number of workers of a job.
	Resized struct {
		Workers int `json:"workers"`
		Number  int `json:"number"` // a sequence number, from 1
	}
	// Formed reports the start of a generation: a numbered assignment of a job's ranks to workers.
	Formed struct {
		Generation int        `json:"generation"`
		Job        string     `json:"job"`
		Task       Submit     `json:"task"`
		From       int        `json:"from"`
		Hosts      []nodes.ID `json:"hosts"`
		Lost       bool       `json:"lost,omitempty"`
	}
	// Found reports the chunks that a store has on disk when it starts.
	Found struct {
		Chunks []Stored `json:"chunks"`
	}
	// Kept reports that a checkpoint was recorded as complete.
	Kept struct {
		Generation int      `json:"generation"`
		Job        string   `json:"job"`
		Step       int      `json:"step"`
		Sums       []uint64 `json:"sums"`
	}
	// Loaded reports the checksum of the weights with which a rank starts a generation.
	Loaded struct {
		Generation int    `json:"generation"`
		Step       int    `json:"step"`
		Rank       int    `json:"rank"`
		Sum        uint64 `json:"sum"`
	}
	// Stepped reports that a rank has completed a step.
	Stepped struct {
		Generation int    `json:"generation"`
		Step       int    `json:"step"`
		Rank       int    `json:"rank"`
		Sum        uint64 `json:"sum"`               // the checksum of the rank's weights
		Samples    []int  `json:"samples,omitempty"` // the samples of the rank's slot; set only by part 0
		Oldest     int    `json:"oldest"`            // the oldest generation of any piece that the step used
		Late       int    `json:"late,omitempty"`    // outdated pieces that the worker dropped since its last Stepped
		Held       int    `json:"held"`              // the peak number of values in the worker's memory
		Sent       int    `json:"sent"`              // the bytes of gradients that the rank sent to other slots
	}
)
