package controlplane

import (
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	p "faultlab/nodes/designs/controlplane"
)

// protocol declares the requests that external nodes get.
func protocol() []labs.Endpoint {
	return append([]labs.Endpoint{
		standard.Endpoint("Makes a service do some work.",
			p.Call{Service: "A/s1", Units: 5}, p.Served{By: "am2", Plan: 41}),
		standard.Endpoint("Appends a value to a volume of the client's region.",
			p.Store{Volume: "v1", ID: "c3/7", Value: "x"}, p.Stored{At: 18, Epoch: 2}),
		standard.Endpoint("Returns all values of a volume.",
			p.Read{Volume: "v1"}, p.Values{Values: []string{"x"}, Epoch: 2}),
		standard.Endpoint("Sets the desired state of a service.",
			p.Want{ID: "w9", Service: "A/s1", Class: "gold", Min: 2, Max: 4, Size: 3, Volumes: []string{"v1"}, If: 12}, p.Wanted{Generation: 13}),
		standard.Endpoint("Returns a summary of each region. It goes to a controller.",
			p.Fleet{}, p.Seen{Regions: []p.Summary{{Region: "A", Up: 4, Load: 61, Free: 12, Fits: 7, Watts: 520, AgeMs: 400}}}),
		standard.Endpoint("Returns the reason for a service's newest plan.",
			p.Why{Service: "A/s1"}, p.Because{Cause: "am3", Remedy: "move"}),
		standard.Operation("Empties a machine and stops using it (`--nemesis ops:drain`).",
			p.Drain{Machine: "am2"}),
		standard.Operation("Stops a replica of a service and starts it again (`--nemesis ops:drill`).",
			p.Drill{Service: "A/s1", ID: "d1"}),
		standard.Operation("Switches a mode of a region on or off (`--nemesis ops`).",
			p.Switch{Region: "A", What: "freeze", On: true}),
		standard.Operation("Makes machines start to wear out. The machine that gets the request tells the others (`--nemesis ops:wear`).",
			p.Wear{Machines: []nodes.ID{"am2"}}),
		standard.Endpoint("Gives a machine a plan. Only a controller may send this: from a client, it must be refused or ignored.",
			p.Enact{Plan: p.Plan{Service: "A/s1", Generation: 41}}),
	}, standard.GroupOperations()...)
}
