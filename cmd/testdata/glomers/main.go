// Glomers contains correct and wrong nodes for the Gossip Glomers challenges. The test builds it together with
// labs/maelstrom/start/go/node.go.
//
//	glomers NODE
package main

import (
	"fmt"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

func main() {
	n := NewNode()
	nodes := map[string]func(){
		"echo":            func() { echo(n, "echo") },
		"echo-misspelled": func() { echo(n, "Echo") },

		"ids":             func() { uniqueIDs(n, true) },
		"ids-per-process": func() { uniqueIDs(n, false) },

		"broadcast-local":     func() { broadcast{}.serve(n) },
		"broadcast-drains":    func() { broadcast{drain: true}.serve(n) },
		"broadcast-one-hop":   func() { broadcast{neighbors: true}.serve(n) },
		"flood-once":          func() { broadcast{neighbors: true, relay: true}.serve(n) },
		"flood":               func() { broadcast{neighbors: true, relay: true, retry: true}.serve(n) },
		"direct-once":         func() { broadcast{all: true}.serve(n) },
		"direct":              func() { broadcast{all: true, retry: true}.serve(n) },
		"batches-once":        func() { broadcast{all: true, batch: time.Second}.serve(n) },
		"batches":             func() { broadcast{all: true, batch: time.Second, retry: true}.serve(n) },
		"counter":             func() { counter{}.serve(n) },
		"counter-without-cas": func() { counter{blindWrite: true}.serve(n) },
		"counter-stale-read":  func() { counter{staleRead: true}.serve(n) },

		"log-local":       func() { memoryLog{}.serve(n) },
		"log-off-by-one":  func() { memoryLog{skip: 1}.serve(n) },
		"log-leader":      func() { memoryLog{forward: true}.serve(n) },
		"log-in-kv":       func() { kvLog{}.serve(n) },
		"log-without-cas": func() { kvLog{blindWrite: true}.serve(n) },

		"txn":              func() { registers{}.serve(n) },
		"txn-no-such-key":  func() { registers{rejectMissing: true}.serve(n) },
		"txn-swapped":      func() { registers{swapped: true}.serve(n) },
		"txn-waits":        func() { registers{synchronous: true}.serve(n) },
		"txn-intermediate": func() { registers{firstWriteWins: true}.serve(n) },
	}
	if len(os.Args) != 2 || nodes[os.Args[1]] == nil {
		log.Fatalf("want the name of a node, got %q", os.Args[1:])
	}
	nodes[os.Args[1]]()
	n.Run()
}

// echo returns the given field of the request.
func echo(n *Node, field string) {
	n.Handle("echo", func(m Message) (Body, error) {
		return Body{"type": "echo_ok", "echo": m.Body[field]}, nil
	})
}

// uniqueIDs counts requests. The ids are unique only if they include the name of the node.
func uniqueIDs(n *Node, withName bool) {
	var count atomic.Int64
	n.Handle("generate", func(Message) (Body, error) {
		var id any = count.Add(1)
		if withName {
			id = fmt.Sprint(n.ID, "-", id)
		}
		return Body{"type": "generate_ok", "id": id}, nil
	})
}

// handleLocked registers a handler that holds mu.
func handleLocked(n *Node, mu *sync.Mutex, kind string, f func(m Message) Body) {
	n.Handle(kind, func(m Message) (Body, error) {
		mu.Lock()
		defer mu.Unlock()
		return f(m), nil
	})
}

// deliver resends a request until the peer acknowledges it.
func deliver(n *Node, peer string, request Body) {
	for {
		if _, err := n.Call(peer, request, time.Second); err == nil {
			return
		}
	}
}
