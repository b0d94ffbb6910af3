package maelstrom

import (
	"faultlab/labs"
	"faultlab/nodes/wire"
)

// This file declares the protocol of each workload. The types in messages.go are shared by all workloads and take any JSON
// value. So each function here narrows them, under the same names, to the fields and types of one workload.

func echoProtocol() []labs.Endpoint {
	type Echo struct {
		Echo JSON `json:"echo" doc:"The payload."`
	}
	type EchoOK Echo
	return []labs.Endpoint{{About: "Returns its payload.", Request: Echo{`"please echo 35"`}, Replies: []any{EchoOK{`"please echo 35"`}}}}
}

func uniqueIDsProtocol() []labs.Endpoint {
	type GenerateOK struct {
		ID JSON `json:"id" doc:"The id: any value other than null."`
	}
	return []labs.Endpoint{{About: "Returns an id that no node has returned before.", Request: Generate{}, Replies: []any{GenerateOK{`"n1-17"`}}}}
}

// alreadyAdded declares the error reply with which a node may acknowledge an element that is already in its set.
func alreadyAdded() []labs.ErrorReply {
	return []labs.ErrorReply{{Code: wire.KeyExists, When: "The node already has the element. This counts as an acknowledgement."}}
}

// nothingToRead is the error that stands for an empty result.
func nothingToRead() []labs.ErrorReply {
	return []labs.ErrorReply{{Code: wire.KeyNotFound, When: "There is nothing to read. This counts as an empty result."}}
}

func broadcastProtocol() []labs.Endpoint {
	type Topology struct {
		Topology map[string][]string `json:"topology" doc:"The suggested neighbours of each node."`
	}
	type Broadcast struct {
		Message int64 `json:"message" doc:"The message. Each broadcast has a different one."`
	}
	type Read struct{}
	type ReadOK struct {
		Messages []int64 `json:"messages,omitempty" doc:"The messages, in any order. The field may be omitted only if there are none."`
	}
	return []labs.Endpoint{
		{
			About:   "Suggests neighbours, which a node may ignore. A node gets this request at every start, right after init.",
			Request: Topology{map[string][]string{"n0": {"n1", "n2"}, "n1": {"n0"}, "n2": {"n0"}}}, Replies: []any{TopologyOK{}},
		},
		{About: "Broadcasts a message, an integer, to all nodes.", Request: Broadcast{8}, Replies: []any{BroadcastOK{}}, Errors: alreadyAdded()},
		{About: "Returns all messages that this node knows.", Request: Read{}, Replies: []any{ReadOK{[]int64{1, 8, 72}}}, Errors: nothingToRead()},
	}
}

func setProtocol() []labs.Endpoint {
	type Add struct {
		Element int64 `json:"element" doc:"The element. Each add has a different one."`
	}
	type Read struct{}
	type ReadOK struct {
		Value []int64 `json:"value,omitempty" doc:"The elements, in any order. The field may be omitted only if there are none."`
	}
	return []labs.Endpoint{
		{About: "Adds an element, an integer, to the set.", Request: Add{3}, Replies: []any{AddOK{}}, Errors: alreadyAdded()},
		{About: "Returns all elements that this node knows.", Request: Read{}, Replies: []any{ReadOK{[]int64{1, 3, 9}}}, Errors: nothingToRead()},
	}
}

func counterProtocol(aboutAdd string, delta int64) []labs.Endpoint {
	type Add struct {
		Delta int64 `json:"delta" doc:"The number to add."`
	}
	type Read struct{}
	type ReadOK struct {
		Value int64 `json:"value" doc:"The sum."`
	}
	return []labs.Endpoint{
		{About: aboutAdd, Request: Add{delta}, Replies: []any{AddOK{}}},
		{About: "Returns the sum of all adds that this node knows.", Request: Read{}, Replies: []any{ReadOK{31}}, Errors: nothingToRead()},
	}
}

func kafkaProtocol() []labs.Endpoint {
	type Send struct {
		Key string `json:"key" doc:"The name of the log: a number in a string."`
		Msg int64  `json:"msg" doc:"The message. Each send has a different one."`
	}
	type SendOK struct {
		Offset uint64 `json:"offset" doc:"The offset of the message in its log."`
	}
	type Poll struct {
		Offsets map[string]int64 `json:"offsets" doc:"The first offset to read, by log."`
	}
	type PollOK struct {
		Msgs map[string][][2]int64 `json:"msgs,omitempty" doc:"Pairs of an offset and a message, by log. The field may be omitted only if there are none."`
	}
	type CommitOffsets struct {
		Offsets map[string]int64 `json:"offsets" doc:"The last processed offset, by log."`
	}
	type ListCommittedOffsets struct {
		Keys []string `json:"keys" doc:"The names of the logs."`
	}
	type ListCommittedOffsetsOK struct {
		Offsets map[string]*int64 `json:"offsets,omitempty" doc:"The committed offset, by log. A log without a commit may be absent, null or 0."`
	}
	return []labs.Endpoint{
		{About: "Appends a message, an integer, to a log, and returns its offset.", Request: Send{"1", 123}, Replies: []any{SendOK{1000}}},
		{
			About:   "Returns pairs of an offset and a message from each log, starting at an offset. A node may return any number of messages, but must skip none.",
			Request: Poll{map[string]int64{"1": 1000, "2": 2000}}, Errors: nothingToRead(),
			Replies: []any{PollOK{map[string][][2]int64{"1": {{1000, 9}, {1001, 5}}, "2": {{2000, 7}}}}},
		}, {
			About:   "Records that all messages up to and including these offsets are processed.",
			Request: CommitOffsets{map[string]int64{"1": 1001, "2": 2000}}, Replies: []any{CommitOffsetsOK{}},
		}, {
			About: "Returns the committed offset of each log: either always the last processed offset, or always the next one. " +
				"A log without a commit may be absent or have 0. Clients poll from there.",
			Request: ListCommittedOffsets{[]string{"1", "2"}}, Errors: nothingToRead(),
			Replies: []any{ListCommittedOffsetsOK{map[string]*int64{"1": new(int64(1001)), "2": new(int64(2000))}}},
		},
	}
}

func keyValueProtocol() []labs.Endpoint {
	type Read struct {
		Key int64 `json:"key" doc:"The key."`
	}
	type ReadOK struct {
		Value *int64 `json:"value,omitempty" doc:"The value. If it is absent or null, the key does not exist."`
	}
	type Write struct {
		Key   int64 `json:"key" doc:"The key."`
		Value int64 `json:"value" doc:"The new value."`
	}
	type Cas struct {
		Key  int64 `json:"key" doc:"The key."`
		From int64 `json:"from" doc:"The expected value."`
		To   int64 `json:"to" doc:"The new value."`
	}
	missing := labs.ErrorReply{Code: wire.KeyNotFound, When: "The key does not exist."}
	return []labs.Endpoint{
		{
			About:   "Returns the value of a key, or error 20 if the key does not exist.",
			Request: Read{1}, Replies: []any{ReadOK{new(int64(3))}}, Errors: []labs.ErrorReply{missing},
		},
		{About: "Sets the value of a key, which need not exist.", Request: Write{1, 3}, Replies: []any{WriteOK{}}},
		{
			About:   "Sets a key to `to` if its value is `from`. Otherwise it returns error 22, or error 20 if the key does not exist.",
			Request: Cas{1, 3, 4}, Replies: []any{CasOK{}},
			Errors: []labs.ErrorReply{missing, {Code: wire.Precondition, When: "The key has another value."}},
		},
	}
}

// txnProtocol declares the requests of a transaction workload. The parameter write is the name of its write operation,
// "append" or "w".
func txnProtocol(write JSON) []labs.Endpoint {
	type Txn struct {
		Txn []Step `json:"txn" doc:"The steps. Each is an operation, a key and a value. The value of a read is null."`
	}
	type TxnOK struct {
		Txn []Step `json:"txn" doc:"The same steps, with the value that each read returned."`
	}
	steps := func(read JSON) []Step { return []Step{{doRead, "1", read}, {write, "1", "6"}, {write, "2", "9"}} }
	read := JSON("8")
	if write == doAppend {
		read = "[8]"
	}
	return []labs.Endpoint{{
		About: "Runs steps in order as one transaction, and returns all steps with the values that were read. " +
			"A key that was never written reads as null. Keys and written values are integers.",
		Request: Txn{steps(null)}, Replies: []any{TxnOK{steps(read)}},
		Errors: []labs.ErrorReply{{Code: wire.Conflict, When: "The transaction aborted because of another transaction."}},
	}}
}
