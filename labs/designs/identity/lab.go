// Package identity is the lab of the identity federation in nodes/designs/identity: its topology, the requests of users,
// clients, thieves and forgers, and its guarantees and implementation checks I1 to I13, A1 to A3 and R1 to R4.
// README.md explains the design, and REFERENCE.md lists the guarantees.
package identity

import (
	_ "embed"
	"errors"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/designs/identity"
)

//go:embed README.md
var readme string

//go:embed REFERENCE.md
var reference string

// Lab returns the lab of the identity federation.
func Lab() labs.Lab {
	return standard.WithProtocol(protocolIntro, protocol(), labs.Lab{
		Name:     "identity",
		About:    "federated single sign-on across organisations: OpenID Connect, SAML and token exchange",
		Guide:    readme + "\n" + reference,
		System:   identity.System(),
		Topology: topology,
		Ground:   ground,
		Workload: newWorkload,
		Edition:  4,
		Outcome:  labs.ToldBut(isReadOnly),
		Writes:   func(op *history.Op) bool { return writeKinds(op) != nil },

		ClientForms:    []string{nemesis.Sticky, nemesis.Patient, nemesis.Retry},
		FailureIsFinal: true, // a request for tokens is applied at most once per name, and an access changes nothing

		Operations: operations,
		Resolve:    authority.Resolve,
		Guarantees: guarantees,
		Audits:     []labs.Audit{keysStay()},
		// The added faults give extra weight to the scenarios that particular guarantees need.
		Faults: append(slices.Clone(labs.SafetyFaults),
			"partition:region", "partition:region:for=9s", "partition:region:for=10s", "partition:region:for=11s", "partition:region:for=12s", "partition:one-node",
			"kill:role:for=7s", "kill:role:for=8s", "kill:role:for=9s", "kill:role:for=10s", "kill:role:for=11s", "ops:rotate",
			"duplicate:late"),
		Defaults: labs.Defaults{Clients: 18, Rate: 100, WarmUp: 4 * time.Second, Calm: 13 * time.Second},

		RandomKnobs: true,
	})
}

// topology returns 12 nodes in three regions. Each region has three nodes of its organisation and one node of the
// authority. The authority's nodes form a zone of their own.
func topology(n int) (nodes.Topology, error) {
	if n != 0 && n != 12 {
		return nodes.Topology{}, errors.New("identity needs exactly 12 nodes: " +
			"3 for an organisation and 1 for the authority in each of 3 regions")
	}
	t, err := labs.ThreeRegions("identity", 12)
	for i := range t.Members {
		if authority.Has(t.Members[i].ID) {
			t.Members[i].Zone = identity.Authority
		}
	}
	return t, err
}

// authority is the role that consists of all nodes of the authority. Most faults that target a role pick this one, and
// so affect all of its nodes at once.
var authority = labs.Crew{Role: "the authority", Has: func(id nodes.ID) bool { return id[1:] == "4" }}

func ground(t nodes.Topology) nemesis.Ground { return authority.Ground(t, identity.Groups(t), 6) }

func isReadOnly(in any) bool {
	switch in.(type) {
	case identity.Access, identity.Keys:
		return true
	}
	return false
}
