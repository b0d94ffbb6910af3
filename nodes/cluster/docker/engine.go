package docker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/holder"
	"faultlab/nodes/host"
)

// An engine is a connection to a Docker engine.
type engine struct {
	// provider is created on first use, because that changes the settings of testcontainers-go for the whole process.
	provider func() (*testcontainers.DockerProvider, error)
	api      client.APIClient
	arch     string // "amd64"
	version  string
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

// network creates the network of a cluster.
func (e *engine) network(ctx context.Context, run string) error {
	_, err := e.api.NetworkCreate(ctx, run, client.NetworkCreateOptions{Driver: "bridge", Labels: labels(run, "")})
	return networkError(err)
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

// A pair holds the two containers of a node: the sidecar and the node's own container.
type pair struct {
	holder, node     string
	ip               netip.Addr
	address, control string // of the node and of its holder, as the lab dials them
	data             mount.Mount
	noPower          string // why its disk cannot lose power, if the engine said so
}

// pair starts both containers of a node: first the sidecar, then the node's own container in the sidecar's network.
func (e *engine) pair(ctx context.Context, run, image string, id nodes.ID, command []string) (pair, error) {
	p, err := e.holder(ctx, run, image, id)
	if err != nil {
		return p, err
	}
	if p.node, err = e.node(ctx, run, image, id, p.holder, command); err != nil {
		return p, err
	}
	return p, e.addresses(ctx, run, &p)
}

var logs = container.LogConfig{Type: "json-file", Config: map[string]string{"max-size": "1m", "max-file": "2"}}

// disk returns the volume of a node, which outlives its containers.
func disk(run string, id nodes.ID) mount.Mount {
	return mount.Mount{
		Type: mount.TypeVolume, Source: run + "-" + string(id), Target: "/data",
		VolumeOptions: &mount.VolumeOptions{Labels: labels(run, id), NoCopy: true}, // empty, whatever an image has there
	}
}

// holder starts the sidecar container, which owns a node's network and disk.
func (e *engine) holder(ctx context.Context, run, image string, id nodes.ID) (pair, error) {
	return e.launchSidecar(ctx, run, image, labels(run, id), disk(run, id), []string{sidecarCommand}, func(*container.HostConfig) {})
}

// writableSidecar starts a sidecar like [engine.holder], but for a node that may run as any user.
func (e *engine) writableSidecar(ctx context.Context, run, image string, id nodes.ID) (pair, error) {
	return e.launchSidecar(ctx, run, image, labels(run, id), disk(run, id), []string{sidecarCommand, "--open"}, func(c *container.HostConfig) {
		c.CapAdd = append(c.CapAdd, "DAC_OVERRIDE", "FOWNER")
	})
}

// launchSidecar starts a sidecar with the given labels, disk and command. The callback "more" may adjust the sidecar's
// host configuration.
func (e *engine) launchSidecar(ctx context.Context, run, image string, labels map[string]string, data mount.Mount, command []string, more func(*container.HostConfig)) (p pair, err error) {
	p.data = data
	p.holder, err = e.start(ctx, testcontainers.ContainerRequest{
		Image: image, Name: run + "-" + labels[labelNode] + "-net", Labels: labels, Networks: []string{run},
		Entrypoint: []string{"/lab"}, Cmd: command, User: "0", // whatever the image is for
		ExposedPorts: []string{port(nodePort), port(holder.Port)},
		HostConfigModifier: func(c *container.HostConfig) {
			c.CapDrop, c.CapAdd = []string{"ALL"}, []string{"NET_ADMIN"}
			c.SecurityOpt = []string{"no-new-privileges"}
			c.Mounts, c.LogConfig, c.ReadonlyRootfs = []mount.Mount{data}, logs, true
			c.PortBindings = network.PortMap{}
			for _, n := range []int{nodePort, holder.Port} {
				c.PortBindings[network.MustParsePort(port(n))] = []network.PortBinding{{HostIP: netip.MustParseAddr("127.0.0.1")}}
			}
			more(c)
		},
	})
	return p, err
}

// node starts a node's own container in the network namespace of its sidecar.
func (e *engine) node(ctx context.Context, run, image string, id nodes.ID, holder string, command []string) (string, error) {
	listen := ":" + strconv.Itoa(nodePort)
	return e.start(ctx, testcontainers.ContainerRequest{
		Image: image, Name: run + "-" + string(id), Labels: labels(run, id), Cmd: append(command, "--listen", listen, "--data", "/data"),
		Env: map[string]string{"LAB_LISTEN": listen, "LAB_DATA": "/data"},
		HostConfigModifier: func(c *container.HostConfig) {
			c.CapDrop, c.SecurityOpt = []string{"ALL"}, []string{"no-new-privileges"}
			c.Mounts, c.LogConfig, c.ReadonlyRootfs = []mount.Mount{disk(run, id)}, logs, true
			c.NetworkMode = container.NetworkMode("container:" + holder)
		},
	})
}

// addresses fills in the IP address and the published ports of p.
func (e *engine) addresses(ctx context.Context, run string, p *pair) error {
	seen, err := e.api.ContainerInspect(ctx, p.holder, client.ContainerInspectOptions{})
	if err != nil {
		return err
	}
	if at := seen.Container.NetworkSettings.Networks[run]; at != nil {
		p.ip = at.IPAddress
	}
	published := func(n int) string {
		for _, b := range seen.Container.NetworkSettings.Ports[network.MustParsePort(port(n))] {
			return net.JoinHostPort("127.0.0.1", b.HostPort)
		}
		return ""
	}
	p.address, p.control = published(nodePort), published(holder.Port)
	if !p.ip.IsValid() || p.address == "" || p.control == "" {
		return errors.New("the Docker engine did not assign the container an address and a port")
	}
	return nil
}

func port(n int) string { return strconv.Itoa(n) + "/tcp" }

// start creates a container and starts it.
func (e *engine) start(ctx context.Context, r testcontainers.ContainerRequest) (id string, err error) {
	provider, err := e.provider()
	if err != nil {
		return "", err
	}
	c, err := provider.CreateContainer(ctx, r)
	if err == nil {
		err = c.Start(ctx)
	}
	if err != nil {
		if portTaken(err) {
			return "", &Cannot{"a port that the Docker engine chose on 127.0.0.1 is in use (" + oneLine(err.Error()) + ")", "run it again, or free the port"}
		}
		return "", err
	}
	return c.GetContainerID(), nil
}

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

// stop sends SIGTERM to a node's process, kills it after stopTimeout seconds, and returns when it has exited.
func (e *engine) stop(ctx context.Context, id string) error {
	timeout := stopTimeout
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
		if !strings.Contains(err.Error(), "unable to freeze") {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(pauseAgain):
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

// An exit describes how a process ended.
type exit struct {
	status int
	text   string // includes the end of its standard error
}

// exited returns how a container's process ended, and false if it still runs or cannot be inspected.
func (e *engine) exited(ctx context.Context, id string) (exit, bool) {
	c, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil || c.Container.State == nil || c.Container.State.Running {
		return exit{}, false
	}
	x := exit{status: c.Container.State.ExitCode}
	x.text = fmt.Sprintf("exited unexpectedly with status %d", x.status)
	if c.Container.State.OOMKilled {
		x.text += " (out of memory)"
	}
	if crash, last := host.LastWords(e.stderr(ctx, id, c.Container.State.StartedAt)); crash != "" {
		x.text = crash
	} else if last != "" {
		x.text += ": " + last
	}
	return x, true
}

// ended is like [engine.exited], but waits about 1 s for the exit. It is used after the connection to a process broke.
func (e *engine) ended(ctx context.Context, id string) (exit, bool) {
	for range 20 {
		if x, gone := e.exited(ctx, id); gone {
			return x, true
		}
		select {
		case <-ctx.Done():
		case <-time.After(50 * time.Millisecond):
		}
	}
	return exit{}, false
}

const (
	stderrMax = 500 // lines
)

// stderr returns the last lines that a container wrote to standard error since the given start time.
func (e *engine) stderr(ctx context.Context, id, started string) string {
	logs, err := e.api.ContainerLogs(ctx, id, client.ContainerLogsOptions{ShowStderr: true, Tail: strconv.Itoa(stderrMax), Since: started})
	if err != nil {
		return ""
	}
	defer logs.Close()
	var text strings.Builder
	stdcopy.StdCopy(&text, &text, logs)
	return strings.TrimSpace(text.String())
}

// remove removes everything that a cluster started. The engine may still create a resource after its request was cancelled, so
// remove repeats until it finds nothing.
func (e *engine) remove(ctx context.Context, run string) error {
	for {
		gone, err := e.sweep(ctx, client.Filters{}.Add("label", labelRun+"="+run), func(map[string]string) bool { return true })
		if err == nil && len(gone) == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(sweepAgain):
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
