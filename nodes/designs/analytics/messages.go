package analytics

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Client requests and their replies. A client can send a request to any node of its region.
type (
	// Events uploads a batch of user events. A batch counts once, however often it is sent with the same ID.
	Events struct {
		ID     string  `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Events []Event `json:"events" doc:"The events."`
	}
	// An Event records one action of a person. For each metric in a window, only the person's first event counts.
	Event struct {
		User   string `json:"user" doc:"The person, as REGION/NAME. That region keeps the event."`
		Metric string `json:"metric" doc:"The metric. For a health metric, the client has randomized the bucket."`
		Bucket int    `json:"bucket" doc:"The bucket, from 0 to 7."`
		Mark   string `json:"mark" doc:"A random marker, for which an audit searches the disks."`
	}
	// Taken is the reply to [Events] and [Shared]. It names the window of the region in which the batch counts.
	Taken struct {
		Window int `json:"window" doc:"The window of the region in which the data counts."`
	}
	// Keys requests the public keys of a region's nodes. Clients seal shares to those keys.
	Keys struct {
		Region string `json:"region" doc:"The region."`
	}
	// KeysOk is the reply to [Keys].
	KeysOk struct {
		Keys map[nodes.ID][]byte `json:"keys" doc:"The public key of each node."`
	}
	// Shared uploads a batch of secret-shared reports, which no single node can read: see [Split]. Users lists the
	// people who report, in the order of their reports.
	Shared struct {
		ID     string   `json:"id" doc:"Identifies the request. A retry has the same id, and is applied at most once."`
		Users  []string `json:"users" doc:"The people who report, in the order of the reports."`
		Metric string   `json:"metric" doc:"The metric."`
		Sealed
	}
	// Ask is a query for the number of people in each bucket of a metric, in a closed window. A query with the same ID
	// always gets the same answer.
	Ask struct {
		ID       string   `json:"id" doc:"Identifies the query. A retry gets the same answer, and is charged once."`
		Consumer string   `json:"consumer" doc:"The consumer whose budget is charged."`
		Metric   string   `json:"metric" doc:"The metric."`
		Window   int      `json:"window" doc:"The window."`
		Regions  []string `json:"regions" doc:"The regions to add up."`
		Epsilon  int      `json:"epsilon" doc:"The cost: 1, 2 or 4. A higher cost buys less noise."`
	}
	// Answer is the reply to [Ask].
	Answer struct {
		Counts []int `json:"counts" doc:"The number of people in each bucket."`
		Left   int   `json:"left" doc:"The consumer's remaining budget."`
	}
	// Dashboard requests a consumer's earlier answers. Any node can serve it, and it costs no privacy budget.
	Dashboard struct {
		Consumer string `json:"consumer" doc:"The consumer."`
		Metric   string `json:"metric,omitempty" doc:"The metric. Empty means all metrics."`
	}
	// Answers is the reply to [Dashboard].
	Answers struct {
		Answers []Kept `json:"answers" doc:"The answers."`
	}
	// Proof requests two proofs from a region. One shows that its audit trail includes the entry for a query or for a
	// closed window ("window 7"). The other shows that the trail extends the earlier tree of size Since.
	Proof struct {
		Region string `json:"region" doc:"The region."`
		ID     string `json:"id" doc:"The id of a query, or a closed window, as in \"window 7\"."`
		Since  int    `json:"since,omitempty" doc:"The size of a tree that the client has seen before."`
	}
	// Proven is the reply to [Proof]. Its proofs follow RFC 9162.
	Proven struct {
		Entry      string   `json:"entry" doc:"The entry."`
		Index      int      `json:"index" doc:"The position of the entry in the trail."`
		Size       int      `json:"size" doc:"The size of the tree."`
		Root       []byte   `json:"root" doc:"The root of the tree."`
		Path       [][]byte `json:"path" doc:"The inclusion proof of the entry."`
		Consistent [][]byte `json:"consistent,omitempty" doc:"The consistency proof from the size since."`
	}
)

// Requests of administrators and auditors.
type (
	// Close closes a region's open window if that window's number equals the field Window. If Early is set, Close
	// closes the open window whatever its number, unless the window is empty. If Lookup is set, no window is closed,
	// and the reply names the window that the request would have closed.
	Close struct {
		Region string `json:"region" doc:"The region."`
		Window int    `json:"window,omitempty" doc:"The window to close, if it is open."`
		Early  bool   `json:"early,omitempty" doc:"Closes the open window whatever its number, unless it is empty. Each retry or delayed attempt may close another window."`

		Lookup bool `json:"lookup,omitempty" doc:"Closes nothing. If the request would close a window, the reply is not_yet with that window's number in changed. A request for that number is safe to retry."`
	}
	// Rekey makes a node generate a new key. The node keeps its old keys, to open the shares that were sealed to them.
	Rekey struct{}
	// Search makes a node search its own disk for events, user names and private keys.
	Search struct{}
	// Found is the reply to [Search].
	Found struct {
		Marks  string   `json:"marks" doc:"The markers of all events on the disk, concatenated."`
		Users  []string `json:"users,omitempty" doc:"The people who are named on the disk."`
		Opened int      `json:"opened" doc:"The number of reports of which the keys on the disk open a share."`
		Read   int      `json:"read" doc:"The number of reports of which those keys open both shares."`
	}
)

// Again returns the request to send after c has received the given reply. If c.Lookup is set and the reply names the
// open window, Again returns a Close for exactly that window. Retries and delayed attempts of that Close cannot close a
// later window. In all other cases, Again returns c.
func (c Close) Again(reply any) any {
	if open, is := reply.(replicated.NotYet); is && c.Lookup && open.Changed > 0 {
		return Close{Region: c.Region, Window: int(open.Changed)}
	}
	return c
}

// Requests that nodes propose to Raft groups, and their replies.
type (
	// Batch is an [Events] or [Shared] upload in which pseudonyms have replaced the user names.
	Batch struct {
		ID     string    `json:"id"`
		Events []Counted `json:"events"`
		Sealed *Sealed   `json:"sealed,omitempty"`

		Names  []string `json:"names,omitempty"`  // bug names-in-log only: the user names
		Looked bool     `json:"looked,omitempty"` // bug added-twice only: the leader has already removed duplicates
	}
	// A Counted is an event in which a pseudonym, Who, has replaced the user's name.
	Counted struct {
		Who    uint64 `json:"who"`
		Metric string `json:"metric"`
		Bucket int    `json:"bucket"`
		Mark   string `json:"mark,omitempty"`
	}
	// Secret sets the region's secret, from which pseudonyms, noise and verification keys are derived. Only the first
	// Secret in the log takes effect.
	Secret struct {
		Secret []byte `json:"secret"`
	}
	// Announce publishes a node's public keys, oldest first. Clients must use the last key.
	Announce struct {
		Node nodes.ID `json:"node"`
		Keys [][]byte `json:"keys"`

		Seeds [][]byte `json:"seeds,omitempty"` // bug keys-in-log only: the private keys
	}
	// Pay deducts the cost of a query from its consumer's budget.
	Pay struct {
		Ask
		Left int `json:"left,omitempty"` // bug check-then-debit only: the remaining budget that the leader read
	}
	// Paid is the reply to [Pay]. Left is the consumer's remaining budget.
	Paid struct {
		Left int `json:"left"`
	}
	// Count makes a region compute and record its noisy counts for a query.
	Count struct {
		Region string `json:"region"`
		Ask
		Shared *Sum `json:"shared,omitempty"` // the sum from a pair of nodes, if the metric is secret-shared
	}
	// A Part is the reply to [Count]. It holds the noisy counts that may leave the region.
	Part struct {
		Counts []int  `json:"counts,omitempty"`
		Why    string `json:"why,omitempty"` // the reason for a refusal; Counts is then empty
	}
	// Pair assigns two nodes to verify and aggregate the reports of a metric in a window.
	Pair struct {
		Region string     `json:"region"`
		Metric string     `json:"metric"`
		Window int        `json:"window"`
		Nodes  []nodes.ID `json:"nodes"`
		Key    []byte     `json:"key,omitempty"` // ignored: the verification key is derived from the region's Secret
		Number int        `json:"number"`        // number of earlier pairs for this metric and window
	}
)

// Messages between nodes.
type (
	// Verify makes one node of a pair verify and sum its shares of the reports. The node replies with its share of the
	// sum, to which it adds noise for the given query.
	Verify struct {
		Pair
		Question string `json:"question"`
		Epsilon  int    `json:"epsilon"`
	}
	// Prepared carries a node's Prio3 preparation shares to the other node of its pair, which needs them to verify the
	// reports. The share is empty for a report that the sender cannot read.
	Prepared struct {
		Pair
		Shares [][]byte `json:"shares"`
		Again  bool     `json:"again,omitempty"` // this message is a reply to a Prepared, and needs no reply itself
	}
	// Added is the reply to [Verify]. It is sent to the region's leader.
	Added struct {
		Region   string   `json:"region"`
		Question string   `json:"question"`
		Number   int      `json:"number"` // the Number of the Pair
		Node     nodes.ID `json:"node"`
		Share    []byte   `json:"share"`
		People   int      `json:"people"` // number of valid reports
		Reports  int      `json:"reports"`
	}
	// A Sum is the result of combining the shares of both nodes of a pair. Its counts include noise.
	Sum struct {
		Counts  []int `json:"counts"`
		People  int   `json:"people"`
		Reports int   `json:"reports"`
	}
	// Pull requests the answers in a node's warehouse, starting at position From.
	Pull struct {
		Life uint64 `json:"life"` // the incarnation of the warehouse to which From refers
		From int    `json:"from"`
	}
	// Pulled is the reply to [Pull].
	Pulled struct {
		Pull
		Answers []Kept `json:"answers,omitempty"`
		Window  int    `json:"window"` // the open window of the sender's region
	}
	// A Kept is an answer that is stored in a warehouse.
	Kept struct {
		ID       string   `json:"id" doc:"The id of the query."`
		Consumer string   `json:"consumer" doc:"The consumer of the query."`
		Metric   string   `json:"metric" doc:"The metric of the query."`
		Window   int      `json:"window" doc:"The window of the query."`
		Regions  []string `json:"regions" doc:"The regions of the query."`
		Counts   []int    `json:"counts" doc:"The counts that were returned."`
	}
)

// Closed is the event that a replica emits when its region closes a window.
type Closed struct {
	Region  string `json:"region"`
	Window  int    `json:"window"`
	Batches int    `json:"batches"`
}

// Counts is the event that a replica emits when its region accepts a batch.
type Counts struct {
	Region string `json:"region"`
	ID     string `json:"id"`
	Window int    `json:"window"`
	Number int    `json:"number"` // position of the batch among the region's batches, in log order, from 1
}
