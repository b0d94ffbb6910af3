package standard

import (
	"slices"

	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// WithProtocol returns a design's lab with its protocol. The external nodes of a design may omit zero values, as they
// could before replies were checked.
func WithProtocol(intro string, endpoints []labs.Endpoint, lab labs.Lab) labs.Lab {
	lab.Help.ProtocolIntro, lab.Protocol, lab.Help.Messages, lab.Replies.ZeroIsOptional = intro, endpoints, labs.Exchanges(endpoints), true
	return lab
}

// Endpoint declares a request. In addition to the given replies, a node may answer it with "refused", "not_now" or
// "not_yet".
func Endpoint(about string, request any, replies ...any) labs.Endpoint {
	return labs.Endpoint{About: about, Request: request, Replies: slices.Concat(replies, []any{
		replicated.Refused{Why: "the request is invalid"}, replicated.NotNow{Why: "there is no leader"}, replicated.NotYet{Why: "it is under way"},
	})}
}

// Operation declares a request that an administrator repeats until it gets the reply "done".
func Operation(about string, request any) labs.Endpoint {
	return Endpoint(about, request, replicated.Done{})
}

// GroupOperations declares the requests of [labs.Administered].
func GroupOperations() []labs.Endpoint {
	const group, member = "GROUP", "NODE"
	return []labs.Endpoint{
		Operation("Transfers the leadership of a group (`--nemesis ops:transfer`).", replicated.HandOver{Group: group, Node: member}),
		Operation("Makes the node take a snapshot and truncate its log (`--nemesis ops:snapshot`).", replicated.Snapshot{Group: group}),
		Operation("Changes the members of a group (`--nemesis membership`).", replicated.Reseat{Group: group, Out: []nodes.ID{member}, After: 1}),
	}
}
