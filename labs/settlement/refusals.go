package settlement

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/settlement"
)

// This file judges L18: an answer is one to what was asked, and a refusal has its cause, in what was asked or in the
// history.

// caughtUp is how long in calm a replica may need to have what a client was told.
const caughtUp = 3 * time.Second

// answersFit judges each answer by its question.
func (j *judge) answersFit(f *facts) history.Result {
	if f.garbled != nil {
		return *f.garbled
	}
	if r, bad := f.asAsked(); bad {
		return r
	}
	for i := range f.heads {
		if why := f.wrongTime(&f.heads[i]); why != "" {
			return history.Refuted(f.heads[i].ops(), "%s", why)
		}
	}
	seen := f.sights()
	answers, refusals, senseless := 0, 0, 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if op.Out == nil {
			continue
		}
		why, other := j.nonsense(op.In), misfit(op.In, op.Out)
		if other == "" {
			other = f.outdated(op)
		}
		if op.Outcome == history.OK && (other != "" || why != "") {
			return history.Refuted([]int{i}, "operation %d is answered with %T by %s, though %s", i, op.Out, op.Node, cmp.Or(why, other))
		}
		answers++
		if why != "" {
			senseless++
			continue
		}
		said := ""
		switch out := op.Out.(type) {
		case s.Refused:
			said = out.Why
		case s.NoQuote:
			said = out.Why
		default:
			continue
		}
		refusals++
		if !j.refusable(f, seen, op) {
			return history.Refuted([]int{i}, "operation %d, %T, is refused by %s (%q), and nothing in the history is a cause", i, op.In, op.Node, said)
		}
	}
	return judging.Enough(history.Passed("%d answers are to what was asked; %d requests made no sense and were refused, %d others with cause", answers, senseless, refusals), senseless, 10, "requests made no sense")
}

// nonsense says why a request is to be refused whatever the ledger holds, "" if it is not.
func (j *judge) nonsense(in any) string {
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
		if in.Key == "" || ledger.Home(in.Payment) != ledger.Shard(in.Client) {
			return "it pays back nothing of the client's home, or has no key"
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
		if in.AsOf > 0 && in.From > in.AsOf {
			return "it ends before it begins"
		}
		return shard(in.Account)
	case s.GetHead:
		return shard(in.Shard)
	case s.GetEntries:
		return shard(in.Shard)
	case s.GetConsistency:
		if in.Old < 1 || in.Old > in.New {
			return "these are no two sizes of which the first is part of the second"
		}
		return shard(in.Shard)
	case s.Compact:
		return shard(in.Shard)
	case s.TakeSnapshot:
		return shard(in.Shard)
	case s.CloseWindow:
		if len(j.layout.of(in.Region)) == 0 || in.Window >= farWindow {
			return fmt.Sprintf("there is no window %d of %q", in.Window, in.Region)
		}
	case s.Plant:
		if in.With == in.Shard || in.Item == "" || in.Amount == 0 {
			return "a break needs another shard, a name and an amount"
		}
		return cmp.Or(shard(in.Shard), shard(in.With))
	}
	return ""
}

// money says that there is such a currency.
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
		return "it has no key"
	case in.Amount < 1 || in.Amount > s.MaxAmount:
		return fmt.Sprintf("%d is no amount", in.Amount)
	case in.Within < 0 || in.Within > s.MaxExpiry.Milliseconds():
		return "there is no such time to live"
	case !account(in.From) || !account(in.To) || in.From == in.To:
		return "these are no two accounts"
	case q == nil:
		return ""
	case q.Client != in.Client || q.From != ledger.Currency(in.From) || q.To != ledger.Currency(in.To):
		return "its quote is for something else"
	case !quoteOf(q).Signed(j.engine):
		return "its quote is not the engine's"
	}
	return ""
}

// misfit says how an answer is not one to what was asked, "" if it is.
func misfit(in, out any) string {
	same := func(asked, answered any) string {
		if asked != answered {
			return fmt.Sprintf("it asked for %v and is told of %v", asked, answered)
		}
		return ""
	}
	switch out := out.(type) {
	case s.Balance:
		if in, ok := in.(s.GetBalance); ok {
			return same(in.Account, out.Account)
		}
	case s.Statement:
		if in, ok := in.(s.GetStatement); ok {
			if out.From > out.Head.Size {
				return fmt.Sprintf("it is told of what lies from %d to %d", out.From, out.Head.Size)
			}
			if in.From == 0 { // from the first entry on that is not compacted
				in.From = out.From
			}
			return cmp.Or(same(in.Account, out.Account), same(ledger.Shard(in.Account), out.Head.Shard), same(in.From, out.From))
		}
	case s.Quote:
		if in, ok := in.(s.GetQuote); ok {
			return same(in, s.GetQuote{Client: out.Client, From: out.From, To: out.To})
		}
	case s.Head:
		if in, ok := in.(s.GetHead); ok {
			if in.Size == 0 {
				in.Size = out.Size
			}
			return same(in, s.GetHead{Shard: out.Shard, Size: out.Size})
		}
	case s.Consistency:
		if in, ok := in.(s.GetConsistency); ok {
			return cmp.Or(same(in, s.GetConsistency{Shard: out.Shard, Old: out.Old.Size, New: out.New.Size}), same(out.Old.Shard, out.New.Shard))
		}
	case s.Entries:
		if in, ok := in.(s.GetEntries); ok {
			if uint64(len(out.Entries)) > in.Count {
				return fmt.Sprintf("it asked for %d entries and is shown %d", in.Count, len(out.Entries))
			}
			if len(out.Entries) == 0 && in.Count > 0 && out.Base <= in.First && in.First < out.Head.Size {
				return fmt.Sprintf("it is shown no entry, of the %d that there are", out.Head.Size)
			}
			return same([2]any{in.Shard, in.First}, [2]any{out.Shard, out.First})
		}
	case s.WindowClosed:
		if in, ok := in.(s.CloseWindow); ok {
			if in.Window == 0 {
				in.Window = out.Window
			}
			return same(in, s.CloseWindow{Region: out.Region, Window: out.Window})
		}
	case s.Receipt:
		return "" // L5 compares it with all that was asked
	case s.Paid:
		switch in.(type) {
		case s.Pay, s.Reverse, s.Status:
			return "" // L3 does, by the log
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
		case s.Plant, s.Compact, s.TakeSnapshot, s.Lead, s.Service, s.Flip:
			return ""
		}
	default:
		return ""
	}
	return "it asked for something else"
}

// outdated says how a receipt is for another step of the payment than was asked for, "" if it is not.
func (f *facts) outdated(op *history.Op) string {
	in, asks := op.In.(s.GetReceipt)
	out, ok := op.Out.(s.Receipt)
	if !asks || !ok {
		return ""
	}
	if in.Accepted && out.Entry.Kind != s.KindAccepted {
		return "it asked for the entry that accepted the payment"
	}
	if p := f.payment(name{in.Client, in.Key}); p != nil && !in.Accepted && out.Entry.Kind == s.KindAccepted && op.Call >= f.h.Healed+restoreWithin {
		if _, told, _ := f.span(p); told+caughtUp < op.Call {
			return "the payment was known to be posted"
		}
	}
	return ""
}

// refusable says whether the history has a cause for refusing what makes sense.
func (j *judge) refusable(f *facts, seen *sights, op *history.Op) bool {
	settled := op.Call >= f.h.Healed+restoreWithin
	if anyNode(op.In) { // what is being repaired is not served
		settled = settled && (!f.flipped(op.Node, op.Return) || f.flipped(op.Node, op.Call-mendedWithin))
	}
	unread := func(shard string) bool { log := f.book.Logs[shard]; return log == nil || log.First > 0 || log.Open }
	switch in := op.In.(type) {
	case s.Pay:
		if in.Quote == nil {
			return false
		}
		if unread(ledger.Shard(in.Client)) {
			return true
		}
		worth, _, converts := ledger.Convert(in.Amount, in.Quote.Rate)
		used := f.book.Quotes[in.Quote.ID]
		return !converts || worth == 0 || worth > s.MaxAmount || used != nil && used != f.payment(name{in.Client, in.Key}) || f.clocksWrong() ||
			op.Return >= seen.quotes[in.Quote.ID]+s.QuoteFor-skew
	case s.Reverse:
		original := f.book.Payments[in.Payment]
		if unread(ledger.Shard(in.Client)) || original == nil || original.Accepted.Client != in.Client || original.Accepted.Reverses != "" || original.State() != "posted" {
			return true
		}
		n := name{in.Client, in.Key}
		asked := f.h.Ops[f.asked[n].ops[0]].Call // what is asked again is answered as before
		if _, told, _ := f.span(original); told >= asked {
			return true // perhaps it was not posted yet
		}
		return slices.ContainsFunc(seen.reversals[in.Payment], func(p *ledger.Payment) bool {
			return p != f.payment(n) && (p.State() == "posted" || f.toldEnd(p) >= asked)
		})
	case s.Status:
		return true // L3 says who may not be refused
	case s.GetQuote: // an engine that is not well gives no quote, and refuses nothing
		_, refused := op.Out.(s.Refused)
		return !refused && (!settled || seen.ailing)
	case s.GetReceipt:
		p := f.payment(name{in.Client, in.Key})
		if !settled || p == nil || p.Decided == nil {
			return true
		}
		_, told, _ := f.span(p)
		return op.Call < told+caughtUp || p.Accepted.Index < seen.gone[p.Accepted.Shard]
	case s.Flip:
		return max(in.Back, s.BlockSize) >= seen.size(op, in.Shard) || len(f.h.Stalls) > 0 || in.Form == s.FlipHash && op.Call < f.compactedAt(op, in.Shard)+caughtUp
	case s.GetHead:
		return !settled || in.Size > seen.size(op, in.Shard)
	case s.GetConsistency:
		return !settled || in.New > seen.size(op, in.Shard)
	case s.GetStatement:
		shard := ledger.Shard(in.Account)
		gone := seen.gone[shard]
		return !settled || f.book.Logs[shard].Open || // perhaps it was compacted behind what was read
			max(in.AsOf, in.From) > seen.size(op, shard) || in.From > 0 && in.From < gone || in.AsOf > 0 && (in.AsOf < gone || in.From > in.AsOf)
	}
	return !settled
}

// toldEnd is when a client was first told that a payment has come to an end, the end of the run if none was.
func (f *facts) toldEnd(p *ledger.Payment) time.Duration {
	told := f.h.End
	if w := f.asked[name{p.Accepted.Client, p.Accepted.Key}]; w != nil {
		for _, i := range w.ops {
			if paid, ok := f.h.Ops[i].Out.(s.Paid); ok && paid.State != s.Accepted {
				told = min(told, f.h.Ops[i].Return)
			}
		}
	}
	return told
}

// sights are what refusals are compared with.
type sights struct {
	quotes    map[string]time.Duration     // when a quote was asked for
	reversals map[string][]*ledger.Payment // by the payment that they pay back
	gone      map[string]uint64            // up to where a shard's log was ever compacted
	heads     map[[2]string][]sight        // by node and shard, since the last heal, sizes that rise
	ailing    bool                         // somebody had the FX engine be unwell in calm
}

type sight struct {
	at   time.Duration
	size uint64
}

func (f *facts) sights() *sights {
	seen := &sights{quotes: map[string]time.Duration{}, reversals: map[string][]*ledger.Payment{}, gone: map[string]uint64{}, heads: map[[2]string][]sight{}}
	for i := range f.h.Ops {
		if _, told := f.h.Ops[i].In.(s.Service); told {
			seen.ailing = true
		}
		if q, ok := f.h.Ops[i].Out.(s.Quote); ok {
			seen.quotes[q.ID] = f.h.Ops[i].Call
		}
	}
	for _, p := range f.book.Order {
		if of := p.Accepted.Reverses; of != "" {
			seen.reversals[of] = append(seen.reversals[of], p)
		}
	}
	for _, shard := range f.book.Shards {
		log := f.book.Logs[shard]
		seen.gone[shard] = log.First
		for _, e := range log.Entries {
			if e.Kind == "compacted" {
				seen.gone[shard] = max(seen.gone[shard], e.Size)
			}
		}
	}
	for _, h := range f.heads {
		if h.op < 0 || f.h.Ops[h.op].Return < f.h.Healed {
			continue
		}
		of := [2]string{h.Node, h.Shard}
		seen.heads[of] = append(seen.heads[of], sight{f.h.Ops[h.op].Return, h.Size})
	}
	return seen
}

// size is the largest that a node had shown of a shard's log before an operation began.
func (s *sights) size(op *history.Op, shard string) (size uint64) {
	for _, h := range s.heads[[2]string{op.Node, shard}] {
		if h.at < op.Call {
			size = max(size, h.size)
		}
	}
	return size
}
