// Package msg has the client messages of stages 1 to 4 of the queue project. The name of a type is its name on the wire.
// Stage 5 adds a field to two replies, so it declares types of the same names in package queuestages.
package msg

// Send appends a record to a shard.
type Send struct {
	Shard    string `json:"shard" doc:"The shard to append to."`
	Producer string `json:"producer" doc:"The name of the producer."`
	Number   int    `json:"number" doc:"The producer's number for this record, from 1. A retry has the same producer, number, shard and value."`
	Value    string `json:"value" doc:"The payload. It may be empty or up to 100 kB long, and may contain any character."`
}

// SendOK acknowledges a Send.
type SendOK struct {
	Seq int `json:"seq" doc:"The position of the record in its shard, from 1."`
}

// Refused rejects a request permanently.
type Refused struct {
	Why string `json:"why,omitempty" doc:"An explanation for people. It is not checked."`
}

// Read requests records of a shard.
type Read struct {
	Shard string `json:"shard" doc:"The shard to read."`
	After int    `json:"after" doc:"The reply starts at position after+1. It may be beyond the end of the shard."`
	Max   int    `json:"max" doc:"The largest number of records to return, at least 1."`
}

// A Record is an entry of a shard.
type Record struct {
	Seq      int    `json:"seq" doc:"The position of the record in its shard, from 1."`
	Producer string `json:"producer" doc:"The producer of the send request."`
	Number   int    `json:"number" doc:"The number of the send request."`
	Value    string `json:"value" doc:"The value of the send request."`
}

// Records answers a Read or a Poll.
type Records struct {
	Records []Record `json:"records,omitempty" doc:"The records at after+1, after+2, and so on: at most max, and at least one if end is greater than after."`
	End     int      `json:"end" doc:"The position of the last record in the shard, or 0 if the shard is empty."`
}

// Join adds a member to a consumer group, or renews its session.
type Join struct {
	Group  string `json:"group" doc:"The name of the consumer group. The first join creates the group."`
	Member string `json:"member" doc:"The name of the consumer."`
}

// Leave removes a member from a consumer group.
type Leave struct {
	Group  string `json:"group" doc:"The name of the consumer group."`
	Member string `json:"member" doc:"The name of the consumer."`
}

// Assigned answers a Join or a Leave.
type Assigned struct {
	Generation int      `json:"generation" doc:"The generation of the consumer group after this request, from 1. Before the first join, it may be 0."`
	Shards     []Cursor `json:"shards,omitempty" doc:"The shards that the member owns in this generation, in any order. It is empty after a leave."`
}

// A Cursor is a consumer group's position in a shard.
type Cursor struct {
	Shard string `json:"shard" doc:"The name of the shard."`
	Seq   int    `json:"seq" doc:"The group's cursor: the highest position that it has committed in the shard, or 0."`
}

// Poll is a Read by the owner of a shard.
type Poll struct {
	Group      string `json:"group" doc:"The name of the consumer group."`
	Member     string `json:"member" doc:"The name of the consumer."`
	Generation int    `json:"generation" doc:"The generation that the consumer considers current. It may be any number from 0."`
	Shard      string `json:"shard" doc:"The shard to read."`
	After      int    `json:"after" doc:"The reply starts at position after+1. It may be beyond the end of the shard."`
	Max        int    `json:"max" doc:"The largest number of records to return, at least 1."`
}

// Commit advances a Cursor.
type Commit struct {
	Group      string `json:"group" doc:"The name of the consumer group."`
	Member     string `json:"member" doc:"The name of the consumer."`
	Generation int    `json:"generation" doc:"The generation that the consumer considers current. It may be any number from 0."`
	Shard      string `json:"shard" doc:"The shard whose cursor is to advance."`
	Seq        int    `json:"seq" doc:"The group has processed all records up to and including this position. It is never beyond the end of the shard."`
}

// Committed acknowledges a Commit.
type Committed struct {
	Seq int `json:"seq" doc:"The group's cursor after this request: the higher of the old cursor and the request's seq."`
}
