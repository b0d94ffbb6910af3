package course_test

// The wrong programs are the solutions with mistakes that they can be told to make. A change puts to in place of from, which
// stands once in main.go or, if not there, in node.go.
type change struct{ from, to string }

// wrongGo begins the file that is beside them. The first argument names whose main it is, the second a mistake.
const wrongGo = `package main

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"time"
)

func main() { mains[os.Args[1]]() }

func wrong(mistake string) bool { return len(os.Args) > 2 && os.Args[2] == mistake }

var (
	last  any
	count int
)

// deltas is a counter whose nodes tell each other of each change: once, or until they hear that it was heard.
func deltas(n *Node, again bool) {
	sum := 0
	n.Handle("delta", func(m Message) (Body, error) {
		sum += number(m.Body["delta"])
		return Body{"type": "delta_ok"}, nil
	})
	n.Handle("add", func(m Message) (Body, error) {
		sum += number(m.Body["delta"])
		for _, peer := range n.Peers {
			go func() {
				for {
					_, err := n.Call(peer, Body{"type": "delta", "delta": m.Body["delta"]}, 200*time.Millisecond)
					if err == nil || !again {
						return
					}
				}
			}()
		}
		return Body{"type": "add_ok"}, nil
	})
	n.Handle("read", func(Message) (Body, error) { return Body{"type": "read_ok", "value": sum}, nil })
	n.Run()
}

// rewrites reports whether the store replaces one file with all its data, instead of appending to a log.
func rewrites() bool { return wrong("rewrites") || wrong("renames-unsynced") || wrong("renames-only") }

func rewrite(store map[string]any) {
	f, _ := os.Create("all.new")
	json.NewEncoder(f).Encode(store)
	if !wrong("renames-unsynced") {
		f.Sync()
	}
	f.Close()
	os.Rename("all.new", "all")
	if !wrong("renames-only") {
		syncFolderOf("all")
	}
}

func reread(store map[string]any) {
	text, _ := os.ReadFile("all")
	json.Unmarshal(text, &store)
}

const patience = 900 * time.Millisecond

func say(text string) { fmt.Println(text) }
func stop()           { os.Exit(0) }
func dice() int       { return rand.Intn(10000) }
func now() int64      { return time.Now().UnixMilli() }
`

var changes = map[string][]change{
	"1-echo": {{`		return Body{"type": "echo_ok", "echo": m.Body["echo"]}, nil`, `
		reply := Body{"type": "echo_ok", "echo": m.Body["echo"]}
		switch count++; {
		case wrong("one-behind"):
			reply["echo"], last = last, reply["echo"]
		case wrong("says-it-all"):
			reply["echo"] = m.Body
		case wrong("wrong-type"):
			reply["type"] = "echo"
		case wrong("prints"):
			say("I was told something")
		case wrong("stops") && count > 100:
			stop()
		}
		return reply, nil`}},

	"2-unique-ids": {
		{`starts.Append(Body{})`, `if !wrong("forgets-starts") {
		starts.Append(Body{})
	}`},
		{`		return Body{"type": "generate_ok", "id": fmt.Sprintf("%s-%d-%d", n.ID, start, made)}, nil`, `
		var id any = fmt.Sprintf("%s-%d-%d", n.ID, start, made)
		switch {
		case wrong("without-name"):
			id = fmt.Sprintf("%d-%d", start, made)
		case wrong("clock"):
			id = now()
		case wrong("small-dice"):
			id = dice()
		case wrong("asks-the-first") && n.ID != n.All[0]:
			return n.Call(n.All[0], m.Body, patience)
		}
		return Body{"type": "generate_ok", "id": id}, nil`},
		{`func(Message) (Body, error)`, `func(m Message) (Body, error)`},
	},

	"3-broadcast": {
		{`go gossip(peer)`, `if !wrong("tells-nobody") {
					go gossip(peer)
				}`},
		{`return // the next tick retries`, `if !wrong("tells-once") {
				return
			}`},
		{`if len(fresh) > 0 {`, `if len(fresh) > 0 && !wrong("memory-only") {`},
		{`!known[m] {`, `!known[m] || wrong("keeps-twice") {`},
		{`		return Body{"type": "read_ok", "messages": append([]int{}, messages...)}, nil`, `
		shown := append([]int{}, messages...)
		if wrong("shows-the-newest") {
			shown = shown[max(0, len(shown)-50):]
		}
		return Body{"type": "read_ok", "messages": shown}, nil`},
	},

	"4-counter": {
		{`for _, peer := range n.Peers {`, `for _, peer := range n.Peers {
				if wrong("tells-nobody") {
					break
				}`},
		{`		file.Append(`, `		if wrong("sum-only") {
			mine = share{plus: mine.plus - mine.minus}
		}
		if !wrong("memory-only") {
			file.Append(`},
		{`"minus": mine.minus})`, `"minus": mine.minus})
		}`},
		{`	n.Ready = func() {`, `	if wrong("tells-once") || wrong("counts-again") {
		deltas(n, wrong("counts-again"))
		return
	}
	n.Ready = func() {`},
	},

	"5-log": {
		{`n.ID != first {`, `n.ID != first && !wrong("logs-of-its-own") {`},
		{`		file.Append(line)`, `		if !wrong("memory-only") {
			file.Append(line)
		}`},
		{`for i := number(from); i <`, `if wrong("skips-one") {
				from = float64(number(from) + 1)
			}
			for i := number(from); i <`},
		{`			found[key] = pairs
`, `			if wrong("few-of-many") && len(pairs) > 2 {
				pairs = pairs[len(pairs)-2:]
			}
			found[key] = pairs
`},
		{`committed[key]; is {`, `committed[key]; is != wrong("lists-no-commit") {`},
		{`max(committed[key], number(offset))`, `max(committed[key], number(offset))
			if wrong("commits-all") {
				committed[key] = len(logs[key]) + 1
			}`},
	},

	"6-store": {
		{`		store[line["key"].(string)] = line["value"]`, `		if _, there := store[line["key"].(string)]; !there || !wrong("keeps-the-first") {
			store[line["key"].(string)] = line["value"]
		}`},
		{`		file.Append(`, `		if rewrites() {
			store[key] = value
			rewrite(store)
		} else if !wrong("memory-only") {
			file.Append(`},
		{`	set := func(`, `	reread(store)
	set := func(`},
		{`		err = syncFolderOf(name)`, `		if !wrong("forgets-the-folder") {
			err = syncFolderOf(name)
		}`},
		{`"value": value})
		store`, `"value": value})
		}
		store`},
		{`if value != b["from"] {`, `if value != b["from"] && !wrong("ignores-from") {`},
		{`	if err := l.file.Sync(); err != nil {`, `	if wrong("never-syncs") {
		return
	}
	if wrong("syncs-another-file") {
		other, _ := os.OpenFile("other", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
		other.WriteString("x")
		other.Sync()
		other.Close()
		return
	}
	if count++; wrong("syncs-now-and-then") && count%100 > 0 {
		return
	}
	if err := l.file.Sync(); err != nil {`},
	},

	"7-replicated-store": {
		{`majority := len(s.All)/2 + 1`, `majority := len(s.All)/2 + 1
	if wrong("one-is-enough") || wrong("first-decides") {
		majority = 1
	}`},
		{`	s.file.Append(x.body(key))`, `	if !wrong("memory-only") {
		s.file.Append(x.body(key))
	}`},
		{`		var r record
`, `		var r record
		if wrong("trusts-itself") {
			s.mu.Lock()
			latest = s.slots[key]
			s.mu.Unlock()
		}
`},
		{`	key := fmt.Sprint(b["key"])
`, `	key := fmt.Sprint(b["key"])
	if wrong("first-decides") && s.ID != s.All[0] {
		return s.Call(s.All[0], with(b, "id", id), requestTime)
	}
	if named, is := b["id"].(string); is {
		id = named
	}
	if wrong("reads-its-own") && b["type"] == "read" {
		s.mu.Lock()
		defer s.mu.Unlock()
		var r record
		json.Unmarshal([]byte(s.slots[key].record), &r)
		return r.do(id, b)
	}
`},
		{`	for _, id := range s.All {
		go`, `	for _, id := range s.All {
		if wrong("first-decides") && id != s.ID {
			continue
		}
		go`},
	},
}

// A mistake is one that its solution can be told to make.
type mistake struct {
	name string
	most float64 // the most points that it may earn
}

// The most points that a mistake may earn, by its kind.
const (
	broken = 35 // the program fails even without faults
	flawed = 85 // it fails only under faults or concurrency, or has only a part of its feature
)

var mistakes = map[string][]mistake{
	"1-echo": {
		{"one-behind", broken}, {"says-it-all", broken}, {"wrong-type", broken},
		{"prints", broken}, {"stops", broken},
	},
	"2-unique-ids": {
		{"forgets-starts", flawed}, {"without-name", broken}, {"clock", flawed},
		{"small-dice", broken}, {"asks-the-first", flawed},
	},
	"3-broadcast": {
		{"tells-nobody", broken}, {"tells-once", flawed}, {"memory-only", flawed},
		{"keeps-twice", flawed}, {"shows-the-newest", broken},
	},
	"4-counter": {
		{"tells-nobody", broken}, {"sum-only", broken}, {"memory-only", flawed},
		{"tells-once", flawed}, {"counts-again", flawed},
	},
	"5-log": {
		{"logs-of-its-own", broken}, {"memory-only", flawed}, {"skips-one", broken},
		{"few-of-many", broken}, {"commits-all", broken}, {"lists-no-commit", flawed},
	},
	"6-store": {
		{"memory-only", flawed}, {"never-syncs", flawed}, {"syncs-now-and-then", flawed},
		{"ignores-from", broken}, {"keeps-the-first", flawed},
	},
	"7-replicated-store": {
		{"one-is-enough", flawed}, {"first-decides", flawed}, {"trusts-itself", broken},
		{"reads-its-own", flawed}, {"memory-only", flawed},
	},
}
