package settlement

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
)

// This file places ledger entries in the history's true time, without trusting their timestamps. An entry was written after
// all payments up to it were requested, and before a reply showed a log that reaches it.

// never is later than any time of a run.
const never = time.Duration(math.MaxInt64 / 2)

// A milestone relates a size of a shard's log to a time.
type milestone struct {
	size uint64
	at   time.Duration
}

// A timeline bounds the growth of a shard's log. Both lists ascend in size and in time.
type timeline struct {
	requested []milestone // the log reached the size after the time
	seen      []milestone // the log reached the size before the time
}

// placeEntries builds the timeline of each shard.
func (f *facts) placeEntries() {
	seen := map[string][]milestone{}
	see := func(shard string, size uint64, at time.Duration) {
		seen[shard] = append(seen[shard], milestone{size, at})
	}
	for i := range f.heads {
		see(f.heads[i].Shard, f.heads[i].Size, f.heads[i].at)
	}
	for i := range f.h.Ops {
		switch op := &f.h.Ops[i]; out := op.Out.(type) {
		case s.Paid:
			see(ledger.Home(out.Payment), out.Index+1, op.Return)
		case s.Balance:
			see(ledger.Shard(out.Account), out.Size, op.Return)
		}
	}
	f.timelines = map[string]timeline{}
	for shard, log := range f.book.Logs {
		t := timeline{requested: []milestone{{}}, seen: []milestone{{}}}
		slices.SortStableFunc(seen[shard], func(a, b milestone) int { return cmp.Compare(a.at, b.at) })
		for _, m := range seen[shard] {
			if m.size > t.seen[len(t.seen)-1].size {
				t.seen = append(t.seen, m)
			}
		}
		for _, e := range log.Entries {
			if op := f.request(f.book.Payments[e.Payment]); op != nil && op.Call > t.requested[len(t.requested)-1].at {
				t.requested = append(t.requested, milestone{e.Index + 1, op.Call})
			}
		}
		f.timelines[shard] = t
	}
}

// around returns the first milestone of a list that is beyond some point, and the milestone before it. Past the ends of
// the list, it returns the smallest or the largest possible milestone.
func around(list []milestone, beyond func(milestone) bool) (before, after milestone) {
	n := sort.Search(len(list), func(i int) bool { return beyond(list[i]) })
	if n > 0 {
		before = list[n-1]
	}
	if n == len(list) {
		return before, milestone{math.MaxUint64, never}
	}
	return before, list[n]
}

// earliest returns a time before which an entry cannot have been written.
func (f *facts) earliest(e *ledger.Entry) time.Duration {
	m, _ := around(f.timelines[e.Shard].requested, func(m milestone) bool { return m.size > e.Index+1 })
	return m.at
}

// latest returns a time by which an entry had been written.
func (f *facts) latest(e *ledger.Entry) time.Duration {
	_, m := around(f.timelines[e.Shard].seen, func(m milestone) bool { return m.size > e.Index })
	return m.at
}

// sizeBefore returns the largest size of a shard's log that a client had seen before the time t.
func (f *facts) sizeBefore(shard string, t time.Duration) uint64 {
	m, _ := around(f.timelines[shard].seen, func(m milestone) bool { return m.at >= t })
	return m.size
}

// sizeAtMost returns an upper bound on the size of a shard's log at the time t.
func (f *facts) sizeAtMost(shard string, t time.Duration) uint64 {
	_, m := around(f.timelines[shard].requested, func(m milestone) bool { return m.at > t })
	return m.size - 1
}

// clockError returns by how much the injected faults can falsify a shard's measurement of a period with wall clocks. A
// new leader measures from the shard's last entry, which may precede the period.
func (f *facts) clockError(shard string, from, to time.Duration) time.Duration {
	size := f.sizeBefore(shard, from)
	last, _ := around(f.timelines[shard].requested, func(m milestone) bool { return m.size > size })
	behind, ahead := judging.ClockError(f.clockFaults(), last.at, to)
	return 2 * (behind + ahead) // a clock jumps when its fault starts, and again when the fault ends
}

// clockFaults returns a history that has only the faults of clocks. Several checks read them for each payment.
func (f *facts) clockFaults() *history.History {
	if f.clocks == nil {
		f.clocks = &history.History{}
		for _, w := range f.h.Windows {
			if judging.SkewsClocks.Has(w.Kind) || w.ClockDriftPPM != 0 || w.Form == "drift" {
				f.clocks.Windows = append(f.clocks.Windows, w)
			}
		}
	}
	return f.clocks
}

// unrecordedDriftPPM bounds the generated drifts, for saved runs that did not record them.
const unrecordedDriftPPM = 102_400

// drift returns how much time the injected drift makes a monotonic clock lose and gain at most, between two times.
func (f *facts) drift(from, to time.Duration) (lost, gained time.Duration) {
	faults := f.clockFaults().Windows
	for i := range faults {
		w := &faults[i]
		slow, fast := max(0, -w.ClockDriftPPM), max(0, w.ClockDriftPPM)
		if w.Form == "drift" && w.ClockDriftPPM == 0 {
			slow, fast = unrecordedDriftPPM, unrecordedDriftPPM
		}
		perPPM := max(0, min(to, w.End)-max(from, w.Start)) / 1e6
		lost += perPPM * time.Duration(slow)
		gained += perPPM * time.Duration(fast)
	}
	return lost, gained
}

// mayElapse reports whether a monotonic clock can measure a whole period between two times.
func (f *facts) mayElapse(period, from, to time.Duration) bool {
	_, gained := f.drift(from, to)
	return to-from+gained >= period
}
