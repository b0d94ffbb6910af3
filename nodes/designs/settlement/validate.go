package settlement

import (
	"cmp"
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// This file refuses the requests that are invalid in every state of the ledger.

// Limits on requests. Reads may use longer names, because earlier versions stored them.
const (
	maxName   = 1 << 10  // bytes in a client, key, account, item or other name
	maxMemo   = 16 << 10 // bytes; a segment of such entries must fit into one message
	maxList   = 1000     // elements in each list of Rules
	maxWindow = 1 << 40  // no region reaches this window
)

// validate is [replicated.Design.Validate].
func validate(groups *replicated.Node, _ nodes.Topology, request any) (refusal any) {
	n := groups.Beside().(*node)
	if why := n.flaw(request); why != "" {
		return Refused{Why: why}
	}
	if why := n.layout.unsupported(request); why != "" {
		return wire.Error{Code: wire.Malformed, Text: why}
	}
	return nil
}

// flaw returns the reason why the protocol forbids a request, or "". An unknown shard is refused during routing.
func (n *node) flaw(request any) string {
	switch b := request.(type) {
	case Pay:
		return n.paymentFlaw(&b)
	case Reverse:
		if b.Key == "" {
			return "a reversal needs a key"
		}
		if HomeOf(b.Payment) != ShardOf(b.Client) {
			return "that is no payment of the client"
		}
	case CloseWindow:
		if !slices.Contains(n.layout.Regions, b.Region) {
			return fmt.Sprintf("there is no region %.40q", b.Region)
		}
		if b.Window > maxWindow {
			return fmt.Sprintf("window must be at most %d", uint64(maxWindow))
		}
	case Plant:
		if n.layout.Shard(b.With) == nil || b.With == b.Shard || b.Item == "" || b.Amount == 0 {
			return "a break needs another shard, a name and an amount"
		}
	case SetRules:
		return n.layout.rulesFlaw(&b.Rules)
	case Lead:
		if s := n.layout.Shard(b.Shard); s != nil && !slices.Contains(s.replicas, b.Node) {
			return fmt.Sprintf("node %.40q is not one of the ledger nodes %v", b.Node, s.replicas)
		}
	case Service:
		if b.Be != "up" && b.Be != "slow" && b.Be != "down" {
			return `be must be "up", "slow" or "down"`
		}
		if n.service == nil {
			return "this node is neither the FX engine nor a compliance service"
		}
	}
	return ""
}

// paymentFlaw returns the reason why a payment is invalid regardless of the ledger's state, or "".
func (n *node) paymentFlaw(b *Pay) string {
	switch {
	case b.Key == "":
		return "a payment needs a key"
	case b.Amount < 1 || b.Amount > MaxAmount:
		return "amount must be from 1 to 10^15"
	case b.Within < 0 || b.Within > MaxExpiry.Milliseconds():
		return fmt.Sprintf("within must be from 0 to %d milliseconds", MaxExpiry.Milliseconds())
	case !n.account(b.From) || !n.account(b.To):
		return "an account is SHARD/HOLDER/CURRENCY, with a known shard and a currency of 3 bytes; " +
			"the only holder that may start with @ is @issue"
	case b.From == b.To:
		return "an account pays itself"
	case b.Quote == nil:
		return ""
	case b.Quote.Client != b.Client || b.Quote.From != CurrencyOf(b.From) || b.Quote.To != CurrencyOf(b.To),
		b.Quote.Rate < 1:
		return "the quote is for something else"
	case n.fx == nil || !ed25519.Verify(n.fx, QuoteBytes(b.Quote), b.Quote.Sig):
		return "the quote is not the engine's"
	}
	return ""
}

// account reports whether a client may use an account. Of the ledger's own accounts, only @issue qualifies.
func (n *node) account(name string) bool {
	holder, currency := HolderOf(name), CurrencyOf(name)
	return n.layout.Shard(ShardOf(name)) != nil && strings.Count(name, "/") == 2 && holder != "" && len(currency) == 3 &&
		(!own(name) || holder == "@issue")
}

// unsupported returns the reason why a request is beyond the limits of these nodes, or "".
func (l *Layout) unsupported(request any) string {
	switch b := request.(type) {
	case Pay:
		from, to := CurrencyOf(b.From), CurrencyOf(b.To)
		switch {
		case len(b.Memo) > maxMemo:
			return fmt.Sprintf("memo has %d bytes, and the limit is %d", len(b.Memo), maxMemo)
		case b.Quote == nil && from != to && !traded(from, to):
			return fmt.Sprintf("there is no exchange rate from %q to %q", from, to)
		case b.Quote != nil && len(b.Quote.ID) > maxName:
			return longName("quote.id", b.Quote.ID)
		}
		return cmp.Or(longName("client", b.Client), longName("key", b.Key), longName("from", b.From), longName("to", b.To))
	case Reverse:
		return cmp.Or(longName("client", b.Client), longName("key", b.Key), longName("payment", b.Payment))
	case GetQuote:
		return longName("client", b.Client)
	case Plant:
		switch {
		case b.Amount < -MaxAmount || b.Amount > MaxAmount:
			return "amount must be from -10^15 to 10^15"
		case b.Currency == "" || strings.Contains(b.Currency, "/"):
			return "currency must not be empty or contain a slash"
		case l.isPaymentID(b.Item):
			return fmt.Sprintf("item %.40q has the form of a payment id, which is reserved", b.Item)
		}
		return cmp.Or(longName("item", b.Item), longName("currency", b.Currency))
	case SetRules:
		if max(len(b.Rules.Limits), len(b.Rules.DestinationLimits), len(b.Rules.Blocked)) > maxList {
			return fmt.Sprintf("limits, destination_limits and blocked may each have at most %d elements", maxList)
		}
	case Status, GetBalance, GetStatement, GetReceipt, GetProof, GetHead, GetConsistency, GetEntries,
		CloseWindow, Reconcile, Compact, ConfirmExport, Scrub, TakeSnapshot, Lead, Service, Flip,
		replicated.HandOver, replicated.Reseat, replicated.Snapshot:
	default:
		return "that type of message is not a client request"
	}
	return ""
}

// longName returns the reason why the name in a field is too long, or "".
func longName(field, name string) string {
	if len(name) > maxName {
		return fmt.Sprintf("%s has %d bytes, and the limit is %d", field, len(name), maxName)
	}
	return ""
}

// noShard returns the refusal of a request for an unknown shard.
func noShard(name string) Refused { return Refused{Why: fmt.Sprintf("there is no shard %.40s", name)} }
