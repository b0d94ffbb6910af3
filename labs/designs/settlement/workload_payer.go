package settlement

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// This file holds the state of a paying client. It picks the client's next request, and records the outcome.

// An owner is a client name under which payments are made.
type owner struct {
	name   string // "EU1/c3"
	recent []any  // its latest Pay and Reverse requests
	posted []string
	again  []any // requests that another client is to send concurrently

	freeKeys [freeKeys]string // see workload_free.go
	payments []string         // those in its latest replies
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
	case 500 <= n && n < 500+freePerMille && !w.foreign:
		return p.free(w, o, r)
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

// done records the outcome of a payer's request.
func (p *payer) done(w *workload, op *history.Op) {
	_, passing := op.Out.(s.NotYet)
	if u, ok := p.owed.(until); ok {
		passing = u.refused != (op.Outcome == history.Failed)
	}
	if _, waits := p.owed.(mended); waits {
		out, _ := op.Out.(s.Scrubbed)
		passing = passing || out.Missing > 0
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
		p.notePayment(w, client, out.Payment)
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
