package gosim

import (
	"cmp"
	"math/bits"
	"math/rand/v2"
	"path/filepath"
	"time"

	"faultlab/nodes"
)

// This file has the properties of a test's machine that the seed chooses.

// TestDates is the period in which a package's machines may start.
type TestDates struct {
	First  time.Time
	length time.Duration
}

// ChooseDates returns a period that starts at the result of [ChooseDate] for the test binary, the package's folder and the
// testdata folder of its module. It ends before a certificate that is valid then expires.
func (p *TestPackage) ChooseDates() TestDates {
	const longest = 365 * 24 * time.Hour
	shared := filepath.Join(cmp.Or(p.module.Dir, p.Dir), "testdata")
	all := findCertificates([]Service{{Program: Program{Path: p.binary}, Mounts: []Mount{{Source: p.Dir}, {Source: shared}}}})
	d := TestDates{length: longest}
	d.First, _ = dateFor(all)
	for _, c := range all {
		if c.notAfter.After(d.First) {
			d.length = min(d.length, c.notAfter.Sub(d.First)/2) // the test itself takes time
		}
		if c.notBefore.After(d.First) {
			d.length = min(d.length, c.notBefore.Sub(d.First)/2)
		}
	}
	return d
}

// For returns the date of a seed. One seed in four starts in the last 2 s of a minute, and often also of an hour or a day.
func (d TestDates) For(seed uint64) time.Time {
	random := rand.New(nodes.Generator(seed, "date of a test"))
	// The days after the first 300 have their own generator, so that most seeds in regression files keep their dates.
	early := min(d.length, 300*24*time.Hour)
	offset := time.Duration(random.Int64N(int64(early) + 1))
	if late := d.length - early; rand.New(nodes.Generator(seed, "late date of a test")).Int64N(int64(d.length)+1) < int64(late) {
		offset = early + offset%late
	}
	date := d.First.Add(offset)
	if random.IntN(4) > 0 {
		return date
	}
	unit := []time.Duration{time.Minute, time.Minute, time.Hour, 24 * time.Hour}[random.IntN(4)]
	before := date.Truncate(unit).Add(-logUniform(random, time.Millisecond, 2*time.Second))
	if before.Before(d.First) {
		return date
	}
	return before
}

// logUniform returns a duration whose order of magnitude is uniform. It uses only integers, which are exact everywhere.
func logUniform(random *rand.Rand, least, most time.Duration) time.Duration {
	for {
		low := least << random.IntN(bits.Len64(uint64(most/least)))
		if d := low + time.Duration(random.Int64N(int64(low))); d <= most {
			return d
		}
	}
}

// TestStall returns the length of a seed's stall, from 1 to 200 ms.
func TestStall(seed uint64) time.Duration {
	random := rand.New(nodes.Generator(seed, "stall of a test"))
	return logUniform(random, time.Millisecond, 200*time.Millisecond).Round(100 * time.Microsecond)
}

// TestCPUs returns the number of CPUs that a seed's machine reports.
func TestCPUs(seed uint64) int {
	return []int{1, 2, 4, 4, 8, 16}[rand.New(nodes.Generator(seed, "CPUs of a test")).IntN(6)]
}

// A latency holds the longest delays within a machine. The zero value selects the defaults.
type latency struct {
	loopback time.Duration // of a packet from the machine to itself
	wakeUp   time.Duration // from the arrival of input until a waiting process runs
}

// idleLatency is the latency of an idle machine, on which a round trip over loopback takes about 40 µs.
func idleLatency() latency { return latency{wakeUp: 20 * time.Microsecond} }

// testLatency returns the delays of a seed, and the time that each fsync takes longer. They range from an idle machine to
// a busy one. Longer delays would fail tests whose timeouts suffice on any real machine.
func testLatency(seed uint64) (l latency, slowSync time.Duration) {
	random := rand.New(nodes.Generator(seed, "latency of a test"))
	pick := func(microseconds ...time.Duration) time.Duration {
		return microseconds[random.IntN(len(microseconds))] * time.Microsecond
	}
	return latency{loopback: pick(0, 20, 100, 300), wakeUp: pick(20, 50, 100, 500)}, pick(0, 0, 500, 2000)
}
