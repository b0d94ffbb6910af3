// Assignment 6: a store on one node that loses power. The node appends each change to a write-ahead log, and syncs the
// log before it applies and acknowledges the change. At startup it replays the log in order.
package main

import (
	"fmt"
	"sync"
)

func main() {
	n := NewNode()
	var mu sync.Mutex
	store := map[string]any{}
	file, lines := OpenLog("changes")
	for _, line := range lines {
		store[line["key"].(string)] = line["value"]
	}
	set := func(key string, value any) {
		file.Append(Body{"key": key, "value": value})
		store[key] = value
	}

	handle := func(kind string, do func(key string, b Body) (Body, error)) {
		n.Handle(kind, func(m Message) (Body, error) {
			mu.Lock()
			defer mu.Unlock()
			return do(fmt.Sprint(m.Body["key"]), m.Body)
		})
	}
	handle("read", func(key string, _ Body) (Body, error) {
		value, there := store[key]
		if !there {
			return nil, &Error{KeyNotFound, "there is no such key"}
		}
		return Body{"type": "read_ok", "value": value}, nil
	})
	handle("write", func(key string, b Body) (Body, error) {
		set(key, b["value"])
		return Body{"type": "write_ok"}, nil
	})
	handle("cas", func(key string, b Body) (Body, error) {
		value, there := store[key]
		if !there {
			return nil, &Error{KeyNotFound, "there is no such key"}
		}
		if value != b["from"] {
			return nil, &Error{Precondition, fmt.Sprint("the value is ", value)}
		}
		set(key, b["to"])
		return Body{"type": "cas_ok"}, nil
	})
	n.Run()
}
