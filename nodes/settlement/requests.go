package settlement

import (
	"crypto/ed25519"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// admit forwards a client's request to the responsible shard, or refuses it as invalid.
func (n *node) admit(env nodes.Env, client nodes.ID, request any) {
	shard, why := "", ""
	switch b := request.(type) {
	case Pay:
		shard, why = ShardOf(b.Client), n.flaw(&b)
	case Reverse:
		shard = ShardOf(b.Client)
		if HomeOf(b.Payment) != shard || b.Key == "" {
			why = "that is no payment of the client"
		}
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
		if shards := n.layout.Of(b.Region); len(shards) > 0 {
			shard = shards[0].Name
		}
	case Plant:
		shard = b.Shard
		if n.layout.Shard(b.With) == nil || b.With == b.Shard || b.Item == "" || b.Amount == 0 {
			why = "a break needs another shard, a name and an amount"
		}
	case ConfirmExport:
		shard = b.Shard
	case Compact:
		shard = b.Shard
	}
	if why != "" {
		env.Send(client, Refused{Why: why})
		return
	}
	n.pass(env, client, shard, request)
}

func (n *node) pass(env nodes.Env, client nodes.ID, shard string, request any) {
	if n.layout.Shard(shard) == nil {
		env.Send(client, Refused{Why: "there is no shard " + shard})
		return
	}
	n.groups.Pass(env, client, shard, request)
}

// flaw returns the reason why a payment is invalid regardless of the ledger's state, or "".
func (n *node) flaw(b *Pay) string {
	switch {
	case b.Key == "":
		return "a payment needs a key"
	case b.Amount < 1 || b.Amount > MaxAmount:
		return "an amount must be from 1 to the largest"
	case b.Within < 0 || b.Within > MaxExpiry.Milliseconds():
		return "no such time to live"
	case !n.account(b.From) || !n.account(b.To):
		return "an account is SHARD/HOLDER/CURRENCY"
	case b.From == b.To:
		return "an account pays itself"
	case b.Quote == nil:
		return ""
	case b.Quote.Client != b.Client || b.Quote.From != CurrencyOf(b.From) || b.Quote.To != CurrencyOf(b.To) || b.Quote.Rate < 1:
		return "the quote is for something else"
	case n.fx == nil || !ed25519.Verify(n.fx, QuoteBytes(b.Quote), b.Quote.Sig):
		return "the quote is not the engine's"
	}
	return ""
}

// account reports whether name is a valid account that a client may use. Of the ledger's own accounts, only @issue qualifies.
func (n *node) account(name string) bool {
	holder, currency := HolderOf(name), CurrencyOf(name)
	return n.layout.Shard(ShardOf(name)) != nil && strings.Count(name, "/") == 2 && holder != "" && len(currency) == 3 &&
		(!own(name) || holder == "@issue")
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
		l.group.Confirm(env, a, func(nodes.Env) any { return l.allItems() })
	case Matched:
		l.order(env, a, &command{Do: match, IDs: b.Items, Unconfirmed: b.Unconfirmed})
	case Plant:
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
