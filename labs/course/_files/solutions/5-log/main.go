// Assignment 5: logs with offsets. The first node stores all logs and the other nodes forward requests to it, so a
// single node decides the order of messages. Every change is on disk before it is acknowledged.
package main

import (
	"sync"
	"time"
)

const maxPoll = 50 // messages of one log in one reply

func main() {
	n := NewNode()
	var mu sync.Mutex
	logs := map[string][]any{}
	committed := map[string]int{}
	apply := func(line Body) {
		if key, sent := line["key"].(string); sent {
			logs[key] = append(logs[key], line["msg"])
		}
		offsets, _ := line["offsets"].(Body)
		for key, offset := range offsets {
			committed[key] = max(committed[key], number(offset))
		}
	}
	file, lines := OpenLog("requests")
	for _, line := range lines {
		apply(line)
	}
	change := func(line Body) {
		file.Append(line)
		apply(line)
	}

	handle := func(kind string, do func(b Body) Body) {
		n.Handle(kind, func(m Message) (Body, error) {
			if first := n.All[0]; n.ID != first {
				return n.Call(first, m.Body, 900*time.Millisecond)
			}
			mu.Lock()
			defer mu.Unlock()
			return do(m.Body), nil
		})
	}
	handle("send", func(b Body) Body {
		key, _ := b["key"].(string)
		change(Body{"key": key, "msg": b["msg"]})
		return Body{"type": "send_ok", "offset": len(logs[key]) - 1}
	})
	handle("poll", func(b Body) Body {
		found := Body{}
		offsets, _ := b["offsets"].(Body)
		for key, from := range offsets {
			pairs := [][]any{}
			for i := number(from); i < len(logs[key]) && len(pairs) < maxPoll; i++ {
				pairs = append(pairs, []any{i, logs[key][i]})
			}
			found[key] = pairs
		}
		return Body{"type": "poll_ok", "msgs": found}
	})
	handle("commit_offsets", func(b Body) Body {
		change(Body{"offsets": b["offsets"]})
		return Body{"type": "commit_offsets_ok"}
	})
	handle("list_committed_offsets", func(b Body) Body {
		found := Body{}
		keys, _ := b["keys"].([]any)
		for _, k := range keys {
			key, _ := k.(string)
			if offset, is := committed[key]; is {
				found[key] = offset
			}
		}
		return Body{"type": "list_committed_offsets_ok", "offsets": found}
	})
	n.Run()
}
