package queue

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"
	"strconv"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
)

// This file judges the mirrors in other regions: their contents (Q11), their lag (Q12) and their repair (Q40).

// equalChecksums judges the part of Q11 that compares the checksums that nodes emit. A promotion may seal a shard again,
// so a node may emit the checksum of a mirror that the workload has corrupted.
func (j *judge) equalChecksums(h *history.History) (r history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&r)
	flips := j.facts(h).flips()
	return checker.Digests{View: func(e *history.Event) (checker.Digest, bool) {
		p, ok := e.Event.(q.Prefix)
		includes := func(c *flipped) bool {
			unrepaired := h.Ops[c.op].Call <= e.At && e.At <= c.whole
			return unrepaired && c.region == p.Region && c.Shard == p.Shard && c.Seq <= p.Seq
		}
		if !ok || tally.Case(intactRecords, slices.ContainsFunc(flips, includes)) {
			return checker.Digest{}, false
		}
		return checker.Digest{Group: p.Shard.String(), Index: p.Seq, Sum: strconv.FormatUint(p.Sum, 16)}, true
	}}.Check(h)
}

// A flipped is a mirror that the workload has corrupted.
type flipped struct {
	q.Flip
	region   string
	op       int
	compared bool          // a Reconcile has succeeded since
	whole    time.Duration // when the mirror must be correct again
}

// findFlips returns the mirrors that the workload has corrupted, or may have.
func (f *facts) findFlips() (list []*flipped) {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch in := op.In.(type) {
		case q.Flip:
			if _, no := op.Out.(q.NotYet); !no {
				list = append(list, &flipped{Flip: in, region: op.Region, op: i, whole: f.h.End})
			}
		case q.Reconcile:
			for _, c := range list {
				if !c.compared && op.Outcome == history.OK && c.region == op.Region && homeOf(c.Shard) == in.Home {
					c.compared, c.whole = true, op.Return+f.lagBound
				}
			}
		}
	}
	return list
}

// comparison returns the index of the operation that must report the repair of a corrupted mirror: the first Reconcile after
// the corruption. It returns -1 if there is none, or if another gateway or client may have had the mirror repaired first.
func (f *facts) comparison(c *flipped) int {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, is := op.In.(q.Reconcile)
		if !is || op.Region != c.region || in.Home != homeOf(c.Shard) || op.Outcome != history.Unknown && op.Return < f.h.Ops[c.op].Call {
			continue
		}
		if i < c.op || op.Outcome != history.OK || op.Return-op.Call > gatewayWait {
			return -1
		}
		return i
	}
	return -1
}

// corrupted reports whether an operation may see a mirror of a shard that is corrupted, or cut back for its repair.
func (f *facts) corrupted(op *history.Op, s q.Shard) bool {
	return slices.ContainsFunc(f.flips(), func(c *flipped) bool {
		return c.region == op.Region && c.Shard == s && op.Call < c.whole
	})
}

// repairing is like corrupted for any shard of the same keyspace, since a mirror reports one lag for all of them.
func (f *facts) repairing(op *history.Op, s q.Shard) bool {
	return slices.ContainsFunc(f.flips(), func(c *flipped) bool { return homeOf(c.Shard) == homeOf(s) && f.corrupted(op, c.Shard) })
}

// repairs judges Q40.
func (j *judge) repairs(h *history.History) history.Result {
	f, found := j.facts(h), 0
	for _, c := range f.flips() {
		i := f.comparison(c)
		if i < 0 || h.Ops[c.op].Outcome != history.OK || f.changed(homeOf(c.Shard), h.Ops[c.op].Call, h.Ops[i].Return) {
			continue
		}
		if found++; !slices.Contains(h.Ops[i].Out.(q.Reconciled).Repaired, q.Cursor{Shard: c.Shard, Seq: c.Seq}) {
			return refute(h, []int{c.op, i}, "did not repair %s in region %s, which %s had corrupted",
				place{c.Shard, c.Seq}, c.region, cite(&h.Ops[c.op])).As(anomaly.UndetectedDamage)
		}
	}
	if vain := f.comparedNothing(); len(vain) > 2 {
		return refute(h, vain, "compared no shard, and neither did the previous %d such requests", len(vain)-1).
			As(anomaly.NoEffect)
	}
	if found == 0 {
		return history.Skipped("no mirror was corrupted and then compared")
	}
	return history.Passed("reconciliation found %s", plural.Count(found, "corrupted record"))
}

// mirrored judges Q11: mirrors return the records that the shard has at the same offsets, and reconciliation finds no
// difference other than those that the workload made. It counts the records that were read from all mirrors.
func (j *judge) mirrored(h *history.History) history.Result {
	f := j.facts(h)
	compared, read, original := 0, 0, f.originals()
	readers := make(map[*sent][]string, len(f.names)) // the regions whose mirrors returned a record
	for i := range h.Ops {
		region := h.Ops[i].Region
		switch out := h.Ops[i].Out.(type) {
		case q.Reconciled:
			compared += out.Compared
			for _, c := range out.Repaired {
				if !slices.ContainsFunc(f.flips(), func(o *flipped) bool { return o.op < i && o.region == region && o.Shard == c.Shard }) {
					return citing(refute(h, []int{i}, "found that region %s's mirror of shard %s differs from the shard at offset %d",
						region, c.Shard, c.Seq), f.ackOf(place{c.Shard, c.Seq})).As(anomaly.DivergentReplicas)
				}
			}
		case q.Records:
			if _, ok := records(&h.Ops[i]); !ok || !out.Copy {
				continue
			}
			for k, v := range f.values[i] {
				at, n := place{out.Shard, out.Records[k].Seq}, f.of(v)
				if n == nil {
					return refute(h, []int{i}, "got record %s from region %s's mirror of shard %s, but no client sent that record",
						v, region, out.Shard).As(anomaly.WrongRecord)
				}
				if want := original[at]; want != nil && want != v {
					return f.replaced(i, at, v, want)
				}
				if read++; !slices.Contains(readers[n], region) {
					readers[n] = append(readers[n], region)
				}
			}
		}
	}
	acknowledged, everywhere := 0, 0
	for _, n := range f.names {
		if n.acked && !n.tail {
			acknowledged++
			if len(readers[n]) >= len(j.regions)-1 {
				everywhere++
			}
		}
	}
	r := history.Passed("all %d records read from mirrors match their shards, as did %s", read, plural.Count(compared, "checksum comparison")).
		Summarized("%d records of mirrors match", read)
	r = judging.Enough(r, read, 50, "records were read from mirrors")
	r.Evidence["acknowledged"], r.Evidence["read from all copies"] = acknowledged, everywhere
	return r
}

// replaced returns the failure of a mirror read that got one record at an offset where the shard acknowledged another.
// It cites the sends of both records, and the first poll that returned the shard's record at that offset.
func (f *facts) replaced(read int, at place, got, want *value) history.Result {
	ack, poll := f.firstWith(at, want)
	ops := []int{f.of(got).op, ack}
	if earlier, _ := f.firstWith(at, got); earlier >= 0 {
		ops[0] = earlier
	}
	polled := ""
	if poll >= 0 {
		ops = append(ops, poll)
		polled = fmt.Sprintf(", and %s returned record %s there", cite(&f.h.Ops[poll]), want)
	}
	op := &f.h.Ops[read]
	return refute(f.h, append(ops, read), "got record %s from region %s's mirror at %s, but the shard acknowledged that offset "+
		"for record %s in reply to %s%s", got, op.Region, at, want, cite(&f.h.Ops[ack]), polled).As(anomaly.WrongRecord)
}

// firstWith returns the positions of the first acknowledged send and the first poll that have v at a place, or -1.
func (f *facts) firstWith(at place, v *value) (ack, poll int) {
	ack, poll = -1, -1
	for i := range slices.Backward(f.h.Ops) {
		k := slices.Index(f.values[i], v)
		if k < 0 {
			continue
		}
		switch out := f.h.Ops[i].Out.(type) {
		case q.SendOK:
			if at == (place{out.Shard, out.Seq + uint64(k)}) {
				ack = i
			}
		case q.Records:
			if _, polls := f.h.Ops[i].In.(q.Poll); polls && at == (place{out.Shard, out.Records[k].Seq}) {
				poll = i
			}
		}
	}
	return ack, poll
}

// originals returns the records whose offsets the serving regions have acknowledged.
func (f *facts) originals() map[place]*value {
	all := make(map[place]*value, len(f.names))
	for i := range f.h.Ops {
		if out, ok := f.h.Ops[i].Out.(q.SendOK); ok {
			for k, v := range f.values[i] {
				all[place{out.Shard, out.Seq + uint64(k)}] = v
			}
		}
	}
	return all
}

// An ack records that an offset was acknowledged. That implies all earlier offsets, because offsets are assigned in order.
type ack struct {
	at  time.Duration
	seq uint64
}

// acknowledged returns each shard's acks on the canonical lineage, in time order. Each holds the highest offset so far.
func (f *facts) acknowledged() map[q.Shard][]ack { return f.acknowledgedIf(f.canonical) }

// acknowledgedIf is like acknowledged, for the sends whose last offset a filter accepts.
func (f *facts) acknowledgedIf(accepts func(q.Shard, uint64) bool) map[q.Shard][]ack {
	list := map[q.Shard][]ack{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if out, ok := op.Out.(q.SendOK); ok {
			last := out.Seq + uint64(len(op.In.(q.Send).Values)) - 1
			if accepts(out.Shard, last) {
				list[out.Shard] = append(list[out.Shard], ack{op.Return, last})
			}
		}
	}
	for _, l := range list {
		slices.SortFunc(l, func(a, b ack) int { return cmp.Compare(a.at, b.at) })
		for i := 1; i < len(l); i++ {
			l[i].seq = max(l[i].seq, l[i-1].seq)
		}
	}
	return list
}

// before returns the highest offset that was acknowledged before a time, or 0.
func before(l []ack, at time.Duration) uint64 {
	n := sort.Search(len(l), func(i int) bool { return l[i].at >= at })
	if n == 0 {
		return 0
	}
	return l[n-1].seq
}

// reached returns when a list first reached an offset, or a time long after any run if it never did.
func reached(l []ack, seq uint64) time.Duration {
	if n := sort.Search(len(l), func(i int) bool { return l[i].seq >= seq }); n < len(l) {
		return l[n].at
	}
	return math.MaxInt64 / 2
}

// understated returns by how much the clocks of a region may have shortened the lag that a read reports. The lag is the
// difference of two readings of a clock, and the first may be as much older than it seems as any clock was ever wrong.
func (j *judge) understated(h *history.History, op *history.Op, lag time.Duration) time.Duration {
	var region []string
	for _, id := range j.topology.In(op.Region) {
		region = append(region, string(id))
	}
	behind, ahead := judging.ClockError(h, 0, op.Return, region...)
	behind, ahead = judging.ClockError(h, op.Call-lag-behind-ahead, op.Return, region...)
	return behind + ahead
}

// lag judges Q12.
func (j *judge) lag(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	f := j.facts(h)
	acks := f.acks()
	var late history.Result
	caughtUp := judging.FaultFree{Of: judging.Any, Grace: j.healthy}
	labels, bounded := 0, 0
	for i := range h.Ops {
		op := &h.Ops[i]
		out, ok := records(op)
		if _, read := op.In.(q.Read); !ok || !read {
			continue
		}
		home := homeOf(out.Shard)
		settled := !tally.Request(op, faultFree, !caughtUp.During(h, op)) &&
			!tally.Request(op, noPromotion, f.changed(home, op.Call-j.healthy, op.Return))
		if !out.Copy {
			if region, _ := f.served(home, op.Call); settled && region != op.Region && op.Call > j.healthy {
				late = late.Or(refute(h, []int{i},
					"for shard %s got a reply that is not marked as coming from a mirror, but region %s does not serve that shard",
					out.Shard, op.Region).As(anomaly.WrongReply).Late(op.Call-j.healthy, op.Return, j.MirrorLag))
			}
			continue
		}
		labels++
		label := time.Duration(out.LagMs) * time.Millisecond
		complete := op.Call - label - time.Millisecond // the mirror claims to have all records up to this time
		if !settled {
			complete -= j.understated(h, op, label)
		}
		if must := before(acks[out.Shard], complete); must > out.End {
			return citing(refute(h, []int{i},
				"shows a lag of %s for region %s's mirror of shard %s, but the mirror lacks offset %d, which is older than that lag",
				label, op.Region, out.Shard, must), f.ackOf(place{out.Shard, must})).As(anomaly.WrongReply)
		}
		if !settled || tally.Request(op, intactMirror, f.corrupted(op, out.Shard)) {
			continue
		}
		bounded++
		if before(acks[out.Shard], op.Call-j.lagBound) > out.End {
			acked := reached(acks[out.Shard], out.End+1)
			since := max(acked, op.Call-j.healthy)
			r := refute(h, []int{i},
				"shows that region %s's mirror of shard %s lacks offset %d, %s after its acknowledgement; the limit is %s",
				op.Region, out.Shard, out.End+1, op.Call-acked, j.lagBound).As(anomaly.ReplicaLag)
			late = late.Or(citing(r, f.ackOf(place{out.Shard, out.End + 1})).Late(since, op.Return, op.Call-since-j.lagBound))
		}
	}
	r := history.Passed("mirror lag was within the limit in %d fault-free reads, and mirrors did not understate their "+
		"lag in %d reads", bounded, labels)
	r = judging.Enough(r, bounded, 20, "reads of mirrors were made without faults")
	r.Evidence["labels"] = labels
	return late.Or(r)
}

// comparedNothing returns the Reconcile operations on mirrors that compared no shard. It returns nil if any of them compared
// one.
func (f *facts) comparedNothing() (vain []int) {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, ok := op.Out.(q.Reconciled)
		in, _ := op.In.(q.Reconcile)
		if region, _ := f.served(in.Home, op.Call); !ok || region == op.Region || f.changed(in.Home, op.Call, op.Return) {
			continue
		}
		if out.Compared > 0 {
			return nil
		}
		vain = append(vain, i)
	}
	return vain
}
