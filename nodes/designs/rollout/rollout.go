// Package rollout deploys new versions of a service to every region and user, without downtime.
//
// A version is a program (program.go). Three controllers, one in each region, keep a replicated log of the stable
// version (Proven in the code), the version being rolled out (Trial), and its progress (state.go). Servers follow that
// log (follow.go) and answer users (server.go). A hash of the user's number selects the version that a user gets
// (rings.go). Half of a region's servers take its regular traffic, and the other half serve the users who try a new
// version. One log entry switches a region from one half to the other. The leader of the controllers advances or stops
// a version, based on that version's responses (controller.go, score.go).
//
// A server uses a version that has not passed its last step for at most [Lease] after its last successful request to
// the leader. A rollback therefore takes effect even on servers that do not hear of it. The stable version needs no
// lease.
package rollout

import (
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Controllers is the name of the Raft group that replicates the rollout state.
const Controllers = "K"

// Lease is how long a server may use the version being rolled out, counted from its last successful request to the
// leader.
const Lease = 3 * time.Second

// The lab derives its bounds from these constants, so that its checks follow a change of the timers.
const (
	// JudgedWithin is the longest time from a server's answer until the leader has judged it, without network delay.
	JudgedWithin = reportEvery + judgeEvery
	// SilentAfter is the time without a report after which a controller no longer counts a server as live.
	SilentAfter = liveTicks * judgeEvery
)

// Groups returns the only Raft group, which consists of the controllers.
func Groups(t nodes.Topology) []replicated.Group {
	return []replicated.Group{{Name: Controllers, Voters: NewLayout(t).Controllers}}
}

// System returns the rollout system, including its known bugs.
func System() nodes.System {
	return replicated.System(replicated.Design{
		Name:   "rollout",
		Groups: Groups,
		New:    func(bug string, g replicated.Group) replicated.State { return newState(bug, regionsOf(g)) },
		Group: func(request any) string {
			switch request.(type) {
			case Publish, Start, Rollback, Freeze, Flip, State:
				return Controllers
			}
			return ""
		},
		Requests: []any{Publish{}, Start{}, Rollback{}, Freeze{}, Flip{}, State{}, Follow{}, Advance{}, Turn{}, Return{}},
		Bodies: []any{
			Ask{}, Answer{}, Published{}, Started{}, RolledBack{}, Frozen{}, At{}, Compare{}, Compared{}, Picture{}, Current{}, Entered{},
			Pass{}, Passed{}, Copy{}, Catch{}, Report{}, Tried{}, Changed{}, Follows{},
		},
		Bugs:   bugs,
		Probes: probes,
		Beside: func(bug string, n *replicated.Node) nodes.Node { return &role{bug: bug, n: n} },

		Validate: validate,
		Describe: description,

		DetectsLostDisk: true,
	})
}

// regionsOf returns the controllers' regions in order. It derives them from the names: kb is in region B.
func regionsOf(g replicated.Group) (all []string) {
	for _, id := range g.Voters {
		all = append(all, string(id[1:2][0]-'a'+'A'))
	}
	return all
}

// A role is the unreplicated part of a node, which is either a controller or a server.
type role struct {
	bug string
	n   *replicated.Node
	nodes.Node
}

// Start selects the node's role by its name, and starts it.
func (r *role) Start(env nodes.Env) {
	l := NewLayout(env.Topology())
	if slices.Contains(l.Controllers, env.ID()) {
		r.Node = &controller{bug: r.bug, n: r.n, layout: l, reports: map[nodes.ID]*report{}, differ: map[int]*differences{}}
	} else {
		r.Node = newServer(r.bug, r.n, l, env)
	}
	r.Node.Start(env)
}

// Receive passes a message to the controller or server. It refuses an Ask or a Compare that was sent to the wrong kind
// of node, and drops any other message that comes from a client.
func (r *role) Receive(env nodes.Env, m nodes.Message) {
	switch m.Body.(type) {
	case Ask:
		if c, controls := r.Node.(*controller); controls {
			me, _ := env.Topology().Member(env.ID())
			env.Send(m.From, replicated.Refused{Why: fmt.Sprint("ask goes to a server: ", c.layout.Servers(me.Region))})
			return
		}
	case Compare:
		if s, serves := r.Node.(*server); serves {
			env.Send(m.From, replicated.Refused{Why: fmt.Sprint("compare goes to a controller: ", s.layout.Controllers)})
			return
		}
	default:
		if _, member := env.Topology().Member(m.From); !member {
			return
		}
	}
	r.Node.Receive(env, m)
}
