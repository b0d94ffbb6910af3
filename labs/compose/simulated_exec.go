package compose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
)

// This file runs commands in simulated services: health checks, hooks, the steps of user-defined faults, and the commands
// of a harness.

const (
	waitStep     = time.Millisecond // between two looks at a command that blocks its caller
	statusKilled = 128 + 9
)

// exec starts a command whose output goes to command.Stdout. It calls done in a later event, with the errors of
// [docker.Compose.RunTask], or with context.DeadlineExceeded after a timeout that is not 0. It returns a function that
// kills the command.
func (c *simulated) exec(id nodes.ID, command docker.Command, timeout time.Duration,
	done func(status int, err error)) (kill func()) {
	s, ended := c.service(id), false
	life := s.lives
	finish := func(status int, err error) {
		if !ended {
			ended = true
			done(status, err)
		}
	}
	simulated, err := c.system.simulation.command(id, command)
	simulated.Stdout = func(data []byte) { _, _ = command.Stdout.Write(data) } // the writers keep the data in memory
	simulated.Offline = s.repairing
	simulated.Stderr = simulated.Stdout
	simulated.Exited = func(e gosim.Exit) {
		c.Cluster.After(0, func() { // the service may be about to end
			switch {
			case e.Status == statusKilled && (s.lives != life || !c.Running(id)):
				finish(0, docker.ErrInterrupted)
			case e.Crashed && e.Status == statusKilled: // the simulator has stopped it
				finish(0, errors.New(e.Why))
			default:
				finish(e.Status, nil)
			}
		})
	}
	if err == nil {
		kill, err = c.Exec(id, simulated)
	}
	if errors.Is(err, gosim.ErrNotRunning) {
		err = docker.ErrNotRunning
	}
	if err != nil {
		c.Cluster.After(0, func() { finish(0, err) })
		return func() {}
	}
	if timeout > 0 {
		c.Cluster.After(timeout, func() {
			if !ended {
				kill()
				finish(0, context.DeadlineExceeded)
			}
		})
	}
	return kill
}

// Command starts a command of a user-defined fault, as [cluster.Command] does.
func (c *simulated) Command(id nodes.ID, user string, argv []string) func(block bool) (bool, error) {
	var output lastBytes
	var result error
	ended := false
	note := func(text string) { c.note(id, text) }
	note("running " + argv[0])
	c.exec(id, docker.Command{Args: argv, User: user, Stdout: &output}, commandTimeout, func(status int, err error) {
		ended, result = true, c.Secrets().Error(reportCommand(id, argv[0], output, status, err, note))
	})
	return func(block bool) (bool, error) {
		if block {
			c.block(func() bool { return ended })
		}
		if c.run != nil && c.run.Err() != nil { // an interrupted run is not a failure of the command
			return ended, nil
		}
		return ended, result
	}
}

// runOffline implements [operated].
func (c *simulated) runOffline(id nodes.ID, command docker.Command) (status int, err error) {
	ended := false
	c.service(id).repairing = true
	c.exec(id, command, commandTimeout, func(s int, e error) { ended, status, err = true, s, e })
	c.service(id).repairing = false
	c.block(func() bool { return ended })
	return status, err
}

// Inspect starts a command of a person who looks into a paused run. user may be "". done is called in a later event.
func (c *simulated) Inspect(id nodes.ID, user string, argv []string, output io.Writer, done func(status int, err error)) {
	if s := c.service(id); !s.plan.runsImage && s.plan.needsProbe(argv) && c.system.simulation.probe == "" {
		if err := c.system.buildProbe(c.run); err != nil {
			done(0, err)
			return
		}
	}
	c.exec(id, docker.Command{Args: argv, User: user, Stdout: output}, 0, done)
}

// block runs the machines until done returns true. As on containers, replies reach the run meanwhile, but its timers wait.
func (c *simulated) block(done func() bool) {
	c.blocked++
	c.fail(c.Wait(waitStep, done))
	if c.blocked--; c.blocked > 0 {
		return
	}
	for _, f := range c.overdue {
		c.After(0, f)
	}
	c.overdue = nil
}

// After calls f after d, or later if a command blocks the run at that time.
func (c *simulated) After(d time.Duration, f func()) {
	if len(c.system.file.Settings.Faults) == 0 { // nothing can block, which saves a closure for each timer
		c.Cluster.After(d, f)
		return
	}
	c.Cluster.After(d, func() {
		if c.blocked > 0 {
			c.overdue = append(c.overdue, f)
			return
		}
		f()
	})
}

// note adds a message of lab to the log of a service.
func (c *simulated) note(id nodes.ID, text string) {
	c.output.note(c.Now(), id, "lab: "+docker.PlainText([]byte(text)))
}

// commandObstacle returns why a command of a user-defined fault cannot run, or "" if all can.
func (s *System) commandObstacle(fault string) string {
	for i, step := range s.file.Settings.Faults[fault] {
		for _, words := range [][]string{step.Exec, step.Undo} {
			if len(words) == 0 {
				continue
			}
			for _, id := range s.possibleTargets(step.On) {
				if _, err := s.simulation.command(id, docker.Command{Args: words}); err != nil {
					return fmt.Sprintf("action %d cannot run in %s: %v", i+1, id, err)
				}
			}
		}
	}
	return ""
}

// runHooks runs the post_start hooks of a service in order, from index i on. It passes the first failure to done, or nil.
func (c *simulated) runHooks(s *simulatedService, i int, done func(*docker.StartError)) {
	if !s.plan.runsImage || i == len(s.config.PostStart) {
		done(nil)
		return
	}
	var output lastBytes
	command := docker.HookCommand(s.config.PostStart[i])
	command.Stdout = &output
	c.exec(s.id, command, c.startWithin(), func(status int, err error) {
		for _, line := range output.lines() {
			c.note(s.id, "post_start: "+line)
		}
		if why := docker.HookFailure(i, status, err); why != "" {
			done(&docker.StartError{Service: string(s.id), Why: why, Log: output.tail("")})
			return
		}
		c.runHooks(s, i+1, done)
	})
}
