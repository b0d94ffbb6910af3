package settlement

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
)

// byClient returns a violation that op shows. The reason starts with the time of the reply and the client, which is the
// subject of format.
func byClient(op *history.Op, format string, args ...any) history.Result {
	return history.Refuted(judging.Cite(op), "at %s, client %s %s", judging.Seconds(op.Return), op.Client, fmt.Sprintf(format, args...))
}

// byNode returns a violation that e shows. The reason starts with the time and the node, which is the subject of format.
func byNode(e *history.Event, format string, args ...any) history.Result {
	return history.Refuted(nil, "at %s, node %s %s", judging.Seconds(e.At), e.Node, fmt.Sprintf(format, args...))
}

// citing adds operations to those that a violation points at. It ignores nil.
func citing(r history.Result, ops ...*history.Op) history.Result {
	for _, op := range ops {
		if op != nil {
			r.Ops = append(r.Ops, judging.Cite(op)...)
			r.Background = slices.DeleteFunc(r.Background, func(i int) bool { return i == op.Index })
		}
	}
	slices.Sort(r.Ops)
	r.Ops = slices.Compact(r.Ops)
	return r
}

// withEntries adds entries to the evidence of a violation, and cites the requests that caused them. It ignores nil.
func (f *facts) withEntries(r history.Result, entries ...*ledger.Entry) history.Result {
	entries = slices.DeleteFunc(entries, func(e *ledger.Entry) bool { return e == nil })
	evidence := entryEvidence(entries...)
	maps.Copy(evidence, r.Evidence)
	r.Evidence = evidence
	for _, e := range entries {
		r.Keys = append(r.Keys, entryKey(e))
		r = judging.Against(f.h, r, f.causeOf(e))
	}
	return r
}

// causeOf returns the request that caused an entry, or nil if the shard logged the entry by itself.
func (f *facts) causeOf(e *ledger.Entry) *history.Op {
	if e.Payment != "" {
		return f.request(f.book.Payments[e.Payment])
	}
	return judging.Last(f.h, f.latest(e), func(op *history.Op) bool {
		switch in := op.In.(type) {
		case s.Plant:
			return e.Kind == "planted" && in.Shard == e.Shard && in.Item == e.Item
		case s.Reconcile:
			return e.Kind == "corrected"
		case s.Compact:
			return e.Kind == "compacted" && in.Shard == e.Shard && e.Why != s.RetentionEnded
		case s.SetRules:
			return e.Kind == "ruled" && in.Rules.Region == e.Region && in.Rules.Version == e.Size
		case s.CloseWindow:
			out, _ := op.Out.(s.WindowClosed)
			window := cmp.Or(out.Window, in.Window)
			return (e.Kind == "closed" || e.Kind == "settled") && in.Region == e.Region && window == e.Size
		}
		return false
	})
}

// breach returns a violation of the ledger's rules. The reason names the client that requested the entry's payment, or
// else the client that read the entry.
func (f *facts) breach(b *ledger.Breach) history.Result {
	if r, ok := f.paidTwice(b); ok {
		return r
	}
	r := history.Refuted(nil, "%s", b.String()).As(b.Anomaly)
	at, shown := f.entries[b.Shard][b.Index]
	if !shown {
		return r
	}
	read := &f.h.Ops[at.op]
	source := readText(read, "the entry")
	if e := f.entry(b.Shard, b.Index); e != nil {
		other := f.conflicting(b.Anomaly, e)
		r = f.withEntries(r, e, other)
		if request := f.request(f.book.Payments[e.Payment]); request != nil {
			_, key := named(request.In)
			source = fmt.Sprintf("client %s first sent key %q at %s", request.Client, key, judging.Seconds(request.Call))
			r = citing(r, request, f.request(f.rival(b.Rule, e)))
		}
		if b.Rule == ledger.Exchange {
			r = judging.Against(f.h, r, f.quoted[e.Quote.ID])
		}
		if b.Rule == ledger.Window {
			r.Keys = append(r.Keys, windowKeys(e)...)
		}
		if other != nil && b.Anomaly == anomaly.InvalidEntry && f.readOf(other) != nil { // the reads may show two logs
			source = readText(read, "the entry") + ", and " + readText(f.readOf(other), fmt.Sprint("entry ", other.Index))
			r = judging.Against(f.h, r, f.readOf(other))
		}
	}
	r.Reason += "; " + source
	return citing(r, read)
}

// readText says where a client observed an entry.
func readText(read *history.Op, entry string) string {
	return fmt.Sprintf("client %s read %s from node %s at %s", read.Client, entry, read.Node, judging.Seconds(read.Return))
}

// windowKeys returns the names of an entry's settlement windows in the events of a trace.
func windowKeys(e *ledger.Entry) (keys []string) {
	windows := e.Windows
	if e.Kind == "closed" || e.Kind == "settled" {
		windows = []ledger.Place{{Region: e.Region, Window: e.Size}}
	}
	for _, w := range windows {
		keys = append(keys, fmt.Sprintf("window %d of region %s", w.Window, w.Region))
	}
	return keys
}

// conflicting returns the other entry that is part of an anomaly of the entry e, or nil.
func (f *facts) conflicting(harm string, e *ledger.Entry) *ledger.Entry {
	p := cmp.Or(f.book.Payments[e.Payment], &ledger.Payment{})
	switch harm {
	case anomaly.PartialPayment, anomaly.ConflictingOutcome, anomaly.LeakedReservation:
		return p.Decided
	case anomaly.InvalidReversal:
		return cmp.Or(p.Original, &ledger.Payment{}).Accepted
	case anomaly.AppliedTwice:
		return f.firstApplication(p, e)
	case anomaly.ReusedQuote:
		return cmp.Or(f.rival(ledger.Exchange, e), &ledger.Payment{}).Accepted
	case anomaly.InvalidEntry:
		if previous := f.entry(e.Shard, e.Index-1); previous != nil && e.Time < previous.Time {
			return previous
		}
	}
	return nil
}

// firstApplication returns the earlier entry that had the same effect as e, or nil. e belongs to the payment p, which
// is empty if e has no payment.
func (f *facts) firstApplication(p *ledger.Payment, e *ledger.Entry) *ledger.Entry {
	for _, o := range f.book.Logs[e.Shard].Entries {
		if o.Index >= e.Index || o.Kind != e.Kind {
			continue
		}
		other := f.book.Payments[o.Payment]
		sameReversal := p.Original != nil && other != nil && other.Original == p.Original && o.State == e.State
		sameSubject := o.Payment == e.Payment && o.Item == e.Item && o.Size == e.Size
		if sameSubject || sameReversal {
			return o
		}
	}
	return nil
}

// entryKey returns the name of an entry in the events of a trace, by which lab explain follows the entry.
func entryKey(e *ledger.Entry) string { return fmt.Sprint("ledger entry ", e.Index) }

// rival returns the payment that competes with the payment of an entry under a rule, or nil: the last payment to change
// the account that is overdrawn, or the payment that used the same quote.
func (f *facts) rival(rule ledger.Rule, e *ledger.Entry) *ledger.Payment {
	accepted := cmp.Or(f.book.Payments[e.Payment], &ledger.Payment{}).Accepted
	switch {
	case accepted == nil:
	case rule == ledger.Exchange && accepted.Quote.ID != "":
		for _, p := range f.book.Order {
			if p.Accepted != accepted && p.Accepted.Quote.ID == accepted.Quote.ID {
				return p
			}
		}
	case rule == ledger.Overdraft && ledger.Shard(accepted.From) == e.Shard:
		for _, v := range slices.Backward(f.book.Accounts[accepted.From]) {
			if v.Index >= e.Index {
				continue
			}
			if p := f.paymentAt(e.Shard, v.Index); p != nil && p.ID != e.Payment {
				return p
			}
		}
	}
	return nil
}

// paymentAt returns the payment that an entry belongs to, or nil.
func (f *facts) paymentAt(shard string, index uint64) *ledger.Payment {
	if e := f.entry(shard, index); e != nil {
		return f.book.Payments[e.Payment]
	}
	return nil
}

// readOf returns the first operation that read an entry, or nil.
func (f *facts) readOf(e *ledger.Entry) *history.Op {
	if at, shown := f.entries[e.Shard][e.Index]; shown {
		return &f.h.Ops[at.op]
	}
	return nil
}

// paidTwice returns the violation for a key that was accepted twice. It cites the request behind each payment, and its
// evidence is the entries that accepted and decided them. ok is false for another breach, or if no request is found.
func (f *facts) paidTwice(b *ledger.Breach) (r history.Result, ok bool) {
	i := slices.IndexFunc(f.book.Order, func(p *ledger.Payment) bool {
		return p.Accepted.Shard == b.Shard && p.Accepted.Index == b.Index
	})
	if b.Rule != ledger.Once || i < 0 {
		return r, false
	}
	all := f.payments(nameOf(f.book.Order[i]))
	second := slices.Index(all, f.book.Order[i])
	if second < 1 {
		return r, false
	}
	r = history.Refuted(nil, "%s", b.String()).As(b.Anomaly)
	if all[second-1].State() == "posted" && all[second].State() == "posted" {
		r = chargedTwice(r)
	}
	var entries []*ledger.Entry
	for _, p := range all[second-1 : second+1] {
		if op := f.requestOf(p, r.Ops); op != nil && !slices.Contains(r.Ops, op.Index) {
			reply := "got no payment in reply"
			if paid, is := op.Out.(s.Paid); is {
				reply = "got payment " + paid.Payment
			}
			r.Reason += fmt.Sprintf("; client %s sent the key at %s and %s from node %s", op.Client, judging.Seconds(op.Call), reply, op.Node)
			r = citing(r, op)
		}
		entries = append(entries, p.Accepted)
		if p.Decided != nil {
			entries = append(entries, p.Decided)
		}
	}
	if len(r.Ops) == 0 {
		return r, false
	}
	if len(f.asked[nameOf(all[0])].ops) == 1 {
		r.Reason += "; no other operation has this key, so retries or duplicates of that request started both payments"
	}
	r.Evidence = entryEvidence(entries...)
	return r, true
}

// chargedTwice turns the violation that a key has two payments into the graver one that both moved money.
func chargedTwice(r history.Result) history.Result {
	r.Reason += "; both payments were posted"
	return r.As(anomaly.DoubleCharge)
}

// requestOf returns the first request that was answered with p. If there is none, it returns the first request with p's
// key and body that is not yet cited, preferring one that got no payment in reply, or nil.
func (f *facts) requestOf(p *ledger.Payment, cited []int) *history.Op {
	w := f.asked[nameOf(p)]
	if w == nil {
		return nil
	}
	var unanswered, other *history.Op
	for k, i := range w.ops {
		op := &f.h.Ops[i]
		switch paid, answered := op.Out.(s.Paid); {
		case answered && paid.Payment == p.ID:
			return op
		case w.bodies[k] != p.Accepted.Body || slices.Contains(cited, op.Index):
		case answered:
			other = cmp.Or(other, op)
		default:
			unanswered = cmp.Or(unanswered, op)
		}
	}
	return cmp.Or(unanswered, other)
}

// bodyDifference returns the first field in which a request differs from an earlier one, as a suffix with both values.
// It returns "" if the earlier request is nil, or if no field that it names differs.
func bodyDifference(op, earlier *history.Op) string {
	if earlier == nil {
		return ""
	}
	fields := func(request any) []string {
		if in, is := request.(s.Reverse); is {
			return []string{"reverses payment " + in.Payment}
		}
		in, _ := request.(s.Pay)
		limit := "has the default time limit"
		if in.Within != 0 {
			limit = fmt.Sprintf("has a time limit of %d ms", in.Within)
		}
		quote := "has no quote"
		if in.Quote != nil {
			quote = fmt.Sprintf("has the quote %q", in.Quote.ID)
		}
		return []string{
			"pays from " + in.From, "pays to " + in.To, fmt.Sprint("has the amount ", in.Amount),
			fmt.Sprintf("has the memo %q", in.Memo), limit, quote,
		}
	}
	now, first := fields(op.In), fields(earlier.In)
	for i := range min(len(now), len(first)) {
		if now[i] != first[i] {
			return fmt.Sprintf("; this request %s, but that of client %s %s", now[i], earlier.Client, first[i])
		}
	}
	return ""
}

// entryEvidence returns entries as readable evidence. Clients read them only as canonical bytes.
func entryEvidence(entries ...*ledger.Entry) map[string]any {
	evidence := map[string]any{}
	for _, e := range entries {
		evidence[fmt.Sprintf("entry %d of %s", e.Index, e.Shard)] = entryText(e)
	}
	return evidence
}

func entryText(e *ledger.Entry) string {
	parts := []string{e.Kind}
	for _, field := range [][2]string{{"payment", e.Payment}, {"state", e.State}, {"verdict", e.Verdict}, {"reason", e.Why}} {
		if field[1] != "" {
			parts = append(parts, field[0]+" "+field[1])
		}
	}
	if e.Key != "" {
		parts = append(parts, name{e.Client, e.Key}.String())
	}
	if e.From != "" {
		parts = append(parts, fmt.Sprintf("%d from %s to %s", e.Amount, e.From, e.To))
	}
	for _, leg := range e.Legs {
		parts = append(parts, fmt.Sprintf("%s %+d", leg.Account, leg.Amount))
	}
	return strings.Join(parts, ", ")
}

// netsText formats the totals of a window.
func netsText(nets []ledger.Net) string {
	var parts []string
	for _, n := range nets {
		parts = append(parts, fmt.Sprintf("%s %d out and %d in by %s",
			n.Currency, n.Out, n.In, plural.Count(n.Count, "payment")))
	}
	return "(" + cmp.Or(strings.Join(parts, ", "), "no payments") + ")"
}

// byEntry returns a violation that an entry of a log shows.
func (f *facts) byEntry(e *ledger.Entry, format string, args ...any) history.Result {
	return f.breach(&ledger.Breach{Shard: e.Shard, Index: e.Index, What: fmt.Sprintf(format, args...)})
}

// typeName returns the name of a message's type, as in "GetBalance".
func typeName(message any) string {
	name := fmt.Sprintf("%T", message)
	return name[strings.LastIndexByte(name, '.')+1:]
}

// ledgerSeconds formats a difference of ledger times.
func ledgerSeconds(nanoseconds int64) string { return judging.Seconds(time.Duration(nanoseconds)).Text }

// unreadLogs is the reason for an unknown verdict on a guarantee that needs the end of every log.
const unreadLogs = "the auditing clients did not read all shard logs to the end"
