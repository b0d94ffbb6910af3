package settlement

import (
	"fmt"

	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// A command is one entry of a shard's consensus log. The comment on each kind lists the fields that it uses.
type command struct {
	Do      deed
	Now     int64    // the ledger time at which it was proposed
	Offsets *offsets // nil in the logs of earlier versions
	Strict  bool     // false in the logs of earlier versions, which replay without checks of sums and names
	Payment string
	Body    Hash
	Client  string
	Key     string
	From    string
	To      string
	Amount  int64
	Within  int64
	Memo    string
	Quote   Quote
	Region  string
	Verdict Verdict
	State   State
	Why     string
	Commit  bool
	Order   Order
	Window  uint64
	Nets    []Net
	Item    string
	IDs     []string
	Agreed  replicated.Agreed

	Version  uint64 // of the rules that a verdict is based on
	Report   bool
	Rules    *Rules
	Previous uint64
	Base     uint64
	Balances []SavedBalance

	Unconfirmed []string

	// The leader's [settings]. Either may be 0 in the logs of earlier versions.
	KeyPeriod    int64 // nanoseconds for which payments that end in this command are kept
	KeptSegments uint64
}

type deed uint8

const (
	accept     deed = iota + 1 // Client, Key, Body, From, To, Amount, Within, Memo, Quote; or Payment, to be reversed
	screen                     // Payment, Region, Verdict; Version and Report if the region has published rules
	quote                      // Payment, Quote
	decide                     // Payment, State, Why
	forget                     // IDs: payments that have been resolved everywhere
	prepare                    // Order
	resolve                    // Payment, Commit
	closing                    // Region, Window: this shard stops posting into the window
	settle                     // Region, Window, Nets; Item only under the bug batchRerun
	plant                      // Item, From, Amount
	match                      // IDs, Unconfirmed: the two lists of a [Matched]
	correct                    // Item, From, Amount
	compact                    // no fields
	agree                      // Agreed
	adopt                      // Rules
	expire                     // Base, Balances: the entries below Base have outlived the retention period
	snapshot                   // no fields: every replica takes a snapshot
	export                     // Base: an auditor has stored the entries below Base
	expireNext                 // Previous, Base, Balances: like expire, with only the changes since Previous
)

// The flags in a command's first octet.
const (
	hasOffsets   = 0x80
	isStrict     = 0x40
	hasKeyPeriod = 0x20
)

// keptPrefix and the value of KeptSegments may precede a command's first octet, which has no flag left. No deed is 0.
const keptPrefix = 0

// pack encodes or decodes a command, depending on the direction of p. Logs of earlier versions must still decode, so each
// later field is optional: a flag or a prefix announces it, or it comes last.
func (c *command) pack(p *pack.Pack) {
	// For encoding, build the first octet from the deed and the flags. Decoding overwrites it below.
	first := byte(c.Do)
	if c.Offsets != nil {
		first |= hasOffsets
	}
	if c.Strict {
		first |= isStrict
	}
	if c.KeyPeriod != 0 {
		first |= hasKeyPeriod
	}
	// The leading octet is either the first octet itself, or keptPrefix. After that prefix come KeptSegments and then the
	// first octet.
	lead := first
	if c.KeptSegments != 0 {
		lead = keptPrefix
	}
	p.Octet(&lead)
	if lead == keptPrefix {
		p.Number(&c.KeptSegments)
		p.Octet(&first)
	} else {
		first = lead
	}
	// From here on, first has the same value in both directions.
	c.Do = deed(first &^ (hasOffsets | isStrict | hasKeyPeriod))
	c.Strict = first&isStrict != 0
	p.Signed(&c.Now)
	if first&hasOffsets != 0 {
		pack.Optional(p, &c.Offsets, (*offsets).pack)
	}
	if first&hasKeyPeriod != 0 {
		p.Signed(&c.KeyPeriod)
	}
	p.Text(&c.Payment)
	switch c.Do {
	case accept:
		c.Body.pack(p)
		p.Text(&c.Client)
		p.Text(&c.Key)
		p.Text(&c.From)
		p.Text(&c.To)
		p.Signed(&c.Amount)
		p.Signed(&c.Within)
		p.Text(&c.Memo)
		c.Quote.pack(p)
	case screen:
		p.Text(&c.Region)
		pack.Name(p, &c.Verdict)
		// Without published rules, and in older logs, the command ends after the verdict.
		if c.Version > 0 || p.Reading() && p.Left() {
			p.Number(&c.Version)
			p.Flag(&c.Report)
		}
	case quote:
		c.Quote.pack(p)
	case decide:
		pack.Name(p, &c.State)
		p.Text(&c.Why)
	case prepare:
		c.Order.pack(p)
	case resolve:
		p.Flag(&c.Commit)
	case closing, settle:
		p.Text(&c.Region)
		p.Number(&c.Window)
		pack.List(p, &c.Nets, (*Net).pack)
		p.Text(&c.Item)
	case plant, correct:
		p.Text(&c.Item)
		p.Text(&c.From)
		p.Signed(&c.Amount)
	case forget, match:
		pack.List(p, &c.IDs, packText)
		// An empty second list is omitted, so the command may end after IDs.
		if len(c.Unconfirmed) > 0 || p.Reading() && p.Left() {
			pack.List(p, &c.Unconfirmed, packText)
		}
	case agree:
		p.Number(&c.Agreed.Index)
		p.Sum(&c.Agreed.Sum)
	case adopt:
		pack.Optional(p, &c.Rules, (*Rules).pack)
		// The extension is omitted if the rules do not use it.
		if c.Rules.extended() || p.Reading() && p.Left() {
			c.Rules.packExtension(p)
		}
	case export:
		p.Number(&c.Base)
	case expireNext:
		// The rest has the layout of expire.
		p.Number(&c.Previous)
		fallthrough
	case expire:
		p.Number(&c.Base)
		pack.List(p, &c.Balances, (*SavedBalance).pack)
	}
}

func packText(s *string, p *pack.Pack) { p.Text(s) }

func (o *Order) pack(p *pack.Pack) {
	p.Text(&o.Payment)
	o.Body.pack(p)
	p.Text(&o.From)
	p.Text(&o.To)
	p.Signed(&o.Out)
	p.Signed(&o.In)
	p.Signed(&o.Residue)
	p.Text(&o.Quote)
	p.Signed(&o.Rate)
	p.Flag(&o.Refund)
	p.Signed(&o.Expires)
}

// commands is the codec of the log. Each entry is one command.
type commands struct{}

func (commands) Encode(requests []any) []byte {
	switch r := requests[0].(type) {
	case *command:
		return r.encode()
	case replicated.Agreed:
		return (&command{Do: agree, Agreed: r}).encode()
	}
	panic(fmt.Sprintf("settlement: %T is not a command", requests[0]))
}

func (commands) Decode(entry []byte) []any {
	c := decodeCommand(entry)
	switch c.Do {
	case agree:
		return []any{c.Agreed}
	case snapshot:
		return []any{replicated.Snapshot{}}
	}
	return []any{c}
}

func (c *command) encode() []byte { return pack.Bytes(c.pack) }

func decodeCommand(data []byte) *command {
	c := new(command)
	pack.Share(data, c.pack)
	return c
}
