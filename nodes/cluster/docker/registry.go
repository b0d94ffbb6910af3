package docker

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/cpuguy83/dockercfg"
	"github.com/distribution/reference"
	"github.com/moby/moby/api/pkg/authconfig"
	"github.com/moby/moby/api/types/jsonstream"
	"github.com/moby/moby/api/types/registry"
	"github.com/moby/moby/client"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// This file pulls and builds images through the Docker engine.

// pull pulls an image, with the user's credentials for its registry. platform may be "".
func (e *engine) pull(ctx context.Context, ref, platform string) error {
	named, err := reference.ParseNormalizedNamed(ref)
	if err != nil {
		return err
	}
	options := client.ImagePullOptions{Platforms: parsePlatform(platform)}
	if auth, found := credentials(dockerConfig(), reference.Domain(named)); found {
		if options.RegistryAuth, err = authconfig.Encode(auth); err != nil {
			return err
		}
	}
	messages, err := e.api.ImagePull(ctx, ref, options)
	if err != nil {
		return err
	}
	defer messages.Close()
	_, err = readMessages(messages, io.Discard)
	return err
}

// runBuild builds an image from an archive, writes the builder's output to log, and returns the image's id.
func (e *engine) runBuild(ctx context.Context, files io.Reader, log io.Writer,
	options client.ImageBuildOptions) (string, error) {
	options.Remove, options.ForceRemove = true, true // also the containers of a build that fails or is interrupted
	result, err := e.api.ImageBuild(ctx, files, options)
	if err != nil {
		return "", err
	}
	defer result.Body.Close()
	id, err := readMessages(result.Body, log)
	return cmp.Or(id, options.Tags[0]), err
}

// readMessages reads the engine's reply to a pull or a build. It returns the last image id in the reply, if any.
func readMessages(reply io.Reader, log io.Writer) (id string, err error) {
	for messages := json.NewDecoder(reply); ; {
		var m jsonstream.Message
		if err := messages.Decode(&m); errors.Is(err, io.EOF) {
			return id, nil
		} else if err != nil {
			return "", err
		}
		if m.Error != nil {
			return "", errors.New(m.Error.Message)
		}
		io.WriteString(log, m.Stream)
		var trace []byte
		if m.ID == buildTrace && m.Aux != nil && json.Unmarshal(*m.Aux, &trace) == nil {
			writeStepOutput(log, trace)
		}
		var built struct{ ID string }
		if m.Aux != nil && json.Unmarshal(*m.Aux, &built) == nil {
			id = cmp.Or(built.ID, id)
		}
	}
}

// parsePlatform reads "os/architecture/variant". It returns nil for "".
func parsePlatform(text string) []ocispec.Platform {
	if text == "" {
		return nil
	}
	var p ocispec.Platform
	p.OS, text, _ = strings.Cut(text, "/")
	p.Architecture, p.Variant, _ = strings.Cut(text, "/")
	return []ocispec.Platform{p}
}

// dockerConfig returns the configuration in $DOCKER_AUTH_CONFIG, or else that of the docker command. Without a readable
// configuration, pulls are anonymous.
func dockerConfig() (config dockercfg.Config) {
	if text := os.Getenv("DOCKER_AUTH_CONFIG"); text == "" || json.Unmarshal([]byte(text), &config) != nil {
		config, _ = dockercfg.LoadDefaultConfig()
	}
	return config
}

// credentials returns the user's login for a registry.
func credentials(config dockercfg.Config, host string) (auth registry.AuthConfig, found bool) {
	host = dockercfg.ResolveRegistryHost(host)
	for key := range config.AuthConfigs { // old versions of docker login store a URL
		address := strings.TrimPrefix(strings.TrimPrefix(key, "https://"), "http://")
		if name, _, _ := strings.Cut(address, "/"); name == host {
			host = key
		}
	}
	user, secret, err := config.GetRegistryCredentials(host)
	if user == "" {
		return registry.AuthConfig{ServerAddress: host, IdentityToken: secret}, err == nil && secret != ""
	}
	return registry.AuthConfig{ServerAddress: host, Username: user, Password: secret}, err == nil
}

// allCredentials returns the user's logins by registry, for the base images of a build.
func allCredentials() map[string]registry.AuthConfig {
	config := dockerConfig()
	all := map[string]registry.AuthConfig{}
	hosts := slices.Collect(maps.Keys(config.AuthConfigs))
	for _, host := range slices.AppendSeq(hosts, maps.Keys(config.CredentialHelpers)) {
		if auth, found := credentials(config, host); found {
			all[host] = auth
		}
	}
	return all
}
