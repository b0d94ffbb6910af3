// Assignment 2: globally unique ids. An id consists of the node's name, the number of times that the node has started,
// and a counter that restarts at 1. Nodes need no coordination, and no id repeats after a restart.
package main

import (
	"fmt"
	"sync"
)

func main() {
	n := NewNode()
	starts, before := OpenLog("starts") // a line for each start
	starts.Append(Body{})
	start := len(before) + 1

	var mu sync.Mutex
	made := 0
	n.Handle("generate", func(Message) (Body, error) {
		mu.Lock()
		defer mu.Unlock()
		made++
		return Body{"type": "generate_ok", "id": fmt.Sprintf("%s-%d-%d", n.ID, start, made)}, nil
	})
	n.Run()
}
