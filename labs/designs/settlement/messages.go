package settlement

import (
	"crypto/sha256"

	"faultlab/labs"
	"faultlab/labs/internal/standard"
	s "faultlab/nodes/designs/settlement"
)

const protocolIntro = "## The cluster\n\n" +
	"The ledger nodes `l1` to `l6` each hold a replica of every shard: EU1, EU2, US1 and AP1. Their regions are EU (`l1`, `l6`),\n" +
	"US (`l2`, `l3`) and AP (`l4`, `l5`). Their clouds are aws (`l1`, `l2`), azure (`l3`, `l4`) and gcp (`l5`, `l6`). Each region also\n" +
	"has a router and a compliance service, such as `router-eu` and `compliance-eu`. The node `fx` issues quotes for EUR, USD and JPY.\n\n" +
	"Clients send requests to routers and ledger nodes. A request that reads one replica goes to a ledger node; a router may\n" +
	"answer it with `refused` or `not_yet`. Except for `lead`, `not_yet` means that the request has had no effect.\n" +
	"The built-in nodes also have [limits](REFERENCE.md#limits), which your own nodes need not have.\n\n" +
	"## Accounts and entries\n\n" +
	"An account is named SHARD/HOLDER/CURRENCY, and exists without being opened. A holder that starts with `@` belongs to the\n" +
	"ledger, and may have a negative balance. Clients may name only `@issue`, the source of all money. A payment of a from account\n" +
	"A in shard s to account B in shard t posts these legs, where b = a × rate / 1,000,000 and r is the remainder:\n\n" +
	"| payment | legs in s | legs in t |\n" +
	"|---|---|---|\n" +
	"| one currency, one shard | A −a, B +a | |\n" +
	"| one currency, two shards | A −a, `s/@due.t/CUR` +a | `t/@due.s/CUR` −a, B +a |\n" +
	"| two currencies | A −a, `s/@fx/CUR` +a | `t/@fx/CUR` −b, B +b; if r > 0, `t/@fx/CUR~` −r and `t/@round/CUR~` +r |\n\n" +
	"If s is t, one entry has all legs. A reversal posts the same legs with the opposite signs. A payment writes these entries:\n\n" +
	"1. `accepted`, in the client's home shard.\n" +
	"2. `screened`, in the home shard, for each region of its accounts. A service denies a payment if a holder in its region starts\n" +
	"   with `sanctioned`, and otherwise requests a review if one starts with `review`. A denial voids the payment, and a review parks it.\n" +
	"3. `quoted`, in the home shard, if the currencies differ and the client sent no quote.\n" +
	"4. `prepared`, in s and t. The negative leg of a customer's account is reserved.\n" +
	"5. `decided`, in the home shard.\n" +
	"6. `posted` or `released`, in s and t.\n\n" +
	"## Rules and retention\n\n" +
	"Each region publishes versions of its [rules](#set_rules). For each of its regions, a payment is bound by the last version that\n" +
	"its home shard logged before the `accepted` entry. If a destination limit applies, the region's verdict follows the quote.\n\n" +
	"A shard compacts a full segment of 256 entries to their hashes once it is 20 s old (the knob `retention-period`), but keeps the\n" +
	"last two full segments (`kept-segments`). A compacted entry cannot be read, but [`get_proof`](#get_proof) still proves it. If a\n" +
	"region's rules have `audited`, its shards keep every entry until an auditor [confirms its export](#confirm_export).\n\n" +
	"Outside a run, real nodes keep entries and idempotency keys for 24 hours by default.\n\n" +
	"lab does not send `set_rules`, `get_proof` or `confirm_export` to your own nodes, and they need not compact automatically.\n\n" +
	"## Hashes and signatures\n\n" +
	"Hashes and signatures are computed over a canonical encoding, in which no field is omitted. An unsigned integer is a varint,\n" +
	"and a signed integer is a zigzag varint, both as in Protocol Buffers. A string, a byte string or a list is its length as a varint,\n" +
	"followed by its contents. A hash is its 32 bytes. An object is its fields in the order of their table on this page.\n\n" +
	"- The leaf hash of an entry is the SHA-256 of the byte 0 and the entry. A shard's log is an RFC 6962 Merkle tree of those leaves.\n" +
	"- A block ends after every 32 entries (the knob `block-entries`). Its hash is the SHA-256 of the byte 2 and these values: the shard,\n" +
	"  the block's number from 0, the log size, the root at that size, the previous block's hash or zero, and the last entry's time (signed).\n" +
	"- The body hash of a payment is the SHA-256 of \"pay\", `client`, `key`, `from`, `to`, `amount`, `memo`, `within` and the quote's id or \"\".\n" +
	"  The body hash of a reversal is the SHA-256 of \"reverse\", `client`, `key` and `payment`.\n" +
	"- A node signs \"settlement head\" followed by the head's fields before `sig`.\n" +
	"- The node `fx` signs \"settlement quote\" followed by the quote with an empty `sig`.\n" +
	"- The seed of a node's Ed25519 key is the SHA-256 of the plain text \"settlement key of \" followed by the node's name.\n\n" +
	"The hashes and signatures in the examples are placeholders."

// protocol declares the requests of clients.
func protocol() []labs.Endpoint {
	const client, account = "EU1/c3", "EU1/anna/EUR"
	hash, signature := s.Hash(sha256.Sum256(nil)), []byte("signature")
	head := func(size uint64) s.Head {
		return s.Head{Shard: "EU1", Size: size, Root: hash, Node: "l1", Sig: signature}
	}
	paid, conflict := s.Paid{Payment: "EU1-17", State: s.Posted, Index: 20}, s.Conflict{Why: "the key was used for another payment"}
	entry := s.Entry{Shard: "EU1", Index: 20, Time: 6e9, Kind: s.KindDecided, Payment: "EU1-17", Body: hash, State: s.Posted}
	rules := s.Rules{
		Region: "US", Version: 1, Blocked: []s.Corridor{{From: "AP", To: "US"}}, Audited: true,
		Limits: []s.Limit{{Currency: "USD", Max: 5000, Report: 1000}}, DestinationLimits: []s.Limit{{Currency: "USD", Max: 1000}},
	}
	return []labs.Endpoint{
		standard.Endpoint("Makes a payment, at most once for each client and key.\n\n"+
			"A retry with the same body gets the same payment, and another body gets `conflict`. The key is free again 10 minutes after the\n"+
			"payment has ended (the knob `idempotency-window`). The state `posted` is returned only after all legs are posted. After\n"+
			"`accepted`, the payment reaches a final state by itself.\n\n"+
			"A payment is refused if its key is empty, a number is out of range, an account is invalid, both accounts are the same, or its\n"+
			"quote is forged or does not match.",
			s.Pay{Client: client, Key: "k7", From: account, To: "EU2/ben/EUR", Amount: 250}, paid, conflict),
		standard.Endpoint("Reverses a posted payment of the same client by a new payment.\n\n"+
			"At most one reversal of a payment is posted. Keys and replies are those of `pay`.",
			s.Reverse{Client: client, Key: "k8", Payment: "EU1-17"}, s.Paid{Payment: "EU1-24", State: s.Accepted, Index: 24}, conflict),
		standard.Endpoint("Returns the state of a payment. The read is linearizable. An unknown key is refused.",
			s.Status{Client: client, Key: "k7"}, paid),
		standard.Endpoint("Returns a signed quote, which is valid for 5 s (the knob `quote-lifetime`).",
			s.GetQuote{Client: client, From: "EUR", To: "USD"},
			s.Quote{ID: "q5", Client: client, From: "EUR", To: "USD", Rate: 1_080_000, Issued: 6e9, Until: 11e9, Sig: signature},
			s.NoQuote{Why: "the rates are stale"}),
		standard.Endpoint("Returns the balance of an account. The read is linearizable.",
			s.GetBalance{Account: account}, s.Balance{Account: account, Posted: 750, Pending: 100, Size: 22}),
		standard.Endpoint("Returns the changes of an account from one replica, which may be stale.\n\n"+
			"The request is refused if the replica has compacted those entries, does not have them yet, or is repairing them.",
			s.GetStatement{Account: account, From: 16, AsOf: 22},
			s.Statement{Account: account, From: 16, Opening: 1000, Lines: []s.Line{{Index: 21, Payment: "EU1-17", Amount: -250}}, Closing: 750, Head: head(22)}),
		standard.Endpoint("Returns proof, from one replica, that a payment is in the log of its home shard.\n\n"+
			"The proof is for the entry that decided the payment, or else for the entry that accepted it. The request is refused if the\n"+
			"replica does not have that entry.",
			s.GetReceipt{Client: client, Key: "k7"}, s.Receipt{Entry: entry, Head: head(22), Proof: []s.Hash{hash}}),
		standard.Endpoint("Returns one replica's signed head of a shard. A size that the replica has not reached is refused.",
			s.GetHead{Shard: "EU1"}, head(22)),
		standard.Endpoint("Returns proof, from one replica, that a shard's log at one size is a prefix of its log at another size.",
			s.GetConsistency{Shard: "EU1", Old: 16, New: 22}, s.Consistency{Shard: "EU1", Old: head(16), New: head(22), Proof: []s.Hash{hash}}),
		standard.Endpoint("Returns entries of a shard from one replica. Most guarantees are judged on these entries.",
			s.GetEntries{Shard: "EU1", First: 20, Count: 1}, s.Entries{Shard: "EU1", First: 20, Entries: [][]byte{entry.Canonical()}, Head: head(22)}),
		standard.Endpoint("Returns proof, from one replica, that an entry is in a shard's log, even if the entry is compacted.",
			s.GetProof{Shard: "EU1", Index: 20}, s.Proof{Head: head(22), Path: []s.Hash{hash}}),
		standard.Endpoint("Publishes a version of a region's rules, which every shard logs as a `ruled` entry.\n\n"+
			"The reply has the region's newest rules. They differ from the request if the region already had a later version.\n"+
			"Other rules under the newest version are refused.\n"+
			"Without a reply, only some shards may have the rules, so repeat the request.",
			s.SetRules{Rules: rules}, rules),
		standard.Operation("Confirms that an auditor has stored entries, so that an audited shard may compact them.\n\n"+
			"A size beyond the end of the log is refused. `lab audit --export` verifies and stores entries, and sends this request.",
			s.ConfirmExport{Shard: "US1", Size: 512}),
		standard.Endpoint("Closes and settles a window of a region. A retry returns the same totals.\n\n"+
			"Each shard of the region writes a `closed` entry, and then the region's first shard writes a `settled` entry. A window also\n"+
			"closes by itself after 15 s (the knob `window-length`). A later window than the open one gets `not_yet`.",
			s.CloseWindow{Region: "EU", Window: 3},
			s.WindowClosed{Region: "EU", Window: 3, Nets: []s.Net{{Currency: "EUR", Count: 1, Out: 250, In: 250}}, Order: 31}),
		standard.Operation("Injects a discrepancy (a break): posts an amount to `SHARD/@due.WITH/CURRENCY` "+
			"against `@suspense`, and nothing in the other shard.\n\n"+
			"This damages the books on purpose, until `reconcile`.",
			s.Plant{Shard: "EU1", With: "US1", Currency: "EUR", Item: "b1", Amount: 5}),
		standard.Endpoint("Compares the shards' accounts with each other, and corrects each discrepancy by one "+
			"`corrected` entry.\n\n"+
			"A payment that is under way is not a discrepancy. The reply is `not_yet` if a shard is unreachable.\n"+
			"Once corrections have started, a timeout leaves the outcome unknown.",
			s.Reconcile{}, s.Reconciled{Breaks: []s.Break{{Shard: "EU1", Account: "EU1/@due.US1/EUR", Item: "b1", Amount: 5}}}),
		standard.Endpoint("Makes one replica read its entries from disk and compare them with their hashes.",
			s.Scrub{}, s.Scrubbed{Node: "l1", Entries: 4096}),
		standard.Operation("Lets all replicas of a shard replace old entries by their leaf hashes and balances. It is done even if no entry is old enough.\n\n"+
			"It ignores the retention period. An audited shard compacts nothing unless all those entries are exported.",
			s.Compact{Shard: "EU1"}),
		standard.Operation("Makes the node take a snapshot of a shard's consensus group.", s.TakeSnapshot{Shard: "EU1"}),
		standard.Operation("Transfers the leadership of a shard. After `not_yet`, the transfer may be under way.",
			s.Lead{Shard: "EU1", Node: "l6"}),
		standard.Operation("Makes the node `fx` or a compliance service slow, down or healthy.\n\n"+
			"While it is down, a compliance service does not answer, and `fx` gives no quotes once its rates are stale.", s.Service{Be: "slow"}),
	}
}
