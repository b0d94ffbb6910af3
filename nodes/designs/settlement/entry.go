package settlement

import (
	"crypto/sha256"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// Every value that is hashed or signed has exactly one encoding, the canonical one. Fields are in the order of this file, and
// zero fields are never omitted.
//
//   - A number is an unsigned varint (encoding/binary), and a signed number is a zigzag varint.
//   - A boolean is one octet, 0 or 1.
//   - A string or list is its length as a number, followed by its content.
//   - A Hash is its 32 octets.

// An Entry is one leaf of a shard's log. Which fields matter depends on Kind; the others are zero.
type Entry struct {
	Shard   string `json:"shard" doc:"The shard."`
	Index   uint64 `json:"index" doc:"The position in the log, from 0, without gaps."`
	Time    int64  `json:"time" doc:"The ledger time in nanoseconds. It never decreases, and it advances like true time while the clocks are right."`
	Kind    Kind   `json:"kind" enum:"accepted,screened,quoted,decided,prepared,posted,released,closed,settled,planted,corrected,compacted,ruled" doc:"What the entry records. The fields that a kind does not use are zero."`
	Payment string `json:"payment,omitempty" doc:"The id of the payment, in every entry of a payment."`
	Body    Hash   `json:"body" doc:"The body hash of the client's request, in every entry of a payment, in hexadecimal."`

	Client   string  `json:"client,omitempty" doc:"In accepted: the client."`
	Key      string  `json:"key,omitempty" doc:"In accepted: the idempotency key."`
	From     string  `json:"from,omitempty" doc:"In accepted: the source account."`
	To       string  `json:"to,omitempty" doc:"In accepted: the destination account."`
	Amount   int64   `json:"amount,omitempty" doc:"In accepted: the amount."`
	Memo     string  `json:"memo,omitempty" doc:"In accepted: the memo. In ruled: the rules as JSON."`
	Expires  int64   `json:"expires,omitempty" doc:"In accepted: the ledger time after which the payment expires."`
	Reverses string  `json:"reverses,omitempty" doc:"In accepted: the payment that this one reverses."`
	Quote    Quote   `json:"quote" doc:"In accepted: the client's quote. In quoted: the ledger's quote. In posted: the id and rate of the quote that was used."`
	Region   string  `json:"region,omitempty" doc:"In screened, closed, settled and ruled: the region."`
	Verdict  Verdict `json:"verdict,omitempty" enum:"allow,deny,review" doc:"In screened: the verdict of the region's compliance service."`
	State    State   `json:"state,omitempty" enum:"accepted,posted,voided,expired,parked" doc:"In decided: the final state."`
	Why      string  `json:"why,omitempty" doc:"In decided: the reason, unless the payment is posted. For insufficient funds it is \"not enough on \" and the account. In screened: \"reported\" at a reporting threshold. In compacted: \"retention\" if automatic."`
	Windows  []Place `json:"windows,omitempty" doc:"In posted: the windows in which the payment counts."`
	Legs     []Leg   `json:"legs,omitempty" doc:"In prepared, posted, settled, planted and corrected: the legs. They sum to zero in each currency."`
	Nets     []Net   `json:"nets,omitempty" doc:"In closed: the shard's totals of the window. In settled: the region's totals."`
	Item     string  `json:"item,omitempty" doc:"In planted and corrected: the name of the break."`
	Size     uint64  `json:"size,omitempty" doc:"In closed and settled: the number of the window. In compacted: the new base. In ruled and screened: the version of the rules."`
}

// Kind is the type of an entry.
type Kind string

const (
	// In the client's home shard.
	KindAccepted Kind = "accepted" // Client, Key, From, To, Amount, Memo, Expires, Reverses; Quote if the client sent one
	KindScreened Kind = "screened" // Region, Verdict: once for each region involved, before the decision; Size, Why
	KindQuoted   Kind = "quoted"   // Quote: a quote that the ledger requested
	KindDecided  Kind = "decided"  // State, Why: the one final state of the payment
	// In each shard that holds one of the payment's accounts.
	KindPrepared Kind = "prepared" // Legs: the legs to be posted; a negative leg on a client's account is reserved
	KindPosted   Kind = "posted"   // Legs, Windows; Quote.ID and Quote.Rate if the currencies differ
	KindReleased Kind = "released" // the reservation is cancelled
	// For settlement windows.
	KindClosed  Kind = "closed"  // Region, Size (the window's number), Nets: this shard stops posting into it
	KindSettled Kind = "settled" // Region, Size (the window's number), the region's Nets, Legs; in its first shard
	// For reconciliation and maintenance.
	KindPlanted   Kind = "planted"   // Item, Legs: a break, like a wrong manual booking
	KindCorrected Kind = "corrected" // Item, Legs: a compensating entry
	KindCompacted Kind = "compacted" // Size: entries below are replaced by hashes and balances; Why
	// In every shard.
	KindRuled Kind = "ruled" // Region, Size (the version), Memo (the Rules as JSON)
)

// The values of Why in entries other than decisions. In a screened entry, Size is the version of the rules that were
// applied, or 0 if the region had published none.
const (
	Reported       = "reported"  // in screened: the payment is allowed, and reaches the region's reporting threshold
	RetentionEnded = "retention" // in compacted: the shard compacted by itself, and not on request
)

// A Leg is a change of an account's posted balance. In every entry that posts, legs sum to zero for each currency.
type Leg struct {
	Account string `json:"account" doc:"The account."`
	Amount  int64  `json:"amount" doc:"The change of its posted balance."`
}

// A Place is the window of a region in which a payment is posted.
type Place struct {
	Region string `json:"region" doc:"The region."`
	Window uint64 `json:"window" doc:"The number of the window."`
}

// A Block is a run of consecutive entries, and one link in the hash chain. The knob block-entries sets its length.
type Block struct {
	Shard  string `json:"shard"`
	Number uint64 `json:"number"` // from 0
	Size   uint64 `json:"size"`   // entries up to its end
	Root   Hash   `json:"root"`   // of the tree of that size
	Prev   Hash   `json:"prev"`   // hash of the previous block; zero in the first
	Time   int64  `json:"time"`   // ledger time of its last entry
}

func (e *Entry) pack(p *pack.Pack) {
	p.Text(&e.Shard)
	p.Number(&e.Index)
	p.Signed(&e.Time)
	pack.Name(p, &e.Kind)
	p.Text(&e.Payment)
	e.Body.pack(p)
	p.Text(&e.Client)
	p.Text(&e.Key)
	p.Text(&e.From)
	p.Text(&e.To)
	p.Signed(&e.Amount)
	p.Text(&e.Memo)
	p.Signed(&e.Expires)
	p.Text(&e.Reverses)
	e.Quote.pack(p)
	p.Text(&e.Region)
	pack.Name(p, &e.Verdict)
	pack.Name(p, &e.State)
	p.Text(&e.Why)
	pack.List(p, &e.Windows, (*Place).pack)
	pack.List(p, &e.Legs, (*Leg).pack)
	pack.List(p, &e.Nets, (*Net).pack)
	p.Text(&e.Item)
	p.Number(&e.Size)
}

func (q *Quote) pack(p *pack.Pack) {
	p.Text(&q.ID)
	p.Text(&q.Client)
	p.Text(&q.From)
	p.Text(&q.To)
	p.Signed(&q.Rate)
	p.Signed(&q.Issued)
	p.Signed(&q.Until)
	sig := string(q.Sig)
	p.Text(&sig)
	if p.Reading() && sig != "" {
		q.Sig = []byte(sig)
	}
}

func (l *Leg) pack(p *pack.Pack) {
	p.Text(&l.Account)
	p.Signed(&l.Amount)
}

func (w *Place) pack(p *pack.Pack) {
	p.Text(&w.Region)
	p.Number(&w.Window)
}

func (n *Net) pack(p *pack.Pack) {
	p.Text(&n.Currency)
	p.Number(&n.Count)
	p.Signed(&n.Out)
	p.Signed(&n.In)
}

func (b *Block) pack(p *pack.Pack) {
	p.Text(&b.Shard)
	p.Number(&b.Number)
	p.Number(&b.Size)
	b.Root.pack(p)
	b.Prev.pack(p)
	p.Signed(&b.Time)
}

func (h *Hash) pack(p *pack.Pack) { p.Octets(h[:]) }

// Canonical returns the canonical bytes of an entry. Its leaf hash is the SHA-256 of a zero octet followed by those bytes (RFC
// 6962, 2.1).
func (e *Entry) Canonical() []byte { return pack.Bytes(e.pack) }

// ParseEntry is the inverse of Canonical. It panics if data is malformed.
func ParseEntry(data []byte) *Entry {
	e := new(Entry)
	pack.Read(data, e.pack)
	return e
}

// Canonical returns the bytes of a block.
func (b *Block) Canonical() []byte { return pack.Bytes(b.pack) }

// Hash returns the hash of a block: SHA-256 of an octet 2 and its bytes.
func (b *Block) Hash() Hash { return blockHash(b.Canonical()) }

// BodyHash returns the SHA-256 of the fields that identify a request: the string "pay", then Client, Key, From, To, Amount,
// Memo, Within and the quote's ID ("" if there is no quote).
func (b *Pay) BodyHash() Hash {
	what, quote := "pay", ""
	if b.Quote != nil {
		quote = b.Quote.ID
	}
	return sha256.Sum256(pack.Bytes(func(p *pack.Pack) {
		p.Text(&what)
		p.Text(&b.Client)
		p.Text(&b.Key)
		p.Text(&b.From)
		p.Text(&b.To)
		p.Signed(&b.Amount)
		p.Text(&b.Memo)
		p.Signed(&b.Within)
		p.Text(&quote)
	}))
}

// BodyHash returns the SHA-256 of the string "reverse", Client, Key and Payment.
func (b *Reverse) BodyHash() Hash {
	what := "reverse"
	return sha256.Sum256(pack.Bytes(func(p *pack.Pack) {
		p.Text(&what)
		p.Text(&b.Client)
		p.Text(&b.Key)
		p.Text(&b.Payment)
	}))
}

// HeadBytes returns the bytes that a node signs in a head: the string "settlement head", then all fields before Sig in order.
func HeadBytes(h *Head) []byte {
	what := "settlement head"
	return pack.Bytes(func(p *pack.Pack) {
		p.Text(&what)
		p.Text(&h.Shard)
		p.Number(&h.Size)
		h.Root.pack(p)
		h.Chain.pack(p)
		p.Signed(&h.Time)
		pack.Name(p, &h.Node)
	})
}

// QuoteBytes returns the bytes that the FX engine signs: the string "settlement quote", then all fields before Sig in order.
func QuoteBytes(q *Quote) []byte {
	what, plain := "settlement quote", *q
	plain.Sig = nil
	return pack.Bytes(func(p *pack.Pack) {
		p.Text(&what)
		plain.pack(p) // ends with the length of an empty signature
	})
}

// BlockSigBytes returns the bytes that a node signs when it stores a block: the string "settlement block", then the block's
// bytes.
func BlockSigBytes(b *Block) []byte {
	what := "settlement block"
	return pack.Bytes(func(p *pack.Pack) {
		p.Text(&what)
		b.pack(p)
	})
}

// SeedOf returns the seed of a node's ed25519 key: the SHA-256 of "settlement key of " and the node's name. Any verifier can
// thus derive the public key. In production, a node would generate a random key and publish its public half.
func SeedOf(id nodes.ID) [32]byte { return sha256.Sum256([]byte("settlement key of " + string(id))) }

// blockHash returns the hash of the block with these canonical bytes.
func blockHash(canonical []byte) Hash { return sha256.Sum256(append([]byte{2}, canonical...)) }
