package settlement

import (
	"encoding/hex"
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// What clients ask, and what they hear. Any ledger node and any router takes it; but what is asked of "the node that
// gets it" only a ledger node can answer, and a router says NotYet.

// Pay asks that Amount minor units of the currency of From be paid to To, in the currency of To. Client names who pays,
// as SHARD/NAME ("EU1/c3"): that shard is the client's home and keeps the payment. Key is the client's own for this
// payment: the same key and the same body are the same payment on any node, until the idempotency window ([Retention] by
// default) has passed after its end. It is answered with Paid,
// Conflict or Refused.
type Pay struct {
	Client string `json:"client" doc:"The client, as SHARD/NAME. That shard is its home."`
	Key    string `json:"key" doc:"The idempotency key, which the client chooses."`
	From   string `json:"from" doc:"The source account, as SHARD/HOLDER/CURRENCY."`
	To     string `json:"to" doc:"The destination account."`
	Amount int64  `json:"amount" doc:"Minor units of the source currency, from 1 to 10^15."`
	Quote  *Quote `json:"quote,omitempty" doc:"A quote for different currencies. If it is absent, the ledger gets a quote itself."`
	Within int64  `json:"within,omitempty" doc:"Milliseconds of ledger time after which the payment expires if it is undecided, up to 120,000. 0 means the knob payment-expiry."`
	Memo   string `json:"memo,omitempty" doc:"Free text, which the log keeps."`
}

// Reverse asks that a posted payment of the same client be paid back, leg by leg, by a new payment. A payment is
// reversed once at most; one whose reversal came to nothing may be reversed again. The answers are those of Pay.
type Reverse struct {
	Client  string `json:"client" doc:"The client, as SHARD/NAME. That shard is its home."`
	Key     string `json:"key" doc:"The idempotency key of the reversal."`
	Payment string `json:"payment" doc:"The id of the payment to reverse."`
}

// Status asks what became of a payment: Paid, or Refused if the client's home shard knows no such key. It is strict.
type Status struct {
	Client string `json:"client" doc:"The client, as SHARD/NAME. That shard is its home."`
	Key    string `json:"key" doc:"The idempotency key of the payment."`
}

// Paid says where a payment stands. State is final unless it is Accepted: then the payment will come to an end by
// itself, and Status tells. Pay and Reverse are answered with Posted once all legs are, so that whoever then asks for a
// balance sees it; Status is, once that is decided.
type Paid struct {
	Payment string `json:"payment" required:"true" doc:"The id: the home shard, a hyphen, and the index of the entry that accepted the payment."`
	State   State  `json:"state" required:"true" enum:"accepted,posted,voided,expired,parked" doc:"The state. All but accepted are final, and only posted moves money."`
	Why     string `json:"why,omitempty" doc:"The reason in the entry that decided the payment. It is empty if the payment is posted or undecided."`
	Index   uint64 `json:"index" doc:"The index in the home shard of the entry that decided the payment, or else of the entry that accepted it."`
}

// State is where a payment stands. All but Accepted are final.
type State string

const (
	Accepted State = "accepted" // durable, and not yet decided
	Posted   State = "posted"   // all legs are, or will be, posted: nothing can change that
	Voided   State = "voided"   // no leg is: a denial, or no funds
	Expired  State = "expired"  // no leg is: it was not decided in time
	Parked   State = "parked"   // no leg is: compliance wants a person to look at it
)

// Conflict says that the key was used for another body. The payment surely does not happen.
type Conflict struct {
	Why string `json:"why" doc:"The reason, for people. The key belongs to a request with another body."`
}

// Refused says that what was asked surely did not happen and will not: it makes no sense, or the quote is no good.
type Refused = replicated.Refused

// GetQuote asks for a quote for one payment of the client, answered with Quote, or NoQuote.
type GetQuote struct {
	Client string `json:"client" doc:"The client, as SHARD/NAME. That shard is its home."`
	From   string `json:"from" doc:"The source currency."`
	To     string `json:"to" doc:"The destination currency."`
}

// A Quote is a rate for one payment of one client. An amount a of From is a*Rate/RateUnit of To, in minor units,
// rounded down; what is rounded off, a*Rate mod RateUnit, is booked to the rounding account.
type Quote struct {
	ID     string `json:"id" doc:"A unique id. One payment may use the quote."`
	Client string `json:"client" doc:"The client that may use the quote."`
	From   string `json:"from" doc:"The source currency."`
	To     string `json:"to" doc:"The destination currency."`
	Rate   int64  `json:"rate" doc:"The rate in millionths. An amount a becomes a × rate / 1,000,000, rounded down."`
	Issued int64  `json:"issued" doc:"The ledger time of the client's home shard at which the quote was issued, in nanoseconds."`
	Until  int64  `json:"until" doc:"The last ledger time at which an entry may use the quote."`
	Sig    []byte `json:"sig" doc:"The Ed25519 signature of the node fx."`
}

// NoQuote says that there is no quote to be had now.
type NoQuote struct {
	Why string `json:"why" doc:"The reason, for people. No quote is available now."`
}

// GetBalance asks for the balance of an account, answered with Balance. It is strict: linearizable.
type GetBalance struct {
	Account string `json:"account" doc:"The account, as SHARD/HOLDER/CURRENCY."`
}

// Balance is what an account holds. What may be spent is Posted less Pending.
type Balance struct {
	Account string `json:"account" required:"true" doc:"The account of the request."`
	Posted  int64  `json:"posted" doc:"The sum of the account's posted legs."`
	Pending int64  `json:"pending" doc:"The amount that prepared payments have reserved. The available balance is posted minus pending."`
	Size    uint64 `json:"size" doc:"The number of entries in the shard's log at the time of the read."`
}

// GetStatement asks the node that gets it, whoever leads, for an account's entries up to AsOf (a tree size: the entries
// with a lower index), from From on. AsOf 0 is the newest that the node has published. It is answered with Statement,
// or Refused: compacted, not yet here, or being repaired.
type GetStatement struct {
	Account string `json:"account" doc:"The account, as SHARD/HOLDER/CURRENCY."`
	From    uint64 `json:"from,omitempty" doc:"The index of the first entry. 0 means the first entry that is not compacted."`
	AsOf    uint64 `json:"as_of,omitempty" doc:"The log size at which the statement ends. 0 means the node's newest head."`
}

// A Statement is the fold of the log below Head.Size, as far as it concerns an account. Lines lie in [From, Head.Size),
// Opening is the balance below From.
type Statement struct {
	Account string `json:"account" doc:"The account of the request."`
	From    uint64 `json:"from" doc:"The index at which the statement starts."`
	Opening int64  `json:"opening" doc:"The posted balance before that index."`
	Lines   []Line `json:"lines" doc:"The changes of the balance from that index up to the head's size, in order."`
	Closing int64  `json:"closing" doc:"The posted balance at the head's size."`
	Head    Head   `json:"head" required:"true" doc:"The head at which the statement ends."`
}

// A Line is one entry's effect on the posted balance of an account.
type Line struct {
	Index   uint64 `json:"index" doc:"The index of the entry."`
	Payment string `json:"payment" doc:"The entry's payment."`
	Amount  int64  `json:"amount" doc:"The change of the posted balance."`
}

// GetReceipt asks the node that gets it for proof that a payment of the client is in the log of the client's home shard:
// of the entry that decided it, or of the one that accepted it if Accepted is set or none has decided it yet. Answered
// with Receipt or Refused.
type GetReceipt struct {
	Client   string `json:"client" doc:"The client, as SHARD/NAME. That shard is its home."`
	Key      string `json:"key" doc:"The idempotency key of the payment."`
	Accepted bool   `json:"accepted,omitempty" doc:"Requests the entry that accepted the payment, even if the payment is decided."`
}

// A Receipt is an entry with its inclusion proof under a signed tree head (RFC 6962, 2.1.1). The leaf is to be recomputed
// from Entry, whose Body must be BodyHash of what the client asked.
type Receipt struct {
	Entry Entry  `json:"entry" required:"true" doc:"The entry."`
	Head  Head   `json:"head" required:"true" doc:"A head that includes the entry."`
	Proof []Hash `json:"proof" doc:"The audit path from the entry's leaf to the head's root (RFC 6962, 2.1.1)."`
}

// GetHead asks a node for its signed head of a shard's tree: of Size, or its newest if that is 0. Answered with Head or
// Refused.
type GetHead struct {
	Shard string `json:"shard" doc:"The shard."`
	Size  uint64 `json:"size,omitempty" doc:"The log size. 0 means the node's newest head."`
}

// A Head is a signed tree head: a node says that a shard's log of Size entries has this Merkle root, and this last block.
type Head struct {
	Shard string   `json:"shard" required:"true" doc:"The shard."`
	Size  uint64   `json:"size" doc:"The number of entries."`
	Root  Hash     `json:"root" required:"true" doc:"The Merkle root of those entries, in hexadecimal."`
	Chain Hash     `json:"chain" doc:"The hash of the last block that ends at or below size, in hexadecimal. It is zero if there is no such block."`
	Time  int64    `json:"time" doc:"The ledger time of that block, or 0."`
	Node  nodes.ID `json:"node" doc:"The node that signed the head."`
	Sig   []byte   `json:"sig" required:"true" doc:"That node's Ed25519 signature."`
}

// GetConsistency asks a node for the proof that its tree of size Old is a prefix of that of size New (RFC 6962, 2.1.2).
type GetConsistency struct {
	Shard string `json:"shard" doc:"The shard."`
	Old   uint64 `json:"old" doc:"The smaller log size, at least 1."`
	New   uint64 `json:"new" doc:"The larger log size."`
}

// Consistency answers GetConsistency, or Refused does.
type Consistency struct {
	Shard string `json:"shard" doc:"The shard."`
	Old   Head   `json:"old" required:"true" doc:"The head of the smaller size."`
	New   Head   `json:"new" required:"true" doc:"The head of the larger size."`
	Proof []Hash `json:"proof" doc:"The consistency proof (RFC 6962, 2.1.2)."`
}

// GetEntries asks the node that gets it for up to 256 entries of a shard from First on. Answered with Entries or Refused.
type GetEntries struct {
	Shard string `json:"shard" doc:"The shard."`
	First uint64 `json:"first" doc:"The index of the first entry."`
	Count uint64 `json:"count" doc:"The maximum number of entries. A node need not return more than 256."`
}

// Entries is canonical entries, and what a verifier needs to see that they are the log's: the node's newest head. Fewer
// than asked for, or none, where the log ends. Base is the size up to which the log was compacted: entries below are
// gone, Balances are what they left (once, with the entries that begin at Base).
type Entries struct {
	Shard    string         `json:"shard" required:"true" doc:"The shard."`
	First    uint64         `json:"first" doc:"The index in the request."`
	Entries  [][]byte       `json:"entries" doc:"The canonical bytes of consecutive entries. There is at least one if first is at least base and below the head's size."`
	Head     Head           `json:"head" doc:"The node's newest head."`
	Base     uint64         `json:"base" doc:"The entries below this index are compacted."`
	Balances []SavedBalance `json:"balances,omitempty" doc:"If first equals base: the posted balances that the compacted entries left."`
}

// A SavedBalance is the posted balance of an account after the entries below the base of a compacted log.
type SavedBalance struct {
	Account string `json:"account" doc:"The account."`
	Posted  int64  `json:"posted" doc:"Its posted balance."`
}

// CloseWindow asks that a region's settlement window be closed, netted and settled. It is answered with WindowClosed
// once nothing can post into the window any more and it has been settled; it may be asked again. Window 0 is the one
// that is open when the leader of the region's first shard hears of it.
type CloseWindow struct {
	Region string `json:"region" doc:"The region."`
	Window uint64 `json:"window" doc:"The number of the window, from 1. 0 means the open window."`
}

// WindowClosed says what a closed window came to. Order is the index in the region's first shard of the entry that
// settled it.
type WindowClosed struct {
	Region string `json:"region" required:"true" doc:"The region."`
	Window uint64 `json:"window" required:"true" doc:"The number of the window."`
	Nets   []Net  `json:"nets" doc:"The totals of the window, for each currency."`
	Order  uint64 `json:"order" doc:"The index of the settled entry in the region's first shard."`
}

// A Net is what a region's accounts paid and received in one currency, in payments posted in a window.
type Net struct {
	Currency string `json:"currency" required:"true" doc:"The currency."`
	Count    uint64 `json:"count" doc:"The number of payments."`
	Out      int64  `json:"out" doc:"The amount that the region's accounts paid."`
	In       int64  `json:"in" doc:"The amount that the region's accounts received."`
}

// Reconcile asks a node to compare what shards hold against each other, and to correct each break by a compensating
// entry. Answered with Reconciled, or NotYet if a shard could not be asked; then it may be asked again.
type Reconcile struct{}

// Reconciled lists the breaks that were found and are corrected, by item in order. What is in flight is no break.
type Reconciled struct {
	Breaks []Break `json:"breaks" doc:"The breaks that were found and corrected, sorted by item."`
}

// A Break is an item that one shard has on its account with another, and the other has not.
type Break struct {
	Shard   string `json:"shard" required:"true" doc:"The shard that has the item."`
	Account string `json:"account" required:"true" doc:"The shard's account with the other shard."`
	Item    string `json:"item" required:"true" doc:"The name of the item."`
	Amount  int64  `json:"amount" required:"true" doc:"The amount that the other shard lacks."`
	Matched bool   `json:"matched,omitempty" doc:"Used between nodes only. Omit it."`
}

// Plant makes a break, as a mistaken booking by hand does: Amount to the shard's account with another shard, against its
// suspense account, and nothing at the other side. The same item is planted once. Answered with Done.
type Plant struct {
	Shard    string `json:"shard" doc:"The shard that posts the break."`
	With     string `json:"with" doc:"The other shard."`
	Currency string `json:"currency" doc:"The currency."`
	Item     string `json:"item" doc:"The name of the break. A name is planted at most once."`
	Amount   int64  `json:"amount" doc:"The amount, which is not 0."`
}

// Scrub asks a node to read all its entries back from disk now and to compare them with its tree. Answered with Scrubbed.
type Scrub struct{}

// Scrubbed says what a node's scrub found. Damaged counts entries that are not what they were; Missing those still to be
// had from other nodes, of which none is served.
type Scrubbed struct {
	Node    nodes.ID `json:"node" doc:"The node that replies."`
	Entries uint64   `json:"entries" doc:"The number of entries that the node read."`
	Damaged uint64   `json:"damaged" doc:"The number of entries that differ from their hashes."`
	Missing uint64   `json:"missing" doc:"The number of entries that the node has yet to fetch from other replicas."`
}

// Compact asks that all replicas of a shard replace full segments of entries that are older than what is retained by
// their leaf hashes and the balances that they left. Answered with Done, also if none is old enough.
type Compact struct {
	Shard string `json:"shard" doc:"The shard."`
}

// TakeSnapshot asks a node to take a snapshot of a shard's consensus group now, so that its log is cut. Answered with
// Done.
type TakeSnapshot struct {
	Shard string `json:"shard" doc:"The shard."`
}

// Lead asks that a shard be led by a node. It is answered with Done if it is so, else with NotYet.
type Lead struct {
	Shard string   `json:"shard" doc:"The shard."`
	Node  nodes.ID `json:"node" doc:"The node that is to lead the shard."`
}

// Service tells an FX engine or a compliance service how to be: "up", "slow" (it answers SlowBy later) or "down": an
// engine that is down has a rate source that does not answer, and says NoQuote once its rates are stale; a compliance
// service that is down is silent. Answered with Done.
type Service struct {
	Be string `json:"be" enum:"up,slow,down" doc:"How the service is to behave."`
}

// Done says that what an administrator asked is so.
type Done = replicated.Done

// NotYet says that it is not so, but may be soon.
type NotYet = replicated.NotYet

// What nodes say to each other.

// Prepare asks a participant to reserve its part of a payment.
type Prepare struct {
	Shard string `json:"shard"` // the participant
	Order Order  `json:"order"`
}

// An Order is what a participant needs to know of a payment. Payment's first part names the coordinator.
type Order struct {
	Payment string `json:"payment"`
	Body    Hash   `json:"body"`
	From    string `json:"from"`
	To      string `json:"to"`
	Out     int64  `json:"out"` // minor units that leave From
	In      int64  `json:"in"`  // and reach To
	Residue int64  `json:"residue,omitempty"`
	Quote   string `json:"quote,omitempty"`
	Rate    int64  `json:"rate,omitempty"`
	Refund  bool   `json:"refund,omitempty"` // it reverses one of that rate, so Residue is taken back
	Expires int64  `json:"expires"`          // no participant prepares it when its ledger time is beyond by five minutes
}

// A Vote answers Prepare, once it is in the participant's log.
type Vote struct {
	Shard       string `json:"shard"` // the coordinator
	Participant string `json:"participant"`
	Payment     string `json:"payment"`
	Yes         bool   `json:"yes"`
	Why         string `json:"why,omitempty"`
}

// Resolve tells a participant the outcome.
type Resolve struct {
	Shard   string `json:"shard"` // the participant
	Payment string `json:"payment"`
	Commit  bool   `json:"commit"`
}

// Resolved answers Resolve, once its effect is in the participant's log.
type Resolved struct {
	Shard       string `json:"shard"` // the coordinator
	Participant string `json:"participant"`
	Payment     string `json:"payment"`
}

// Query is a participant that holds a reserve and has heard nothing: the coordinator answers with Resolve once it knows.
type Query struct {
	Shard       string `json:"shard"` // the coordinator
	Participant string `json:"participant"`
	Payment     string `json:"payment"`
}

// Screen asks a region's compliance service whether a payment may be made.
type Screen struct {
	Shard   string `json:"shard"` // that asks
	Payment string `json:"payment"`
	Region  string `json:"region"`
	From    string `json:"from"`
	To      string `json:"to"`
	Amount  int64  `json:"amount"`
	Memo    string `json:"memo,omitempty"`
}

// Screening answers Screen.
type Screening struct {
	Shard   string  `json:"shard"`
	Payment string  `json:"payment"`
	Region  string  `json:"region"`
	Verdict Verdict `json:"verdict"`
}

// Verdict is what a compliance service says.
type Verdict string

const (
	Allow  Verdict = "allow"
	Deny   Verdict = "deny"   // final
	Review Verdict = "review" // the payment is parked
)

// PriceQuote asks the FX engine for a quote. AsOf is the ledger time of the client's home shard.
type PriceQuote struct {
	Shard   string `json:"shard"`
	Request string `json:"request"`
	Client  string `json:"client"`
	From    string `json:"from"`
	To      string `json:"to"`
	AsOf    int64  `json:"as_of"`
}

// Priced answers PriceQuote: Quote is nil if there is none.
type Priced struct {
	Shard   string `json:"shard"`
	Request string `json:"request"`
	Quote   *Quote `json:"quote,omitempty"`
	Why     string `json:"why,omitempty"`
}

// CloseShard asks a shard of a region to close its part of a window.
type CloseShard struct {
	Shard  string `json:"shard"`
	From   string `json:"from"` // the region's first shard
	Region string `json:"region"`
	Window uint64 `json:"window"`
}

// ShardClosed answers CloseShard, once that is in the shard's log.
type ShardClosed struct {
	Shard  string `json:"shard"` // the region's first shard
	Part   string `json:"part"`  // the one that has closed
	Region string `json:"region"`
	Window uint64 `json:"window"`
	Nets   []Net  `json:"nets"`
}

// AskItems asks a shard for what is on its accounts with other shards. It is strict.
type AskItems struct{}

// Items answers AskItems. Live are the payments that the shard coordinates and has not yet seen to their end everywhere.
type Items struct {
	All  []Break  `json:"all"`
	Live []string `json:"live"`
}

// Matched tells a shard that these items are on both sides. They are forgotten after ten minutes.
type Matched struct {
	Items []string `json:"items"`
}

// CorrectBreak asks a shard to take a break back by a compensating entry. A break is corrected once.
type CorrectBreak struct {
	Break Break `json:"break"`
}

// Fetch asks another replica for a segment of a shard's entries.
type Fetch struct {
	Shard   string `json:"shard"`
	Segment uint64 `json:"segment"`
}

// Fetched answers Fetch: canonical entries from the first of the segment on, or if it was compacted its leaf hashes;
// nothing if this replica lacks them too. Nothing of it is believed before it hashes to what the asker's tree says.
type Fetched struct {
	Shard   string   `json:"shard"`
	Segment uint64   `json:"segment"`
	Entries [][]byte `json:"entries,omitempty"`
	Leaves  []Hash   `json:"leaves,omitempty"`
}

// What nodes tell as evidence.

// Sealed is evidence: a replica has a block, and so this tree.
type Sealed struct {
	Shard string `json:"shard"`
	Block uint64 `json:"block"`
	Size  uint64 `json:"size"` // entries up to the end of the block
	Root  Hash   `json:"root"`
	Chain Hash   `json:"chain"`
}

// Digest is evidence: what a replica's state adds up to after the consensus log's entry at Index.
type Digest struct {
	Shard string `json:"shard"`
	Index uint64 `json:"index"`
	Sum   uint64 `json:"sum,string"`
}

// Kept is evidence: a replica has taken a snapshot of its state after the consensus log's entry at Index.
type Kept struct {
	Shard string `json:"shard"`
	Index uint64 `json:"index"`
}

// Durable is evidence: the leader acknowledges a payment, which is on the disks of these replicas, as far as it knows.
type Durable struct {
	Shard   string     `json:"shard"`
	Payment string     `json:"payment"`
	Nodes   []nodes.ID `json:"nodes"`
	Clouds  []string   `json:"clouds"`
}

// Screened is evidence, of a compliance service: it has decided. The same payment is decided the same whenever asked.
type Screened struct {
	Payment string  `json:"payment"`
	Region  string  `json:"region"`
	Verdict Verdict `json:"verdict"`
}

// Issued is evidence, of the FX engine: it has given a quote.
type Issued struct {
	Quote Quote `json:"quote"`
}

// Crossed is evidence: the leader of one shard has sent a message about a payment to another shard, or about a window of
// their region, which then stands in the payment's place ("window 3 of EU").
type Crossed struct {
	Payment string `json:"payment"`
	From    string `json:"from"`
	To      string `json:"to"`
	What    string `json:"what"` // the name of the message
}

// Notified is evidence: who waits for a payment is told that it has come to an end. A leader does it once.
type Notified struct {
	Payment string `json:"payment"`
	State   State  `json:"state"`
}

// Damaged is evidence: a replica found that what is on its disk is not what it wrote. Of entries it serves none of
// their segment until it is repaired. Blocks are written anew from the tree, and a base from the state. A consensus log is
// told at once, and if it is to be read again, at a boot, the replica joins as a new member.
type Damaged struct {
	Shard   string `json:"shard"`
	Log     string `json:"log"` // "EU1.3" of entries, "EU1.blocks", "EU1.base", "EU1"
	Segment uint64 `json:"segment"`
	First   uint64 `json:"first"` // of the entries that are damaged or gone
	Count   uint64 `json:"count"`
	How     string `json:"how"` // "unreadable", "changed"; or "missing", which entries also are after a wipe or a snapshot from the leader
}

// Repaired is evidence: a segment was had from another replica, and hashes to what it should.
type Repaired struct {
	Shard   string   `json:"shard"`
	Segment uint64   `json:"segment"`
	From    nodes.ID `json:"from"`
}

// Halted is evidence: a segment cannot be repaired, since no other replica has what this one lacks. It serves nothing
// of it, and goes on asking.
type Halted struct {
	Shard   string `json:"shard"`
	Segment uint64 `json:"segment"`
}

// Scanned is evidence: a scrub has read every entry of a shard on this replica since the last one, and its blocks.
type Scanned struct {
	Shard   string `json:"shard"`
	Entries uint64 `json:"entries"`
	Blocks  uint64 `json:"blocks,omitempty"`
}

// A Hash is a SHA-256, in hexadecimal where it is text.
type Hash [32]byte

// MarshalText implements encoding.TextMarshaler.
func (h Hash) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, h[:]), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (h *Hash) UnmarshalText(text []byte) error {
	if len(text) != 2*len(h) {
		return fmt.Errorf("settlement: a hash of %d digits", len(text))
	}
	_, err := hex.Decode(h[:], text)
	return err
}

func (h Hash) String() string { return hex.EncodeToString(h[:]) }
