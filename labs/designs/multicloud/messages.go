package multicloud

import (
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	p "faultlab/nodes/designs/multicloud"
)

// protocol declares the requests that external nodes get.
func protocol() []labs.Endpoint {
	return append([]labs.Endpoint{
		standard.Endpoint("Creates a resource.",
			p.Create{ID: "c3/7", Kind: "machine", Size: 2, Where: "any"}, p.Accepted{Resource: "r12"}),
		standard.Endpoint("Returns the state of a resource.",
			p.Get{Resource: "r12"}, p.Is{State: "ready", Cloud: "gcp", Size: 2, Generation: 3}),
		standard.Endpoint("Changes the size of a resource.",
			p.Update{ID: "c3/9", Resource: "r12", Size: 4, If: 3}, p.Updated{Generation: 4}),
		standard.Endpoint("Starts the deletion of a resource.",
			p.Delete{Resource: "r12"}, p.Deleting{}),
		standard.Endpoint("Returns the cost of all resources that may exist.",
			p.Bill{}, p.Owes{Limit: p.Limit, AWS: 12, GCP: 31}),
		standard.Operation("Moves all movable resources out of a cloud, and places no new ones there (`--nemesis ops:evacuate`).",
			p.Evacuate{Cloud: "gcp"}),
		standard.Operation("Starts or ends a problem at the provider that gets the request (`--nemesis ops`).",
			p.Trouble{What: "outage", On: true}),
		standard.Operation("Deletes an instance at a provider without the control plane's knowledge (`--nemesis ops:stray`).",
			p.Stray{ID: "s1"}),
	}, standard.GroupOperations()...)
}
