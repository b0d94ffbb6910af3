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
	// Authority is the name of the group that signs what all organisations accept.
	Authority = "authority"
	// SAMLOrg is the organisation that speaks SAML, and no OpenID Connect.
	SAMLOrg = "C"
)

// Orgs are the organisations. Each stands in the region of its name.
var Orgs = []string{"A", "B", "C"}

// Groups are one for each organisation, with three nodes of its region, and the authority, with the fourth of each.
func Groups(t nodes.Topology) (all []replicated.Group) {
	authority := replicated.Group{Name: Authority}
	for _, org := range Orgs {
		members := t.In(org)
		all = append(all, replicated.Group{Name: org, Voters: members[:3]})
		authority.Voters = append(authority.Voters, members[len(members)-1])
	}
	return append(all, authority)
}

// OrgOf names the group that a node is of.
func OrgOf(t nodes.Topology, id nodes.ID) string {
	m, _ := t.Member(id)
	if slices.Index(t.In(m.Region), id) == 3 {
		return Authority
	}
	return m.Region
}

func membersOf(t nodes.Topology, org string) []nodes.ID { return t.In(org)[:3] }

// group names the group that a request is for.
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

// patience lets a gateway wait for a rotation, which is acknowledged only when the new key signs.
func patience(request any) (silence, whole time.Duration) {
	if _, rotates := request.(Rotate); rotates {
		return 0, KeyLeadTime + time.Second
	}
	return 0, 0
}

// System is the federation, with its known mistakes.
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
		DigestEvery: 32, // a state holds some thousand requests

		Describe: description,

		DetectsLostDisk: true,
	})
}
