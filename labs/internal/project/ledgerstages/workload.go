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
	pageSize   = 200             // entries in one final read
	farAhead   = 1_000_000       // an index that no journal reaches
)

// A workload sends each request to the client's own node, and uses that node's group as the home group.
type workload struct {
	stage
	keys     int
	groups   map[string]*groupView
	balances map[string]int // the last balance read, by account
	readers  map[nodes.ID]*reader
}

// A groupView holds the knowledge that the clients of one replica group share.
type groupView struct {
	name       string
	repeatable []any    // the writes that may be sent again
	latest     string   // the key of the last new payment, which may still be in progress
	paid       []string // the keys of acknowledged payments
	size       int      // the largest size of the journal that a read reported
	held       string   // the account of the last hold that was sent and not lifted
}

// A reader is the client that reads one node's journal in the final phase.
type reader struct {
	client  nodes.ID
	settled bool // its first read, after which it waits for settleTime, has succeeded
	next    int
	done    bool
}

func newWorkload(s stage) *workload {
	w := &workload{stage: s, groups: map[string]*groupView{}, balances: map[string]int{}, readers: map[nodes.ID]*reader{}}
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
	if phase != history.Final {
		request.Body = w.pick(c.Contender().Rand, w.groups[w.cluster.GroupOf(node).Name])
		return request, true
	}
	if w.readers[node] == nil {
		w.readers[node] = &reader{client: c.ID}
	}
	r := w.readers[node]
	request.Body = GetEntries{First: r.next, Count: pageSize}
	if !r.settled {
		request.Body, request.Rest = GetBalance{Account: w.cluster.GroupOf(node).Name + "/" + bank}, settleTime
	}
	return request, r.client == c.ID && !r.done
}

func (w *workload) Done(c *labs.Client, op *history.Op) {
	if op.Outcome != history.OK {
		return
	}
	node := project.Home(c)
	g := w.groups[w.cluster.GroupOf(node).Name]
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
		return GetBalance{Account: g.name + "/" + []string{bank, "unused", "unused"}[r.IntN(3)]}
	case n < 23:
		return GetEntries{First: farAhead, Count: 1}
	case n < 28:
		return GetEntries{First: max(0, g.size+2-r.IntN(12)), Count: 1 + r.IntN(8)}
	case n < 31:
		pay := Pay{Key: w.newKey(), Legs: w.legs(r, g.name)}
		g.repeatable = append(g.repeatable, pay) // the rejection must leave the key free
		return unbalanced(pay)
	case n < 48 && len(g.repeatable) > 0:
		return repeat(r, g.repeatable)
	}
	pay := Pay{Key: w.newKey(), Legs: w.legs(r, g.name)}
	g.latest = pay.Key
	// Half of the payments are never sent again, so nodes cannot rely on a retry to finish a payment.
	if r.IntN(2) == 0 {
		g.repeatable = append(g.repeatable, pay)
	}
	return pay
}

func (w *workload) newKey() string {
	w.keys++
	return fmt.Sprint("k", w.keys)
}

// accounts returns the customer accounts of a group in random order.
func accounts(r *rand.Rand, group string) []string {
	all := []string{group + "/anna", group + "/ben", group + "/chen", group + "/dara"}
	r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// legs returns the legs of a valid payment. The first leg is in the home group.
func (w *workload) legs(r *rand.Rand, home string) []Leg {
	here := accounts(r, home)
	there := here[2:]
	if w.crossRegion() && r.IntN(100) < 40 {
		others := slices.DeleteFunc(slices.Clone(w.cluster), func(g project.Group) bool { return g.Name == home })
		there = accounts(r, others[r.IntN(len(others))].Name)
	}
	out, back := w.amount(r, here[0]), w.amount(r, there[0])
	switch n := r.IntN(100); {
	case n < 25:
		deposit := 1 + r.IntN(100)
		return []Leg{{home + "/" + bank, -deposit}, {there[0], deposit}}
	case n < 35:
		return []Leg{{here[0], -out}, {home + "/" + bank, out}}
	case n < 55:
		return []Leg{{here[0], -out}, {there[0], out}}
	case n < 70:
		return []Leg{{here[0], back}, {there[0], -back}}
	case n < 85:
		return []Leg{{here[0], -out}, {there[0], -back}, {here[1], out + back}}
	}
	return []Leg{{here[0], -out}, {there[1], out}, {there[0], -back}, {here[1], back}}
}

// amount returns an amount to debit. The amount is often the last balance read, or that balance plus 1, to test the
// overdraft check.
func (w *workload) amount(r *rand.Rand, account string) int {
	if r.IntN(4) == 0 {
		return max(1, w.balances[account]+r.IntN(2))
	}
	return 1 + r.IntN(40)
}

// repeat returns an earlier write to send again, often the latest, which may still be in progress. It sometimes alters
// a payment, so that it conflicts with the original or is unbalanced.
func repeat(r *rand.Rand, earlier []any) any {
	write := earlier[len(earlier)-1]
	if r.IntN(2) == 0 {
		write = earlier[r.IntN(len(earlier))]
	}
	pay, ok := write.(Pay)
	if !ok || r.IntN(3) > 0 {
		return write
	}
	pay.Legs = slices.Clone(pay.Legs)
	first, last := pay.Legs[0], pay.Legs[len(pay.Legs)-1]
	switch n := r.IntN(8); {
	case n < 1:
		return unbalanced(pay)
	case n < 3:
		pay.Legs[1].Account = groupOf(pay.Legs[1].Account) + "/eve"
	case n < 5 && groupOf(first.Account) == groupOf(last.Account): // the home group must stay the same
		slices.Reverse(pay.Legs)
	default:
		for i := range pay.Legs {
			pay.Legs[i].Amount *= 2
		}
	}
	return pay
}

// unbalanced returns a copy of a valid payment whose legs do not sum to zero.
func unbalanced(pay Pay) Pay {
	pay.Legs = slices.Clone(pay.Legs)
	pay.Legs[1].Amount *= 2
	return pay
}

func (w *workload) proof(r *rand.Rand, g *groupView) any {
	switch n := r.IntN(100); {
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

// hold alternates between setting a hold on a random account and lifting it. It sometimes sets the same hold twice. It
// also lifts holds on random accounts, because an earlier request may have been lost.
func (w *workload) hold(r *rand.Rand, g *groupView) any {
	request := SetHold{Key: w.newKey(), Account: accounts(r, g.name)[0]}
	switch {
	case g.held != "" && r.IntN(5) == 0:
		request.Account, request.Held = g.held, true
	case g.held != "":
		request.Account, g.held = g.held, ""
	case r.IntN(4) > 0:
		request.Held, g.held = true, request.Account
	}
	g.repeatable = append(g.repeatable, request)
	return request
}
