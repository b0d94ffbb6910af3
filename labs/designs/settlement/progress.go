package settlement

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// This file decides whether the work that a request calls for was done, and defines the progress guarantee A8.

// A service is the result of a payment or a read, for the guarantees of availability and recovery.
type service int

const (
	unserved service = iota
	served

	// In the other cases the reply is right, but shows no progress, so the request counts neither way.
	rejected // for a cause that the history shows
	retried
	shortLived
	unobserved
)

// paymentTime is enough for any payment whose messages are not lost. A payment with a shorter lifetime may expire.
const paymentTime = 2 * time.Second

// service classifies a payment or a read. A payment is served if all its legs are posted by the deadline.
func (f *facts) service(op *history.Op, deadline time.Duration) service {
	paid, _ := op.Out.(s.Paid)
	_, refused := op.Out.(s.Refused)
	_, balance := op.In.(s.GetBalance)
	switch {
	case !answered(op), refused && f.causes.judge.invalid(op.In) == "" && (balance || !f.causes.explain(op)):
		return unserved
	case op.Outcome != history.OK:
		return rejected
	case !isPayment(op):
		return served
	}
	p := f.book.Payments[paid.Payment]
	switch {
	case p != nil && f.latest(p.Accepted) < op.Call: // a retry starts no work
		return retried
	case paid.State == s.Posted && (p == nil || p.Decided == nil): // L7 judges a missing entry
		return served
	case p == nil:
		return unobserved.onlyIf(f.causes.partial(ledger.Home(paid.Payment)))
	case p.Decided == nil:
		return unobserved.onlyIf(f.book.Logs[p.Accepted.Shard].Open)
	case p.State() == "expired":
		return shortLived.onlyIf(lifetime(p) < paymentTime && f.earliest(p.Decided) <= deadline)
	case p.State() != "posted":
		return rejected.onlyIf(f.mayFail(p))
	}
	for _, shard := range p.Shards() {
		switch part := p.Parts[shard]; {
		case part == nil || part.Posted == nil:
			return unobserved.onlyIf(f.causes.partial(shard))
		case max(f.earliest(p.Decided), f.earliest(part.Posted)) > deadline:
			return unserved
		}
	}
	return served
}

// onlyIf returns the excuse if its condition holds, and otherwise unserved.
func (excuse service) onlyIf(holds bool) service {
	if holds {
		return excuse
	}
	return unserved
}

// withoutWork returns the rules for the payments and linearizable reads that count neither way.
func (j *judge) withoutWork(deadline func(*history.Op) time.Duration) exempt.Rules {
	is := func(excuse service) func(*history.History, *history.Op) bool {
		return func(h *history.History, op *history.Op) bool {
			return strict(op) && j.facts.In(h).service(op, deadline(op)) == excuse
		}
	}
	return exempt.Rules{
		{Assumption: acceptable, Broken: is(rejected)}, {Assumption: firstAttempt, Broken: is(retried)},
		{Assumption: longLived, Broken: is(shortLived)}, {Assumption: logsRead, Broken: is(unobserved)},
	}
}

// finishTime returns how long a payment may take after the reply "accepted". One of its steps may be repeated.
func (j *judge) finishTime() time.Duration { return paymentTime + j.tuning.Resend }

// unfinishable returns the exemptions of the guarantees that use [judge.countingWork]. A payment that cannot reach all that
// it needs must still be answered.
func (j *judge) unfinishable() exempt.Rules {
	reach := &labs.Facts[standard.Reachability]{Of: j.progress().Reachability}
	unfinished := func(h *history.History, op *history.Op) bool {
		return op.Outcome == history.OK && j.facts.In(h).service(op, j.finishBy(op)) == unserved
	}
	return append(j.withoutWork(j.finishBy), exempt.Rules{
		{Assumption: accurateClocks, Broken: func(h *history.History, op *history.Op) bool {
			return j.facts.In(h).expiredByClock(op) && unfinished(h, op)
		}},
		{Assumption: reachesParticipants, Broken: func(h *history.History, op *history.Op) bool {
			return unfinished(h, op) && !reach.In(h).Reaches(op, j.needs(j.facts.In(h), op), op.Call-j.failover(), j.finishBy(op))
		}},
	}...)
}

func (j *judge) finishBy(op *history.Op) time.Duration { return op.Return + j.finishTime() }

// countingWork returns r with only completed work counted as served.
func (j *judge) countingWork(f *facts, r standard.Requests) standard.Requests {
	r.Served = func(op *history.Op) bool { return f.service(op, j.finishBy(op)) == served }
	return r
}

// expiredByClock reports whether a wrong clock may have made an operation's payment expire at a change of leader. A8 has no
// such exemption, because it tolerates a few failures.
func (f *facts) expiredByClock(op *history.Op) bool {
	paid, _ := op.Out.(s.Paid)
	p := f.book.Payments[paid.Payment]
	return p != nil && p.State() == "expired" && lifetime(p)-f.clockErrorOf(p) < paymentTime
}

// progress returns A8.
func (j *judge) progress() standard.Progress {
	deadline := clientDeadline(j.tuning)
	p := standard.Progress{
		ID: "A8", Name: "progress", Requests: "payments and reads",
		Work: "a valid payment is posted and a read is answered",
		Exempt: append(j.withoutWork(func(op *history.Op) time.Duration { return op.Call + deadline }), exempt.Rule{
			Assumption: hasEntries,
			Broken: func(h *history.History, op *history.Op) bool {
				return readsNewest(op) && j.facts.In(h).mayLackEntries(op)
			},
		}),
		Settle: j.failover(), Deadline: deadline,
		Needs: func(h *history.History, op *history.Op) []standard.Group {
			f := j.facts.In(h)
			switch {
			case j.invalid(op.In) != "":
				return nil
			case readsNewest(op):
				return []standard.Group{{Name: op.Node, Members: []nodes.ID{nodes.ID(op.Node)}}}
			case !strict(op):
				return nil
			}
			return j.needs(f, op)
		},
		Done: func(h *history.History, op *history.Op) bool {
			return j.facts.In(h).service(op, op.Call+deadline) == served
		},
		Kind: progressKind,
		Impairs: func(w history.Window) []string {
			if strings.HasPrefix(w.Form, "fx-") || strings.HasPrefix(w.Form, "compliance-") {
				return w.Nodes
			}
			return nil
		},
	}
	reach := &labs.Facts[standard.Reachability]{Of: p.Reachability}
	p.Exempt = append(p.Exempt, exempt.Rule{Assumption: earlyGateway, Broken: func(h *history.History, op *history.Op) bool {
		return j.triedLate(op, func(attempt *history.Op) bool {
			return reach.In(h).Reaches(attempt, p.Needs(h, op), op.Call, op.Call+deadline)
		})
	}})
	return p
}

// progressKind names the requests whose progress and recovery are judged together.
func progressKind(_ *history.History, op *history.Op) string {
	switch in := op.In.(type) {
	case s.Pay:
		return "payments " + kindOf(&ledger.Payment{Accepted: &ledger.Entry{From: in.From, To: in.To}})
	case s.Reverse:
		return "reversals"
	case s.GetHead, s.GetStatement:
		return "reads of one replica"
	}
	return "linearizable reads"
}

// triedLate reports whether the client of op sent the request to a third node, after two nodes that could not serve it.
// servable reports whether the node of an attempt could serve the request.
func (j *judge) triedLate(op *history.Op, servable func(attempt *history.Op) bool) bool {
	const inTime = 2 // see clientDeadline
	order := j.layout.gateways(j.topology, nodes.Member{Region: op.Region, Zone: j.zoneOf(op.Client)})
	if anyNode(op.In) || slices.Index(order, nodes.ID(op.Node)) < inTime {
		return false
	}
	return !slices.ContainsFunc(order[:inTime], func(id nodes.ID) bool {
		attempt := *op
		attempt.Node = string(id)
		return servable(&attempt)
	})
}

// readsNewest reports whether an operation reads a replica's newest tree head or statement, which needs no other node. It
// is false for a statement from a given index that was rejected: the replica may not have that index.
func readsNewest(op *history.Op) bool {
	switch in := op.In.(type) {
	case s.GetHead:
		return in.Size == 0
	case s.GetStatement:
		return in.AsOf == 0 && (in.From == 0 || op.Outcome != history.Failed)
	}
	return false
}

// mayLackEntries reports whether a replica rejected a read while it may have been fetching entries. That follows a loss of
// data, or a fault after which the replica caught up from a snapshot.
func (f *facts) mayLackEntries(op *history.Op) bool {
	intact := judging.FaultFree{Of: judging.Harmful}
	return op.Outcome == history.Failed && f.causes.recovering(op) && !intact.Between(f.h, 0, op.Return)
}

// needs returns the shards and the services that a payment or a linearizable read needs.
func (j *judge) needs(f *facts, op *history.Op) (groups []standard.Group) {
	add := func(name string, members ...nodes.ID) {
		if !slices.ContainsFunc(groups, func(g standard.Group) bool { return g.Name == name }) {
			groups = append(groups, standard.Group{Name: name, Members: members})
		}
	}
	add("shard "+homeOf(op), j.layout.ledger...)
	var accounts []string
	switch in := op.In.(type) {
	case s.Pay:
		accounts = []string{in.From, in.To}
		if in.Quote == nil && ledger.Currency(in.From) != ledger.Currency(in.To) {
			add(string(j.layout.fx), j.layout.fx)
		}
	case s.Reverse:
		if p := f.book.Payments[in.Payment]; p != nil {
			accounts = []string{p.Accepted.From, p.Accepted.To}
		}
	}
	for _, account := range accounts {
		if shard := j.layout.shard(ledger.Shard(account)); shard != nil {
			compliance := j.layout.compliance[slices.Index(j.layout.regions, shard.region)]
			add("shard "+shard.name, j.layout.ledger...)
			add(string(compliance), compliance)
		}
	}
	return groups
}

// homeOf returns the shard that answers a payment or a linearizable read.
func homeOf(op *history.Op) string {
	if in, ok := op.In.(s.GetBalance); ok {
		return ledger.Shard(in.Account)
	}
	client, _ := named(op.In)
	return ledger.Shard(client)
}

func isPayment(op *history.Op) bool {
	switch op.In.(type) {
	case s.Pay, s.Reverse:
		return true
	}
	return false
}
