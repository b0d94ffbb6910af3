package client

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"faultlab/internal/errorcount"
)

// A function that has never worked is reported as a client error after these numbers of calls.
const (
	minCallsAtEnd = 3
	minCallsEarly = 10
	minSpanEarly  = 15 * time.Second // from the first of them to the last
)

const (
	servingWindow = 2 * time.Second // after a successful operation, in which the system counts as serving clients
	maxKinds      = 50              // of exceptions whose traceback is logged
)

// health tracks call results, to distinguish a client function that never works from one that fails because of faults.
type health struct {
	mu        sync.Mutex
	began     bool
	faults    time.Time // no fault is active before this time
	served    time.Time // when an operation last succeeded
	functions map[string]*record
	kinds     map[string]bool
}

// A record holds the results of the calls to one client function.
type record struct {
	worked   bool // it has returned, or reported a definite failure during the run
	failures int  // exceptions and timeouts during the run
	timeouts int
	first    time.Time // when the first of them was called
	request  Request   // of the last failure
	reply    Reply
	stack    string // of a call that timed out
	sampled  bool   // a process has been asked for that stack
	streak   streak
	errors   errorcount.Counter // of the failures before it first worked
}

// A streak describes the failures of a function since it last worked.
type streak struct {
	calls        int
	beforeFaults int
	suspects     int
	request      Request // of the last suspect failure, or else of the last one before the faults
	reply        Reply
}

func newHealth() *health {
	return &health{functions: map[string]*record{}, kinds: map[string]bool{}}
}

func (h *health) begin(now time.Time, faultFree time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.began, h.served, h.faults = true, now, now.Add(faultFree)
}

// of returns the record of a function. The caller holds h.mu.
func (h *health) of(function string) *record {
	if h.functions[function] == nil {
		h.functions[function] = &record{}
	}
	return h.functions[function]
}

// record notes the result of a call. isNew is true for the first exception of a kind. The error says that the function
// has failed for so long that the run should end.
func (h *health) record(now time.Time, r Request, reply Reply) (isNew bool, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f := h.of(r.Function)
	if reply.Outcome == OK || reply.Outcome == Failed && h.began {
		f.worked, f.streak = true, streak{}
		if reply.Outcome == OK && r.Function != Leader && !r.Administrative {
			h.served = now
		}
		return false, nil
	}
	f.request, f.reply = r, reply
	kind := r.Function + Shorten(reply.Text, 40)
	if reply.Outcome == Unknown && !h.kinds[kind] && len(h.kinds) < maxKinds {
		h.kinds[kind], isNew = true, true
	}
	if !h.began {
		return isNew, nil
	}
	if r.Administrative { // only a programming error is the client's problem
		f.streak.add(r, reply, false)
		return isNew, nil
	}
	called := now
	if reply.Outcome == TimedOut {
		f.timeouts++
		called = now.Add(-r.Timeout)
	}
	if !f.worked {
		reply.Count(&f.errors, r.Node)
	}
	if f.failures++; f.failures == 1 {
		f.first = called
	}
	f.streak.add(r, reply, now.Before(h.faults))
	if f.failures >= minCallsEarly && now.Sub(f.first) >= minSpanEarly {
		err = h.blame(f)
	}
	return isNew, err
}

// Count adds the error of a node's unsuccessful reply to c.
func (r Reply) Count(c *errorcount.Counter, node string) {
	if r.Outcome == TimedOut {
		c.AddTimeout(node)
	} else {
		c.Add(node, r.Text)
	}
}

func (s *streak) add(r Request, reply Reply, beforeFaults bool) {
	s.calls++
	if beforeFaults {
		s.beforeFaults++
	}
	if reply.suspect {
		s.suspects++
	}
	if reply.suspect || beforeFaults && s.suspects == 0 {
		s.request, s.reply = r, reply
	}
}

// needsStack reports whether a process that hangs in this function should be asked for its stack. It is true at most
// once, and only for a function that has never worked.
func (h *health) needsStack(function string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	f := h.of(function)
	needed := !f.worked && !f.sampled
	f.sampled = true
	return needed
}

func (h *health) hungAt(function, stack string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if stack != "" {
		h.of(function).stack = stack
	}
}

func (h *health) lastFailure(function string) Reply {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.of(function).lastFailure()
}

func (f *record) lastFailure() Reply {
	reply := f.reply
	if reply.Outcome == TimedOut && reply.Traceback == "" {
		reply.Traceback = f.stack
	}
	return reply
}

func (h *health) review() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(h.functions)) {
		if err := cmp.Or(h.blame(h.functions[name]), h.blameStreak(h.functions[name].streak)); err != nil {
			return err
		}
	}
	return nil
}

// blame returns an error for a function that has never worked. A function that was first called when the system had
// stopped serving clients is not blamed.
func (h *health) blame(f *record) error {
	if f.worked || f.failures < minCallsAtEnd || f.first.Sub(h.served) > servingWindow {
		return nil
	}
	how, advice := "raised an exception", ""
	if f.timeouts > 0 {
		how, advice = "timed out", "If the operation needs more time, raise x-lab.timeout."
		if f.timeouts < f.failures {
			how = "raised an exception or timed out"
		}
	}
	return &Error{
		Problem: fmt.Sprintf("the client's %s never worked: all %d calls %s\nThe last call was %s:",
			f.request.Function, f.failures, how, f.request),
		Detail: f.lastFailure().Detail(), Advice: strings.TrimSpace(f.errors.Table().Block() + advice),
	}
}

// blameStreak returns an error for a client function that worked at first and then failed until the end of the run. An
// example is a read that works only while there is no data to convert. The function is blamed if its exceptions look
// like programming errors, or if they started before the faults while other functions kept working.
func (h *health) blameStreak(s streak) error {
	if s.suspects < minCallsAtEnd && (s.beforeFaults < minCallsAtEnd || !h.served.After(h.faults)) {
		return nil
	}
	return &Error{
		Problem: fmt.Sprintf("the client's %s failed in its last %d calls, and the faults do not explain that\n"+
			"One of the calls was %s:", s.request.Function, s.calls, s.request),
		Detail: s.reply.Detail(),
	}
}
