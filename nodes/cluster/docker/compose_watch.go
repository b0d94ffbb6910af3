package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"sync"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/internal/powerfs"
)

// This file reports the log lines, fsyncs and renames of services to the faults that wait for them.

// A Trigger selects events of services. Exactly one of Log, Fsync and Rename is set.
type Trigger struct {
	On     []nodes.ID
	Log    *regexp.Regexp // matches a line of output
	Fsync  string         // a glob for the path in the container, or for its last elements
	Rename string         // the same for the new path
}

// A watcher holds the state of one call of [Compose.Await].
type watcher struct {
	Trigger
	rule  callRule // the zero value if Log is set
	found func(nodes.ID) (enough bool)
}

// A serviceWatch tracks which log lines, fsyncs and renames of a service are being waited for.
type serviceWatch struct {
	sending sync.Mutex // held while the state of the gate is sent, so that the sidecar gets the latest one last

	// Compose.mu guards these fields.
	watchers []*watcher
	gated    bool // the sidecar has been told to report calls
	mode     gateMode
	released int
}

// Await calls found on the event loop each time the trigger matches, until found returns true or cancel is called.
//
// A matching fsync or rename, and every later one of the same service, waits for found. If found returns true, they also
// wait for the functions that found has scheduled without a delay. If such a function kills the service, the fsync has no
// effect. A rename has taken effect, but is not durable yet.
func (c *Compose) Await(t Trigger, found func(nodes.ID) (enough bool)) (cancel func(), err error) {
	all, err := c.lookUp("wait for an event of", t.On)
	if err != nil {
		return nil, err
	}
	w := &watcher{Trigger: t, found: found}
	if t.Log == nil {
		if w.rule = (callRule{powerfs.Fsync, t.Fsync}); t.Fsync == "" {
			w.rule = callRule{powerfs.Rename, t.Rename}
		}
		if all = slices.DeleteFunc(all, func(s *service) bool { return !s.powered() }); len(all) == 0 {
			return nil, errors.New("docker: none of the services has a volume on which lab sees fsyncs and renames")
		}
	}
	for _, s := range all {
		c.changeWatch(s, func(state *serviceWatch) {
			state.watchers, state.gated = append(slices.Clip(state.watchers), w), state.gated || t.Log == nil
		})
	}
	return func() { c.unwatch(w) }, nil
}

// unwatch removes a watcher. It does not release an fsync or rename that the sidecar is blocking.
func (c *Compose) unwatch(w *watcher) {
	for _, id := range w.On {
		c.changeWatch(c.index[id], func(state *serviceWatch) {
			same := func(other *watcher) bool { return other == w }
			state.watchers = slices.DeleteFunc(slices.Clone(state.watchers), same)
		})
	}
}

// changeWatch applies change to a service's [serviceWatch], and sends the new state to the sidecar in the background.
func (c *Compose) changeWatch(s *service, change func(*serviceWatch)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if change(&s.watch); s.watch.gated && !c.closed {
		c.background.Go(func() { c.sendGate(c.lifetime, s) })
	}
}

// sendGate tells the sidecar of a service which fsyncs and renames to report, and which blocked calls it may release.
func (c *Compose) sendGate(ctx context.Context, s *service) {
	s.watch.sending.Lock()
	defer s.watch.sending.Unlock()
	c.mu.Lock()
	state := gateState{Mode: s.watch.mode, Released: s.watch.released, Mounts: map[string]string{}}
	for _, w := range s.watch.watchers {
		if w.Log == nil {
			state.Rules = append(state.Rules, w.rule)
		}
	}
	c.mu.Unlock()
	for _, a := range s.attachments {
		if a.storage != nil {
			state.Mounts[strconv.Itoa(a.storage.number)] = a.mount.Target
		}
	}
	if err := s.sidecar.extra(ctx, sidecarRequest{Gate: &state}, nil); err != nil {
		c.fail(fmt.Errorf("docker: watch the volumes of %s: %w", s.id, err))
	}
}

// openGate sets how a service's sidecar handles fsyncs and renames, until restore is called. This is needed because the
// kernel can neither kill nor freeze a process while the sidecar blocks its system call.
func (c *Compose) openGate(ctx context.Context, s *service, mode gateMode) (restore func()) {
	set := func(mode gateMode) {
		c.mu.Lock()
		gated := s.watch.gated
		s.watch.mode = mode
		c.mu.Unlock()
		if gated {
			c.sendGate(ctx, s)
		}
	}
	set(mode)
	return func() { set(gateHolds) }
}

// matchLine reports a line of output to the watchers that match it. The caller holds c.mu.
func (c *Compose) matchLine(s *service, line string) {
	for _, w := range s.watch.watchers {
		if w.Log != nil && w.Log.MatchString(line) {
			c.Arrive(func() { c.notify(s, w) })
		}
	}
}

// notify calls a watcher's callback, unless the watcher has been removed. It reports whether the callback wants no more
// events.
func (c *Compose) notify(s *service, w *watcher) bool {
	c.mu.Lock()
	waits := slices.Contains(s.watch.watchers, w)
	c.mu.Unlock()
	if !waits || !w.found(s.id) {
		return false
	}
	c.unwatch(w)
	return true
}

// callHeld handles a sidecar's report that it is blocking an fsync or rename. It may be called from any goroutine.
func (c *Compose) callHeld(s *service, report json.RawMessage) {
	var call heldCall
	if json.Unmarshal(report, &call) != nil {
		return
	}
	release := func() {
		c.changeWatch(s, func(state *serviceWatch) { state.released = max(state.released, call.Number) })
	}
	c.Arrive(func() {
		c.mu.Lock()
		watchers := s.watch.watchers
		c.mu.Unlock()
		enough := false
		for _, w := range watchers {
			enough = w.rule.matches(call.Op, call.Path) && c.notify(s, w) || enough
		}
		if !enough {
			release()
			return
		}
		c.log(s, fmt.Sprintf("a fault was triggered by the %s of %s", call.Op, PlainText([]byte(call.Path))))
		c.After(0, release)
	})
}

// Note adds a message from lab itself to the log of a service. It may be called from any goroutine.
func (c *Compose) Note(id nodes.ID, line string) {
	if s := c.index[id]; s != nil {
		c.log(s, PlainText([]byte(line)))
	}
}
