package replicated

import (
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/raftlog"
)

// Replies that any request may get, in addition to those of its design.
type (
	// Refused means that the request did not take effect, and that no retry with the same request id will take effect.
	Refused struct {
		Why string `json:"why" doc:"The reason, for people. The request has not taken effect, and no retry of it will."`
	}
	// NotNow means that this attempt had no effect. An earlier attempt of the same request may have taken effect.
	NotNow struct {
		Why string `json:"why" doc:"The reason, for people. This attempt has no effect, but an earlier attempt of the same request may have one."`
	}
)

// Relay carries a request to the leader of a group.
type Relay struct {
	Group  string `json:"group"`
	Number uint64 `json:"number"` // the sender's number for the request
	Try    uint64 `json:"try"`    // the number of this try
	Body   parcel `json:"body"`
	Term   uint64 `json:"term,omitempty"` // the group's last term whose leader the sender knows
}

// A findLeader asks a spare whether it leads a group. Only a leader replies, with a [Relayed] that names the group.
type findLeader struct {
	Group string `json:"group"`
}

// Relayed is the reply to a [Relay]. If Body is empty, there is no result: another member leads, or the request has to
// wait. If Group is set, the message answers no request, and only names that group's leader if the sender knows it.
type Relayed struct {
	Group   string   `json:"group,omitempty"`
	Number  uint64   `json:"number"`
	Try     uint64   `json:"try"`
	Body    parcel   `json:"body,omitzero"`
	Leader  nodes.ID `json:"leader,omitempty"`  // the member to try instead, if it is known
	Term    uint64   `json:"term,omitempty"`    // the term in which Leader leads, if that is known
	Perhaps bool     `json:"perhaps,omitempty"` // it was proposed, and may still take effect
	Held    bool     `json:"held,omitempty"`    // it waits at the leader until there is a result
}

// PackMessage lists the fields for package wire.
func (r *Relay) PackMessage(p *pack.Pack) {
	p.Text(&r.Group)
	p.Number(&r.Number)
	p.Number(&r.Try)
	r.Body.pack(p)
	p.Number(&r.Term)
}

// PackMessage lists the fields for package wire.
func (r *Relayed) PackMessage(p *pack.Pack) {
	p.Text(&r.Group)
	p.Number(&r.Number)
	p.Number(&r.Try)
	r.Body.pack(p)
	pack.Name(p, &r.Leader)
	p.Number(&r.Term)
	p.Flag(&r.Perhaps)
	p.Flag(&r.Held)
}

// Sort implements nodes.Sorted. A relay has the type of the request that it carries.
func (r Relay) Sort() string { return r.Body.sort() }

// Sorts implements nodes.Sorted.
func (r Relay) Sorts() (all []string) {
	for _, name := range sortedKeys(r.Body.words.types) {
		all = append(all, sortOf(name))
	}
	return all
}

// String formats the request in a relay, as scripts print it.
func (r Relay) String() string { return "to " + r.Group + ": " + r.Body.String() }

// ResultType returns the type of the result, or "held" or "redirect" if there is none.
func (r Relayed) ResultType() string {
	switch {
	case !r.Body.empty():
		return r.Body.sort()
	case r.Held:
		return "held"
	}
	return "redirect"
}

// String formats the reply, or the redirection.
func (r Relayed) String() string {
	if r.Body.empty() {
		return fmt.Sprintf("nothing: leader %q, held %v, perhaps %v", r.Leader, r.Held, r.Perhaps)
	}
	return r.Body.String()
}

// StateDigest is a member's checksum of a group's state after an entry. Each one is emitted as an event, and some are also
// sent to the leader.
type StateDigest struct {
	Group string `json:"group"`
	Index uint64 `json:"index"`
	Sum   uint64 `json:"sum"`

	Snapshot uint64 `json:"-"` // the last entry in the member's snapshot; only for Design.Digest
	Kept     int    `json:"-"` // the number of log entries that it keeps; only for Design.Digest

	// The sizes are those of [raftlog.Group.Growth]. Only Design.Digest gets them.
	LogBytes      int `json:"-"`
	SnapshotBytes int `json:"-"`
}

// Told returns the digest itself. A design's event that embeds a StateDigest inherits this method.
func (d StateDigest) Told() StateDigest { return d }

// GiveState requests another member's state. That member replies only if it has applied the log up to the index in the
// After field.
type GiveState struct {
	Group string `json:"group"`
	After uint64 `json:"after"`
}

// GivenState is the reply to GiveState.
type GivenState struct {
	Group string `json:"group"`
	Index uint64 `json:"index"`
	State []byte `json:"state"`

	Offer *raftlog.Offer `json:"offer,omitempty"` // replaces a State that needs several messages
}

// Diverged is the event of a replica that has found that its state differs from the majority's.
type Diverged struct {
	Group  string `json:"group"`
	Index  uint64 `json:"index"`
	Sum    uint64 `json:"sum,string"`
	Others uint64 `json:"others,string"`
}
