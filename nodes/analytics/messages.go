package analytics

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// What clients ask, of any node of their region, and are answered.
type (
	// Events brings what people did. However often it comes with the same ID, it counts once.
	Events struct {
		ID     string  `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Events []Event `json:"events" doc:"The events."`
	}
	// An Event is that a person did something. A person counts once for each metric in a window: with the first event.
	Event struct {
		User   string `json:"user" doc:"The person, as REGION/NAME. That region keeps the event."`
		Metric string `json:"metric" doc:"The metric. For a health metric, the client has randomized the bucket."`
		Bucket int    `json:"bucket" doc:"The bucket, from 0 to 7."`
		Mark   string `json:"mark" doc:"A random marker, for which an audit searches the disks."`
	}
	// Taken answers Events and Shared: they count in that window of their region.
	Taken struct {
		Window int `json:"window" doc:"The window of the region in which the data counts."`
	}
	// Keys asks for the keys of a region's nodes, to which shares are sealed.
	Keys struct {
		Region string `json:"region" doc:"The region."`
	}
	// KeysOk answers it.
	KeysOk struct {
		Keys map[nodes.ID][]byte `json:"keys" doc:"The public key of each node."`
	}
	// Shared brings reports that no node can read: see [Split]. Users are those who report, in order.
	Shared struct {
		ID     string   `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Users  []string `json:"users" doc:"The people who report, in the order of the reports."`
		Metric string   `json:"metric" doc:"The metric."`
		Sealed
	}
	// Ask asks for the number of people in each bucket of a closed window. The same ID has the same answer for ever.
	Ask struct {
		ID       string   `json:"id" doc:"Identifies the query. A retry gets the same answer, and is charged once."`
		Consumer string   `json:"consumer" doc:"The consumer whose budget is charged."`
		Metric   string   `json:"metric" doc:"The metric."`
		Window   int      `json:"window" doc:"The window."`
		Regions  []string `json:"regions" doc:"The regions to add up."`
		Epsilon  int      `json:"epsilon" doc:"The cost: 1, 2 or 4. A higher cost buys less noise."`
	}
	// Answer answers it.
	Answer struct {
		Counts []int `json:"counts" doc:"The number of people in each bucket."`
		Left   int   `json:"left" doc:"The consumer's remaining budget."`
	}
	// Dashboard asks for what a consumer was answered before, of any node. It costs nothing.
	Dashboard struct {
		Consumer string `json:"consumer" doc:"The consumer."`
		Metric   string `json:"metric,omitempty" doc:"The metric. Empty means all metrics."`
	}
	// Answers answers it.
	Answers struct {
		Answers []Kept `json:"answers" doc:"The answers."`
	}
	// Proof asks a region to prove that its trail has an entry about a question, or about a window that is closed ("window 7"), and
	// that it begins with the tree of the size Since.
	Proof struct {
		Region string `json:"region" doc:"The region."`
		ID     string `json:"id" doc:"The id of a query, or a closed window, as in \"window 7\"."`
		Since  int    `json:"since,omitempty" doc:"The size of a tree that the client has seen before."`
	}
	// Proven answers it, as RFC 9162 has it.
	Proven struct {
		Entry      string   `json:"entry" doc:"The entry."`
		Index      int      `json:"index" doc:"The position of the entry in the trail."`
		Size       int      `json:"size" doc:"The size of the tree."`
		Root       []byte   `json:"root" doc:"The root of the tree."`
		Path       [][]byte `json:"path" doc:"The inclusion proof of the entry."`
		Consistent [][]byte `json:"consistent,omitempty" doc:"The consistency proof from the size since."`
	}
)

// What administrators and auditors ask.
type (
	// Close closes the window of a region that is open, if it is that one, or Early and not empty.
	Close struct {
		Region string `json:"region" doc:"The region."`
		Window int    `json:"window,omitempty" doc:"The window to close, if it is open."`
		Early  bool   `json:"early,omitempty" doc:"Closes the open window whatever its number, unless it is empty. Each retry or delayed attempt may close another window."`

		Lookup bool `json:"lookup,omitempty" doc:"Closes nothing. If the request would close a window, the reply is not_yet with that window's number in changed. A request for that number is safe to retry."`
	}
	// Rekey gives a node a new key. It keeps the old one, for what was sealed to that.
	Rekey struct{}
	// Search asks a node what lies on its disk.
	Search struct{}
	// Found answers it.
	Found struct {
		Marks  string   `json:"marks" doc:"The markers of all events on the disk, concatenated."`
		Users  []string `json:"users,omitempty" doc:"The people who are named on the disk."`
		Opened int      `json:"opened" doc:"The number of reports of which the keys on the disk open a share."`
		Read   int      `json:"read" doc:"The number of reports of which those keys open both shares."`
	}
)

// Again returns the request to send next, given the reply to this one. After a lookup, the request names its window, so
// that retries and delayed attempts close no later window.
func (c Close) Again(reply any) any {
	if open, is := reply.(replicated.NotYet); is && c.Lookup && open.Changed > 0 {
		return Close{Region: c.Region, Window: int(open.Changed)}
	}
	return c
}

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
		ID       string   `json:"id" doc:"The id of the query."`
		Consumer string   `json:"consumer" doc:"The consumer of the query."`
		Metric   string   `json:"metric" doc:"The metric of the query."`
		Window   int      `json:"window" doc:"The window of the query."`
		Regions  []string `json:"regions" doc:"The regions of the query."`
		Counts   []int    `json:"counts" doc:"The counts that were returned."`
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
