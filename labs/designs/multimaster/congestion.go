package multimaster

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// A cross-region transaction locks its keys for about 200 ms, and the workload directs all such transactions at a few keys.
// Above some rate, no two-phase commit can serve those keys within the clients' deadline.
const (
	crossRegionRate = 20              // transactions per second that the keys sustain; the default load has about 4
	loadWindow      = 3 * time.Second // that rate is measured over this time before and after a call
)

// congested returns the indices of the transactions that compete for a key with a multi-range transaction while the load
// exceeds crossRegionRate. Only requests are counted, so a slow store cannot earn this exemption.
func (j *judge) congested(h *history.History) map[int]bool {
	x := j.indexed(h)
	if x.congested != nil {
		return x.congested
	}
	x.congested = map[int]bool{}
	var crossing []time.Duration
	locking := map[string][]time.Duration{}
	for i := range h.Ops {
		if op := &h.Ops[i]; j.homes(h).spanned(op) > 1 {
			for _, key := range lockUnits(op) {
				locking[key] = append(locking[key], op.Call)
			}
			if j.crossesRegions(h, op) {
				crossing = append(crossing, op.Call)
			}
		}
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		overloaded := callsNear(op, crossing) > crossRegionRate*int(2*loadWindow/time.Second)
		if overloaded && slices.ContainsFunc(lockUnits(op), func(key string) bool { return callsNear(op, locking[key]) > 1 }) {
			x.congested[op.Index] = true
		}
	}
	return x.congested
}

// callsNear counts the times in a sorted list that are within loadWindow of an operation's call.
func callsNear(op *history.Op, calls []time.Duration) int {
	from, _ := slices.BinarySearch(calls, op.Call-loadWindow)
	n, _ := slices.BinarySearch(calls[from:], op.Call+loadWindow)
	return n
}

// withLoadNote adds the number of congested transactions to the reason of a result that leaves them out.
func (j *judge) withLoadNote(h *history.History, r history.Result) history.Result {
	if n := len(j.congested(h)); n > 0 && r.Verdict != history.Fail {
		r.Reason += fmt.Sprintf("; the load exceeded the %d cross-region transactions per second that this check assumes, "+
			"so %s on contended keys did not each have to be served", crossRegionRate, plural.Count(n, "transaction"))
	}
	return r
}

// lockUnits returns the distinct keys of a transaction. The journal of a table stands for its rows, which are always locked
// together with it.
func lockUnits(op *history.Op) []string {
	if !mayCommit(op) {
		return nil
	}
	keys := keysOf(op)
	for i, key := range keys {
		if kindOf(key) == rowKind {
			keys[i], _ = tableOf(key)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
