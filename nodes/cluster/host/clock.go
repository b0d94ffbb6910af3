package host

import "time"

const million = 1_000_000

// fastest is the maximum clock drift that a plan may request, in parts per million.
const fastest = 1000 * million

// A clock is a node's clock: true time, plus an offset, plus the drift accumulated since the drift started. Times are Unix
// nanoseconds.
type clock struct {
	offset, since int64
	ppm           int64

	// The monotonic clock read base when the host had run for the time changed.
	base, changed time.Duration
}

// read returns the clock's reading at a true time. The result has no monotonic part, which would hide jumps.
func (k clock) read(now int64) time.Time {
	return time.Unix(0, now+k.offset+scale(now-k.since, k.ppm, million)).UTC()
}

// elapsed returns the reading of the monotonic clock when the host has run for the time uptime.
func (k clock) elapsed(uptime time.Duration) time.Duration {
	return k.base + time.Duration(k.gone(int64(uptime-k.changed)))
}

// wait returns how much real time passes while this clock, which may drift, advances by d. [clock.gone] is its inverse.
func (k clock) wait(d int64) int64 { return scale(d, million, million+k.ppm) }
func (k clock) gone(d int64) int64 { return scale(d, million+k.ppm, million) }

// scale returns d*num/den. It does not overflow if num and den are below a few billion.
func scale(d, num, den int64) int64 { return d/den*num + d%den*num/den }
