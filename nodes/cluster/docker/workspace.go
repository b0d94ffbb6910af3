package docker

import (
	"context"
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// This file describes containers that take the place of this machine: for lab itself, and for the client of a compose
// file.

// The environment variables that control workspaces.
const (
	// ContainerEnv is "always" to use a workspace also where none is needed, "never" to use none, or "auto" or empty.
	ContainerEnv = "LAB_CONTAINER"
	// ContainerImageEnv names the image of a workspace.
	ContainerImageEnv = "LAB_CONTAINER_IMAGE"
)

// WorkspacePolicy returns the setting of [ContainerEnv].
func WorkspacePolicy() (always, never bool, err error) {
	text := strings.ToLower(strings.TrimSpace(os.Getenv(ContainerEnv)))
	if !slices.Contains([]string{"", "auto", "always", "never"}, text) {
		return false, false, fmt.Errorf("%s=%s: it must be auto, always or never", ContainerEnv, os.Getenv(ContainerEnv))
	}
	return text == "always", text == "never", nil
}

// A Workspace is a Linux container with some folders of this machine, and the environment of this process. The files
// that it writes belong to the user of this process. It has no capabilities that its job does not need.
type Workspace struct {
	Dir     string // the working directory, on this machine
	Folders []Folder
	Env     map[string]string // is added to the environment
	// Programs are the scripts and executables of the user that the image must be able to run; see workspaceImage.
	Programs []string
	// Tools are the names of the installed commands that the image must have, such as javac.
	Tools []string
	// Private lists top-level folders that start as empty file systems, with only the Folders below them. If there are any,
	// [Workspace.RunLab] runs lab as root, so that it can close these folders and start programs as other users. The files
	// that it writes may then belong to root.
	Private []string
	// Progress receives a short description of each slow step, and "" when the container starts. It may be nil.
	Progress func(step string)
}

func (w Workspace) progress(step string) {
	if w.Progress != nil {
		w.Progress(step)
	}
}

// An Installation describes the Docker engine.
type Installation struct {
	Arch string // "arm64"
	// Isolated is true if this machine usually has no route to the containers, because the engine is rootless or runs
	// in a virtual machine.
	Isolated bool
	// User is the user in a container, as UID:GID, whose files belong to the user of this process.
	User string
}

// FindInstallation describes the engine. The error is a *Cannot if there is no usable engine.
func FindInstallation(ctx context.Context) (Installation, error) {
	e, err := connect(ctx)
	if err != nil {
		return Installation{}, err
	}
	defer e.api.Close()
	return e.installation(ctx)
}

func (e *engine) installation(ctx context.Context) (Installation, error) {
	seen, err := e.api.Info(ctx, client.InfoOptions{})
	if err != nil {
		return Installation{}, fmt.Errorf("docker: describe the engine: %w", err)
	}
	found := classifyEngine(runtime.GOOS, seen.Info.OperatingSystem, seen.Info.SecurityOptions)
	found.Arch = e.arch
	return found, nil
}

// classifyEngine interprets the operating system and the security options that an engine reports to a lab on goos.
func classifyEngine(goos, system string, security []string) Installation {
	desktop := strings.HasPrefix(system, "Docker Desktop")
	rootless := slices.Contains(security, "name=rootless")
	found := Installation{User: fmt.Sprintf("%d:%d", os.Getuid(), os.Getgid())}
	found.Isolated = desktop || rootless || goos != "linux" && system != "OrbStack" // OrbStack routes to its containers
	// Under WSL, Docker Desktop keeps the ids of users. Elsewhere these engines map root to the user.
	if rootless || goos == "windows" || desktop && os.Getenv("WSL_DISTRO_NAME") == "" {
		found.User = "0:0"
	}
	return found
}

// workspaceTemp is the folder for the temporary files of a workspace. /tmp may be one of the user's folders, and /.lab
// may be private.
const workspaceTemp = "/.lab-tmp"

// workspaceOptions returns the configuration of a workspace without a network, in which lab runs with args.
func (e *engine) workspaceOptions(ctx context.Context, w Workspace, run string, args []string) (
	o client.ContainerCreateOptions, err error) {
	installed, err := e.installation(ctx)
	if err != nil {
		return o, err
	}
	mounts, err := workspaceMounts(w.Folders)
	if err != nil {
		return o, err
	}
	image, err := e.workspaceImage(ctx, w)
	if err != nil {
		return o, err
	}
	o.Config = &container.Config{
		Image: image, Entrypoint: []string{"/lab"}, Cmd: args, Labels: labels(run, ""), User: installed.User,
		WorkingDir: ContainerPath(w.Dir), Env: w.environment(os.Environ()),
		Healthcheck: &container.HealthConfig{Test: []string{"NONE"}},
	}
	o.HostConfig = &container.HostConfig{
		Mounts: mounts, Tmpfs: map[string]string{workspaceTemp: "exec,mode=1777"}, NetworkMode: "none",
		CapDrop: []string{"ALL"}, SecurityOpt: []string{"no-new-privileges", "label=disable"}, // SELinux would hide the folders
		UsernsMode: "host", Init: ptr(true), LogConfig: container.LogConfig{Type: "none"},
	}
	return o, nil
}

// environment returns the variables of a workspace. outer has those of this machine.
func (w Workspace) environment(outer []string) (env []string) {
	all := map[string]string{}
	for _, entry := range outer {
		if name, value, _ := strings.Cut(entry, "="); name != "" && !describesMachine(name) {
			all[name] = value
		}
	}
	home, _ := os.UserHomeDir() // a compose file may contain ~
	all["HOME"], all["PWD"], all["TMPDIR"] = ContainerPath(home), ContainerPath(w.Dir), workspaceTemp
	maps.Copy(all, w.Env)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		env = append(env, name+"="+all[name])
	}
	return env
}

// describesMachine reports whether an environment variable names programs, folders or locales of this machine.
func describesMachine(name string) bool {
	name = strings.ToUpper(name) // Windows has Path
	prefixes := []string{"DYLD_", "LD_", "LC_", "XDG_", "PYENV_", "CONDA_"}
	names := []string{
		"PATH", "TMP", "TEMP", "LANG", "SHELL", "JAVA_HOME", "VIRTUAL_ENV", "PYTHONHOME", "PYTHONPATH", "SSL_CERT_FILE",
		"SSL_CERT_DIR", "DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_CONFIG", "DOCKER_CERT_PATH", "DOCKER_TLS_VERIFY",
		"GOROOT", "GOPATH", "GOBIN", "GOENV", "GOTMPDIR", "GOCACHEPROG",
	}
	return slices.Contains(names, name) ||
		slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// workspaceError explains why the engine did not create or start a workspace.
func workspaceError(err error) error {
	return &Cannot{
		"the container does not start: " + engineMessage(err),
		"if the message names a folder, share that folder with the Docker engine (in Docker Desktop: Settings, Resources)",
	}
}
