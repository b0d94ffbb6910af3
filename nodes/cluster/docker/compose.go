package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/internal/holder"
	"faultlab/nodes/cluster/internal/silent"
	"faultlab/nodes/cluster/internal/starve"
	"faultlab/nodes/cluster/live"
	"faultlab/nodes/internal/crashfs"
)

const (
	defaultStartWithin = 3 * time.Minute
	// engineTimeout is the timeout for one operation of the Docker engine or a sidecar. It is long so that a run does
	// not fail just because the machine is busy.
	engineTimeout = 2 * time.Minute
)

// A Compose is a running compose project, or a group of adopted containers. A node's id is the name of its service.
//
// Begin, Run, Close and the methods that inject faults must be called from the goroutine of the event loop. Exec, Exited,
// Hosts, Published, Ready, Running and Volumes may be called from any goroutine.
type Compose struct {
	*live.Loop
	spec     nodes.Spec
	project  *types.Project // nil if the containers are adopted
	options  ComposeOptions
	engine   *engine
	run      string // the label of everything that belongs to this cluster
	guard    *guard
	services []*service // in the order of their names
	index    map[nodes.ID]*service

	sidecarImage string
	can          holder.Abilities
	clients      *clientLinks
	waits        starve.Monitor // of the services, and of the sidecars that serve their files

	lifetime   context.Context // ends at Close
	end        context.CancelFunc
	background sync.WaitGroup // the goroutines that follow and restart containers

	reporting sync.Mutex // held during a call of options.Progress
	creating  sync.Mutex // held while a container with a shared volume is created
	linking   sync.Mutex // held while packet rules are sent
	probes    uint64     // guarded by linking

	crashes []*nodes.Broken // that Run has not returned yet; only the event loop uses this

	probingImage sync.Mutex
	preloads     map[string]preload // by image id; guarded by probingImage

	mu      sync.Mutex              // guards the fields below, and the changing fields of all services
	abort   context.CancelCauseFunc // ends the start; nil once the start is over
	begun   bool
	closed  bool
	failure error // of the engine or a sidecar; Run returns it
	harms   []*harm
	images  map[string]string // ids by reference
	pending []func()          // calls of the observer that wait for the event loop
}

// ComposeOptions say how to start a compose project.
type ComposeOptions struct {
	// FilePorts publishes ports as the compose file specifies. Otherwise each port is mapped to a free port on
	// 127.0.0.1.
	FilePorts bool
	// StartWithin is how long the services may take to become ready, without builds and pulls. 0 means 3 minutes, or
	// less for a service whose health check keeps failing.
	StartWithin time.Duration
	// Spare lists the services for which an exit with status 0 is a normal end.
	Spare []nodes.ID
	// PossibleJobs lists the services that may turn out to be one-shot jobs. Such a service has finished if it exits
	// with status 0, its restart policy does not apply, no command has run in it, and another service has not finished.
	PossibleJobs []nodes.ID
	// Images are checked and pulled at the start, for later calls of [Compose.Use].
	Images []string
	// Mailbox, if it is not nil, gives each service a folder for messages to lab.
	Mailbox *Mailbox
	// Harness has two effects. First, any service may exit with status 0 until shortly after Begin, which suits a
	// service that only signals the end of the setup. Second, a shared volume counts as one server's disk if all other
	// services that mount it are in Spare and mount it read-only, which suits a service that validates the server's
	// files.
	Harness bool
	// ReportCrashes makes [Compose.Run] return a *nodes.Broken for each Go panic, and each signal such as SIGSEGV, that
	// ends a service after Begin.
	ReportCrashes bool
	// Life returns the rules for the exits of a service. If it is nil, only the restart policies apply.
	Life func(nodes.ID) Life
	// Progress receives a short description of each step of the start. It may be nil.
	Progress func(string)

	withoutFUSE bool // for tests: behave as on a machine without /dev/fuse
}

// A StartError says why a service did not start. The cause is in the project or its images, not in this machine.
type StartError struct {
	Service string   // "" if the cause is not in one service
	Why     string   // what happened, with the service as its subject: "exited with status 1"
	Log     []string // the last lines of output of the service, its health check or its build
}

func (e *StartError) Error() string {
	text := e.Why
	if e.Service != "" {
		text = "service " + e.Service + " " + text
	}
	if len(e.Log) > 0 {
		text += "\n    " + strings.Join(e.Log, "\n    ")
	}
	return text
}

// StartCompose starts the services of a project and returns when all are ready. The caller then calls Begin. The project
// must have absolute paths and one container for each service.
//
// A service is a one-shot job if a non-empty spec.Topology omits it, or if another service waits for its completion.
// StartCompose waits until all jobs have finished.
//
// The error is a *StartError, a *Cannot if this machine lacks something, or the error of ctx. After an error nothing is
// left on the engine, and the observer has received the services' output.
func StartCompose(ctx context.Context, spec nodes.Spec, project *types.Project, options ComposeOptions) (*Compose, error) {
	var services []*service
	for _, name := range slices.Sorted(maps.Keys(project.Services)) {
		s := newService(nodes.ID(name))
		s.config = project.Services[name]
		s.life = Life{Name: name, Policy: s.config.Restart}
		if options.Life != nil {
			s.life = options.Life(s.id)
		}
		s.job = len(spec.Topology.Members) > 0 && !slices.Contains(spec.Topology.IDs(), s.id) ||
			awaited(project, name, types.ServiceConditionCompletedSuccessfully)
		spared := slices.Contains(options.Spare, s.id)
		s.mayFinish, s.validator = s.job || spared, spared && options.Harness
		services = append(services, s)
	}
	return launchCompose(ctx, spec, services, func(ctx context.Context, c *Compose) error {
		c.project, c.options = project, options
		return c.startProject(ctx)
	})
}

// awaited reports whether any service depends on the named service with that condition.
func awaited(project *types.Project, name, condition string) bool {
	for _, other := range project.Services {
		if other.DependsOn[name].Condition == condition {
			return true
		}
	}
	return false
}

// launchCompose creates a cluster and calls start. If start fails, it removes everything.
func launchCompose(ctx context.Context, spec nodes.Spec, services []*service,
	start func(context.Context, *Compose) error) (*Compose, error) {
	if len(services) == 0 {
		return nil, errors.New("docker: there are no services")
	}
	e, err := connectAndClean(ctx, false)
	if err != nil {
		return nil, err
	}
	return e.launch(ctx, spec, services, start)
}

// launch is launchCompose on a given engine.
func (e *engine) launch(ctx context.Context, spec nodes.Spec, services []*service,
	start func(context.Context, *Compose) error) (*Compose, error) {
	if _, err := crashfs.ParseMode(spec.DiskModel); err != nil {
		return nil, fmt.Errorf("docker: %w", err)
	}
	spec.Observer = silent.IfNil(spec.Observer)
	c := &Compose{
		Loop: live.New(), spec: spec, engine: e, run: newRun(), services: services,
		index: map[nodes.ID]*service{}, images: map[string]string{}, preloads: map[string]preload{},
	}
	for _, s := range services {
		c.index[s.id] = s
	}
	c.clients = newClientLinks(c.Loop, spec.Seed)
	c.lifetime, c.end = context.WithCancel(context.WithoutCancel(ctx))
	c.guard = watch(c.run)

	starting, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	c.abort = abort
	err := start(starting, c)
	c.mu.Lock()
	c.abort = nil
	c.mu.Unlock()
	if err = cmp.Or(ctx.Err(), context.Cause(starting), err); err == nil {
		return c, nil
	}
	if left := c.Close(); left != nil {
		err = fmt.Errorf("%w (and not all containers could be removed: %v)", err, left)
	}
	return nil, err
}

// startProject obtains the images, and then starts the networks, the sidecars and the services.
func (c *Compose) startProject(ctx context.Context) error {
	if err := c.obtainImages(ctx); err != nil {
		return err
	}
	storages, err := c.planStorage(ctx)
	if err != nil {
		return err
	}
	if err := c.startSidecars(ctx, storages); err != nil {
		return err
	}
	if err := c.startServices(ctx); err != nil {
		return err
	}
	return c.checkClocks(ctx)
}

// startSidecars creates the networks, the sidecars and the volumes.
func (c *Compose) startSidecars(ctx context.Context, storages []*storage) error {
	if err := c.createNetworks(ctx); err != nil {
		return err
	}
	c.progress("creating the containers")
	// Services with a static IP address go first, so that the engine does not assign their addresses to other
	// containers.
	for _, static := range []bool{true, false} {
		group := slices.DeleteFunc(slices.Clone(c.services), func(s *service) bool {
			return s.hasStaticAddress() != static
		})
		err := firstError(ctx, group, func(ctx context.Context, s *service) error {
			return c.startSidecar(ctx, s, storages)
		})
		if err != nil {
			return err
		}
	}
	c.can = c.services[0].sidecar.can
	for _, s := range c.services {
		c.can.NoPower = cmp.Or(c.can.NoPower, s.sidecar.can.NoPower)
	}
	if c.forgets() && c.NoPower() != "" {
		return &Cannot{Why: "this machine cannot provide a disk that ignores fsync: " + c.NoPower()}
	}
	return nil
}

// firstError calls f for all items concurrently and returns the first error. That error cancels the other calls.
func firstError[T any](ctx context.Context, all []T, f func(context.Context, T) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var calls sync.WaitGroup
	for _, item := range all {
		calls.Go(func() {
			if err := f(ctx, item); err != nil {
				cancel(err)
			}
		})
	}
	calls.Wait()
	return context.Cause(ctx)
}

// uninterrupted returns the context for a request that creates something. The engine completes such a request even if
// its client hangs up, and Close could then miss the result.
func uninterrupted(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), engineTimeout)
}

// progress reports one stage of the cluster's startup.
func (c *Compose) progress(format string, args ...any) {
	c.mu.Lock()
	starting := c.abort != nil
	c.mu.Unlock()
	if starting && c.options.Progress != nil {
		c.reporting.Lock()
		defer c.reporting.Unlock()
		c.options.Progress(fmt.Sprintf(format, args...))
	}
}

// fail aborts the startup or the run, because the Docker engine or a sidecar failed.
func (c *Compose) fail(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed:
	case c.abort != nil:
		c.abort(err)
	case c.failure == nil:
		c.failure = err
		c.Arrive(func() {}) // wakes Run
	}
}

// Begin starts the clock. Under the default disk model it first makes the content of all volumes durable.
func (c *Compose) Begin() error { return c.begin(false) }

// begin implements Begin. If durable is true, the volumes become durable under every disk model.
func (c *Compose) begin(durable bool) error {
	ctx, cancel := context.WithTimeout(c.lifetime, engineTimeout)
	defer cancel()
	mode, _ := crashfs.ParseMode(c.spec.DiskModel) // checked at the start
	err := inParallel(c.services, func(s *service) error {
		if !s.powered() {
			return nil
		}
		c.waits.Add(c.engine.localPid(ctx, s.sidecar.container))
		_, err := s.sidecar.Do(ctx, holder.Request{Save: durable || mode == crashfs.Ext4, Ail: ptr(powerfsFaults(s.disk, c.forgets()))})
		return err
	})
	c.Loop.Begin()
	c.background.Go(func() { c.waits.Run(c.Elapsed, c.lifetime.Done()) })
	c.mu.Lock()
	c.begun = true
	c.mu.Unlock()
	if err != nil {
		return fmt.Errorf("docker: make the volumes durable: %w", err)
	}
	return nil
}

// Stalls returns the intervals in which the machine was overloaded, in time order: lab was suspended, or a container
// waited for a CPU. Containers are measured only if lab can see their processes, which excludes an engine in a virtual
// machine.
func (c *Compose) Stalls() [][2]time.Duration { return c.waits.Stalls(c.Loop.Stalls()) }

// forgets reports whether the disks should acknowledge an fsync without making the data durable.
func (c *Compose) forgets() bool { return c.spec.Settings[nodes.Fsync] == nodes.Ignored }

// Run handles all events up to and including the given time. It returns an error if the Docker engine or a sidecar has
// failed. A service that exits is not an error: the observer receives an [Exited]. After a crash that
// ComposeOptions.ReportCrashes reports, Run may be called again to continue.
func (c *Compose) Run(until time.Duration) error {
	if err := c.runWhile(until, func() bool { return len(c.crashes) == 0 }); err != nil || len(c.crashes) == 0 {
		return err
	}
	crash := c.crashes[0]
	c.crashes = c.crashes[1:]
	return crash
}

// runWhile is like Run, but also returns as soon as the condition is false.
func (c *Compose) runWhile(until time.Duration, condition func() bool) error {
	for {
		c.mu.Lock()
		closed, failure := c.closed, c.failure
		c.mu.Unlock()
		if closed {
			return errors.New("docker: run: the cluster is closed")
		}
		if failure != nil || !condition() || !c.Step(until, true, nil) {
			return failure
		}
	}
}

// Close removes everything that the cluster created, and passes the remaining output to the observer. Adopted containers
// are healed and keep running. A second call does nothing.
func (c *Compose) Close() error {
	if c == nil || c.engine == nil {
		return nil
	}
	c.mu.Lock()
	closed := c.closed
	c.closed = true
	c.mu.Unlock()
	if closed {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*engineTimeout)
	defer cancel()
	c.reportDisks(ctx)
	err := inParallel(c.services, func(s *service) error {
		s.operation.Lock()
		defer s.operation.Unlock()
		if c.project == nil {
			return c.release(ctx, s)
		}
		// Remove the service before its sidecar, which serves the service's files. If a removal fails, the cleanup
		// below retries it.
		if s.container != "" {
			c.openGate(ctx, s, gatePasses)
			c.engine.discard(ctx, s.container)
		}
		return nil
	})
	inParallel(c.services, func(s *service) error { return c.dismiss(ctx, s.sidecar) })
	c.end()
	c.background.Wait()
	left := c.engine.remove(ctx, c.run)
	c.guard.dismiss(left == nil)
	for c.observeNext() {
	}
	return errors.Join(err, left)
}

// service returns the service with the given id. The parameter "doing" names the caller's operation in the error
// message.
func (c *Compose) service(doing string, id nodes.ID) (*service, error) {
	if s := c.index[id]; s != nil {
		return s, nil
	}
	return nil, fmt.Errorf("docker: %s %s: no such service", doing, id)
}

// Hosts returns the IP addresses of the services by service name, host name, container name and network alias. A name
// that several services share stands for the first of them.
func (c *Compose) Hosts() map[string]netip.Addr {
	c.mu.Lock()
	defer c.mu.Unlock()
	hosts := map[string]netip.Addr{}
	for _, s := range slices.Backward(c.services) {
		for _, name := range s.place.names {
			hosts[name] = s.place.address
		}
	}
	for _, s := range c.services {
		hosts[string(s.id)] = s.place.address
	}
	maps.DeleteFunc(hosts, func(_ string, address netip.Addr) bool { return !address.IsValid() })
	return hosts
}

// Published returns the addresses on this machine of a service's published ports, by container port: "5432/tcp". The
// ports of an adopted container may change when it boots.
func (c *Compose) Published(id nodes.ID) map[string]netip.AddrPort {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.index[id]; s != nil {
		return maps.Clone(s.place.published)
	}
	return nil
}

// Running reports whether a service has a live process. It returns true for a paused service.
func (c *Compose) Running(id nodes.ID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.index[id]
	return s != nil && s.process.running()
}

// Exited returns the services that exited by themselves and are still down. It omits those that have finished their job.
func (c *Compose) Exited() []nodes.ID {
	c.mu.Lock()
	defer c.mu.Unlock()
	var ids []nodes.ID
	for _, s := range c.services {
		if s.wanted && !s.process.running() {
			ids = append(ids, s.id)
		}
	}
	return ids
}

// Volumes returns the paths in a service's container that power loss, disk faults and wipe affect.
func (c *Compose) Volumes(id nodes.ID) []string {
	if s := c.index[id]; s != nil {
		return slices.Clone(s.volumes)
	}
	return nil
}
