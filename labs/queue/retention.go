package queue

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/queue"
	"faultlab/nodes/raftlog"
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

// faultTime returns how much of the time between from and to is under a fault or the failover that follows it.
func (b *bounds) faultTime(h *history.History, from, to time.Duration) (sum time.Duration) {
	at := from
	for _, w := range h.Windows { // in the order of their starts
		begin, end := max(at, w.Start), min(to, w.End+b.failover)
		if w.Took && begin < end {
			sum += end - begin
			at = end
		}
	}
	return sum
}

// kept judges Q19 by the serving region's final descriptions: old records that all groups have committed are gone, and no
// record was dropped early. A run with clock faults is not judged.
func (j *judge) kept(h *history.History) history.Result {
	if skewed(h) {
		return history.Skipped("a clock was skewed, and retention depends on the clock")
	}
	f := j.facts(h)
	acks, read := f.acks(), f.dealt()
	agedBy := j.Retention + j.clockLag()
	asked := map[q.Shard][]ack{} // when each acknowledged send was first attempted
	for i := range h.Ops {
		in, _ := h.Ops[i].In.(q.Send)
		if out, ok := h.Ops[i].Out.(q.SendOK); ok && len(in.Values) > 0 {
			asked[out.Shard] = append(asked[out.Shard], ack{h.Ops[f.names[id{in.Producer, in.Number}].op].Call, out.Seq})
		}
	}
	shards, dropped := 0, uint64(0)
	var late *history.Result // a record was kept too long, but perhaps only because the machine was busy
	for i := range h.Ops {
		op := &h.Ops[i]
		out, ok := op.Out.(q.Described)
		if !ok || op.Phase != history.Final || out.Region != out.Served {
			continue
		}
		home := op.In.(q.Describe).Home
		_, since := f.served(home, op.Call)
		promoted := since > 0 && op.Call-since < agedBy+j.droppedAfter() // a mirror counts a record's age from its arrival
		for _, s := range out.Shards {
			list := acks[s.Shard]
			dropped += s.First - min(s.First, 1)
			for _, a := range asked[s.Shard] {
				if a.seq < s.First && a.at > op.Call-j.keptLeast() {
					return refute(h, []int{i},
						"shows that shard %s has dropped offset %d, which was sent only %s earlier; records are kept for %s",
						s.Shard, a.seq, op.Call-a.at, j.keptLeast())
				}
			}
			old := before(list, op.Call-agedBy)
			for _, group := range []string{plainGroup, sinkGroup} {
				old = min(old, before(read[progress{home + " " + group, s.Shard}], op.Call-j.droppedAfter()))
			}
			if old >= s.First && !promoted {
				// A promoted region must first learn again which records the mirrors have.
				at := max(since, reached(list, s.First))
				allowed := agedBy + time.Duration(f.leaders(s.Group, at))*j.clockLag() + j.faultTime(h, at, op.Call)
				if op.Call-at > allowed {
					late = new(judging.UnlessStalled(h, at, op.Return, refute(h, []int{i},
						"shows that shard %s still holds offset %d, which both groups have committed, %s after its acknowledgement; the limit is %s",
						s.Shard, s.First, op.Call-at, allowed)))
					if late.Verdict == history.Fail {
						return *late
					}
				}
			}
			shards++
		}
	}
	if late != nil {
		return *late
	}
	r := history.Passed("no record was dropped too early or kept too long in %s of shards",
		judging.Count(shards, "observation"))
	r.Evidence = map[string]any{"dropped": dropped}
	return r
}

// leaders returns how many leaders a group elected after the given time.
func (f *facts) leaders(group string, since time.Duration) (n int) {
	for _, turn := range f.turns {
		if e, ok := turn.Event.(raftlog.Leads); ok && turn.At > since && e.Group == group {
			n++
		}
	}
	return n
}

// dropped judges Q29 by the ages that the replicated clock gives. That clock stands still while the group has no leader, and
// nothing is mirrored across cut links. So these ages show in any run which records should have been dropped.
func (j *judge) dropped(h *history.History) history.Result {
	f := j.facts(h)
	acks, read := f.acks(), f.dealt()
	clocks := skewed(h)
	type first struct {
		at  time.Duration
		seq uint64
	}
	kept := map[q.Shard][]first{} // by shard: its first offset, as the serving region described it
	looked := 0
	for _, i := range f.returns() {
		op := &h.Ops[i]
		out, ok := op.Out.(q.Described)
		late := op.Phase == history.Final || op.Phase == history.Recovery && op.Call > h.Healed+j.droppedAfter()
		if !ok || !late && out.Region != out.Served {
			continue
		}
		home := op.In.(q.Describe).Home
		if f.changed(home, op.Call-j.droppedAfter(), op.Return) {
			continue
		}
		for _, s := range out.Shards {
			if out.Region != out.Served {
				for _, k := range kept[s.Shard] {
					if looked++; k.at+j.mirroredBy() < op.Call && k.seq > s.First {
						return refute(h, []int{i},
							"shows that region %s's mirror of shard %s still holds offset %d, %s after the shard had dropped it",
							out.Region, s.Shard, s.First, op.Call-k.at)
					}
				}
				continue
			}
			kept[s.Shard] = append(kept[s.Shard], first{op.Return, s.First})
			if !late {
				continue
			}
			dealt := max(reached(read[progress{home + " " + plainGroup, s.Shard}], s.First), reached(read[progress{home + " " + sinkGroup, s.Shard}], s.First))
			age := time.Duration(s.AgeMs) * time.Millisecond
			// A promotion may lose a commit, and a new leader drops nothing before its first step of the clock.
			committed := dealt < op.Call-j.droppedAfter() && !f.changed(home, dealt, dealt+j.droppedAfter())
			if looked++; age >= j.Retention+j.ClockStep && committed && f.leaders(s.Group, op.Call-j.clockLag()) == 0 {
				return refute(h, []int{i},
					"shows that shard %s still holds offset %d, which is %s old and which both groups have committed",
					s.Shard, s.First, age)
			}
			list := acks[s.Shard]
			at := slices.IndexFunc(list, func(a ack) bool { return a.seq >= s.First })
			if at < 0 || s.First > s.End || list[at].at < h.Healed+j.healthy || clocks {
				continue
			}
			if real := op.Call - list[at].at; real > age+time.Duration(1+f.leaders(s.Group, list[at].at))*j.clockLag() {
				return refute(h, []int{i}, "shows offset %d of shard %s as %s old, but it was acknowledged %s earlier",
					s.First, s.Shard, age, real)
			}
		}
	}
	r := history.Passed("expired records had been dropped in all %d observations of shards and mirrors", looked)
	return judging.Enough(r, looked, 10, "shards were described after recovery")
}
