package docker

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/moby/moby/client"
)

// An endpoint is the address of an engine and the options for connecting to it.
type endpoint struct {
	host string // unix:///var/run/docker.sock
	from string // the setting that named it, as the end of a sentence; "" for a default
	with []client.Opt
}

// findEngine returns the engine that the docker command uses: that of DOCKER_HOST, that of the current context, or the local
// one.
func findEngine() (endpoint, error) {
	if host := os.Getenv("DOCKER_HOST"); host != "" {
		return endpoint{host: host, from: "DOCKER_HOST", with: []client.Opt{client.FromEnv}}, nil
	}
	home, _ := os.UserHomeDir()
	folder := os.Getenv("DOCKER_CONFIG")
	if folder == "" {
		folder = filepath.Join(home, ".docker")
	}
	name := os.Getenv("DOCKER_CONTEXT")
	if name == "" {
		var config struct{ CurrentContext string }
		if text, err := os.ReadFile(filepath.Join(folder, "config.json")); err == nil {
			if err := json.Unmarshal(text, &config); err != nil {
				return endpoint{}, &Cannot{fmt.Sprintf("%s cannot be read: %v", filepath.Join(folder, "config.json"), err), "correct it, or set DOCKER_HOST"}
			}
		}
		name = config.CurrentContext
	}
	if name != "" && name != "default" {
		return ofContext(folder, name)
	}
	// Rootless Docker and Docker Desktop may have no socket at the usual path.
	for _, socket := range []string{"/var/run/docker.sock", os.Getenv("XDG_RUNTIME_DIR") + "/docker.sock", filepath.Join(home, ".docker/run/docker.sock"), filepath.Join(home, ".docker/desktop/docker.sock")} {
		if _, err := os.Stat(socket); err == nil {
			return endpoint{host: "unix://" + socket}, nil
		}
	}
	return endpoint{host: client.DefaultDockerHost}, nil
}

// ofContext reads the endpoint of the named Docker context from the configuration files of the docker command.
func ofContext(folder, name string) (endpoint, error) {
	sum := sha256.Sum256([]byte(name))
	id := hex.EncodeToString(sum[:])
	var context struct {
		Endpoints map[string]struct {
			Host          string
			SkipTLSVerify bool
		}
	}
	text, err := os.ReadFile(filepath.Join(folder, "contexts", "meta", id, "meta.json"))
	if err == nil {
		err = json.Unmarshal(text, &context)
	}
	at := context.Endpoints["docker"]
	if err == nil && at.Host == "" {
		err = errors.New("it has no Docker endpoint")
	}
	if err != nil {
		return endpoint{}, &Cannot{fmt.Sprintf("the Docker context %q cannot be used: %v", name, err), "choose another: docker context use default"}
	}
	if strings.HasPrefix(at.Host, "ssh://") {
		return endpoint{}, remoteEngineError(at.Host)
	}
	e := endpoint{host: at.Host, from: fmt.Sprintf("the context %q", name)}
	files := map[string]string{}
	for _, file := range []string{"ca.pem", "cert.pem", "key.pem"} {
		path := filepath.Join(folder, "contexts", "tls", id, "docker", file)
		if _, err := os.Stat(path); err == nil {
			files[file] = path
		}
	}
	if len(files) > 0 && !at.SkipTLSVerify {
		e.with = append(e.with, client.WithTLSClientConfig(files["ca.pem"], files["cert.pem"], files["key.pem"]))
	}
	return e, nil
}

// remoteEngineError returns the error for an engine on another machine.
func remoteEngineError(host string) *Cannot {
	return &Cannot{
		"the Docker engine at " + host + " is on another machine, but lab connects to nodes on 127.0.0.1",
		"run lab on that machine, or select the local engine (DOCKER_HOST, docker context use default)",
	}
}
