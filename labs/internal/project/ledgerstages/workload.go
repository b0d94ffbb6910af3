package ledgerstages

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project"
	"faultlab/nodes"
)

const (
	settleTime = 3 * time.Second // between the last payment and the final reads
	pageSize   = 200             // the most entries in one read
	farAhead   = 1_000_000       // an index that no journal reaches

	// maxUnanswered limits the payments that wait to be resent. A correct node may finish them seconds after a heal, so
	// many retries could lower its served share.
	maxUnanswered = 4
)

// A workload sends each request to the client's own node, and uses that node's group as the home group.
type workload struct {
	stage
	keys     int
	groups   map[string]*groupView
	balances map[string]int // the last balance read, by account
	readers  map[nodes.ID]*reader
	awaited  map[string]Pay // the repeatable payments between regions that have no outcome yet, by key
	repeater project.Repeater
}

// A groupView holds the knowledge that the clients of one replica group share.
type groupView struct {
	name       string
	repeatable []any    // the writes that may be sent again
	unanswered []any    // repeatable payments between regions whose first outcome was a timeout or a failure
	latest     string   // the key of the last new payment, which may still be in progress
	unbalanced string   // the key of the last new payment that was unbalanced
	paid       []string // the keys of acknowledged payments
	size       int      // the largest size of the journal that a read reported
	held       []string // the accounts of the holds that were sent and not lifted
}

// A reader is the client that reads one node's journal in the final phase.
type reader struct {
	client  nodes.ID
	settled bool // its first read, after which it waits for settleTime, has succeeded
	next    int
	done    bool
}

func newWorkload(s stage) *workload {
	w := &workload{stage: s, groups: map[string]*groupView{}, balances: map[string]int{}, readers: map[nodes.ID]*reader{}, awaited: map[string]Pay{}}
	if s.cluster.Replicated() {
		w.repeater.Attempts = 4
	}
	for _, g := range s.cluster {
		w.groups[g.Name] = &groupView{name: g.Name}
	}
	return w
}

// Roles returns the number of clients with which every node has a reader of its journal.
func (w *workload) Roles() (n int) {
	for _, g := range w.cluster {
		n += len(g.Members)
	}
	return n
}

func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	node := project.Home(c)
	request := labs.Request{To: []nodes.ID{node}}
	if body := w.repeater.Next(c, phase); body != nil {
		request.Body = body
		return request, true
	}
	if phase != history.Final {
		request.Body = w.pick(c.Contender().Rand, w.groups[w.cluster.GroupOf(node).Name])
		return request, true
	}
	if w.readers[node] == nil {
		w.readers[node] = &reader{client: c.ID}
	}
	r := w.readers[node]
	request.Body = GetEntries{First: r.next, Count: pageSize}
	if c.Rand.IntN(3) == 0 {
		request.Body = GetEntries{First: r.next, Count: 9 + c.Rand.IntN(pageSize-9)}
	}
	if !r.settled {
		request.Body, request.Rest = GetBalance{Account: w.cluster.GroupOf(node).Name + "/" + bank}, settleTime
	}
	return request, r.client == c.ID && !r.done
}

func (w *workload) Done(c *labs.Client, op *history.Op) {
	node := project.Home(c)
	g := w.groups[w.cluster.GroupOf(node).Name]
	_, rare := op.In.(GetEntries)
	w.repeater.Done(c, op, rare, op.Outcome == history.OK || rejected(op.In, op.Out))
	if pay, ok := op.In.(Pay); ok {
		if first, ok := w.awaited[pay.Key]; ok && op.Outcome != history.OK && len(g.unanswered) < maxUnanswered {
			g.unanswered = append(g.unanswered, first)
		}
		delete(w.awaited, pay.Key)
	}
	if op.Outcome != history.OK {
		return
	}
	size, _ := sizeIn(op.Out)
	g.size = max(g.size, size)
	switch out := op.Out.(type) {
	case Paid:
		g.paid = append(g.paid, op.In.(Pay).Key)
	case Balance:
		w.balances[op.In.(GetBalance).Account] = min(max(out.Posted, 0), 1_000_000)
		if op.Phase == history.Final {
			w.readers[node].settled = true
		}
	case Entries:
		if r := w.readers[node]; op.Phase == history.Final {
			r.next += len(out.Entries)
			r.done = r.next >= out.Size
		}
	}
}

// pick returns a random request for a node of the group.
func (w *workload) pick(r *rand.Rand, g *groupView) any {
	if w.holds && r.IntN(100) < 8 {
		return w.hold(r, g)
	}
	if w.proofs && r.IntN(100) < 30/len(w.cluster) {
		return w.proof(r, g)
	}
	switch n := r.IntN(100); {
	case n < 18:
		return GetBalance{Account: accounts(r, g.name)[0]}
	case n < 21:
		return GetBalance{Account: g.name + "/" + []string{bank, bank, "unused", "unused", "unused", rich}[r.IntN(6)]}
	case n < 23:
		return GetEntries{First: farAhead, Count: 1}
	case n < 28:
		return page(r, g.size)
	case n < 31:
		pay := Pay{Key: w.newKey(), Legs: w.legs(r, g.name)}
		g.repeatable = append(g.repeatable, pay) // the rejection must leave the key free
		g.unbalanced = pay.Key
		return unbalanced(r, pay)
	case n < 40 && len(g.unanswered) > 0:
		// The oldest comes first, because the start of a fault may have interrupted it between two steps.
		pay := g.unanswered[0]
		g.unanswered = g.unanswered[1:]
		return pay
	case n < 48 && len(g.repeatable) > 0:
		return repeat(r, g.repeatable)
	}
	pay := Pay{Key: w.newKey(), Legs: w.legs(r, g.name)}
	g.latest = pay.Key
	// Half of the payments are never sent again, so nodes cannot rely on a retry to finish a payment.
	if r.IntN(2) == 0 {
		g.repeatable = append(g.repeatable, pay)
		if len(groupsOf(pay.Legs)) > 1 {
			w.awaited[pay.Key] = pay
		}
	}
	return pay
}

// page returns a read of a journal of about the given size. The reply is short, because long replies cost CPU time.
func page(r *rand.Rand, size int) GetEntries {
	request := GetEntries{First: max(0, size+2-r.IntN(12)), Count: 1 + r.IntN(8)}
	switch r.IntN(8) {
	case 0:
		request.Count = 1 + r.IntN(pageSize)
	case 1:
		request.First = r.IntN(size + 1)
	}
	return request
}

func (w *workload) newKey() string {
	w.keys++
	return fmt.Sprint("k", w.keys)
}

func (w *workload) proof(r *rand.Rand, g *groupView) any {
	switch n := r.IntN(100); {
	case n < 3 && g.unbalanced != "":
		return GetReceipt{Key: g.unbalanced}
	case n < 7:
		return GetReceipt{Key: w.newKey()}
	case n < 17 && g.latest != "":
		return GetReceipt{Key: g.latest}
	case n < 32 && len(g.paid) > 0:
		return GetReceipt{Key: g.paid[len(g.paid)-1]}
	case n < 46 && len(g.paid) > 0:
		return GetReceipt{Key: g.paid[r.IntN(len(g.paid))]}
	case n < 80 && g.size > 0:
		size := min(g.size, 1+r.IntN(2*g.size)) // often the latest, which a lagging node lacks
		powerOfTwo := min(size, 1<<r.IntN(7))
		return GetConsistency{Old: []int{size, powerOfTwo, 1 + r.IntN(size), 1 + r.IntN(size)}[r.IntN(4)], New: size}
	}
	return GetHead{}
}

// hold alternates between setting a hold on a random account and lifting it. It sometimes sets the same hold twice, or
// a second hold. It also lifts holds on random accounts, because an earlier request may have been lost.
func (w *workload) hold(r *rand.Rand, g *groupView) any {
	request := SetHold{Key: w.newKey(), Account: accounts(r, g.name)[0]}
	switch n := r.IntN(100); {
	case len(g.held) == 0:
		request.Held = n < 75
	case n < 20:
		request.Account, request.Held = g.held[0], true
	case n < 32 && len(g.held) == 1:
		request.Held = n < 27
	default:
		request.Account = g.held[r.IntN(len(g.held))]
	}
	g.held = slices.DeleteFunc(g.held, func(account string) bool { return account == request.Account })
	if request.Held {
		g.held = append(g.held, request.Account)
	}
	g.repeatable = append(g.repeatable, request)
	return request
}
