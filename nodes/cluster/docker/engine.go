package docker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"faultlab/nodes"
)

// An engine is a connection to a Docker engine.
type engine struct {
	// provider is created on first use, because that changes the settings of testcontainers-go for the whole process.
	provider func() (*testcontainers.DockerProvider, error)
	api      client.APIClient
	arch     string // "amd64"
	version  string
	podman   bool
}

// Docker labels on all resources that lab creates.
const (
	labelRun   = "faultlab.run"   // which of a lab's clusters it belongs to
	labelOwner = "faultlab.owner" // the process that started it, see owner
	labelNode  = "faultlab.node"
	labelDisk  = "faultlab.disk" // a disk is mounted there by a process in a container, which must unmount it
	labelImage = "faultlab.image"
)

const (
	apiMin        = "1.41"          // of engine 20.10
	answerTimeout = 5 * time.Second // for the engine to report its version
)

// connect connects to the engine. The error is a *Cannot if there is no usable engine.
func connect(ctx context.Context) (*engine, error) {
	at, err := findEngine()
	if err != nil {
		return nil, err
	}
	api, err := client.New(append(at.with, client.WithHost(at.host))...)
	if err != nil {
		return nil, noEngine(at, err)
	}
	e := &engine{api: api}
	soon, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	v, err := api.ServerVersion(soon, client.ServerVersionOptions{})
	if err != nil {
		return nil, noEngine(at, err)
	}
	e.arch, e.version = v.Arch, v.Version
	for _, component := range v.Components {
		e.podman = e.podman || component.Name == "Podman Engine"
	}
	switch {
	case v.Os != "linux":
		return nil, &Cannot{"the Docker engine runs " + v.Os + " containers", "switch it to Linux containers"}
	case older(v.APIVersion, apiMin):
		return nil, &Cannot{
			fmt.Sprintf("the Docker engine %s is too old (its API is %s, and at least %s is needed)",
				v.Version, v.APIVersion, apiMin),
			"install engine 20.10 or later",
		}
	}
	if host := e.api.DaemonHost(); strings.HasPrefix(host, "tcp://") {
		name, _, _ := net.SplitHostPort(strings.TrimPrefix(host, "tcp://"))
		if ip := net.ParseIP(name); name != "localhost" && (ip == nil || !ip.IsLoopback()) {
			return nil, remoteEngineError(host)
		}
	}
	e.provider = sync.OnceValues(func() (*testcontainers.DockerProvider, error) { return provide(at, api) })
	return e, nil
}

// noEngine turns a connection error into a one-sentence explanation and a remedy.
func noEngine(at endpoint, err error) *Cannot {
	text, socket := err.Error(), at.host
	if at.from != "" && at.from != "DOCKER_HOST" {
		socket += " (from " + at.from + ")"
	}
	switch {
	case strings.Contains(text, "permission denied"):
		return &Cannot{
			"you have no permission to use the Docker engine at " + socket,
			"run: sudo usermod -aG docker $USER, and log in again",
		}
	case strings.Contains(text, "unable to parse docker host"):
		return &Cannot{
			at.from + "=" + at.host + " is not a valid Docker address",
			"set it to unix:///var/run/docker.sock or tcp://HOST:PORT, or unset it",
		}
	case strings.Contains(text, "TLS") || strings.Contains(text, "x509:") || strings.Contains(text, "tls:"):
		return &Cannot{
			"the TLS connection to the Docker engine at " + socket + " failed: " + oneLine(text),
			"set DOCKER_CERT_PATH to the folder of its ca.pem, cert.pem and key.pem, or unset DOCKER_TLS_VERIFY",
		}
	case strings.Contains(text, "supported API version"):
		return &Cannot{"the Docker engine at " + socket + " is too old: " + oneLine(text), "install engine 20.10 or later"}
	}
	if runtime.GOOS != "linux" {
		return &Cannot{"no Docker engine answers at " + socket, "install and start one, such as Docker Desktop, or set DOCKER_HOST"}
	}
	return &Cannot{"no Docker engine answers at " + socket, "install one and start it (sudo systemctl start docker), or set DOCKER_HOST"}
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// older reports whether version a is older than b. Both have the form MAJOR.MINOR.
func older(a, b string) bool {
	number := func(v string) int {
		major, minor, _ := strings.Cut(v, ".")
		x, _ := strconv.Atoi(major)
		y, _ := strconv.Atoi(minor)
		return x*1000 + y
	}
	return number(a) < number(b)
}

// newRun returns a unique name for a cluster's resources that is short enough for a host name.
func newRun() string {
	return fmt.Sprintf("lab-%s-%d", strconv.FormatInt(time.Now().UnixNano()/1000, 36), os.Getpid())
}

func labels(run string, id nodes.ID) map[string]string {
	l := map[string]string{labelRun: run, labelOwner: owner()}
	if id != "" {
		l[labelNode] = string(id)
	}
	return l
}

// networkError explains why a network was not created. It returns nil for nil.
func networkError(err error) error {
	if err != nil && (strings.Contains(err.Error(), "address pool") || strings.Contains(err.Error(), "subnet")) {
		return &Cannot{"the Docker engine has no subnet left for a network (" + oneLine(err.Error()) + ")", "run: docker network prune"}
	}
	if err != nil {
		return fmt.Errorf("docker: create a network: %w", err)
	}
	return nil
}

var logs = container.LogConfig{Type: "json-file", Config: map[string]string{"max-size": "1m", "max-file": "2"}}

// portTaken reports whether a container did not start because a port that it publishes is in use.
func portTaken(err error) bool {
	text := err.Error()
	return strings.Contains(text, "port is already allocated") || strings.Contains(text, "address already in use")
}

// discard removes a container and its anonymous volumes, even if it runs.
func (e *engine) discard(ctx context.Context, id string) error {
	_, err := e.api.ContainerRemove(ctx, id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
	return absent(err)
}

// wait blocks until a container has stopped, and returns its exit status.
func (e *engine) wait(ctx context.Context, id string) (int, error) {
	wait := e.api.ContainerWait(ctx, id, client.ContainerWaitOptions{Condition: container.WaitConditionNotRunning})
	select {
	case result := <-wait.Result:
		return int(result.StatusCode), nil
	case err := <-wait.Error:
		return 0, err
	}
}

// kill ends a node's process with SIGKILL and returns when it is gone. It is a no-op if there is none.
func (e *engine) kill(ctx context.Context, id string) error {
	_, err := e.api.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: "SIGKILL"})
	if err == nil || stoppedAlready(err) {
		return nil
	}
	// An engine may refuse or fail to kill a paused container.
	if _, again := e.api.ContainerUnpause(ctx, id, client.ContainerUnpauseOptions{}); again != nil {
		return err
	}
	_, err = e.api.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: "SIGKILL"})
	if stoppedAlready(err) {
		return nil
	}
	return err
}

// stop sends SIGTERM to a node's process, kills it after 3 s, and returns when it has exited.
func (e *engine) stop(ctx context.Context, id string) error {
	timeout := 3
	e.unpause(ctx, id)
	_, err := e.api.ContainerStop(ctx, id, client.ContainerStopOptions{Timeout: &timeout})
	return err
}

func stoppedAlready(err error) bool {
	return err != nil && (errdefs.IsNotFound(err) || strings.Contains(err.Error(), "is not running"))
}

func (e *engine) boot(ctx context.Context, id string) error {
	_, err := e.api.ContainerStart(ctx, id, client.ContainerStartOptions{})
	return err
}

// pause freezes a container. It retries, because a process that waits for a slow disk cannot be frozen until the disk responds.
func (e *engine) pause(ctx context.Context, id string) error {
	for {
		_, err := e.api.ContainerPause(ctx, id, client.ContainerPauseOptions{})
		if err == nil || strings.Contains(err.Error(), "already paused") {
			return nil
		}
		if !strings.Contains(err.Error(), "unable to freeze") || sleep(ctx, pauseAgain) != nil {
			return err
		}
	}
}

const pauseAgain = 20 * time.Millisecond

func (e *engine) unpause(ctx context.Context, id string) error {
	_, err := e.api.ContainerUnpause(ctx, id, client.ContainerUnpauseOptions{})
	if err != nil && strings.Contains(err.Error(), "is not paused") {
		return nil
	}
	return err
}

// localPid returns the id of a container's first process, or 0 if that process is not visible from this one.
func (e *engine) localPid(ctx context.Context, id string) int {
	c, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil || c.Container.State == nil {
		return 0
	}
	pid := c.Container.State.Pid
	if groups, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid)); !strings.Contains(string(groups), c.Container.ID) {
		return 0 // the engine runs in a virtual machine or in another namespace
	}
	return pid
}

// remove removes everything that a cluster started. The engine may still create a resource after its request was cancelled, so
// remove repeats until it finds nothing.
func (e *engine) remove(ctx context.Context, run string) error {
	for {
		gone, err := e.sweep(ctx, client.Filters{}.Add("label", labelRun+"="+run), func(map[string]string) bool { return true })
		if err == nil && len(gone) == 0 || sleep(ctx, sweepAgain) != nil {
			return err
		}
	}
}

const sweepAgain = 100 * time.Millisecond // after a sweep that found something, or failed

// sweep removes the containers, networks and volumes that match both the filter "which" and the predicate "ours". It
// returns their names.
func (e *engine) sweep(ctx context.Context, which client.Filters, ours func(labels map[string]string) bool) (gone []string, err error) {
	list, err := e.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: which})
	if err != nil {
		return nil, fmt.Errorf("docker: list containers: %w", err)
	}
	var containers, networks, volumes, mounting []string
	mounted := map[string]bool{} // volumes
	for _, c := range list.Items {
		if ours(c.Labels) {
			if c.Labels[labelDisk] != "" {
				mounting = append(mounting, c.ID)
			}
			containers = append(containers, c.ID)
			gone = append(gone, "container "+strings.TrimPrefix(strings.Join(c.Names, " "), "/"))
		}
	}
	inParallel(mounting, func(id string) error { return e.stop(ctx, id) }) // so that they unmount; what they leave is looked for below
	err = inParallel(containers, func(id string) error {
		_, err := e.api.ContainerRemove(ctx, id, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
		if err != nil && strings.Contains(err.Error(), "already in progress") {
			for range 100 { // another lab process is removing it; wait until it is gone
				if _, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{}); errdefs.IsNotFound(err) {
					return nil
				}
				time.Sleep(50 * time.Millisecond)
			}
		}
		return absent(err)
	})
	if err != nil {
		return nil, fmt.Errorf("docker: remove containers: %w", err)
	}
	nets, err := e.api.NetworkList(ctx, client.NetworkListOptions{Filters: which})
	if err != nil {
		return nil, fmt.Errorf("docker: list networks: %w", err)
	}
	for _, n := range nets.Items {
		if ours(n.Labels) {
			networks = append(networks, n.ID)
			gone = append(gone, "network "+n.Name)
		}
	}
	vols, err := e.api.VolumeList(ctx, client.VolumeListOptions{Filters: which})
	if err != nil {
		return nil, fmt.Errorf("docker: list volumes: %w", err)
	}
	for _, v := range vols.Items {
		if ours(v.Labels) {
			volumes = append(volumes, v.Name)
			mounted[v.Name] = v.Labels[labelDisk] != ""
			gone = append(gone, "volume "+v.Name)
		}
	}
	return gone, errors.Join(
		inParallel(networks, func(id string) error {
			_, err := e.api.NetworkRemove(ctx, id, client.NetworkRemoveOptions{})
			return absent(err)
		}),
		inParallel(volumes, func(id string) error {
			if mounted[id] {
				return e.removeMounted(ctx, id)
			}
			_, err := e.api.VolumeRemove(ctx, id, client.VolumeRemoveOptions{Force: true})
			return absent(err)
		}),
	)
}

// absent returns nil for a not-found error, and otherwise err.
func absent(err error) error {
	if errdefs.IsNotFound(err) {
		return nil
	}
	return err
}
