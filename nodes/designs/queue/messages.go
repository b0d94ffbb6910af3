package queue

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A Shard is one epoch of a key range. It is a log with its own offsets. The range is named by its keyspace and its first and
// last hash, as in "A/0000-3fff". Epochs only rise along a lineage: by one at a split or merge, and into the next thousand at a
// promotion. The shards that a cut-off region creates in the old generation thus never share a name with those of the new one.
type Shard struct {
	Range string `json:"range" cbor:"1,keyasint" required:"true" doc:"The keyspace and the first and last hash of the shard, in four hexadecimal digits each: A/0000-3fff."`
	Epoch uint64 `json:"epoch" cbor:"2,keyasint" doc:"1 at first. A split or merge adds 1, and a promotion raises the epoch to 1 above the next multiple of 1000."`
}

// A Record is a sent value at its offset. The offsets in a shard are 1, 2, 3 and so on. Producer and Number form the record's
// name.
type Record struct {
	Seq      uint64 `json:"seq" cbor:"1,keyasint" pack:"-" required:"true" doc:"The offset in the shard. Offsets are 1, 2, 3 and so on."`
	Producer string `json:"producer" cbor:"2,keyasint" required:"true" doc:"The producer that sent the record."`
	Number   uint64 `json:"number" cbor:"3,keyasint" required:"true" doc:"The producer's number of the record."`
	Key      string `json:"key" cbor:"4,keyasint" doc:"The key of the send."`
	Value    string `json:"value,omitempty" cbor:"5,keyasint,omitempty" doc:"The value."`
}

// Send appends values to the shard that holds Key, contiguously and atomically. Home is the keyspace. A producer gives its
// values rising numbers from 1, and gaps are allowed. Number is that of the first value, and the others follow it. A send with
// the same numbers is a retry, and is answered with the original offset. It is refused if its key or values differ.
type Send struct {
	Home     string   `json:"home" doc:"The keyspace."`
	Key      string   `json:"key" doc:"Selects the shard, by a 16-bit hash of the nodes' choice."`
	Producer string   `json:"producer" doc:"The name of the producer."`
	Number   uint64   `json:"number" doc:"The producer's number of the first value. The other values have the following numbers."`
	Values   []string `json:"values" doc:"The values, one for each record."`
}

// SendOK reports that the values are durable on a majority of the shard's group. The first is at offset Seq.
type SendOK struct {
	Shard Shard  `json:"shard" required:"true" doc:"The shard that holds the records."`
	Seq   uint64 `json:"seq" required:"true" doc:"The offset of the first record."`
}

// Refused is the reply to a request that definitely had no effect, and never will, even if retried. Examples are a send with a
// number that its producer has passed, and a commit under an old generation.
type Refused = replicated.Refused

// NotNow reports that this attempt had no effect, for example because there is no leader, the shard is being split, or the
// consumer may not read it yet. It says nothing about other attempts.
type NotNow = replicated.NotNow

// Join adds Member to a consumer group, or renews its membership. A member that does not join again within the session timeout
// is removed. A consumer group belongs to one keyspace.
type Join struct {
	Home   string `json:"home" doc:"The keyspace."`
	Group  string `json:"group" doc:"The consumer group."`
	Member string `json:"member" doc:"The name of the consumer."`
}

// Leave removes Member from a consumer group immediately.
type Leave struct {
	Home   string `json:"home" doc:"The keyspace."`
	Group  string `json:"group" doc:"The consumer group."`
	Member string `json:"member" doc:"The name of the consumer."`
}

// Assigned is the reply to Join and Leave. It lists the shards that Member is to read under this generation. A shard that has
// seen a newer generation rejects commits under an older one.
type Assigned struct {
	Generation uint64   `json:"generation" doc:"Rises with every change of the group's members. Divided by 1,000,000, modulo 2^20, it is the number of promotions of the keyspace."`
	Shards     []Cursor `json:"shards,omitempty" doc:"The shards that the consumer is to read, each with the group's cursor. It is empty after a leave."`
}

// A Cursor is an offset in a shard. For a consumer group, it is the last offset that the group has processed.
type Cursor struct {
	Shard Shard  `json:"shard" cbor:"1,keyasint" required:"true" doc:"The shard."`
	Seq   uint64 `json:"seq" cbor:"2,keyasint" doc:"An offset in the shard. In assigned it is the last committed offset, or 0."`
}

// Poll reads the records after offset After on behalf of a consumer group. If there are none, it waits for up to WaitMs. A
// group can read the child of a split only after it has committed all of the parent.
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

// Commit records that the consumer group has processed a shard up to Seq. The reply is Committed.
type Commit struct {
	Home       string `json:"home" doc:"The keyspace."`
	Group      string `json:"group" doc:"The consumer group."`
	Member     string `json:"member" doc:"The name of the consumer."`
	Generation uint64 `json:"generation" doc:"The generation of the consumer's assignment."`
	Shard      Shard  `json:"shard" doc:"The shard."`
	Seq        uint64 `json:"seq" doc:"The last offset that the group has processed."`
}

// Committed holds the group's cursor after a Commit. The cursor never moves back: committing an older offset changes nothing.
type Committed struct {
	Seq uint64 `json:"seq" doc:"The group's cursor after the commit. It is at least the offset in the request."`
}

// Read reads a shard, or its mirror in the region that receives the request. It involves no consumer group.
type Read struct {
	Shard Shard  `json:"shard" doc:"The shard to read."`
	After uint64 `json:"after" doc:"The reply starts with the record after this offset."`
	Max   int    `json:"max" doc:"The maximum number of records. 0 means no limit."`
}

// Records is the reply to Poll and Read. End is the shard's last offset, which is final if Sealed is set.
type Records struct {
	Shard   Shard    `json:"shard" required:"true" doc:"The shard of the request."`
	Records []Record `json:"records,omitempty" doc:"Consecutive records. There is at least one if end is beyond the requested offset."`
	End     uint64   `json:"end" doc:"The last offset of the shard, or 0 if it is empty."`
	Sealed  bool     `json:"sealed,omitempty" doc:"The shard will never grow beyond end."`
	Copy    bool     `json:"copy,omitempty" doc:"The reply comes from a mirror. It is never true for a poll."`
	LagMs   int64    `json:"lag_ms,omitempty" doc:"For a mirror: how long ago the serving region had no more than these records, in milliseconds."`
}

// Gone is the reply to a Poll or Read of records that retention has dropped. First is the first remaining offset.
type Gone struct {
	Shard Shard  `json:"shard" doc:"The shard of the request."`
	First uint64 `json:"first" doc:"The first offset that retention has kept."`
}

// Describe asks a region for its state of a keyspace: its own shards, or its mirrors of them.
type Describe struct {
	Home string `json:"home" doc:"The keyspace."`
}

// Described is the reply to Describe. It lists every shard on the canonical lineage, parents before children.
type Described struct {
	Region     string  `json:"region" doc:"The region of the node that replies."`
	Generation uint64  `json:"generation" doc:"The number of promotions of the keyspace."`
	Served     string  `json:"served" doc:"The region that serves the keyspace."`
	Shards     []State `json:"shards" required:"true" doc:"Every shard of the canonical lineage, parents before children."`
}

// A State is one region's state of a shard.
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

// A Reading is a consumer group's committed offset in a shard.
type Reading struct {
	Group string `json:"group" required:"true" doc:"The consumer group."`
	Seq   uint64 `json:"seq" doc:"The last offset that the group has committed."`
}

// Deliver passes the names of records to the idempotent sink of a keyspace. Each name takes effect once.
type Deliver struct {
	Home  string   `json:"home" doc:"The keyspace."`
	Names []string `json:"names" doc:"The records, each as PRODUCER/NUMBER."`
}

// Delivered is the reply to Deliver. It counts the names that had not been delivered before.
type Delivered struct {
	Fresh int `json:"fresh" doc:"The number of names that had not been delivered before."`
}

// Effects asks for the names that took effect, in sorted order, starting after After.
type Effects struct {
	Home  string `json:"home" doc:"The keyspace."`
	After string `json:"after,omitempty" doc:"The page starts after this name."`
	Max   int    `json:"max" doc:"The maximum number of names. 0 means no limit."`
}

// Effected is the reply to Effects. It lists names and how often each took effect, which is once in a correct sink.
type Effected struct {
	Names  []string `json:"names,omitempty" doc:"The names that took effect, sorted by their bytes."`
	Counts []uint64 `json:"counts,omitempty" doc:"How often each name took effect, in the order of names. A correct sink has 1 everywhere."`
	More   bool     `json:"more,omitempty" doc:"Further names follow this page. A node may always omit this field."`
}

// Admin requests, which any node accepts. A request states a desired result, so it can be repeated until that result holds. The
// reply is Done, or NotYet after a step towards it.

// Lead requests that a given member lead a group.
type Lead struct {
	Group string   `json:"group" doc:"The consensus group."`
	Node  nodes.ID `json:"node" doc:"The node that is to lead the group."`
}

// Split requests a shard boundary at the middle of a range. A live shard that spans the middle is split there.
type Split struct {
	Range string `json:"range" doc:"The range to split in the middle."`
}

// Merge requests that one live shard span the boundary between two neighbouring ranges. Two shards that meet there are merged.
type Merge struct {
	Left  string `json:"left" doc:"The lower range."`
	Right string `json:"right" doc:"The range that starts where left ends."`
}

// Promote requests that a region serve a keyspace. While the serving region answers, the promotion waits until all records
// are mirrored, and stops sends only for the last of them. Otherwise it is refused, unless Force is set: the lineage then
// ends at the records that were mirrored, as Promoted declares. The promotion is abandoned unless the request is repeated.
type Promote struct {
	Home  string `json:"home" doc:"The keyspace."`
	To    string `json:"to" doc:"The region that is to serve the keyspace."`
	Force bool   `json:"force,omitempty" doc:"If the serving region is unreachable, leave out the records that the new region lacks."`
}

// PromoteNow is like a forced Promote, but does not wait. The region serves the keyspace with the records that it has
// mirrored, as if the serving region were unreachable.
type PromoteNow struct {
	Home string `json:"home"`
	To   string `json:"to"`
}

// SnapshotNow asks that all members of a group snapshot their state.
type SnapshotNow struct {
	Group string `json:"group" doc:"The consensus group."`
}

// Reload makes the receiving node rebuild its state of a group from a fresh snapshot.
type Reload struct {
	Group string `json:"group" doc:"The consensus group."`
}

// Report asks a region for the records that it acknowledged but that are not on the canonical lineage of a keyspace. It changes
// nothing, and can be repeated.
type Report struct {
	Home  string `json:"home" doc:"The keyspace."`
	Paged bool   `json:"paged,omitempty" doc:"The reply may hold only the first records. The workload never sets this field."`
	After Cursor `json:"after,omitzero" doc:"The shard and offset of the last record of the previous page."`
}

// Reported is the reply to Report. It is sent once the region knows of the promotion and its tail is final.
type Reported struct {
	Generation uint64 `json:"generation" doc:"The number of promotions of the keyspace that this region knows."`
	Tail       []Tail `json:"tail,omitempty" doc:"The records that this region acknowledged and that the canonical lineage lacks, by shard."`
	More       bool   `json:"more,omitempty" doc:"Further records follow this page. It is true only if the request was paged."`
}

// A Tail holds records of one shard, with the offsets that were acknowledged. Resent lists the indices in Records of those that
// are now on the canonical lineage, because their producer or Resend sent them again.
type Tail struct {
	Shard   Shard    `json:"shard" cbor:"1,keyasint" doc:"The shard in which the records were acknowledged."`
	Records []Record `json:"records" cbor:"2,keyasint" doc:"The records, with the offsets that were acknowledged."`
	Resent  []int    `json:"resent,omitempty" cbor:"3,keyasint,omitempty" doc:"The indices in records, from 0, of those that were sent again and are now in the canonical lineage."`
}

// Resend asks a region to send its tail of a keyspace again, under the records' original names.
type Resend struct {
	Home string `json:"home" doc:"The keyspace."`
}

// Reconcile asks a region to compare its mirrors of a keyspace with the serving region, using checksums of prefixes, and to
// repair any difference from there.
type Reconcile struct {
	Home string `json:"home" doc:"The keyspace."`
}

// Reconciled is the reply to Reconcile.
type Reconciled struct {
	Compared int      `json:"compared" doc:"The number of shards that were compared."`
	Repaired []Cursor `json:"repaired,omitempty" doc:"The shards that differed, each with the first offset that differed."`
}

// Done is the reply to an admin request whose desired result holds.
type Done = replicated.Done

// NotYet is the reply to an admin request whose desired result does not hold, but may soon.
type NotYet = replicated.NotYet

// Flip corrupts the key of one record in a region's mirror of a sealed shard, as a replication bug would, to test detection and
// repair. Each Flip that takes effect is answered with Done. The reply is NotYet if there is no such record, or if retention
// will soon drop it.
type Flip struct {
	Shard Shard  `json:"shard"`
	Seq   uint64 `json:"seq"`
}

// Evidence.

// Digest is evidence: the checksum of this member's state of a group after the entry at Index. Snapshot is the index of the
// last entry in its snapshot.
type Digest struct {
	Group    string `json:"group"`
	Index    uint64 `json:"index"`
	Sum      uint64 `json:"sum,string"`
	Snapshot uint64 `json:"snapshot"`
	Kept     int    `json:"kept,omitempty"` // entries of the log that the member keeps

	LogBytes      int `json:"log_bytes,omitempty"`      // of the entries since the snapshot
	SnapshotBytes int `json:"snapshot_bytes,omitempty"` // of the snapshot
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

// Sealed is evidence: a shard ends at offset Seq, and its children continue it.
type Sealed struct {
	Group    string  `json:"group"`
	Shard    Shard   `json:"shard"`
	Seq      uint64  `json:"seq"`
	Children []Shard `json:"children,omitempty"`
}

// Promoted is evidence: a region now serves a keyspace, and the canonical lineage contains the earlier shards as declared.
type Promoted struct {
	Home       string   `json:"home"`
	Generation uint64   `json:"generation"`
	Region     string   `json:"region"`
	Declared   []Cursor `json:"declared"` // every shard on the lineage, with its last offset
}

// Lossless is evidence: the directory has recorded that a promotion kept all acknowledged records. Requests for that
// promotion get Done without Lossy.
type Lossless struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
}

// Learnt is evidence: from here on this node acknowledges nothing of a keyspace under an older generation.
type Learnt struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
}
