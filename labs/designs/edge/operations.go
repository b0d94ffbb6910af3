package edge

import (
	"fmt"
	"strings"
	"time"

	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/designs/edge"
)

const rollbacks = 8 // number of distinct rollbacks per tenant that the nemesis can pick from

// operations lists the admin operations: those of every Raft group, plus move, drain and rollback.
var operations = append(labs.Administered(p.Groups),
	labs.Operation{
		Kind: "ops", Name: "move", About: "an object moves to another region", Takes: 4 * time.Second, Ask: pops,
		Aims: func(t nodes.Topology) (all []nemesis.Aim) {
			for _, object := range objects {
				for _, region := range t.Regions() {
					all = append(all, nemesis.Aim{Group: object + " to " + region})
				}
			}
			return all
		},
		Do: func(a nemesis.Aim) any {
			object, region, _ := strings.Cut(a.Group, " to ")
			return p.Move{Tenant: objectsOf, Object: object, To: region}
		},
	}, labs.Operation{
		Kind: "ops", Name: "drain", About: "an edge server stops answering users, and later resumes", Ask: pops,
		Aims: func(t nodes.Topology) (all []nemesis.Aim) {
			for _, id := range p.Pops(t) {
				all = append(all, nemesis.Aim{Group: string(id), Nodes: []nodes.ID{id}})
			}
			return all
		},
		Do:   func(a nemesis.Aim) any { return p.Drain{Pop: a.Nodes[0], After: 1} },
		Undo: func(a nemesis.Aim) any { return p.Drain{Pop: a.Nodes[0], Off: true, After: 1} },
	}, labs.Operation{
		Kind: "ops", Name: "rollback", About: "a tenant is rolled back to its previous release", Ask: pops,
		Aims: func(nodes.Topology) (all []nemesis.Aim) {
			for _, tenant := range tenants {
				for i := range rollbacks {
					all = append(all, nemesis.Aim{Group: fmt.Sprint(tenant, " ", i+1)})
				}
			}
			return all
		},
		Do: func(a nemesis.Aim) any {
			tenant, _, _ := strings.Cut(a.Group, " ")
			return p.Rollback{ID: "rollback of " + a.Group, Tenant: tenant}
		},
	},
)

func pops(t nodes.Topology, _ nemesis.Aim) []nodes.ID { return p.Pops(t) }
