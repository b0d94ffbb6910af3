package compose

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/internal/tracetext"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
)

// This file follows the processes of simulated services, and applies their restart policies as Docker does.

// A simulatedService is the state of one service in one run.
type simulatedService struct {
	id        nodes.ID
	config    types.ServiceConfig
	plan      *servicePlan
	args      []string
	job       bool // it must finish before the cluster is ready
	mayFinish bool // exit status 0 is its normal end

	possibleJob bool // see docker.ComposeOptions.PossibleJobs

	lives    int           // the number of its processes so far
	launched time.Duration // when the last one started, on a clock that Begin does not reset
	wanted   bool          // no fault has killed it, and it has not finished
	finished bool
	crashed  bool // a crash of it has made the run fail
	life     docker.Life

	repairing bool // commands run although it is down
	sleeping  bool // its command is in the sleep that precedes the program
	started   bool // its first process has started, and its post_start hooks have ended

	checkDropped bool   // see simulated.dropCheck
	startCrashes int    // see simulated.crashStart
	startStack   string // of the crash that ended start-up
	startCause   string // of the exit that ended start-up
}

// service returns the state of the service with the given id, or nil if there is no such service.
func (c *simulated) service(id nodes.ID) *simulatedService {
	if i := slices.IndexFunc(c.services, func(s *simulatedService) bool { return s.id == id }); i >= 0 {
		return c.services[i]
	}
	return nil
}

// elapsed returns the virtual time since the cluster was made.
func (c *simulated) elapsed() time.Duration { return c.Cluster.Cluster.Now() }

func (c *simulated) crashed() bool {
	return slices.ContainsFunc(c.services, func(s *simulatedService) bool { return s.crashed })
}

// launch starts the process of a service, unless the process is already running.
func (c *simulated) launch(s *simulatedService) error {
	if s.wanted = true; c.Running(s.id) || s.sleeping {
		return nil
	}
	s.lives++
	if s.plan.delay == 0 {
		return c.startProgram(s)
	}
	s.sleeping = true
	life := s.lives
	c.Cluster.After(s.plan.delay, func() {
		if s.sleeping && s.lives == life {
			s.sleeping = false
			c.fail(c.startProgram(s))
		}
	})
	s.started = true
	return nil
}

// startProgram starts the process of a service, and then its hooks.
func (c *simulated) startProgram(s *simulatedService) error {
	s.launched = c.elapsed()
	s.life.Started()
	if err := c.Cluster.Boot(context.Background(), s.id); err != nil {
		if c.output.begun {
			return err
		}
		return &labs.Invalid{Err: &docker.StartError{Service: string(s.id), Why: "does not start: " + err.Error()}}
	}
	c.runHooks(s, 0, func(failure *docker.StartError) {
		switch {
		case failure == nil:
			s.started = true
		case s.started: // an active fault may be the cause, so the run goes on
			c.note(s.id, failure.Why)
		default:
			c.fail(&labs.Invalid{Err: failure})
		}
	})
	return nil
}

// Boot starts a service that is down. Its restart policy applies afresh, as after docker start.
func (c *simulated) Boot(_ context.Context, id nodes.ID) error {
	s := c.service(id)
	if s == nil {
		return fmt.Errorf("boot %s: no such service", id)
	}
	if s.finished {
		return nil
	}
	if s.wanted && !c.Running(id) && !s.sleeping {
		c.output.note(c.Now(), id, "lab: starting it again, because a fault has ended")
	}
	s.life.ExitCount = docker.ExitCount{}
	return c.launch(s)
}

// BootAll boots several services; see nemesis.Together.
func (c *simulated) BootAll(ctx context.Context, ids []nodes.ID) (err error) {
	for _, id := range ids {
		err = errors.Join(err, c.Boot(ctx, id))
	}
	return err
}

// Kill ends the process of a service, and keeps the service down until Boot.
func (c *simulated) Kill(ctx context.Context, id nodes.ID) error {
	c.keepDown(id)
	return c.Cluster.Kill(ctx, id)
}

// KillAll kills several services; see nemesis.Together.
func (c *simulated) KillAll(ctx context.Context, ids []nodes.ID) (err error) {
	for _, id := range ids {
		err = errors.Join(err, c.Kill(ctx, id))
	}
	return err
}

// PowerLoss switches the machines of services off until Boot.
func (c *simulated) PowerLoss(ctx context.Context, ids []nodes.ID) error {
	c.keepDown(ids...)
	return c.Cluster.PowerLoss(ctx, ids)
}

// keepDown suspends the restart policy of services until their next Boot.
func (c *simulated) keepDown(ids ...nodes.ID) {
	for _, id := range ids {
		if s := c.service(id); s != nil {
			s.wanted, s.sleeping = false, false
		}
	}
}

// Exited returns the services that exited by themselves and are still down. The run boots them when the faults end.
func (c *simulated) Exited() (ids []nodes.ID) {
	for _, s := range c.services {
		if s.wanted && !c.Running(s.id) && !s.sleeping {
			ids = append(ids, s.id)
		}
	}
	return ids
}

// printed passes a line of a machine to its service, if it has one.
func (c *simulated) printed(id nodes.ID, line string) {
	s := c.service(id)
	if s != nil {
		s.life.Printed(line)
	}
}

// exited handles the end of a process that no fault has killed.
func (c *simulated) exited(id nodes.ID, e gosim.Exit) {
	if !c.output.begun && c.startUp.Err() != nil { // the interrupt has killed the process
		return
	}
	s := c.service(id)
	exit := s.life.Ended(docker.Exited{Status: e.Status, Log: slices.Clone(c.output.tails[id])}, c.elapsed()-s.launched)
	note := func(text string) { c.output.note(c.Now(), id, tracetext.LabNote+text) }
	remains := func(other *simulatedService) bool { return other != s && !other.job && !other.finished }
	mayFinish := s.mayFinish || s.possibleJob && slices.ContainsFunc(c.services, remains)
	if e.Status == 0 && (s.job || mayFinish && !exit.Restarts) {
		s.wanted, s.finished = false, true
		note("finished with status 0")
		if c.output.begun && !s.job && !s.mayFinish {
			c.output.Event(c.Now(), id, docker.Exited{Job: true, Log: exit.Log, Ran: exit.Ran})
		}
		return
	}
	c.output.note(c.Now(), id, fmt.Sprint(tracetext.ExitNote, "status ", e.Status))
	switch {
	case !c.output.begun:
		if err := s.exitAtStart(exit, e); err != nil {
			if !s.plan.runsImage {
				err = fmt.Errorf("%w\nits command line was: %s", err, c.Secrets().Command(s.args))
			}
			c.fail(&labs.Invalid{Err: err})
			return
		}
		if e.Crashed { // a server may panic until its peers are up, so this is a warning and not a failure
			c.output.Event(c.Now(), id, exit)
		}
	case e.Crashed: // the failure of the run reports it
		s.crashed = true
	case s.wanted: // otherwise a fault was stopping it
		c.output.Event(c.Now(), id, exit)
	}
	if life := s.lives; exit.Restarts {
		c.Cluster.After(exit.Delay, func() {
			if s.wanted && s.lives == life {
				note("restarting by its restart policy")
				c.fail(c.launch(s))
			}
		})
	}
}

// exitAtStart returns the error for a service that exited before the cluster was ready, or nil if start-up can
// continue. For a Go service, the error includes the command line, because lab may have misread the first word of the command.
func (s *simulatedService) exitAtStart(exit docker.Exited, e gosim.Exit) error {
	exit.Restarts = exit.Restarts && !e.RuntimeLimit // each restart would take as long to reach the limit again
	err, ends := errors.AsType[*docker.StartError](s.life.AtStart(s.id, exit))
	if !ends {
		return nil
	}
	s.startCause = exit.Gist
	if e.Crashed {
		s.startStack = e.Stack
		stack := strings.FieldsFunc(e.Stack, func(r rune) bool { return r == '\n' })
		err.Why = "crashed during start-up: " + e.Why
		if e.RuntimeLimit {
			err.Why = "was stopped by the simulator during start-up: " + e.Why
		}
		if len(stack) > 0 {
			err.Log = stack[:min(len(stack), lastLogLines)]
		}
	}
	return err
}
