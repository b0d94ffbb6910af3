package settlement

import (
	"cmp"
	"slices"
	"strings"

	"faultlab/nodes/pack"
)

// This file indexes the retained entries by account, for statements and compactions. The index is not replicated.

// An activity lists the segments in which an account's posted balance changes, in order.
type activity struct {
	account  string
	segments []subtotal
}

// A subtotal is the sum of an account's legs in one segment.
type subtotal struct {
	segment uint64
	amount  int64
}

// A posting is one leg in the index of a segment.
type posting struct {
	Line
	on *activity
}

// find returns the position of a segment's subtotal, or the position at which it belongs.
func (a *activity) find(segment uint64) (at int, found bool) {
	return slices.BinarySearchFunc(a.segments, segment, func(s subtotal, n uint64) int { return cmp.Compare(s.segment, n) })
}

// index records an entry's time, its size in bytes, and its effects on accounts.
func (l *ledger) index(s *segment, e *Entry, size int) {
	s.bytes += size
	l.entryBytes += size
	if l.bug != retentionFromFirst || e.Index%SegmentSize == 0 {
		s.time = e.Time
	}
	if !posts(e.Kind) && (l.bug != indexBeforeCommit || e.Kind != KindPrepared) {
		return
	}
	if s.postings == nil {
		s.postings = make([]posting, 0, SegmentSize/2) // four entries usually have two legs
	}
	payment := strings.Clone(e.Payment) // the original may be part of a whole file
	for _, leg := range e.Legs {
		a := l.activityOf(leg.Account)
		at, found := a.find(s.number)
		if !found {
			a.segments = slices.Insert(a.segments, at, subtotal{segment: s.number})
		}
		a.segments[at].amount += leg.Amount
		s.postings = append(s.postings, posting{Line{e.Index, payment, leg.Amount}, a})
	}
}

// activityOf returns the activity of an account, and creates it if necessary.
func (l *ledger) activityOf(account string) *activity {
	if l.activities == nil {
		l.activities = map[string]*activity{}
	}
	a := l.activities[account]
	if a == nil {
		a = &activity{account: strings.Clone(account)}
		l.activities[a.account] = a
	}
	return a
}

// reindex replaces the index of a segment with that of the given canonical entries.
func (l *ledger) reindex(s *segment, entries [][]byte) {
	for _, p := range s.postings {
		if at, found := p.on.find(s.number); found {
			p.on.segments = slices.Delete(p.on.segments, at, at+1)
		}
		if len(p.on.segments) == 0 {
			delete(l.activities, p.on.account)
		}
	}
	l.entryBytes -= s.bytes
	s.postings, s.bytes = nil, 0
	var e Entry
	for _, data := range entries {
		pack.Share(data, e.pack)
		l.index(s, &e, len(data))
	}
}

// unindexed returns the first segment from the base on that is lost or bare, or nil.
func (l *ledger) unindexed() *segment {
	for l.indexed = max(l.indexed, l.base/SegmentSize); l.indexed < uint64(len(l.segments)); l.indexed++ {
		if s := l.segments[l.indexed]; s.lost || s.bare {
			return s
		}
	}
	return nil
}

// findBalance returns the position of an account in a sorted list, or the position at which it belongs.
func findBalance(all []SavedBalance, account string) (at int, found bool) {
	return slices.BinarySearchFunc(all, account, func(b SavedBalance, a string) int { return strings.Compare(b.Account, a) })
}

// fold sets the balances and lines of a statement from s.From up to size. If the lines exceed limit bytes, it stops
// before an entry other than the first. It returns the log size at which the statement ends.
func (l *ledger) fold(s *Statement, size uint64, limit int) uint64 {
	if at, found := findBalance(l.opening, s.Account); found {
		s.Opening = l.opening[at].Posted
	}
	s.Closing = s.Opening
	a := l.activities[s.Account]
	if a == nil {
		return size
	}
	retained, _ := a.find(l.base / SegmentSize)
	for _, sub := range a.segments[retained:] {
		if sub.segment < s.From/SegmentSize {
			s.Opening += sub.amount
			s.Closing += sub.amount
			continue
		}
		for _, p := range l.segments[sub.segment].postings {
			switch {
			case p.on != a:
				continue
			case p.Index >= size:
				return size
			case p.Index < s.From:
				s.Opening += p.Amount
			case limit < lineBytes && len(s.Lines) > 0 && s.Lines[len(s.Lines)-1].Index < p.Index:
				return p.Index
			default:
				s.Lines = append(s.Lines, p.Line)
				limit -= lineBytes
			}
			s.Closing += p.Amount
		}
	}
	return size
}
