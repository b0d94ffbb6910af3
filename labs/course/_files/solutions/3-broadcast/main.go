// Assignment 3: broadcast. A message is on disk before it is acknowledged. Each node keeps sending each peer the
// messages that the peer has not confirmed, so message loss only delays delivery.
package main

import (
	"sync"
	"time"
)

func main() {
	n := NewNode()
	var mu sync.Mutex
	var messages []int
	known := map[int]bool{}
	confirmed := map[string]map[int]bool{} // by peer: the messages that it has confirmed
	file, lines := OpenLog("messages")
	for _, line := range lines {
		m := number(line["message"])
		messages, known[m] = append(messages, m), true
	}

	// learn stores the new messages, and returns when they are durable.
	learn := func(heard ...any) {
		mu.Lock()
		defer mu.Unlock()
		var fresh []Body
		for _, v := range heard {
			if m := number(v); !known[m] {
				messages, known[m] = append(messages, m), true
				fresh = append(fresh, Body{"message": m})
			}
		}
		if len(fresh) > 0 {
			file.Append(fresh...)
		}
	}

	gossip := func(peer string) {
		mu.Lock()
		if confirmed[peer] == nil {
			confirmed[peer] = map[int]bool{}
		}
		var news []int
		for _, m := range messages {
			if !confirmed[peer][m] {
				news = append(news, m)
			}
		}
		mu.Unlock()
		if len(news) == 0 {
			return
		}
		if _, err := n.Call(peer, Body{"type": "gossip", "messages": news}, time.Second); err != nil {
			return // the next tick retries
		}
		mu.Lock()
		defer mu.Unlock()
		for _, m := range news {
			confirmed[peer][m] = true
		}
	}

	n.Ready = func() {
		for range time.Tick(200 * time.Millisecond) {
			for _, peer := range n.Peers {
				go gossip(peer)
			}
		}
	}
	n.Handle("topology", func(Message) (Body, error) { return Body{"type": "topology_ok"}, nil })
	n.Handle("gossip", func(m Message) (Body, error) {
		heard, _ := m.Body["messages"].([]any)
		learn(heard...)
		return Body{"type": "gossip_ok"}, nil
	})
	n.Handle("broadcast", func(m Message) (Body, error) {
		learn(m.Body["message"])
		return Body{"type": "broadcast_ok"}, nil
	})
	n.Handle("read", func(Message) (Body, error) {
		mu.Lock()
		defer mu.Unlock()
		return Body{"type": "read_ok", "messages": append([]int{}, messages...)}, nil
	})
	n.Run()
}
