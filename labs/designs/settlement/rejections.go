package settlement

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
	"faultlab/nodes/replicated"
)

// This file judges L18: every reply matches its request, and every rejection has a cause in the request or in the history.

// caughtUp is how long a replica may lag behind a reply while no fault is active.
const caughtUp = 3 * time.Second

// answersFit judges L18.
func (j *judge) answersFit(f *facts) history.Result {
	if f.garbled != nil {
		return *f.garbled
	}
	r, bad := f.first((*facts).asRequested, (*facts).expiredEarly, (*facts).wrongTime, (*facts).unlistedBreak,
		(*facts).uncompacted, (*facts).wrongOpening)
	if bad {
		return r
	}
	found := judging.GroupReplies{Groups: j.layout.groups(), Request: handOverOf}.Check(f.h)
	replies, rejected, invalid := 0, 0, 0
	for op := range judging.AllOps(f.h) {
		if op.Out == nil {
			continue
		}
		replies++
		flaw := j.invalid(op.In)
		if op.Outcome == history.OK {
			if why := cmp.Or(flaw, misfit(op.In, op.Out), f.outdated(op), f.wrongDetail(op)); why != "" {
				r := byClient(op, "got a %s reply from node %s to a %s request, although %s",
					typeName(op.Out), op.Node, typeName(op.In), why)
				if flaw != "" {
					return r.As(anomaly.InvalidAccepted)
				}
				return r.As(anomaly.WrongReply)
			}
		}
		if flaw != "" {
			invalid++
		} else if why, rejects := rejection(op.Out); rejects {
			if rejected++; !f.causes.explain(op) {
				found = found.Or(f.unexplained(op, why))
			}
		}
	}
	r = history.Passed("%d replies match their requests; %d invalid requests were rejected, and %d valid ones were "+
		"rejected for a legitimate cause",
		replies, invalid, rejected)
	return found.Or(judging.Enough(r, invalid, 10, "invalid requests were answered"))
}

// handOverOf implements [judging.GroupReplies.Request].
func handOverOf(request any) any {
	if in, is := request.(s.Lead); is {
		return replicated.HandOver{Group: in.Shard, Node: in.Node}
	}
	return request
}

// unexplained returns the violation that a valid request was rejected without a cause.
func (f *facts) unexplained(op *history.Op, why string) history.Result {
	r := byClient(op, "sent a valid %s request that node %s rejected with %q, but the history shows no cause",
		typeName(op.In), op.Node, why).As(anomaly.FalseRejection)
	if _, timedOut := op.Out.(s.NoQuote); timedOut {
		return r.Late(op.Call, op.Return, f.tuning.QuoteTimeout-f.tuning.Tick-longestRoundTrip)
	}
	if _, flips := op.In.(s.Flip); flips { // the replica may lag
		return r.Late(op.Call-caughtUp, op.Return, caughtUp/2)
	}
	return r
}

// rejection returns the reason that a reply gives, if it is a rejection.
func rejection(out any) (why string, rejects bool) {
	switch out := out.(type) {
	case s.Refused:
		return out.Why, true
	case s.NoQuote:
		return out.Why, true
	}
	return "", false
}

// invalid returns why a request must be rejected in any state of the ledger, or "" if it is valid.
func (j *judge) invalid(in any) string {
	// The name of a client or an account starts with its shard, so the layout alone shows whether that shard exists.
	// Whether a payment or an account exists depends on the state, and is not decided here.
	shard := func(of string) string {
		if name := ledger.Shard(of); j.layout.shard(name) == nil {
			return fmt.Sprintf("there is no shard %q", name)
		}
		return ""
	}
	switch in := in.(type) {
	case s.Pay:
		return cmp.Or(shard(in.Client), j.badPayment(&in))
	case s.Reverse:
		// A client may reverse only its own payments, which its own shard has accepted.
		if in.Key == "" || ledger.Home(in.Payment) != ledger.Shard(in.Client) {
			return "the reversal has no key, or names no payment of the client's shard"
		}
		return shard(in.Client)
	case s.Status:
		return shard(in.Client)
	case s.GetQuote:
		if !money(in.From) || !money(in.To) || in.From == in.To {
			return fmt.Sprintf("%s cannot be exchanged for %s", in.From, in.To)
		}
		return shard(in.Client)
	case s.GetReceipt:
		return shard(in.Client)
	case s.GetBalance:
		return shard(in.Account)
	case s.GetStatement:
		// An AsOf of 0 means the node's newest entry, so it fits any start.
		if in.AsOf > 0 && in.From > in.AsOf {
			return "the range ends before it starts"
		}
		return shard(in.Account)
	case s.GetHead:
		return shard(in.Shard)
	case s.GetEntries:
		return shard(in.Shard)
	case s.GetProof:
		return shard(in.Shard)
	case s.GetConsistency:
		// A consistency proof shows that a non-empty tree is a prefix of a tree that is at least as large.
		if in.Old < 1 || in.Old > in.New {
			return "the old size is 0 or larger than the new size"
		}
		return shard(in.Shard)
	case s.Compact:
		return shard(in.Shard)
	case s.TakeSnapshot:
		return shard(in.Shard)
	case s.CloseWindow:
		// Whether a future window exists depends on the state, but no run reaches farWindow.
		if len(j.layout.of(in.Region)) == 0 || in.Window >= farWindow {
			return fmt.Sprintf("there is no window %d of %q", in.Window, in.Region)
		}
	case s.Plant:
		// A discrepancy is a difference between the books of two shards.
		if in.With == in.Shard || in.Item == "" || in.Amount == 0 {
			return "an injected discrepancy needs another shard, a name and an amount"
		}
		return cmp.Or(shard(in.Shard), shard(in.With))
	}
	return ""
}

// money reports whether a currency exists.
func money(currency string) bool {
	for _, known := range currencies {
		if currency == known {
			return true
		}
	}
	return false
}

func (j *judge) badPayment(in *s.Pay) string {
	account := func(a string) bool {
		parts := strings.Split(a, "/")
		return len(parts) == 3 && j.layout.shard(parts[0]) != nil && parts[1] != "" && len(parts[2]) == 3 && (parts[1][0] != '@' || parts[1] == "@issue")
	}
	switch q := in.Quote; {
	case in.Key == "":
		return "the payment has no key"
	case in.Amount < 1 || in.Amount > s.MaxAmount:
		return fmt.Sprintf("the amount %d is invalid", in.Amount)
	case in.Within < 0 || in.Within > s.MaxExpiry.Milliseconds():
		return "the time to live is out of range"
	case !account(in.From) || !account(in.To) || in.From == in.To:
		return "the payment does not name two different, valid accounts"
	case q == nil:
		return ""
	case q.Client != in.Client || q.From != ledger.Currency(in.From) || q.To != ledger.Currency(in.To):
		return "the quote is for another client or other currencies"
	case !quoteOf(q).Signed(j.engine):
		return "the quote is not signed by the FX engine"
	}
	return ""
}

// misfit describes how a reply fails to match its request, or returns "".
func misfit(in, out any) string {
	same := func(field string, requested, answered any) string {
		if requested != answered {
			return fmt.Sprintf("the request is for the %s %v and the reply for %v", field, requested, answered)
		}
		return ""
	}
	switch out := out.(type) {
	case s.Balance:
		if in, ok := in.(s.GetBalance); ok {
			return same("account", in.Account, out.Account)
		}
	case s.Statement:
		if in, ok := in.(s.GetStatement); ok {
			if out.From > out.Head.Size {
				return fmt.Sprintf("the reply covers the invalid range from %d to %d", out.From, out.Head.Size)
			}
			if in.From == 0 { // 0 means the first entry that is not compacted
				in.From = out.From
			}
			return cmp.Or(same("account", in.Account, out.Account), same("shard", ledger.Shard(in.Account), out.Head.Shard),
				same("first entry", in.From, out.From))
		}
	case s.Quote:
		if in, ok := in.(s.GetQuote); ok {
			return cmp.Or(same("client", in.Client, out.Client), same("currencies", in.From+"/"+in.To, out.From+"/"+out.To))
		}
	case s.Head:
		if in, ok := in.(s.GetHead); ok {
			return cmp.Or(same("shard", in.Shard, out.Shard), same("size", cmp.Or(in.Size, out.Size), out.Size))
		}
	case s.Consistency:
		if in, ok := in.(s.GetConsistency); ok {
			return cmp.Or(same("shard", in.Shard, out.Shard), same("shard", in.Shard, out.Old.Shard), same("shard", in.Shard, out.New.Shard),
				same("old size", in.Old, out.Old.Size), same("new size", in.New, out.New.Size))
		}
	case s.Entries:
		if in, ok := in.(s.GetEntries); ok {
			if uint64(len(out.Entries)) > in.Count {
				return fmt.Sprintf("the request is for at most %s and the reply has %d", plural.Count(in.Count, "entry"), len(out.Entries))
			}
			if len(out.Entries) == 0 && in.Count > 0 && out.Base <= in.First && in.First < out.Head.Size {
				return fmt.Sprintf("the reply has no entry, and the log has size %d", out.Head.Size)
			}
			return cmp.Or(same("shard", in.Shard, out.Shard), same("first entry", in.First, out.First))
		}
	case s.WindowClosed:
		if in, ok := in.(s.CloseWindow); ok {
			return cmp.Or(same("region", in.Region, out.Region), same("window", cmp.Or(in.Window, out.Window), out.Window))
		}
	case s.Proof:
		if in, ok := in.(s.GetProof); ok {
			return same("shard", in.Shard, out.Head.Shard)
		}
	case s.Rules:
		if in, ok := in.(s.SetRules); ok {
			return cmp.Or(same("region", in.Rules.Region, out.Region), same("version", max(in.Rules.Version, out.Version), out.Version))
		}
	case s.Receipt:
		return "" // L5 compares it with the requests
	case s.Paid:
		switch in.(type) {
		case s.Pay, s.Reverse, s.Status:
			return "" // L3 compares it with the log
		}
	case s.Reconciled:
		if _, ok := in.(s.Reconcile); ok {
			return ""
		}
	case s.Scrubbed:
		if _, ok := in.(s.Scrub); ok {
			return ""
		}
	case s.Done:
		switch in.(type) {
		case s.Plant, s.Compact, s.ConfirmExport, s.TakeSnapshot, s.Lead, s.Service, s.Flip:
			return ""
		}
	default:
		return ""
	}
	return "that type of reply does not answer the request"
}

// outdated returns why a receipt is for the wrong step of its payment, or "" if it is not.
func (f *facts) outdated(op *history.Op) string {
	in, _ := op.In.(s.GetReceipt)
	out, ok := op.Out.(s.Receipt)
	switch p := f.book.Payments[out.Entry.Payment]; {
	case !ok:
	case in.Accepted && out.Entry.Kind != s.KindAccepted:
		return "the request is for the entry that accepted the payment"
	case in.Accepted || out.Entry.Kind != s.KindAccepted || p == nil || !f.recovered(op):
	case f.reportedAs(p, s.Posted)+caughtUp < op.Call:
		return "the receipt only shows as accepted a payment that was known to be posted"
	}
	return ""
}
