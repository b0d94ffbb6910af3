package queue

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A Shard is one epoch of a key range: its own log, with its own places. The range is named by the keyspace that it is
// part of and the first and last hash in it, "A/0000-3fff". Along a lineage epochs only rise: by one at a split or merge,
// and to the next thousand at a promotion, so that what a cut-off region goes on doing under the old rule never shares a
// name with what the new one does.
type Shard struct {
	Range string `json:"range" cbor:"1,keyasint" required:"true" doc:"The keyspace and the first and last hash of the shard, in four hexadecimal digits each: A/0000-3fff."`
	Epoch uint64 `json:"epoch" cbor:"2,keyasint" doc:"1 at first. A split or merge adds 1, and a promotion raises the epoch to the next multiple of 1000."`
}

// A Record is what was sent, at its place: places in a shard are 1, 2, 3 and so on. Producer and Number are its name.
type Record struct {
	Seq      uint64 `json:"seq" cbor:"1,keyasint" pack:"-" required:"true" doc:"The offset in the shard. Offsets are 1, 2, 3 and so on."`
	Producer string `json:"producer" cbor:"2,keyasint" required:"true" doc:"The producer that sent the record."`
	Number   uint64 `json:"number" cbor:"3,keyasint" required:"true" doc:"The producer's number of the record."`
	Key      string `json:"key" cbor:"4,keyasint" doc:"The key of the send."`
	Value    string `json:"value,omitempty" cbor:"5,keyasint,omitempty" doc:"The value."`
}

// Send puts values in the shard that holds Key, one after another with nothing between them, all or none. Home is the
// keyspace. A producer numbers its values from 1, rising (gaps are allowed); Number is that of the first one here, and
// the others follow. The same numbers again are the same values: they are answered with the place that they have.
type Send struct {
	Home     string   `json:"home" doc:"The keyspace."`
	Key      string   `json:"key" doc:"Selects the shard, by a 16-bit hash of the nodes' choice."`
	Producer string   `json:"producer" doc:"The name of the producer."`
	Number   uint64   `json:"number" doc:"The producer's number of the first value. The other values have the following numbers."`
	Values   []string `json:"values" doc:"The values, one for each record."`
}

// SendOK says that the values are durable on a majority of the shard's group, the first of them at Seq.
type SendOK struct {
	Shard Shard  `json:"shard" required:"true" doc:"The shard that holds the records."`
	Seq   uint64 `json:"seq" required:"true" doc:"The offset of the first record."`
}

// Refused answers a request that was surely not done, and never will be under its name: a number that its producer has
// gone past, a commit under an old generation.
type Refused = replicated.Refused

// NotNow answers a request that this try did not do: there is no leader, the shard is being split, the reader's turn has
// not come. It says nothing of other tries.
type NotNow = replicated.NotNow

// Join makes Member one of the consumers that share a group, or says that it still is; a member that does not join again
// within the session timeout is removed. A group is of one keyspace.
type Join struct {
	Home   string `json:"home" doc:"The keyspace."`
	Group  string `json:"group" doc:"The consumer group."`
	Member string `json:"member" doc:"The name of the consumer."`
}

// Leave ends a membership at once.
type Leave struct {
	Home   string `json:"home" doc:"The keyspace."`
	Group  string `json:"group" doc:"The consumer group."`
	Member string `json:"member" doc:"The name of the consumer."`
}

// Assigned answers Join and Leave: the shards that Member is to read, under this generation. A commit under an older one
// is refused wherever a newer one has been seen.
type Assigned struct {
	Generation uint64   `json:"generation" doc:"Rises with every change of the group's members. Divided by 1,000,000, it is the number of promotions of the keyspace."`
	Shards     []Cursor `json:"shards,omitempty" doc:"The shards that the consumer is to read, each with the group's cursor. It is empty after a leave."`
}

// A Cursor is how far a group has dealt with a shard: up to Seq.
type Cursor struct {
	Shard Shard  `json:"shard" cbor:"1,keyasint" required:"true" doc:"The shard."`
	Seq   uint64 `json:"seq" cbor:"2,keyasint" doc:"An offset in the shard. In assigned it is the last committed offset, or 0."`
}

// Poll reads a shard on behalf of a group, from the place after After on. If there is nothing it waits up to WaitMs. The
// child of a split is read by a group only once the group has committed all of the parent.
type Poll struct {
	Home       string `json:"home" doc:"The keyspace."`
	Group      string `json:"group" doc:"The consumer group."`
	Member     string `json:"member" doc:"The name of the consumer."`
	Generation uint64 `json:"generation" doc:"The generation of the consumer's assignment."`
	Shard      Shard  `json:"shard" doc:"The shard to read."`
	After      uint64 `json:"after" doc:"The reply starts with the record after this offset."`
	Max        int    `json:"max" doc:"The maximum number of records. 0 means no limit."`
	WaitMs     int    `json:"wait_ms,omitempty" doc:"How long to wait for a record if there is none, in milliseconds."`
}

// Commit says that the group has dealt with all of a shard up to Seq. It is answered with Committed.
type Commit struct {
	Home       string `json:"home" doc:"The keyspace."`
	Group      string `json:"group" doc:"The consumer group."`
	Member     string `json:"member" doc:"The name of the consumer."`
	Generation uint64 `json:"generation" doc:"The generation of the consumer's assignment."`
	Shard      Shard  `json:"shard" doc:"The shard."`
	Seq        uint64 `json:"seq" doc:"The last offset that the group has processed."`
}

// Committed shows the group's cursor after a Commit. It never goes back: an older place changes nothing.
type Committed struct {
	Seq uint64 `json:"seq" doc:"The group's cursor after the commit. It is at least the offset in the request."`
}

// Read reads a shard's log, or a copy of it in the region where it is asked, for nobody in particular.
type Read struct {
	Shard Shard  `json:"shard" doc:"The shard to read."`
	After uint64 `json:"after" doc:"The reply starts with the record after this offset."`
	Max   int    `json:"max" doc:"The maximum number of records. 0 means no limit."`
}

// Records answers Poll and Read. End is the last place that there is; with Sealed it is the last that there will ever be.
type Records struct {
	Shard   Shard    `json:"shard" required:"true" doc:"The shard of the request."`
	Records []Record `json:"records,omitempty" doc:"Consecutive records. There is at least one if end is beyond the requested offset."`
	End     uint64   `json:"end" doc:"The last offset of the shard, or 0 if it is empty."`
	Sealed  bool     `json:"sealed,omitempty" doc:"The shard will never grow beyond end."`
	Copy    bool     `json:"copy,omitempty" doc:"The reply comes from a mirror. It is never true for a poll."`
	LagMs   int64    `json:"lag_ms,omitempty" doc:"For a mirror: how long ago the serving region had no more than these records, in milliseconds."`
}

// Gone answers a Poll or Read that begins before what retention has kept: the first place that is still there is First.
type Gone struct {
	Shard Shard  `json:"shard" doc:"The shard of the request."`
	First uint64 `json:"first" doc:"The first offset that retention has kept."`
}

// Describe asks a region what it knows of a keyspace: its own shards, or its copies of them.
type Describe struct {
	Home string `json:"home" doc:"The keyspace."`
}

// Described answers it: every shard on the canonical lineage, parents before children.
type Described struct {
	Region     string  `json:"region" doc:"The region of the node that replies."`
	Generation uint64  `json:"generation" doc:"The number of promotions of the keyspace."`
	Served     string  `json:"served" doc:"The region that serves the keyspace."`
	Shards     []State `json:"shards" required:"true" doc:"Every shard of the canonical lineage, parents before children."`
}

// A State is what a region has of a shard.
type State struct {
	Shard   Shard     `json:"shard" doc:"The shard."`
	Group   string    `json:"group" doc:"The consensus group that holds the shard."`
	End     uint64    `json:"end" doc:"The last offset that this region has, or 0."`
	First   uint64    `json:"first" doc:"The first offset that retention has kept: 1 if no record was dropped."`
	Sealed  bool      `json:"sealed,omitempty" doc:"The shard will never grow beyond end."`
	Parents []Shard   `json:"parents,omitempty" doc:"The shards that this one continues after a split, merge or promotion."`
	Sum     uint64    `json:"sum,string" doc:"A checksum of the records 1 to end, by a function of the nodes' choice. Regions with the same records have the same sum."`
	Cursors []Reading `json:"cursors,omitempty" doc:"The committed offset of each consumer group."`
	AgeMs   int64     `json:"age_ms,omitempty" doc:"The age of the record at first, in milliseconds."`
}

// A Reading is how far a consumer group has dealt with a shard: up to Seq.
type Reading struct {
	Group string `json:"group" required:"true" doc:"The consumer group."`
	Seq   uint64 `json:"seq" doc:"The last offset that the group has committed."`
}

// Deliver hands the effects of records to the idempotent sink of a keyspace: each name takes effect once.
type Deliver struct {
	Home  string   `json:"home" doc:"The keyspace."`
	Names []string `json:"names" doc:"The records, each as PRODUCER/NUMBER."`
}

// Delivered answers it: how many of them had not been delivered before.
type Delivered struct {
	Fresh int `json:"fresh" doc:"The number of names that had not been delivered before."`
}

// Effects asks for what took effect, in the order of names, from the one after After on.
type Effects struct {
	Home  string `json:"home" doc:"The keyspace."`
	After string `json:"after,omitempty" doc:"The page starts after this name."`
	Max   int    `json:"max" doc:"The maximum number of names. 0 means no limit."`
}

// Effected answers Effects: names, and how often each took effect (1, unless the sink is wrong).
type Effected struct {
	Names  []string `json:"names,omitempty" doc:"The names that took effect, sorted by their bytes."`
	Counts []uint64 `json:"counts,omitempty" doc:"How often each name took effect, in the order of names. A correct sink has 1 everywhere."`
	More   bool     `json:"more,omitempty" doc:"Further names follow this page. A node may always omit this field."`
}

// What an administrator may ask, of any node. A request says what is to be, so that it can be asked again until it is: it
// is answered with Done, or with NotYet once something has been done towards it.

// Lead asks that a group be led by a member.
type Lead struct {
	Group string   `json:"group" doc:"The consensus group."`
	Node  nodes.ID `json:"node" doc:"The node that is to lead the group."`
}

// Split asks that no live shard have both sides of the middle of this range: one that has is split there.
type Split struct {
	Range string `json:"range" doc:"The range to split in the middle."`
}

// Merge asks that one live shard have both sides of where two neighbouring ranges meet: two that end there become one.
type Merge struct {
	Left  string `json:"left" doc:"The lower range."`
	Right string `json:"right" doc:"The range that starts where left ends."`
}

// Promote asks that a region serve a keyspace. If the region that serves it cannot be reached, what was not copied is
// declared (Promoted); if it can, it first seals its shards and all is copied.
type Promote struct {
	Home string `json:"home" doc:"The keyspace."`
	To   string `json:"to" doc:"The region that is to serve the keyspace."`
}

// PromoteNow asks the same, but waits for nobody: the region serves the keyspace with what it has copied, as if the one that
// serves it now could not be reached.
type PromoteNow struct {
	Home string `json:"home"`
	To   string `json:"to"`
}

// SnapshotNow asks that all members of a group snapshot their state.
type SnapshotNow struct {
	Group string `json:"group" doc:"The consensus group."`
}

// Reload asks that the node that is asked make its state of a group anew from what a snapshot would hold.
type Reload struct {
	Group string `json:"group" doc:"The consensus group."`
}

// Report asks a region for what it acknowledged and is not on the canonical lineage of a keyspace. To ask again changes
// nothing.
type Report struct {
	Home string `json:"home" doc:"The keyspace."`
}

// Reported answers it, once the region knows of the promotion and its tail is settled.
type Reported struct {
	Generation uint64 `json:"generation" doc:"The number of promotions of the keyspace that this region knows."`
	Tail       []Tail `json:"tail,omitempty" doc:"The records that this region acknowledged and that the canonical lineage lacks, by shard."`
}

// A Tail is records of one shard, as they were acknowledged. Resent are the numbers (indices into Records) that stand on
// the canonical lineage after all, since their producer or Resend sent them again.
type Tail struct {
	Shard   Shard    `json:"shard" cbor:"1,keyasint" doc:"The shard in which the records were acknowledged."`
	Records []Record `json:"records" cbor:"2,keyasint" doc:"The records, with the offsets that were acknowledged."`
	Resent  []int    `json:"resent,omitempty" cbor:"3,keyasint,omitempty" doc:"The indices in records, from 0, of those that were sent again and are now in the canonical lineage."`
}

// Resend asks a region to send its tail of a keyspace again, under the names that the records had.
type Resend struct {
	Home string `json:"home" doc:"The keyspace."`
}

// Reconcile asks a region to compare its copies of a keyspace with the region that serves it, by sums over ranges of
// places, and to repair from there what differs.
type Reconcile struct {
	Home string `json:"home" doc:"The keyspace."`
}

// Reconciled answers it.
type Reconciled struct {
	Compared int      `json:"compared" doc:"The number of shards that were compared."`
	Repaired []Cursor `json:"repaired,omitempty" doc:"The shards that differed, each with the first offset that differed."`
}

// Done answers what an administrator asked: it is so.
type Done = replicated.Done

// NotYet answers it: it is not so, but may be soon.
type NotYet = replicated.NotYet

// Flip changes the key of one record in a region's copy of a shard that is sealed, as a mistake in copying would: so that it
// can be tried whether that is found and repaired. It is answered with Done, once, or with NotYet where there is no such
// record, or retention will soon drop it.
type Flip struct {
	Shard Shard  `json:"shard"`
	Seq   uint64 `json:"seq"`
}

// Evidence.

// Digest is evidence: what the state of a group adds up to on this member after the entry at Index, the last one in its
// snapshot being that at Snapshot.
type Digest struct {
	Group    string `json:"group"`
	Index    uint64 `json:"index"`
	Sum      uint64 `json:"sum,string"`
	Snapshot uint64 `json:"snapshot"`
	Kept     int    `json:"kept,omitempty"` // entries of the log that the member keeps
}

// Told returns the digest in the form that the checks of all designs read.
func (d Digest) Told() replicated.StateDigest {
	return replicated.StateDigest{Group: d.Group, Index: d.Index, Sum: d.Sum, Snapshot: d.Snapshot, Kept: d.Kept}
}

// Prefix is evidence: the sum over the records 1 to Seq of a shard, as this node's region has them.
type Prefix struct {
	Region string `json:"region"`
	Shard  Shard  `json:"shard"`
	Seq    uint64 `json:"seq"`
	Sum    uint64 `json:"sum,string"`
}

// Serves is evidence: from here on the leader of this group acknowledges sends to a shard.
type Serves struct {
	Group string `json:"group"`
	Shard Shard  `json:"shard"`
}

// Sealed is evidence: a shard ends at Seq, and its children follow it.
type Sealed struct {
	Group    string  `json:"group"`
	Shard    Shard   `json:"shard"`
	Seq      uint64  `json:"seq"`
	Children []Shard `json:"children,omitempty"`
}

// Promoted is evidence: a region now serves a keyspace, and the canonical lineage has the old one's shards as declared.
type Promoted struct {
	Home       string   `json:"home"`
	Generation uint64   `json:"generation"`
	Region     string   `json:"region"`
	Declared   []Cursor `json:"declared"` // every shard on the lineage, with its last place
}

// Learnt is evidence: from here on this node acknowledges nothing of a keyspace under an older generation.
type Learnt struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
}
