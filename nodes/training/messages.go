package training

import "faultlab/nodes"

// What clients ask, and are answered. Jobs are asked for at any node, weights and letters at a store.
type (
	// Submit asks for a training. With the same ID it is one job.
	Submit struct {
		ID       string `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Steps    int    `json:"steps" doc:"The number of training steps."`
		Seed     uint64 `json:"seed" doc:"The random seed."`
		Exchange string `json:"exchange" doc:"How gradients are summed: ring or servers."`
		Compress bool   `json:"compress,omitempty" doc:"Compresses the gradients."`
		Priority int    `json:"priority,omitempty" doc:"A job with a higher priority preempts one with a lower priority."`
	}
	// Accepted answers it.
	Accepted struct {
		Job string `json:"job" doc:"The name of the job."`
	}
	// Status asks how far a job is.
	Status struct {
		Job string `json:"job" doc:"The job."`
	}
	// At answers it.
	At struct {
		Step       int     `json:"step" doc:"The last step that a worker has reported."`
		Generation int     `json:"generation" doc:"Rises whenever the job gets a new set of workers."`
		Workers    int     `json:"workers" doc:"The number of workers. It is 0 while the job waits."`
		Loss       float64 `json:"loss,omitempty" doc:"The last reported loss."`
		Saved      int     `json:"saved" doc:"The step of the last complete checkpoint."`
	}
	// Weights asks what the weights of a job's last checkpoint add up to, and how good they are.
	Weights struct {
		Job string `json:"job" doc:"The job."`
	}
	// Summed answers it.
	Summed struct {
		Step int     `json:"step" doc:"The step of the checkpoint."`
		Sum  string  `json:"sum" doc:"The checksum of the weights."`
		Loss float64 `json:"loss" doc:"The loss on text that was not used for training."`
	}
	// Next asks for the letter that probably follows a text.
	Next struct {
		Job  string `json:"job" doc:"The job."`
		Text string `json:"text" doc:"The text so far."`
	}
	// Letter answers it.
	Letter struct {
		Step   int    `json:"step" doc:"The step of the checkpoint that was used."`
		Letter string `json:"letter" doc:"The most probable next letter."`
	}
	// Fit asks how a model of some size is laid out on accelerators with so much memory.
	Fit struct {
		Parameters int64 `json:"parameters" doc:"The number of parameters."`
		MemoryGB   int64 `json:"memory_gb" doc:"The memory of one accelerator in GB."`
	}
	// Layout answers it: so many accelerators share a matrix, are the stages of a copy, and are copies.
	Layout struct {
		Tensor   int `json:"tensor" doc:"The number of accelerators that share a matrix."`
		Pipeline int `json:"pipeline" doc:"The number of pipeline stages."`
		Data     int `json:"data" doc:"The number of data-parallel copies."`
	}
)

// What an administrator asks.
type (
	// Resize says how many workers a job may have, from its next checkpoint on.
	Resize struct {
		Workers int `json:"workers" doc:"The maximum number of workers."`
	}
	// Save asks for a checkpoint soon, and not only after ten steps.
	Save struct{}
)

// Entries of the log that no client asks for.
type (
	// Form begins a generation.
	Form struct {
		Generation int        `json:"generation"`
		Job        int        `json:"job"`            // its number, from 1
		Hosts      []nodes.ID `json:"hosts"`          // by rank
		Lives      []uint64   `json:"lives"`          // of the hosts: one that has started again has nothing in memory
		Lost       bool       `json:"lost,omitempty"` // the last one ended since a worker was gone
	}
	// Whole says that two stores have each chunk of a checkpoint.
	Whole struct {
		Generation int      `json:"generation"`
		Step       int      `json:"step"`
		Sums       []uint64 `json:"sums"` // of the chunks, by rank
	}
)

// What nodes tell each other.
type (
	// Beat is what a worker tells the leader of the coordinators.
	Beat struct {
		Worker     nodes.ID   `json:"worker"`
		Life       uint64     `json:"life"`
		Generation int        `json:"generation"`
		Step       int        `json:"step"`
		Loss       float64    `json:"loss,omitempty"`
		Deaf       []nodes.ID `json:"deaf,omitempty"` // workers that it does not hear
		Saved      []Stored   `json:"saved,omitempty"`
		Serial     uint64     `json:"serial,omitempty"` // orders the worker's beats
	}
	// Assign answers it: who computes what, and from which checkpoint on.
	Assign struct {
		Generation int        `json:"generation"`
		Job        string     `json:"job"`
		Task       Submit     `json:"task"`
		From       int        `json:"from"` // the step of the checkpoint
		Sums       []uint64   `json:"sums,omitempty"`
		Hosts      []nodes.ID `json:"hosts,omitempty"`
		Lives      []uint64   `json:"lives,omitempty"`
		Extra      int        `json:"extra,omitempty"` // a step after which there is a checkpoint too
	}
	// Ping tells another worker that this one is there, and up to which piece it has all.
	Ping struct {
		Generation int    `json:"generation"`
		Got        uint64 `json:"got"`
	}
	// A Piece is what one rank sends another in a step.
	Piece struct {
		Generation int       `json:"generation"`
		Number     uint64    `json:"number"` // on the way from one worker to another
		Step       int       `json:"step"`
		From       int       `json:"from"`
		To         int       `json:"to"`
		Kind       string    `json:"kind"`
		Of         int       `json:"of"` // the text, or the slot that keeps these weights
		Numbers    []float64 `json:"numbers,omitempty"`
		Sums       []int64   `json:"sums,omitempty"`
		At         []int     `json:"at,omitempty"` // where the sums belong, of those that are compressed
	}
	// Load asks a store for chunks of a checkpoint.
	Load struct {
		Job   string `json:"job"`
		Step  int    `json:"step"`
		Ranks []int  `json:"ranks"`
	}
	// A Chunk is what one rank adds to a checkpoint.
	Chunk struct {
		Job  string `json:"job"`
		Step int    `json:"step"`
		Rank int    `json:"rank"`
		Data []byte `json:"data"`
	}
	// Stored says that a chunk is on disk. It is an event too.
	Stored struct {
		Job  string `json:"job"`
		Step int    `json:"step"`
		Rank int    `json:"rank"`
		Sum  uint64 `json:"sum"`
	}
	// Wholes tells stores of the last whole checkpoint of each job.
	Wholes struct {
		Jobs []Checkpoint `json:"jobs"`
	}
	// A Checkpoint is that of all weights, moments and what was carried over, after a step.
	Checkpoint struct {
		Job  string   `json:"job"`
		Step int      `json:"step"`
		Sums []uint64 `json:"sums"`
	}
)

// Events.
type (
	// Queued tells of a new job.
	Queued struct {
		Job      string `json:"job"`
		Priority int    `json:"priority,omitempty"`
	}
	// Resized tells how many workers a job may have from now on.
	Resized struct {
		Workers int `json:"workers"`
		Number  int `json:"number"` // rises by one
	}
	// Formed tells of a new generation.
	Formed struct {
		Generation int        `json:"generation"`
		Job        string     `json:"job"`
		Task       Submit     `json:"task"`
		From       int        `json:"from"`
		Hosts      []nodes.ID `json:"hosts"`
		Lost       bool       `json:"lost,omitempty"`
	}
	// Found tells what a store has on disk when it starts.
	Found struct {
		Chunks []Stored `json:"chunks"`
	}
	// Kept tells that a checkpoint is whole.
	Kept struct {
		Generation int      `json:"generation"`
		Job        string   `json:"job"`
		Step       int      `json:"step"`
		Sums       []uint64 `json:"sums"`
	}
	// Loaded tells what the weights of a rank add up to that begins in a generation.
	Loaded struct {
		Generation int    `json:"generation"`
		Step       int    `json:"step"`
		Rank       int    `json:"rank"`
		Sum        uint64 `json:"sum"`
	}
	// Stepped tells that a rank has done a step.
	Stepped struct {
		Generation int    `json:"generation"`
		Step       int    `json:"step"`
		Rank       int    `json:"rank"`
		Sum        uint64 `json:"sum"`               // of its weights
		Samples    []int  `json:"samples,omitempty"` // that it has read, of a rank that reads
		Oldest     int    `json:"oldest"`            // generation of what it took in
		Late       int    `json:"late,omitempty"`    // pieces of older generations that its worker has turned away
		Held       int    `json:"held"`              // numbers that its worker had in memory at most: weights, gradients and moments
		Sent       int    `json:"sent"`              // bytes of gradients that it sent
	}
)
