package workload

import (
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/nodes"
)

// This file varies when requests are sent: in bursts, and with idle periods of the readers or the writers.

const (
	burstCycle = 2 * time.Second // from the start of one burst to that of the next
	// lullSpeed is the rate between bursts, relative to the mean. It is not 0, so an outage is still measured closely.
	lullSpeed = 0.5

	// maxIdleSeconds is below the 5 s after which cues stop waiting for writes.
	maxIdleSeconds = 4
	// busyPerIdle is the mean time between two idle periods, in multiples of their length.
	busyPerIdle = 4
)

// Pace implements the pacer of package labs. A gap passes faster during a burst and more slowly between bursts, so the
// mean rate stays the same.
func (d *driver) Pace(now, gap time.Duration) time.Duration {
	d.clock = now
	peak := float64(d.settings.profile.knob(burstsKnob, 1))
	if peak == 1 {
		return gap
	}
	burst := time.Duration(float64(burstCycle) * (1 - lullSpeed) / (peak - lullSpeed))
	for at := now; ; {
		speed, left := lullSpeed, burstCycle-at%burstCycle
		if at%burstCycle < burst {
			speed, left = peak, burst-at%burstCycle
		}
		if needed := time.Duration(float64(gap) / speed); needed <= left {
			return at + needed - now
		}
		at += left
		gap -= time.Duration(float64(left) * speed)
	}
}

// An idleness schedules the periods in which no client sends requests of one class.
type idleness struct {
	until time.Duration // the end of the last period
	next  time.Duration // the earliest start of the next period; 0 before the fault phase
}

// idleKnob returns the knob with the length of the idle periods of reads or writes.
func idleKnob(of class) string {
	return [...]string{reads: idleReadersKnob, writes: idleWritersKnob}[of]
}

// isIdle reports whether clients now send no requests of that class.
func (d *driver) isIdle(of class) bool {
	return of != others && d.settings.profile.phase == history.Safety && d.clock < d.idle[of].until
}

// considerIdling is called when a request has been served. An idle period starts only then, and only if no other
// request of the class is in flight. No outage therefore contains an idle period, which would make it seem longer.
func (d *driver) considerIdling(of class, now time.Duration) {
	p, idle := d.settings.profile, &d.idle[of]
	length := time.Duration(p.knob(idleKnob(of), 0)) * time.Second
	waiting := func(t *target) bool { return t.inFlight[of] > 0 }
	if length == 0 || now < idle.next || slices.ContainsFunc(d.router.targets, waiting) {
		return
	}
	if idle.next > 0 {
		idle.until = now + length
	}
	idle.next = max(now, idle.until) + time.Duration(p.rand.Int64N(int64(2*busyPerIdle*length)))
}

// idlePeriods lists intervals in which clients sent no requests of one class.
type idlePeriods []history.Window

// idleLength returns the length of a run's idle periods of one class, or 0.
func idleLength(t nodes.Topology, of class) time.Duration {
	return time.Duration(t.Knobs[idleKnob(of)]) * time.Second
}

// findIdlePeriods returns the idle periods between the operations of one class, which are in the order of their starts.
func findIdlePeriods(t nodes.Topology, of class, ops []*history.Op) (all idlePeriods) {
	length := idleLength(t, of)
	var last *history.Op // the last to return so far
	for _, op := range ops {
		if length > 0 && last != nil && served(last) && op.Call-last.Return >= length {
			all = append(all, history.Window{Start: last.Return, End: op.Call})
		}
		if last == nil || op.Return > last.Return {
			last = op
		}
	}
	return all
}

// busy returns the time between two moments that is outside the idle periods.
func (all idlePeriods) busy(from, to time.Duration) time.Duration {
	length := to - from
	for _, w := range all {
		length -= max(0, min(w.End, to)-max(w.Start, from))
	}
	return length
}

// longestOutage is like checker.LongestOutage, on a clock that stops in the idle periods. An idle period thus neither
// ends an outage nor adds to its length. The returned operations have their real times. An outage needs only a few
// operations, because the [router] sends few requests to a failing node.
func (all idlePeriods) longestOutage(ops []*history.Op) ([]*history.Op, time.Duration) {
	shifted, original := make([]*history.Op, len(ops)), map[*history.Op]*history.Op{}
	for i, op := range ops {
		early := *op
		early.Call, early.Return = all.busy(0, op.Call), all.busy(0, op.Return)
		shifted[i], original[&early] = &early, op
	}
	outage, length := checker.LongestOutageOf(downAfter, shifted, nil, answered)
	for i, op := range outage {
		outage[i] = original[op]
	}
	return outage, length
}
