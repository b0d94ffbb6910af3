package multimaster

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
)

// burstMax is the number of cross-region transactions that can lock one key in turn within the clients' deadline of 1 s.
const burstMax = int(time.Second / heldFar)

var noBurst = history.Assumption{
	Name: "no-burst",
	Text: fmt.Sprintf("A cross-region transaction does not lose to a rival in a burst: more than %d such transactions on "+
		"one key within %s of its call, of which at least one commits. Each may lock the key for that long.",
		burstMax, judging.Limit(heldFar)),
}

// lostInBurst reports whether a transaction breaks the assumption noBurst.
func (j *judge) lostInBurst(h *history.History, op *history.Op) bool {
	if worked(op) || judging.Refused(op) || !j.crossesRegions(h, op) {
		return false
	}
	near := j.around(h, op.Call-heldFar, op.Call+heldFar)
	return slices.ContainsFunc(lockUnits(op), func(key string) bool {
		size, committed := 0, false
		for i := range near {
			other := &near[i]
			competes := other.Call >= op.Call-heldFar && !judging.Refused(other)
			if competes && j.crossesRegions(h, other) && slices.Contains(lockUnits(other), key) {
				size++
				committed = committed || worked(other)
			}
		}
		return size > burstMax && committed
	})
}
