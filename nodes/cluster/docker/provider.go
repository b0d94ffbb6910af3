package docker

import (
	"fmt"
	"os"

	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/log"
)

// provide returns what makes containers at an engine. The library would choose an engine by rules of its
// own, and takes settings from the home folder that are meant for other projects, as a prefix of all images: so it finds
// neither there while it looks.
func provide(at endpoint, api client.APIClient) (*testcontainers.DockerProvider, error) {
	log.SetDefault(quiet{})
	defer set(map[string]string{"HOME": os.DevNull, "USERPROFILE": os.DevNull, "DOCKER_HOST": at.host, "TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX": ""})()
	// The library's own cleaner is an image from a registry, which may be out of reach; package docker cleans up by label. A
	// file /.dockerenv would lead it astray.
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

// An open client is closed by nobody. The library closes its client's connections at the end of each call, and with them
// the request that another goroutine may just be making on one.
type open struct{ client.APIClient }

func (open) Close() error { return nil }

// set changes variables of the environment, and returns what changes them back.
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
