package nemesis

import (
	"errors"
	"math/rand/v2"
	"slices"

	"faultlab/nodes"
)

// Keywords in Action.On that stand for a service that is picked once for the whole fault. A service or role with the
// same name takes precedence over the keyword.
const (
	Any      = "any"      // one of Services.Receivers
	Follower = "follower" // one of them that is not the leader
)

// names reports whether a step of a user-defined fault has that keyword as a target.
func (g Ground) names(fault, keyword string) bool {
	return !g.isName(keyword) && slices.ContainsFunc(g.services().Faults[fault], func(a Action) bool {
		return slices.Contains(a.On, keyword)
	})
}

// needsLeader reports whether a step of a user-defined fault has the leader among its targets.
func (g Ground) needsLeader(fault string) bool {
	for _, a := range g.services().Faults[fault] {
		for _, word := range slices.Concat(a.On, splitSpec(a.Fault)[1:]) {
			if t, _ := g.target(word); t.role != "" { // a form or an option is an empty target
				return true
			}
		}
	}
	return false
}

// pickable returns the services that the keyword [Any] may stand for.
func (g Ground) pickable() []nodes.ID {
	if ids := g.union(g.services().Receivers, nil); len(ids) > 0 {
		return ids
	}
	return g.Topology.IDs()
}

// pickService picks a service other than the leader for the keyword [Any] or [Follower]. The parameter leader may be
// "".
func (g Ground) pickService(r *rand.Rand, leader nodes.ID) nodes.ID {
	return oneOrZero(r, only(g.pickable(), func(id nodes.ID) bool { return id != leader }))
}

// checkPick returns an error if a user-defined fault needs an automatically picked service and none can be picked.
func (g Ground) checkPick(fault string) error {
	switch follower := g.names(fault, Follower); {
	case g.names(fault, Any) && (follower || g.needsLeader(fault)):
		return errors.New("one fault cannot have both any and leader or follower as targets: replace any with follower")
	case follower && !slices.Contains(g.Roles, Leader):
		return errors.New("the target follower needs a client that defines leader(node); or use any")
	case follower && len(g.pickable()) < 2:
		return errors.New("the target follower needs two services that receive operations and are not spared")
	}
	return nil
}

// actions returns the steps of a user-defined fault, with picked in place of Any and Follower. If picked is "", it uses
// the first service that could be picked.
func (g Ground) actions(fault string, picked nodes.ID) []Action {
	if ids := g.pickable(); picked == "" && len(ids) > 0 {
		picked = ids[0]
	}
	actions := slices.Clone(g.services().Faults[fault])
	for i := range actions {
		on := slices.Clone(actions[i].On)
		for j, word := range on {
			if (word == Any || word == Follower) && !g.isName(word) {
				on[j] = string(picked)
			}
		}
		actions[i].On = on
	}
	return actions
}

// leaderAndPicked returns the leader and the picked service of a user-defined fault; each is "" if no step names it. They come first
// in Strike.Nodes, in that order, and a replay passes them back in Fault.Nodes. why is set if there is no leader.
func (t Target) leaderAndPicked(f Fault) (leader, picked nodes.ID, why string) {
	g := t.Ground
	ids, why := t.aim(f)
	if why != "" {
		return "", "", why
	}
	current := nodes.ID("")
	if f.Role == Leader || f.Role == Follower && len(f.Nodes) == 0 {
		current, ids = ids[0], ids[1:]
	}
	if f.Role == Leader {
		leader = current
	}
	switch {
	case !g.names(f.Form, Any) && !g.names(f.Form, Follower):
	case len(ids) > 0:
		picked = ids[0]
	default:
		picked = g.pickService(f.generator(), current)
	}
	return leader, picked, ""
}
