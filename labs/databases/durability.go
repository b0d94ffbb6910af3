package databases

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/maelstrom"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// isCrash reports whether a kind of fault ends the server's process.
func isCrash(kind string) bool {
	return kind == "kill" || kind == "restart-all" || kind == "power-loss"
}

// crashed returns why a schedule cannot test durability, or "" if it has a crash.
func crashed(s nemesis.Schedule) string {
	if slices.ContainsFunc(s, func(f nemesis.Fault) bool { return isCrash(f.Kind) }) {
		return ""
	}
	return "no server crashes in this schedule"
}

// durable returns a checker that allows the loss of an acknowledged append only if it was acknowledged within the given
// duration of a crash.
func durable(spares time.Duration) checker.Durable {
	return checker.Durable{Of: &checker.Transactions{View: maelstrom.ListAppends}, Spares: spares, AtLeast: 20}
}

// survives is the guarantee that every acknowledged transaction is durable.
func survives(faults ...string) labs.Guarantee {
	return labs.Guarantee{
		ID: "V1", Name: "survives", Statement: "Every acknowledged write survives every crash.", Under: faults,
		Exercised: crashed, Checker: durable(0),
	}
}

// A flushBound returns how long a server that flushes in the background may take to make an acknowledged write durable,
// if each fsync takes fsyncDelay longer than usual.
type flushBound func(fsyncDelay time.Duration) time.Duration

// guarantee is like [survives], but for a server that flushes in the background and so may lose its most recent writes.
func (b flushBound) guarantee(faults ...string) labs.Guarantee {
	g := survives(faults...)
	g.Statement = fmt.Sprintf("A crash loses only writes that were acknowledged in the last %s. "+
		"A slow disk, a pause or a busy machine extends that limit by the time that it delays the flush.", b(0))
	g.Checker = checker.Func(b.check)
	return g
}

// check checks durability, with a separate limit for each crash on the age of the writes that may be lost.
func (b flushBound) check(h *history.History) history.Result {
	limits, longest := map[int]time.Duration{}, b(0)
	for i, w := range h.Windows {
		if w.Took && isCrash(w.Kind) {
			limits[i] = b.limit(h, w.Start)
			longest = max(longest, limits[i])
		}
	}
	// checker.Durable has one limit for all crashes, so a crash with a shorter limit is given a later start.
	shifted := *h
	shifted.Windows = slices.Clone(h.Windows)
	for i, limit := range limits {
		shifted.Windows[i].Start += longest - limit
	}
	r := durable(longest).Check(&shifted)
	if r.Verdict == history.Pass && longest > b(0) {
		r.Reason += fmt.Sprintf(" (the limit is %s, extended for a slow disk, a pause or a busy machine)", b(0))
	}
	return r
}

// limit returns the greatest age of a write that a crash at that time may lose.
func (b flushBound) limit(h *history.History, crash time.Duration) time.Duration {
	var frozen []history.Stall
	for _, w := range h.Windows {
		if w.Took && w.Kind == "pause" {
			frozen = append(frozen, history.Stall{Start: w.Start, End: w.End})
		}
	}
	for delay := time.Duration(0); ; { // a longer limit may reach back to a further slow disk
		from := soften.Rewind(h, crash, b(delay), frozen...)
		found := fsyncDelay(h, from, crash)
		if found <= delay {
			return (crash - from + time.Millisecond - 1).Truncate(time.Millisecond)
		}
		delay = found
	}
}

// fsyncDelay returns the sum of the delays of the slow disks that may have held up an fsync between from and to.
func fsyncDelay(h *history.History, from, to time.Duration) (sum time.Duration) {
	for _, w := range h.Windows {
		if w.FsyncDelay == 0 && w.Kind == "disk" && w.Form == string(nodes.SlowFsync) {
			w.FsyncDelay = w.End - w.Start // the run did not record the delay
		}
		if w.Took && w.Start < to && from < w.EffectEnd() {
			sum += w.FsyncDelay
		}
	}
	return sum
}
