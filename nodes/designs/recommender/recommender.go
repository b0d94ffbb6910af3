// Package recommender recommends items to users, with models that it trains on their clicks.
//
// Each region keeps a log of the items that its users were shown (exposures) and of their clicks, and aggregates that
// log into features (region.go). Any node answers its users from its replica of the log (server.go), using a model and a
// popularity table that the registry has published (registry.go).
//
// The leader of the registry starts training jobs (lead.go). A trainer sends a model to each region (trainer.go), where the
// model is trained on the rows of that region's log (worker.go, rows.go). The trainer then averages the returned models, so no
// event leaves its region for training. model.go and rank.go hold the arithmetic, and experiments.go compares two models by the
// behaviour of the users who got them. invariants.go checks a node's invariants.
package recommender

import (
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Registry is the name of the Raft group that stores the models. Each other group has the name of its region.
const Registry = "registry"

// Groups returns one Raft group per region, and the registry. The registry consists of the first node of each region. A
// region's group is initially led by its second node.
func Groups(t nodes.Topology) (all []replicated.Group) {
	registry := replicated.Group{Name: Registry}
	for _, region := range t.Regions() {
		members := t.In(region)
		registry.Voters = append(registry.Voters, members[0])
		all = append(all, replicated.Group{Name: region, Voters: slices.Concat(members[1:3], members[:1]), Spares: members[3:]})
	}
	return append(all, registry)
}

// System returns the system of the recommender platform, with its known bugs.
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

		Validate: validate,
		Describe: description,

		DetectsLostDisk: true,
	})
}

// groupOf returns the Raft group for a client's request: a region's group, or the registry. It returns "" for a request
// that the receiving node handles itself, or that names no region.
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

// home returns the region in a user's name, such as "A" for "A/u7". It returns "" for a malformed name.
func home(user string) string {
	region, _, named := strings.Cut(user, "/")
	if !named || region == Registry {
		return ""
	}
	return region
}
