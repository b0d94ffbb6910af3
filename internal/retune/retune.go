// Package retune holds a design's rules for the values of its knobs: at the start of a run, and after a restart.
package retune

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"faultlab/nodes"
)

// Rules says which values a run gives a design's knobs.
type Rules struct {
	// Highest and Lowest name the knobs that may change during a run, by the value that gives the weakest bounds. A knob
	// from which no bound is derived may be in either list. A knob with bounds on both sides, such as a period that is both
	// a minimum and a maximum, has no weakest value and must be in neither.
	Highest, Lowest []string

	// Tiny names the limits that the data of a run reaches only near their minimum. Most of their random values are there.
	Tiny []string
	// Floors raise the random values of knobs that must grow with the load.
	Floors []Floor
}

// A Floor is the least random value of a knob, for each request of a run.
type Floor struct {
	Knob       string
	PerRequest int64
}

// With returns the rules of both r and more.
func (r Rules) With(more Rules) Rules {
	return Rules{
		Highest: slices.Concat(r.Highest, more.Highest), Lowest: slices.Concat(r.Lowest, more.Lowest),
		Tiny: slices.Concat(r.Tiny, more.Tiny), Floors: slices.Concat(r.Floors, more.Floors),
	}
}

// Raise returns the random value v of knob k, raised to the knob's floor in a run with the given number of requests.
func (r Rules) Raise(k nodes.Knob, v, requests int64) int64 {
	for _, f := range r.Floors {
		if f.Knob == k.Name {
			v = max(v, min(k.Max, f.PerRequest*requests))
		}
	}
	return v
}

// Knobs returns those of a system's knobs that may change.
func (r Rules) Knobs(all []nodes.Knob) []nodes.Knob {
	return slices.DeleteFunc(slices.Clone(all), func(k nodes.Knob) bool {
		return k.Fixed || !slices.Contains(r.Highest, k.Name) && !slices.Contains(r.Lowest, k.Name)
	})
}

// Weakest returns t with the weaker of two values for each knob: its value in t, and its value in changed, if any.
func (r Rules) Weakest(t nodes.Topology, all []nodes.Knob, changed map[string]int64) nodes.Topology {
	values := map[string]int64{}
	maps.Copy(values, t.Knobs)
	for _, k := range r.Knobs(all) {
		v, changes := changed[k.Name]
		if changes && (v > int64(k.Duration(t))) == slices.Contains(r.Highest, k.Name) {
			values[k.Name] = v
		}
	}
	t.Knobs = values
	return t
}

// Cut splits a word such as "Raft_Heartbeat = 50ms" into the knob's name as typed, its standard name, and its value.
func Cut(word string) (typed, name, value string) {
	typed, value, _ = strings.Cut(word, "=")
	typed = strings.TrimSpace(typed)
	return typed, strings.ToLower(strings.NewReplacer("_", "-", " ", "-").Replace(typed)), strings.TrimSpace(value)
}

// Parse returns the values of words such as "raft-election-timeout=1s", by name. Each word must name one of the knobs.
func Parse(knobs []nodes.Knob, words []string) (map[string]int64, error) {
	var names []string
	for _, k := range knobs {
		names = append(names, k.Name)
	}
	values := map[string]int64{}
	for _, word := range words {
		_, name, text := Cut(word)
		i := slices.Index(names, name)
		if i < 0 {
			return nil, fmt.Errorf("%q is no knob that can change during a run: use one of %s", name, strings.Join(names, ", "))
		}
		if _, twice := values[name]; twice {
			return nil, fmt.Errorf("%s is set twice", name)
		}
		v, err := knobs[i].Parse(text)
		if err != nil {
			return nil, err
		}
		values[name] = v
	}
	return values, nil
}

// Pick returns an end of a knob's range or, as often, a log-uniform value within it. A duration has whole milliseconds.
func Pick(r *rand.Rand, k nodes.Knob) int64 {
	switch r.IntN(4) {
	case 0:
		return k.Min
	case 1:
		return k.Max
	}
	unit := int64(1)
	if k.IsDuration {
		unit = 1e6
	}
	steps := (k.Max - k.Min) / unit
	limit := max(1, steps>>r.IntN(1+math.Ilogb(float64(steps+1))))
	return min(k.Max, k.Min+unit*(limit/2+r.Int64N(limit/2+1)))
}
