package queue

import (
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"faultlab/checker/history"
	q "faultlab/nodes/designs/queue"
)

// This file judges what replies say about a shard apart from its records: its end, its seal and its place in the
// lineage (Q39). Reads are linearizable within a region, so these rules hold under all faults.

// A heldShard is a shard as one region holds it.
type heldShard struct {
	region string
	q.Shard
}

// A sighting is the state of a shard in the reply to a poll, a read or a request for a description.
type sighting struct {
	heldShard
	end            uint64
	sealed, mirror bool
}

// sightings appends the states of shards in the reply to op.
func (f *facts) sightings(list []sighting, op *history.Op) []sighting {
	switch out := op.Out.(type) {
	case q.Records:
		region := op.Region
		if in, polls := op.In.(q.Poll); polls {
			region = f.servedIn(in.Home, regime(in.Generation))
		}
		list = append(list, sighting{heldShard{region, out.Shard}, out.End, out.Sealed, out.Copy})
	case q.Described:
		for _, s := range out.Shards {
			list = append(list, sighting{heldShard{out.Region, s.Shard}, s.End, s.Sealed, out.Region != out.Served})
		}
	}
	return list
}

// servedIn returns the region that serves a keyspace in a generation, or "" if there is no such generation.
func (f *facts) servedIn(home string, generation uint64) string {
	if generation == 0 {
		return home
	}
	for _, p := range f.promotions[home] {
		if p.Generation == generation {
			return p.Region
		}
	}
	return ""
}

// endsAreTrue judges the ends and seals of shards in replies.
func (j *judge) endsAreTrue(h *history.History) history.Result {
	f := j.facts(h)
	sealedBy := map[heldShard]*history.Op{} // the first reply that showed the seal
	var seen []sighting
	for _, i := range f.returns() {
		op := &h.Ops[i]
		seen = f.sightings(seen[:0], op)
		for _, s := range seen {
			if offset, why := f.contradictsEnd(s, op); why != "" {
				return citing(refute(h, []int{i}, "shows that shard %s ends at offset %d in region %s, but %s",
					s.Shard, s.end, s.region, why), f.ackOf(place{s.Shard, offset}))
			}
			switch earlier := sealedBy[s.heldShard]; {
			case s.sealed && earlier == nil:
				sealedBy[s.heldShard] = op
			case !s.sealed && earlier != nil && earlier.Before(op) && !f.corrupted(op, s.Shard):
				return refute(h, []int{earlier.Index, i}, "shows shard %s as open in region %s, but %s had shown its end",
					s.Shard, s.region, cite(earlier))
			}
		}
		if out, _ := op.Out.(q.Described); out.Region == out.Served {
			for _, child := range out.Shards {
				for _, parent := range child.Parents {
					at := heldShard{out.Region, parent}
					if sealedBy[at] == nil && generationOf(parent) == out.Generation {
						sealedBy[at] = op
					}
				}
			}
		}
	}
	return history.Skipped("no reply had a wrong end of a shard")
}

// contradictsEnd returns an acknowledged offset that contradicts a sighting, and a clause that says how.
func (f *facts) contradictsEnd(s sighting, op *history.Op) (offset uint64, why string) {
	acks, issued := f.acks()[s.Shard], f.issued()[s.Shard]
	if last := before(acks, history.Endless); s.sealed && last > s.end {
		return last, fmt.Sprintf("it grew to offset %d despite the reported seal", last)
	}
	if last := before(acks, op.Call); !s.mirror && last > s.end {
		return last, fmt.Sprintf("offset %d had been acknowledged", last)
	}
	n := sort.Search(len(issued), func(i int) bool { return issued[i].at > op.Return })
	if n < len(issued) && issued[n].seq <= s.end {
		return issued[n].seq, fmt.Sprintf("the record at offset %d was sent only later", issued[n].seq)
	}
	return 0, ""
}

// lineageIsTrue judges the parents, the Raft group, the age and the committed offsets of each shard in a description.
func (j *judge) lineageIsTrue(h *history.History) history.Result {
	f := j.facts(h)
	numbers := map[q.Shard]string{} // the number of the group that served the shard; its mirrors have the same one
	for _, e := range f.turns {
		if b, is := e.Event.(q.Serves); is {
			numbers[b.Shard] = strings.TrimLeft(b.Group, "ABCDEFGHIJKLMNOPQRSTUVWXYZ")
		}
	}
	parents := map[q.Shard][]q.Shard{}
	asked, commits := map[progress]uint64{}, f.cursors()
	for _, i := range f.returns() {
		op := &h.Ops[i]
		out, is := op.Out.(q.Described)
		if !is {
			continue
		}
		commits = noteCommits(asked, commits, op.Return)
		for _, s := range out.Shards {
			known, checked := parents[s.Shard]
			if checked && !slices.Equal(known, s.Parents) || !checked && !continuesAll(s) {
				return refute(h, []int{i}, "shows shard %s with the wrong parents [%s]", s.Shard, shardList(s.Parents))
			}
			parents[s.Shard] = s.Parents
			if number, served := numbers[s.Shard]; served && s.Group != out.Region+number {
				return refute(h, []int{i}, "shows shard %s in Raft group %s, but group %s holds it",
					s.Shard, s.Group, out.Region+number)
			}
			if age, most := time.Duration(s.AgeMs)*time.Millisecond, f.oldest(s, op.Return); age > most {
				return refute(h, []int{i}, "shows offset %d of shard %s as %s old, but the shard's clock can have "+
					"advanced by at most %s since it was sent", s.First, s.Shard, age, most)
			}
			for _, c := range s.Cursors {
				if most := asked[progress{homeOf(s.Shard) + " " + c.Group, s.Shard}]; c.Seq > most {
					return refute(h, []int{i}, "shows committed offset %d for group %s in shard %s, but no consumer had "+
						"committed beyond offset %d", c.Seq, c.Group, s.Shard, most)
				}
			}
		}
	}
	return history.Skipped("no description had a wrong lineage")
}

// listsAreComplete judges that a description lists the initial shards, and all shards of the region's previous
// description in that generation. Retention only raises the first offset of a shard, which starts at 1.
func listsAreComplete(h *history.History) history.Result {
	last := map[view]*history.Op{}
	for i := range h.Ops {
		op := &h.Ops[i]
		out, is := op.Out.(q.Described)
		if !is {
			continue
		}
		v, ops := view{out.Region, op.In.(q.Describe).Home}, []int{i}
		var known []q.State
		for _, s := range q.First(v.home) {
			known = append(known, q.State{Shard: s, First: 1})
		}
		if earlier := last[v]; earlier != nil && earlier.Before(op) {
			if was := earlier.Out.(q.Described); was.Generation == out.Generation {
				known, ops = was.Shards, []int{earlier.Index, i}
			}
		}
		first := make(map[q.Shard]uint64, len(out.Shards))
		for _, s := range out.Shards {
			first[s.Shard] = s.First
		}
		for _, s := range known {
			switch now, listed := first[s.Shard]; {
			case !listed:
				return refute(h, ops, "omits shard %s, which region %s has", s.Shard, out.Region)
			case now < s.First:
				return refute(h, ops, "shows that shard %s starts at offset %d, but it has no offset below %d",
					s.Shard, now, s.First)
			}
		}
		last[v] = op
	}
	return history.Skipped("no description omitted a shard")
}

// oldest returns the greatest age that a shard can report for its first record. The replicated clock is up to one step
// behind when the record arrives.
func (f *facts) oldest(s q.State, now time.Duration) time.Duration {
	var sent time.Duration
	list := f.issued()[s.Shard]
	if n := sort.Search(len(list), func(i int) bool { return list[i].seq > s.First }); n > 0 {
		sent = list[n-1].at
	}
	_, gained := timerError(f.h, sent, now)
	return max(0, now-sent) + gained + f.ClockStep
}

// noteCommits raises the offsets in asked by the commits that were sent up to a time, and returns the later facts.
func noteCommits(asked map[progress]uint64, facts []cursorFact, until time.Duration) []cursorFact {
	for ; len(facts) > 0 && facts[0].at <= until; facts = facts[1:] {
		if c := facts[0]; c.asked {
			p := progress{c.group, c.Shard}
			asked[p] = max(asked[p], c.Seq)
		}
	}
	return facts
}

// continuesAll reports whether a shard is initial, or results from a split, merge or promotion of its parents.
func continuesAll(s q.State) bool {
	if len(s.Parents) == 0 {
		return slices.Contains(q.First(homeOf(s.Shard)), s.Shard)
	}
	if misplaced(homeOf(s.Shard), s.Parents...) != "" || len(s.Parents) > 2 {
		return false
	}
	child, a, b := spanOf(s.Shard), spanOf(s.Parents[0]), spanOf(s.Parents[len(s.Parents)-1])
	if a.first > b.first {
		a, b = b, a
	}
	split := generationOf(a.Shard) == generationOf(s.Shard) && s.Shard.Epoch == max(a.Epoch, b.Epoch)+1
	switch {
	case a != b:
		return split && a.first == child.first && a.last+1 == b.first && b.last == child.last
	case split:
		return child.continues(a) && (a.first == child.first) != (a.last == child.last)
	}
	return a.Range == child.Range && a.Epoch < child.Epoch && child.Epoch%1000 == 1
}
