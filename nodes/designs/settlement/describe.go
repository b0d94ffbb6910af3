package settlement

import (
	"cmp"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"faultlab/internal/plural"
	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// description is [replicated.Design.Describe]. It gives a message, event or log record one line of text for traces. Keys
// has the payments, accounts and idempotency keys by which lab explain follows a request through the system.
func description(v any) (d nodes.Description) {
	switch v := v.(type) {
	case *command:
		// An entry of a shard's Raft log.
		return v.description()
	case Pay:
		// The client does not know the payment's name yet, so the idempotency key and the accounts identify the request.
		d = describe.Text("%d from %s to %s (key %s of %s)", v.Amount, v.From, v.To, v.Key, v.Client)
		d.Keys = describe.AddKeys(nil, v.Key, v.From, v.To)
		if v.Quote != nil {
			d.Text += ", quote " + v.Quote.ID
		}
		d.Text += describe.If(v.Within != 0, fmt.Sprintf(", expires after %d ms", v.Within)) + memoText(v.Memo)
	case Reverse:
		d = describe.Text("payment %s (key %s of %s)", v.Payment, v.Key, v.Client)
		d.Keys = describe.AddKeys(nil, v.Key, v.Payment)
	case Paid:
		d = onPayment(v.Payment, "is %s%s", v.State, whyText(v.Why))
	case Conflict:
		d.Text = v.Why
	case NoQuote:
		d.Text = v.Why
	case GetBalance:
		d.Text, d.Keys = v.Account, []string{v.Account}
	case Balance:
		d = describe.Text("%s has %d posted and %d reserved, after %s",
			v.Account, v.Posted, v.Pending, plural.Count(int(v.Size), "entry"))
		d.Keys = []string{v.Account}
	case GetStatement:
		d.Keys = []string{v.Account}
	case Statement:
		d = describe.Text("%s goes from %d to %d in %s since entry %d, %s",
			v.Account, v.Opening, v.Closing, plural.Count(len(v.Lines), "line"), v.From, v.Head.text())
		d.Keys = []string{v.Account}
	case Quote:
		d.Text = v.text()
	case Issued:
		d.Text = v.Quote.text()
	case PriceQuote:
		d = describe.Text("%s to %s for %s, as of %s", v.From, v.To, v.Client, timeText(v.AsOf))
	case Priced:
		// The reply has either a quote, or the reason why there is none.
		if d.Text = "no quote" + whyText(v.Why); v.Quote != nil {
			d.Text = v.Quote.text()
		}
	case Head:
		d.Text, d.Group = v.text(), v.Shard
	case Receipt:
		d = v.Entry.description()
		d.Text += "; proof under " + v.Head.text()
	case Proof:
		d.Text, d.Group = "proof under "+v.Head.text(), v.Head.Shard
	case SetRules:
		d = description(v.Rules)
	case Rules:
		d.Text = v.name() + v.content()
	case GetEntries:
		d.Text, d.Group = fmt.Sprintf("up to %d entries of %s from entry %d", v.Count, v.Shard, v.First), v.Shard
	case Fetch:
		d.Text, d.Group = fmt.Sprintf("segment %d of %s", v.Segment, v.Shard), v.Shard
		d.Text += describe.If(v.Offset > 0, fmt.Sprint(" from item ", v.Offset))
	case Scrubbed:
		d = describe.Text("node %s read %s, newly found %s, and has yet to fetch %s", v.Node,
			plural.Count(int(v.Entries), "entry"), plural.Count(int(v.Damaged), "damaged segment"),
			plural.Count(int(v.Missing), "entry"))
	case GetHead:
		d.Text, d.Group = "of "+v.Shard+describe.If(v.Size > 0, fmt.Sprintf(" at %d entries", v.Size)), v.Shard
	case WindowClosed:
		d = describe.Text("window %d of region %s, settled in ledger entry %d%s", v.Window, v.Region, v.Order, netsText(v.Nets))
	case ShardClosed:
		d = describe.Text("window %d in shard %s%s", v.Window, v.Part, netsText(v.Nets))
	case Reconciled:
		d.Text = cmp.Or(describe.Clauses(v.Breaks, Break.text), "no breaks")
	case Items:
		d.Text = cmp.Or(describe.Clauses(v.All, Break.text), "no unmatched items")
	case CorrectBreak:
		d.Text = v.Break.text()
	case Damaged:
		// Only the damage to a segment has a count.
		entries := fmt.Sprintf("%s from %d in ", plural.Count(int(v.Count), "ledger entry"), v.First)
		d.Text, d.Group = describe.If(v.Count > 0, entries)+"log "+v.Log+": "+v.How, v.Shard
	case Repaired:
		d.Text, d.Group = fmt.Sprintf("segment %d of %s, with the copy of %s", v.Segment, v.Shard, v.From), v.Shard
	case Consistency:
		d.Text, d.Group = fmt.Sprintf("proof that %s extends %s", v.New.text(), v.Old.text()), v.Shard
	case Entries:
		d = entriesDescription(v.Shard, v.Entries)
		if n := uint64(len(v.Entries)); n > 1 { // the body has the first and the last entries
			d.Text = fmt.Sprintf("%d to %d of %s", v.First, v.First+n-1, v.Shard)
		}
		d.Text += describe.If(v.Base > 0, fmt.Sprint(", compacted before entry ", v.Base))
	case Fetched:
		d = entriesDescription(v.Shard, v.Entries)
		d.Text = fmt.Sprintf("segment %d, %s", v.Segment, d.Text) +
			describe.If(len(v.Leaves) > 0, fmt.Sprintf(", %d leaf hashes", len(v.Leaves)))
	case Prepare:
		// This case and the next four are the two-phase commit between shards. They all have the payment's name as a key.
		d = v.Order.description()
	case Vote:
		if d = onPayment(v.Payment, "is reserved in %s: yes", v.Participant); !v.Yes {
			d = onPayment(v.Payment, "is refused by %s%s", v.Participant, whyText(v.Why))
		}
	case Resolve:
		d = onPayment(v.Payment, "with %s", outcomeText(v.Commit))
	case Resolved:
		d = onPayment(v.Payment, "is finished in %s", v.Participant)
	case Query:
		d = onPayment(v.Payment, "is still reserved in %s, which asks for the outcome", v.Participant)
	case Screen:
		rules := "without rules"
		if v.Rules != nil {
			rules = "by " + v.Rules.name()
		}
		d = onPayment(v.Payment, "in region %s %s, %d from %s to %s", v.Region, rules, v.Amount, v.From, v.To)
		if v.Credit != 0 {
			d.Text += fmt.Sprint(", credited amount ", v.Credit)
		} else if v.Rules != nil && len(v.Rules.DestinationLimits) > 0 {
			d.Text += ", no credited amount"
		}
	case Screening:
		d = onPayment(v.Payment, "in region %s: %s", v.Region, verdictText(v.Verdict, v.Version, v.Report))
	case Screened:
		d = onPayment(v.Payment, "in region %s: %s", v.Region, v.Verdict)
	case Durable:
		d = onPayment(v.Payment, "is acknowledged, and is on the disks of %v", v.Nodes)
		d.Group = v.Shard
	case Notified:
		d = onPayment(v.Payment, "is %s", v.State)
	case Digest:
		// Digest and Scanned also occur in an idle ledger, so they are routine.
		d.Text, d.Group, d.Routine = fmt.Sprintf("state checksum %s after entry %d", describe.Sum(v.Sum), v.Index), v.Shard, true
	case Scanned:
		d.Group, d.Routine = v.Shard, true
	case nodes.LogRecord:
		// A write to a disk. Only the records of the ledger's own logs are described here.
		return recordDescription(v)
	case replicated.SavedState:
		// A snapshot is too large to show, so the text only counts its content.
		var s saved
		pack.Share(v.Data, s.pack)
		d = describe.Text("%s, the idempotency keys of %s",
			plural.Count(len(s.Accounts), "account"), plural.Count(len(s.Payments), "payment"))
	}
	return d
}

func (c *command) description() (d nodes.Description) {
	switch c.Do {
	case accept:
		pay := Pay{Client: c.Client, Key: c.Key, From: c.From, To: c.To, Amount: c.Amount, Memo: c.Memo}
		if c.Quote.ID != "" {
			pay.Quote = &c.Quote
		}
		if pay.BodyHash() != c.Body { // the client chose the deadline; otherwise c.Within is the ledger's default
			pay.Within = c.Within / int64(time.Millisecond)
		}
		var request any = pay
		if c.Payment != "" {
			request = Reverse{c.Client, c.Key, c.Payment}
		}
		d = description(request)
		d.Type, d.Body = describe.Type(request), request
		return d
	case screen:
		d = description(Screening{Payment: c.Payment, Region: c.Region, Verdict: c.Verdict, Version: c.Version, Report: c.Report})
	case quote:
		d = onPayment(c.Payment, "with %s%s", c.Quote.text(), atText(c.Now))
	case decide:
		// The state is a proposal: the payment may have ended or expired when the command is applied.
		d = onPayment(c.Payment, "with the proposed state %s%s", c.State, whyText(c.Why))
		d.Text += describe.If(c.State == Expired, atText(c.Now))
	case forget:
		d.Text = "the finished payments " + describe.List(c.IDs)
	case prepare:
		d = c.Order.description()
	case resolve:
		d = onPayment(c.Payment, "with %s", outcomeText(c.Commit))
	case closing, settle:
		d = describe.Text("window %d of region %s%s", c.Window, c.Region, netsText(c.Nets))
	case plant, correct:
		d = describe.Text("the break %s: %d on %s", c.Item, c.Amount, c.From)
	case match:
		d.Text = "the items " + describe.List(c.IDs)
	case compact:
		d.Text = "old ledger entries"
	case adopt:
		d = description(*c.Rules)
	case expire, expireNext:
		d = describe.Text("the ledger entries before %d", c.Base)
	case export:
		d = describe.Text("of the ledger entries before %d is confirmed", c.Base)
	}
	d.Type = deedNames[c.Do]
	d.Body = struct {
		Payment string `json:"payment,omitempty"`
		Clock   string `json:"leader_clock"`
		Order   Order  `json:"order,omitzero"`
		State   State  `json:"state,omitempty"`
		Nets    []Net  `json:"nets,omitempty"`
	}{cmp.Or(c.Payment, c.Order.Payment), timeText(c.Now), c.Order, c.State, c.Nets}
	return d
}

var deedNames = map[deed]string{
	screen: "screen", quote: "quote", decide: "decide", forget: "forget", prepare: "prepare", resolve: "resolve",
	closing: "close", settle: "settle", plant: "plant", match: "match", correct: "correct", compact: "compact",
	adopt: "adopt", expire: "expire", expireNext: "expire", export: "export", snapshot: "snapshot", agree: "agree",
}

// recordDescription describes a record of the ledger's own logs. Their names are a shard, a dot and a suffix.
func recordDescription(r nodes.LogRecord) (d nodes.Description) {
	shard, suffix, ours := strings.Cut(r.Log, ".")
	switch {
	case !ours:
		return d
	case len(r.Data) == 1:
		d.Type, d.Text, d.Routine = "ledger.marker", "an empty record, before the log is replaced", true // see replaceLog
	case r.Snapshot:
		d = describe.Opaque(r, "ledger")
	case suffix == "blocks":
		var b Block
		d = describe.Text("a damaged block of %d bytes", len(r.Data)) // as a Flip writes it
		if describe.Try(func() { pack.Read(r.Data[:len(r.Data)-ed25519.SignatureSize], b.pack) }) {
			d = describe.Text("signed block %d, up to ledger entry %d, root #%x", b.Number, b.Size, b.Root[:4])
			d.Body = b
		}
		d.Type = "ledger.block"
	default:
		e := ParseEntry(r.Data)
		d = e.description()
		d.Type, d.Body = "ledger.entry", e.shown()
	}
	d.Group = shard
	return d
}

// entriesDescription describes canonical entries of a shard.
func entriesDescription(shard string, canonical [][]byte) nodes.Description {
	d := nodes.Description{Group: shard, Keys: []string{}}
	d.Text = plural.Count(len(canonical), "ledger entry") + describe.If(len(canonical) > 0, ": ")
	var shown []any
	d.Text += describe.Join(canonical, nodes.BatchSeparator, func(data []byte) string {
		text := describe.Bytes(data)
		describe.Try(func() {
			e := ParseEntry(data)
			text, shown = e.description().Text, append(shown, e.shown())
		})
		return text
	})
	d.Body = map[string]any{"shard": shard, "count": len(canonical), "first_and_last_entries": shown}
	return d
}

// shown returns the entry for a trace, without the quote if it has none.
func (e *Entry) shown() any {
	return struct {
		*Entry
		Quote Quote `json:"quote,omitzero"`
	}{e, e.Quote}
}

func (e *Entry) description() nodes.Description {
	d := nodes.Description{Group: e.Shard, Keys: describe.AddKeys(nil, e.Payment, e.Key, e.From, e.To)}
	d.Text = fmt.Sprintf("ledger entry %d: %s", e.Index, e.Kind) + describe.If(e.Payment != "", " payment "+e.Payment)
	switch e.Kind {
	case KindAccepted:
		pay := Pay{Client: e.Client, Key: e.Key, From: e.From, To: e.To, Amount: e.Amount, Memo: e.Memo}
		d.Text += ", " + description(pay).Text + describe.If(e.Reverses != "", ", reverses "+e.Reverses)
		if e.Quote.ID != "" {
			d.Text += fmt.Sprintf(", quote %s valid until %s%s", e.Quote.ID, timeText(e.Quote.Until), atText(e.Time))
		}
	case KindScreened:
		d.Text += fmt.Sprintf(" in region %s, %s", e.Region, verdictText(e.Verdict, e.Size, e.Why == Reported))
	case KindQuoted:
		d.Text += ", " + e.Quote.text() + atText(e.Time)
	case KindDecided:
		d.Text += ", " + string(e.State) + whyText(e.Why) + describe.If(e.State == Expired, atText(e.Time))
	case KindClosed, KindSettled:
		d.Text += fmt.Sprintf(" window %d of region %s%s", e.Size, e.Region, netsText(e.Nets))
	case KindPlanted, KindCorrected:
		d.Text += " the break " + e.Item
	case KindRuled:
		rules := Rules{Region: e.Region, Version: e.Size}
		d.Text += ", " + rules.name()
		if json.Unmarshal([]byte(e.Memo), &rules) == nil {
			d.Text += rules.content()
		}
	case KindCompacted:
		d.Text += fmt.Sprintf(" the entries before %d", e.Size) + whyText(e.Why)
	case KindPosted:
		d.Text += describe.If(len(e.Windows) > 0, " in ") + describe.Join(e.Windows, " and ", func(p Place) string {
			return fmt.Sprintf("window %d of %s", p.Window, p.Region)
		})
	}
	for _, leg := range e.Legs {
		d.Text, d.Keys = fmt.Sprintf("%s, %s %+d", d.Text, leg.Account, leg.Amount), describe.AddKeys(d.Keys, leg.Account)
	}
	return d
}

// onPayment returns a description whose text starts with the payment, and whose key is the payment.
func onPayment(payment, format string, args ...any) nodes.Description {
	return nodes.Description{Text: "payment " + payment + " " + fmt.Sprintf(format, args...), Keys: []string{payment}}
}

func (o Order) description() nodes.Description {
	d := onPayment(o.Payment, "to take %d from %s and give %d to %s", o.Out, o.From, o.In, o.To)
	d.Text += describe.If(o.Quote != "", ", at the rate of quote "+o.Quote)
	d.Keys = describe.AddKeys(d.Keys, o.From, o.To)
	return d
}

func (r Rules) name() string {
	return fmt.Sprintf("version %d of the rules of region %s", r.Version, r.Region)
}

// content returns a clause for each rule, as a suffix.
func (r Rules) content() (text string) {
	limits := func(all []Limit, side string) {
		for _, l := range all {
			text += describe.If(l.Max > 0, fmt.Sprintf(", deny cross-border %s above %d %s", side, l.Max, l.Currency)) +
				describe.If(l.Report > 0, fmt.Sprintf(", report %s from %d %s", side, l.Report, l.Currency))
		}
	}
	limits(r.Limits, "debits")
	limits(r.DestinationLimits, "credits")
	for _, c := range r.Blocked {
		text += fmt.Sprintf(", deny payments from %s to %s", c.From, c.To)
	}
	return text + describe.If(r.Audited, ", compact only exported entries")
}

func (q Quote) text() string {
	return fmt.Sprintf("quote %s, %s to %s at %g, valid until %s", q.ID, q.From, q.To, float64(q.Rate)/RateUnit, timeText(q.Until))
}

func (h Head) text() string {
	return fmt.Sprintf("the tree of %s with %d entries and root #%x", h.Shard, h.Size, h.Root[:4])
}

func (b Break) text() string {
	return fmt.Sprintf("item %s of %d on %s", b.Item, b.Amount, b.Account) + describe.If(b.Matched, " (matched)")
}

// netsText returns the totals of a window as a suffix.
func netsText(nets []Net) string {
	return describe.If(len(nets) > 0, ": ") + describe.Clauses(nets, func(n Net) string {
		return fmt.Sprintf("%s %d out and %d in", n.Currency, n.Out, n.In)
	})
}

func verdictText(v Verdict, version uint64, report bool) string {
	if version == 0 {
		return string(v) + describe.If(report, " and report") + " without rules"
	}
	reporting := describe.If(report, " and report") + describe.If(!report && v == Allow, " without a report")
	return fmt.Sprintf("%s%s under rules version %d", v, reporting, version)
}

func outcomeText(commit bool) string {
	if commit {
		return "a commit"
	}
	return "an abort"
}

func whyText(why string) string { return describe.If(why != "", ": "+why) }

// memoText returns a short memo, or the size of a long one, as a suffix.
func memoText(memo string) string {
	const maxBytes = 16
	if len(memo) > maxBytes {
		return ", a memo of " + plural.Count(len(memo), "byte")
	}
	return describe.If(memo != "", fmt.Sprintf(", memo %q", memo))
}

// atText returns the ledger time of a step as a suffix.
func atText(ns int64) string { return ", at ledger time " + timeText(ns) }

// timeText returns a ledger time as a time of day.
func timeText(ns int64) string { return time.Unix(0, ns).UTC().Format("15:04:05.000") }
