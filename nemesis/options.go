package nemesis

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/nodes"
)

// An Option is a parameter of a kind's faults, as in slow:delay=200ms.
type Option struct {
	Name  string
	Takes string // the accepted values, as the end of a sentence: "a duration, as 200ms"
	// Set applies the option to a generated fault. ok is false if text is not a valid value.
	Set func(f *Fault, text string) (ok bool)
}

const (
	takesDuration = "a duration, such as 200ms or 4s"
	takesPerMille = "a number of messages per thousand, 1 to 1000"
	takesPercent  = "a percentage, 1 to 1000"
)

// Limits of the durations in a fault. They keep sums of times far from overflow.
const (
	maxDuration = 365 * 24 * time.Hour
	maxOffset   = 100 * maxDuration // of a clock, in either direction
)

// Names of the options that other code refers to.
const (
	nameFor  = "for"
	nameHard = "hard"
)

// common lists the options that every kind of fault accepts.
var common = []Option{
	durationOption(nameFor, takesDuration, time.Nanosecond, func(f *Fault) *time.Duration { return &f.For }),
	{nameHard, takesPercent, func(f *Fault, text string) bool {
		n, ok := number(text, 1, 1000)
		if ok {
			f.harden(n)
		}
		return ok
	}},
}

// Common returns the options that all kinds have.
func Common() []Option { return common }

var (
	optionDelay = Option{"delay", takesDuration, func(f *Fault, text string) bool {
		d, err := time.ParseDuration(text)
		q := f.quality()
		q.Delay, q.Jitter = d, 0 // the random jitter belongs to the random delay
		return err == nil && d > 0
	}}
	optionEvery = durationOption("every", "a duration of 10ms or more", leastEvery,
		func(f *Fault) *time.Duration { return &f.Every })
	// The "spread" option selects a delay distribution, which replaces the random jitter.
	optionSpread = Option{"spread", "a distribution, of which delay is the mean: uniform, normal, exponential or pareto", func(f *Fault, text string) bool {
		q := f.quality()
		q.Spread, q.Jitter = nodes.Spread(text), 0
		return slices.Contains(nodes.Spreads, q.Spread)
	}}
	optionJitter = durationOption("jitter", "a duration, such as 20ms, or 0", 0,
		func(f *Fault) *time.Duration { return &f.quality().Jitter })
)

// perMille returns an option that sets the share of affected messages, in thousandths.
func perMille(name string, part func(q *nodes.Quality) *int) Option {
	return Option{name, takesPerMille, func(f *Fault, text string) bool {
		n, ok := number(text, 1, 1000)
		*part(f.quality()) = n
		return ok
	}}
}

// durationOption returns an option that takes a duration of least or more.
func durationOption(name, takes string, least time.Duration, part func(f *Fault) *time.Duration) Option {
	return Option{name, takes, func(f *Fault, text string) bool {
		d, err := time.ParseDuration(text)
		*part(f) = d
		return err == nil && d >= least
	}}
}

func number(text string, lo, hi int) (int, bool) {
	n, err := strconv.Atoi(text)
	return n, err == nil && lo <= n && n <= hi
}

// quality replaces the link quality of f with a copy that is safe to modify, and returns the copy.
func (f *Fault) quality() *nodes.Quality {
	f.Quality = new(*cmp.Or(f.Quality, &nodes.Quality{}))
	return f.Quality
}

// harden scales the intensity of f by a percentage. The intensity covers the fractions of messages affected, the delays
// and the clock errors.
func (f *Fault) harden(percent int) {
	part := func(n, most int) int { return min(n*percent/100, most) }
	long := func(d time.Duration) time.Duration {
		return (d / 100 * time.Duration(percent)).Truncate(time.Microsecond)
	}
	if f.Quality != nil {
		q := f.quality()
		for _, share := range []*int{&q.LossPerMille, &q.DuplicatePerMille, &q.ReorderPerMille, &q.CorruptPerMille, &q.LatePerMille} {
			if *share > 0 {
				*share = max(1, part(*share, 1000))
			}
		}
		q.Delay, q.Jitter = long(q.Delay), long(q.Jitter)
	}
	if f.Damage != nil {
		d := *f.Damage
		d.Delay = long(d.Delay)
		f.Damage = &d
	}
	if f.Starvation != nil {
		s := f.starvation()
		s.Delay = min(max(long(s.Delay), time.Microsecond), maxStarveDelay)
	}
	f.Offset = long(f.Offset)
	f.DriftPPM = max(part(f.DriftPPM, fastest/10), slowest/10)
}

// checkLimits returns an error if a duration of f is above its limit.
func (f Fault) checkLimits() error {
	all := []time.Duration{f.For, f.Every, f.Wait}
	if f.Quality != nil {
		all = append(all, f.Quality.Delay, f.Quality.Jitter, f.Quality.LateWithin)
	}
	if f.Damage != nil {
		all = append(all, f.Damage.Delay)
	}
	if f.Step != nil {
		all = append(all, f.Step.After, f.Step.Within)
	}
	if d := slices.Max(all); d > maxDuration {
		return fmt.Errorf("%s is above the limit of %dh (one year)", d, maxDuration/time.Hour)
	}
	if f.Offset > maxOffset || f.Offset < -maxOffset {
		return fmt.Errorf("the offset is above the limit of %dh (100 years)", maxOffset/time.Hour)
	}
	return nil
}

// A setting is an option with its value.
type setting struct {
	Option
	text string
}

// settings are the options of one spec, in the order in which they are applied.
type settings []setting

func (s settings) has(name string) bool {
	return slices.ContainsFunc(s, func(x setting) bool { return x.Name == name })
}

// absolute returns the settings that specify a fixed value. These are all except the "hard" option, which scales a
// random value.
func (s settings) absolute() settings {
	return only(s, func(x setting) bool { return x.Name != nameHard })
}

// apply returns f with the settings.
func (s settings) apply(f Fault) Fault {
	for _, x := range s {
		x.Set(&f, x.text)
	}
	return f
}

// settings parses the options of a spec, each of the form "name=value". The result does not depend on their order.
// "hard" comes first, so that it scales random values only. "jitter" comes last, because "delay" and "spread" remove
// the random jitter. "types" precedes "per-mille", whose default it changes.
func (k Kind) settings(words []string) (settings, error) {
	if len(words) == 0 {
		return nil, nil
	}
	var set settings
	all := slices.Concat(k.Options, common, eventOptions)
	var known []string
	for _, o := range all {
		known = append(known, o.Name)
	}
	for _, word := range words {
		name, text, is := strings.Cut(word, "=")
		i := slices.Index(known, name)
		trial := Fault{Damage: &nodes.Damage{Form: nodes.SlowFsync}}
		switch {
		case !is:
			return nil, fmt.Errorf("%s:%s: only options such as for=4s may follow the form; the options are %s",
				k.Name, word, strings.Join(known, ", "))
		case i < 0:
			return nil, fmt.Errorf("%s has no option %q: use one of %s", k.Name, name, strings.Join(known, ", "))
		case !all[i].Set(&trial, text):
			return nil, fmt.Errorf("%s:%s: %s takes %s", k.Name, word, name, all[i].Takes)
		case slices.ContainsFunc(set.absolute(), func(x setting) bool { return x.Name == name && x.text != text }):
			return nil, fmt.Errorf("%s:%s: %s is given twice; for two different faults, list %s twice", k.Name, word, name, k.Name)
		}
		if err := trial.checkLimits(); err != nil {
			return nil, fmt.Errorf("%s:%s: %w", k.Name, word, err)
		}
		set = append(set, setting{all[i], text})
	}
	if k.Name == "loss" && set.has(nameTypes) && set.has(nameHard) && !set.has("per-mille") {
		return nil, fmt.Errorf("%s: with types, hard has no random share of messages to scale: use per-mille", k.Name)
	}
	rank := map[string]int{nameHard: -2, nameTypes: -1, optionJitter.Name: 1}
	slices.SortStableFunc(set, func(a, b setting) int { return rank[a.Name] - rank[b.Name] })
	return set, nil
}

// optioned returns a copy of k whose Draw function applies the settings to each generated fault.
func (k Kind) optioned(set settings) Kind {
	if len(set) == 0 {
		return k
	}
	draw, implied := k.Draw, ""
	if k.implies != nil {
		implied, _ = k.implies(set)
	}
	k.set = set
	k.Draw = func(r *rand.Rand, g Ground, form string) Fault {
		f := draw(r, g, cmp.Or(form, implied))
		if f.Kind == "" {
			return f
		}
		return set.apply(f)
	}
	return k
}
