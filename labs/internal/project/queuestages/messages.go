package queuestages

import "faultlab/labs/internal/project/queuestages/msg"

// The messages of stage 5. Those of the earlier stages are in package msg.

// SendOK is msg.SendOK with an epoch.
type SendOK struct {
	Seq   int `json:"seq" doc:"The position of the record in its shard, from 1."`
	Epoch int `json:"epoch" doc:"1 if the keyspace's original home acknowledged the send, and 2 if the promoted region did."`
}

// Records is msg.Records with an epoch.
type Records struct {
	Records []msg.Record `json:"records,omitempty" doc:"The records at after+1, after+2, and so on: at most max, and at least one if end is greater than after."`
	End     int          `json:"end" doc:"The position of the last record that this region has of the shard, or 0."`
	Epoch   int          `json:"epoch" doc:"The keyspace's epoch in this region: 2 if the region knows of a promotion, and otherwise 1."`
}

// Promote makes the region of the receiving node take over the other region's keyspace.
type Promote struct {
	Home string `json:"home" doc:"The keyspace to take over. The request only goes to nodes outside the group of this name."`
}

// Promoted acknowledges a Promote.
type Promoted struct {
	Ends map[string]int `json:"ends" doc:"For each shard of the keyspace, the number of records that epoch 2 inherits from epoch 1."`
}

// Report requests the records that a promotion left behind.
type Report struct {
	Home string `json:"home" doc:"The keyspace. The request only goes to nodes in the group of this name."`
}

// Reported answers a Report.
type Reported struct {
	Epoch int    `json:"epoch" doc:"The keyspace's epoch in this region: 2 if the region knows of a promotion, and otherwise 1."`
	Tail  []Tail `json:"tail,omitempty" doc:"The tail of each shard, in any order. A shard without a tail may be omitted. The list is empty in epoch 1."`
}

// A Tail holds the last records of a shard, which the promoted region (epoch 2) did not inherit.
type Tail struct {
	Shard   string       `json:"shard" doc:"The name of the shard."`
	Records []msg.Record `json:"records,omitempty" doc:"All records of epoch 1 after the inherited ones, in order, with their positions in epoch 1."`
}
