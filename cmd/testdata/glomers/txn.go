package main

import (
	"slices"
	"sync"
	"time"
)

// registers configures a node for challenges 6a to 6c. A transaction runs on one node and gets a Lamport timestamp.
// Its writes are replicated in the background, and the write with the highest timestamp wins.
type registers struct {
	rejectMissing  bool // bug: a read of a key that was never written is an error
	swapped        bool // bug: a peer takes the key of a write for its value, and the value for its key
	synchronous    bool // bug: a transaction waits for all peers, so a partition blocks it
	firstWriteWins bool // bug: a peer keeps a transaction's first write to a key, and ignores the later ones
}

func (r registers) serve(n *Node) {
	type version struct {
		stamp int
		value any
	}
	var mu sync.Mutex
	var pending []any // of [key, value, stamp]
	store := map[any]version{}
	clock := 0

	run := func(txn []any) error {
		mu.Lock()
		defer mu.Unlock()
		clock++
		stamp := clock*len(n.All) + slices.Index(n.All, n.ID)
		for _, s := range txn {
			step := s.([]any)
			if step[0] == "w" {
				store[step[1]] = version{stamp, step[2]}
				pending = append(pending, []any{step[1], step[2], stamp})
			} else if v, ok := store[step[1]]; ok {
				step[2] = v.value
			} else if r.rejectMissing {
				return &Error{KeyNotFound, "no such key"}
			}
		}
		return nil
	}
	replicate := func() {
		mu.Lock()
		writes := pending
		pending = nil
		mu.Unlock()
		if len(writes) == 0 {
			return
		}
		for _, peer := range n.Peers {
			deliver(n, peer, Body{"type": "replicate", "writes": writes})
		}
	}
	n.Ready = func() {
		for range time.Tick(10 * time.Millisecond) {
			replicate()
		}
	}
	n.Handle("txn", func(m Message) (Body, error) {
		txn := m.Body["txn"].([]any)
		if err := run(txn); err != nil {
			return nil, err
		}
		if r.synchronous {
			replicate()
		}
		return Body{"type": "txn_ok", "txn": txn}, nil
	})
	handleLocked(n, &mu, "replicate", func(m Message) Body {
		for _, w := range m.Body["writes"].([]any) {
			write := w.([]any)
			key, value, stamp := write[0], write[1], number(write[2])
			if r.swapped {
				key, value = value, key
			}
			clock = max(clock, stamp/len(n.All))
			if old := store[key].stamp; stamp > old || stamp == old && !r.firstWriteWins {
				store[key] = version{stamp, value}
			}
		}
		return Body{"type": "replicate_ok"}
	})
}
