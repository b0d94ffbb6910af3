//go:build linux && (amd64 || arm64)

package system

import (
	"math"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// An epoll is an epoll instance that the program has created explicitly. In the simulator, the Go runtime's own poller
// does not use epoll.
type epoll struct {
	interests  map[interestKey]*interest
	nested     []*epoll    // the instances among the interests
	candidates []*interest // that may be ready, in the order in which they are reported
	queue      kernel.Queue
}

// An interestKey identifies an entry of an epoll interest list. As on Linux, the entry outlives its descriptor if the
// descriptor was duplicated.
type interestKey struct {
	fd   int
	file *kernel.Description
}

type interest struct {
	epollEvent
	file      kernel.Pollable
	candidate bool
	cancels   [2]func()
}

// An epollEvent is struct epoll_event.
type epollEvent struct {
	Events kernel.Events
	_      [abi.EpollPadding]byte
	Data   uint64
}

// modeFlags are the bits of epollEvent.Events that are not events.
const modeFlags kernel.Events = unix.EPOLLET | unix.EPOLLONESHOT | unix.EPOLLWAKEUP | unix.EPOLLEXCLUSIVE

func (s *system) handleEpoll() {
	s.Handle(abi.SysEpollCreate, func(c *kernel.Call) (int64, error) {
		if c.Int(0) <= 0 {
			return 0, unix.EINVAL
		}
		return openEpoll(c, 0)
	})
	s.Handle(unix.SYS_EPOLL_CREATE1, func(c *kernel.Call) (int64, error) { return openEpoll(c, c.Int(0)) })
	s.Handle(unix.SYS_EPOLL_CTL, func(c *kernel.Call) (int64, error) { return 0, controlEpoll(c) })
	s.handleAll(func(c *kernel.Call) (int64, error) { return awaitEpoll(c, milliseconds(c.Int(3))) },
		abi.SysEpollWait, unix.SYS_EPOLL_PWAIT)
	s.Handle(unix.SYS_EPOLL_PWAIT2, func(c *kernel.Call) (int64, error) {
		timeout, err := LoadTimeout(c, c.Args[3])
		if err != nil {
			return 0, err
		}
		return awaitEpoll(c, timeout)
	})
}

func openEpoll(c *kernel.Call, flags int) (int64, error) {
	if flags&^unix.EPOLL_CLOEXEC != 0 {
		return 0, unix.EINVAL
	}
	return c.Process.Open(&epoll{interests: map[interestKey]*interest{}}, flags|kernel.ReadWrite)
}

func controlEpoll(c *kernel.Call) error {
	operation := c.Int(1)
	var event epollEvent
	if operation != unix.EPOLL_CTL_DEL {
		c.Load(c.Args[3], &event)
		event.Events |= alwaysReported
	}
	e, notEpoll := fileAs[*epoll](c, 0)
	target, err := c.File(2)
	if err != nil || notEpoll == unix.EBADF {
		return unix.EBADF
	}
	file, pollable := target.File.(kernel.Pollable)
	if !pollable {
		return unix.EPERM
	}
	if notEpoll != nil || target.File == kernel.File(e) {
		return unix.EINVAL
	}
	key := interestKey{c.Int(2), target}
	switch existing := e.interests[key]; {
	case operation < unix.EPOLL_CTL_ADD || operation > unix.EPOLL_CTL_MOD, !validExclusive(operation, event, file):
		return unix.EINVAL
	case operation == unix.EPOLL_CTL_ADD && existing != nil:
		return unix.EEXIST
	case operation == unix.EPOLL_CTL_ADD:
		return e.add(key, file, event)
	case existing == nil:
		return unix.ENOENT
	case operation == unix.EPOLL_CTL_DEL:
		e.remove(key)
	case existing.Events&unix.EPOLLEXCLUSIVE != 0:
		return unix.EINVAL
	default:
		existing.epollEvent = event
		e.consider(existing, existing.ready())
	}
	return nil
}

// validExclusive checks the use of EPOLLEXCLUSIVE. The flag has no other effect, since it may wake several instances.
func validExclusive(operation int, event epollEvent, file kernel.Pollable) bool {
	const allowed = kernel.In | kernel.Out | alwaysReported | modeFlags&^unix.EPOLLONESHOT
	_, nested := file.(*epoll)
	return event.Events&unix.EPOLLEXCLUSIVE == 0 ||
		operation == unix.EPOLL_CTL_ADD && !nested && event.Events&^allowed == 0
}

func (e *epoll) add(key interestKey, file kernel.Pollable, event epollEvent) error {
	if inner, ok := file.(*epoll); ok {
		const maxNests = 4
		if inner.exceeds(e, maxNests-1) {
			return unix.ELOOP
		}
		e.nested = append(e.nested, inner)
	}
	i := &interest{epollEvent: event, file: file}
	i.cancels = [2]func(){
		file.Queue().Watch(func(events kernel.Events) {
			if events&kernel.ReadHangUp != 0 {
				events |= kernel.In
			}
			e.consider(i, withSynonyms(events))
		}),
		key.file.Closed.Watch(func(kernel.Events) { e.remove(key) }),
	}
	e.interests[key] = i
	e.consider(i, i.ready())
	return nil
}

// exceeds reports whether e contains the epoll instance outer, or has instances nested more than the given number of
// levels deep.
func (e *epoll) exceeds(outer *epoll, levels int) bool {
	return e == outer || slices.ContainsFunc(e.nested, func(inner *epoll) bool {
		return levels == 0 || inner.exceeds(outer, levels-1)
	})
}

func (e *epoll) remove(key interestKey) {
	i := e.interests[key]
	delete(e.interests, key)
	i.cancel()
	if inner, ok := i.file.(*epoll); ok {
		at := slices.Index(e.nested, inner)
		e.nested = slices.Delete(e.nested, at, at+1)
	}
	if i.candidate {
		e.candidates = slices.DeleteFunc(e.candidates, func(other *interest) bool { return other == i })
	}
}

// consider adds the interest-list entry i to the entries that may be ready, if i subscribes to one of the events.
func (e *epoll) consider(i *interest, events kernel.Events) {
	if events&i.Events == 0 {
		return
	}
	if !i.candidate {
		i.candidate = true
		e.candidates = append(e.candidates, i)
	}
	e.queue.Notify(kernel.In)
}

func awaitEpoll(c *kernel.Call, timeout time.Duration) (int64, error) {
	const eventSize = 12 + abi.EpollPadding
	e, err := fileAs[*epoll](c, 0)
	if err != nil {
		return 0, err
	}
	if c.Int(2) <= 0 || c.Int(2) > math.MaxInt32/eventSize {
		return 0, unix.EINVAL
	}
	return await(c, timeout, func(c *kernel.Call, _ bool) (int, []*kernel.Queue, error) {
		events := e.take(c.Int(2))
		c.Store(c.Args[1], events)
		return len(events), []*kernel.Queue{&e.queue}, nil
	})
}

// take returns up to limit ready events. A level-triggered entry that is reported moves to the end of e.candidates.
func (e *epoll) take(limit int) (events []epollEvent) {
	for unchecked := len(e.candidates); unchecked > 0 && len(events) < limit; unchecked-- {
		i := e.candidates[0]
		e.candidates, i.candidate = e.candidates[1:], false
		ready := i.ready()
		if ready == 0 {
			continue
		}
		events = append(events, epollEvent{Events: ready, Data: i.Data})
		if i.Events&unix.EPOLLONESHOT != 0 {
			i.Events &= modeFlags
		} else if i.Events&unix.EPOLLET == 0 {
			e.candidates, i.candidate = append(e.candidates, i), true
		}
	}
	return events
}

func (e *epoll) Queue() *kernel.Queue { return &e.queue }

func (e *epoll) Ready() kernel.Events {
	if slices.ContainsFunc(e.candidates, func(i *interest) bool { return i.ready() != 0 }) {
		return kernel.In
	}
	return 0
}

func (e *epoll) Close() {
	for _, i := range e.interests { // the order has no effect
		i.cancel()
	}
	e.interests, e.nested, e.candidates = nil, nil, nil
}

func (i *interest) ready() kernel.Events { return withSynonyms(i.file.Ready()) & i.Events }

func (i *interest) cancel() {
	for _, cancel := range i.cancels {
		cancel()
	}
}
