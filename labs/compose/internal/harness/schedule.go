package harness

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

// Errors of [Result].
var (
	ErrNotStarted  = errors.New("the service is down or paused")
	ErrInterrupted = errors.New("its service was killed or has exited")
)

// A Result is the end of one execution of a command.
type Result struct {
	Status int
	Tail   []string // the last lines of output
	Err    error    // any error but ErrNotStarted and ErrInterrupted ends the run
}

// A Runtime gives a Schedule the running services and a clock. The callbacks run later, one at a time.
type Runtime interface {
	Now() time.Duration
	After(d time.Duration, f func())
	// Start starts a command in a service. number is unique in the run.
	Start(service, path string, number int, ended func(Result))
	// Kill kills the commands with these numbers in a service.
	Kill(service string, numbers []int)
	// AwaitRecovery calls done when the services are ready again after the faults, or when the wait for them times out.
	AwaitRecovery(done func())
	// Report records an event of a service.
	Report(service string, event any)
	// Fail ends the run with an error.
	Fail(err error)
}

// Options are the settings of a Schedule.
type Options struct {
	Seed     uint64
	Parallel int           // the number of parallel drivers that run at one time
	Alone    time.Duration // the time limit of a first, finally or eventually command
	Drain    time.Duration // the time limit of the commands that still run when the faults end
}

const (
	retryAfter = 200 * time.Millisecond // if a command could not start
	// serialWait is how long a serial driver waits for the parallel ones to end. After that the driver is skipped, and the
	// next serial driver waits twice as long.
	serialWait = 10 * time.Second
	// anytimeGrace is how long an "anytime" command may keep running after the driver commands have ended.
	anytimeGrace = 10 * time.Second
	// maxKills is how often lab tries to kill a command. A command that clears its environment cannot be found.
	maxKills = 3
	// statusKilled is the exit status of a process that SIGKILL ended.
	statusKilled = 128 + 9

	noLimit time.Duration = -1 // for Schedule.when
)

// A Schedule decides when the commands of one run start. It is a state machine without goroutines, so a simulated run is
// deterministic. The caller calls Prepare, Drive and Finish in this order, on the runtime's event loop.
type Schedule struct {
	Options
	lineup  Lineup
	runtime Runtime
	random  *rand.Rand

	round      []Command     // the drivers that the current round has not started yet
	serialWait time.Duration // the current value
	drivers    int           // that run, or wait for their service
	waiters    []*waiter

	started     int
	running     map[int]*task
	stopped     bool   // no more drivers and anytime commands may start
	unprepared  bool   // the first command did not succeed
	interrupted string // the first command that did not end by itself
}

// A task is one execution of a command.
type task struct {
	Command
	service string
	killed  string // why lab killed it, or ""
	kills   int    // how often lab has tried that
	end     func(Result)
}

// A waiter waits for a condition that can become true only when a command ends.
type waiter struct {
	condition func() bool
	then      func(met bool)
}

// NewSchedule returns a schedule that has started nothing.
func NewSchedule(lineup Lineup, runtime Runtime, o Options) *Schedule {
	return &Schedule{
		Options: o, lineup: lineup, runtime: runtime, random: rand.New(rand.NewPCG(o.Seed, 0)),
		serialWait: serialWait, running: map[int]*task{},
	}
}

// Prepare runs the command with the prefix "first", and calls done when it has ended.
func (s *Schedule) Prepare(done func()) {
	if s.lineup.First == nil {
		done()
		return
	}
	s.runAlone(*s.lineup.First, func(succeeded bool) {
		s.unprepared, s.stopped = !succeeded, !succeeded
		done()
	})
}

// Drive starts the driver commands and the "anytime" commands.
func (s *Schedule) Drive() {
	for _, c := range s.lineup.Anytime {
		s.repeatAnytime(c)
	}
	switch drivers := s.lineup.Drivers; {
	case len(drivers) == 0:
	case drivers[0].Prefix() == Singleton:
		s.drive(drivers[0], func() { s.stopped = true })
	default:
		s.repeatDrivers()
	}
}

// Driven reports whether the fault phase can end, because the singleton driver command has ended or the schedule cannot
// continue.
func (s *Schedule) Driven() bool { return s.stopped }

func (s *Schedule) repeatAnytime(c Command) {
	s.pause(100*time.Millisecond, 2*time.Second, func() {
		s.run(c, s.Driven, func(*CommandEnd) { s.repeatAnytime(c) })
	})
}

// repeatDrivers starts drivers in rounds. A round has each serial driver once, and each parallel driver several times.
func (s *Schedule) repeatDrivers() {
	if len(s.round) == 0 {
		all := s.lineup.Drivers
		s.round = slices.Concat(with(all, Serial), slices.Repeat(with(all, Parallel), 2*s.Parallel))
		s.random.Shuffle(len(s.round), func(i, j int) { s.round[i], s.round[j] = s.round[j], s.round[i] })
	}
	c := s.round[0]
	s.round = s.round[1:]
	s.pause(10*time.Millisecond, 100*time.Millisecond, func() {
		if c.Prefix() == Parallel {
			s.when(func() bool { return s.drivers < s.Parallel }, noLimit, func(bool) {
				s.drive(c, func() {})
				s.repeatDrivers()
			})
			return
		}
		s.when(func() bool { return s.drivers == 0 }, s.serialWait, func(alone bool) {
			if alone {
				s.drive(c, s.repeatDrivers)
				return
			}
			s.serialWait = min(2*s.serialWait, time.Hour)
			s.repeatDrivers()
		})
	})
}

// drive runs a driver once.
func (s *Schedule) drive(c Command, done func()) {
	s.drivers++
	s.run(c, s.Driven, func(*CommandEnd) {
		s.drivers--
		done()
	})
}

// pause calls then after a random time, unless no further commands may start.
func (s *Schedule) pause(least, most time.Duration, then func()) {
	s.runtime.After(least+time.Duration(s.random.Int64N(int64(most-least))), func() {
		if !s.stopped {
			then()
		}
	})
}

// when calls then once: as soon as the condition is true, or after the limit.
func (s *Schedule) when(condition func() bool, limit time.Duration, then func(met bool)) {
	if condition() {
		then(true)
		return
	}
	w := &waiter{condition, then}
	s.waiters = append(s.waiters, w)
	if limit != noLimit {
		s.runtime.After(limit, func() { s.resume(w, false) })
	}
}

// resume ends a wait, unless it has ended already.
func (s *Schedule) resume(w *waiter, met bool) {
	if i := slices.Index(s.waiters, w); i >= 0 {
		s.waiters = slices.Delete(s.waiters, i, i+1)
		w.then(met)
	}
}

// wake ends the waits whose conditions are true.
func (s *Schedule) wake() {
	for _, w := range slices.Clone(s.waiters) {
		if w.condition() {
			s.resume(w, true)
		}
	}
}

// run runs a command once, and passes the event that describes its end to done. While the command's service is down, run
// retries. The event is nil if tooLate returns true before the command has started.
func (s *Schedule) run(c Command, tooLate func() bool, done func(*CommandEnd)) {
	if tooLate() {
		done(nil)
		s.wake()
		return
	}
	s.started++
	number, began := s.started, s.runtime.Now()
	t := &task{Command: c, service: c.Services[s.random.IntN(len(c.Services))]}
	s.running[number] = t
	t.end = func(r Result) {
		if s.running[number] == nil { // lab has given up on it
			return
		}
		delete(s.running, number)
		end := s.describe(t, r, s.runtime.Now()-began)
		switch {
		case errors.Is(r.Err, ErrNotStarted):
			s.runtime.After(retryAfter, func() { s.run(c, tooLate, done) })
		case r.Err != nil && end.Stopped == "":
			s.stopped = true
			s.runtime.Fail(r.Err)
			return
		default:
			s.runtime.Report(t.service, end)
			done(&end)
		}
		s.wake()
	}
	s.runtime.Start(t.service, Root+"/"+c.Name, number, t.end)
}

// describe returns the event for the end of a task, and records the first task that was interrupted.
func (s *Schedule) describe(t *task, r Result, lasted time.Duration) CommandEnd {
	end := CommandEnd{Command: t.Name, Lasted: lasted.Round(time.Millisecond), Status: r.Status}
	if r.Status != 0 {
		end.Tail = r.Tail
	}
	if errors.Is(r.Err, ErrInterrupted) {
		end.Stopped = ErrInterrupted.Error()
	} else if r.Status == statusKilled || t.kills > maxKills {
		end.Stopped, end.Late = t.killed, t.killed != "" && t.killed != killedAtTheEnd
	}
	if end.Stopped != "" && t.Prefix() != Anytime && s.interrupted == "" {
		s.interrupted = fmt.Sprintf("%s did not end by itself (%s)", t.Name, end.Stopped)
	}
	return end
}

// runAlone runs a command within the time limit, and reports to done whether it succeeded.
func (s *Schedule) runAlone(c Command, done func(succeeded bool)) {
	deadline := s.runtime.Now() + s.Alone
	ended, succeeded := false, false
	s.run(c, func() bool { return s.runtime.Now() >= deadline }, func(end *CommandEnd) {
		if end == nil {
			s.runtime.Report(c.Services[0], CommandSkipped{Command: c.Name, Why: "its service was not running"})
		}
		ended, succeeded = true, end != nil && end.succeeded()
	})
	s.await(func() bool { return ended }, s.Alone, late(s.Alone), []Prefix{c.Prefix()}, func() { done(succeeded) })
}

func late(limit time.Duration) string {
	return fmt.Sprintf("it did not end within %s; x-lab.options.command_timeout raises that limit", limit)
}

// await calls done when the condition is true. After the limit it kills the commands with these prefixes, and records why.
func (s *Schedule) await(condition func() bool, limit time.Duration, why string, prefixes []Prefix, done func()) {
	s.when(condition, limit, func(met bool) {
		if met {
			done()
			return
		}
		s.kill(prefixes, why)
		s.await(condition, time.Second, why, prefixes, done) // a command that was about to start escapes a kill
	})
}

// drain is like await, and waits until no command with these prefixes runs.
func (s *Schedule) drain(limit time.Duration, why string, prefixes []Prefix, done func()) {
	s.await(func() bool { return len(s.numbers(prefixes)) == 0 }, limit, why, prefixes, done)
}

// numbers returns the sorted numbers of the running commands that have one of the prefixes.
func (s *Schedule) numbers(prefixes []Prefix) []int {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.running)), func(number int) bool {
		return !slices.Contains(prefixes, s.running[number].Prefix())
	})
}

// kill kills the running commands with these prefixes. It gives up on a command that has survived maxKills attempts.
func (s *Schedule) kill(prefixes []Prefix, why string) {
	byService := map[string][]int{}
	for _, number := range s.numbers(prefixes) {
		t := s.running[number]
		t.killed = why
		t.kills++
		if t.kills > maxKills {
			t.end(Result{})
		} else {
			byService[t.service] = append(byService[t.service], number)
		}
	}
	for _, service := range slices.Sorted(maps.Keys(byService)) {
		s.runtime.Kill(service, byService[service])
	}
}

// Finish ends the drivers, runs the last command, and then calls done. The faults must have been healed.
func (s *Schedule) Finish(done func()) {
	s.stopped = true
	limit, why := time.Duration(0), killedAtTheEnd
	if last := s.lineup.Last; last == nil || last.Prefix() == Finally {
		limit, why = s.Drain, late(s.Drain)
	} else if len(with(s.lineup.Drivers, Singleton)) > 0 { // it may be about to judge its own results
		limit = s.Drain
	}
	s.drain(limit, why, []Prefix{Parallel, Serial, Singleton}, func() {
		s.drain(anytimeGrace, killedAtTheEnd, []Prefix{Anytime}, func() {
			if s.unprepared {
				done()
				return
			}
			s.runtime.AwaitRecovery(func() { s.runLast(done) })
		})
	})
}

// runLast runs the "finally" or "eventually" command, if there is one.
func (s *Schedule) runLast(done func()) {
	last := s.lineup.Last
	if last != nil && last.Prefix() == Finally && s.interrupted != "" {
		s.runtime.Report(last.Services[0], CommandSkipped{Command: last.Name, Why: s.interrupted, Chance: true})
		last = s.lineup.Instead
	}
	if last == nil {
		done()
		return
	}
	s.runAlone(*last, func(bool) { done() })
}
