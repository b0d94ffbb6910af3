package nemesis

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/nodes"
)

// Limits of a clock's drift, in parts per million. The drift must be greater than [slowest], at which the clock stops,
// and at most [fastest].
const (
	slowest = -1_000_000
	fastest = 1_000_000_000
)

var clock = Kind{
	Name:  "clock",
	Code:  "C1",
	About: "clocks jump, drift, or switch back and forth between two offsets",
	Works: has[Clocks],
	Check: func(f Fault) error {
		switch {
		case f.Offset == 0 && f.DriftPPM == 0:
			return errors.New(`the fault does not change the clock: set "offset" or "drift_ppm"`)
		case f.DriftPPM <= slowest:
			return errors.New(`the drift would stop or reverse the clock: "drift_ppm" must be above -1000000`)
		case f.DriftPPM > fastest:
			return errors.New(`the drift is too large: "drift_ppm" must be at most 1000000000`)
		case f.Form == "strobe" && f.Every <= 0:
			return errors.New(`the fault has no period: set "every", the time between two jumps`)
		}
		return needNodes(f)
	},
	Options: []Option{
		{"offset", "a duration, such as 200ms or -4s", func(f *Fault, text string) bool {
			d, err := time.ParseDuration(text)
			f.Offset = d
			return err == nil && d != 0
		}},
		{"drift", "parts per million, such as 5000 or -5000", func(f *Fault, text string) bool {
			n, ok := number(text, slowest+1, fastest)
			f.DriftPPM = n
			return ok && n != 0
		}},
		optionEvery,
	},
	implies: func(set settings) (string, bool) {
		switch {
		case set.has("drift"):
			return "drift", false
		case set.has(optionEvery.Name):
			return "strobe", false
		case set.has("offset"):
			return "jump", false
		}
		return "", false
	},
	Inject: skewed,
}.with(form{"jump", jump}, form{"drift", drift}, form{"strobe", strobe})

// drifts returns an error if the sum of the clock drifts of f and of the earlier faults that overlap f exceeds the
// limits. Positive and negative drifts do not cancel out, because any of the faults may end first, or may be an
// intermittent fault (a strobe) that is currently off.
func (s Schedule) drifts(f Fault) error {
	slow, fast := 0, 0
	for _, other := range append(s[:len(s):len(s)], f) {
		met := other.Role != "" || f.Role != "" || // a role may resolve to the same node
			slices.ContainsFunc(other.Nodes, func(id nodes.ID) bool { return slices.Contains(f.Nodes, id) })
		if met && other.end() >= f.At {
			slow += min(other.DriftPPM, 0)
			fast += max(other.DriftPPM, 0)
		}
	}
	if slow <= slowest || fast > fastest {
		return fmt.Errorf("overlapping drifts of one clock are too large: the negative drifts must add up to more than %d ppm, "+
			"and the positive drifts to at most %d ppm", slowest, fastest)
	}
	return nil
}

// jump generates a fault that sets some clocks ahead or back by 50 ms to about 51 s. Each doubling of the offset is
// equally likely.
func jump(r *rand.Rand, g Ground) Fault {
	f := some(r, g)
	f.Offset = uniform(r, 50*time.Millisecond, 100*time.Millisecond) << r.IntN(10)
	if r.IntN(2) == 0 {
		f.Offset = -f.Offset
	}
	return f
}

// drift makes some clocks fast or slow, by 0.01 % to 10 %.
func drift(r *rand.Rand, g Ground) Fault {
	f := some(r, g)
	f.DriftPPM = within(r, 100, 200) << r.IntN(10)
	if r.IntN(2) == 0 {
		f.DriftPPM = -f.DriftPPM
	}
	return f
}

// strobe generates a clock jump that is repeatedly applied and undone, with a period of 100 ms to 1 s.
func strobe(r *rand.Rand, g Ground) Fault {
	f := jump(r, g)
	f.Every = uniform(r, 100*time.Millisecond, time.Second)
	return f
}

// some returns a fault that targets one node, a minority or all nodes.
func some(r *rand.Rand, g Ground) Fault {
	ways := []func(*rand.Rand, Ground) Fault{one, minority, allNodes}
	for _, i := range r.Perm(len(ways)) {
		if f := ways[i](r, g); len(f.Nodes) > 0 {
			return f
		}
	}
	return Fault{}
}
