package harness

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// Errors of [System.Run].
var (
	ErrNotStarted  = errors.New("the service is down or paused")
	ErrInterrupted = errors.New("its service was killed or has exited")
)

// A System is the interface through which a Session uses the running services. Its methods are called concurrently.
type System interface {
	// Run runs a command in a service, and returns its exit status and its last lines of output. number is unique in the run.
	// Any error but ErrNotStarted and ErrInterrupted ends the run.
	Run(ctx context.Context, service, path string, number int) (status int, tail []string, err error)
	// Kill kills the commands with these numbers in a service.
	Kill(ctx context.Context, service string, numbers []int) error
	// AwaitRecovery returns when the services are ready again after the faults, or when the wait for them times out.
	AwaitRecovery(ctx context.Context)
	// Report records an event of a service.
	Report(service string, event any)
}

// Options are the settings of a Session.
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
)

// A Session runs the commands of one run. The caller calls Prepare, Drive and Finish in this order, and Close in any case.
type Session struct {
	Options
	lineup Lineup
	system System

	ctx      context.Context // ends at Close, or with the first error
	cancel   context.CancelCauseFunc
	driving  context.Context // ends when no more drivers and anytime commands may start
	stop     context.CancelFunc
	drivers  sync.WaitGroup
	checkers sync.WaitGroup // of the anytime commands
	all      sync.WaitGroup // of all other goroutines

	mu          sync.Mutex
	random      *rand.Rand
	started     int
	running     map[int]*task
	unprepared  bool   // the first command did not succeed
	interrupted string // the first command that did not end by itself
}

// A task is one execution of a command.
type task struct {
	Command
	service string
	killed  string // why lab killed it, or ""
	kills   int    // how often lab has tried that
	abandon context.CancelFunc
}

// NewSession returns a session that has started nothing.
func NewSession(ctx context.Context, lineup Lineup, system System, o Options) *Session {
	s := &Session{
		Options: o, lineup: lineup, system: system, running: map[int]*task{}, random: rand.New(rand.NewPCG(o.Seed, 0)),
	}
	s.ctx, s.cancel = context.WithCancelCause(ctx)
	s.driving, s.stop = context.WithCancel(s.ctx)
	return s
}

// Prepare runs the command with the prefix "first", and waits for it to end.
func (s *Session) Prepare() {
	if s.lineup.First != nil && !s.runAlone(*s.lineup.First) {
		s.unprepared = true
		s.stop()
	}
}

// Drive starts the driver commands and the "anytime" commands, and returns immediately.
func (s *Session) Drive() {
	for _, c := range s.lineup.Anytime {
		s.checkers.Go(func() {
			for s.pause(100*time.Millisecond, 2*time.Second) {
				s.run(s.driving, c)
			}
		})
	}
	switch drivers := s.lineup.Drivers; {
	case len(drivers) == 0:
	case drivers[0].Prefix() == Singleton:
		s.drivers.Go(func() {
			s.run(s.driving, drivers[0])
			s.stop()
		})
	default:
		s.drivers.Go(s.repeatDrivers)
	}
}

// Driven reports whether the fault phase can end, because the singleton driver command has ended or the session cannot
// continue.
func (s *Session) Driven() bool { return s.driving.Err() != nil }

// Err returns the error that ended the session early, or nil.
func (s *Session) Err() error {
	if err := context.Cause(s.ctx); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// repeatDrivers starts drivers in rounds. A round has each serial driver once, and each parallel driver several times.
func (s *Session) repeatDrivers() {
	round := slices.Concat(with(s.lineup.Drivers, Serial), slices.Repeat(with(s.lineup.Drivers, Parallel), 2*s.Parallel))
	slots := make(chan struct{}, s.Parallel) // a parallel driver takes one, and a serial driver takes all
	for timeout := serialWait; !s.Driven(); {
		s.mu.Lock()
		s.random.Shuffle(len(round), func(i, j int) { round[i], round[j] = round[j], round[i] })
		s.mu.Unlock()
		for _, c := range round {
			if !s.pause(10*time.Millisecond, 100*time.Millisecond) {
				return
			}
			need, wait := 1, (<-chan time.Time)(nil)
			if c.Prefix() == Serial {
				need, wait = s.Parallel, time.After(timeout)
			}
			taken := s.take(slots, need, wait)
			if taken < need {
				timeout = min(2*timeout, time.Hour)
			}
			work := func() {
				if taken == need {
					s.run(s.driving, c)
				}
				for range taken {
					<-slots
				}
			}
			if c.Prefix() == Serial {
				work()
			} else {
				s.drivers.Go(work)
			}
		}
	}
}

// take tries to acquire n slots. It returns the number acquired, which is less than n if it gave up.
func (s *Session) take(slots chan<- struct{}, n int, giveUp <-chan time.Time) (taken int) {
	for ; taken < n; taken++ {
		select {
		case slots <- struct{}{}:
		case <-giveUp:
			return taken
		case <-s.driving.Done():
			return taken
		}
	}
	return taken
}

// pause waits for a random time, and reports whether further commands may start.
func (s *Session) pause(least, most time.Duration) bool {
	s.mu.Lock()
	d := least + time.Duration(s.random.Int64N(int64(most-least)))
	s.mu.Unlock()
	return sleep(s.driving, d)
}

// sleep waits for d, and reports whether ctx is still alive.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

// run runs a command once, and returns the event that describes how it ended. While the command's service is down, run
// retries. It returns nil if the context ends before the command has started.
func (s *Session) run(starting context.Context, c Command) *CommandEnd {
	for starting.Err() == nil {
		ctx, abandon := context.WithCancel(s.ctx)
		s.mu.Lock()
		s.started++
		number, t := s.started, &task{Command: c, service: c.Services[s.random.IntN(len(c.Services))], abandon: abandon}
		s.running[number] = t
		s.mu.Unlock()
		began := time.Now()
		status, tail, err := s.system.Run(ctx, t.service, Root+"/"+c.Name, number)
		abandon()
		end := CommandEnd{Command: c.Name, Lasted: time.Since(began).Round(time.Millisecond), Status: status}
		s.mu.Lock()
		delete(s.running, number)
		if errors.Is(err, ErrInterrupted) {
			end.Stopped = ErrInterrupted.Error()
		} else if status == statusKilled || t.kills > maxKills {
			end.Stopped, end.Late = t.killed, t.killed != "" && t.killed != killedAtTheEnd
		}
		if end.Stopped != "" && c.Prefix() != Anytime && s.interrupted == "" {
			s.interrupted = fmt.Sprintf("%s did not end by itself (%s)", c.Name, end.Stopped)
		}
		s.mu.Unlock()
		switch {
		case errors.Is(err, ErrNotStarted):
			sleep(starting, retryAfter)
			continue
		case err != nil && end.Stopped == "":
			s.cancel(err)
			return nil
		case status != 0:
			end.Tail = tail
		}
		s.system.Report(t.service, end)
		return &end
	}
	return nil
}

// statusKilled is the exit status of a process that SIGKILL ended.
const statusKilled = 128 + 9

// runAlone runs a command within the time limit, and reports whether it succeeded.
func (s *Session) runAlone(c Command) bool {
	starting, cancel := context.WithTimeout(s.ctx, s.Alone)
	defer cancel()
	var alone sync.WaitGroup
	var end *CommandEnd
	alone.Go(func() { end = s.run(starting, c) })
	s.await(&alone, s.Alone, late(s.Alone), c.Prefix())
	if end == nil && s.ctx.Err() == nil {
		s.system.Report(c.Services[0], CommandSkipped{Command: c.Name, Why: "its service was not running"})
	}
	return end != nil && end.succeeded()
}

func late(limit time.Duration) string {
	return fmt.Sprintf("it did not end within %s; x-lab.options.command_timeout raises that limit", limit)
}

// await waits for a group of goroutines. After the limit it kills the commands with these prefixes, and records why.
func (s *Session) await(group *sync.WaitGroup, limit time.Duration, why string, prefixes ...Prefix) {
	done := make(chan struct{})
	s.all.Go(func() {
		group.Wait()
		close(done)
	})
	for ; ; limit = time.Second { // a command that was about to start escapes a kill
		select {
		case <-done:
			return
		case <-time.After(limit):
		}
		numbers := map[string][]int{}
		s.mu.Lock()
		for number, t := range s.running {
			if slices.Contains(prefixes, t.Prefix()) {
				if t.killed, t.kills = why, t.kills+1; t.kills > maxKills {
					t.abandon()
				} else {
					numbers[t.service] = append(numbers[t.service], number)
				}
			}
		}
		s.mu.Unlock()
		for service, numbers := range numbers {
			if err := s.system.Kill(s.ctx, service, numbers); err != nil {
				s.cancel(err)
			}
		}
	}
}

// Finish ends the drivers and runs the last command, in the background. The faults must have been healed. The channel is
// closed at the end.
func (s *Session) Finish() <-chan struct{} {
	s.stop()
	done := make(chan struct{})
	s.all.Go(func() {
		defer close(done)
		last := s.lineup.Last
		switch singleton := len(with(s.lineup.Drivers, Singleton)) > 0; {
		case last == nil || last.Prefix() == Finally:
			s.await(&s.drivers, s.Drain, late(s.Drain), Parallel, Serial, Singleton)
		case singleton: // it may be about to judge its own results
			s.await(&s.drivers, s.Drain, killedAtTheEnd, Singleton)
		default:
			s.await(&s.drivers, 0, killedAtTheEnd, Parallel, Serial)
		}
		s.await(&s.checkers, anytimeGrace, killedAtTheEnd, Anytime)
		if s.unprepared || s.ctx.Err() != nil {
			return
		}
		s.system.AwaitRecovery(s.ctx)
		if last != nil && last.Prefix() == Finally && s.interrupted != "" {
			s.system.Report(last.Services[0], CommandSkipped{Command: last.Name, Why: s.interrupted, Chance: true})
			last = s.lineup.Instead
		}
		if last != nil {
			s.runAlone(*last)
		}
	})
	return done
}

// Close abandons the commands that still run, and returns when the session's goroutines have ended.
func (s *Session) Close() {
	s.cancel(nil)
	s.drivers.Wait()
	s.checkers.Wait()
	s.all.Wait()
}
