package replicated

import (
	"fmt"

	"faultlab/nodes"
)

// What any request may be answered with, beside the answers of its design.
type (
	// Refused says that the request was not done, and never will be under its name.
	Refused struct {
		Why string `json:"why" doc:"The reason, for people. The request has not taken effect, and no retry of it will."`
	}
	// NotNow says that nothing came of it so far, and speaks of this try alone: an earlier one of the same request may have
	// been done.
	NotNow struct {
		Why string `json:"why" doc:"The reason, for people. This attempt has no effect, but an earlier attempt of the same request may have one."`
	}
)

// Relay brings a request to the leader of a group.
type Relay struct {
	Group  string `json:"group"`
	Number uint64 `json:"number"` // the asking node's own number for it
	Try    uint64 `json:"try"`    // how often it has asked
	Body   parcel `json:"body"`
	Term   uint64 `json:"term,omitempty"` // the last term of the group whose leader the asking node knows
}

// Relayed answers Relay. Without a Body the request was not done: the leader is somebody else, or it has to wait. With a
// Group it answers a message for the leader of that group, which this node is not.
type Relayed struct {
	Group   string   `json:"group,omitempty"`
	Number  uint64   `json:"number"`
	Try     uint64   `json:"try"`
	Body    parcel   `json:"body,omitzero"`
	Leader  nodes.ID `json:"leader,omitempty"`  // whom to ask instead, if that is known
	Term    uint64   `json:"term,omitempty"`    // the term in which Leader leads, if that is known
	Perhaps bool     `json:"perhaps,omitempty"` // it was proposed, and may be done yet
	Held    bool     `json:"held,omitempty"`    // it waits here until there is something to tell
}

// Sort implements nodes.Sorted: a relay is of the sort of what it brings.
func (r Relay) Sort() string { return r.Body.sort() }

// Sorts implements nodes.Sorted.
func (r Relay) Sorts() (all []string) {
	for _, name := range sortedKeys(r.Body.words.types) {
		all = append(all, sortOf(name))
	}
	return all
}

// String shows what a relay brings, as scripts print it.
func (r Relay) String() string { return "to " + r.Group + ": " + r.Body.String() }

// String shows an answer, or who else is to be asked.
func (r Relayed) String() string {
	if r.Body.empty() {
		return fmt.Sprintf("nothing: leader %q, held %v, perhaps %v", r.Leader, r.Held, r.Perhaps)
	}
	return r.Body.String()
}

// StateDigest is what a member says that the state of a group adds up to after an entry: to all as an event, and now and then to
// the leader.
type StateDigest struct {
	Group string `json:"group"`
	Index uint64 `json:"index"`
	Sum   uint64 `json:"sum"`

	Snapshot uint64 `json:"-"` // the last entry in the member's snapshot; for Design.Digest alone, as is
	Kept     int    `json:"-"` // how many entries of the log it keeps
}

// Told returns the digest itself, also from an event of a design that has it within.
func (d StateDigest) Told() StateDigest { return d }

// GiveState asks another member for its state, once it has come as far as After.
type GiveState struct {
	Group string `json:"group"`
	After uint64 `json:"after"`
}

// GivenState answers GiveState.
type GivenState struct {
	Group string `json:"group"`
	Index uint64 `json:"index"`
	State []byte `json:"state"`
}

// Diverged is the event of a replica that has found out that its state is not that of the others.
type Diverged struct {
	Group  string `json:"group"`
	Index  uint64 `json:"index"`
	Sum    uint64 `json:"sum,string"`
	Others uint64 `json:"others,string"`
}
