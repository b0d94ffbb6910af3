package queue

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
)

// This file judges that records are kept for the retention period, and dropped afterwards (Q19, Q29).

// keptLeast returns the real time for which a record is kept at least. The replicated clock is up to one step behind when the
// record arrives.
func (b *bounds) keptLeast() time.Duration { return b.Retention - b.ClockStep }

// clockLag returns the time that the replicated clock may lose under one leader: a step, and the election before it.
func (b *bounds) clockLag() time.Duration { return b.ClockStep + b.failover*2/3 }

// droppedAfter returns the time after a fault in which the mirrors catch up and the clock takes its next step.
func (b *bounds) droppedAfter() time.Duration { return b.healthy + b.ClockStep }

// mirroredBy returns the time in which a change of a shard other than a new record reaches its mirrors.
func (b *bounds) mirroredBy() time.Duration { return b.MirrorLag + time.Second }

// faultTime returns how much of the time between from and to is under a fault or the failover that follows it. Of a
// clock fault, only the time that timers lose counts.
func (b *bounds) faultTime(h *history.History, from, to time.Duration) (sum time.Duration) {
	sum, _ = timerError(h, from, to)
	at := from
	for _, w := range withoutClocks(h) { // in the order of their starts
		begin, end := max(at, w.Start), min(to, w.End+b.failover)
		if w.Took && begin < end {
			sum += end - begin
			at = end
		}
	}
	return sum
}

// droppedEarly judges, for Q19, that no reply of any region shows a record as dropped before its time, or before a consumer
// has tried to commit it. The workload never lets a shard without consumer groups exceed shard-records.
func (j *judge) droppedEarly(h *history.History) history.Result {
	f := j.facts(h)
	commits := commitAttempts(h)
	for i := range h.Ops {
		op := &h.Ops[i]
		out, _ := op.Out.(q.Described)
		if gone, is := op.Out.(q.Gone); is {
			out.Shards = []q.State{{Shard: gone.Shard, First: gone.First}}
		}
		for _, s := range out.Shards {
			if age, early := f.early(s.Shard, s.First, op.Return); early {
				return refute(h, []int{i},
					"shows that shard %s has dropped offset %d, which was at most %s old; records are kept for %s",
					s.Shard, s.First-1, age, j.keptLeast())
			}
			if s.First > 1 && reached(commits[s.Shard], s.First-1) > op.Return {
				return refute(h, []int{i}, "shows that shard %s has dropped offset %d, which no consumer had committed",
					s.Shard, s.First-1)
			}
		}
	}
	return history.Skipped("no record was dropped too early")
}

// commitAttempts returns, for each shard, the calls of the commits that name a higher offset than all earlier ones.
func commitAttempts(h *history.History) map[q.Shard][]ack {
	all := map[q.Shard][]ack{}
	for i := range h.Ops {
		in, is := h.Ops[i].In.(q.Commit)
		if list := all[in.Shard]; is && !isInvalid(in) && (list == nil || list[len(list)-1].seq < in.Seq) {
			all[in.Shard] = append(list, ack{h.Ops[i].Call, in.Seq})
		}
	}
	return all
}

// early reports whether a shard must still have the record before the offset first, and returns that record's greatest
// possible age.
func (f *facts) early(s q.Shard, first uint64, now time.Duration) (age time.Duration, early bool) {
	list := f.issued()[s]
	n := sort.Search(len(list), func(i int) bool { return list[i].seq >= first })
	if n == 0 {
		return 0, false
	}
	sent := list[n-1].at
	if now-sent >= f.keptLeast() {
		return now - sent, false
	}
	_, gained := timerError(f.h, sent, now)
	return now - sent, now-sent+gained < f.keptLeast()
}

// firstAttempts returns each shard's acknowledged sends in the order of their offsets, with the earliest time at which each
// can have been appended.
func (f *facts) firstAttempts() map[q.Shard][]ack {
	all := map[q.Shard][]ack{}
	for i := range f.h.Ops {
		if out, ok := f.h.Ops[i].Out.(q.SendOK); ok && len(f.values[i]) > 0 {
			all[out.Shard] = append(all[out.Shard], ack{f.h.Ops[f.of(f.values[i][0]).op].Call, out.Seq})
		}
	}
	for _, list := range all {
		slices.SortFunc(list, func(a, b ack) int { return cmp.Compare(a.seq, b.seq) })
		for i := 1; i < len(list); i++ {
			list[i].at = max(list[i].at, list[i-1].at)
		}
	}
	return all
}

// kept judges Q19 by the serving region's final descriptions: old records that all groups have committed are gone.
func (j *judge) kept(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	f := j.facts(h)
	acks, read := f.acks(), f.dealt()
	agedBy := j.Retention + j.clockLag()
	shards, dropped := 0, uint64(0)
	var late history.Result
	for i := range h.Ops {
		op := &h.Ops[i]
		out, ok := op.Out.(q.Described)
		if !ok || op.Phase != history.Final || out.Region != out.Served || !j.recovered(h, op) {
			continue
		}
		home := op.In.(q.Describe).Home
		_, since := f.served(home, op.Call)
		promoted := since > 0 && op.Call-since < agedBy+j.droppedAfter() // a mirror counts a record's age from its arrival
		for _, s := range out.Shards {
			list := acks[s.Shard]
			dropped += s.First - min(s.First, 1)
			old := before(list, op.Call-agedBy)
			for _, group := range []string{plainGroup, sinkGroup} {
				old = min(old, before(read[progress{home + " " + group, s.Shard}], op.Call-j.droppedAfter()))
			}
			if old >= s.First && !f.heldByOthers(s, op) && !tally.Case(settledShard, promoted) {
				// A promoted region must first learn again which records the mirrors have.
				at := max(since, reached(list, s.First))
				allowed := agedBy + time.Duration(f.leaders(s.Group, at))*j.clockLag() + j.faultTime(h, at, op.Call)
				if !tally.Case(agedWithoutFaults, op.Call-at <= allowed) && !tally.Case(commitsKept, f.recommits(s, op)) {
					late = late.Or(refute(h, []int{i},
						"shows that shard %s still holds offset %d, which both groups have committed, %s after its acknowledgement; the limit is %s",
						s.Shard, s.First, op.Call-at, allowed).Late(at, op.Return, min(op.Call-at-allowed, j.healthy)))
				}
			}
			shards++
		}
	}
	r := history.Passed("no record was dropped too early, and none was kept too long in %s of shards",
		plural.Count(shards, "observation"))
	r.Evidence = map[string]any{"dropped": dropped}
	return late.Or(r)
}

// recommits reports whether a promotion may have moved a cursor back, so that a described shard still needs its first
// record, or needed it until recently. A promotion loses all commits that its region had not mirrored.
func (f *facts) recommits(s q.State, describe *history.Op) bool {
	home := homeOf(s.Shard)
	if generationOf(s.Shard) == f.generation(home, describe.Call) {
		return false
	}
	recent := func(a ack) bool { return describe.Call-f.droppedAfter() <= a.at }
	return slices.ContainsFunc([]string{plainGroup, sinkGroup}, func(group string) bool {
		return cursorOf(s, group) < s.First || slices.ContainsFunc(f.dealt()[progress{home + " " + group, s.Shard}], recent)
	})
}

// heldByOthers reports whether a described shard keeps its first record for a group other than plainGroup and sinkGroup.
// A client must have joined that group.
func (f *facts) heldByOthers(s q.State, describe *history.Op) bool {
	return slices.ContainsFunc(s.Cursors, func(c q.Reading) bool {
		if c.Group == plainGroup || c.Group == sinkGroup || c.Seq >= s.First {
			return false
		}
		return slices.ContainsFunc(f.h.Ops, func(op history.Op) bool {
			in, joins := op.In.(q.Join)
			return joins && in.Home == homeOf(s.Shard) && in.Group == c.Group && op.Call < describe.Return
		})
	})
}

// recovered reports whether the shards have had time since the last fault to drop their old records.
func (b *bounds) recovered(h *history.History, op *history.Op) bool {
	return op.Call > h.Healed+b.droppedAfter() || op.Phase == history.Final && len(h.Windows) == 0
}

// leaders returns how many leaders a group elected after the given time.
func (f *facts) leaders(group string, since time.Duration) int {
	times := f.elections[group]
	return len(times) - sort.Search(len(times), func(i int) bool { return times[i] > since })
}

// drops holds the first offsets with which the serving region described one shard.
type drops struct {
	descriptions int
	rises        map[uint64][]ack // by generation: each description with a higher first offset than the earlier ones
}

// with adds a description. Descriptions must be added in the order of their times.
func (d drops) with(generation uint64, first ack) drops {
	if d.rises == nil {
		d.rises = map[uint64][]ack{}
	}
	d.descriptions++
	if list := d.rises[generation]; len(list) == 0 || list[len(list)-1].seq < first.seq {
		d.rises[generation] = append(list, first)
	}
	return d
}

// find reports whether a description before the given time showed the offset as dropped, in the same generation and in
// another one. It returns the time of the first such description in the same generation. A mirror follows only the region
// that serves in its own generation.
func (d drops) find(offset, generation uint64, until time.Duration) (at time.Duration, same, other bool) {
	for of, list := range d.rises {
		shown := reached(list, offset+1)
		switch {
		case shown >= until:
		case of == generation:
			at = shown
			same = true
		default:
			other = true
		}
	}
	return at, same, other
}

// dropped judges Q29 by the ages that the replicated clock gives. That clock stands still while the group has no leader, and
// nothing is mirrored across cut links. So these ages show in any run which records should have been dropped.
func (j *judge) dropped(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	f := j.facts(h)
	acks, read := f.acks(), f.dealt()
	var late history.Result
	kept := map[q.Shard]drops{}
	looked, settled := 0, j.lossOf(h).settled
	for _, i := range f.returns() {
		op := &h.Ops[i]
		out, ok := op.Out.(q.Described)
		recovered := j.recovered(h, op) || op.Call > settled+j.droppedAfter()
		if !ok || !recovered && out.Region != out.Served {
			continue
		}
		home := op.In.(q.Describe).Home
		if tally.Request(op, noPromotion, f.changed(home, op.Call-j.droppedAfter(), op.Return)) {
			continue
		}
		for _, s := range out.Shards {
			if out.Region != out.Served {
				looked += kept[s.Shard].descriptions
				at, same, other := kept[s.Shard].find(s.First, out.Generation, op.Call-j.mirroredBy())
				if same {
					late = late.Or(refute(h, []int{i},
						"shows that region %s's mirror of shard %s still holds offset %d, %s after the shard had dropped it",
						out.Region, s.Shard, s.First, op.Call-at).
						As(anomaly.KeptTooLong).Late(at, op.Return, op.Call-max(at, settled+j.healthy)-j.mirroredBy()))
				}
				tally.Case(sameGeneration, other && !same)
				continue
			}
			kept[s.Shard] = kept[s.Shard].with(out.Generation, ack{op.Return, s.First})
			if !recovered {
				continue
			}
			dealt := max(reached(read[progress{home + " " + plainGroup, s.Shard}], s.First), reached(read[progress{home + " " + sinkGroup, s.Shard}], s.First))
			age := time.Duration(s.AgeMs) * time.Millisecond
			// A promotion may lose a commit, and a new leader drops nothing before its first step of the clock.
			expired := age >= j.Retention+j.ClockStep && dealt < op.Call-j.droppedAfter()
			looked++
			if expired && !f.heldByOthers(s, op) && !tally.Case(commitsKept, f.recommits(s, op)) &&
				!tally.Case(steadyLeader, f.leaders(s.Group, op.Call-j.clockLag()) > 0) {
				late = late.Or(refute(h, []int{i},
					"shows that shard %s still holds offset %d, which is %s old and which both groups have committed",
					s.Shard, s.First, age).As(anomaly.KeptTooLong).Late(op.Call-j.droppedAfter(), op.Return, j.MirrorLag))
			}
			list := acks[s.Shard]
			at := sort.Search(len(list), func(i int) bool { return list[i].seq >= s.First })
			if at == len(list) || s.First > s.End || tally.Case(recentRecord, list[at].at < settled+j.healthy) {
				continue
			}
			real := op.Call - list[at].at
			if over := real - age - time.Duration(1+f.leaders(s.Group, list[at].at))*j.clockLag(); over > 0 {
				late = late.Or(refute(h, []int{i}, "shows offset %d of shard %s as %s old, but it was acknowledged %s earlier",
					s.First, s.Shard, age, real).As(anomaly.WrongReply).Late(list[at].at, op.Return, over))
			}
		}
	}
	r := history.Passed("expired records had been dropped in all %d observations of shards and mirrors", looked)
	return late.Or(judging.Enough(r, looked, 10, "shards were described after recovery"))
}
