package labs

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// IsLeader is the request that polls a node for leadership if Lab.Internal.PollsLeader is set. The reply is IsLeaderOK or a
// wire.Error.
type IsLeader struct{}

// IsLeaderOK is the reply to IsLeader.
type IsLeaderOK struct {
	Leader bool `json:"leader"`
}

// A LeaderChange is the event that is recorded when the set of nodes that claim leadership changes.
type LeaderChange struct {
	// Leader is the node of Claims whose claim is the most recent, or "" if Claims is empty. A deposed leader may keep its
	// claim for a long time, but it made the claim before its successor did.
	Leader string   `json:"leader,omitempty"`
	Claims []string `json:"claims,omitempty"`
}

// Notice describes the change for the report, without the name of the event's node.
func (c LeaderChange) Notice() string {
	switch len(c.Claims) {
	case 0:
		return "no longer reports that it is the leader"
	case 1:
		return "is the leader"
	}
	return "is the newest of the nodes that claim to be the leader: " + strings.Join(c.Claims, ", ")
}

const (
	leaderEvery = 500 * time.Millisecond // from a node's reply to its next poll
	leaderWait  = 2 * time.Second        // for a reply; a node that does not reply in time is not the leader
)

// A leaderPoll tracks which nodes claim leadership.
type leaderPoll struct {
	e *engine
	// claimed lists the nodes whose last reply claimed leadership, the oldest claim first. A node keeps its position
	// while it does not reply, so that a paused, deposed leader does not become the newest claimant when it resumes.
	claimed []nodes.ID
	failure map[nodes.ID]string // by node, why its last poll failed; absent if it succeeded
	last    LeaderChange
}

// pollLeader starts to poll every node, if the lab finds its leader that way and the run may need the leader.
func (e *engine) pollLeader() {
	planned := slices.ContainsFunc(e.run.Schedule, func(f nemesis.Fault) bool { return f.Role != "" })
	if !e.lab.Internal.PollsLeader || e.ground.Stdio || !planned && len(e.ground.Roles) == 0 {
		return
	}
	e.leaders = &leaderPoll{e: e, failure: map[nodes.ID]string{}}
	for _, m := range e.ground.Topology.Members {
		e.leaders.poll(m)
	}
}

// poll sends one request at a time to a node, until the final reads start.
func (p *leaderPoll) poll(m nodes.Member) {
	e := p.e
	if e.closed || e.phase == history.Final {
		return
	}
	if e.idle > 0 && e.ground.FollowsTraffic && e.injector != nil && e.injector.player.Thins() { // the polls would cost more than the rest of a long outage
		e.sendAfter(leaderEvery, func() { p.poll(m) })
		e.run.omitted++
		return
	}
	admin := nodes.Member{ID: "admin", Region: m.Region, Zone: m.Zone}
	e.cluster.Call(admin, m.ID, IsLeader{}, leaderWait, func(reply any, _ bool) {
		if !e.closed {
			p.note(m.ID, reply)
			e.sendAfter(leaderEvery, func() { p.poll(m) })
		}
	})
}

// note takes the reply of a node, which is nil after a timeout, and records a LeaderChange if the claims have changed.
func (p *leaderPoll) note(id nodes.ID, reply any) {
	switch r := reply.(type) {
	case IsLeaderOK:
		delete(p.failure, id)
		if !r.Leader {
			p.claimed = slices.DeleteFunc(p.claimed, func(other nodes.ID) bool { return other == id })
		} else if !slices.Contains(p.claimed, id) {
			p.claimed = append(p.claimed, id)
		}
	case wire.Error:
		p.failure[id] = r.Text
	default:
		p.failure[id] = "no reply within " + leaderWait.String()
	}
	var now LeaderChange
	for _, id := range p.claimed {
		if _, failed := p.failure[id]; !failed {
			now.Leader, now.Claims = string(id), append(now.Claims, string(id))
		}
	}
	if slices.Equal(now.Claims, p.last.Claims) {
		return
	}
	if p.last = now; now.Leader != "" {
		id = nodes.ID(now.Leader)
	}
	p.e.h.Events = append(p.e.h.Events, history.Event{At: p.e.cluster.Now(), Node: string(id), Event: now})
	if p.e.tracer != nil {
		p.e.tracer.Record(nodes.Action{At: p.e.cluster.Now(), Kind: trace.Emit, Node: id, Body: now})
	}
}

// leader returns the current leader, or nil if there is none.
func (p *leaderPoll) leader() []nodes.ID {
	if p.last.Leader == "" {
		return nil
	}
	return []nodes.ID{nodes.ID(p.last.Leader)}
}

// explain returns why a fault had no effect. If the fault found no leader, it adds the error of the first failed poll.
func (p *leaderPoll) explain(w nemesis.Window) string {
	if p == nil || w.Fault.Role == "" || w.Strike.Took || len(w.Strike.Nodes) > 0 || p.last.Leader != "" {
		return w.Strike.Why
	}
	for _, id := range p.e.ground.Topology.IDs() {
		if text, failed := p.failure[id]; failed {
			first, _, _ := strings.Cut(text, "\n")
			return w.Strike.Why + "; the leader query failed at " + string(id) + ": " + first
		}
	}
	return w.Strike.Why
}

// resolve returns the nodes that have a role now.
func (e *engine) resolve(role string) []nodes.ID {
	switch {
	case e.leaders != nil && role == nemesis.Leader:
		return e.leaders.leader()
	case e.lab.Resolve != nil:
		return e.lab.Resolve(e.h, role)
	}
	return nil
}

// withLeader returns the fault targets of a lab that sets PollsLeader. For a database, the targets include the role
// Leader only if the run's options name that role. Its other runs thus generate the same faults as they would without
// the role.
func (o Options) withLeader(g nemesis.Ground) nemesis.Ground {
	named := func(spec string) bool {
		return slices.Contains(strings.Split(strings.ReplaceAll(spec, "+", ":"), ":"), nemesis.Leader)
	}
	switch {
	case g.Stdio:
	case policyOf(g).NamesFirst || o.Hooks.Steer != nil || slices.ContainsFunc(o.Nemesis, named):
		g.Roles = []string{nemesis.Leader}
	default:
		g.Moments = []string{nemesis.Leader}
	}
	return g
}

// awaitLeader makes each fault that targets the leader wait until a leader exists, for up to half of the fault's
// duration.
func awaitLeader(s nemesis.Schedule) {
	for i, f := range s {
		if f.Role != "" && f.Wait == 0 {
			s[i].Wait = (f.For / 2).Truncate(time.Millisecond)
		}
	}
}
