// Assignment 4: a counter that all nodes share (a PN-counter). Each node keeps one total of its own increments and one
// of its own decrements. Nodes gossip all the totals that they know. A total only grows, so the larger of two values is
// the newer one, and lost, late or duplicated messages are harmless.
package main

import (
	"sync"
	"time"
)

// A share holds one node's totals of increments and decrements.
type share struct{ plus, minus int }

func main() {
	n := NewNode()
	var mu sync.Mutex
	shares := map[string]share{}
	file, lines := OpenLog("share") // the last line is this node's share
	mine := share{}
	if len(lines) > 0 {
		last := lines[len(lines)-1]
		mine = share{number(last["plus"]), number(last["minus"])}
	}

	n.Ready = func() {
		for range time.Tick(200 * time.Millisecond) {
			mu.Lock()
			totals := Body{n.ID: []int{mine.plus, mine.minus}}
			for id, s := range shares {
				totals[id] = []int{s.plus, s.minus}
			}
			mu.Unlock()
			for _, peer := range n.Peers {
				n.Send(peer, Body{"type": "gossip", "shares": totals})
			}
		}
	}
	n.Handle("gossip", func(m Message) (Body, error) {
		mu.Lock()
		defer mu.Unlock()
		totals, _ := m.Body["shares"].(Body)
		for id, v := range totals {
			if pair, _ := v.([]any); len(pair) == 2 && id != n.ID {
				s := shares[id]
				shares[id] = share{max(s.plus, number(pair[0])), max(s.minus, number(pair[1]))}
			}
		}
		return nil, nil
	})
	n.Handle("add", func(m Message) (Body, error) {
		mu.Lock()
		defer mu.Unlock()
		delta := number(m.Body["delta"])
		mine.plus += max(delta, 0)
		mine.minus += max(-delta, 0)
		file.Append(Body{"plus": mine.plus, "minus": mine.minus})
		return Body{"type": "add_ok"}, nil
	})
	n.Handle("read", func(Message) (Body, error) {
		mu.Lock()
		defer mu.Unlock()
		sum := mine.plus - mine.minus
		for _, s := range shares {
			sum += s.plus - s.minus
		}
		return Body{"type": "read_ok", "value": sum}, nil
	})
	n.Run()
}
