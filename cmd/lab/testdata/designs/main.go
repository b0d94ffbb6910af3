// Small nodes for the designs of this project, multi-master and queue, made of the starting point in labs/maelstrom/start/go.
// The first node keeps all data and the others pass on to it what they are asked. What is not here is refused.
//
//	designs store|queue [alone]
//
// With alone each node keeps data of its own, which is wrong.
package main

import (
	"os"
	"sync"
	"time"
)

func main() {
	n := NewNode()
	var mu sync.Mutex
	disk, before := OpenLog("requests")
	kinds, do := []string{"txn"}, store()
	if os.Args[1] == "queue" {
		kinds, do = []string{"send", "read", "describe", "join", "leave", "poll", "commit", "deliver"}, queue()
	}
	for _, request := range before {
		do(request)
	}
	for _, kind := range kinds {
		n.Handle(kind, func(m Message) (Body, error) {
			if n.ID != n.All[0] && len(os.Args) == 2 {
				reply, err := n.Call(n.All[0], clone(m.Body), 900*time.Millisecond)
				delete(reply, "in_reply_to")
				return reply, err
			}
			mu.Lock()
			defer mu.Unlock()
			if kind != "read" && kind != "poll" && kind != "describe" {
				disk.Append(m.Body)
			}
			return do(m.Body)
		})
	}
	n.Run()
}

// store does transactions that append, write and read.
func store() func(Body) (Body, error) {
	type value struct {
		list []any
		n    any
	}
	type last struct {
		number int
		reply  Body
	}
	data, sessions := map[any]value{}, map[any]last{}
	return func(b Body) (Body, error) {
		session := sessions[b["session"]]
		if number(b["number"]) == session.number {
			return clone(session.reply), nil
		}
		results := []Body{}
		for _, step := range b["ops"].([]any) {
			if f := step.(Body)["f"]; f != "append" && f != "w" && f != "r" {
				return nil, &Error{NotSupported, "steps are append, w and r"}
			}
		}
		for _, step := range b["ops"].([]any) {
			o, result := step.(Body), Body{}
			v := data[o["key"]]
			switch o["f"] {
			case "append":
				v.list = append(v.list[:len(v.list):len(v.list)], o["value"])
			case "w":
				v.n = o["value"]
			case "r":
				if len(v.list) > 0 {
					result["list"] = v.list
				}
				if v.n != nil {
					result["int"] = v.n
				}
			}
			data[o["key"]] = v
			results = append(results, result)
		}
		reply := Body{"type": "txn_ok", "results": results}
		sessions[b["session"]] = last{number(b["number"]), reply}
		return clone(reply), nil
	}
}

func clone(b Body) Body {
	c := Body{}
	for k, v := range b {
		c[k] = v
	}
	return c
}

// queue keeps one shard for each region, which one consumer of a group reads at a time.
func queue() func(Body) (Body, error) {
	type group struct {
		members    []any
		generation int
		seq        int
	}
	logs, next, places := map[any][]Body{}, map[any]int{}, map[[2]any]int{}
	groups, effects := map[[2]any]*group{}, map[any]int{}
	shard := func(home any) Body { return Body{"range": home.(string) + "/0000-ffff", "epoch": 1} }
	records := func(home any, after, most int, s any) Body {
		log := logs[home]
		from := min(after, len(log))
		return Body{"type": "records", "shard": s, "records": log[from:min(len(log), from+most)], "end": len(log)}
	}
	return func(b Body) (Body, error) {
		home := b["home"]
		if s, ok := b["shard"].(Body); ok {
			home = s["range"].(string)[:1]
		}
		name := [2]any{home, b["group"]}
		g := groups[name]
		if g == nil {
			g = &group{}
			groups[name] = g
		}
		switch b["type"] {
		case "send":
			first, values := number(b["number"]), b["values"].([]any)
			seq, again := places[[2]any{b["producer"], first}]
			if !again && first < next[b["producer"]] {
				return Body{"type": "refused", "why": "its producer has gone past that"}, nil
			}
			if !again {
				seq = len(logs[home]) + 1
				places[[2]any{b["producer"], first}] = seq
				next[b["producer"]] = first + len(values)
				for i, v := range values {
					logs[home] = append(logs[home], Body{"seq": seq + i, "producer": b["producer"], "number": first + i, "key": b["key"], "value": v})
				}
			}
			return Body{"type": "send_ok", "shard": shard(home), "seq": seq}, nil
		case "read":
			return records(home, number(b["after"]), number(b["max"]), b["shard"]), nil
		case "describe":
			return Body{"type": "described", "region": home, "generation": 0, "served": home, "shards": []Body{
				{"shard": shard(home), "group": home.(string) + "1", "end": len(logs[home]), "first": 1, "sum": "0"}}}, nil
		case "join", "leave":
			at := -1
			for i, m := range g.members {
				if m == b["member"] {
					at = i
				}
			}
			if b["type"] == "join" && at < 0 {
				g.members, g.generation = append(g.members, b["member"]), g.generation+1
			}
			if b["type"] == "leave" && at >= 0 {
				g.members, g.generation = append(g.members[:at:at], g.members[at+1:]...), g.generation+1
			}
			reply := Body{"type": "assigned", "generation": g.generation}
			if b["type"] == "join" && g.members[len(g.members)-1] == b["member"] { // the newest: an older one may have crashed
				reply["shards"] = []Body{{"shard": shard(home), "seq": g.seq}}
			}
			return reply, nil
		case "poll", "commit":
			if number(b["generation"]) != g.generation {
				return Body{"type": "refused", "why": "the group has another generation"}, nil
			}
			if b["type"] == "poll" {
				return records(home, number(b["after"]), number(b["max"]), b["shard"]), nil
			}
			g.seq = max(g.seq, number(b["seq"]))
			return Body{"type": "committed", "seq": g.seq}, nil
		case "deliver":
			fresh := 0
			for _, name := range b["names"].([]any) {
				if effects[name]++; effects[name] == 1 {
					fresh++
				}
				effects[name] = 1
			}
			return Body{"type": "delivered", "fresh": fresh}, nil
		}
		return nil, &Error{NotSupported, "not here"}
	}
}
