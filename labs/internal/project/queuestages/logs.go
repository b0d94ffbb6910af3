package queuestages

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project/queuestages/msg"
)

// recordsLeast is the minimum number of records that a run needs for a check to pass.
const recordsLeast = 20

// logGuarantees returns the guarantees of every stage.
func (s setup) logGuarantees() []labs.Guarantee {
	fresh := "A read includes every record that was acknowledged or read before the read started. " +
		"A new record is appended after all such records."
	if len(s.cluster) > 1 {
		fresh = "In the region that serves a shard, a read includes every record that was acknowledged or read " +
			"before the read started. A new record is appended after all such records. A mirror never shrinks."
	}
	return []labs.Guarantee{
		s.guarantee("Q1", "one-log",
			"All replies agree on the record at each position of a shard, and a client sent that record.",
			(*index).oneLog),
		s.guarantee("Q2", "nothing-lost", fresh, (*index).nothingLost),
		s.guarantee("Q3", "exactly-once",
			"A shard stores at most one record for each producer and sequence number. "+
				"A retry gets the original position.",
			(*index).exactlyOnce),
		s.guarantee("Q4", "producer-order",
			"Each producer's sequence numbers increase within a shard. "+
				"A send is refused only if the shard already has a higher number from that producer.",
			(*index).producerOrder),
	}
}

func (x *index) oneLog() history.Result {
	type position struct {
		log logID
		seq int
	}
	first := map[position]sighting{}
	for _, s := range x.sightings {
		attempts := x.attempts[s.id()]
		if len(attempts) == 0 || attempts[0].Call > s.op.Return {
			return violated("%s returned %s, but until then no client had sent that record, or every attempt was refused or failed with a definite error",
				s.op, s.id())
		}
		if send := attempts[0].In.(msg.Send); send.Shard != s.log.shard || send.Value != s.Value {
			return violated("%s returned %s in %s with the value %s, but %s sent it to %s with the value %s",
				s.op, s.id(), s.log.shard, quoted(s.Value), attempts[0], send.Shard, quoted(send.Value))
		}
		if f, seen := first[position{s.log, s.Seq}]; !seen {
			first[position{s.log, s.Seq}] = s
		} else if f.id() != s.id() {
			return violated("position %d of %s holds %s according to %s, but %s according to %s",
				s.Seq, x.name(s.log), f.id(), f.op, s.id(), s.op)
		}
	}
	return enough(len(first), recordsLeast, "position", "held the same record in every reply")
}

// quoted returns a value for a reason. It shortens a long value.
func quoted(value string) string {
	if len(value) > 60 {
		return fmt.Sprintf("%.20q... (%d bytes)", value, len(value))
	}
	return strconv.Quote(value)
}

// A replica is a log as one group has it.
type replica struct {
	log   logID
	group string
}

func (x *index) nothingLost() history.Result {
	known := map[replica]watermark{} // how many records a group must have
	for _, e := range x.extents {
		server, here := replica{e.log, e.log.server()}, replica{e.log, x.groupAt(e.op)}
		if e.isRead {
			if m := known[here].before(e.op.Call); e.end < m.value {
				return violated("%s found that %s ends at %d, but %s had already shown position %d",
					e.op, x.name(e.log), e.end, m.op, m.value)
			}
			known[here] = known[here].raised(e.end, e.op)
		} else {
			send := e.op.In.(msg.Send)
			first := x.attempts[recordID{send.Producer, send.Number}][0]
			if m := known[server].before(first.Call); e.end <= m.value {
				return violated("%s put a new record at position %d of %s, but %s had already shown position %d",
					e.op, e.end, x.name(e.log), m.op, m.value)
			}
		}
		known[server] = known[server].raised(e.end, e.op)
	}
	return x.readBack()
}

// readBack passes if the final reads reached every position that was acknowledged under load. Records that a promotion
// left behind are checked by guarantee P3 (tail-reported) instead. A node that withholds the final reads violates R1.
func (x *index) readBack() history.Result {
	reached := map[logID]int{}
	for _, s := range x.sightings {
		if s.op.Phase == history.Final && !isSend(s.op) {
			reached[s.log] = max(reached[s.log], s.Seq)
		}
	}
	acknowledged := 0
	for _, e := range x.extents {
		if e.isRead || e.op.Phase == history.Final || e.log.epoch == 1 && x.promoting(e.log.shard) {
			continue
		}
		if acknowledged++; e.end > reached[e.log] {
			return history.Doubted("%s was acknowledged at position %d of %s, but the final reads failed before they reached that position",
				describe(e.op), e.end, x.name(e.log))
		}
	}
	return enough(acknowledged, recordsLeast, "acknowledged send", "stayed readable")
}

// promoting reports whether a client requested the promotion of a shard's keyspace.
func (x *index) promoting(shard string) bool {
	return x.promote != nil && x.promote.In.(Promote).Home == homeOf(shard)
}

func (x *index) exactlyOnce() history.Result {
	type stored struct {
		log logID
		id  recordID
	}
	first := map[stored]sighting{}
	for _, s := range x.sightings {
		if f, seen := first[stored{s.log, s.id()}]; !seen {
			first[stored{s.log, s.id()}] = s
		} else if f.Seq != s.Seq {
			return violated("%s is at position %d of %s according to %s, and at position %d according to %s",
				s.id(), f.Seq, x.name(s.log), f.op, s.Seq, s.op)
		}
	}
	retries := 0
	for _, op := range x.refusedSends() {
		send := op.In.(msg.Send)
		s, seen := first[stored{logID{send.Shard, 1}, recordID{send.Producer, send.Number}}]
		// A record that only one epoch has may be refused in the other epoch.
		if seen && (!x.promoting(send.Shard) || s.Seq <= x.ends[send.Shard]) {
			return violated("%s was refused, but %s shows that record, %s, at position %d of %s; a retry must get that position",
				op, s.op, s.id(), s.Seq, send.Shard)
		}
	}
	for _, attempts := range x.attempts {
		for _, op := range attempts[1:] {
			if op.Outcome == history.OK {
				retries++
			}
		}
	}
	return enough(retries, 3, "acknowledged retry", "created no duplicate")
}

func (x *index) refusedSends() (refused []*history.Op) {
	for i := range x.h.Ops {
		if _, isSend := x.h.Ops[i].In.(msg.Send); isSend && isRefusal(x.h.Ops[i].Out) {
			refused = append(refused, &x.h.Ops[i])
		}
	}
	return refused
}

func (x *index) producerOrder() history.Result {
	type stream struct {
		log      logID
		producer string
	}
	bySeq := slices.Clone(x.sightings)
	slices.SortStableFunc(bySeq, func(a, b sighting) int { return cmp.Compare(a.Seq, b.Seq) })
	last, records := map[stream]sighting{}, 0
	for _, s := range bySeq {
		l := last[stream{s.log, s.Producer}]
		if l.op != nil && s.Number < l.Number && s.Seq > l.Seq {
			return violated("%s has %s at position %d according to %s, after number %d at position %d; the late send must be refused",
				x.name(s.log), s.id(), s.Seq, s.op, l.Number, l.Seq)
		}
		if s.Seq != l.Seq {
			records++
		}
		last[stream{s.log, s.Producer}] = s
	}
	for _, op := range x.refusedSends() {
		if send := op.In.(msg.Send); !x.overtaken(send, op) {
			return violated("%s of %s was refused, but %s could not have had a higher number of that producer",
				op, recordID{send.Producer, send.Number}, send.Shard)
		}
	}
	return enough(records, recordsLeast, "record", "kept the order of their producers")
}

// overtaken reports whether a send with a higher sequence number from the same producer may have reached the shard
// before op returned.
func (x *index) overtaken(send msg.Send, op *history.Op) bool {
	for i := range x.h.Ops {
		other := &x.h.Ops[i]
		if other.Call > op.Return {
			break
		}
		later, _ := other.In.(msg.Send)
		if later.Producer == send.Producer && later.Shard == send.Shard && later.Number > send.Number && other.Outcome != history.Failed {
			return true
		}
	}
	return false
}
