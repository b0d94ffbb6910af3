package ledgerstages

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
)

// A sighting is a reply which shows that a journal has at least some size.
type sighting struct {
	op   *history.Op
	size int
}

// sightings lists replies that reveal a journal's size, in increasing order of both reply time and size.
type sightings []sighting

// before returns the largest size that a reply showed before a time. It returns the zero sighting if there is none.
func (s sightings) before(t time.Duration) sighting {
	n := sort.Search(len(s), func(i int) bool { return s[i].op.Return >= t })
	if n == 0 {
		return sighting{}
	}
	return s[n-1]
}

// sightingsOf returns the replies that raised the known size of a journal. A posted payment counts in all of its groups.
func (b *book) sightingsOf(j *journal) sightings {
	byReturn := slices.Clone(b.ok)
	slices.SortStableFunc(byReturn, func(x, y *history.Op) int { return cmp.Compare(x.Return, y.Return) })
	var all sightings
	known := 0
	for _, op := range byReturn {
		size := 0
		e, isWrite := acknowledged(op)
		switch here := b.journalAt(op) == j; {
		case here && isWrite:
			size = e.Index + 1
		case here:
			size, _ = sizeIn(op.Out)
		case e.State == posted && j.final[e.Key] != nil:
			size = j.final[e.Key].Index + 1
		}
		if size > known {
			all, known = append(all, sighting{op, size}), size
		}
	}
	return all
}

// seenBefore returns the largest size of the journal of an operation's group that a reply showed before the operation.
func (b *book) seenBefore(op *history.Op) sighting { return b.seen[b.journalAt(op)].before(op.Call) }

// linearizable checks guarantee L9: the journal's order agrees with real time. The journal is the only possible order
// of the writes, and each read reports its position in the journal.
func (b *book) linearizable() history.Result {
	reads := 0
	for _, j := range b.journals {
		seen := b.seen[j]
		for _, op := range b.ok {
			size, isRead := sizeIn(op.Out)
			if !isRead || b.journalAt(op) != j {
				continue
			}
			reads++
			if s := seen.before(op.Call); size < s.size {
				return history.Refuted([]int{s.op.Index, op.Index},
					"%s is stale: it has the size %d, but %s had already shown the existence of %s",
					replyTo(op), size, replyTo(s.op), j.name(j.rows[s.size-1].Entry))
			}
		}
		for _, r := range j.rows {
			requests := b.requests(r.Entry)
			if len(requests) == 0 {
				continue // L1 reports the entry
			}
			if s := seen.before(requests[0].Call); r.Index < s.size {
				return history.Refuted([]int{s.op.Index, requests[0].Index},
					"%s was first requested at %s, but %s had already shown a journal of size %d; a new entry belongs at the end",
					j.name(r.Entry), judging.Seconds(requests[0].Call), replyTo(s.op), s.size)
			}
		}
	}
	return judging.Enough(history.Passed("%s and all entries are in real-time order", plural.Count(reads, "read")), reads, 10, "reads succeeded")
}
