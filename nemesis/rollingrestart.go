package nemesis

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"faultlab/internal/gateway"
	"faultlab/nodes"
)

const (
	rollingTurn = 2500 * time.Millisecond // the default duration of a rolling restart, for each service
	requestWait = 500 * time.Millisecond  // the longest wait for a request that the stop signal can interrupt
	freshWait   = 30 * time.Second        // with UntilExit, the longest wait of a busy server for a new request
	readyWait   = 10 * time.Second        // with UntilExit, how long the fault may be extended for a node to become ready
)

var rollingRestart = Kind{
	Name:   "rolling-restart",
	Code:   "P1",
	About:  "services stop gracefully and start again, each when the previous one is ready",
	OnlyGo: true, // the containers of a compose file support it too
	Works:  has[rollable],
	Check:  needNodes,
	Takes:  func(Fault) Loss { return Presence },
	Inject: roll,
}.with(form{"all", func(r *rand.Rand, g Ground) Fault {
	ids := g.Topology.IDs()
	r.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	return Fault{Nodes: ids}
}}).named(form{"one", one})

// A rollable is a cluster that shows when a node has stopped, and when it is ready again.
type rollable interface {
	Stops
	stopWatcher
	// Readiness runs the health checks of a node until they pass or cancel is called.
	Readiness(id nodes.ID) (ready func() bool, cancel func())
}

// A rollout is a rolling restart in progress.
type rollout struct {
	Target
	cluster       rollable
	untilExit     bool // see Fault.UntilExit
	stopped, left []nodes.ID
	boot          func(context.Context) error // the node that was stopped last
	cancel        func()                      // its health checks
	restarting    bool                        // a node has its turn, and has not been booted yet
	starting      bool                        // the last node has been booted, and is not ready yet
	booted        time.Duration               // when the last node was booted
	healed        bool
	err           error
}

// roll restarts the targets of f in their order. Healing kills and boots a node that is still stopping, and skips the rest.
func roll(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
	ids, why := t.aim(f)
	if why != "" {
		return noHeal, Strike{Why: why}, nil
	}
	r := &rollout{Target: t.holding(), cluster: t.Cluster.(rollable), left: ids, boot: noHeal, cancel: func() {}}
	r.untilExit = f.UntilExit
	r.next(ctx)
	late := func(w *Strike) {
		w.Down, w.Took = r.stopped, len(r.stopped) > 0
		if len(r.left) > 0 {
			w.Why = "it ended before the turn of " + join(r.left)
		}
	}
	return func(ctx context.Context) error {
		r.healed = true
		r.cancel()
		return errors.Join(r.err, r.boot(ctx))
	}, Strike{Nodes: ids, Took: true, late: late, unfinished: r.unfinished}, nil
}

// unfinished reports whether a node is still stopping, or may still become ready. The last node counts too, because a
// later fault would otherwise send its stop signal to a program that has no handler yet.
func (r *rollout) unfinished() bool {
	return !r.healed && r.err == nil && (r.restarting || r.starting && r.Now() < r.booted+readyWait)
}

// next restarts the next node. An HTTP server gets its stop signal during a request, if one comes soon.
func (r *rollout) next(ctx context.Context) {
	if len(r.left) == 0 {
		return
	}
	id, waited := r.left[0], false
	r.After(requestWait, func() { waited = true })
	r.restarting = true
	g := &gateway.Gateway{} // it never sees a request
	if c, ok := r.cluster.(gateways); ok {
		g = c.Gateway(id)
	}
	began := r.Now()
	lastBusy := began
	due := func() bool {
		busy := len(g.Accepted()) > 0
		if !r.untilExit || !g.Plain() {
			return waited || !g.Plain() || busy
		}
		if busy {
			lastBusy = r.Now()
		}
		// A new request needs the longest drain. An older one may be almost done at each restart, if requests start in step.
		return g.AcceptedWithin(waitStep) || r.Now() >= min(lastBusy+requestWait, began+freshWait)
	}
	r.when(due, func() {
		r.stopped, r.left = append(r.stopped, id), r.left[1:]
		r.boot, _, r.err = stop(ctx, r.Target, Fault{Nodes: []nodes.ID{id}})
		r.when(func() bool { return !r.cluster.Stopping(id) }, func() {
			r.err = r.boot(ctx)
			r.boot = noHeal
			r.restarting, r.starting = false, true
			r.booted = r.Now()
			ready, cancel := r.cluster.Readiness(id)
			r.cancel = cancel
			r.when(ready, func() {
				cancel()
				r.starting = false
				r.next(ctx)
			})
		})
	})
}

// when calls then as soon as a condition holds, unless the rollout has ended.
func (r *rollout) when(holds func() bool, then func()) {
	switch {
	case r.healed || r.err != nil:
	case holds():
		then()
	default:
		r.After(waitStep, func() { r.when(holds, then) })
	}
}
