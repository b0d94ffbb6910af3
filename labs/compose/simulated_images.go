package compose

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/moby/moby/api/types/container"

	"faultlab/labs"
	"faultlab/labs/compose/internal/image"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
)

// This file makes the simulated services that have no Go program run their images, as Docker would.

// loadImages completes the description of each service that runs an image.
func (s *System) loadImages(ctx context.Context) error {
	loader := image.NewLoader(s.file.Project, s.options.Progress)
	for i := range s.simulation.services {
		machine := &s.simulation.services[i]
		plan := s.simulation.plans[machine.ID]
		if !plan.runsImage {
			continue
		}
		if err := needOrdinary(); err != nil {
			return err
		}
		service := s.file.Project.Services[string(machine.ID)]
		loaded, err := loader.Load(ctx, service)
		if err != nil {
			return invalidStart(err)
		}
		applyImage(loaded, service, machine)
		if len(machine.Program.Args) == 0 {
			return &labs.Invalid{Err: s.file.Errorf(s.file.Field(service.Name, ""),
				"the image has no entry point and no command: give the service a command")}
		}
		plan.image = loaded
		plan.digest, plan.stopSignal = loaded.Digest, loaded.Config.StopSignal
		plan.health = docker.NewHealthCheck(healthConfigOf(loaded), loaded.Config.Shell, service.HealthCheck)
	}
	return s.checkAwaitedHealth()
}

// needOrdinary returns an error if this machine can simulate only programs from lab build.
func needOrdinary() error {
	if err := gosim.OrdinaryAvailable(); err != nil {
		return &labs.Unsupported{Why: err.Error()}
	}
	return nil
}

// applyImage combines the configuration of an image with that of a service.
func applyImage(from *image.Image, service types.ServiceConfig, to *gosim.Service) {
	config := from.Config
	env := map[string]string{"PATH": searchPath, "HOSTNAME": to.Hostname}
	maps.Copy(env, types.NewMapping(config.Env))
	for name, value := range service.Environment {
		if delete(env, name); value != nil {
			env[name] = *value
		}
	}
	to.Root = from.Root
	to.Mounts = slices.DeleteFunc(to.Mounts, func(m gosim.Mount) bool { return m.Plain }) // the image has its own files
	to.Program.Args, to.Program.Env = commandOf(service, config.Entrypoint, config.Cmd), environmentList(env)
	to.Program.Dir = path.Join("/", cmp.Or(service.WorkingDir, config.WorkingDir))
	to.Program.User = cmp.Or(service.User, config.User)
	for _, target := range slices.Sorted(maps.Keys(config.Volumes)) {
		volume := gosim.Mount{Target: path.Join("/", target)}
		if !slices.ContainsFunc(to.Mounts, func(m gosim.Mount) bool { return m.Target == volume.Target }) {
			to.Mounts = append(to.Mounts, volume)
		}
	}
}

// commandOf returns the command line of a service whose image has this entry point and command.
func commandOf(service types.ServiceConfig, entrypoint, command []string) []string {
	if service.Entrypoint != nil {
		entrypoint, command = service.Entrypoint, nil
	}
	if len(service.Command) > 0 {
		command = service.Command
	}
	return slices.Concat(entrypoint, command)
}

// healthConfigOf returns the health check of an image, or nil if it has none.
func healthConfigOf(from *image.Image) *container.HealthConfig {
	h := from.Config.Healthcheck
	if h == nil {
		return nil
	}
	return &container.HealthConfig{
		Test: h.Test, Interval: h.Interval, Timeout: h.Timeout, StartPeriod: h.StartPeriod, Retries: h.Retries,
	}
}

// checkAwaitedHealth returns an error if a service waits for the health of an image that has no health check.
func (s *System) checkAwaitedHealth() error {
	for _, machine := range s.simulation.services {
		plan, name := s.simulation.plans[machine.ID], string(machine.ID)
		if waiter := s.awaitsHealthOf(name); waiter != "" && plan.runsImage && plan.health == nil {
			return &labs.Invalid{Err: s.file.Errorf(s.file.Field(waiter, "depends_on"),
				"%s waits until %s is healthy, but %[2]s has no health check", waiter, name)}
		}
	}
	return nil
}

// awaitsHealthOf returns the first service that depends on the health of another, or "" if there is none.
func (s *System) awaitsHealthOf(name string) string {
	for _, other := range s.file.Project.ServiceNames() {
		if s.file.Project.Services[other].DependsOn[name].Condition == types.ServiceConditionHealthy {
			return other
		}
	}
	return ""
}

// imageDigests returns the digest of each simulated image, by the name of its service. It returns nil if there is none.
func (s *simulation) imageDigests() (digests map[string]string) {
	for id, plan := range s.plans {
		if !plan.runsImage {
			continue
		}
		if digests == nil {
			digests = map[string]string{}
		}
		digests[string(id)] = plan.digest
	}
	return digests
}
