package queuestages

import (
	"fmt"
	"slices"

	"faultlab/labs"
	"faultlab/labs/internal/project/queuestages/msg"
)

// protocol returns the requests of the stage.
func (s setup) protocol() []labs.Endpoint {
	records := []msg.Record{{Seq: 18, Producer: "p1", Number: 7, Value: "hello"}}
	refused := msg.Refused{Why: "p1 has already sent number 9"}
	send := labs.Endpoint{
		About: "Appends a record to a shard. If the shard already has this producer and number, the reply has that record's position. " +
			"Otherwise, if the shard has a higher number of this producer, the reply is refused.",
		Request: msg.Send{Shard: "A/0", Producer: "p1", Number: 7, Value: "hello"}, Replies: []any{msg.SendOK{Seq: 18}, refused},
	}
	read := labs.Endpoint{
		About:   "Returns consecutive records of a shard, and the position of its last record. A read removes nothing.",
		Request: msg.Read{Shard: "A/0", After: 17, Max: 10}, Replies: []any{msg.Records{Records: records, End: 18}},
	}
	if len(s.cluster) > 1 {
		read.About += " A node answers with the records that its own region has."
	}
	switch {
	case s.consumers:
		return append([]labs.Endpoint{send, read}, consumerProtocol(records)...)
	case s.promotion:
		send.Replies[0], read.Replies[0] = SendOK{Seq: 18, Epoch: 1}, Records{Records: records, End: 18, Epoch: 1}
		return append([]labs.Endpoint{send, read}, promotionProtocol(records)...)
	}
	return []labs.Endpoint{send, read}
}

func consumerProtocol(records []msg.Record) []labs.Endpoint {
	const fenced = " The reply is refused, and nothing changes, unless the generation is the group's current one and the member owns the shard."
	refused := msg.Refused{Why: "the group is in generation 3"}
	return []labs.Endpoint{{
		About:   "Adds a member to a consumer group, or renews the session of a member. The reply has the member's shards.",
		Request: msg.Join{Group: "billing", Member: "m4"},
		Replies: []any{msg.Assigned{Generation: 2, Shards: []msg.Cursor{{Shard: "A/0", Seq: 17}, {Shard: "A/2"}}}},
	}, {
		About:   "Removes a member from a consumer group. If the consumer is not a member, nothing changes and the reply is the same.",
		Request: msg.Leave{Group: "billing", Member: "m4"}, Replies: []any{msg.Assigned{Generation: 3}},
	}, {
		About:   "Reads a shard for a consumer group. A poll does not move the cursor." + fenced,
		Request: msg.Poll{Group: "billing", Member: "m4", Generation: 2, Shard: "A/0", After: 17, Max: 10},
		Replies: []any{msg.Records{Records: records, End: 18}, refused},
	}, {
		About:   "Advances a consumer group's cursor in a shard. A cursor never moves back." + fenced,
		Request: msg.Commit{Group: "billing", Member: "m4", Generation: 2, Shard: "A/0", Seq: 18},
		Replies: []any{msg.Committed{Seq: 18}, refused},
	}}
}

func promotionProtocol(records []msg.Record) []labs.Endpoint {
	return []labs.Endpoint{{
		About: "Makes this node's region serve the other region's keyspace in epoch 2, starting from the records that it has copied. " +
			"A repeated request changes nothing and gets the same reply.",
		Request: Promote{Home: "A"}, Replies: []any{Promoted{Ends: map[string]int{"A/0": 17, "A/1": 25}}},
	}, {
		About:   "Returns the records that this region stored in epoch 1 and that epoch 2 did not inherit.",
		Request: Report{Home: "A"}, Replies: []any{Reported{Epoch: 2, Tail: []Tail{{Shard: "A/0", Records: records}}}},
	}}
}

// malformed returns why a reply of a declared type breaks the protocol, or "".
func (s setup) malformed(in, out any) string {
	if epoch, has := epochOf(out); has && epoch != 1 && epoch != 2 {
		return "epoch must be 1 or 2"
	}
	switch out := withoutEpoch(out).(type) {
	case msg.SendOK:
		if out.Seq < 1 {
			return "seq must be at least 1"
		}
	case msg.Records:
		return malformedRecords(asRead(in), out)
	case msg.Assigned:
		if _, leaves := in.(msg.Leave); leaves && len(out.Shards) > 0 {
			return "a member that has left owns no shards"
		} else if !leaves && out.Generation < 1 {
			return "generation must be at least 1"
		} else if out.Generation < 0 {
			return "generation must not be negative"
		}
		return malformedShards(shardsOf(out), s.shards)
	case Promoted:
		for _, shard := range s.keyspace(in.(Promote).Home) {
			if end, has := out.Ends[shard]; !has || end < 0 {
				return fmt.Sprintf("ends must have a non-negative number for %s", shard)
			}
		}
	case Reported:
		var shards []string
		for _, t := range out.Tail {
			if shards = append(shards, t.Shard); out.Epoch == 1 && len(t.Records) > 0 {
				return "there is no tail in epoch 1"
			}
		}
		return malformedShards(shards, s.keyspace(in.(Report).Home))
	}
	return ""
}

func malformedRecords(in msg.Read, out msg.Records) string {
	for i, r := range out.Records {
		if want := in.After + 1 + i; r.Seq != want {
			return fmt.Sprintf("records[%d] must have seq %d", i, want)
		}
	}
	switch n := len(out.Records); {
	case out.End < 0:
		return "end must not be negative"
	case n > in.Max:
		return "there are more than max records"
	case n > 0 && out.End < in.After+n:
		return "end must be at least the seq of the last record"
	case n == 0 && out.End > in.After:
		return "end is greater than after, so there must be at least one record"
	}
	return ""
}

func malformedShards(listed, allowed []string) string {
	for i, shard := range listed {
		if !slices.Contains(allowed, shard) {
			return fmt.Sprintf("the shard %q is not one of %v", shard, allowed)
		}
		if slices.Contains(listed[:i], shard) {
			return fmt.Sprintf("%s is listed twice", shard)
		}
	}
	return ""
}

func shardsOf(a msg.Assigned) (shards []string) {
	for _, c := range a.Shards {
		shards = append(shards, c.Shard)
	}
	return shards
}

// asRead returns the range that a read or a poll requests.
func asRead(in any) msg.Read {
	if p, ok := in.(msg.Poll); ok {
		return msg.Read{Shard: p.Shard, After: p.After, Max: p.Max}
	}
	return in.(msg.Read)
}

// epochOf returns the epoch of a reply. For a reply without that field, it returns 1 and false.
func epochOf(out any) (epoch int, has bool) {
	switch out := out.(type) {
	case SendOK:
		return out.Epoch, true
	case Records:
		return out.Epoch, true
	case Reported:
		return out.Epoch, true
	}
	return 1, false
}

// withoutEpoch converts a reply of stage 5 to its counterpart in package msg. It returns other replies unchanged.
func withoutEpoch(out any) any {
	switch out := out.(type) {
	case SendOK:
		return msg.SendOK{Seq: out.Seq}
	case Records:
		return msg.Records{Records: out.Records, End: out.End}
	}
	return out
}

func isRefusal(out any) bool {
	_, refused := out.(msg.Refused)
	return refused
}
