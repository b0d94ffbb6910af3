package sim

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestQueueOrdersNearAndFarEventsByTimeAndSequence(t *testing.T) {
	chance := rand.New(rand.NewPCG(1, 2))
	var q queue
	var want []entry
	now, seq := int64(0), uint64(0)
	for range 2000 {
		for range chance.IntN(3 * soonMax) {
			seq++
			at := now + chance.Int64N(8)*soonWithin/4
			q.push(at, seq, event{})
			want = append(want, entry{at: at, seq: seq})
		}
		slices.SortStableFunc(want, func(a, b entry) int { return cmp.Compare(a.at, b.at) })
		now += chance.Int64N(4) * soonWithin / 4
		for ; len(want) > 0 && want[0].at <= now; want = want[1:] {
			got, due := q.next(now)
			if !due || got.seq != want[0].seq {
				t.Fatalf("at %d comes %v (%t), and not %v", now, got, due, want[0])
			}
			q.release(got.slot)
		}
		if got, due := q.next(now); due || q.len() != len(want) {
			t.Fatalf("at %d comes %v (%t); %d wait, and %d should", now, got, due, q.len(), len(want))
		}
	}
}
