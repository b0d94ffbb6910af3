package workload

import (
	"time"

	"faultlab/checker/history"
	"faultlab/internal/soften"
	"faultlab/labs/internal/judging"
)

// ignoredReleases is the number of consecutive releases without effect from which a lock is broken. A single release may
// seem to have no effect, because an acquire with an unknown outcome took the lock.
const ignoredReleases = 5

// checkRelease fails if, after the last heal, the lock keeps becoming free only when its TTL is nearly over. It judges the
// releases that were acknowledged in the first half of the TTL, and that were followed by a refused acquire.
func checkRelease(h *history.History) history.Result {
	var holder, released, refusal *history.Op
	ignored := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Phase != history.Recovery {
			continue
		}
		switch in := op.In.(type) {
		case release:
			if holder != nil && in.Owner == holder.In.(acquire).Owner && served(op) && op.Return < partOfTTL(holder, 2) {
				released = op
			}
		case acquire:
			switch {
			case served(op) && refusal != nil && !soften.Disturbed(h, holder.Call, op.Return):
				ignored++
				if ignored == ignoredReleases {
					return history.Refuted([]int{released.Index, refusal.Index},
						"%d releases in a row did not free the lock; the last returned at %s, and an acquire was still refused at %s",
						ignored, judging.Seconds(released.Return), judging.Seconds(refusal.Call))
				}
			case served(op):
				ignored = 0
			case op.Outcome == history.Unknown:
				holder, released, refusal = nil, nil, nil
			case answered(op) && released != nil && op.Call > partOfTTL(holder, 3):
				refusal = op
			}
			if served(op) {
				holder, released, refusal = op, nil, nil
			}
		}
	}
	return history.Result{}
}

// partOfTTL returns the time at which some quarters of the TTL of an acquire have passed.
func partOfTTL(op *history.Op, quarters time.Duration) time.Duration {
	return op.Call + time.Duration(op.In.(acquire).TTLSeconds)*time.Second*quarters/4
}
