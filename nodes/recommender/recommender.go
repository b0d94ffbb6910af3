// Package recommender shows users what they may like, by models that it trains on what they clicked.
//
// Each region keeps a log of what its users were shown and clicked, and folds it into features (region.go). Any node answers its
// users from its copy of that log (server.go), by a model and a table that the registry has published (registry.go). The leader of
// the registry begins jobs (lead.go): a trainer sends a model to each region (trainer.go), where it learns from the rows of that
// log (worker.go, rows.go), and takes the mean of what comes back. No event leaves its region for that. model.go and rank.go are
// the arithmetic, and trial.go compares two models by the users who got them. A node looks for its own mistakes in invariants.go.
package recommender

import (
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Registry is the name of the group that has the models. The others are named as their regions.
const Registry = "registry"

// Groups are one in each region, which one of its other nodes leads at first, and the registry with the first node of each.
func Groups(t nodes.Topology) (all []replicated.Group) {
	registry := replicated.Group{Name: Registry}
	for _, region := range t.Regions() {
		members := t.In(region)
		registry.Voters = append(registry.Voters, members[0])
		all = append(all, replicated.Group{Name: region, Voters: slices.Concat(members[1:3], members[:1]), Spares: members[3:]})
	}
	return append(all, registry)
}

// System is the platform, with its known mistakes.
func System() nodes.System {
	return replicated.System(replicated.Design{
		Name:   "recommender",
		Groups: Groups,
		New: func(bug string, g replicated.Group) replicated.State {
			if g.Name == Registry {
				return newRegistry(bug)
			}
			return &region{bug: bug, users: map[string]*profile{}}
		},
		Group: groupOf,
		Leader: func(message any) string {
			if _, ok := message.(Busy); ok {
				return Registry
			}
			return ""
		},
		Requests: []any{Seen{}, Click{}, Log{}, Tally{}, Train{}, Offer{}, Promote{}, Rollback{}, Experiment{}, Begin{}, PassOn{}, Finish{}, Follow{}},
		Bodies: []any{
			Recommend{}, Recommended{}, Taken{}, Entries{}, Tallied{}, Report{}, Reported{}, Offered{}, RolledBack{}, News{},
			Assign{}, Busy{}, Work{}, Worked{}, Recorded{},
		},
		Bugs:   bugs,
		Probes: probes,
		Beside: func(bug string, n *replicated.Node) nodes.Node { return newServer(bug, n) },

		Describe: description,
	})
}

// groupOf names the group that a request is for: that of its user's region, or the registry.
func groupOf(request any) string {
	switch b := request.(type) {
	case Seen:
		return home(b.User)
	case Click:
		return home(b.User)
	case Log:
		return home(b.Region + "/")
	case Train, Offer, Promote, Rollback, Experiment:
		return Registry
	}
	return ""
}

// home is the region of a user: A/u7 is at home in A.
func home(user string) string {
	region, _, named := strings.Cut(user, "/")
	if !named || region == Registry {
		return ""
	}
	return region
}
