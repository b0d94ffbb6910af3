package main

import (
	"sync"
	"time"
)

// pollLimit is the maximum number of messages per log in a reply to poll.
const pollLimit = 20

// memoryLog configures a node for challenges 5a and 5c, which keeps its logs in memory.
type memoryLog struct {
	forward bool // the first node serves all requests
	skip    int  // bug: a poll starts this far after the requested offset
}

func (l memoryLog) serve(n *Node) {
	var mu sync.Mutex
	logs := map[string][]any{}
	committed := map[string]int{}
	handle := func(kind string, f func(request Body) Body) {
		n.Handle(kind, func(m Message) (Body, error) {
			if l.forward && n.ID != n.All[0] {
				return n.Call(n.All[0], m.Body, 5*time.Second)
			}
			mu.Lock()
			defer mu.Unlock()
			return with(f(m.Body), "type", kind+"_ok"), nil
		})
	}
	handle("send", func(request Body) Body {
		key := request["key"].(string)
		logs[key] = append(logs[key], request["msg"])
		return Body{"offset": len(logs[key]) - 1}
	})
	handle("poll", func(request Body) Body {
		found := map[string][]any{}
		for key, from := range request["offsets"].(Body) {
			for i := number(from) + l.skip; i < len(logs[key]) && len(found[key]) < pollLimit; i++ {
				found[key] = append(found[key], []any{i, logs[key][i]})
			}
		}
		return Body{"msgs": found}
	})
	handle("commit_offsets", func(request Body) Body {
		for key, offset := range request["offsets"].(Body) {
			committed[key] = max(committed[key], number(offset))
		}
		return Body{}
	})
	handle("list_committed_offsets", func(request Body) Body {
		found := Body{}
		for _, key := range request["keys"].([]any) {
			if offset, ok := committed[key.(string)]; ok {
				found[key.(string)] = offset
			}
		}
		return Body{"offsets": found}
	})
}
