package compose

import (
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file decides whether a fault could have caused a dropped request.

// A relation says how a node can affect the requests to a service that stops.
type relation int

const (
	unrelated relation = iota // no chain of connections joins the two
	labClient                 // it sends the requests of the workload
	peer                      // connections join the two, but the service does not call it
	upstream                  // the service calls it, directly or through other services
	itself
)

// relatives returns the other services that are peers of a service, and those that are unrelated to it. A service
// calls another if it has opened a connection or sent a datagram to it, or names it in depends_on.
func (c *simulated) relatives(id nodes.ID) (peers, others []string) {
	addresses := c.Addresses()
	calls := func(from, to *simulatedService) bool {
		_, declared := from.config.DependsOn[string(to.id)]
		return declared || c.Gateway(to.id).CalledBy(addresses[string(from.id)])
	}
	reachable := func(joined func(from, to *simulatedService) bool) []*simulatedService {
		found := []*simulatedService{c.service(id)}
		for i := 0; i < len(found); i++ {
			for _, s := range c.services {
				if !slices.Contains(found, s) && joined(found[i], s) {
					found = append(found, s)
				}
			}
		}
		return found
	}
	called := reachable(calls)
	connected := reachable(func(a, b *simulatedService) bool { return calls(a, b) || calls(b, a) })
	for _, s := range c.services {
		if !slices.Contains(connected, s) {
			others = append(others, string(s.id))
		} else if !slices.Contains(called, s) {
			peers = append(peers, string(s.id))
		}
	}
	return peers, others
}

// A drop is a dropped request in a history.
type drop struct {
	requestDropped
	service   string
	at        time.Duration
	relations map[string]relation // of the services
}

func (d description) newDrop(e history.Event, event requestDropped) drop {
	relations := map[string]relation{}
	for _, name := range d.Services {
		switch {
		case slices.Contains(event.Unrelated, name):
			relations[name] = unrelated
		case slices.Contains(event.Peers, name):
			relations[name] = peer
		default:
			relations[name] = upstream
		}
	}
	relations[e.Node] = itself
	return drop{event, e.Node, e.At, relations}
}

func (d drop) relation(node string) relation {
	r, isService := d.relations[node]
	if !isService {
		return labClient
	}
	return r
}

// excuse returns the latest fault that could have caused the drop. There are three cases:
//   - The fault killed the service before its grace period ended.
//   - The fault paused or starved the service during both the request and the stop.
//   - The drop came at least 1 s after the stop signal, and the fault could have delayed the request.
func (d drop) excuse(windows []history.Window, recoverWithin time.Duration) (fault history.Window, found bool) {
	for _, w := range slices.Backward(windows) {
		if !w.Took || w.Start > d.at {
			continue
		}
		if d.Killed && d.killedBy(w) || !d.Killed && d.delayedBy(w, recoverWithin) {
			return w, true
		}
	}
	return history.Window{Kind: "kill", Start: d.at}, d.Killed
}

// killedBy reports whether a fault that has started could have killed the service at the time of the drop.
func (d drop) killedBy(w history.Window) bool {
	return d.at <= w.End && judging.Crashes.Has(w.Kind) && slices.Contains(w.Nodes, d.service)
}

// delayedBy reports whether a fault that has started could have kept the service from replying. If the service waited
// for at least 1 s, these faults could:
//   - A fault hit the service or a connected one, and ended at most its own length plus 1 s before the request or the
//     stop. The service's own restarts do not count.
//   - A fault that [needsRecovery] hit an upstream service, and ended at most recoverWithin earlier.
//   - A fault hit the link to a client, and the service read the request after the signal or had started its reply.
func (d drop) delayedBy(w history.Window, recoverWithin time.Duration) bool {
	signaled, read := d.at-d.After, d.at-d.Open
	if d.Open == 0 { // the run did not record when the request was read
		read = signaled
	}
	own := slices.Contains(w.Nodes, d.service)
	if d.After < time.Second { // the service did not wait, but it may have been held back before it parsed the request
		return own && w.Kind != nemesis.Custom && judging.Pauses.Has(w.Kind) && max(signaled, read) <= w.End
	}
	if w.Kind == rollingRestart && own || w.Kind == "kill" && slices.Equal(w.Nodes, []string{d.service}) {
		return false // this is the deployment under test, or an earlier one
	}
	// A backlog, or a retry whose delay doubles, outlasts a fault by at most the length of the fault.
	aftermath := min(w.End-w.Start+time.Second, recoverWithin)
	switch d.closest(w) {
	case unrelated:
		return false
	case labClient: // the link can only hold back the request or the reply
		return (d.Open < d.After || d.Replying) && min(signaled, read) <= w.End
	case upstream:
		if w.Kind != rollingRestart && needsRecovery(w) {
			aftermath = recoverWithin
		}
	case itself:
		if w.Kind == "power-loss" && !slices.Contains(slices.Collect(maps.Values(d.relations)), upstream) {
			return false // otherwise a database may still hold the locks of the lost connections
		}
		if w.Kind == "power-loss" || w.Kind == nemesis.Custom {
			aftermath = recoverWithin
		}
	}
	return min(signaled, read) <= w.End+w.Backoff+aftermath
}

// closest returns the closest relation to the service of anything that a fault hit. A link counts as its farther end.
func (d drop) closest(w history.Window) (r relation) {
	links := slices.Concat(w.Cuts, w.Hurts)
	for _, l := range links {
		from, to := d.relation(l.From), d.relation(l.To)
		if min(from, to) != labClient || max(from, to) == itself {
			r = max(r, min(from, to))
		}
	}
	if len(links) > 0 && w.Kind != nemesis.Custom {
		return r
	}
	for _, node := range w.Nodes {
		if d.relation(node) != labClient {
			r = max(r, d.relation(node))
		}
	}
	return r
}

// needsRecovery reports whether a fault may have broken connections or caused a failover.
func needsRecovery(w history.Window) bool {
	const breaks, interrupts = judging.Crashes | judging.Drops, judging.Cuts | judging.Pauses
	return breaks.Has(w.Kind) || interrupts.Has(w.Kind) && w.End-w.Start >= time.Second
}
