package rollout

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	r "faultlab/nodes/designs/rollout"
)

const drawn = 30 // number of distinct good releases, bad releases and rollbacks that the nemesis picks from

// operations lists the admin operations: those of every Raft group, and those of the rollout system.
var operations = append(labs.Administered(r.Groups),
	labs.Operation{
		Kind: "ops", Name: "release", About: "a good version is released, replacing any rollout in progress",
		Aims: numbered("good"), Do: release([]fault{good}), Ask: controllers,
	}, labs.Operation{
		Kind: "ops", Name: "bad-release",
		About: "a bad version is released: it fails, loops, is slow, gives wrong output or has too many flags",
		Aims:  numbered("bad"), Do: release(bad), Ask: controllers,
	}, labs.Operation{
		Kind: "ops", Name: "rollback",
		About: "the rollout in progress is rolled back; if there is none, the previous stable version is restored",
		Aims:  numbered("rollback"), Ask: controllers,
		Do: func(a nemesis.Aim) any { return r.Rollback{ID: admin + a.Group} },
	}, labs.Operation{
		Kind: "ops", Name: "freeze", About: "deployments are frozen for a while; rollbacks are still accepted",
		Aims: func(nodes.Topology) []nemesis.Aim { return []nemesis.Aim{{Group: r.Controllers}} }, Ask: controllers,
		Do:   func(nemesis.Aim) any { return r.Freeze{On: true} },
		Undo: func(nemesis.Aim) any { return r.Freeze{} },
	}, labs.Operation{
		Kind: "ops", Name: "flip", About: "a region's traffic is switched to its blue or its green server pool",
		Aims: func(t nodes.Topology) (all []nemesis.Aim) {
			for _, region := range t.Regions() {
				all = append(all, nemesis.Aim{Group: region + " green"}, nemesis.Aim{Group: region + " blue"})
			}
			return all
		},
		Ask: controllers,
		Do: func(a nemesis.Aim) any {
			region, pool, _ := strings.Cut(a.Group, " ")
			return r.Flip{Region: region, To: pool}
		},
	},
)

// admin is the prefix of the IDs of admin operations, which do not appear in the clients' history.
const admin = "admin "

func numbered(what string) func(nodes.Topology) []nemesis.Aim {
	return func(nodes.Topology) (all []nemesis.Aim) {
		for i := range drawn {
			all = append(all, nemesis.Aim{Group: fmt.Sprint(what, " ", i+1)})
		}
		return all
	}
}

// release returns a function that builds the Publish request for an admin operation. The operation's target contains a
// number, as in "bad 7". That number seeds the generation of the program, and selects one of the given defects. The
// request has no ID, so that a retry can succeed after a freeze has ended.
func release(faults []fault) func(nemesis.Aim) any {
	return func(a nemesis.Aim) any {
		_, number, _ := strings.Cut(a.Group, " ")
		n, _ := strconv.Atoi(number)
		program, config := version(rand.New(rand.NewPCG(uint64(n), 1)), faults[n%len(faults)])
		return r.Publish{Program: program, Config: config, Start: true}
	}
}

func controllers(t nodes.Topology, _ nemesis.Aim) []nodes.ID { return r.NewLayout(t).Controllers }
