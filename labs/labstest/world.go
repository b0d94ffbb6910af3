package labstest

import (
	"context"
	"slices"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

const (
	noReplyTimeout = 500 * time.Millisecond // timeout after which no reply is expected
	longTimeout    = 30 * time.Second       // timeout for something that must happen, even on a busy machine
)

// A world is a test fixture: one client, and a cluster of nodes that only report what happened to them.
type world struct {
	t       *testing.T
	c       labs.Cluster
	ground  nemesis.Ground
	batch   uint64
	renewed time.Duration // when a node last got a new disk
	losses  int           // nodes that lost power
	taken   int           // notes that they lost
}

var client = nodes.Member{ID: "x", Region: "A", Zone: "A1"}

func newWorld(t *testing.T, start func(nodes.Spec) (labs.Cluster, error)) *world {
	t.Helper()
	c, err := start(nodes.Spec{System: System(), Seed: 1, Observer: deaf{}, Topology: topology()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	return &world{t: t, c: c, ground: nemesis.Ground{Topology: topology(), Roles: []string{"leader of G", "clerk"}}}
}

// told reports whether the runtime gives nodes information beyond the common protocol, such as that their disk was replaced.
func (w *world) told() bool {
	_, ours := w.c.(nemesis.Disks)
	return ours
}

func (w *world) resolve(role string) []nodes.ID {
	return map[string][]nodes.ID{"leader of G": {"a2"}, "clerk": {"b1"}}[role]
}

func (w *world) run(d time.Duration) {
	w.t.Helper()
	if err := w.c.Run(w.c.Now() + d); err != nil {
		w.t.Fatal(err)
	}
}

// until runs the cluster until the given condition is true. It returns false if that does not happen within
// [longTimeout].
func (w *world) until(holds func() bool) bool {
	w.t.Helper()
	for end := w.c.Now() + longTimeout; w.c.Now() < end; w.run(50 * time.Millisecond) {
		if holds() {
			return true
		}
	}
	return false
}

// call sends a request to a node and returns the reply, or nil if no reply arrives within the given timeout.
func (w *world) call(to nodes.ID, body any, wait time.Duration) (reply any) {
	w.t.Helper()
	done := false
	w.c.Call(client, to, body, wait, func(r any, _ bool) { reply, done = r, true })
	for !done {
		w.run(5 * time.Millisecond)
	}
	return reply
}

// state returns a node's report about itself. It retries until the node replies.
func (w *world) state(of nodes.ID) (state told) {
	w.t.Helper()
	if !w.until(func() bool {
		reply, ok := w.call(of, read{}, noReplyTimeout).(told)
		state = reply
		return ok
	}) {
		w.t.Fatalf("%s did not report its state", of)
	}
	return state
}

// notes makes a node write n records to its disk, one after another.
func (w *world) notes(at nodes.ID, n int, b note) {
	w.t.Helper()
	for range n {
		if w.call(at, b, longTimeout) != (yes{}) {
			w.t.Fatalf("%s did not acknowledge a note", at)
		}
	}
}

// A route is the path of a request: the node that the client calls, and the node that this one calls in turn, or "".
type route struct{ to, via nodes.ID }

// links returns the links that a request and its reply use.
func (y route) links() []nodes.Link {
	l := []nodes.Link{{From: nodes.Clients, To: y.to}, {From: y.to, To: nodes.Clients}}
	if y.via != "" {
		l = append(l, nodes.Link{From: y.to, To: y.via}, nodes.Link{From: y.via, To: y.to})
	}
	return l
}

// ways returns all possible routes.
func (w *world) ways() (all []route) {
	for _, to := range w.ground.Topology.IDs() {
		all = append(all, route{to, ""})
		for _, via := range w.ground.Topology.IDs() {
			if via != to {
				all = append(all, route{to, via})
			}
		}
	}
	return all
}

// ask sends one request on each of the routes concurrently, and returns the latency of each that was answered.
func (w *world) ask(ways []route, wait time.Duration) map[route]time.Duration {
	w.t.Helper()
	took, open := map[route]time.Duration{}, len(ways)
	for _, y := range ways {
		began := w.c.Now()
		w.c.Call(client, y.to, ask{y.via}, wait, func(_ any, ok bool) {
			if open--; ok {
				took[y] = w.c.Now() - began
			}
		})
	}
	for open > 0 {
		w.run(5 * time.Millisecond)
	}
	return took
}

// passes asserts that requests are eventually answered on the routes for which open returns true, and time out on the others.
func (w *world) passes(open func(route) bool) {
	w.t.Helper()
	got := w.ask(w.ways(), noReplyTimeout)
	var shut, missing []route
	for _, y := range w.ways() {
		_, answered := got[y]
		switch {
		case answered && !open(y):
			shut = append(shut, y)
		case !answered && open(y):
			missing = append(missing, y)
		}
	}
	if len(shut) > 0 {
		w.t.Errorf("got replies on the blocked routes %v", shut)
	}
	if !w.answered(missing) {
		w.t.Errorf("some of the routes %v never got a reply", missing)
	}
}

// answered reports whether a request is eventually answered on each of the routes.
func (w *world) answered(ways []route) bool {
	w.t.Helper()
	missing := slices.Clone(ways)
	return w.until(func() bool {
		got := w.ask(missing, noReplyTimeout)
		missing = slices.DeleteFunc(missing, func(y route) bool { _, ok := got[y]; return ok })
		return len(missing) == 0
	})
}

// inject injects a fault, and returns its effect and a function that heals it. That function heals twice, to check that healing
// is idempotent, and then checks that every route works.
func (w *world) inject(k nemesis.Kind, f nemesis.Fault) (nemesis.Strike, func()) {
	w.t.Helper()
	target := nemesis.Target{Cluster: w.c, After: w.c.After, Now: w.c.Now, Resolve: w.resolve}
	undo, s, err := k.Inject(context.Background(), target, f)
	heal := func() {
		w.t.Helper()
		for range 2 {
			if err := undo(context.Background()); err != nil {
				w.t.Fatalf("healing %v: %v", f, err)
			}
		}
		if !w.answered(w.ways()) {
			w.t.Fatalf("some requests got no reply after %v was healed", f)
		}
	}
	if err != nil || !s.Took {
		heal()
		w.t.Fatalf("%v was not injected: %v, %s", f, err, s.Why)
	}
	return s, heal
}

// renew gives nodes a new disk.
func (w *world) renew(ids []nodes.ID) {
	w.t.Helper()
	for _, id := range ids {
		err := w.c.(nemesis.Wipes).Wipe(context.Background(), id)
		if err == nil {
			err = w.c.(nemesis.Processes).Boot(context.Background(), id)
		}
		if err != nil {
			w.t.Fatal(err)
		}
	}
	w.renewed = w.c.Now()
}

// age waits until the last new disk is 3 s old. A node that dies sooner may be given another new disk.
func (w *world) age() {
	w.t.Helper()
	if d := w.renewed + 3*time.Second - w.c.Now(); w.renewed > 0 && d > 0 {
		w.run(d)
	}
}
