package compose

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/labs/compose/internal/goprogram"
	"faultlab/labs/compose/internal/probe"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
)

// This file translates the health checks and commands of a Go service, whose machine has no shell and no tools.

// probeProgram is the name in description.Programs of the program that stands in for curl, wget and nc.
const probeProgram = "lab's probe"

// harmless matches the parts of a script that do not change whether it succeeds.
var harmless = regexp.MustCompile(`\s*\|\|\s*(exit( [1-9]\d?)?|false)\s*$|\s+(&|[12])?>\s*(/dev/null|&[12])`)

// A toolCommand is a command that can run on the machine of a Go service.
type toolCommand struct {
	args  []string
	probe bool // it runs lab's probe, and not the service's own program
}

// translate returns the equivalent of a command for a Go service.
func (p *servicePlan) translate(words []string) (toolCommand, error) {
	var grep []string
	if slices.Contains(shells, path.Base(words[0])) {
		plain := len(words) == 3 && shellFlags.MatchString(words[1])
		if plain {
			words, grep, plain = splitPipeline(harmless.ReplaceAllString(words[2], ""), p.env)
		}
		if !plain {
			return toolCommand{}, errors.New("a Go service has no shell, and the script does more than run one command")
		}
	}
	name := path.Base(words[0])
	switch {
	case probe.IsTool(name):
		request, err := probe.Parse(words, grep)
		return toolCommand{args: request.Args(), probe: true}, err
	case grep != nil:
		return toolCommand{}, errors.New("a Go service has no shell, so only curl and wget can have a filter")
	case p.isOwnProgram(name):
		return toolCommand{args: words}, nil
	}
	return toolCommand{}, fmt.Errorf("a Go service has only its own program, curl, wget and nc, and not %s", name)
}

// splitPipeline is like [splitScript] for a script that may have a second command after a pipe.
func splitPipeline(script string, env map[string]string) (first, second []string, ok bool) {
	before, after, piped := strings.Cut(script, "|")
	if first, ok = splitScript(before, env); ok && piped {
		second, ok = splitScript(after, env)
	}
	return first, second, ok
}

// commandsIn returns the commands that the user-defined faults and the repairs may run in a service.
func (s *System) commandsIn(id nodes.ID) (commands [][]string) {
	faults := s.file.Settings.Faults
	for _, name := range slices.Sorted(maps.Keys(faults)) {
		for _, step := range faults[name] {
			if slices.Contains(s.possibleTargets(step.On), id) {
				commands = append(commands, step.Exec, step.Undo)
			}
		}
	}
	for _, r := range s.file.Settings.Repairs {
		if slices.Contains(r.On, string(id)) {
			commands = append(commands, r.Exec, r.Rank)
		}
	}
	return slices.DeleteFunc(commands, func(words []string) bool { return len(words) == 0 })
}

// possibleTargets returns the services that the "on" key of a step may select.
func (s *System) possibleTargets(on []string) (ids []nodes.ID) {
	for _, name := range on {
		if _, isService := s.file.Project.Services[name]; isService {
			ids = append(ids, nodes.ID(name))
		} else if members := s.file.Settings.Roles[name]; members != nil {
			ids = append(ids, serviceIDs(members)...)
		} else { // the leader, a follower or any
			ids = append(ids, s.about.ground().Topology.IDs()...)
		}
	}
	return ids
}

// prepareTools builds the probe if a Go service needs it, and reports the health checks that cannot run.
func (s *System) prepareTools(ctx context.Context) error {
	for _, machine := range s.simulation.services {
		plan, name := s.simulation.plans[machine.ID], string(machine.ID)
		if plan.runsImage {
			continue
		}
		config := s.file.Project.Services[name].HealthCheck
		plan.health = docker.NewHealthCheck(nil, nil, config)
		commands := s.commandsIn(machine.ID)
		if plan.health != nil {
			commands = append(commands, plan.health.Args)
		}
		if slices.ContainsFunc(commands, plan.needsProbe) {
			if err := s.buildProbe(ctx); err != nil {
				return err
			}
		}
		var why error
		if plan.health != nil {
			_, why = s.simulation.command(machine.ID, docker.Command{Args: plan.health.Args})
		} else if s.awaitsHealthOf(name) != "" || inheritsTest(config) {
			why = errors.New("the compose file has no test, and a Go service does not use its image")
		}
		if why != nil {
			plan.health, plan.unchecked = nil, true
			s.file.Ignored = append(s.file.Ignored, fmt.Sprintf("%s (%v)", s.file.Field(name, "healthcheck"), why))
		}
	}
	return nil
}

// inheritsTest reports whether a health check of the compose file relies on the image's test.
func inheritsTest(config *types.HealthCheckConfig) bool {
	return config != nil && !config.Disable && len(config.Test) == 0
}

func (p *servicePlan) needsProbe(words []string) bool {
	command, err := p.translate(words)
	return err == nil && command.probe
}

// buildProbe builds the probe. It leaves the probe out if this machine cannot build Go programs.
func (s *System) buildProbe(ctx context.Context) error {
	binary, err := s.simulation.builder.Build(ctx, goprogram.FromText(probeProgram, probe.Source()), nil)
	if failed, is := errors.AsType[*gosim.BuildError](err); is && failed.Machine {
		return nil
	} else if err != nil {
		return fmt.Errorf("build %s: %w", probeProgram, err)
	}
	s.simulation.probe, s.about.Programs[probeProgram] = binary.Path, binary.Hash
	return nil
}

// command returns a command in the form in which a simulated service can run it, or the reason why it cannot.
func (s *simulation) command(id nodes.ID, from docker.Command) (gosim.Command, error) {
	to := gosim.Command{Args: from.Args, Env: from.Env, User: from.User, Dir: from.Dir}
	plan := s.plans[id]
	if plan.runsImage {
		return to, nil
	}
	translated, err := plan.translate(from.Args)
	to.Args, to.Path = translated.args, s.machine(id).Program.Path
	if err == nil && translated.probe {
		if to.Path = s.probe; s.probe == "" {
			err = errors.New("lab needs a Go toolchain to simulate curl, wget and nc")
		}
	}
	return to, err
}
