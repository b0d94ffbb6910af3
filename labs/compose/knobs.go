package compose

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client"
	"faultlab/labs/compose/internal/file"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
)

// This file gives a run the values of its knobs.

// knobs returns the variables that x-lab.knobs lets the seeds vary.
func (d description) knobs() (all []nodes.Knob) {
	for _, k := range d.Knobs {
		all = append(all, k.Tunable())
	}
	return all
}

// tuned returns the System of a run that has these settings. The result shares the programs, the images and the
// inspected client of s, and must not be closed. It is s itself if the settings change no variable.
func (s *System) tuned(ctx context.Context, settings map[string]string) (*System, error) {
	set, changed := map[string]string{}, false
	maps.Copy(set, s.options.Set)
	for name, value := range settings {
		// A saved run keeps the value of a variable that is no longer a knob.
		loaded, declared := s.file.Settings.Set[name]
		isKnob := slices.ContainsFunc(s.about.Knobs, func(k file.Knob) bool { return k.Name == name })
		if (isKnob || declared) && loaded != value {
			set[name], changed = value, true
		}
	}
	if !changed {
		return s, nil
	}
	f, err := s.file.With(ctx, set)
	if err == nil && !slices.Equal(f.Project.ServiceNames(), s.file.Project.ServiceNames()) {
		err = errors.New("the services have changed since lab read the compose file")
	}
	if err != nil {
		return nil, &labs.Invalid{Err: err}
	}
	set = f.Settings.Set
	f.Settings = s.file.Settings
	f.Settings.Set = set
	t := &System{
		file: f, workload: s.workload, program: s.program, moved: s.moved, about: s.about, upgrades: s.upgrades,
		options: s.options, built: s.built,
	}
	t.options.Note = s.noteOnce
	if s.Simulated() {
		err = t.reuseSimulation(s.simulation)
	} else {
		err = t.reuseImages(s)
	}
	if err != nil {
		return nil, &labs.Invalid{Err: err}
	}
	return t, nil
}

// reuseImages gives the services that name only a Go program the images that were built for them.
func (s *System) reuseImages(from *System) error {
	for _, name := range s.file.Project.ServiceNames() {
		if !lacksImage(s.file.Project.Services[name]) {
			continue
		}
		var machine gosim.Service
		if _, err := s.planService(name, &machine); err != nil {
			return err
		}
		s.useImage(from.file.Project.Services[name].Image, machine)
	}
	return nil
}

// reuseSimulation describes the machines of the services, with the programs and images of another simulation.
func (s *System) reuseSimulation(from *simulation) error {
	s.simulation = &simulation{
		handed: from.handed, client: from.client, upgrades: from.upgrades, probe: from.probe,
		dockerfiles: maps.Clone(from.dockerfiles),
	}
	s.simulation.services = make([]gosim.Service, len(from.services))
	s.simulation.plans = map[nodes.ID]*servicePlan{}
	for i, before := range from.services {
		name, machine, plan := string(before.ID), &s.simulation.services[i], *from.plans[before.ID]
		now, err := s.planService(name, machine)
		switch {
		case err != nil:
			return err
		case plan.runsImage:
			applyImage(plan.image, s.file.Project.Services[name], machine)
		case now.runsImage || now.program.source.Label != plan.program.source.Label:
			return s.file.Errorf(s.file.Field(name, "command"), "a knob cannot select the program of a Go service")
		default:
			machine.Program.Path, plan.env, plan.delay = before.Program.Path, now.env, now.delay
		}
		if len(machine.Program.Args) == 0 {
			return fmt.Errorf("service %s has no command with these values of the knobs", name)
		}
		s.simulation.plans[before.ID] = &plan
	}
	own := &s.simulation.client
	own.Program.Env = slices.Clone(own.Program.Env)
	if settings := s.file.Settings.Client; settings.Service != "" {
		now := client.InImage(s.simulation.machine(nodes.ID(settings.Service)), settings.Command)
		own.Program.Env = slices.Clone(now.Program.Env)
		own.Mounts = slices.Concat(now.Mounts, own.Mounts[len(now.Mounts):]) // the inspection may have added a mount
	}
	s.directAssertions()
	return nil
}
