// Package settlement is a settlement ledger. It makes payments within and between regions and currencies, on an append-only
// ledger that is replicated across several clouds.
//
// # Nodes
//
// Every ledger node is a replica of every shard. A router accepts client requests in its region and forwards them, as every
// ledger node also does. One FX engine issues quotes, and each region has a compliance service. A node's name determines its
// role; see [NewLayout]. A region is a jurisdiction, with its own shards, accounts, router, compliance service and settlement
// windows. A cloud is a zone of the topology.
//
// # Shards
//
// An account is named SHARD/HOLDER/CURRENCY. Its shard is one consensus group (raftlog) over all ledger nodes, whose first
// leader is in the shard's region. Each entry of the group's log is a command, which a deterministic state machine (machine.go)
// turns into ledger entries. With six nodes, two in each of three clouds, a majority is four and spans at least two clouds. A
// leader nevertheless counts two clouds before it acknowledges a payment.
//
// # Accounts
//
// An account need not be opened, and starts empty. A holder whose name starts with @ belongs to the ledger and may be
// overdrawn. For every other account, the posted balance minus the pending amount never falls below zero.
//
//	@issue         the source and sink of money
//	@fx            liquidity in each currency
//	@round         rounding residue; the currency EUR~ counts millionths of EUR's minor unit
//	@due.SHARD     the amount that this shard owes to another (positive) or is owed by it (negative)
//	@suspense      the other side of breaks and their corrections
//	@net, @settle  the two sides of a window's net total, in the region's first shard
//
// # Legs
//
// A payment of the amount a from account A in shard s to account B in shard t posts in both shards. Within each entry, the legs
// sum to zero in each currency.
//
//	one currency, one shard     A -a, B +a
//	one currency, two shards    s: A -a, s/@due.t +a               t: t/@due.s -a, B +a
//	two currencies, one shard   A -a, s/@fx +a, s/@fx -b, B +b, and the residue
//	two currencies, two shards  s: A -a, s/@fx +a                  t: t/@fx -b, B +b, and the residue
//	the residue, r > 0          t/@fx/CUR~ -r, t/@round/CUR~ +r
//
// Here b = a*rate/RateUnit, rounded down in favour of liquidity, and r = a*rate mod RateUnit. A reversal posts the legs of its
// payment with all signs inverted, which also takes back r.
//
// # The steps of a payment
//
// A payment's home H is its client's shard. Each step is a log entry in H or in a participant, so a new leader finds the state
// of every payment and drives it to completion. All messages may be repeated.
//
//	1 accepted   in H: (client, key) is new. After a failure before this, the client's retry starts again.
//	             From here on, the payment always reaches a final state.
//	2 screened   in H, for each region of its accounts: the compliance service allows it. Deny voids it, review parks it.
//	  quoted     in H, if the currencies differ and the client sent no quote: the FX engine's quote, valid at this entry.
//	3 prepared   in s and t: the funds exist and are reserved. After a failure before this, H retries or expires it.
//	4 decided    in H: posted if both vote yes, voided if one votes no, expired once ledger time has passed Expires.
//	5 posted     in s and t, into the window that is open in that shard; or released.
//
// If H holds both accounts, steps 3 to 5 are one command of that group, and no other group is involved. If H holds one of them,
// its own step 3 happens with the last verdict, and its own step 5 with the decision.
//
// # Rules
//
// Each region publishes numbered versions of its [Rules], and every shard logs them. For each region of its accounts, a payment
// is bound by the last version that H logged before step 1. H sends that version to the region's compliance service in step 2.
//
// # Idempotency
//
// H keeps (client, key) and the hash of the body for the idempotency window after the payment ends. It then forgets the
// payment, and the key starts a new one. A participant remembers for ten minutes that a payment has ended, and then prepares
// neither that payment nor an older one of H. A very late Prepare therefore reserves nothing.
//
// # Ledger time
//
// Each entry is stamped with its shard's ledger time. A leader advances that time by its monotonic clock. A new leader first
// adds the downtime: the time since the last command, by the wall clocks of the two leaders. The shard's uptime is its ledger
// time without all downtime. The times of different shards are never compared.
//
// Periods that must not end late use ledger time: quotes, payment expiry and windows. The FX engine stamps a quote with the
// ledger time of the client's home, which the request carries. Periods that must not end early use uptime, which no jump of a
// clock advances: those of idempotency keys, outcomes, matched items and retention.
//
// # Windows
//
// A region's settlement windows are numbered from 1, and each of its shards posts into the window that is open in that shard. A
// payment counts once for each of its regions: in s for From's region, and in t for To's region if that is a different one. The
// scheduler is the leader of the region's first shard. To close a window, it has each shard of the region close it, adds up
// their totals, settles the window in one entry, and only then reports it as closed. Payments that are prepared while a window
// closes roll over, because the window is assigned when the legs are posted. A window also closes automatically, window-length
// of ledger time after it opened.
//
// # Immutability
//
// Entries are the leaves of an RFC 6962 tree (golang.org/x/mod/sumdb/tlog), and are grouped into hash-chained blocks. entry.go
// defines their canonical bytes. Any replica serves signed heads, receipts and consistency proofs.
//
// # Retention
//
// A shard's leader proposes a compaction and a snapshot when full segments are older than retention-period in uptime. The
// tree keeps the hashes of compacted entries, so [GetProof] still proves them. If its region's [Rules] are audited, a
// shard also keeps each entry until a [ConfirmExport] covers it.
//
// # Disk
//
// A shard has these logs on disk:
//
//   - "EU1" is raftlog's log. Its snapshots hold the machine's state, the hash of each full segment's subtree and the leaf
//     hashes of the last segment, but no entries.
//   - "EU1.0", "EU1.1" and so on each hold one segment of SegmentSize entries. Record n is the canonical bytes of the segment's
//     nth entry.
//   - "EU1.blocks" holds the blocks in order. A record is a block's canonical bytes and this node's 64-byte signature.
//   - "EU1.base" exists after a compaction. It is a snapshot with the base as a number, and a list of accounts with their
//     signed balances at the base.
//
// A segment that was fetched from another replica starts with a snapshot: the octet 1 and a list of its first entries, each as
// a length and bytes. A compacted segment has only a snapshot: the octet 2 and a list of its leaf hashes, 32 octets each. A
// one-octet record marks that a log was rewritten, and carries no data.
//
// # Scrubbing
//
// A replica reads its entries back from disk and compares their hashes with its tree: all of them at boot, and one segment per
// scrub-interval. Damaged entries are reported, never served, and fetched from other replicas. A fetched segment is accepted
// only if it matches the tree. A replica that lost its disk recovers its entries in the same way, and votes again only
// once it has them.
//
// # Files
//
// Package replicated provides the consensus groups and routes requests to their leaders. The files, in the order in which a
// payment passes through them:
//
//   - layout.go: nodes and their roles
//   - node.go: the part of a node outside its groups
//   - validate.go and requests.go: client requests
//   - leader.go: the leader of a shard
//   - clock.go: ledger time and uptime
//   - machine.go and accounts.go: the replicated state
//   - quota.go and transfer.go: the limits on data and on transfers
//   - payments.go: accept, screen and decide
//   - legs.go: prepare and post
//   - overflow.go: the limits of balances and totals
//   - drive.go: the leader's side of a payment
//   - windows.go and reconcile.go: settlement windows and reconciliation
//   - tree.go, ledger.go and index.go: the Merkle tree, the entries on disk, and their index
//   - scrub.go and repair.go: finding damaged entries, and fetching them
//   - retention.go: automatic compaction
//   - rules.go: the versions of the regions' rules
//   - query.go: proofs and statements
//   - fx.go, compliance.go and service.go: the two services, and how they reply
//   - flip.go: disk corruption on request
//   - knobs.go and settings.go: tuning parameters, and those that commands carry
//
// The invariants*.go files check the invariants of the state.
package settlement

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Limits of the protocol.
const (
	MaxAmount   = 1_000_000_000_000_000 // minor units in one payment
	RateUnit    = 1_000_000             // the rate at which an amount stays the same
	MaxExpiry   = 2 * time.Minute       // the longest time to live that a client may set
	SegmentSize = 256                   // entries in a segment: a power of two, so that a full segment is a subtree

	TScrub = 30 * time.Second // time after a boot within which damage on the disk must be reported
)

// Defaults of knobs. [TuningOf] returns the values of a run.
const (
	DefaultExpiry = 20 * time.Second       // payment-expiry
	Retention     = 10 * time.Minute       // idempotency-window
	QuoteFor      = 5 * time.Second        // quote-lifetime
	WindowLength  = 15 * time.Second       // window-length
	BlockSize     = 32                     // block-entries
	ScrubEvery    = 500 * time.Millisecond // scrub-interval
)

const (
	election  = 700 * time.Millisecond // replicas span several regions, and their campaigns are staggered by 0.4 of this
	sumsEvery = 64                     // commands between state digests
	giveUp    = 2 * time.Second        // time after which a gateway stops forwarding a request

	// outcomeRetention is the uptime for which a participant remembers that a payment ended, and a shard remembers a
	// matched item. It is not a knob: it must exceed MaxExpiry.
	outcomeRetention = 10 * time.Minute
)

// System returns the ledger, with its known bugs and its knobs.
func System() nodes.System { return replicated.System(design()) }

func design() replicated.Design {
	return replicated.Design{
		Name: "settlement",
		Groups: func(t nodes.Topology) (all []replicated.Group) {
			for _, s := range NewLayout(t).Shards {
				all = append(all, replicated.Group{Name: s.Name, Voters: s.Voters, Election: election, About: s})
			}
			return all
		},
		New: func(bug string, g replicated.Group) replicated.State {
			m := newMachine(bug, g.About.(*Shard))
			m.first = TuningOf(g.Node.FirstTopology()).unlogged()
			return m
		},
		Beside:   func(bug string, n *replicated.Node) nodes.Node { return &node{bug: bug, groups: n} },
		Validate: validate,
		Leader:   addressee,
		Patience: func(any) (silence, whole time.Duration) { return 0, giveUp },
		Entries:  commands{}, Batch: 1,
		DigestEvery: sumsEvery, SnapshotEvery: 1000,
		Digest: func(d replicated.StateDigest, _ replicated.State) any { return Digest{d.Group, d.Index, d.Sum} },
		Kept:   func(shard string, index uint64) any { return Kept{shard, index} },
		Requests: []any{
			Pay{}, Reverse{}, Status{}, GetBalance{}, GetQuote{}, CloseWindow{}, Plant{}, Compact{}, AskItems{}, Matched{}, CorrectBreak{},
			SetRules{}, ConfirmExport{},
		},
		Bodies: []any{
			Paid{}, Conflict{}, Quote{}, NoQuote{}, Balance{},
			GetStatement{}, Statement{}, GetReceipt{}, Receipt{}, GetHead{}, Head{}, GetConsistency{}, Consistency{},
			GetEntries{}, Entries{}, WindowClosed{}, Reconcile{}, Reconciled{}, Scrub{}, Scrubbed{}, Flip{},
			TakeSnapshot{}, Lead{}, Service{}, Items{},
			Prepare{}, Vote{}, Resolve{}, Resolved{}, Query{}, Screen{}, Screening{},
			PriceQuote{}, Priced{}, CloseShard{}, ShardClosed{}, Fetch{}, Fetched{},
			Sealed{}, Digest{}, Kept{}, Durable{}, Screened{}, Issued{}, Crossed{}, Notified{}, Damaged{}, Repaired{}, Halted{}, Scanned{},
			Rules{}, GetProof{}, Proof{},
		},
		Describe: description, Bugs: bugs, Probes: probes, Knobs: knobs,
	}
}
