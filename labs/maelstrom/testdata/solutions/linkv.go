package main

import (
	"encoding/json"
	"sync"
)

// key returns a key or a value as a string that can be compared.
func key(v any) string {
	text, _ := json.Marshal(v)
	return string(text)
}

// linKV stores all keys on the first node.
//
// With the bug "reads-its-cache", the other nodes answer reads from a local cache. With "denies-keys", every read gets
// the error "key not found". With "forgets-reads", 20% of the reads get that error.
func linKV(n *Node, mistake string) {
	primary(n, mistake, map[string]bool{"read": false, "write": true, "cas": true}, keep(mistake))
	if mistake == "reads-its-cache" {
		var mu sync.Mutex
		cache := map[string]any{}
		right := n.handlers["read"]
		n.Handle("read", func(m Message) (Body, error) {
			mu.Lock()
			v, there := cache[key(m.Body["key"])]
			mu.Unlock()
			if there {
				return Body{"type": "read_ok", "value": v}, nil
			}
			reply, err := right(m)
			if err == nil {
				mu.Lock()
				cache[key(m.Body["key"])] = reply["value"]
				mu.Unlock()
			}
			return reply, err
		})
	}
}

// keep is a store in memory.
func keep(mistake string) func(b Body) (Body, error) {
	store := map[string]any{}
	reads := 0
	return func(b Body) (Body, error) {
		k := key(b["key"])
		v, there := store[k]
		switch b["type"] {
		case "write":
			store[k] = b["value"]
			return Body{"type": "write_ok"}, nil
		case "cas":
			switch {
			case !there:
				return nil, &Error{KeyNotFound, "there is no such key"}
			case key(v) != key(b["from"]):
				return nil, &Error{Precondition, "it is " + key(v)}
			}
			store[k] = b["to"]
			return Body{"type": "cas_ok"}, nil
		}
		reads++
		if !there || mistake == "denies-keys" || mistake == "forgets-reads" && reads%5 == 0 {
			return nil, &Error{KeyNotFound, "there is no such key"}
		}
		return Body{"type": "read_ok", "value": v}, nil
	}
}
