package settlement

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// This file assigns the clients their roles, and routes their requests to nodes.

const (
	page   = 256 // entries
	recent = 8   // payments that a payer may repeat
)

// In the final phase, clients poll for changes that take time, such as the end of a payment or of another client's
// work. A fast network would use up any number of requests before that. The later requests of a client are therefore
// spaced, so that they last for 30 s on every runtime.
const (
	finalMax    = 600 // the most requests of one client
	finalPrompt = 300 // the requests that it sends without a rest
	finalRest   = 100 * time.Millisecond
)

// restAfter returns how long a client waits after its nth request of the final phase.
func restAfter(n int) time.Duration {
	if n > finalPrompt {
		return finalRest
	}
	return 0
}

// A workload generates the clients' requests. Of every six clients of a region, the fifth is also an operator, which closes
// windows, plants breaks and reconciles. The first operator of a region publishes its rules. The sixth client is an auditor,
// which reads the logs of all shards as they grow, from every replica in turn. All clients but the auditors make payments
// and query their outcomes.
type workload struct {
	topology nodes.Topology
	layout   *layout
	tuning   s.Tuning

	payers    map[nodes.ID]*payer
	keys      int
	lastKey   map[string]name   // by home shard: the key of the last payment, while only one client has used it
	joint     map[string]*owner // by shard: a name that several clients pay under
	windows   map[string]uint64 // by region: the last window known to be closed
	items     int
	foreign   bool
	read      *reading
	finishing map[nodes.ID]bool // non-auditors that still have final requests
	lost      []nodes.ID        // permanently
	begun     bool              // the final phase has started

	now          time.Duration // when the last operation returned
	finalReplies int           // replies that gave a payment's final state
}

func newWorkload(t nodes.Topology, _ *rand.Rand) labs.Workload {
	l := newLayout(t)
	return &workload{
		topology: t, layout: l, tuning: s.TuningOf(t),
		payers: map[nodes.ID]*payer{}, joint: map[string]*owner{}, windows: map[string]uint64{},
		read: newReading(l), finishing: map[nodes.ID]bool{}, lastKey: map[string]name{},
	}
}

// Roles returns the number of clients with which every region has each role.
func (w *workload) Roles() int { return 6 * len(w.layout.regions) }

// rank returns a client's index among the clients of its region. Clients are assigned to regions round-robin.
func (w *workload) rank(c *labs.Client) int {
	n, _ := strconv.Atoi(string(c.ID[1:])) // clients are c1, c2 and so on
	return (n - 1) / len(w.layout.regions)
}

// auditor reports whether a client reads logs.
func (w *workload) auditor(c *labs.Client) bool { return w.rank(c)%6 == 5 }

// Next generates the next request of a client.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	p := w.payer(c)
	if phase == history.Final && !w.begun {
		w.begun = true
		for _, q := range w.payers {
			w.finishing[q.id] = !q.audits
		}
	}
	switch {
	case w.auditor(c):
		body, to := w.read.next(c, phase, w.busy())
		if body == nil {
			return labs.Request{}, false
		}
		r := labs.Request{Body: body, To: to, Wait: 500 * time.Millisecond, Deadline: clientDeadline(w.tuning)}
		r.Rest = restAfter(w.read.calls[c.ID])
		r.Exempt = true // an auditor that is held up misses the entries that are compacted meanwhile
		return r, true
	case phase == history.Final:
		body, to := p.finish(w, c)
		if body == nil {
			w.finishing[c.ID] = false
			return labs.Request{}, false
		}
		r := w.request(body, to)
		r.Rest = restAfter(p.asked)
		if _, waits := p.owed.(mended); waits {
			r.Rest = scrubAgain
		}
		return r, true
	}
	body := p.next(w, c.Contender())
	to := w.gates(c)
	if anyNode(body) { // the receiving node answers these itself
		to = w.turned(to, c.Rand)
	}
	return w.request(body, to), true
}

// clientWait returns how long a client waits for one node: until the leader's early reply has had the time to arrive.
func clientWait(t s.Tuning) time.Duration {
	return max(t.EarlyReply, localPaymentTime) + 300*time.Millisecond
}

// clientDeadline returns when a client gives up. It leaves time to try two nodes.
func clientDeadline(t s.Tuning) time.Duration { return 2*clientWait(t) + 200*time.Millisecond }

// request returns a request with the clients' timeouts. A reconciliation takes four rounds to all shards, and another node
// would start over, so it is not retried.
func (w *workload) request(body any, to []nodes.ID) labs.Request {
	r := labs.Request{Body: body, To: to, Wait: clientWait(w.tuning), Deadline: clientDeadline(w.tuning)}
	if _, long := body.(s.Reconcile); long {
		r.Wait = r.Deadline
	}
	return r
}

// safeLag returns by how many entries the auditors may lag without losing entries to a compaction.
func (w *workload) safeLag() uint64 { return w.tuning.KeptSegments * s.SegmentSize / 2 }

// compactable reports whether the auditors have read enough of a shard for it to be compacted.
func (w *workload) compactable(shard string) bool {
	return w.read.size[shard]+w.safeLag() > w.read.longest[shard]
}

// leftToRetention reports whether the operators wait for a shard to compact by itself. Third-party nodes never do so.
func (w *workload) leftToRetention(shard string) bool {
	return !w.foreign && shard == w.layout.shards[len(w.layout.shards)-1].name
}

// busy reports whether a client other than an auditor still has final requests.
func (w *workload) busy() bool {
	for _, b := range w.finishing {
		if b {
			return true
		}
	}
	return false
}

// gates returns the nodes that a client tries, in order.
func (w *workload) gates(c *labs.Client) []nodes.ID { return w.layout.gateways(w.topology, c.Member) }

// anyNode reports whether the receiving node answers a request from its own replica.
func anyNode(body any) bool {
	switch body.(type) {
	case s.GetStatement, s.GetReceipt, s.GetProof, s.GetHead, s.GetConsistency, s.GetEntries:
		return true
	}
	return false
}

// turned returns the ledger nodes among ids, rotated to a random start.
func (w *workload) turned(ids []nodes.ID, r *rand.Rand) []nodes.ID {
	ids = slices.DeleteFunc(slices.Clone(ids), func(id nodes.ID) bool { return !slices.Contains(w.layout.ledger, id) })
	at := r.IntN(len(ids))
	return slices.Concat(ids[at:], ids[:at])
}

// Done records the outcome of a request.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	w.now = max(w.now, op.Return)
	if w.auditor(c) {
		w.read.done(op)
		return
	}
	if out, ok := op.Out.(s.WindowClosed); ok {
		w.windows[out.Region] = max(w.windows[out.Region], out.Window)
	}
	if out, ok := op.Out.(s.Balance); ok {
		w.read.longest[ledger.Shard(out.Account)] = max(w.read.longest[ledger.Shard(out.Account)], out.Size)
	}
	p := w.payer(c)
	p.done(w, op)
	if op.Phase == history.Final {
		w.read.follow(op, p.sizes)
	}
}
