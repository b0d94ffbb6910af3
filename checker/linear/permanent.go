package linear

import (
	"math"
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
)

// This file tells lost writes from stale reads. It only names a violation, and never changes a verdict.

// isPermanent reports whether a history has evidence that the state of an object is wrong, and not only a read of it.
// The objects before parts[first] have no known violation.
func isPermanent[S comparable](model func(key string) Model[S], keys []string, parts [][]Op, first int, b Budget) bool {
	models := make([]Model[S], len(parts))
	var lastUpdate time.Duration
	for i, part := range parts {
		m := model(keys[i])
		if m.Binds == nil || m.Opaque {
			return false
		}
		models[i] = m
		for _, o := range part {
			if o.Outcome == history.OK && end(&o) > lastUpdate && !m.pure(&o) {
				lastUpdate = end(&o)
			}
		}
	}
	var missedAgain, seenAgain bool
	for i := first; i < len(parts); i++ {
		if models[i].failsWithoutReads(parts[i], lastUpdate, b) {
			return true
		}
		missed, seen := models[i].afterMisses(parts[i])
		missedAgain, seenAgain = missedAgain || missed, seenAgain || seen
	}
	// The next write to a register erases a loss, so only the reads before that write can show the loss.
	return missedAgain && !seenAgain
}

// failsWithoutReads reports whether an object's updates and its final read are not linearizable on their own. A read
// is final if it is the last one, and starts after lastUpdate.
func (m *Model[S]) failsWithoutReads(ops []Op, lastUpdate time.Duration, b Budget) bool {
	const stepsPerOp = 64
	const lag = time.Second // even a final read may be this stale
	var kept []Op
	hasFinal := false
	for _, o := range slices.Backward(ops) {
		if m.pure(&o) {
			if hasFinal || o.Outcome != history.OK || o.Call <= lastUpdate {
				continue
			}
			hasFinal = true
			o.Call = max(0, o.Call-lag)
		}
		o.told = nil // a tie may be with an omitted read
		kept = append(kept, o)
	}
	slices.Reverse(kept)
	b.Race = false
	b.Steps = min(b.Steps, stepsPerOp*len(kept))
	return len(kept) > 0 && judge(m, inOrder(kept), b).Verdict == history.Fail
}

// afterMisses examines the reads that follow a miss: a read of a value that an acknowledged write had replaced. It
// reports whether such a read misses a write too, and whether one sees a missed write. The model needs Overwrites.
func (m *Model[S]) afterMisses(ops []Op) (missedAgain, seenAgain bool) {
	if !m.Overwrites {
		return false, false
	}
	var acknowledged, misses intervals
	writers := map[string]intervals{} // by value; each end is the latest one so far
	for _, o := range ops {
		gives, _ := m.Binds(o.In, o.Out)
		write := interval{o.Call, math.MaxInt64}
		if o.Outcome == history.OK && len(gives) > 0 {
			write.end = end(&o)
			acknowledged.add(write)
		}
		for _, value := range gives {
			latest := max(write.end, writers[value].endOfLast(o.Call))
			writers[value] = append(writers[value], interval{o.Call, latest})
		}
	}
	for _, o := range ops {
		_, needs := m.Binds(o.In, o.Out)
		if o.Outcome != history.OK || len(needs) != 1 || needs[0] == Everything {
			continue
		}
		written := writers[needs[0]].endOfLast(end(&o))
		followsMiss := misses.between(written, o.Call)
		if acknowledged.between(written, o.Call) {
			misses.add(interval{o.Call, end(&o)})
			missedAgain = missedAgain || followsMiss
		} else {
			seenAgain = seenAgain || followsMiss
		}
	}
	return missedAgain, seenAgain
}

type interval struct{ call, end time.Duration }

// intervals are sorted by call, and also by end.
type intervals []interval

// add appends the interval with the latest call, and removes the intervals that contain it.
func (all *intervals) add(next interval) {
	n := sort.Search(len(*all), func(i int) bool { return (*all)[i].end >= next.end })
	*all = append((*all)[:n], next)
}

// calledBy returns the number of intervals that start no later than t.
func (all intervals) calledBy(t time.Duration) int {
	return sort.Search(len(all), func(i int) bool { return all[i].call > t })
}

// between reports whether an interval lies strictly between two times.
func (all intervals) between(from, to time.Duration) bool {
	i := all.calledBy(from)
	return i < len(all) && all[i].end < to
}

// endOfLast returns the end of the last interval that starts no later than t, or else the lowest possible time.
func (all intervals) endOfLast(t time.Duration) time.Duration {
	if n := all.calledBy(t); n > 0 {
		return all[n-1].end
	}
	return math.MinInt64
}
