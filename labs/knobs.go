package labs

import (
	"math/bits"
	"math/rand/v2"
	"slices"

	"faultlab/nodes"
)

// knobShare is the inverse of the share of seeds that pick knobs at random.
const knobShare = 3

// tuned returns t with the knobs that the settings name. The settings of a server are not knobs, and leave t unchanged.
func (lab Lab) tuned(t nodes.Topology, s Settings) (nodes.Topology, error) {
	if len(lab.System.Knobs) == 0 {
		return t, nil
	}
	return lab.System.Tuned(t, s.Map())
}

// picksKnobs reports whether the seed may choose knob values. It does so only where it also chooses the kinds of fault.
func (o Options) picksKnobs(lab Lab) bool {
	random := slices.Contains(o.Nemesis, "all") || slices.Contains(o.Nemesis, "swarm")
	return lab.RandomKnobs && random && o.Plan == nil && o.Requests == nil && !o.foreign()
}

// withRandomKnobs returns the settings of a run: those of the options, and the values that the seed picks for other knobs.
// Each knob has its own generator, so a new knob does not change the values of the others.
func (o Options) withRandomKnobs(lab Lab) Settings {
	if !o.picksKnobs(lab) || generator(o.Seed, "knobs").IntN(knobShare) != 0 {
		return o.Settings
	}
	values := o.Settings.Map()
	for _, k := range lab.System.Knobs {
		v := randomValue(generator(o.Seed, "knob "+k.Name), k)
		if _, pinned := values[k.Name]; pinned || v == k.Default {
			continue
		}
		if values == nil {
			values = map[string]string{}
		}
		values[k.Name] = k.Format(v)
	}
	return NewSettings(values)
}

// randomValue returns the default with probability 1/3, each end of the range with 1/6, and otherwise a value with two
// significant digits whose order of magnitude is uniform.
func randomValue(r *rand.Rand, k nodes.Knob) int64 {
	switch r.IntN(6) {
	case 0, 1:
		return k.Default
	case 2:
		return k.Min
	case 3:
		return k.Max
	}
	least, most := bits.Len64(uint64(k.Min)), bits.Len64(uint64(k.Max))
	length := least + r.IntN(most-least+1)
	from, to := max(k.Min, int64(1)<<length>>1), min(k.Max, int64(1)<<length-1)
	v, unit := from+r.Int64N(to-from+1), int64(1)
	for v/unit >= 100 {
		unit *= 10
	}
	return max(k.Min, v/unit*unit)
}
