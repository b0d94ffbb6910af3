package docker

import (
	"context"
	"fmt"
	"os"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/log"
)

// create creates a container for a service or its sidecar, and returns its id. Nodes are created by testcontainers-go.
// A user's project is not: it may run in a Go test that has its own, process-wide settings for that library.
func (e *engine) create(ctx context.Context, s *service, o client.ContainerCreateOptions) (string, error) {
	if s.node == "" {
		made, err := e.api.ContainerCreate(ctx, o)
		return made.ID, err
	}
	provider, err := e.provider()
	if err != nil {
		return "", err
	}
	request := testcontainers.ContainerRequest{
		Image: o.Config.Image, Name: o.Name, Labels: o.Config.Labels,
		ConfigModifier:     func(c *container.Config) { *c = *o.Config },
		HostConfigModifier: func(h *container.HostConfig) { *h = *o.HostConfig },
	}
	for port := range o.Config.ExposedPorts {
		request.ExposedPorts = append(request.ExposedPorts, port.String())
	}
	made, err := provider.CreateContainer(ctx, request)
	if err != nil {
		return "", err
	}
	return made.GetContainerID(), nil
}

// provide returns a testcontainers provider for the engine. The library would otherwise choose an engine by its own rules, and
// read settings for other projects, such as an image prefix, from the home directory. provide therefore overrides the
// environment while it creates the provider.
func provide(at endpoint, api client.APIClient) (*testcontainers.DockerProvider, error) {
	log.SetDefault(quiet{})
	defer set(map[string]string{
		"HOME": os.DevNull, "USERPROFILE": os.DevNull, "DOCKER_HOST": at.host,
		"TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX": "", "TESTCONTAINERS_PROVIDER": "", "TESTCONTAINERS_SESSION_ID": "",
	})()
	// The library's reaper is an image from a registry that may be unreachable; this package cleans up by label instead. The
	// host override keeps a file /.dockerenv from misleading the library.
	set(map[string]string{"TESTCONTAINERS_RYUK_DISABLED": "true", "TESTCONTAINERS_HOST_OVERRIDE": "127.0.0.1"})
	// Without the name of the default network the library would make one of its own.
	p, err := testcontainers.NewDockerProvider(append(
		testcontainers.Generic2DockerOptions(testcontainers.WithLogger(quiet{})), testcontainers.WithDefaultBridgeNetwork(testcontainers.Bridge))...)
	if err != nil {
		return nil, fmt.Errorf("docker: %w", err)
	}
	p.SetClient(open{api})
	return p, nil
}

type quiet struct{}

func (quiet) Printf(string, ...any) {}

// The type open wraps a Docker client and ignores Close. testcontainers closes its client's connections after each
// call, which would abort the requests of other goroutines.
type open struct{ client.APIClient }

func (open) Close() error { return nil }

// set sets environment variables, and returns a function that restores them.
func set(variables map[string]string) (back func()) {
	before := map[string]*string{}
	for name, value := range variables {
		before[name] = nil
		if old, there := os.LookupEnv(name); there {
			before[name] = &old
		}
		os.Setenv(name, value)
	}
	return func() {
		for name, old := range before {
			if old == nil {
				os.Unsetenv(name)
			} else {
				os.Setenv(name, *old)
			}
		}
	}
}
