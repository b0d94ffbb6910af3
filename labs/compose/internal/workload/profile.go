package workload

import (
	"math/rand/v2"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/policy"
	"faultlab/nodes"
)

// The knobs that vary the requests. Their values in one run are its profile. With every knob at its default, a workload
// draws no random number for the profile.
const (
	readWeightKnob  = policy.RequestKnobPrefix + "read-weight"
	optionalKnob    = policy.RequestKnobPrefix + "optional"
	keysKnob        = policy.RequestKnobPrefix + "keys"
	valueBytesKnob  = policy.RequestKnobPrefix + "value-bytes"
	boundariesKnob  = policy.RequestKnobPrefix + "boundaries"
	burstsKnob      = policy.RequestKnobPrefix + "bursts"
	idleWritersKnob = policy.RequestKnobPrefix + "idle-writers"
	idleReadersKnob = policy.RequestKnobPrefix + "idle-readers"
)

// IsKnob reports whether some workload has a knob of that name.
func IsKnob(name string) bool {
	return slices.Contains([]string{
		readWeightKnob, optionalKnob, keysKnob, valueBytesKnob, boundariesKnob,
		burstsKnob, idleWritersKnob, idleReadersKnob,
	}, name)
}

// A variation describes the knobs that apply to a workload. Every workload has bursts, and a workload with the option
// "keys" has a knob for it.
type variation struct {
	mix         bool   // it has reads and writes; their ratio varies, and readers may be idle
	idleWriters bool   // its guarantees do not depend on a steady flow of writes
	optional    string // an optional function that no guarantee needs, or several with spaces between them
	values      bool   // it stores values, which may be padded
	grows       bool   // one reply may have all of those values
	boundaries  boundaries
}

// boundaries says when a workload has boundary values to send.
type boundaries int

const (
	noBoundaries boundaries = iota
	withConsent
	always // some of them need no consent
)

// Knobs returns the knobs that vary the requests of the workload, for a client and its options.
func (w Workload) Knobs(c Config) (all []nodes.Knob) {
	d := w.definition
	v, s := d.varies, d.settings(c)
	add := func(applies bool, name string, value, least, most int, about string) {
		if applies {
			all = append(all, nodes.IntKnob(name, value, least, most, about))
		}
	}
	_, keysAreSet := c.Options["keys"]
	keys := int(s.values["keys"])
	add(v.mix, readWeightKnob, 100, 10, 400, "ratio of reads to writes, in percent of the usual ratio")
	add(slices.ContainsFunc(strings.Fields(v.optional), s.defines), optionalKnob, 100, 0, 100,
		"calls of optional functions, in percent of the usual number")
	add(keys > 0 && !keysAreSet, keysKnob, keys, 1, 32, "keys in use at one time")
	add(v.values && c.Consent.ValueBytes > 0, valueBytesKnob, 0, 0, c.Consent.ValueBytes,
		"length of the longest values")
	add(v.boundaries == always || v.boundaries == withConsent && c.Consent.Boundaries, boundariesKnob, 0, 0, 20,
		"percentage of requests with a boundary value")
	add(true, burstsKnob, 1, 1, 16, "rate of requests in a burst, as a multiple of the mean rate")
	add(v.idleWriters, idleWritersKnob, 0, 0, maxIdleSeconds, "seconds for which all writers are sometimes idle")
	add(v.mix, idleReadersKnob, 0, 0, maxIdleSeconds, "seconds for which all readers are sometimes idle")
	return all
}

// A profile varies the requests of one run. Apart from the sizes of values, it applies only to the fault phase. The
// warm-up therefore calls every function as usual, and the recovery phase collects the usual evidence.
type profile struct {
	knobs   map[string]int64 // those that the run sets
	consent bool             // the client accepts all boundary values
	rand    *rand.Rand       // not that of a client, whose other choices thus stay the same
	phase   history.Phase

	extremes int64 // the number of large integers so far
	unknown  int   // the number of writes with an unknown outcome so far
}

// knob returns the value that a knob has now.
func (p *profile) knob(name string, usual int64) int64 {
	if value, set := p.knobs[name]; set && p.phase == history.Safety {
		return value
	}
	return usual
}

// chance returns true with a probability in percent.
func (p *profile) chance(percent int64) bool {
	return percent >= 100 || percent > 0 && p.rand.Int64N(100) < percent
}

// readShare returns the share of requests that should read, given the workload's usual share.
func (p *profile) readShare(usual float64) float64 {
	weight := p.knob(readWeightKnob, 100)
	if weight == 100 {
		return usual
	}
	reading := usual * float64(weight) / 100
	return reading / (reading + 1 - usual)
}

// share returns a generator.readShare for a workload whose usual share does not change.
func (p *profile) share(usual float64) func() float64 {
	return func() float64 { return p.readShare(usual) }
}

// cautiousShare is like share, for a workload that needs reads to settle its writes with an unknown outcome. It returns
// to the usual share after the first few.
func (p *profile) cautiousShare(usual float64) func() float64 {
	const few = 5
	return func() float64 {
		if p.unknown > few {
			return usual
		}
		return p.readShare(usual)
	}
}

// optional reports whether a workload that is about to call an optional function should do so.
func (p *profile) optional() bool { return p.chance(p.knob(optionalKnob, 100)) }

// boundary reports whether the next request should have a boundary value.
func (p *profile) boundary() bool { return p.chance(p.knob(boundariesKnob, 0)) }

// consentedBoundary is like boundary, for a value that needs the client's consent.
func (p *profile) consentedBoundary() bool { return p.consent && p.boundary() }

// maxInteger is the largest value of a request. A JSON parser that uses floating point still reads it exactly.
const maxInteger = 1<<53 - 1

// value returns the value to write: usually n, and sometimes an unused integer at the limit of a common type.
func (p *profile) value(n int64) int64 {
	if !p.consentedBoundary() {
		return n
	}
	limits := [...]int64{maxInteger, 1 << 32, 1 << 31}
	i := p.extremes
	p.extremes++
	return limits[i%3] - i/3
}
