package queue

import (
	"faultlab/nodes"
)

// A region that was cut off or down may have missed a promotion, and so may all of its groups. The final reply to an admin
// request about a keyspace therefore waits until a quorum of the directory has confirmed the generation that it describes.

const noDirectory = "a quorum of the directory " + Directory + " has not answered"

// readDirectory is a linearizable read of the directory. The reply is Regimes.
type readDirectory struct{}

// A settled carries the final reply to a Split or Merge to a gateway, with the generation in which that reply holds.
type settled struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
	Refusal    string `json:"refusal,omitempty"` // "" if the reply is Done
}

func (s settled) reply() any {
	if s.Refusal != "" {
		return Refused{Why: s.Refusal}
	}
	return Done{}
}

// A finalReply sends a reply that holds in one generation of a keyspace. It sends NotYet instead, unless the directory
// confirms that generation.
type finalReply func(env nodes.Env, generation uint64, reply any)

// confirming starts to read the directory, so that the read overlaps the work for a client's request.
func (n *node) confirming(env nodes.Env, client nodes.ID, home string) finalReply {
	var (
		committed *Regimes
		read      bool
		send      func(nodes.Env)
	)
	n.askDirectory(env, readDirectory{}, 0, func(env nodes.Env, answer any) {
		if d, ok := answer.(Regimes); ok {
			n.learn(env, d)
			committed = &d
		}
		read = true
		if send != nil {
			send(env)
		}
	})
	return func(env nodes.Env, generation uint64, reply any) {
		send = func(env nodes.Env) {
			switch {
			case committed == nil:
				reply = NotYet{Why: noDirectory}
			case committed.keyspace(home).Generation != generation:
				reply = NotYet{Why: "promoted meanwhile"}
			}
			env.Send(client, reply)
		}
		if read {
			send(env)
		}
	}
}
