package main

import (
	"fmt"
	"sync"
)

// echo returns each request's payload. With the bug "one-behind", it returns the previous request's payload.
func echo(n *Node, mistake string) {
	var mu sync.Mutex
	var last any
	n.Handle("echo", func(m Message) (Body, error) {
		mu.Lock()
		defer mu.Unlock()
		say := m.Body["echo"]
		if mistake == "one-behind" && last != nil {
			say = last
		}
		last = m.Body["echo"]
		return Body{"type": "echo_ok", "echo": say}, nil
	})
}

// uniqueIDs builds ids from the node's name, its number of starts, and a counter. The bug "forgets-starts" ignores the
// number of starts, so a node repeats its ids after a kill.
func uniqueIDs(n *Node, mistake string) {
	starts, before := OpenLog("starts")
	starts.Append(Body{})
	start := len(before)
	if mistake == "forgets-starts" {
		start = 0
	}
	var mu sync.Mutex
	next := 0
	n.Handle("generate", func(Message) (Body, error) {
		mu.Lock()
		defer mu.Unlock()
		next++
		return Body{"type": "generate_ok", "id": fmt.Sprint(n.ID, "-", start, "-", next)}, nil
	})
}
