package labs

import (
	"fmt"
	"maps"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"

	"faultlab/nodes"
)

// The values of [Options.Knobs]. They say what happens to the knobs that Options.Settings does not name.
const (
	// KnobsAuto sets the knobs that the run's known bug needs. Under "all" and "swarm", a third of the seeds also pick the
	// other knobs at random, if the lab has RandomKnobs and runs its own nodes.
	KnobsAuto = "auto"
	// KnobsDefault leaves them at their defaults.
	KnobsDefault = "default"
	// KnobsRandom is KnobsAuto, except that every seed picks knobs, under any faults.
	KnobsRandom = "random"
)

// knobShare is the inverse of the share of seeds that pick knobs at random.
const knobShare = 3

// Tuned returns the options with all the knob values of their run in Settings, and with Knobs set to KnobsDefault, so
// that another seed or other faults get the same values.
func (o Options) Tuned(lab Lab) Options {
	if o.Knobs == KnobsDefault || len(lab.System.Knobs) == 0 {
		return o
	}
	values := map[string]string{}
	if o.withDefaults(lab).picksKnobs(lab) {
		for _, k := range lab.System.Knobs {
			// Each knob has its own generator, so a new knob does not change the values of the others.
			if v := randomValue(generator(o.Seed, "knob "+k.Name), k); v != k.Default {
				values[k.Name] = k.Format(v)
			}
		}
	}
	if bug, _ := lab.System.Bug(o.Bug); bug.Set != "" {
		for word := range strings.SplitSeq(bug.Set, ",") {
			name, value, _ := strings.Cut(word, "=")
			values[strings.TrimSpace(name)] = strings.TrimSpace(value)
		}
	}
	maps.Copy(values, o.Settings.Map())
	o.Settings, o.Knobs = knobSettings(values), KnobsDefault
	return o
}

// Knobs returns the knobs that were set in the run, as "name=value" in the order of names. The others had their defaults.
func (run *Run) Knobs() []string {
	if len(run.Topology.Knobs) == 0 {
		return nil
	}
	return run.Options.Settings.Words()
}

// knobSettings returns the settings with these values, or the zero Settings if there are none.
func knobSettings(values map[string]string) Settings {
	if len(values) == 0 {
		return Settings{}
	}
	return NewSettings(values)
}

// checkKnobs returns an *Invalid if Options.Knobs is an unknown word.
func (o Options) checkKnobs() error {
	if slices.Contains([]string{"", KnobsAuto, KnobsDefault, KnobsRandom}, o.Knobs) {
		return nil
	}
	return &Invalid{fmt.Errorf("knobs %q: use %s, %s or %s", o.Knobs, KnobsAuto, KnobsDefault, KnobsRandom)}
}

// tuned returns t with the knobs that the settings name. The settings of a server are not knobs, and leave t unchanged.
func (lab Lab) tuned(t nodes.Topology, s Settings) (nodes.Topology, error) {
	if len(lab.System.Knobs) == 0 {
		return t, nil
	}
	return lab.System.Tuned(t, s.Map())
}

// shared returns a run without history that has what all seeds of these options share: no random knobs. The statements of
// a set's guarantees come from it, so that they do not show the bounds of one seed.
func (o Options) shared(lab Lab) (*Run, error) {
	lab.RandomKnobs = false
	if o.Knobs == KnobsRandom {
		o.Knobs = KnobsAuto
	}
	o, topology, err := o.resolved(lab)
	return &Run{Options: o, Topology: topology}, err
}

// picksKnobs reports whether the seed picks knob values. Under KnobsAuto it may only if it also picks the kinds of fault.
func (o Options) picksKnobs(lab Lab) bool {
	if o.Knobs == KnobsRandom {
		return true
	}
	anyFault := slices.Contains(o.Nemesis, "all") || slices.Contains(o.Nemesis, "swarm")
	scripted := o.Plan != nil || o.Requests != nil || o.Steer != nil
	if !lab.RandomKnobs || !anyFault || scripted || o.thirdParty() {
		return false
	}
	return generator(o.Seed, "knobs").IntN(knobShare) == 0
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
