// Package identity is a federated single sign-on system. A user logs in once at a home organisation, and gains access to the
// other organisations.
//
// Each organisation, and one independent authority, is a consensus group that stores its keys, its sessions and the outcome of
// each request (state.go). The group's leader authenticates requests, signs tokens and rotates keys (lead.go). Every node
// caches the data that all groups publish, and makes access decisions from that cache (server.go). Tokens are JSON Web Tokens
// (token.go), except in one organisation, which uses SAML (saml.go).
package identity

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	// Authority is the name of the group that issues tokens that every organisation accepts.
	Authority = "authority"
	// SAMLOrg is the organisation that supports SAML instead of OpenID Connect.
	SAMLOrg = "C"
)

// Orgs lists the organisations. Each runs in the region of the same name.
var Orgs = []string{"A", "B", "C"}

// Groups returns the Raft groups. Each organisation has the first three nodes of its region, and the authority has the
// fourth node of every region.
func Groups(t nodes.Topology) (all []replicated.Group) {
	authority := replicated.Group{Name: Authority}
	for _, org := range Orgs {
		members := t.In(org)
		all = append(all, replicated.Group{Name: org, Voters: members[:3]})
		authority.Voters = append(authority.Voters, members[len(members)-1])
	}
	return append(all, authority)
}

// OrgOf returns the name of the group that a node belongs to: an organisation, or [Authority].
func OrgOf(t nodes.Topology, id nodes.ID) string {
	m, _ := t.Member(id)
	if slices.Index(t.In(m.Region), id) == 3 {
		return Authority
	}
	return m.Region
}

func membersOf(t nodes.Topology, org string) []nodes.ID { return t.In(org)[:3] }

// group returns the Raft group that serves a request, or "" if the node's server handles the request.
func group(request any) string {
	switch b := request.(type) {
	case Authorize:
		return b.Org
	case Token:
		return b.Org
	case Saml:
		return b.Org
	case Exchange:
		return Authority
	case Keys:
		return b.Org
	case Rotate:
		return b.Org
	}
	return ""
}

// patience returns a gateway's timeouts for a request; 0 selects the default. A rotation gets more time, because it is
// acknowledged only when the new key starts to sign.
func patience(request any) (silence, whole time.Duration) {
	if _, rotates := request.(Rotate); rotates {
		return 0, KeyLeadTime + time.Second
	}
	return 0, 0
}

// System returns the identity federation, including its known bugs.
func System() nodes.System {
	return replicated.System(replicated.Design{
		Name:     "identity",
		Groups:   Groups,
		New:      func(bug string, g replicated.Group) replicated.State { return newState(g.Name, bug) },
		Group:    group,
		Validate: validate,
		Patience: patience,
		Requests: []any{Authorize{}, Token{}, Saml{}, Exchange{}, Keys{}, Revoke{}, Disable{}, Rotate{}},
		Bodies: []any{
			Authorized{}, Tokens{}, SamlOk{}, Access{}, Granted{}, KeysOk{}, Forward{}, Decided{}, Signs{}, order{},
		},
		Bugs:        bugs,
		Probes:      probes,
		Beside:      func(bug string, n *replicated.Node) nodes.Node { return newServer(bug, n) },
		DigestEvery: 32, // a checksum is expensive, because a state holds thousands of stored replies

		Describe: description,

		DetectsLostDisk: true,
	})
}
