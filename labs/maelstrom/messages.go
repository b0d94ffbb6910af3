package maelstrom

import "faultlab/nodes/wire"

// This file has the messages of all workloads and services, with Maelstrom's names. Some types have several fields; each
// workload uses only those that protocol.go declares for it.

// Echo asks a node to return the payload.
type Echo struct {
	Echo JSON `json:"echo"`
}

// EchoOK is the reply to Echo, with the same payload.
type EchoOK struct {
	Echo JSON `json:"echo,omitempty"`
}

// Generate requests a globally unique id.
type Generate struct{}

// GenerateOK is the reply to Generate, with the id.
type GenerateOK struct {
	ID JSON `json:"id,omitempty"`
}

// Topology suggests the neighbours of each node. It is sent once at every boot, and may be ignored.
type Topology struct {
	Topology map[string][]string `json:"topology"`
}

// TopologyOK is the reply to Topology.
type TopologyOK struct{}

// Broadcast requests that a message be delivered to all nodes.
type Broadcast struct {
	Message JSON `json:"message"`
}

// BroadcastOK acknowledges a Broadcast.
type BroadcastOK struct{}

// Read requests a node's whole state or, in a key-value workload, the value of Key.
type Read struct {
	Key JSON `json:"key,omitempty"`
}

// ReadOK is the reply to Read. It has Messages in the workload broadcast, and Value in all others.
type ReadOK struct {
	Messages JSON `json:"messages,omitempty"`
	Value    JSON `json:"value,omitempty"`
}

// Add adds an element to a set, or a number to a counter.
type Add struct {
	Element JSON `json:"element,omitempty"`
	Delta   JSON `json:"delta,omitempty"`
}

// AddOK acknowledges an Add.
type AddOK struct{}

// Write sets the value of a key.
type Write struct {
	Key   JSON `json:"key"`
	Value JSON `json:"value"`
}

// WriteOK acknowledges a Write.
type WriteOK struct{}

// Cas sets the value of a key to To if it is From. Only services support Create.
type Cas struct {
	Key    JSON `json:"key"`
	From   JSON `json:"from"`
	To     JSON `json:"to"`
	Create bool `json:"create_if_not_exists,omitempty"`
}

// CasOK reports that the comparison succeeded and the value was set.
type CasOK struct{}

// Send appends a message to a log.
type Send struct {
	Key string `json:"key"`
	Msg JSON   `json:"msg"`
}

// SendOK is the reply to Send, with the offset of the message.
type SendOK struct {
	Offset JSON `json:"offset,omitempty"`
}

// Poll requests the messages of logs, starting at the given offsets.
type Poll struct {
	Offsets map[string]int64 `json:"offsets"`
}

// PollOK is the reply to Poll. It has pairs of an offset and a message, by log.
type PollOK struct {
	Msgs map[string][]Entry `json:"msgs"`
}

// An Entry is an offset and the message at that offset.
type Entry [2]JSON

// CommitOffsets records that all messages up to these offsets have been processed.
type CommitOffsets struct {
	Offsets map[string]int64 `json:"offsets"`
}

// CommitOffsetsOK acknowledges a CommitOffsets.
type CommitOffsetsOK struct{}

// ListCommittedOffsets requests the committed offsets of logs.
type ListCommittedOffsets struct {
	Keys []string `json:"keys"`
}

// ListCommittedOffsetsOK is the reply to ListCommittedOffsets. It may omit a log that has no commit.
type ListCommittedOffsetsOK struct {
	Offsets map[string]JSON `json:"offsets"`
}

// Txn is a transaction: steps that are executed in order, atomically.
type Txn struct {
	Txn []Step `json:"txn"`
}

// TxnOK is the reply to Txn: the same steps, with the values that were read.
type TxnOK struct {
	Txn []Step `json:"txn"`
}

// A Step is an operation ("r", "append" or "w"), a key, and a value. In a request, the value of a read is null.
type Step [3]JSON

// Ts requests a timestamp from the service lin-tso.
type Ts struct{}

// TsOK is the reply to Ts, with a timestamp that is higher than all earlier ones.
type TsOK struct {
	Ts int64 `json:"ts"`
}

// Traffic is an event that records how many messages the nodes sent each other in the whole run.
type Traffic struct {
	Messages uint64 `json:"messages"`
}

// bodies returns the message types of every lab in this package, including those of the services.
func bodies() []any {
	return []any{
		Echo{}, EchoOK{}, Generate{}, GenerateOK{}, Topology{}, TopologyOK{}, Broadcast{}, BroadcastOK{}, Read{}, ReadOK{}, Add{}, AddOK{},
		Write{}, WriteOK{}, Cas{}, CasOK{}, Send{}, SendOK{}, Poll{}, PollOK{}, CommitOffsets{}, CommitOffsetsOK{},
		ListCommittedOffsets{}, ListCommittedOffsetsOK{}, Txn{}, TxnOK{}, Ts{}, TsOK{}, wire.Error{}, Traffic{},
	}
}
