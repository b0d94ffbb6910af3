package settlement

import (
	"fmt"
	"slices"

	"faultlab/labs"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// finish generates the requests of the final phase, and repeats each until it is answered. Every payer requests the status and
// receipt of its recent payments, and a new proof for its first receipt. By rank in the region, clients
// then do the following:
//
//   - The first reads the region's balances.
//   - The second reads each local replica's heads of all shards, and has it scrub its disk.
//   - The third reads statements, including those of the ledger's own accounts.
//   - The fourth makes payments during the operator's work or, in one region, requests quotes while the rate source is down.
//   - The operator closes a window, requests a snapshot and a compaction, and transfers a shard's leadership and back. One
//     operator also plants a break and reconciles, each twice.
func (p *payer) finish(w *workload, c *labs.Client) (any, []nodes.ID) {
	if p.asked++; p.asked > finalMax {
		return nil, nil
	}
	if p.asked == 1 {
		p.list(w, c)
		p.last = slices.DeleteFunc(p.last, func(step any) bool { return omitted(c, step) || w.needsLostNode(step) })
	}
	if p.owed == nil {
		if len(p.last) == 0 {
			return nil, nil
		}
		p.owed, p.last = p.last[0], p.last[1:]
	}
	switch owed := p.owed.(type) {
	case at:
		return owed.body, []nodes.ID{owed.node}
	case mended:
		return s.Scrub{}, []nodes.ID{nodes.ID(owed)}
	case until:
		return owed.asked[p.asked%len(owed.asked)], w.gates(c)
	}
	if anyNode(p.owed) {
		return p.owed, w.turned(w.layout.ledger, c.Rand)
	}
	return p.owed, append(w.gates(c), w.layout.ledger...) // no node is cut off in the final phase
}

// meanwhile returns the payments and window closes that a client sends to its region's first shard while the leadership of that
// shard is transferred.
func (w *workload) meanwhile(c *labs.Client) (all []any) {
	first := w.layout.of(c.Region)[0].name
	for i := range 18 {
		all = append(all, s.Pay{
			Client: first + "/" + string(c.ID), Key: fmt.Sprint("meanwhile ", i), From: first + "/@issue/" + w.currency(first), To: first + "/hot/" + w.currency(first), Amount: 1 + int64(i),
		})
		if i%4 == 3 {
			all = append(all, s.CloseWindow{Region: c.Region})
		}
	}
	return all
}

// An at is a request for one specific node.
type at struct {
	node nodes.ID
	body any
}

// An until is a list of requests that are repeated in turn: until one is rejected if refused is set, and otherwise until one is
// not.
type until struct {
	refused bool
	asked   []any
}

// quotes returns requests for two quotes that share one currency.
func quotes(client string) []any {
	return []any{s.GetQuote{Client: client, From: "EUR", To: "USD"}, s.GetQuote{Client: client, From: "USD", To: "JPY"}}
}

func (p *payer) list(w *workload, c *labs.Client) {
	own := p.own.recent
	if w.rank(c) < 2 {
		own = append(slices.Clone(own), w.shared(p.home).recent...)
	}
	for _, body := range own {
		client, key := named(body)
		p.last = append(p.last, s.Status{Client: client, Key: key}, s.GetReceipt{Client: client, Key: key})
	}
	if len(p.receipts) > 0 {
		p.last = append(p.last, p.receipts[0])
	}
	switch w.rank(c) { // further clients would undo each other's changes of leaders and services
	case 0:
		for _, shard := range w.layout.of(c.Region) {
			for _, holder := range append(holders, "@issue", "@fx", "@suspense", "vault", "vault2") {
				for _, region := range w.layout.regions {
					p.last = append(p.last, s.GetBalance{Account: shard.name + "/" + holder + "/" + currencies[region]})
				}
			}
		}
	case 1:
		for _, id := range w.layout.ledger {
			if m, _ := w.topology.Member(id); m.Region != c.Region {
				continue
			}
			p.last = append(p.last, w.flip(c, id)...)
			p.last = append(p.last, at{id, s.Scrub{}})
			for _, shard := range w.layout.shards {
				p.last = append(p.last, at{id, s.GetHead{Shard: shard.name}})
				if base := w.read.base[shard.name]; base > 0 { // read the balances at the base
					p.last = append(p.last, at{id, s.GetEntries{Shard: shard.name, First: base, Count: 1}})
				}
				if size := p.sizes[shard.name]; size > 1 {
					p.last = append(p.last, at{id, s.GetConsistency{Shard: shard.name, Old: size - c.Rand.Uint64N(size), New: size}})
				}
			}
		}
	case 2:
		if c.Region == w.layout.regions[1] {
			p.last = append(p.last, w.meanwhile(c)...)
		}
		for _, shard := range w.layout.of(c.Region) {
			currency := w.currency(shard.name)
			for _, holder := range []string{"hot", "@issue", "@fx", "@suspense", "@net", "@settle", "@due." + w.layout.shards[0].name, "@due." + w.layout.shards[2].name} {
				p.last = append(p.last, s.GetStatement{Account: shard.name + "/" + holder + "/" + currency})
			}
			if base := w.read.base[shard.name]; base > 0 {
				for _, size := range []uint64{base, base - 1} {
					p.last = append(p.last, s.GetStatement{Account: shard.name + "/hot/" + currency, From: size}, s.GetStatement{Account: shard.name + "/hot/" + currency, AsOf: size})
				}
			}
			p.last = append(p.last, s.GetStatement{Account: shard.name + "/@round/" + currency + "~"}, s.GetQuote{Client: p.own.name, From: currency, To: "XXX"})
		}
	case 3:
		if c.Region == w.layout.regions[1] { // the rate source goes down and comes back
			p.last = append(p.last, at{w.layout.fx, s.Service{Be: "down"}}, until{true, quotes(p.own.name)}, at{w.layout.fx, s.Service{Be: "up"}}, until{false, quotes(p.own.name)})
		} else {
			p.last = append(p.last, w.meanwhile(c)...)
		}
	case 4:
		first := w.layout.of(c.Region)[0].name
		p.last = append(p.last, s.CloseWindow{Region: c.Region, Window: w.windows[c.Region] + 1}, at{w.layout.shard(first).voters[0], s.TakeSnapshot{Shard: first}})
		if w.compactable(first) {
			p.last = append(p.last, s.Compact{Shard: first})
		}
		if c.Region == w.layout.regions[0] {
			slip := s.Plant{Shard: first, With: w.layout.shards[1].name, Currency: w.currency(first), Item: "the last slip", Amount: 1}
			p.last = append(p.last, slip, slip, s.Reconcile{}, s.Reconcile{})
		}
		voters := w.layout.shard(first).voters
		p.last = append(p.last, s.Lead{Shard: first, Node: voters[1]}, s.GetBalance{Account: first + "/hot/" + w.currency(first)}, s.Lead{Shard: first, Node: voters[0]},
			s.CloseWindow{Region: c.Region, Window: w.windows[c.Region] + 2})
	}
}
