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

// A linKV keeps a node's state in the service lin-kv.
type linKV struct{ *Node }

// usesLinKV reports whether the program is one of the designs on lin-kv. Only "in-lin-kv" is correct.
func usesLinKV() bool {
	return wrong("in-lin-kv") || wrong("loses-updates") || wrong("dies-with-lock") || wrong("dies-between-writes")
}

// call waits for long, because no fault affects the service.
func (s linKV) call(b Body) (Body, error) { return s.Call("lin-kv", b, time.Hour) }

func (s linKV) set(key string, value any) { s.call(Body{"type": "write", "key": key, "value": value}) }

func (s linKV) get(key string) any {
	reply, _ := s.call(Body{"type": "read", "key": key})
	return reply["value"]
}

func (s linKV) swap(key string, from, to any) bool {
	_, err := s.call(Body{"type": "cas", "key": key, "from": from, "to": to, "create_if_not_exists": true})
	return err == nil
}

// update applies f to the value of a key, and returns the old value.
func (s linKV) update(key string, f func(any) any) (any, error) {
	for began := time.Now(); time.Since(began) < patience; time.Sleep(time.Duration(rand.Intn(20)) * time.Millisecond) {
		if wrong("dies-with-lock") {
			if !s.swap("lock", "free", "held") {
				time.Sleep(100 * time.Millisecond)
				continue
			}
			defer s.set("lock", "free")
		}
		old := s.get(key)
		if wrong("dies-with-lock") || wrong("loses-updates") {
			s.set(key, f(old))
			return old, nil
		}
		if s.swap(key, old, f(old)) {
			return old, nil
		}
	}
	return nil, &Error{Unavailable, "the key is busy"}
}

// counter keeps the total in one key. With "dies-between-writes", there are two copies of that key.
func (s linKV) counter() {
	copies := []string{"total"}
	if wrong("dies-between-writes") {
		copies = append(copies, "copy")
	}
	s.Handle("add", func(m Message) (Body, error) {
		for _, key := range copies {
			if _, err := s.update(key, func(v any) any { return number(v) + number(m.Body["delta"]) }); err != nil {
				return nil, &Error{Timeout, "the add may be incomplete"}
			}
		}
		return Body{"type": "add_ok"}, nil
	})
	s.Handle("read", func(Message) (Body, error) {
		return Body{"type": "read_ok", "value": number(s.get(copies[int(s.ID[1])%len(copies)]))}, nil
	})
	s.Run()
}

// logs keeps each log in one key. With "dies-between-writes", a send reserves its offset, and fills it in a second step.
func (s linKV) logs() {
	list := func(v any) []any {
		all, _ := v.([]any)
		return append([]any{}, all...)
	}
	s.Handle("send", func(m Message) (Body, error) {
		key, first := fmt.Sprint("log ", m.Body["key"]), m.Body["msg"]
		if wrong("dies-between-writes") {
			first = nil
		}
		old, err := s.update(key, func(v any) any { return append(list(v), first) })
		offset := len(list(old))
		for filled := first != nil || err != nil; !filled; {
			_, busy := s.update(key, func(v any) any {
				all := list(v)
				all[offset] = m.Body["msg"]
				return all
			})
			filled = busy == nil
		}
		return Body{"type": "send_ok", "offset": offset}, err
	})
	s.Handle("poll", func(m Message) (Body, error) {
		found := map[string][][]any{}
		for key, from := range m.Body["offsets"].(Body) {
			all := list(s.get("log " + key))
			for i := number(from); i < len(all) && all[i] != nil; i++ {
				found[key] = append(found[key], []any{i, all[i]})
			}
		}
		return Body{"type": "poll_ok", "msgs": found}, nil
	})
	s.Handle("commit_offsets", func(m Message) (Body, error) {
		for key, offset := range m.Body["offsets"].(Body) {
			s.set("commit "+key, offset)
		}
		return Body{"type": "commit_offsets_ok"}, nil
	})
	s.Handle("list_committed_offsets", func(m Message) (Body, error) {
		found := Body{}
		for _, key := range list(m.Body["keys"]) {
			found[key.(string)] = s.get(fmt.Sprint("commit ", key))
		}
		return Body{"type": "list_committed_offsets_ok", "offsets": found}, nil
	})
	s.Run()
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
	if usesLinKV() {
		linKV{n}.counter()
		return
	}
	n.Ready = func() {`},
		{`		delta := number(m.Body["delta"])`, `		if wrong("stops-after-restart") && len(lines) > 0 {
			return nil, &Error{Unavailable, "the node is recovering"}
		}
		delta := number(m.Body["delta"])`},
	},

	"5-log": {
		{`	var mu sync.Mutex`, `	if usesLinKV() {
		linKV{n}.logs()
		return
	}
	var mu sync.Mutex`},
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
	name   string
	points float64
}

// The points of a program. One that lacks only the feature of one task has its own number.
const (
	useless   = 0   // it crashes without faults, or lacks the assignment's feature
	violating = 60  // it does the work and violates a guarantee, in whichever run
	correct   = 100 // it is another design
)

var mistakes = map[string][]mistake{
	"1-echo": {
		{"one-behind", useless}, {"says-it-all", useless}, {"wrong-type", useless},
		{"prints", useless}, {"stops", useless},
	},
	"2-unique-ids": {
		{"forgets-starts", violating}, {"without-name", useless}, {"clock", violating},
		{"small-dice", violating}, {"asks-the-first", 85},
	},
	"3-broadcast": {
		{"tells-nobody", useless}, {"tells-once", 40}, {"memory-only", violating},
		{"keeps-twice", violating}, {"shows-the-newest", 40},
	},
	"4-counter": {
		{"tells-nobody", useless}, {"sum-only", useless}, {"memory-only", violating},
		{"tells-once", 40}, {"counts-again", violating}, {"stops-after-restart", violating},
		{"loses-updates", violating}, {"dies-with-lock", violating}, {"dies-between-writes", violating}, {"in-lin-kv", correct},
	},
	"5-log": {
		{"logs-of-its-own", 10}, {"memory-only", violating}, {"skips-one", violating},
		{"few-of-many", violating}, {"commits-all", violating}, {"lists-no-commit", 50},
		{"loses-updates", violating}, {"dies-with-lock", violating}, {"dies-between-writes", violating}, {"in-lin-kv", correct},
	},
	"6-store": {
		{"memory-only", 40}, {"never-syncs", violating}, {"syncs-now-and-then", violating},
		{"ignores-from", violating}, {"keeps-the-first", violating},
	},
	"7-replicated-store": {
		{"one-is-enough", violating}, {"first-decides", 80}, {"trusts-itself", violating},
		{"reads-its-own", violating}, {"memory-only", violating},
	},
}

// raftChanges add the classic mistakes of Raft to the store in labs/maelstrom/testdata/raft.
var raftChanges = []change{
	{`func check(`, `func wrong(mistake string) bool { return os.Args[1] == mistake }

func check(`},
	{`		if b.Term == n.term && n.voted == "" && newer {`, `		if wrong("longest-log-wins") {
			newer = b.Index >= last
		}
		free := n.voted == "" || wrong("votes-twice")
		if b.Term == n.term && free && (newer || wrong("no-election-restriction")) {`},
	{`b.Term == n.term && b.Yes &&`, `(b.Term == n.term || wrong("counts-old-votes")) && b.Yes &&`},
	{`		if b.Term == n.term {
			n.leader,`, `		if wrong("accepts-old-leader") {
			ok.Term = b.Term
		}
		if b.Term == ok.Term {
			n.leader,`},
	{`&& n.log[b.Index].Term == b.Last`, `&& (n.log[b.Index].Term == b.Last || wrong("no-log-matching"))`},
	{`			if n.merge(b) {`, `			if wrong("always-truncates") {
				n.log, n.saved = n.log[:b.Index+1], b.Index
			}
			if n.merge(b) && !wrong("follower-not-saved") {`},
	{`			b.Term = n.term
`, `			if wrong("local-reads") && b.Type == "read" && n.waits[b.asked] {
				n.answer(b.asked, n.do(b))
				return
			}
			b.Term = n.term
`},
	{`n.term, n.voted = m.Body.Term, m.Body.Voted`, `n.term, n.voted = m.Body.Term, m.Body.Voted
		if wrong("vote-not-saved") {
			n.voted = ""
		}
		if wrong("term-not-saved") {
			n.term, n.voted = 0, ""
		}
		if m.Body.Index >= len(n.log) {
			continue // a follower has not saved the entries before these
		}`},
	{`n.leader, n.log = n.id, append(n.log, body{Term: n.term})`, `if n.leader = n.id; !wrong("commits-old-terms") {
				n.log = append(n.log, body{Term: n.term})
			}`},
	{`		default:
			n.send(n.since(`, `		case wrong("no-election-restriction") && rand.N(2) == 0: // logs that never match would flood the network
		default:
			n.send(n.since(`},
	{`n.log[at].Term == n.term {`, `n.log[at].Term == n.term || wrong("commits-old-terms") {`},
}

var raftMistakes = []string{
	"longest-log-wins", "no-election-restriction", "votes-twice", "counts-old-votes", "accepts-old-leader", "no-log-matching",
	"always-truncates", "follower-not-saved", "local-reads", "vote-not-saved", "term-not-saved", "commits-old-terms",
}
