package labs

import (
	"fmt"
	"maps"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"

	"faultlab/internal/policy"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// The values of [Options.Knobs]. They decide how knobs (tunable parameters of the system) are set if Options.Settings
// does not name them.
const (
	// KnobsAuto sets the knobs that the run's known bug needs. With --nemesis "all" or "swarm", a third of the seeds
	// also pick the other knobs at random, if Lab.RandomKnobs is set and the nodes are the built-in ones. For a compose
	// file, two thirds of the seeds do so, under every preset but "none", and two thirds of those vary the requests.
	KnobsAuto = "auto"
	// KnobsDefault starts the nodes with the default values. A fault may still restart a node with others.
	KnobsDefault = "default"
	// KnobsRandom is like KnobsAuto, except that every seed picks random knob values, whichever faults are selected.
	KnobsRandom = "random"
)

// knobShare sets how often KnobsAuto picks random knob values: for one in knobShare seeds.
const knobShare = 3

// defaultShare sets how often KnobsAuto leaves the knobs of a compose file at their defaults: for one in defaultShare
// seeds. A user declares a range in order to have it tried, but runs the defaults.
const defaultShare = 3

// usualRequestsShare sets how often a seed that picks the knobs of a compose file keeps the usual requests: for one in
// usualRequestsShare such seeds.
const usualRequestsShare = 3

// Tuned returns a copy of o with the run's knob values fixed: Settings lists them all, and Knobs is KnobsDefault. The
// values then stay the same if the seed or the faults change.
func (o Options) Tuned(lab Lab) Options {
	if o.Knobs == KnobsDefault || len(lab.System.Knobs) == 0 {
		return o
	}
	values := map[string]string{}
	if resolved := o.withDefaults(lab); resolved.picksKnobs(lab) {
		// A server's rare paths often need several small limits at once, which independent values seldom give.
		sweeps := resolved.sweepsSmallKnobs()
		small := lab.hasVariables() && (sweeps || generator(o.Seed, "small knobs").IntN(2) == 0)
		usualRequests := o.Knobs != KnobsRandom && (sweeps || generator(o.Seed, "request knobs").IntN(usualRequestsShare) == 0)
		for _, k := range lab.System.Knobs {
			ofRequests := lab.hasVariables() && strings.HasPrefix(k.Name, policy.RequestKnobPrefix)
			if ofRequests && usualRequests {
				continue
			}
			// The data of a run is so small that only a tiny value divides a transfer.
			tiny := small && !ofRequests || k == replicated.TransferBytes || slices.Contains(lab.Retuning.Tiny, k.Name)
			// Each knob has its own generator, so a new knob does not change the values of the others.
			v := pickValue(generator(o.Seed, "knob "+k.Name), k, tiny)
			v = lab.Retuning.Raise(k, v, int64(resolved.Rate)*int64(resolved.Time.Seconds()))
			if v != k.Default {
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
// A variable of a compose file that --set names is not a knob.
func (run *Run) Knobs() (words []string) {
	values := run.Options.Settings.Map()
	for _, name := range slices.Sorted(maps.Keys(run.Topology.Knobs)) {
		if value, set := values[name]; set {
			words = append(words, name+"="+value)
		}
	}
	return words
}

// hasVariables reports whether the lab's settings are the variables of a compose file, of which only some are knobs.
func (lab Lab) hasVariables() bool { return lab.Traits(Options{}).policy().Variables }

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

// tuned returns topology t with the knob values in s applied. Settings that are not knobs leave t unchanged: those of
// a third-party server, and the other variables of a compose file.
func (lab Lab) tuned(t nodes.Topology, s Settings) (nodes.Topology, error) {
	if len(lab.System.Knobs) == 0 {
		return t, nil
	}
	values := s.Map()
	if lab.hasVariables() {
		maps.DeleteFunc(values, func(name, value string) bool {
			_, err := lab.System.Tuned(t, map[string]string{name: value})
			return err != nil
		})
	}
	return lab.System.Tuned(t, values)
}

// withRunDefaults returns t with a value for each knob that a real node would otherwise set to its Knob.Operated.
func (lab Lab) withRunDefaults(t nodes.Topology) nodes.Topology {
	pinned := lab.System.Operated(t)
	for _, k := range lab.System.Knobs {
		if k.Operated != 0 {
			pinned.Knobs[k.Name] = int64(k.Duration(t))
		}
	}
	return pinned
}

// shared returns a Run that holds only the configuration common to all seeds, with no history and no random knob
// values. A multi-seed run takes its guarantee statements from this Run, so that they do not show bounds specific to
// one seed.
func (o Options) shared(lab Lab) (*Run, error) {
	lab.RandomKnobs = false
	if o.Knobs == KnobsRandom {
		o.Knobs = KnobsAuto
	}
	o, topology, err := o.resolved(lab)
	return &Run{Options: o, Topology: topology}, err
}

// picksKnobs reports whether this run picks random knob values. Under KnobsAuto, that is possible only if the kinds of
// fault are also picked at random.
func (o Options) picksKnobs(lab Lab) bool {
	if o.Knobs == KnobsRandom {
		return true
	}
	scripted := o.Plan != nil || o.Requests != nil || o.Hooks.Steer != nil
	if !lab.RandomKnobs || scripted || o.thirdParty() {
		return false
	}
	r := generator(o.Seed, "knobs")
	if lab.hasVariables() {
		preset, _, _ := nemesis.SplitPreset(o.Nemesis) // the schedule reports an error
		return preset != "" && preset != "none" && (r.IntN(defaultShare) > 0 || o.sweepsSmallKnobs())
	}
	anyFault := slices.Contains(o.Nemesis, "all") || slices.Contains(o.Nemesis, "swarm")
	return anyFault && r.IntN(knobShare) == 0
}

// sweepsSmallKnobs reports whether this run of a compose file always gets small limits and the usual requests. Half of the
// runs of "sweep" do, and a quarter of those of "all". Under the defaults, a short run seldom reaches a snapshot or a
// compaction. The choice ignores the run's situation, so that a seed has the same knobs on containers.
func (o Options) sweepsSmallKnobs() bool {
	n := generator(o.Seed, "sweep knobs").IntN(4)
	return slices.Contains(o.Nemesis, swept) && n%2 == 0 || slices.Contains(o.Nemesis, "all") && n == 0
}

// pickValue picks a value for knob k. All values of a list are equally likely. If small is true, a range gets its
// minimum, or at most four times the minimum, in the lowest quarter of the range. With probability 1/4 it keeps its default
// even then, because one small limit can hide the bug that another exposes.
func pickValue(r *rand.Rand, k nodes.Knob, small bool) int64 {
	switch {
	case k.Choices() != nil:
		return r.Int64N(k.Max + 1)
	case !small:
		return randomValue(r, k)
	case r.IntN(4) == 0:
		return k.Default
	case r.IntN(2) == 0:
		return k.Min
	}
	return k.Min + r.Int64N(min(3*max(k.Min, 1), (k.Max-k.Min)/4)+1)
}

// randomValue picks a value for knob k: the default with probability 1/3, and the minimum and the maximum with
// probability 1/6 each. Otherwise it picks a log-uniform value with two significant digits.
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
