package compose

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"faultlab/internal/policy"
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/workload"
	"faultlab/nodes"
)

// This file handles the items of --set and of x-lab.set that fix the knobs of the workload.

// loadFile reads the compose files, and moves the knobs of the workload from o.Set to profile. Neither the compose file
// nor the client sees those knobs, so a run is the same whether it drew their values or got them from --set. A name
// stays a variable if x-lab.set has it, or if the client may read it.
func loadFile(ctx context.Context, paths []string, o *Options) (f *file.File, profile map[string]string, err error) {
	given := o.Set
	o.Set, profile = maps.Clone(given), maps.Clone(given)
	maps.DeleteFunc(o.Set, func(name, _ string) bool { return workload.IsKnob(name) })
	if f, err = file.Load(ctx, paths, o.fileOptions()); err != nil {
		return nil, nil, err
	}
	read, complete := f.ClientNames(policy.RequestKnobPrefix)
	before := len(o.Set)
	for name, value := range given {
		_, declared := f.Settings.Set[name]
		if declared || !complete || slices.Contains(read, name) || !workload.IsKnob(name) {
			o.Set[name] = value
			delete(profile, name)
		}
	}
	if len(o.Set) > before {
		f, err = file.Load(ctx, paths, o.fileOptions())
	}
	return f, profile, err
}

// fixProfile fixes the knobs of the workload that are named like variables, so that no seed draws them. It returns an
// error unless the workload accepts each item of profile.
func (s *System) fixProfile(profile map[string]string) error {
	knobs, set := s.Lab().System.Knobs, s.file.Settings.Set
	parse := func(name, text string) (int64, error) {
		i := slices.IndexFunc(knobs, func(k nodes.Knob) bool { return k.Name == name })
		if i < 0 {
			return 0, fmt.Errorf("%s: this knob does not apply to the workload, or x-lab.options or the client's "+
				"functions and consent exclude it", name)
		}
		return knobs[i].Parse(text)
	}
	for _, name := range slices.Sorted(maps.Keys(profile)) {
		if _, err := parse(name, profile[name]); err != nil {
			return fmt.Errorf("--set %w", err)
		}
	}
	s.about.Profile = map[string]*int64{}
	read, complete := s.file.ClientNames(policy.RequestKnobPrefix)
	for _, name := range slices.Concat(read, s.file.KnobNames) {
		if workload.IsKnob(name) {
			s.about.Profile[name] = nil
		}
	}
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if !strings.HasPrefix(name, policy.RequestKnobPrefix) || slices.Contains(s.file.KnobNames, name) {
			continue
		}
		value, err := parse(name, set[name])
		otherWorkload := workload.IsKnob(name) && !slices.ContainsFunc(knobs, func(k nodes.Knob) bool { return k.Name == name })
		switch {
		case err == nil:
			s.about.Profile[name] = &value
		case complete && !slices.Contains(read, name) && !otherWorkload:
			return s.file.Errorf("x-lab.set."+name, "%w", err)
		case workload.IsKnob(name):
			s.about.Profile[name] = nil
			s.options.Note(fmt.Sprintf("%s; it is only a variable, and does not change the requests", err))
		}
	}
	return nil
}

// drawnKnobs returns the knobs of the workload that are not named like a variable.
func (d description) drawnKnobs(w workload.Workload) []nodes.Knob {
	return slices.DeleteFunc(w.Knobs(d.Config), func(k nodes.Knob) bool { _, fixed := d.Profile[k.Name]; return fixed })
}

// withProfile returns the topology of a run with the values that x-lab.set gives to the knobs of the workload.
func (d description) withProfile(t nodes.Topology) nodes.Topology {
	for name, value := range d.Profile {
		if value != nil {
			knobs := map[string]int64{name: *value}
			maps.Copy(knobs, t.Knobs)
			t.Knobs = knobs
		} else { // a value belongs to an entry of x-lab.knobs
			t.Knobs = maps.Clone(t.Knobs)
			delete(t.Knobs, name)
		}
	}
	return t
}
