package settlement

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// causes holds the facts that can explain the rejection of a valid request (L18).
type causes struct {
	*facts
	judge     *judge
	reversals map[string][]*ledger.Payment // by the payment that they reverse
	gone      map[string]uint64            // by shard: the size up to which its log was ever compacted
	served    map[[2]string][]*seenHead    // by node and shard: the heads since the last heal
	ailing    time.Duration                // when a client first changed the state of the FX engine
}

func (j *judge) causes(f *facts) *causes {
	c := &causes{
		facts: f, judge: j, ailing: never, reversals: map[string][]*ledger.Payment{},
		gone: map[string]uint64{}, served: map[[2]string][]*seenHead{},
	}
	for i := range f.h.Ops {
		if _, changes := f.h.Ops[i].In.(s.Service); changes {
			c.ailing = min(c.ailing, f.h.Ops[i].Call)
		}
	}
	for _, p := range f.book.Order {
		if of := p.Accepted.Reverses; of != "" {
			c.reversals[of] = append(c.reversals[of], p)
		}
	}
	compactions := f.compactions()
	for _, shard := range f.book.Shards {
		c.gone[shard] = f.book.Logs[shard].First
		for _, e := range compactions[shard] {
			c.gone[shard] = max(c.gone[shard], e.Size)
		}
	}
	for i := range f.heads {
		if h := &f.heads[i]; h.at >= f.h.Healed {
			of := [2]string{h.Node, h.Shard}
			c.served[of] = append(c.served[of], h)
		}
	}
	return c
}

// explain reports whether the history shows a cause for rejecting a valid request.
func (c *causes) explain(op *history.Op) bool {
	switch in := op.In.(type) {
	case s.Pay:
		return in.Quote != nil && c.unusableQuote(op, in)
	case s.Reverse:
		return c.irreversible(op, in)
	case s.Status:
		return true // L3 judges these rejections
	case s.GetQuote: // an engine that is down replies that it has no quote, and rejects no request
		_, refused := op.Out.(s.Refused)
		return !refused && (c.recovering(op) || op.Return >= c.ailing)
	case s.ConfirmExport:
		return in.Size > c.sizeBefore(in.Shard, op.Call)
	case s.SetRules:
		return slices.ContainsFunc(c.h.Ops, func(o history.Op) bool {
			other, _ := o.In.(s.SetRules)
			redefines := other.Rules.Region == in.Rules.Region && other.Rules.Version == in.Rules.Version
			return redefines && !sameRules(other.Rules, in.Rules) || o.ClientFault == nemesis.Manual
		})
	case s.Flip:
		return c.nothingToFlip(op, in)
	case s.CloseWindow, s.Compact, s.Service: // a fault is a cause for not_yet, but not for a refusal
		return op.ClientFault == nemesis.Manual
	case s.TakeSnapshot, s.Scrub:
		return !slices.Contains(c.judge.layout.ledger, nodes.ID(op.Node))
	}
	return c.recovering(op) || c.notOnReplica(op)
}

// recovering reports whether the node may still be recovering from a fault, or repairing the segment that a client changed.
func (c *causes) recovering(op *history.Op) bool {
	recovery := judging.Recovery
	if anyNode(op.In) {
		if c.flipped(op.Node, op.Return) && !c.flipped(op.Node, op.Call-c.judge.repairTime()) {
			return true
		}
		recovery = max(recovery, c.judge.failover()+2*c.judge.repairTime()) // a wiped replica rejoins, then fetches
	}
	return op.Call < c.h.Healed+recovery
}

// partial reports whether the auditors missed some of a shard's log.
func (c *causes) partial(shard string) bool {
	log := c.book.Logs[shard]
	return log == nil || log.First > 0 || log.Open
}

// unusableQuote reports whether a payment's quote may be used up or expired, or yields no valid amount.
func (c *causes) unusableQuote(op *history.Op, in s.Pay) bool {
	n := name{in.Client, in.Key}
	if c.partial(ledger.Shard(in.Client)) {
		return true
	}
	if worth, _, converts := ledger.Convert(in.Amount, in.Quote.Rate); !converts || worth == 0 || worth > s.MaxAmount {
		return true
	}
	if user := c.book.Quotes[in.Quote.ID]; user != nil && (nameOf(user) != n || c.mayForget(n, op.Return)) {
		return true
	}
	issued := cmp.Or(c.quoted[in.Quote.ID], &history.Op{}).Call
	return op.Return-issued+c.clockError(ledger.Shard(in.Client), issued, op.Return) >= c.tuning.QuoteLifetime
}

// irreversible reports whether a payment may not be reversible when a reversal's key is first sent.
func (c *causes) irreversible(op *history.Op, in s.Reverse) bool {
	original := c.book.Payments[in.Payment]
	if c.partial(ledger.Shard(in.Client)) || original == nil || c.mayForget(nameOf(original), op.Return) {
		return true
	}
	if original.Accepted.Client != in.Client || original.Accepted.Reverses != "" || original.State() != "posted" {
		return true
	}
	n := name{in.Client, in.Key}
	first := c.h.Ops[c.asked[n].ops[0]].Call // a retry gets the reply of the first request
	if c.reportedAs(original, s.Posted) >= first {
		return true
	}
	return slices.ContainsFunc(c.reversals[in.Payment], func(p *ledger.Payment) bool {
		return nameOf(p) != n && c.earliest(p.Accepted) <= op.Return && c.failedBy(p) >= first
	})
}

// failedBy returns a time by which a payment had ended without being posted, according to its log entry or to a reply.
func (c *causes) failedBy(p *ledger.Payment) time.Duration {
	if p.State() == "posted" {
		return never
	}
	reported := c.reportedAs(p, s.Voided, s.Expired, s.Parked)
	if p.Decided == nil {
		return reported
	}
	return min(reported, c.latest(p.Decided))
}

// nothingToFlip reports whether a replica may lack the entry, the block or the hash that it was to change.
func (c *causes) nothingToFlip(op *history.Op, in s.Flip) bool {
	if max(in.Back, c.tuning.BlockEntries) >= c.size(op, in.Shard) {
		return true
	}
	return in.Form == s.FlipHash && op.Call < c.compactedAt(op, in.Shard)+caughtUp
}

// notOnReplica reports whether a read is for data that its replica does not have yet, or no longer has.
func (c *causes) notOnReplica(op *history.Op) bool {
	switch in := op.In.(type) {
	case s.GetReceipt:
		n := name{in.Client, in.Key}
		p := c.payment(n)
		if p == nil || p.Decided == nil || c.mayForget(n, op.Return) {
			return true
		}
		shard := p.Accepted.Shard
		compacted := p.Accepted.Index < c.gone[shard] || c.book.Logs[shard].Open // an unread entry may compact the log
		return op.Call < c.reportedAs(p, s.Posted)+caughtUp || compacted
	case s.GetProof:
		return in.Index >= c.size(op, in.Shard)
	case s.GetHead:
		return in.Size > c.size(op, in.Shard)
	case s.GetConsistency:
		return in.New > c.size(op, in.Shard)
	case s.GetStatement:
		shard := ledger.Shard(in.Account)
		compacted := func(size uint64) bool { return 0 < size && size < c.gone[shard] }
		return c.book.Logs[shard].Open || max(in.AsOf, in.From) > c.size(op, shard) || compacted(in.From) || compacted(in.AsOf)
	}
	return false
}

// size returns the largest size of a shard's log that an operation's node had served before the operation was called.
func (c *causes) size(op *history.Op, shard string) (size uint64) {
	for _, h := range c.served[[2]string{op.Node, shard}] {
		if h.at < op.Call {
			size = max(size, h.Size)
		}
	}
	return size
}
