package queue

import "faultlab/nodes"

// This file refuses sends whose number their producer has passed. A shard alone cannot tell that such a send was never
// appended: its region may have missed a promotion, and the new region may have appended the send. The gateway therefore
// reads the directory through a quorum after the shard has replied, and refuses only if the shard's generation is current.

// confirmTicks is how long a gateway waits for the directory. The reply must reach a client before it tries another gateway.
const confirmTicks = 5

// Unconfirmed is the reason in the reply to a send whose number its producer has passed, if the directory does not confirm
// the shard's generation. Another region may have taken over the keyspace and appended the send.
const Unconfirmed = "its producer has gone past this number here, but another region may have appended it"

// A tentativeRefusal carries a shard's refusal of a send to a gateway, with the generation in which it was issued.
type tentativeRefusal struct {
	Refusal    Refused `json:"refusal"`
	Home       string  `json:"home"`
	Generation uint64  `json:"generation"`
}

// confirmGeneration asks the directory whether a keyspace is still in a generation. The reply is Done or Refused.
type confirmGeneration struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
}

// refuse forwards a refusal to the client if the directory confirms it, and reports an unknown outcome otherwise.
func (n *node) refuse(env nodes.Env, client nodes.ID, r tentativeRefusal) {
	n.groups.Ask(env, Directory, confirmGeneration{r.Home, r.Generation}, func(env nodes.Env, answer any) {
		if _, confirmed := answer.(Done); confirmed {
			env.Send(client, r.Refusal)
			return
		}
		env.Send(client, NotNow{Why: Unconfirmed})
	})
}

// confirm returns the directory's reply to c.
func (d *Regimes) confirm(c confirmGeneration) any {
	if d.keyspace(c.Home).Generation != c.Generation {
		return Refused{Why: "the keyspace was promoted meanwhile"}
	}
	return Done{}
}
