package compose

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/labs"
	"faultlab/labs/compose/internal/file"
	"faultlab/labs/compose/internal/goprogram"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
)

// This file builds the images of services that name only a Go program.

// builtImages describes the images that lab has built from Go programs. Their names depend only on their content.
type builtImages struct {
	all      []string
	upgrades map[string]string // by the value of x-lab.upgrade; "" until the image is built
	linksSDK bool
}

func lacksImage(s types.ServiceConfig) bool { return s.Image == "" && s.Build == nil }

// checkUpgrade returns an error unless containers can be upgraded to text: an image, or a Go program that lab builds.
func (s *System) checkUpgrade(text string) error {
	_, built := s.built.upgrades[text]
	if s.file.Simulated || built || file.IsImage(text) {
		return nil
	}
	return fmt.Errorf("%q is not a valid image name; lab builds a Go program for an upgrade only if "+
		"x-lab.upgrade names it for a service without an image", text)
}

// planUpgradeImages finds the Go programs in x-lab.upgrade that need an image, and validates the other values.
func (s *System) planUpgradeImages() error {
	s.built.upgrades = map[string]string{}
	for name, text := range s.file.Settings.Upgrade {
		if lacksImage(s.file.Project.Services[name]) && goprogram.Exists(s.dir(), text) {
			s.built.upgrades[text] = ""
		}
	}
	for _, text := range s.upgradeImages() {
		if err := s.checkUpgrade(text); err != nil {
			return &labs.Invalid{Err: s.file.Errorf("x-lab.upgrade", "%w", err)}
		}
	}
	return nil
}

// buildImages changes each service that lacks an image, so that its container runs what the simulator would run.
func (s *System) buildImages(ctx context.Context) error {
	project := s.file.Project
	names := slices.DeleteFunc(project.ServiceNames(), func(name string) bool { return !lacksImage(project.Services[name]) })
	if s.file.Simulated {
		return nil
	}
	if err := s.planUpgradeImages(); err != nil || s.options.PlanOnly || len(names) == 0 {
		return err
	}
	builder, err := goprogram.NewBuilder(s.options.Progress)
	if err != nil {
		return err
	}
	defer builder.Close()
	for _, name := range names {
		var machine gosim.Service
		plan, err := s.planService(name, &machine)
		if err == nil && plan.delay > 0 {
			err = s.file.Errorf(s.file.Field(name, "command"), "the container of a Go service has no shell to run sleep: "+
				"use the simulator, or give the service an image")
		}
		if err != nil {
			return &labs.Invalid{Err: err}
		}
		n := plan.program
		image, err := s.buildImage(ctx, builder, n)
		if err != nil {
			return err
		}
		s.useImage(image, machine)

		if text := s.file.Settings.Upgrade[name]; text != "" && goprogram.Exists(s.dir(), text) {
			n.field = "x-lab.upgrade"
			if n.source, err = goprogram.Find(s.dir(), text); err != nil {
				return &labs.Invalid{Err: s.file.Errorf(n.field, "%w", err)}
			}
			if s.built.upgrades[text], err = s.buildImage(ctx, builder, n); err != nil {
				return err
			}
		}
	}
	return nil
}

// useImage makes a Go service run the image that was built for it, with the arguments of its simulated machine.
func (s *System) useImage(image string, machine gosim.Service) {
	name := string(machine.ID)
	service := s.file.Project.Services[name]
	service.Image, service.PullPolicy = image, types.PullPolicyNever
	service.Entrypoint, service.Command = nil, machine.Program.Args[1:]
	service.Hostname = machine.Hostname
	s.file.Project.Services[name] = service
	s.dropHealthCheck(name)
}

func (s *System) buildImage(ctx context.Context, builder *goprogram.Builder, n need) (string, error) {
	program, err := builder.BuildNative(ctx, n.source)
	if err != nil {
		return "", s.buildError(n, err)
	}
	image, err := docker.Build(ctx, docker.Recipe{Program: program, Static: true})
	s.built.all = append(s.built.all, image)
	s.built.linksSDK = s.built.linksSDK || linksSDK(program)
	return image, err
}

// dropHealthCheck removes the health check of a service whose image has no program that could run the check.
func (s *System) dropHealthCheck(name string) {
	services := s.file.Project.Services
	if service := services[name]; service.HealthCheck != nil {
		s.file.Ignored = append(s.file.Ignored, "healthcheck (the image of an x-lab-go service has only its program)")
		service.HealthCheck = nil
		services[name] = service
	}
	for _, other := range services {
		if d := other.DependsOn[name]; d.Condition == types.ServiceConditionHealthy {
			d.Condition = types.ServiceConditionStarted
			other.DependsOn[name] = d
		}
	}
}

// Use makes a service run an image, or a Go program of x-lab.upgrade, from its next boot on; see nemesis.Builds.
func (c *cluster) Use(ctx context.Context, id nodes.ID, text string) error {
	return c.Compose.Use(ctx, id, cmp.Or(c.system.built.upgrades[text], text))
}
