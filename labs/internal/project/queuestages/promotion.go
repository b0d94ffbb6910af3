package queuestages

import (
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/project/queuestages/msg"
)

const notPromoted = "no promote request succeeded"

// promotionGuarantees returns the guarantees about the promotion of a keyspace.
func (s setup) promotionGuarantees() []labs.Guarantee {
	return []labs.Guarantee{
		s.guarantee("P1", "inherits",
			"A mirror is promoted, which starts epoch 2, only on request. The new log inherits every record "+
				"that was read from the mirror, and copies no record of epoch 1 later. "+
				"All replies to promote requests agree.",
			(*index).inherits),
		s.guarantee("P2", "fenced",
			fmt.Sprintf("A region that has reported a promotion (epoch 2) never returns to epoch 1. "+
				"After %s without faults, the keyspace's original region learns of a promotion within %s.",
				judging.Limit(quietAfter), judging.Limit(lagMost)), (*index).fencesOldHome),
		s.guarantee("P3", "tail-reported",
			"Once a keyspace's original region knows of the promotion, each of its reports lists exactly "+
				"the records that it stored and that the promoted region did not inherit.",
			(*index).tailReported),
	}
}

// keyspaceOf returns the keyspace that a request of stage 4 or 5 is about.
func keyspaceOf(in any) string {
	switch in := in.(type) {
	case msg.Send:
		return homeOf(in.Shard)
	case msg.Read:
		return homeOf(in.Shard)
	case Report:
		return in.Home
	}
	return in.(Promote).Home
}

func (x *index) inherits() history.Result {
	for _, op := range x.replied {
		home := keyspaceOf(op.In)
		if epoch, _ := epochOf(op.Out); epoch == 2 && (!x.promoting(home) || op.Return < x.promote.Call) {
			return violated("%s returned epoch 2, but no client had requested the promotion of keyspace %s", op, home)
		}
		out, isPromoted := op.Out.(Promoted)
		for _, shard := range x.keyspace(home) {
			if isPromoted && out.Ends[shard] != x.ends[shard] {
				return violated("epoch 2 inherits %d records of %s according to %s, but %d according to %s",
					x.ends[shard], shard, x.promoted, out.Ends[shard], op)
			}
		}
	}
	if x.promoted == nil {
		return history.Doubted(notPromoted)
	}
	for _, e := range x.extents {
		inherited := x.ends[e.log.shard]
		switch {
		case !x.promoting(e.log.shard):
		case e.isRead && e.log.epoch == 2 && e.end < inherited:
			return violated("%s found that %s ends at %d, but that epoch inherits %d records according to %s",
				e.op, x.name(e.log), e.end, inherited, x.promoted)
		case e.isRead && e.log.epoch == 1 && x.groupAt(e.op) != e.log.server() && e.end > inherited:
			return violated("%s found %d records in the mirror of %s, but epoch 2 inherits only %d according to %s",
				e.op, e.end, e.log.shard, inherited, x.promoted)
		}
	}
	for _, s := range x.sightings {
		if s.log.epoch == 2 && s.Seq > x.ends[s.log.shard] && x.sentOnlyToEpoch1(s) {
			return violated("%s shows %s at position %d of %s, but that epoch inherits only %d records, and no client had sent the record again since %s",
				s.op, s.id(), s.Seq, x.name(s.log), x.ends[s.log.shard], x.promote)
		}
	}
	return history.Passed("epoch 2 inherited every record that the mirror had shown")
}

// sentOnlyToEpoch1 reports whether the record in s was sent, and the keyspace's original region acknowledged, before
// the promotion, every send of the record up to the reply in s. Any other send, or a forwarded copy of such a send, may
// be executed in epoch 2.
func (x *index) sentOnlyToEpoch1(s sighting) bool {
	attempts := x.attempts[s.id()]
	return len(attempts) > 0 && !slices.ContainsFunc(attempts, func(op *history.Op) bool {
		return op.Call <= s.op.Return && (!op.Before(x.promote) || x.groupAt(op) != homeOf(s.log.shard))
	})
}

func (x *index) fencesOldHome() history.Result {
	if x.promoted == nil {
		return history.Doubted(notPromoted)
	}
	home := keyspaceOf(x.promoted.In)
	knows := map[string]*history.Op{} // by group: the first reply that proves that it is in epoch 2
	for _, op := range x.replied {
		if keyspaceOf(op.In) != home {
			continue
		}
		group := x.groupAt(op)
		_, isSend := op.In.(msg.Send)
		switch epoch, has := epochOf(op.Out); {
		case !has || epoch == 2:
			if knows[group] == nil && !isSend { // the reply to a forwarded send says nothing about the forwarding region
				knows[group] = op
			}
		case knows[group] != nil && knows[group].Before(op):
			return violated("%s returned epoch 1 of keyspace %s, but %s had already shown that its region was in epoch 2",
				op, home, knows[group])
		case x.quiet(op) && op.Call > x.promoted.Return+lagMost:
			return violated("%s returned epoch 1 of keyspace %s, %s after %s, although no fault had been active for %s",
				op, home, judging.Seconds(op.Call-x.promoted.Return), x.promoted, judging.Limit(quietAfter))
		}
	}
	if knows[home] == nil {
		return history.Doubted("no read or report at the old home of keyspace %s returned epoch 2", home)
	}
	return history.Passed("both regions moved to epoch 2 and stayed there")
}

func (x *index) tailReported() history.Result {
	if x.promoted == nil {
		return history.Doubted(notPromoted)
	}
	last := map[string]mark{} // by shard: the highest position of epoch 1 in any reply
	raise := func(log logID, seq int, op *history.Op) {
		if log.epoch == 1 && seq > last[log.shard].value {
			last[log.shard] = mark{seq, op}
		}
	}
	for _, e := range x.extents {
		raise(e.log, e.end, e.op)
	}
	for _, s := range x.sightings {
		raise(s.log, s.Seq, s.op)
	}
	reports, listed := 0, 0
	for _, op := range x.replied {
		out, _ := op.Out.(Reported)
		if out.Epoch != 2 {
			continue
		}
		reports, listed = reports+1, 0
		for _, shard := range x.keyspace(keyspaceOf(op.In)) {
			var tail []msg.Record
			if i := slices.IndexFunc(out.Tail, func(t Tail) bool { return t.Shard == shard }); i >= 0 {
				tail = out.Tail[i].Records
			}
			for i, r := range tail {
				if want := x.ends[shard] + 1 + i; r.Seq != want {
					return violated("%s lists position %d in the tail of %s where position %d belongs; epoch 2 inherits %d records according to %s",
						op, r.Seq, shard, want, x.ends[shard], x.promoted)
				}
			}
			if m := last[shard]; m.value > x.ends[shard]+len(tail) {
				return violated("%s showed position %d of %s in epoch 1, but that record has vanished: epoch 2 inherits %d records, and %s lists %d more",
					m.op, m.value, shard, x.ends[shard], op, len(tail))
			}
			listed += len(tail)
		}
	}
	if reports == 0 {
		return history.Doubted("no report returned epoch 2")
	}
	return history.Passed("%s listed all records that epoch 2 did not inherit (%s)",
		plural.Count(reports, "report"), plural.Count(listed, "record"))
}
