package settlement

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs"
	"faultlab/nodes"
	s "faultlab/nodes/settlement"
)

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

// An owner is a client name under which payments are made.
type owner struct {
	name   string // "EU1/c3"
	recent []any  // its latest Pay and Reverse requests
	posted []string
	again  []any // requests that another client is to send concurrently
}

func (o *owner) remember(body any) {
	if o.recent = append(o.recent, body); len(o.recent) > recent {
		o.recent = o.recent[1:]
	}
}

// A payer is a client that pays.
type payer struct {
	id     nodes.ID
	home   string // shard
	audits bool
	own    *owner
	quote  *s.Quote   // an unused quote
	spent  *s.Quote   // the last quote that it used
	rich   *s.Balance // a recent positive balance of an account in its home shard
	sizes  map[string]uint64
	heads  map[string]s.Head // by shard, the newest seen
	late   []lateRetry
	last   []any // its remaining requests in the final phase
	asked  int
	silent bool // its last request to a leader got no reply
	owed   any  // its current final request, until that completes

	receipts  []s.GetProof // the entries for which it holds a receipt, oldest first
	rules     s.Rules      // the last rules that it sent as an operator
	published uint64       // the last version of them that was acknowledged
}

func (w *workload) payer(c *labs.Client) *payer {
	p := w.payers[c.ID]
	if p == nil {
		shards := w.layout.of(c.Region)
		home := shards[w.rank(c)%len(shards)].name
		p = &payer{id: c.ID, home: home, audits: w.auditor(c), own: &owner{name: home + "/" + string(c.ID)}, sizes: map[string]uint64{}, heads: map[string]s.Head{}}
		w.payers[c.ID] = p
	}
	return p
}

// shared returns the owner that the clients of a shard have in common.
func (w *workload) shared(shard string) *owner {
	o := w.joint[shard]
	if o == nil {
		o = &owner{name: shard + "/joint"}
		w.joint[shard] = o
	}
	return o
}

// currencies maps each region to its currency.
var currencies = map[string]string{"EU": "EUR", "US": "USD", "AP": "JPY"}

func (w *workload) currency(shard string) string { return currencies[w.layout.shard(shard).region] }

// holders lists the account holders of every shard. All money comes from @issue.
var holders = []string{"hot", "anna", "bert", "cora", "dora", "emil", "poor"}

// next generates a payer's next request before the final phase.
func (p *payer) next(w *workload, c *labs.Client) any {
	if body, due := p.dueRetry(w.now); due {
		return body
	}
	r := c.Rand
	o := p.own
	if r.IntN(100) < 30 {
		o = w.shared(p.home)
	}
	if len(o.again) > 0 {
		body := o.again[0]
		o.again = o.again[1:]
		return body
	}
	if p.silent && r.IntN(2) == 0 { // after a timeout, try a read that needs no leader
		return p.look(w, r)
	}
	operator := w.rank(c)%6 == 4
	if w.rank(c) == 4 { // two publishers in a region would give different rules the same version
		if body := p.changeRules(w, c.Region, r); body != nil {
			return body
		}
	}
	if body := w.confirmExport(p, r); body != nil {
		return body
	}
	switch n := r.IntN(1000); {
	case n < 60 && len(o.recent) > 0: // a retry
		return o.recent[r.IntN(len(o.recent))]
	case n < 85 && len(o.recent) > 0:
		return other(o.recent[r.IntN(len(o.recent))], r)
	case n < 130 && len(o.posted) > 0:
		return p.reverse(w, o, r)
	case n < 170 && len(o.recent) > 0:
		client, key := named(o.recent[r.IntN(len(o.recent))])
		return s.Status{Client: client, Key: key}
	case n < 280:
		return s.GetBalance{Account: w.account(r)}
	case n < 340:
		return p.statement(w, r)
	case n < 352 && len(p.receipts) > 0: // renew a receipt of the older half
		return p.receipts[r.IntN((len(p.receipts)+1)/2)]
	case n < 400 && len(o.recent) > 0:
		client, key := named(o.recent[r.IntN(len(o.recent))])
		return s.GetReceipt{Client: client, Key: key, Accepted: r.IntN(4) == 0}
	case n < 430:
		shard := w.shard(r)
		if size := p.sizes[shard]; size > 0 && r.IntN(3) == 0 {
			return s.GetHead{Shard: shard, Size: 1 + r.Uint64N(size)}
		}
		return s.GetHead{Shard: shard}
	case n < 500 && p.quote == nil:
		from, to := w.pair(r)
		return s.GetQuote{Client: p.own.name, From: from, To: to}
	case n < 540 && operator && c.Region != w.layout.regions[len(w.layout.regions)-1]: // but not in the last region
		return s.CloseWindow{Region: c.Region, Window: w.windows[c.Region] + 1}
	case n < 555 && operator:
		return p.plant(w, r)
	case n < 575 && operator:
		return s.Reconcile{}
	case n < 583 && operator:
		if shard := w.shard(r); w.compactable(shard) && !w.leftToRetention(shard) {
			return s.Compact{Shard: shard}
		}
	case n < 603:
		return invalidRequest(r, p.own.name)
	}
	return p.pay(w, o, r)
}

func (w *workload) shard(r *rand.Rand) string {
	return w.layout.shards[r.IntN(len(w.layout.shards))].name
}

// account picks a random account to read.
func (w *workload) account(r *rand.Rand) string {
	shard := w.shard(r)
	holder, currency := holders[r.IntN(len(holders))], w.currency(shard)
	if r.IntN(3) == 0 {
		holder = "hot"
	}
	if r.IntN(4) == 0 {
		_, currency = w.pair(r)
	}
	if r.IntN(10) == 0 {
		holder = []string{"@fx", "@round", "@issue", "@suspense", "@due." + w.shard(r), "@net", "@settle"}[r.IntN(7)]
		if holder == "@round" {
			currency += "~"
		}
	}
	return shard + "/" + holder + "/" + currency
}

// pair picks two different currencies.
func (w *workload) pair(r *rand.Rand) (from, to string) {
	at := r.Perm(len(w.layout.regions))
	return currencies[w.layout.regions[at[0]]], currencies[w.layout.regions[at[1]]]
}

// pay generates a payment. Many stay within one shard, and each side is the holder "hot" in about a quarter of them.
func (p *payer) pay(w *workload, o *owner, r *rand.Rand) any {
	shard := p.home
	if r.IntN(12) == 0 { // from an account in any shard
		shard = w.shard(r)
	}
	holder := func() string {
		switch n := r.IntN(100); {
		case n < 22:
			return "hot"
		case n < 24:
			return fmt.Sprint("sanctioned", r.IntN(3))
		case n < 25:
			return "reviewed"
		}
		return holders[r.IntN(len(holders))]
	}
	currency := w.currency(shard)
	if r.IntN(5) == 0 {
		_, currency = w.pair(r)
	}
	body := s.Pay{From: shard + "/" + holder() + "/" + currency, Amount: 1 + r.Int64N(400), Memo: memo(r)}
	to, what := shard, currency
	switch n := r.IntN(100); {
	case n < 22: // issue money
		body.From, body.Amount = shard+"/@issue/"+currency, 200+r.Int64N(4000)
		if r.IntN(12) == 0 {
			body.To, body.Amount = shard+"/vault/"+currency, s.MaxAmount
		}
	case n < 24:
		body.From, body.To, body.Amount = shard+"/vault/"+currency, shard+"/vault2/"+currency, s.MaxAmount
	case n < 50:
	case n < 66:
		to = w.shard(r)
	case n < 78:
		_, what = w.pair(r)
	default:
		to = w.shard(r)
		what = w.currency(to)
	}
	if body.To == "" {
		name := holder()
		if r.IntN(12) == 0 { // a new account
			name = fmt.Sprint("new", w.keys)
		}
		body.To = to + "/" + name + "/" + what
	}
	switch n := r.IntN(200); {
	case n < 8:
		body.Amount *= 100
	case n == 8:
		body.Amount = 0
	case n == 9:
		body.Amount = -body.Amount
	case n == 10:
		body.Amount = s.MaxAmount + 1
	case n == 11:
		body.From, body.Amount = p.home+"/@issue/"+currency, s.MaxAmount
	case n < 16: // an amount that may convert to zero
		body.Amount = 1
	}
	switch r.IntN(40) {
	case 0:
		body.Within = 1 + r.Int64N(40)
	case 1, 2:
		body.Within = 200 + r.Int64N(2000)
	}
	if b := p.rich; b != nil {
		if p.rich = nil; r.IntN(3) == 0 { // exactly the available balance
			body.From, body.Amount = b.Account, b.Posted-b.Pending
		}
	}
	if q := p.quote; q != nil && r.IntN(2) == 0 { // use the quote
		o = p.own
		body.From, body.To = swapCurrency(body.From, q.From), swapCurrency(body.To, q.To)
		body.Quote, p.quote, p.spent = q, nil, q
		switch r.IntN(16) {
		case 0: // forge a better rate
			forged := *q
			forged.Rate += forged.Rate / 10
			body.Quote = &forged
		case 1: // use it under another client's name
			o = w.shared(p.home)
		case 2: // use it for another currency
			body.From = swapCurrency(body.From, third(q))
		case 3:
			body.To = swapCurrency(body.To, third(q))
		}
	} else if q := p.spent; q != nil && r.IntN(25) == 0 { // reuse a quote, which may also have expired
		o = p.own
		body.From, body.To = swapCurrency(body.From, q.From), swapCurrency(body.To, q.To)
		body.Quote = q
	}
	body.Client, body.Key = o.name, w.newKey(o.name)
	o.remember(body)
	if r.IntN(25) == 0 {
		o.again = append(o.again, body)
	}
	return body
}

// sharedKeyOneIn is the inverse of the share of payments that try to use the key of another client.
const sharedKeyOneIn = 8

// newKey returns an idempotency key that the client has not used. Sometimes another client of the same home shard has
// just used that key, and the ledger must keep the two payments apart.
func (w *workload) newKey(client string) string {
	w.keys++
	home := ledger.Shard(client)
	if last, ok := w.lastKey[home]; ok && last.client != client && w.keys%sharedKeyOneIn == 0 {
		delete(w.lastKey, home)
		return last.key
	}
	key := fmt.Sprint("k", w.keys)
	w.lastKey[home] = name{client, key}
	return key
}

// third returns the currency that a quote does not involve.
func third(q *s.Quote) string {
	for _, region := range []string{"EU", "US", "AP"} {
		if c := currencies[region]; c != q.From && c != q.To {
			return c
		}
	}
	return ""
}

func swapCurrency(account, currency string) string {
	return account[:strings.LastIndexByte(account, '/')+1] + currency
}

// named returns the client and key of a Pay, Reverse or Status.
func named(body any) (client, key string) {
	switch b := body.(type) {
	case s.Pay:
		return b.Client, b.Key
	case s.Reverse:
		return b.Client, b.Key
	case s.Status:
		return b.Client, b.Key
	}
	return "", ""
}

// other returns a request with the same key and a different body.
func other(body any, r *rand.Rand) any {
	switch b := body.(type) {
	case s.Pay:
		switch r.IntN(3) {
		case 0:
			b.Amount++
		case 1:
			b.Memo += "!"
		default:
			b.To = swapHolder(b.To, "emil2")
		}
		return b
	case s.Reverse:
		b.Payment += "0"
		return b
	}
	return body
}

func swapHolder(account, holder string) string {
	shard, currency := ledger.Shard(account), ledger.Currency(account)
	return shard + "/" + holder + "/" + currency
}

// reverse generates the reversal of one of an owner's payments. Often a second reversal follows under another key.
func (p *payer) reverse(w *workload, o *owner, r *rand.Rand) any {
	at := r.IntN(len(o.posted))
	id := o.posted[at]
	w.keys += 2
	first := s.Reverse{Client: o.name, Key: fmt.Sprint("k", w.keys-1), Payment: id}
	if r.IntN(15) == 0 { // another client's payment
		first.Client = p.home + "/stranger"
		return first
	}
	if r.IntN(2) == 0 {
		o.again = append(o.again, s.Reverse{Client: o.name, Key: fmt.Sprint("k", w.keys), Payment: id})
	}
	if r.IntN(3) > 0 {
		o.posted = slices.Delete(slices.Clone(o.posted), at, at+1)
	}
	o.remember(first)
	return first
}

// look generates a read that any replica can answer.
func (p *payer) look(w *workload, r *rand.Rand) any {
	if r.IntN(2) == 0 {
		return s.GetHead{Shard: w.shard(r)}
	}
	return s.GetStatement{Account: w.account(r)}
}

// statement generates a request for a statement from a recent size, up to a later size or the newest.
func (p *payer) statement(w *workload, r *rand.Rand) any {
	q := s.GetStatement{Account: w.account(r)}
	size := p.sizes[ledger.Shard(q.Account)]
	if size > 0 && r.IntN(2) == 0 {
		q.AsOf = size - r.Uint64N(min(size, 200))
	}
	if now := max(q.AsOf, size); now > 0 {
		q.From = now - r.Uint64N(min(now, 300))
	}
	return q
}

func (p *payer) plant(w *workload, r *rand.Rand) any {
	shard := p.home
	with := w.shard(r)
	if with == shard {
		return s.Reconcile{}
	}
	w.items++
	return s.Plant{Shard: shard, With: with, Currency: w.currency(shard), Item: fmt.Sprint("slip", w.items), Amount: 1 + r.Int64N(50)}
}

// farWindow is a window number that no run reaches.
const farWindow = 1 << 20

// invalidRequest returns a request that must be rejected: it has an unknown name, an empty field or an invalid range.
func invalidRequest(r *rand.Rand, client string) any {
	name := []string{"", "XX", "XX1", "@due", "eu1"}[r.IntN(5)]
	account, home := name+"/anna/EUR", ledger.Shard(client)
	pay := func(change func(*s.Pay)) s.Pay {
		b := s.Pay{Client: client, Key: fmt.Sprint("odd ", r.IntN(1000)), From: home + "/@issue/EUR", To: home + "/anna/EUR", Amount: 1}
		change(&b)
		return b
	}
	all := []any{
		pay(func(b *s.Pay) { b.Within = -1 }), pay(func(b *s.Pay) { b.Within = s.MaxExpiry.Milliseconds() + 1 }), pay(func(b *s.Pay) { b.To = b.From }),
		pay(func(b *s.Pay) { b.To = home + "/anna" }), pay(func(b *s.Pay) { b.To = home + "//EUR" }), pay(func(b *s.Pay) { b.To += "O" }), pay(func(b *s.Pay) { b.To = home + "/an/na/EUR" }),
		pay(func(b *s.Pay) { b.To = home + "/@net/EUR" }), pay(func(b *s.Pay) { b.From = home + "/@issue/JPY" }), // under 1 cent
		s.Reverse{Client: client, Payment: home + "-1"}, s.GetConsistency{Shard: home, Old: 3, New: 2},
		s.Plant{Shard: home, With: home, Currency: "EUR", Item: "slip", Amount: 1}, s.Plant{Shard: "EU1", With: "EU2", Currency: "EUR", Item: "slip"},
		s.CloseWindow{Region: "EU", Window: farWindow}, s.GetStatement{Account: home + "/hot/EUR", From: 9, AsOf: 5},
		s.CloseWindow{Region: name}, s.Compact{Shard: name}, s.TakeSnapshot{Shard: name}, s.Plant{Shard: name, With: "EU1", Currency: "EUR", Item: "slip", Amount: 1},
		s.Plant{Shard: "EU1", With: name, Currency: "EUR", Item: "slip", Amount: 1}, s.Plant{Shard: "EU1", With: "EU2", Currency: "EUR", Amount: 1},
		s.Pay{Client: name + "/x", Key: "k", From: "EU1/anna/EUR", To: "EU1/bert/EUR", Amount: 1}, s.Pay{Client: client, Key: "nowhere " + name, From: account, To: "EU1/bert/EUR", Amount: 1},
		s.Pay{Client: client, Key: "own " + name, From: "EU1/@fx/EUR", To: "EU1/bert/EUR", Amount: 1}, s.Pay{Client: client, From: "EU1/anna/EUR", To: "EU1/bert/EUR", Amount: 1},
		s.Reverse{Client: client, Key: "nothing " + name, Payment: name}, s.Reverse{Client: name, Key: "k", Payment: "EU1-1"}, s.Status{Client: name, Key: "k"},
		s.GetBalance{Account: account}, s.GetQuote{Client: name, From: "EUR", To: "USD"}, s.GetQuote{Client: client, From: "EUR", To: "XXX"}, s.GetQuote{Client: client, From: "XXX", To: "EUR"}, s.GetStatement{Account: account}, s.GetReceipt{Client: name, Key: "k"},
		s.GetHead{Shard: name}, s.GetEntries{Shard: name, Count: 1}, s.GetConsistency{Shard: name, Old: 1, New: 1}, s.GetConsistency{Shard: "EU1", New: 1},
	}
	return all[r.IntN(len(all))]
}

// memo generates a memo. Most are short or empty, and some are long or have unusual characters.
func memo(r *rand.Rand) string {
	switch n := r.IntN(60); {
	case n < 6:
		return []string{"žluťoučký kůň", "請求書 №7", "\u0000\u0001\n\t\"\\", "a\u2028b", "💶→💴", " "}[n]
	case n < 8:
		return strings.Repeat("é", 300)
	case n < 40:
		return ""
	}
	return fmt.Sprint("invoice ", r.IntN(1000))
}

// done records the outcome of a payer's request.
func (p *payer) done(w *workload, op *history.Op) {
	_, passing := op.Out.(s.NotYet)
	if u, ok := p.owed.(until); ok {
		passing = u.refused != (op.Outcome == history.Failed)
	}
	if _, waits := p.owed.(mended); waits {
		out, _ := op.Out.(s.Scrubbed)
		passing = out.Missing > 0
	}
	if op.Outcome != history.Unknown && !passing {
		p.owed = nil
	}
	if !anyNode(op.In) {
		p.silent = op.Outcome == history.Unknown
	}
	switch out := op.Out.(type) {
	case s.Quote:
		if p.quote == nil {
			p.quote = &out
		}
	case s.Paid:
		if out.State != s.Accepted {
			p.planLateRetry(w, op)
		}
		client, _ := named(op.In)
		if r, ok := op.In.(s.Reverse); ok && (out.State == s.Voided || out.State == s.Expired) { // it may be reversed again
			for _, o := range []*owner{p.own, w.joint[p.home]} {
				if o != nil && o.name == client && !slices.Contains(o.posted, r.Payment) {
					o.posted = append(o.posted, r.Payment)
				}
			}
		}
		for _, o := range []*owner{p.own, w.joint[p.home]} {
			if _, back := op.In.(s.Reverse); !back && out.State == s.Posted && o != nil && o.name == client && !slices.Contains(o.posted, out.Payment) {
				if o.posted = append(o.posted, out.Payment); len(o.posted) > recent {
					o.posted = o.posted[1:]
				}
			}
		}
	case s.Balance:
		shard := ledger.Shard(out.Account)
		p.sizes[shard] = max(p.sizes[shard], out.Size)
		if shard == p.home && !ledger.Own(out.Account) && out.Posted > out.Pending {
			p.rich = &out
		}
	case s.Statement:
		p.saw(out.Head)
	case s.Receipt:
		p.saw(out.Head)
		if !w.foreign {
			p.receipts = append(p.receipts, s.GetProof{Shard: out.Entry.Shard, Index: out.Entry.Index})
		}
	case s.Proof:
		p.saw(out.Head)
	case s.Rules:
		p.published = max(p.published, out.Version)
	case s.Head:
		p.saw(out)
	}
}

func (p *payer) saw(h s.Head) {
	p.sizes[h.Shard] = max(p.sizes[h.Shard], h.Size)
	if h.Size > p.heads[h.Shard].Size {
		p.heads[h.Shard] = h
	}
}
