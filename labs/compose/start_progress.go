package compose

import (
	"fmt"
	"sync"
	"time"
)

// This file tells the user what a slow start-up waits for. Its times are real, also for a simulation, and nothing in a
// run depends on them.

const (
	slowAfter   = 5 * time.Second  // until the first report, and at least between two reports
	repeatAfter = 30 * time.Second // until the same step is reported again

	maxStepDetail = 200 // characters of an error or a log line in a step
)

// A currentStep is the current step of one start-up. Its methods may be called from any goroutine.
type currentStep struct {
	mu   sync.Mutex
	text string
}

func (s *currentStep) set(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.text = text
}

func (s *currentStep) get() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text
}

// slowStarts limits the reports of all start-ups of a System, which may be concurrent.
type slowStarts struct {
	mu       sync.Mutex
	longest  time.Duration // of the start-ups that have ended
	lastStep string
	lastAt   time.Time
}

// isDue reports whether a step must be reported now, and if so records the report. A start-up that takes about as long
// as earlier ones is not reported.
func (s *slowStarts) isDue(now, began time.Time, step string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	pause := slowAfter
	if step == s.lastStep {
		pause = repeatAfter
	}
	if now.Sub(began) < slowAfter+2*s.longest || now.Sub(s.lastAt) < pause {
		return false
	}
	s.lastStep, s.lastAt = step, now
	return true
}

func (s *slowStarts) ended(took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.longest = max(s.longest, took)
}

// watch passes the step to report while a start-up is slow, until stop is called. report may be nil.
func (s *slowStarts) watch(step *currentStep, report func(string)) (stop func()) {
	if report == nil {
		return func() {}
	}
	began, done := time.Now(), make(chan struct{})
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for tick := time.Tick(time.Second / 2); ; {
			select {
			case <-done:
				return
			case now := <-tick:
				if text := step.get(); s.isDue(now, began, text) {
					report(fmt.Sprintf("start-up has taken %s: %s", now.Sub(began).Truncate(time.Second), text))
				}
			}
		}
	})
	return func() {
		close(done)
		watcher.Wait()
		s.ended(time.Since(began))
	}
}
