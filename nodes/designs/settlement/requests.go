package settlement

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// admit forwards a client's valid request to the responsible shard.
func (n *node) admit(env nodes.Env, client nodes.ID, request any) {
	shard := ""
	switch b := request.(type) {
	case Pay:
		shard = ShardOf(b.Client)
	case Reverse:
		shard = ShardOf(b.Client)
	case Status:
		shard = ShardOf(b.Client)
	case GetBalance:
		shard = ShardOf(b.Account)
		if r := n.replica(shard); r != nil && n.bug == balanceFromReplica {
			env.Send(client, r.balance(b.Account))
			return
		}
	case GetQuote:
		shard = ShardOf(b.Client)
	case CloseWindow:
		shard = n.layout.Of(b.Region)[0].Name
	case Plant:
		shard = b.Shard
	case ConfirmExport:
		shard = b.Shard
	case Compact:
		shard = b.Shard
	}
	n.pass(env, client, shard, request)
}

func (n *node) pass(env nodes.Env, client nodes.ID, shard string, request any) {
	if n.layout.Shard(shard) == nil {
		env.Send(client, noShard(shard))
		return
	}
	n.groups.Pass(env, client, shard, request)
}

// Read answers the read-only requests.
func (m *machine) Read(request any) (answer any, reads bool) {
	switch b := request.(type) {
	case Status:
		return m.status(b), true
	case GetBalance:
		return m.balance(b.Account), true
	}
	return nil, false
}

func (m *machine) balance(name string) Balance {
	b := Balance{Account: name, Size: m.tree.size}
	if a := m.accounts[name]; a != nil {
		b.Posted, b.Pending = a.posted, a.pending
	}
	return b
}

func (m *machine) status(s Status) any {
	p := m.keys[m.keyName(s.Client, s.Key)]
	if p == nil {
		return Refused{Why: "the client has used no such key"}
	}
	return p.answer()
}

// answer returns the reply that reports a payment's state.
func (p *payment) answer() any {
	if p.State == refused {
		return Refused{Why: p.Why}
	}
	paid := Paid{Payment: p.ID, State: p.State, Why: p.Why, Index: p.Decided}
	if p.State == Accepted {
		paid.Index = p.Accepted
	}
	return paid
}

// Asked handles a request from a client or a reconciliation.
func (l *leader) Asked(env nodes.Env, a replicated.Asker, request any) {
	switch b := request.(type) {
	case Pay:
		c := command{
			Do: accept, Client: b.Client, Key: b.Key, Body: b.BodyHash(), From: b.From, To: b.To, Amount: b.Amount,
			Memo: b.Memo, Within: int64(l.tuning.PaymentExpiry),
		}
		if b.Within > 0 {
			c.Within = b.Within * int64(time.Millisecond)
		}
		if b.Quote != nil {
			c.Quote = *b.Quote
		}
		l.pay(env, a, &c)
	case Reverse:
		l.pay(env, a, &command{
			Do: accept, Client: b.Client, Key: b.Key, Body: b.BodyHash(), Payment: b.Payment,
			Within: int64(l.tuning.PaymentExpiry),
		})
	case GetQuote:
		l.price(env, a, b)
	case CloseWindow:
		l.closeWindow(env, a, b)
	case AskItems:
		l.group.Confirm(env, a, func(nodes.Env) any { return l.listItems(b) })
	case Matched:
		l.order(env, a, &command{Do: match, IDs: b.Items, Unconfirmed: b.Unconfirmed})
	case Plant:
		if !l.planted[b.Item] && l.refusesData(env, a) {
			return
		}
		l.order(env, a, &command{Do: plant, Item: b.Item, From: l.Name + "/@due." + b.With + "/" + b.Currency, Amount: b.Amount})
	case CorrectBreak:
		l.order(env, a, &command{Do: correct, Item: b.Break.Item, From: b.Break.Account, Amount: b.Break.Amount})
	case Compact:
		l.order(env, a, &command{Do: compact})
	case ConfirmExport:
		l.order(env, a, &command{Do: export, Base: b.Size})
	case SetRules:
		l.order(env, a, &command{Do: adopt, Rules: &b.Rules})
	}
}
