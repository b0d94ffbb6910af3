package main

import (
	"sync"
	"time"
)

// broadcast configures a node for challenges 3a to 3e.
type broadcast struct {
	neighbors bool          // send new messages to the neighbors in the topology
	all       bool          // send new messages to all peers
	relay     bool          // also pass on messages that came from a peer
	retry     bool          // resend until the peer acknowledges
	batch     time.Duration // collect messages for this long; 0 sends each at once
	drain     bool          // bug: a read empties the list
}

func (b broadcast) serve(n *Node) {
	var mu sync.Mutex
	var messages, pending []any
	var targets []string
	seen := map[any]bool{}

	send := func(list []any, except string) {
		request := Body{"type": "gossip", "messages": list}
		for _, peer := range targets {
			switch {
			case peer == except:
			case b.retry:
				go deliver(n, peer, request)
			default:
				n.Send(peer, request)
			}
		}
	}
	learn := func(message any, from string, spread bool) {
		if seen[message] {
			return
		}
		seen[message] = true
		messages = append(messages, message)
		if spread && b.batch > 0 {
			pending = append(pending, message)
		} else if spread {
			send([]any{message}, from)
		}
	}
	if b.batch > 0 {
		n.Ready = func() {
			for range time.Tick(b.batch) {
				mu.Lock()
				if len(pending) > 0 {
					send(pending, "")
					pending = nil
				}
				mu.Unlock()
			}
		}
	}
	handleLocked(n, &mu, "topology", func(m Message) Body {
		if b.all {
			targets = n.Peers
		} else if b.neighbors {
			targets = nil
			for _, peer := range m.Body["topology"].(Body)[n.ID].([]any) {
				targets = append(targets, peer.(string))
			}
		}
		return Body{"type": "topology_ok"}
	})
	handleLocked(n, &mu, "broadcast", func(m Message) Body {
		learn(m.Body["message"], m.Src, true)
		return Body{"type": "broadcast_ok"}
	})
	handleLocked(n, &mu, "gossip", func(m Message) Body {
		for _, message := range m.Body["messages"].([]any) {
			learn(message, m.Src, b.relay)
		}
		return Body{"type": "gossip_ok"}
	})
	handleLocked(n, &mu, "read", func(Message) Body {
		reply := Body{"type": "read_ok", "messages": messages} // null if empty, as many Go nodes have it
		if b.drain {
			messages = nil
		}
		return reply
	})
}
