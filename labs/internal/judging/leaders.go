package judging

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// This file measures and checks whether each Raft group has a leader that commits.

// A LeaderMeter measures [history.History.Leaders]. It sends nothing, so it does not change the run.
type LeaderMeter struct {
	due     time.Duration
	applied map[string]uint64        // by group: the index that its leader had applied at the last sample
	commits map[string]time.Duration // nil unless the nodes can be inspected
	opaque  bool                     // a node cannot be inspected
}

// An inspectable node shows the groups that it leads; see [replicated.Node.LedGroups].
type inspectable interface {
	LedGroups(visit func(group string, applied uint64, pending bool))
}

// Measure inspects the leaders, at most once per second. A leader commits if it has applied an entry since the last
// sample, or if it has nothing to commit. node returns nil for a node that is down.
func (m *LeaderMeter) Measure(h *history.History, now time.Duration, node func(nodes.ID) nodes.Node) {
	if now < m.due || m.opaque {
		return
	}
	m.due = now + time.Second
	if m.commits == nil {
		m.applied, m.commits = map[string]uint64{}, map[string]time.Duration{}
	}
	for _, member := range h.Members {
		switch n := node(nodes.ID(member.ID)).(type) {
		case nil:
		case inspectable:
			n.LedGroups(func(group string, applied uint64, pending bool) {
				if !pending || applied > m.applied[group] {
					m.commits[group] = now
				}
				m.applied[group] = applied
			})
		default:
			m.opaque, m.commits = true, nil
			return
		}
	}
}

// Leaders returns the measurement of a run that has ended. If the nodes could not be inspected, it relies on their
// elections: a group's last leader counts as committing until it crashes.
func (m *LeaderMeter) Leaders(h *history.History) map[string]time.Duration {
	if m.commits != nil {
		return m.commits
	}
	terms, until := map[string]uint64{}, map[string]time.Duration{}
	for _, e := range h.Events {
		if won, is := e.Event.(raftlog.Leads); is && won.Term >= terms[won.Group] {
			terms[won.Group], until[won.Group] = won.Term, nextCrash(h, e.Node, e.At)
		}
	}
	return until
}

// nextCrash returns when a node certainly crashed next, or else the end of the run.
func nextCrash(h *history.History, node string, after time.Duration) time.Duration {
	for _, w := range h.Windows {
		crashes := w.Took && Crashes.Has(w.Kind) && !Pauses.Has(w.Kind)
		if crashes && w.Start > after && slices.Contains(w.Down, node) {
			return w.Start
		}
	}
	return h.End
}

// leaderlessMax is how long before the end of a run a group must last have committed. It allows for one election, which
// an admin request of the workload may cause at any time.
const leaderlessMax = Recovery / 2

// Commits checks that each of the groups has a leader that commits at the end of a run.
type Commits []replicated.Group

// Check judges a run that has lasted for [Recovery] after its last fault or action.
func (c Commits) Check(h *history.History) history.Result {
	healed := h.Healed
	for _, w := range h.Windows {
		healed = max(healed, w.End)
	}
	switch dead := c.Dead(h); {
	case h.Leaders == nil:
		return history.Skipped("the run has no measurement of its leaders")
	case !HasRecovered(h, healed):
		return EndedEarly()
	case len(dead) > 0:
		return history.Refuted(nil, "%s after the faults were healed, %s", Seconds(h.End-healed), List(dead))
	}
	return history.Passed("%s had a leader that commits %s after the faults were healed",
		plural.Count(len(c), "Raft group"), Seconds(h.End-healed))
}

// Dead describes the groups that have no leader that commits. It returns nil for a run without a measurement.
func (c Commits) Dead(h *history.History) (dead []string) {
	for _, g := range c {
		switch at, ever := h.Leaders[g.Name]; {
		case h.Leaders == nil:
		case !ever:
			dead = append(dead, fmt.Sprintf("group %s had no leader that commits (it never had one)", g.Name))
		case at+leaderlessMax < h.End:
			dead = append(dead,
				fmt.Sprintf("group %s had no leader that commits (it last had one at %s)", g.Name, Seconds(at)))
		}
	}
	return dead
}
