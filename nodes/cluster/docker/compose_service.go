package docker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/moby/moby/client"

	"faultlab/internal/tracetext"
	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/internal/postmortem"
)

// This file starts, monitors and restarts the process of a service.

const (
	drainTimeout = 2 * time.Second // for the output of a process that has ended
	setupEnds    = 5 * time.Second // after Begin; see ComposeOptions.Harness
)

// A service is one container and its sidecar.
type service struct {
	// These fields do not change after the start.
	id           nodes.ID
	config       types.ServiceConfig // zero if the container is adopted
	node         nodeKind
	job          bool         // it must finish before the cluster is ready
	mayFinish    bool         // exit status 0 is its normal end
	validator    bool         // a volume that it only reads can be another service's own
	polled       bool         // its mailbox lacks FUSE
	firstImage   string       // an image id
	imageVolumes []string     // the paths that the image declares as volumes
	health       *HealthCheck // nil if it has none
	attachments  []attachment
	volumes      []string // the paths in the container that are on its disk
	root         string   // the folder on the engine's machine that the sidecar sees at sidecarRoot
	tty          bool
	autoRemove   bool // the engine removes the adopted container when it stops

	started, ready, finished chan struct{} // closed when a condition of depends_on is met

	// operation is held while the container is created, started, killed, paused or removed.
	operation sync.Mutex
	image     string // the id of the container's image
	nextImage string // the id of the image for the next boot
	snapshot  bool   // the sidecar has saved the initial content of the disk
	tears     uint64 // the number of power losses so far

	watch serviceWatch
	clock serviceClock

	// These fields belong to the event loop.
	disk   host.DiskFaults
	mended time.Duration // when a disk fault was last healed

	// Compose.mu guards these fields. Code that changes the container or sidecar field also holds the operation mutex.
	container string
	sidecar   *sidecarConn
	place     place
	process   *process // the latest; nil before the first
	wanted    bool     // no fault has killed it, and it has not finished
	paused    bool
	commanded bool // a command has run in it since Begin, and may have told it to exit
	pauses    int  // how often a pause has started or ended
	life      Life
	tail      []string // the last lines of output

	output, sidecarOutput []outputLine // only of a node

	diskHit bool // a power loss or disk fault has hit the service; only the event loop uses this

	damaged atomic.Bool // a fault has wiped or damaged its disk, or may have failed a write

	recovered postmortem.Recovered // guarded by Compose.mu
}

func newService(id nodes.ID) *service {
	return &service{id: id, started: make(chan struct{}), ready: make(chan struct{}), finished: make(chan struct{})}
}

// A process represents one execution of a container, from a start to the next exit.
type process struct {
	began  time.Time
	over   chan struct{} // closed after the exit, when all output has been read
	exit   Exited        // set before over is closed
	killed bool          // by a fault; guarded by Compose.mu

	signaled  bool      // a fault has sent it its stop signal; guarded by Compose.mu
	bootUntil time.Time // an exit before this time is followed by a boot; guarded by Compose.mu

	panicLines []string // guarded by Compose.mu
}

func (p *process) running() bool { return p != nil && !isClosed(p.over) }

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// launch starts the process of a service, unless it is already running. The caller holds s.operation.
func (c *Compose) launch(ctx context.Context, s *service) error {
	c.mu.Lock()
	closed, running := c.closed, s.process.running()
	c.mu.Unlock()
	if closed || running {
		return nil
	}
	if s.image != s.nextImage {
		if err := c.removeContainer(ctx, s); err != nil {
			return err
		}
	}
	if s.container == "" {
		if err := c.createContainer(ctx, s); err != nil {
			return err
		}
	}
	if s.polled { // the new process may truncate the files of the last one
		if err := c.flushMailbox(ctx, s.id); err != nil {
			return err
		}
	}
	output, err := c.attach(ctx, s.container)
	if err != nil {
		return err
	}
	if err := c.engine.boot(ctx, s.container); err != nil {
		output.Close()
		return err
	}
	c.follow(s, output)
	if c.project == nil {
		return c.rejoin(ctx, s)
	}
	return nil
}

// createContainer creates the container of a service. The engine copies the image's files into the volumes that are empty.
func (c *Compose) createContainer(ctx context.Context, s *service) error {
	options, err := c.containerOptions(s)
	if err == nil {
		err = c.addClock(ctx, s, &options)
	}
	if err != nil {
		return err
	}
	if s.sharesVolume() {
		c.creating.Lock() // two concurrent copies into one volume fail
		defer c.creating.Unlock()
	}
	id, err := c.engine.create(ctx, s, options)
	if err != nil {
		return err
	}
	c.mu.Lock()
	s.container, s.image = id, s.nextImage
	c.mu.Unlock()
	if s.snapshot || len(s.volumes) == 0 {
		return nil
	}
	s.snapshot = true
	return s.sidecar.extra(ctx, sidecarRequest{Snapshot: true}, nil)
}

// removeContainer removes the container of a service that does not run. The volumes stay.
func (c *Compose) removeContainer(ctx context.Context, s *service) error {
	if s.container == "" {
		return nil
	}
	if err := c.engine.discard(ctx, s.container); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	s.container = ""
	return nil
}

func (c *Compose) attach(ctx context.Context, container string) (client.HijackedResponse, error) {
	attached, err := c.engine.api.ContainerAttach(ctx, container, client.ContainerAttachOptions{
		Stream: true, Stdout: true, Stderr: true,
	})
	return attached.HijackedResponse, err
}

// follow records that a service has a new process, and reads its output until it exits.
func (c *Compose) follow(s *service, output client.HijackedResponse) {
	p, id := &process{began: time.Now(), over: make(chan struct{})}, s.container
	c.mu.Lock()
	s.process, s.wanted, s.paused = p, true, false
	s.life.Started()
	c.mu.Unlock()
	c.background.Go(func() {
		defer c.waits.Add(c.engine.localPid(c.lifetime, id))()
		<-p.over
	})
	drained := make(chan struct{})
	c.background.Go(func() {
		defer close(drained)
		c.readOutput(s, output.Reader)
	})
	c.background.Go(func() {
		status, err := c.engine.wait(c.lifetime, id)
		await(c.lifetime, drainTimeout, drained)
		output.Close()
		if absent(err) != nil {
			c.fail(fmt.Errorf("docker: follow service %s: %w", s.id, err))
			close(p.over)
			return
		}
		exit := Exited{Status: status}
		if seen, err := c.engine.api.ContainerInspect(c.lifetime, id, client.ContainerInspectOptions{}); err == nil {
			exit.OutOfMemory = seen.Container.State != nil && seen.Container.State.OOMKilled
		}
		c.ended(s, p, exit)
	})
}

// ended handles the exit of a process.
func (c *Compose) ended(s *service, p *process, exit Exited) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p.exit = exit
	close(p.over)
	s.paused = false
	if p.killed || c.closed || s.node != "" {
		return
	}
	exit.Log = s.lastLines()
	crash := crashOf(exit, p.panicLines)
	if p.signaled && crash == nil {
		c.logLocked(s, tracetext.LabNote+"stopped with "+exit.status())
		return
	}
	unexpected := crash != nil && !s.life.Crashed(crash, exit.Status)
	exit = s.life.Ended(exit, time.Since(p.began))
	mayFinish := s.mayFinish || c.options.Harness && (!c.begun || c.Elapsed() < setupEnds)
	mayFinish = mayFinish || c.isPossibleJob(s)
	if exit.Status == 0 && (s.job || mayFinish && !exit.Restarts) {
		s.wanted = false
		if !isClosed(s.finished) {
			close(s.finished)
		}
		c.logLocked(s, "lab: finished with status 0")
		if c.begun && !s.job && !s.mayFinish {
			job := Exited{Job: true, Log: exit.Log, Ran: exit.Ran}
			c.observeLocked(func() { c.spec.Observer.Event(c.Now(), s.id, job) })
		}
		return
	}
	c.logLocked(s, tracetext.ExitNote+exit.status())
	if c.abort == nil {
		// Many servers panic on purpose when their disk fails.
		exit.Reported = unexpected && c.options.ReportCrashes && c.begun && !s.damaged.Load()
		c.observeLocked(func() { c.spec.Observer.Event(c.Now(), s.id, exit) })
		if exit.Reported {
			c.reportCrash(s, crash)
		}
	} else if err := s.life.AtStart(s.id, exit); err != nil {
		c.abort(err)
		return
	}
	if exit.Restarts {
		c.background.Go(func() { c.restartAfter(exit.Delay, s, p, "by its restart policy") })
	} else if time.Now().Before(p.bootUntil) {
		c.background.Go(func() { c.restartAfter(0, s, p, "after a disk fault") })
	}
}

// isPossibleJob applies the rule of ComposeOptions.PossibleJobs. The caller holds c.mu.
func (c *Compose) isPossibleJob(s *service) bool {
	remains := func(other *service) bool { return other != s && !other.job && !isClosed(other.finished) }
	return slices.Contains(c.options.PossibleJobs, s.id) && !s.commanded && slices.ContainsFunc(c.services, remains)
}

// restartAfter waits for delay and restarts a service whose process p has exited, unless a fault kills or boots the
// service first.
func (c *Compose) restartAfter(delay time.Duration, s *service, p *process, why string) {
	if sleep(c.lifetime, delay) != nil {
		return
	}
	err := c.unlessRestarted(s, p, func(ctx context.Context, s *service) error {
		c.log(s, "restarting "+why)
		return c.launch(ctx, s)
	})
	if err != nil {
		c.fail(fmt.Errorf("docker: restart service %s: %w", s.id, err))
	}
}

// unlessRestarted calls f with s.operation held, unless a fault has killed or booted the service since p started.
func (c *Compose) unlessRestarted(s *service, p *process, f func(context.Context, *service) error) error {
	s.operation.Lock()
	defer s.operation.Unlock()
	c.mu.Lock()
	due := s.wanted && s.process == p && !c.closed
	c.mu.Unlock()
	if !due {
		return nil
	}
	ctx, cancel := uninterrupted(c.lifetime)
	defer cancel()
	return f(ctx, s)
}

func (c *Compose) processOf(s *service) *process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return s.process
}

// endsSoon reports whether the process p of a service exits within about 1 s.
func (c *Compose) endsSoon(s *service, p *process) bool {
	if await(c.lifetime, time.Second, p.over) {
		return true
	}
	// A busy engine reports an exit late, but answers this request only after it has handled the exit.
	ctx, cancel := context.WithTimeout(c.lifetime, callTimeout)
	defer cancel()
	seen, err := c.engine.api.ContainerInspect(ctx, c.containerOf(s), client.ContainerInspectOptions{})
	return err == nil && !valueOf(seen.Container.State).Running && await(ctx, callTimeout, p.over)
}

// stop ends the process of a service gracefully, and waits for its last output.
func (c *Compose) stop(ctx context.Context, s *service) (err error) {
	if p := c.processOf(s); p.running() {
		err = c.engine.stop(ctx, c.containerOf(s))
		await(ctx, answerTimeout, p.over)
	}
	return err
}

// kill ends the process of a service with SIGKILL, and keeps the service down. The caller holds s.operation.
func (c *Compose) kill(ctx context.Context, s *service) error {
	if s.autoRemove {
		return errors.New("the engine would remove the container: start it without AutoRemove")
	}
	c.mu.Lock()
	p := s.process
	running := p.running()
	if s.wanted = false; running {
		p.killed = true
	}
	c.mu.Unlock()
	if !running {
		return nil
	}
	defer c.openGate(ctx, s, gateFails)()
	if err := c.engine.kill(ctx, s.container); err != nil {
		return err
	}
	select {
	case <-p.over:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// await waits until a channel is closed, the timeout has passed or ctx ends. It reports whether the channel is closed.
func await(ctx context.Context, timeout time.Duration, done <-chan struct{}) bool {
	select {
	case <-done:
	case <-ctx.Done():
	case <-time.After(timeout):
	}
	return isClosed(done)
}

// sleep waits for d. It returns the error of ctx if that ends first.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
