package queue

// This file holds internal requests from nodes to the leaders of groups, and their replies.

// A Location is a shard and the number of the group that holds it. The number is the same in every region.
type Location struct {
	Shard  Shard `json:"shard"`
	Number int   `json:"number"`
}

// Taken carries a SendOK to a gateway, with the generation of the keyspace in which it was issued. A gateway that knows a later
// generation does not forward it.
type Taken struct {
	At         SendOK `json:"at"`
	Generation uint64 `json:"generation"`
}

// Elsewhere is the reply to a request for keys or a shard that the group does not hold. The request had no effect. Known lists
// the locations that the group knows for them, and may be empty.
type Elsewhere struct {
	Known  []Location `json:"known,omitempty"`
	Frozen bool       `json:"frozen,omitempty"` // the group accepts no sends until a promotion is decided
}

// Locate asks for the live shard that covers the first hash of a range.
type Locate struct {
	Range string `json:"range"`
}

// Located is the reply to Locate. Cold reports that the shard's load is low enough for a merge.
type Located struct {
	At   Location `json:"at"`
	Cold bool     `json:"cold,omitempty"`
}

// Finish asks whether a consumer group has committed all records of a sealed shard. The reply is Done or NotYet.
type Finish struct {
	Shard    Shard  `json:"shard"`
	Consumer string `json:"consumer"`
}

// SealRight asks the group that holds the right parent of a merge to seal it. The left parent's group will hold the child. The
// reply is Done once the shard is sealed for that child, Refused if it never will be, and NotYet otherwise.
type SealRight struct {
	Left  Location `json:"left"`
	Right Shard    `json:"right"`
	Child Location `json:"child"`
}

// Adopt asks a group to hold the child of a sealed shard. It is idempotent, and the reply is Done once the group holds the
// child. Entry is the encoded adopt command for the group's log.
type Adopt struct {
	Child Shard  `json:"child"`
	Entry []byte `json:"entry"`
}
