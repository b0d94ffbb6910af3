package compose

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"time"

	"faultlab/labs"
	"faultlab/labs/compose/internal/harness"
	"faultlab/labs/compose/internal/sdk"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
)

// This file runs the commands of an Antithesis test harness in simulated services that have images.

// A simulatedHarness executes the test commands of one run. It implements labs.StagedJob and harness.Runtime.
type simulatedHarness struct {
	cluster  *simulated
	schedule *harness.Schedule
	kills    map[int]func() // of the commands that run, by number
	output   jobOutput      // of all commands
}

// listSimulatedFiles returns the files below harness.Root that the images and mounts of the services provide.
func (s *System) listSimulatedFiles(ctx context.Context) (docker.Listing, error) {
	lacksRoot := func(service gosim.Service) bool { return service.Root == nil }
	c, err := s.newSimulated(ctx, nodes.Spec{}, slices.DeleteFunc(slices.Clone(s.simulation.services), lacksRoot))
	if err != nil {
		return nil, err
	}
	return c.harnessFiles(), c.Close()
}

// harnessFiles returns the files two levels below harness.Root, in the services that run an image and have not finished.
func (c *simulated) harnessFiles() docker.Listing {
	found := docker.Listing{}
	for _, s := range c.services {
		if !s.plan.runsImage || s.finished {
			continue
		}
		files := map[string]fs.FileMode{}
		for template := range c.ReadDir(s.id, harness.Root) {
			for name, mode := range c.ReadDir(s.id, path.Join(harness.Root, template)) {
				files[path.Join(template, name)] = mode
			}
		}
		found[string(s.id)] = files
	}
	return found
}

// checkVendorLibrary reports the services whose assertions may not reach lab.
func (c *simulated) checkVendorLibrary() {
	dir, name := path.Split(sdk.VendorLibrary)
	for _, s := range c.services {
		if _, has := c.ReadDir(s.id, dir)[name]; has && s.plan.runsImage {
			c.output.Event(c.Now(), s.id, sdk.Unreadable{Why: hasVendorLibrary})
		}
	}
}

// prepareHarness is like [cluster.prepareHarness].
func (c *simulated) prepareHarness(ctx context.Context, seed uint64) error {
	s, deadline := c.system, c.Now()+c.startWithin()
	var problem error
	err := c.runUntil(ctx, func() bool {
		if c.mailbox.isSetUp() {
			return true
		}
		if problem = c.mailbox.exitedBeforeSetup(s.file.Project, c.Exited()); problem == nil && c.Now() > deadline {
			problem = c.mailbox.lateSetup(c.startWithin())
		}
		return problem != nil
	})
	if err = errors.Join(err, problem); err != nil {
		return err
	}
	c.harness = &simulatedHarness{cluster: c, kills: map[int]func(){}}
	commands, err := s.runningCommands(c.harnessFiles(), c.harness.Report)
	if err != nil {
		c.harness = nil // it has no schedule to stop
		return err
	}
	c.harness.schedule = harness.NewSchedule(harness.LineupOf(commands, seed), c.harness, s.harnessOptions(seed))
	prepared := false
	c.harness.schedule.Prepare(func() { prepared = true })
	return c.runUntil(ctx, func() bool { return prepared })
}

// startSimulatedHarness is like [startHarness].
func startSimulatedHarness(running labs.Cluster, _ nodes.Observer) (labs.Job, error) {
	h := running.(*simulated).harness
	h.schedule.Drive()
	return h, nil
}

func (h *simulatedHarness) Ended() bool          { return h.schedule.Driven() }
func (h *simulatedHarness) Quiet() time.Duration { return h.cluster.mailbox.takeQuiet() }

func (h *simulatedHarness) Finish() <-chan struct{} {
	done := make(chan struct{})
	h.schedule.Finish(func() { close(done) })
	return done
}

// Stop does nothing, because it is never called for a labs.StagedJob.
func (h *simulatedHarness) Stop() {}

func (h *simulatedHarness) Close() []byte {
	h.output.finish()
	return h.output.text()
}

func (h *simulatedHarness) Now() time.Duration              { return h.cluster.elapsed() }
func (h *simulatedHarness) After(d time.Duration, f func()) { h.cluster.Cluster.After(d, f) }
func (h *simulatedHarness) Fail(err error)                  { h.cluster.fail(err) }

func (h *simulatedHarness) Start(service, program string, number int, ended func(harness.Result)) {
	c := h.cluster
	var output jobOutput
	command := docker.Command{Args: []string{program}, Stdout: &output}
	h.kills[number] = c.exec(nodes.ID(service), command, 0, func(status int, err error) {
		delete(h.kills, number)
		h.output.addCommand(service, program, c.output.time(c.Now()), &output)
		ended(harness.Result{Status: status, Tail: output.tail(), Err: harnessError(err)})
	})
}

func (h *simulatedHarness) Kill(_ string, numbers []int) {
	for _, number := range numbers {
		h.kills[number]()
	}
}

func (h *simulatedHarness) AwaitRecovery(done func()) {
	h.cluster.awaitRecovery(h.cluster.system.about.Config.RecoverWithin, done)
}

func (h *simulatedHarness) Report(service string, event any) {
	h.cluster.output.Event(h.cluster.Now(), nodes.ID(service), event)
}
