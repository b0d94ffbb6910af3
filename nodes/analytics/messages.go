package analytics

import "faultlab/nodes"

// What clients ask, of any node of their region, and are answered.
type (
	// Events brings what people did. However often it comes with the same ID, it counts once.
	Events struct {
		ID     string  `json:"id"`
		Events []Event `json:"events"`
	}
	// An Event is that a person did something. A person counts once for each metric in a window: with the first event.
	Event struct {
		User   string `json:"user"`   // "A/kqzvhwpt": A is the region that keeps it
		Metric string `json:"metric"` // "visits/p3"; of "health/p3" the client has drawn the bucket, see [Draw]
		Bucket int    `json:"bucket"` // 0 to 7
		Mark   string `json:"mark"`   // random, so that an audit can look for it: see [Mark]
	}
	// Taken answers Events and Shared: they count in that window of their region.
	Taken struct {
		Window int `json:"window"`
	}
	// Keys asks for the keys of a region's nodes, to which shares are sealed.
	Keys struct {
		Region string `json:"region"`
	}
	// KeysOk answers it.
	KeysOk struct {
		Keys map[nodes.ID][]byte `json:"keys"`
	}
	// Shared brings reports that no node can read: see [Split]. Users are those who report, in order.
	Shared struct {
		ID     string   `json:"id"`
		Users  []string `json:"users"`
		Metric string   `json:"metric"` // "income/p3"
		Sealed
	}
	// Ask asks for the number of people in each bucket of a closed window. The same ID has the same answer for ever.
	Ask struct {
		ID       string   `json:"id"`
		Consumer string   `json:"consumer"`
		Metric   string   `json:"metric"`
		Window   int      `json:"window"`
		Regions  []string `json:"regions"`
		Epsilon  int      `json:"epsilon"` // 1, 2 or 4: what it costs, and the higher it is, the less noise there is
	}
	// Answer answers it.
	Answer struct {
		Counts []int `json:"counts"`
		Left   int   `json:"left"` // of the consumer's budget
	}
	// Dashboard asks for what a consumer was answered before, of any node. It costs nothing.
	Dashboard struct {
		Consumer string `json:"consumer"`
		Metric   string `json:"metric,omitempty"` // "": all
	}
	// Answers answers it.
	Answers struct {
		Answers []Kept `json:"answers"`
	}
	// Proof asks a region to prove that its trail has an entry about a question, or about a window that is closed ("window 7"), and
	// that it begins with the tree of the size Since.
	Proof struct {
		Region string `json:"region"`
		ID     string `json:"id"`
		Since  int    `json:"since,omitempty"`
	}
	// Proven answers it, as RFC 9162 has it.
	Proven struct {
		Entry      string   `json:"entry"`
		Index      int      `json:"index"`
		Size       int      `json:"size"`
		Root       []byte   `json:"root"`
		Path       [][]byte `json:"path"`
		Consistent [][]byte `json:"consistent,omitempty"`
	}
)

// What administrators and auditors ask.
type (
	// Close closes the window of a region that is open, if it is that one, or Early and not empty.
	Close struct {
		Region string `json:"region"`
		Window int    `json:"window,omitempty"`
		Early  bool   `json:"early,omitempty"`
	}
	// Rekey gives a node a new key. It keeps the old one, for what was sealed to that.
	Rekey struct{}
	// Search asks a node what lies on its disk.
	Search struct{}
	// Found answers it.
	Found struct {
		Marks  string   `json:"marks"` // all marks of events, one after another
		Users  []string `json:"users,omitempty"`
		Opened int      `json:"opened"` // reports of which the keys on this disk open a share
		Read   int      `json:"read"`   // and those of which they open both
	}
)

// Requests that nodes put in logs.
type (
	// Batch is Events without names, or the names of those who send Shared.
	Batch struct {
		ID     string    `json:"id"`
		Events []Counted `json:"events"`
		Sealed *Sealed   `json:"sealed,omitempty"`

		Names  []string `json:"names,omitempty"`  // by mistake
		Looked bool     `json:"looked,omitempty"` // by mistake: the leader has looked for who was counted before
	}
	// A Counted event is one of somebody whose name the region has made a number of.
	Counted struct {
		Who    uint64 `json:"who"`
		Metric string `json:"metric"`
		Bucket int    `json:"bucket"`
		Mark   string `json:"mark,omitempty"`
	}
	// Secret is what a region makes numbers of names with, and noise and verification keys. The first one stays.
	Secret struct {
		Secret []byte `json:"secret"`
	}
	// Announce says which keys a node has, the one to be used last.
	Announce struct {
		Node nodes.ID `json:"node"`
		Keys [][]byte `json:"keys"`

		Seeds [][]byte `json:"seeds,omitempty"` // by mistake
	}
	// Pay takes what a question costs off its consumer's budget.
	Pay struct {
		Ask
		Left int `json:"left,omitempty"` // by mistake: what the leader saw before
	}
	// Paid answers it.
	Paid struct {
		Left int `json:"left"`
	}
	// Count writes a region's part of an answer.
	Count struct {
		Region string `json:"region"`
		Ask
		Shared *Sum `json:"shared,omitempty"` // what a pair of nodes has added up, where the metric is shared
	}
	// A Part answers it, and is what leaves the region.
	Part struct {
		Counts []int  `json:"counts,omitempty"`
		Why    string `json:"why,omitempty"` // there are none
	}
	// Pair names two nodes that verify the reports of a metric and add them up.
	Pair struct {
		Region string     `json:"region"`
		Metric string     `json:"metric"`
		Window int        `json:"window"`
		Nodes  []nodes.ID `json:"nodes"`
		Key    []byte     `json:"key,omitempty"` // ignored: the verification key is derived from the region's Secret
		Number int        `json:"number"`        // how many pairs there were before
	}
)

// What nodes tell each other.
type (
	// Verify asks one of a pair for its part of a sum, with noise for that question.
	Verify struct {
		Pair
		Question string `json:"question"`
		Epsilon  int    `json:"epsilon"`
	}
	// Prepared is what one of a pair shows the other, to verify reports: nothing for one that it cannot read.
	Prepared struct {
		Pair
		Shares [][]byte `json:"shares"`
		Again  bool     `json:"again,omitempty"` // it answers another one
	}
	// Added answers Verify.
	Added struct {
		Region   string   `json:"region"`
		Question string   `json:"question"`
		Number   int      `json:"number"` // of the pair
		Node     nodes.ID `json:"node"`
		Share    []byte   `json:"share"`
		People   int      `json:"people"` // whose reports are valid
		Reports  int      `json:"reports"`
	}
	// A Sum is what a pair's shares come to.
	Sum struct {
		Counts  []int `json:"counts"`
		People  int   `json:"people"`
		Reports int   `json:"reports"`
	}
	// Pull asks a node for the answers on its shelf from a place on.
	Pull struct {
		Life uint64 `json:"life"` // of the shelf
		From int    `json:"from"`
	}
	// Pulled answers it.
	Pulled struct {
		Pull
		Answers []Kept `json:"answers,omitempty"`
		Window  int    `json:"window"` // the one that is open in its region
	}
	// A Kept answer is one in the warehouse.
	Kept struct {
		ID       string   `json:"id"`
		Consumer string   `json:"consumer"`
		Metric   string   `json:"metric"`
		Window   int      `json:"window"`
		Regions  []string `json:"regions"`
		Counts   []int    `json:"counts"`
	}
)

// Closed is the event of a region's log that has ended a window.
type Closed struct {
	Region  string `json:"region"`
	Window  int    `json:"window"`
	Batches int    `json:"batches"`
}

// Counts is the event of a region's log that has taken a batch in.
type Counts struct {
	Region string `json:"region"`
	ID     string `json:"id"`
	Window int    `json:"window"`
	Number int    `json:"number"` // of the batch, in the order of the log
}
