// Package edge is the lab of the platform in nodes/designs/edge: its topology, its workload, its admin operations, and its
// guarantees and implementation checks E1 to E19, A1 to A3, R1, R2 and R4. README.md describes the design, and
// REFERENCE.md lists the guarantees.
package edge

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/designs/edge"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the edge lab.
func Lab() labs.Lab {
	return standard.WithProtocol(protocolIntro, protocol(), labs.Lab{
		Name:     "edge",
		About:    "an edge computing platform: sandboxed WebAssembly, a global key-value store and stateful objects",
		Guide:    readme + "\n" + reference,
		System:   p.System(),
		Help:     labs.Help{Messages: messages()},
		Topology: topology,
		Ground:   ground,
		Workload: newWorkload,
		Edition:  2,
		Outcome:  labs.ToldBut(looks),
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		ClientForms: []string{nemesis.Sticky, nemesis.Patient, nemesis.Retry},
		// Calls and deployments have IDs, a refused guest's writes are discarded, and a read changes nothing.
		FailureIsFinal: true,

		Operations: operations,
		Resolve:    core.Resolve,
		Guarantees: guarantees,
		Faults: slices.Concat(labs.SafetyFaults, []string{"ops:move", "ops:drain:for=8s", "ops:drain:for=10s", "ops:rollback", "duplicate:late"},
			lasting("kill:role", 7, 11), lasting("power-loss:role", 8, 10), lasting("partition:region", 8, 15), lasting("partition:link", 9, 10)),
		Defaults: labs.Defaults{Clients: 18, Rate: 40, WarmUp: 5 * time.Second, Calm: 15 * time.Second},

		RandomKnobs: true,
	})
}

// lasting returns a list of fault specifications, such as "kill:role:for=7s", with one entry for each whole number of
// seconds in [from, to]. A fault with several entries is picked more often. Some guarantees need that higher frequency
// to be exercised.
func lasting(fault string, from, to int) (all []string) {
	for ; from <= to; from++ {
		all = append(all, fmt.Sprint(fault, ":for=", from, "s"))
	}
	return all
}

// topology returns three regions, each with one control node and at least three PoPs. n is the total number of nodes,
// or 0 for the default of 12. The control nodes form a zone of their own.
func topology(n int) (nodes.Topology, error) {
	if n == 0 {
		n = 12
	}
	if n < 12 || n%3 != 0 {
		return nodes.Topology{}, fmt.Errorf("edge cannot be built with %d nodes: each of its 3 regions needs a "+
			"control node and the same number of edge servers, at least 3; use 12, 15, 18 and so on", n)
	}
	t, err := labs.ThreeRegions("edge", n-3)
	for _, region := range t.Regions() {
		t.Members = append(t.Members, nodes.Member{ID: nodes.ID(strings.ToLower(region) + "k"), Region: region, Zone: "core"})
	}
	return t, err
}

// core is the role of all control nodes. Most faults that target a role hit these three nodes together.
var core = labs.Crew{Role: "all of core", Has: func(id nodes.ID) bool { return strings.HasSuffix(string(id), "k") }}

func ground(t nodes.Topology) nemesis.Ground { return core.Ground(t, p.Groups(t), 8) }

func looks(in any) bool {
	_, yes := in.(p.KVGet)
	return yes
}

// messages returns an example of each request that users send to a PoP, with its reply.
func messages() []labs.Exchange {
	s := p.System()
	return []labs.Exchange{
		labs.Exchanged(s, "deploys a tenant's module, once per id; it goes live after passing its test request",
			p.Deploy{Tenant: "t1", ID: "c1:4", Wasm: []byte("\x00asm"), Test: "hi"}, p.Deployed{Version: 7}),
		labs.Exchanged(s, "runs a tenant's module",
			p.Invoke{Tenant: "t1", ID: "c1:5", Body: "hi"}, p.Returned{Pop: "a2", Version: 7, Steps: 812, Body: "HI"}),
		labs.Exchanged(s, "writes a value to the global store",
			p.KVPut{Tenant: "t1", Key: "k", Value: "v"}, p.Put{Index: 91}),
		labs.Exchanged(s, "reads a value from the edge server's replica; index 0 means that the key does not exist",
			p.KVGet{Tenant: "t1", Key: "k"}, p.Got{Pop: "a2", Value: "v", Index: 91}),
		labs.Exchanged(s, "calls a method of an object, once per id",
			p.Call{Tenant: "t1", Object: "o3", ID: "c1:9", Method: "add", Arg: 1}, p.Answered{Result: 15}),
	}
}
