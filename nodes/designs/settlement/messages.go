package settlement

import (
	"encoding/hex"
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Client requests and their replies. Any ledger node or router accepts them. Requests that the receiving node answers from its
// own replica need a ledger node; a router refuses them.

// Pay requests a payment of Amount minor units from the account From to the account To, converting the currency if necessary.
// Client names the payer as SHARD/NAME ("EU1/c3"). That shard is the client's home, and stores the payment. Key is the client's
// idempotency key: the same key and body mean the same payment on any node, until the idempotency window ([Retention] by
// default) has passed after the payment's end. The reply is Paid, Conflict or Refused.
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

// Reverse requests a new payment that pays back a posted payment of the same client, leg by leg. A payment is reversed at most
// once, but a failed reversal may be tried again. The replies are those of Pay.
type Reverse struct {
	Client  string `json:"client" doc:"The client, as SHARD/NAME. That shard is its home."`
	Key     string `json:"key" doc:"The idempotency key of the reversal."`
	Payment string `json:"payment" doc:"The id of the payment to reverse."`
}

// Status asks for the state of a payment. The reply is Paid, or Refused if the client's home shard does not know the key. The
// read is linearizable.
type Status struct {
	Client string `json:"client" doc:"The client, as SHARD/NAME. That shard is its home."`
	Key    string `json:"key" doc:"The idempotency key of the payment."`
}

// Paid reports the state of a payment. The state is final unless it is Accepted; then the payment will end by itself, and
// Status returns the outcome. Pay and Reverse return Posted only once all legs are posted, so that a later balance read sees
// them. Status returns Posted as soon as that is decided.
type Paid struct {
	Payment string `json:"payment" required:"true" doc:"The id: the home shard, a hyphen, and the index of the entry that accepted the payment."`
	State   State  `json:"state" required:"true" enum:"accepted,posted,voided,expired,parked" doc:"The state. All but accepted are final, and only posted moves money."`
	Why     string `json:"why,omitempty" doc:"The reason in the entry that decided the payment. It is empty if the payment is posted or undecided."`
	Index   uint64 `json:"index" doc:"The index in the home shard of the entry that decided the payment, or else of the entry that accepted it."`
}

// State is the state of a payment. All states but Accepted are final.
type State string

const (
	Accepted State = "accepted" // durable, and not yet decided
	Posted   State = "posted"   // all legs are or will be posted; this is irrevocable
	Voided   State = "voided"   // not posted: it was denied, funds were insufficient, or a sum would overflow
	Expired  State = "expired"  // not posted: it was not decided in time
	Parked   State = "parked"   // not posted: compliance requires a manual review
)

// Conflict reports that the key was used with another body. The payment definitely does not happen.
type Conflict struct {
	Why string `json:"why" doc:"The reason, for people. The key belongs to a request with another body."`
}

// Refused reports that a request definitely had no effect and never will, for example because it or its quote is invalid.
type Refused = replicated.Refused

// GetQuote requests a quote for one payment of the client. The reply is Quote or NoQuote.
type GetQuote struct {
	Client string `json:"client" doc:"The client, as SHARD/NAME. That shard is its home."`
	From   string `json:"from" doc:"The source currency."`
	To     string `json:"to" doc:"The destination currency."`
}

// A Quote is a rate for one payment of one client. An amount a of From is worth a*Rate/RateUnit of To, in minor units, rounded
// down. The residue, a*Rate mod RateUnit, is booked to the rounding account.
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

// NoQuote reports that no quote is available now.
type NoQuote struct {
	Why string `json:"why" doc:"The reason, for people. No quote is available now."`
}

// GetBalance asks for the balance of an account. The reply is Balance, and the read is linearizable.
type GetBalance struct {
	Account string `json:"account" doc:"The account, as SHARD/HOLDER/CURRENCY."`
}

// Balance is the balance of an account. The available amount is Posted minus Pending.
type Balance struct {
	Account string `json:"account" required:"true" doc:"The account of the request."`
	Posted  int64  `json:"posted" doc:"The sum of the account's posted legs."`
	Pending int64  `json:"pending" doc:"The amount that prepared payments have reserved. The available balance is posted minus pending."`
	Size    uint64 `json:"size" doc:"The number of entries in the shard's log at the time of the read."`
}

// GetStatement asks the receiving node, even a follower, for an account's entries with indices in [From, AsOf). AsOf is a tree
// size, and 0 means the node's newest. The reply is Statement, or Refused if the entries are compacted, not yet applied, or
// being repaired.
type GetStatement struct {
	Account string `json:"account" doc:"The account, as SHARD/HOLDER/CURRENCY."`
	From    uint64 `json:"from,omitempty" doc:"The index of the first entry. 0 means the first entry that is not compacted."`
	AsOf    uint64 `json:"as_of,omitempty" doc:"The log size at which the statement ends. 0 means the node's newest head."`
	Paged   bool   `json:"paged,omitempty" doc:"Lets the statement end early, at the knob transfer-bytes. The lab does not send it."`
}

// A Statement summarizes one account in the log below Head.Size. Lines covers the indices [From, Head.Size), and Opening is the
// balance before From.
type Statement struct {
	Account string `json:"account" doc:"The account of the request."`
	From    uint64 `json:"from" doc:"The index at which the statement starts."`
	Opening int64  `json:"opening" doc:"The posted balance before that index."`
	Lines   []Line `json:"lines" doc:"The changes of the balance from that index up to the head's size, in order."`
	Closing int64  `json:"closing" doc:"The posted balance at the head's size."`
	Head    Head   `json:"head" required:"true" doc:"The head at which the statement ends."`
	More    bool   `json:"more,omitempty" doc:"A paged statement ends early. The next page starts at the head's size."`
}

// A Line is one entry's effect on the posted balance of an account.
type Line struct {
	Index   uint64 `json:"index" doc:"The index of the entry."`
	Payment string `json:"payment" doc:"The entry's payment."`
	Amount  int64  `json:"amount" doc:"The change of the posted balance."`
}

// GetReceipt asks the receiving node for proof that a payment is in the log of the client's home shard. The proof is for the
// entry that decided the payment, or for the entry that accepted it if Accepted is set or the payment is undecided. The reply
// is Receipt or Refused.
type GetReceipt struct {
	Client   string `json:"client" doc:"The client, as SHARD/NAME. That shard is its home."`
	Key      string `json:"key" doc:"The idempotency key of the payment."`
	Accepted bool   `json:"accepted,omitempty" doc:"Requests the entry that accepted the payment, even if the payment is decided."`
}

// A Receipt is an entry with its inclusion proof under a signed tree head (RFC 6962, 2.1.1). A verifier must recompute the leaf
// from Entry, and check that Entry.Body is the BodyHash of the client's request.
type Receipt struct {
	Entry Entry  `json:"entry" required:"true" doc:"The entry."`
	Head  Head   `json:"head" required:"true" doc:"A head that includes the entry."`
	Proof []Hash `json:"proof" doc:"The audit path from the entry's leaf to the head's root (RFC 6962, 2.1.1)."`
}

// GetProof asks the receiving node for a new inclusion proof of an entry, even if the entry is compacted. With the entry of
// an earlier [Receipt], the proof is a receipt under the node's newest head. The reply is Proof or Refused.
type GetProof struct {
	Shard string `json:"shard" doc:"The shard."`
	Index uint64 `json:"index" doc:"The index of the entry, which may be compacted."`
}

// A Proof is the audit path from an entry's leaf to the root of a signed tree head (RFC 6962, 2.1.1).
type Proof struct {
	Head Head   `json:"head" doc:"The node's newest head."`
	Path []Hash `json:"path" doc:"The audit path from the entry's leaf to the head's root (RFC 6962, 2.1.1)."`
}

// GetHead asks a node for its signed head of a shard's tree at Size, or for its newest head if Size is 0. The reply is Head or
// Refused.
type GetHead struct {
	Shard string `json:"shard" doc:"The shard."`
	Size  uint64 `json:"size,omitempty" doc:"The log size. 0 means the node's newest head."`
}

// A Head is a signed tree head. A node asserts that a shard's first Size entries have this Merkle root and this last block.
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

// Consistency is the successful reply to GetConsistency. Otherwise the reply is Refused.
type Consistency struct {
	Shard string `json:"shard" doc:"The shard."`
	Old   Head   `json:"old" required:"true" doc:"The head of the smaller size."`
	New   Head   `json:"new" required:"true" doc:"The head of the larger size."`
	Proof []Hash `json:"proof" doc:"The consistency proof (RFC 6962, 2.1.2)."`
}

// GetEntries asks the receiving node for up to 256 entries of a shard, from First on. The reply is Entries or Refused.
type GetEntries struct {
	Shard string `json:"shard" doc:"The shard."`
	First uint64 `json:"first" doc:"The index of the first entry."`
	Count uint64 `json:"count" doc:"The maximum number of entries. A node need not return more than 256."`
	Paged bool   `json:"paged,omitempty" doc:"Limits the entries and the balances to the knob transfer-bytes each. The lab does not send it."`
	After string `json:"after,omitempty" doc:"Omits the balances up to and including this account. The lab does not send it."`
}

// Entries holds canonical entries, and the node's newest head, against which they can be verified. There may be fewer than
// requested, or none, at the end of a segment or of the log. Entries below Base are compacted. Balances holds the balances at
// Base, and is set only if the entries start at Base.
type Entries struct {
	Shard    string         `json:"shard" required:"true" doc:"The shard."`
	First    uint64         `json:"first" doc:"The index in the request."`
	Entries  [][]byte       `json:"entries" doc:"The canonical bytes of consecutive entries. There is at least one if first is at least base and below the head's size."`
	Head     Head           `json:"head" doc:"The node's newest head."`
	Base     uint64         `json:"base" doc:"The entries below this index are compacted."`
	Balances []SavedBalance `json:"balances,omitempty" doc:"If first equals base: the posted balances that the compacted entries left."`
	More     bool           `json:"more,omitempty" doc:"In a paged reply: more balances follow the last account."`
}

// A SavedBalance is the posted balance of an account after the entries below the base of a compacted log.
type SavedBalance struct {
	Account string `json:"account" doc:"The account."`
	Posted  int64  `json:"posted" doc:"Its posted balance."`
}

// CloseWindow requests that a region's settlement window be closed, netted and settled. The reply is WindowClosed, once the
// window is settled and nothing can post into it. The request can be repeated. Window 0 means the window that is open when the
// leader of the region's first shard receives the request.
type CloseWindow struct {
	Region string `json:"region" doc:"The region."`
	Window uint64 `json:"window" doc:"The number of the window, from 1. 0 means the open window."`
}

// WindowClosed reports the totals of a closed window. Order is the index of the entry that settled it, in the region's first
// shard.
type WindowClosed struct {
	Region string `json:"region" required:"true" doc:"The region."`
	Window uint64 `json:"window" required:"true" doc:"The number of the window."`
	Nets   []Net  `json:"nets" doc:"The totals of the window, for each currency."`
	Order  uint64 `json:"order" doc:"The index of the settled entry in the region's first shard."`
}

// A Net holds the amounts that a region's accounts paid and received in one currency, in the payments posted in a window.
type Net struct {
	Currency string `json:"currency" required:"true" doc:"The currency."`
	Count    uint64 `json:"count" doc:"The number of payments."`
	Out      int64  `json:"out" doc:"The amount that the region's accounts paid."`
	In       int64  `json:"in" doc:"The amount that the region's accounts received."`
}

// Reconcile asks a node to compare the shards' accounts with each other, and to correct each break with a compensating entry.
// The reply is Reconciled, or NotYet if a shard did not answer before any correction. A later timeout is a wire.Error.
// The request can be repeated.
type Reconcile struct{}

// Reconciled lists the breaks that were found and corrected, sorted by item. A payment in flight is not a break.
type Reconciled struct {
	Breaks []Break `json:"breaks" doc:"The breaks that were found and corrected, sorted by item."`
}

// A Break is an item that one shard has on its account with another shard, but that the other shard lacks.
type Break struct {
	Shard   string `json:"shard" required:"true" doc:"The shard that has the item."`
	Account string `json:"account" required:"true" doc:"The shard's account with the other shard."`
	Item    string `json:"item" required:"true" doc:"The name of the item."`
	Amount  int64  `json:"amount" required:"true" doc:"The amount that the other shard lacks."`
	Matched bool   `json:"matched,omitempty" doc:"Used between nodes only. Omit it."`
}

// Plant creates a break, like a wrong manual booking. It posts Amount to the shard's account with another shard, against its
// suspense account, and nothing in the other shard. An item is planted at most once. The reply is Done, or Refused
// if the item was planted with another body.
type Plant struct {
	Shard    string `json:"shard" doc:"The shard that posts the break."`
	With     string `json:"with" doc:"The other shard."`
	Currency string `json:"currency" doc:"The currency."`
	Item     string `json:"item" doc:"The name of the break. A name is planted at most once."`
	Amount   int64  `json:"amount" doc:"The amount, which is not 0."`
}

// Scrub asks a node to read all its entries back from disk now, and to compare them with its tree. The reply is Scrubbed,
// or NotYet while the node lacks the tree of one of its shards.
type Scrub struct{}

// Scrubbed reports the result of a scrub. Damaged counts the segments that this scrub newly found damaged. Missing counts the
// entries that must still be fetched from other nodes, none of which is served.
type Scrubbed struct {
	Node    nodes.ID `json:"node" doc:"The node that replies."`
	Entries uint64   `json:"entries" doc:"The number of entries that the node read."`
	Damaged uint64   `json:"damaged" doc:"The number of segments that this scrub newly found damaged."`
	Missing uint64   `json:"missing" doc:"The number of entries that the node has yet to fetch from other replicas."`
}

// Compact requests that all replicas of a shard replace the full segments before the last kept-segments with their leaf
// hashes and closing balances, regardless of the retention period. The reply is Done, even if no segment is old enough.
// An audited shard compacts nothing unless all those segments are exported.
type Compact struct {
	Shard string `json:"shard" doc:"The shard."`
}

// ConfirmExport reports that an auditor has stored a shard's entries below Size, so an audited shard may compact them.
// The reply is Done, or Refused if the log is shorter than Size.
type ConfirmExport struct {
	Shard string `json:"shard" doc:"The shard."`
	Size  uint64 `json:"size" doc:"The auditor has stored the entries below this index. The largest confirmed size counts."`
}

// SetRules publishes a version of a region's rules. The reply is Refused if the rules are invalid, or redefine
// the newest version. Otherwise it is the region's newest Rules, once every shard has logged them or a later version.
// They differ from the request if the region already had a later version. Without a reply, only some shards may have
// the rules, and the sender must repeat the request.
type SetRules struct {
	Rules Rules `json:"rules" doc:"The new version, which replaces all earlier rules of its region."`
}

// Rules is one version of a region's regulation. It applies to each payment with an account in the region, in addition to
// the rule on holders' names. A payment is bound by the last version that its home shard logged before accepting it.
type Rules struct {
	Region  string     `json:"region" doc:"The region. The rules apply to each payment with an account there."`
	Version uint64     `json:"version" doc:"The version, from 1."`
	Limits  []Limit    `json:"limits,omitempty" doc:"Limits on the amount that leaves the source account, by that account's currency."`
	Blocked []Corridor `json:"blocked,omitempty" doc:"Payments along these corridors are denied."`

	DestinationLimits []Limit `json:"destination_limits,omitempty" doc:"Limits on the amount that a payment between regions credits after conversion, by the destination account's currency."`
	Audited           bool    `json:"audited,omitempty" doc:"The region's shards compact only the entries whose export is confirmed."`
}

// A Limit restricts the payments in one currency. Amounts are in minor units, and 0 means no restriction.
type Limit struct {
	Currency string `json:"currency" doc:"The currency."`
	Max      int64  `json:"max,omitempty" doc:"A payment between regions of more minor units is denied. 0 means no limit."`
	Report   int64  `json:"report,omitempty" doc:"An allowed payment of at least this amount is reported. 0 means no reports."`
}

// A Corridor is the direction of payments from the accounts of one region to those of another.
type Corridor struct {
	From string `json:"from" doc:"The region of the source account."`
	To   string `json:"to" doc:"The region of the destination account."`
}

// TakeSnapshot asks a node to snapshot a shard's consensus group now, which truncates its log. The reply is Done.
type TakeSnapshot struct {
	Shard string `json:"shard" doc:"The shard."`
}

// Lead requests that a given node lead a shard. The reply is Done if it does, and NotYet otherwise.
type Lead struct {
	Shard string   `json:"shard" doc:"The shard."`
	Node  nodes.ID `json:"node" doc:"The node that is to lead the shard."`
}

// Service sets the behaviour of the FX engine or a compliance service: "up", "slow" (replies are delayed by 1.5 s) or "down".
// An engine that is down gets no rate updates, and gives no quotes once its rates are stale. A compliance service that is down
// does not reply. The reply to Service is Done.
type Service struct {
	Be string `json:"be" enum:"up,slow,down" doc:"How the service is to behave."`
}

// Done is the reply to an admin request whose desired result holds.
type Done = replicated.Done

// NotYet is the reply to an admin request whose desired result does not hold, but may soon.
type NotYet = replicated.NotYet

// Messages between nodes.

// Prepare asks a participant to reserve its part of a payment.
type Prepare struct {
	Shard string `json:"shard"` // the participant
	Order Order  `json:"order"`
}

// An Order holds the details of a payment that a participant needs. The first part of Payment names the coordinator.
type Order struct {
	Payment string `json:"payment"`
	Body    Hash   `json:"body"`
	From    string `json:"from"`
	To      string `json:"to"`
	Out     int64  `json:"out"` // minor units that leave From
	In      int64  `json:"in"`  // minor units that reach To
	Residue int64  `json:"residue,omitempty"`
	Quote   string `json:"quote,omitempty"`
	Rate    int64  `json:"rate,omitempty"`
	Refund  bool   `json:"refund,omitempty"` // it reverses a payment at that rate, so Residue is taken back
	Expires int64  `json:"expires"`          // in the ledger time of the coordinator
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

// Query is sent by a participant that holds a reservation and has no outcome. The coordinator replies with Resolve once the
// payment is decided.
type Query struct {
	Shard       string `json:"shard"` // the coordinator
	Participant string `json:"participant"`
	Payment     string `json:"payment"`
}

// Screen asks a region's compliance service whether a payment may be made.
type Screen struct {
	Shard   string `json:"shard"` // the requesting shard
	Payment string `json:"payment"`
	Region  string `json:"region"`
	From    string `json:"from"`
	To      string `json:"to"`
	Amount  int64  `json:"amount"`
	Memo    string `json:"memo,omitempty"`
	Rules   *Rules `json:"rules,omitempty"`  // the version that binds the payment, if the region has published one
	Credit  int64  `json:"credit,omitempty"` // minor units that reach To, if a destination limit applies
}

// Screening answers Screen.
type Screening struct {
	Shard   string  `json:"shard"`
	Payment string  `json:"payment"`
	Region  string  `json:"region"`
	Verdict Verdict `json:"verdict"`
	Version uint64  `json:"version,omitempty"` // of the rules in the request
	Report  bool    `json:"report,omitempty"`  // the payment is allowed, and reaches the reporting threshold
}

// Verdict is the decision of a compliance service.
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
	Part   string `json:"part"`  // the shard that has closed the window
	Region string `json:"region"`
	Window uint64 `json:"window"`
	Nets   []Net  `json:"nets"`
}

// AskItems asks a shard for the items on its accounts with other shards. The read is linearizable.
type AskItems struct {
	After string `json:"after,omitempty"` // requests the unmatched and unconfirmed items after this name
	Bytes int    `json:"bytes,omitempty"` // limits those items

	// Names requests the items and payments with these sorted names instead. The pointer keeps the type comparable.
	Names *[]string `json:"names,omitempty"`
}

// Items is the reply to AskItems. Live lists the payments that the shard coordinates and that have not ended in all shards.
type Items struct {
	All  []Break  `json:"all"`
	Live []string `json:"live"`

	Unconfirmed []string `json:"unconfirmed,omitempty"` // see [Matched]
	Shadowed    []string `json:"shadowed,omitempty"`    // payment ids that earlier versions accepted as names of breaks
	More        bool     `json:"more,omitempty"`        // All ends at the limit of the request
}

// Matched tells a shard that these items are on both sides. Items are forgotten after ten minutes. Unconfirmed items are
// kept, because the other shard may not have marked them as matched yet.
type Matched struct {
	Items       []string `json:"items"`
	Unconfirmed []string `json:"unconfirmed,omitempty"`
}

// CorrectBreak asks a shard to undo a break with a compensating entry. A break is corrected at most once.
type CorrectBreak struct {
	Break Break `json:"break"`
}

// Fetch asks another replica for a segment of a shard's entries.
type Fetch struct {
	Shard   string `json:"shard"`
	Segment uint64 `json:"segment"`
	Offset  uint64 `json:"offset,omitempty"` // of the first requested item in the segment
	Bytes   int    `json:"bytes,omitempty"`  // limits each part of the reply
}

// Fetched is one part of the reply to Fetch. Its items are canonical entries, or leaf hashes if the segment was compacted.
// It has none if this replica lacks the segment too. The requester accepts a segment only if it matches its tree.
type Fetched struct {
	Shard   string   `json:"shard"`
	Segment uint64   `json:"segment"`
	Entries [][]byte `json:"entries,omitempty"`
	Leaves  []Hash   `json:"leaves,omitempty"`
	Offset  uint64   `json:"offset,omitempty"` // of the first item in the segment
	Count   uint64   `json:"count,omitempty"`  // the items in all parts
	More    bool     `json:"more,omitempty"`   // the reply ends here, and the next items need another Fetch
}

// Events that nodes emit as evidence.

// Sealed is evidence: a replica has completed a block, with this tree.
type Sealed struct {
	Shard string `json:"shard"`
	Block uint64 `json:"block"`
	Size  uint64 `json:"size"` // entries up to the end of the block
	Root  Hash   `json:"root"`
	Chain Hash   `json:"chain"`
}

// Digest is evidence: the checksum of a replica's state after the consensus log's entry at Index.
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

// Screened is evidence that a compliance service has given a verdict. A payment always gets the same verdict.
type Screened struct {
	Payment string  `json:"payment"`
	Region  string  `json:"region"`
	Verdict Verdict `json:"verdict"`
}

// Issued is evidence that the FX engine has issued a quote.
type Issued struct {
	Quote Quote `json:"quote"`
}

// Crossed is evidence: the leader of one shard has sent another shard a message about a payment or a window. For a window,
// Payment holds its name ("window 3 of EU").
type Crossed struct {
	Payment string `json:"payment"`
	From    string `json:"from"`
	To      string `json:"to"`
	What    string `json:"what"` // the name of the message
}

// Notified is evidence: the clients that wait for a payment are notified of its end. A leader emits it once per payment.
type Notified struct {
	Payment string `json:"payment"`
	State   State  `json:"state"`
}

// Damaged is evidence: a replica found that its disk differs from what it wrote. It serves no entry of a damaged segment until
// that is repaired. It rewrites blocks from the tree, and the base from its state. It reports a damaged consensus log at once,
// and rejoins as a new member when it has to read that log at the next boot.
type Damaged struct {
	Shard   string `json:"shard"`
	Log     string `json:"log"` // "EU1.3" of entries, "EU1.blocks", "EU1.base", "EU1"
	Segment uint64 `json:"segment"`
	First   uint64 `json:"first"` // the first damaged or missing entry
	Count   uint64 `json:"count"`
	How     string `json:"how"` // "unreadable", "changed", or "missing" (also after a wipe or a leader's snapshot)
}

// Repaired is evidence: a segment was fetched from another replica, and matches the tree.
type Repaired struct {
	Shard   string   `json:"shard"`
	Segment uint64   `json:"segment"`
	From    nodes.ID `json:"from"`
}

// Halted is evidence: a segment cannot be repaired, because no other replica has it. The replica serves none of it, and keeps
// requesting it.
type Halted struct {
	Shard   string `json:"shard"`
	Segment uint64 `json:"segment"`
}

// Scanned is evidence: a scrub round has read all entries and blocks of a shard on this replica.
type Scanned struct {
	Shard   string `json:"shard"`
	Entries uint64 `json:"entries"`
	Blocks  uint64 `json:"blocks,omitempty"`
}

// A Hash is a SHA-256 hash. Its text form is hexadecimal.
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
