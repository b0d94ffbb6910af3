package main

import (
	"encoding/json"
	"fmt"
	"sync"
	"time"
)

// primary makes the first node execute all requests of these types, one at a time. The other nodes forward them. Each
// write is logged to disk before it is executed, and is replayed at startup. Requests are deduplicated by client and
// message id.
//
// With the bug "never-syncs", the node acknowledges a write without syncing the log.
//
// do applies a request to the state in memory, and returns the reply or an error.
func primary(n *Node, mistake string, types map[string]bool, do func(body Body) (Body, error)) {
	var mu sync.Mutex
	type answer struct {
		reply Body
		err   error
	}
	done := map[string]answer{}
	file, before := OpenLog("requests")
	for _, line := range before {
		reply, err := do(line["body"].(Body))
		done[line["id"].(string)] = answer{reply, err}
	}
	serve := func(id string, body Body) (Body, error) {
		mu.Lock()
		defer mu.Unlock()
		if a, again := done[id]; again {
			return clone(a.reply), a.err
		}
		changes := types[body["type"].(string)]
		switch line := (Body{"id": id, "body": body}); {
		case changes && mistake == "never-syncs":
			text, _ := json.Marshal(line)
			file.file.Write(append(text, '\n'))
		case changes:
			file.Append(line)
		}
		reply, err := do(body)
		if changes {
			done[id] = answer{reply, err}
		}
		return clone(reply), err
	}
	n.Handle("forward", func(m Message) (Body, error) {
		return serve(m.Body["id"].(string), m.Body["body"].(Body))
	})
	for kind := range types {
		n.Handle(kind, func(m Message) (Body, error) {
			id := fmt.Sprint(m.Src, "/", m.Body["msg_id"])
			if n.ID == n.All[0] {
				return serve(id, m.Body)
			}
			reply, err := n.Call(n.All[0], Body{"type": "forward", "id": id, "body": m.Body}, 900*time.Millisecond)
			if err != nil {
				return nil, err
			}
			delete(reply, "in_reply_to")
			return reply, nil
		})
	}
}

// clone returns a copy of a body, so that the copy can get its own message id.
func clone(b Body) Body {
	if b == nil {
		return nil
	}
	c := Body{}
	for k, v := range b {
		c[k] = v
	}
	return c
}
