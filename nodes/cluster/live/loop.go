// Package live provides the event loop that real-time clusters share. It knows nothing about nodes, transports or faults.
package live

import (
	"container/heap"
	"context"
	"sync"
	"time"
)

// A Loop handles the events of a cluster on one goroutine, in time order. External events are timestamped on arrival, so that a
// slow loop does not make them appear late.
type Loop struct {
	began time.Time // time zero
	begun bool      // Begin has been called
	now   time.Duration

	timers events // of After
	alarm  *time.Timer

	mu    sync.Mutex
	inbox events        // all other events
	seq   uint64        // counts both
	news  chan struct{} // the inbox grew

	lastTold time.Duration // the last result of Told, which never decreases

	freed  time.Duration // when Slowly last returned; events that fell due before then are not late
	stalls [][2]time.Duration
}

// Limits of a loop.
const (
	stall    = 200 * time.Millisecond // a longer delay counts as a stall
	forever  = time.Duration(1<<63 - 1)
	InboxMax = 1 << 20 // the most events that may wait in the inbox
)

// New returns a loop. Call Begin to set its time zero.
func New() *Loop {
	return &Loop{began: time.Now(), alarm: time.NewTimer(time.Hour), news: make(chan struct{}, 1)}
}

// Begin makes the current moment time zero.
func (l *Loop) Begin() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.began = time.Now()
	l.begun = true
	l.now, l.lastTold = 0, 0
	for i := range l.inbox {
		l.inbox[i].at = 0
	}
}

// Elapsed returns the real time since the start. It may be called from any goroutine.
func (l *Loop) Elapsed() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Since(l.began)
}

// Now returns the time of the current event, since the start of the cluster.
func (l *Loop) Now() time.Duration { return l.now }

// After calls f once, d from now (now, if d is negative), in the cluster's loop. The call waits while [Loop.Slowly]
// runs, so that one fault does not start in the middle of another.
func (l *Loop) After(d time.Duration, f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.seq++
	heap.Push(&l.timers, event{l.now + max(d, 0), l.seq, f})
}

// Post adds f to the inbox, to run at the given time, even while [Loop.Slowly] runs.
func (l *Loop) Post(at time.Duration, f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.put(at, f)
}

// Arrive adds f to the inbox with the current real time, or returns false if the inbox is full. It may be called from any
// goroutine.
func (l *Loop) Arrive(f func()) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.inbox) >= InboxMax {
		return false
	}
	l.put(time.Since(l.began), f)
	return true
}

func (l *Loop) put(at time.Duration, f func()) {
	l.seq++
	heap.Push(&l.inbox, event{at, l.seq, f})
	select {
	case l.news <- struct{}{}:
	default:
	}
}

// Step waits for the next event that is due by the deadline until, and handles it. If timers is false, events scheduled
// with [Loop.After] stay pending. Step returns false without handling an event if the deadline has passed or the
// channel ended is closed.
func (l *Loop) Step(until time.Duration, timers bool, ended <-chan struct{}) bool {
	for {
		l.mu.Lock()
		from := &l.inbox
		if timers && len(l.timers) > 0 && (len(l.inbox) == 0 || l.timers[0].before(l.inbox[0])) {
			from = &l.timers
		}
		next, now := until, time.Since(l.began)
		if len(*from) > 0 && (*from)[0].at <= until {
			next = (*from)[0].at
			if next <= now {
				e := heap.Pop(from).(event)
				l.mu.Unlock()
				l.now = max(l.now, e.at)
				l.late(e.at, now)
				e.do()
				return true
			}
		}
		l.mu.Unlock()
		if next <= now { // until has come, and nothing before it is left
			l.now = max(l.now, until)
			return false
		}
		l.alarm.Reset(min(next-now, time.Hour))
		select {
		case <-l.alarm.C:
		case <-l.news:
		case <-ended:
			return false
		}
	}
}

// Slowly runs f on another goroutine with a timeout, and returns its error. Meanwhile the loop handles its inbox but not the
// timers of After, so that clients keep sending and replies keep their true times. Now is at most the real time at
// which f starts, and afterwards at least the real time at which f returned. The two readings thus bound every effect
// of f.
func (l *Loop) Slowly(patience time.Duration, f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	finished := make(chan struct{})
	var err error
	go func() {
		defer close(finished)
		err = f(ctx)
	}()
	for done := false; !done; {
		select {
		case <-finished:
			done = true
		default:
			l.Step(forever, false, finished)
		}
	}
	for end := l.Elapsed(); l.Step(end, false, nil); {
	}
	l.freed = l.now
	return err
}

// late records a stall if an event is handled too long after it was due.
func (l *Loop) late(due, now time.Duration) {
	due = max(due, l.freed)
	if now-due <= stall {
		return
	}
	if n := len(l.stalls); n > 0 && due <= l.stalls[n-1][1] {
		l.stalls[n-1][1] = max(l.stalls[n-1][1], now)
		return
	}
	l.stalls = append(l.stalls, [2]time.Duration{due, now})
}

// Stalls returns the intervals (start and end) in which the loop failed to handle events that were due. Time spent in Slowly
// does not count, because the loop still handles replies then.
func (l *Loop) Stalls() [][2]time.Duration { return l.stalls }

// reorderWindow is how long reports from nodes are held back, so that they can be delivered in the order in which they
// happened. A node's report can arrive after another node's report that depends on it.
const reorderWindow = 100 * time.Millisecond

// Tell schedules f to handle a node's report, whose timestamp is given in Unix nanoseconds. f receives the timestamp as
// cluster time. Calls are in timestamp order, except for reports that arrive more than reorderWindow late.
func (l *Loop) Tell(unix int64, f func(at time.Duration)) {
	l.Post(time.Duration(unix-l.began.UnixNano())+reorderWindow, func() {
		if l.begun {
			f(l.Told(unix))
		} else {
			f(0) // start-up precedes time zero
		}
	})
}

// Told converts a Unix time in nanoseconds to cluster time. Its results never decrease and are never after Now.
func (l *Loop) Told(unix int64) time.Duration {
	at := min(time.Duration(unix-l.began.UnixNano()), l.now)
	l.lastTold = max(l.lastTold, at)
	return l.lastTold
}

// An event is a function to run at a given time.
type event struct {
	at  time.Duration
	seq uint64
	do  func()
}

// events is a heap ordered by time, and then by sequence number.
type events []event

func (e events) Len() int           { return len(e) }
func (e events) Less(i, j int) bool { return e[i].before(e[j]) }
func (e events) Swap(i, j int)      { e[i], e[j] = e[j], e[i] }
func (e *events) Push(x any)        { *e = append(*e, x.(event)) }
func (e *events) Pop() any {
	last := (*e)[len(*e)-1]
	(*e)[len(*e)-1] = event{}
	*e = (*e)[:len(*e)-1]
	return last
}

func (e event) before(f event) bool { return e.at < f.at || e.at == f.at && e.seq < f.seq }
