package harness

import (
	"context"
	"errors"
	"sync"
	"time"
)

// A System is the interface through which a Session uses real services. Its methods block, and are called concurrently.
// They correspond to those of [Runtime].
type System interface {
	Run(ctx context.Context, service, path string, number int) (status int, tail []string, err error)
	Kill(ctx context.Context, service string, numbers []int) error
	AwaitRecovery(ctx context.Context)
	Report(service string, event any)
}

// A Session runs a [Schedule] in real time. The caller calls Prepare, Drive and Finish in this order, and Close in any
// case.
type Session struct {
	runtime  *realTime
	schedule *Schedule // guarded by runtime.mu
}

// NewSession returns a session that has started nothing.
func NewSession(ctx context.Context, lineup Lineup, system System, o Options) *Session {
	r := &realTime{system: system, began: time.Now()}
	r.ctx, r.cancel = context.WithCancelCause(ctx)
	return &Session{runtime: r, schedule: NewSchedule(lineup, r, o)}
}

// Prepare runs the command with the prefix "first", and waits for it to end.
func (s *Session) Prepare() { <-s.stage(s.schedule.Prepare) }

// Drive starts the driver commands and the "anytime" commands, and returns immediately.
func (s *Session) Drive() { s.runtime.enter(s.schedule.Drive) }

// Driven is like [Schedule.Driven].
func (s *Session) Driven() bool {
	driven := true
	s.runtime.enter(func() { driven = s.schedule.Driven() })
	return driven
}

// Finish ends the drivers and runs the last command, in the background. The faults must have been healed. The channel is
// closed at the end.
func (s *Session) Finish() <-chan struct{} { return s.stage(s.schedule.Finish) }

// stage starts a stage of the schedule. The channel is closed when the stage or the session has ended.
func (s *Session) stage(start func(done func())) <-chan struct{} {
	ctx, done := context.WithCancel(s.runtime.ctx)
	s.runtime.enter(func() { start(done) })
	return ctx.Done()
}

// Err returns the error that ended the session early, or nil.
func (s *Session) Err() error {
	if err := context.Cause(s.runtime.ctx); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// Close abandons the commands that still run, and returns when the session's goroutines have ended.
func (s *Session) Close() {
	s.runtime.cancel(nil)
	s.runtime.enter(func() {}) // waits for a call of the schedule, which may start a goroutine
	s.runtime.work.Wait()
}

// realTime implements [Runtime] with a goroutine for each call.
type realTime struct {
	system System
	began  time.Time
	ctx    context.Context // ends at Close, or with the first error
	cancel context.CancelCauseFunc
	work   sync.WaitGroup
	mu     sync.Mutex // is held while the schedule runs
}

// enter calls a function of the schedule, unless the session has ended.
func (r *realTime) enter(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx.Err() == nil {
		f()
	}
}

func (r *realTime) Now() time.Duration { return time.Since(r.began) }

func (r *realTime) After(d time.Duration, f func()) {
	r.work.Go(func() {
		select {
		case <-r.ctx.Done():
		case <-time.After(d):
			r.enter(f)
		}
	})
}

func (r *realTime) Start(service, path string, number int, ended func(Result)) {
	r.work.Go(func() {
		status, tail, err := r.system.Run(r.ctx, service, path, number)
		r.enter(func() { ended(Result{status, tail, err}) })
	})
}

// Kill holds back the schedule until the commands are killed, so that a slow engine does not use up maxKills.
func (r *realTime) Kill(service string, numbers []int) {
	if err := r.system.Kill(r.ctx, service, numbers); err != nil {
		r.cancel(err)
	}
}

func (r *realTime) AwaitRecovery(done func()) {
	r.work.Go(func() {
		r.system.AwaitRecovery(r.ctx)
		r.enter(done)
	})
}

func (r *realTime) Report(service string, event any) { r.system.Report(service, event) }
func (r *realTime) Fail(err error)                   { r.cancel(err) }
