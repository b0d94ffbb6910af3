package compose

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/labs"
	"faultlab/labs/compose/internal/sdk"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

// This file receives the messages that programs in containers send through an Antithesis SDK.

// The files of the SDK in a container.
const (
	outputFolder   = "output"
	stopFaultsFile = "stop-faults"
	serviceOutput  = docker.SinkDir + "/service" // of the service's own processes
	scriptOutput   = docker.SinkDir + "/scripts" // behind sdk.jsonl
)

// A mailbox receives the Antithesis SDK messages of one run's services, and holds the resulting state. Its methods may
// be called from any goroutine.
type mailbox struct {
	setUp     chan struct{} // closed at the first signal that the setup is complete
	signalled sync.Once

	mu        sync.Mutex
	filter    sdk.Filter
	quiet     time.Duration // the longest request that has not been served
	violation string        // the first one, for the error of a setup that does not complete
}

func newMailbox() *mailbox { return &mailbox{setUp: make(chan struct{})} }

// install returns a copy of the project in which the services send their SDK output to m. It also returns the
// description of the folder that they write to.
func (m *mailbox) install(project *types.Project) (*types.Project, *docker.Mailbox) {
	changed := *project
	changed.Services = maps.Clone(project.Services)
	for name, service := range changed.Services {
		service.Environment = types.MappingWithEquals{}.OverrideBy(service.Environment).OverrideBy(types.MappingWithEquals{
			sdk.LocalOutput: new(serviceOutput),
			sdk.OutputDir:   new(docker.MailboxDir + "/" + outputFolder),
			sdk.StopFaults:  new(docker.MailboxDir + "/" + stopFaultsFile),
		})
		changed.Services[name] = service
	}
	return &changed, &docker.Mailbox{
		Scripts: map[string]string{stopFaultsFile: sdk.StopFaultsScript(scriptOutput)},
		Links:   map[string]string{outputFolder + "/" + sdk.OutputFile: scriptOutput},
		Receive: m.receive,
	}
}

func (m *mailbox) receive(c *docker.Compose, from nodes.ID, line []byte) {
	messages := sdk.Parse(line)
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, message := range messages {
		if event := m.filter.Event(message); event != nil {
			c.Report(from, event)
		}
		if a, _ := message.(sdk.Assertion); a.LogLine() != "" {
			c.Announce(from, a.LogLine())
		}
		if note := m.apply(from, message); note != "" {
			c.Note(from, note)
		}
	}
}

// apply updates the state for a message, and returns a note for the sender's log or "". The caller holds m.mu, or is
// the only goroutine.
func (m *mailbox) apply(from nodes.ID, message any) (note string) {
	switch message := message.(type) {
	case sdk.SetupComplete:
		m.signalled.Do(func() { close(m.setUp) })
		return "the setup is complete"
	case sdk.Quiet:
		m.quiet = max(m.quiet, message.For)
		return fmt.Sprintf("a program requests %s without faults", message.For)
	case sdk.Assertion:
		if message.Violated() && m.violation == "" {
			m.violation = strings.TrimSpace(fmt.Sprintf("%s violated the assertion %q %s", from, message.Message, message.Location))
		}
	}
	return ""
}

func (m *mailbox) isSetUp() bool {
	select {
	case <-m.setUp:
		return true
	default:
		return false
	}
}

// takeQuiet returns the longest fault-free period that a program has requested since the last call.
func (m *mailbox) takeQuiet() (d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	d, m.quiet = m.quiet, 0
	return d
}

// awaitSetup returns when a program has signalled that the setup is complete.
func (c *cluster) awaitSetup(ctx context.Context) error {
	s := c.system
	s.options.Progress("waiting for " + setupSignal)
	within := cmp.Or(s.file.Settings.StartWithin, servicesWithin)
	late, note := time.After(within), time.After(4*slowAfter)
	for tick := time.Tick(time.Second); ; {
		select {
		case <-c.mailbox.setUp:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-note:
			s.options.Note(fmt.Sprintf("still waiting for %s, for at most %s", setupSignal, within))
		case <-late:
			return c.mailbox.lateSetup(within)
		case <-tick:
			if err := c.mailbox.exitedBeforeSetup(s.file.Project, c.Exited()); err != nil {
				return err
			}
		}
	}
}

// lateSetup returns the error of a setup that has not completed within the time limit.
func (m *mailbox) lateSetup(within time.Duration) error {
	return m.notSetUp(fmt.Sprintf("no program sent %s within %s (x-lab.start_within); call SetupComplete of an SDK, "+
		`or append {"antithesis_setup":{"status":"complete"}} to $%s/%s`, setupSignal, within, sdk.OutputDir, sdk.OutputFile))
}

// exitedBeforeSetup returns an error if one of the services that have exited will stay down.
func (m *mailbox) exitedBeforeSetup(project *types.Project, exited []nodes.ID) error {
	for _, id := range exited {
		if policy := project.Services[string(id)].Restart; policy == "" || policy == types.RestartPolicyNo {
			return m.notSetUp(fmt.Sprintf("service %s exited with an error before any program sent %s", id, setupSignal))
		}
	}
	return nil
}

const setupSignal = "the signal antithesis_setup"

// notSetUp returns the error of a setup that did not complete.
func (m *mailbox) notSetUp(why string) error {
	return m.withViolation(&labs.Invalid{Err: &docker.StartError{Why: why}})
}

// withViolation adds the first violated assertion to a start-up error, because the violation may be the cause. m may be
// nil.
func (m *mailbox) withViolation(err error) error {
	if m == nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.violation != "" {
		return fmt.Errorf("%w\n%s", err, m.violation)
	}
	return err
}

// checkMailbox reports the ways in which assertions may not reach lab.
func (c *cluster) checkMailbox(ctx context.Context) {
	if c.MailboxIsPolled() && !c.system.file.Ignores("fuse") {
		c.Report(nodes.ID(c.system.about.Services[0]), sdk.Unreadable{Why: "may have lost assertions, because the Docker " +
			"engine has no FUSE; provide /dev/fuse, use --on sim, or add fuse to x-lab.ignore"})
	}
	for _, id := range c.Having(ctx, sdk.VendorLibrary) {
		c.system.noteOnce("service " + string(id) + " " + hasVendorLibrary)
		c.Report(id, sdk.Unreadable{Why: hasVendorLibrary})
	}
}

const hasVendorLibrary = "has " + sdk.VendorLibrary + ", so an SDK there may send lab nothing; use an image without that file"
