package nodes

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A Knob is a tuning parameter of a system: a timeout, a batch size, a retention period. The system must keep its
// guarantees under every combination of values between Min and Max, because the simulator picks values at random.
//
// Nodes, workloads and checkers all read the value from the run's [Topology], with [Knob.Int] or [Knob.Duration].
type Knob struct {
	Name  string // "raft-heartbeat", as in --set raft-heartbeat=20ms
	About string // a noun phrase: "interval between a leader's heartbeats"

	Default, Min, Max int64 // a count, or nanoseconds if IsDuration
	IsDuration        bool
	Unit              string // follows a count in its text, as in "4KiB"; usually ""

	// Operated, unless it is 0, replaces Default on real nodes that a person operates. It is for periods whose Default
	// is short so that a run reaches their end. Such a knob can be set above Max, to at most ten years.
	Operated time.Duration

	// Fixed means that the value must be equal on all nodes, and must stay the same for the life of the cluster. Any other
	// knob may change at a restart, also on one node at a time. If such a knob affects replicated state, the log must
	// carry its value.
	Fixed bool

	choices string // the values of a ChoiceKnob, each followed by a newline
}

// longestPeriod is the highest value of a knob that has [Knob.Operated].
const longestPeriod = 10 * 365 * 24 * time.Hour

// ChoiceKnob returns a knob whose value is an index in a list of texts, of which the first is the default. The list must
// not be empty, and no text may contain a newline.
func ChoiceKnob(name string, values []string, about string) Knob {
	return Knob{Name: name, About: about, Max: int64(len(values) - 1), choices: strings.Join(values, "\n") + "\n"}
}

// Choices returns the texts of a [ChoiceKnob], or nil for any other knob.
func (k Knob) Choices() (values []string) {
	for line := range strings.Lines(k.choices) {
		values = append(values, strings.TrimSuffix(line, "\n"))
	}
	return values
}

// IntKnob returns a knob whose value is a count.
func IntKnob(name string, value, least, most int, about string) Knob {
	return Knob{Name: name, About: about, Default: int64(value), Min: int64(least), Max: int64(most)}
}

// DurationKnob returns a knob whose value is a duration.
func DurationKnob(name string, value, least, most time.Duration, about string) Knob {
	return Knob{Name: name, About: about, Default: int64(value), Min: int64(least), Max: int64(most), IsDuration: true}
}

// Int returns the value of an integer knob in the run that has topology t.
func (k Knob) Int(t Topology) int { return int(k.value(t)) }

// Duration returns the value of a duration knob in the run that has topology t.
func (k Knob) Duration(t Topology) time.Duration { return time.Duration(k.value(t)) }

func (k Knob) value(t Topology) int64 {
	if v, set := t.Knobs[k.Name]; set {
		return v
	}
	return k.Default
}

// Format returns a value as text that [Knob.Parse] reads.
func (k Knob) Format(v int64) string {
	if k.IsDuration {
		return time.Duration(v).String()
	}
	if choices := k.Choices(); v >= 0 && v < int64(len(choices)) {
		return choices[v]
	}
	return strconv.FormatInt(v, 10) + k.Unit
}

// Parse reads a value and checks that it is within the knob's range.
func (k Knob) Parse(text string) (int64, error) {
	if choices := k.Choices(); choices != nil {
		if i := slices.Index(choices, text); i >= 0 {
			return int64(i), nil
		}
		return 0, fmt.Errorf("%s must be one of %s, not %q", k.Name, strings.Join(choices, ", "), text)
	}
	kind := "a whole number"
	number, hasUnit := strings.CutSuffix(text, k.Unit)
	plain := strings.ToLower(strings.ReplaceAll(number, " ", ""))
	v, err := strconv.ParseInt(strings.ReplaceAll(plain, "_", ""), 10, 64)
	if k.IsDuration {
		var d time.Duration
		d, err = time.ParseDuration(plain)
		kind, v = "a duration", int64(d)
	}
	if k.Operated != 0 {
		k.Max = int64(longestPeriod)
	}
	if err != nil || !hasUnit || v < k.Min || v > k.Max {
		return 0, fmt.Errorf("%s must be %s from %s to %s, not %q", k.Name, kind, k.Format(k.Min), k.Format(k.Max), text)
	}
	return v, nil
}

// Tuned returns t with the system's knobs set. values maps each knob's name to its value as text.
func (s System) Tuned(t Topology, values map[string]string) (Topology, error) {
	t.Knobs = nil
	for _, name := range slices.Sorted(maps.Keys(values)) {
		i := slices.IndexFunc(s.Knobs, func(k Knob) bool { return k.Name == name })
		if i < 0 {
			return t, fmt.Errorf("%s has no knob %q", s.Name, name)
		}
		v, err := s.Knobs[i].Parse(values[name])
		if err != nil {
			return t, err
		}
		if t.Knobs == nil {
			t.Knobs = map[string]int64{}
		}
		t.Knobs[name] = v
	}
	return t, nil
}

// Operated returns t for nodes that a person operates: a knob that t does not set gets its [Knob.Operated], if any.
func (s System) Operated(t Topology) Topology {
	values := map[string]int64{}
	for _, k := range s.Knobs {
		if k.Operated != 0 {
			values[k.Name] = int64(k.Operated)
		}
	}
	if len(values) > 0 {
		maps.Copy(values, t.Knobs)
		t.Knobs = values
	}
	return t
}
