// A store for the workload lin-kv on Raft (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014),
// using only the standard library. Names follow the paper's Figure 2 where possible. A node forwards a client's request
// to the leader, and replies when it applies the request's log entry.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	heartbeat = 30 * time.Millisecond  // the leader batches new entries for this long
	patience  = 200 * time.Millisecond // minimum election timeout; the maximum is twice as long
)

type message struct {
	Src  string `json:"src"`
	Body body   `json:"body"`
}

// A body is the content of any message. A log entry is a client's request, with the term in which it was appended.
type body struct {
	Type string `json:"type,omitempty"`
	asked
	Key     int      `json:"key,omitempty"` // keys and values are whole numbers, as the workload's are
	Value   int      `json:"value,omitempty"`
	From    int      `json:"from,omitempty"`
	To      int      `json:"to,omitempty"`
	NodeID  string   `json:"node_id,omitempty"`
	NodeIDs []string `json:"node_ids,omitempty"`
	Term    int      `json:"term,omitempty"`
	Voted   string   `json:"voted,omitempty"`
	Index   int      `json:"index,omitempty"` // of the entry before Entries, or of the last entry known to match
	Last    int      `json:"last,omitempty"`  // the term of the entry at Index
	Commit  int      `json:"commit,omitempty"`
	Entries []body   `json:"entries,omitempty"`
	Yes     bool     `json:"yes,omitempty"` // the vote is granted, or the entries are accepted
}

// An asked identifies a client's request.
type asked struct {
	Client string `json:"client,omitempty"`
	ID     int    `json:"msg_id,omitempty"`
}

type reply map[string]any // to a client

// failure returns an error reply. Every code except 0 means that the request has not taken effect and never will.
func failure(code int, why string) reply { return reply{"type": "error", "code": code, "text": why} }

type node struct {
	sync.Mutex
	id         string
	all, peers []string // nodes, with and without this one
	out        *bufio.Writer
	disk       *os.File // holds the messages that changed the persistent state: term, vote and log

	term   int
	voted  string
	log    []body // starts with a dummy entry, so that the first real entry has index 1
	saved  int    // index of the last entry on disk; a leader saves new entries when it replicates them
	commit int    // index of the last entry that is committed and applied

	leader string
	heard  time.Time      // time of the last message from the leader, or of the last election
	match  map[string]int // by voter or follower: index of the last entry that it is known to have

	store map[int]int
	past  map[asked]bool // applied requests, so that a duplicate is not applied again
	waits map[asked]bool // requests that this node must reply to
}

func main() {
	disk, err := os.OpenFile("raft", os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o666)
	check(err)
	n := &node{out: bufio.NewWriter(os.Stdout), disk: disk, log: make([]body, 1)}
	n.store, n.past, n.waits = map[int]int{}, map[asked]bool{}, map[asked]bool{}
	n.recall()
	dir, err := os.Open(".")
	check(err)
	check(disk.Sync())
	check(dir.Sync()) // makes the file's name durable
	for in := json.NewDecoder(os.Stdin); ; {
		var m message
		if in.Decode(&m) != nil {
			return
		}
		n.Lock()
		n.handle(m)
		n.out.Flush()
		n.Unlock()
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// recall restores the state from disk, and truncates a partly written last message.
func (n *node) recall() {
	for d := json.NewDecoder(n.disk); ; {
		whole, m := d.InputOffset(), message{}
		if d.Decode(&m) != nil {
			check(n.disk.Truncate(whole))
			return
		}
		n.term, n.voted = m.Body.Term, m.Body.Voted
		n.merge(m.Body)
	}
}

// send writes a message to each recipient. A message from the node to itself is saved to disk.
func (n *node) send(b any, to ...string) {
	text, err := json.Marshal(b)
	check(err)
	for _, dest := range to {
		line := fmt.Appendf(nil, `{"src":"%s","dest":"%s","body":%s}`+"\n", n.id, dest, text)
		if dest == n.id {
			_, err := n.disk.Write(line)
			check(err)
			check(n.disk.Sync())
		} else {
			n.out.Write(line)
		}
	}
}

func (n *node) handle(m message) {
	b := m.Body
	if b.Term > n.term {
		n.begin(b.Term, "")
	}
	last := len(n.log) - 1
	switch b.Type {
	case "init":
		n.id, n.all, n.heard = b.NodeID, b.NodeIDs, time.Now()
		n.peers = slices.DeleteFunc(slices.Clone(n.all), func(id string) bool { return id == n.id })
		n.send(reply{"type": "init_ok", "in_reply_to": b.ID}, m.Src)
		go n.watch()
	case "read", "write", "cas":
		if b.Client == "" { // otherwise another node forwarded the request
			b.Client = m.Src
			n.waits[b.asked] = true
		}
		switch n.leader {
		case "":
			n.answer(b.asked, failure(11, "there is no leader that is known"))
		case n.id:
			b.Term = n.term
			n.log = append(n.log, b)
		default:
			n.send(b, n.leader)
		}
	case "vote":
		newer := b.Last > n.log[last].Term || b.Last == n.log[last].Term && b.Index >= last
		if b.Term == n.term && n.voted == "" && newer {
			n.heard = time.Now()
			n.begin(n.term, m.Src)
		}
		n.send(body{Type: "vote_ok", Term: n.term, Yes: b.Term == n.term && n.voted == m.Src}, m.Src)
	case "vote_ok":
		if b.Term == n.term && b.Yes && n.leader == "" {
			n.match[m.Src] = 0
		}
	case "append":
		ok := body{Type: "append_ok", Term: n.term, Index: n.commit}
		if b.Term == n.term {
			n.leader, n.heard = m.Src, time.Now()
			ok.Yes = b.Index <= last && n.log[b.Index].Term == b.Last
		}
		if ok.Yes {
			if n.merge(b) {
				n.send(b, n.id)
			}
			ok.Index = b.Index + len(b.Entries)
		}
		n.send(ok, m.Src)
	case "append_ok":
		switch {
		case b.Term < n.term || n.leader != n.id:
		case b.Yes:
			n.match[m.Src] = max(n.match[m.Src], b.Index)
		default:
			n.send(n.since(b.Index), m.Src)
		}
	}
}

// begin enters a term, or records a vote. Requests pending from an earlier term have an unknown outcome.
func (n *node) begin(term int, vote string) {
	if term > n.term {
		n.leader, n.match, n.log = "", map[string]int{}, n.log[:n.saved+1]
		for a := range n.waits {
			n.answer(a, failure(0, "the leader has changed"))
		}
	}
	n.term, n.voted = term, vote
	n.send(body{Type: "voted", Term: term, Voted: vote}, n.id)
}

// watch makes the node leader once a majority has voted for it, and starts an election after a timeout.
func (n *node) watch() {
	wait := patience + rand.N(patience)
	for ; ; time.Sleep(heartbeat) {
		n.Lock()
		if n.leader == "" && len(n.match) > len(n.all)/2 { // a new leader needs an entry of its own term to commit
			n.leader, n.log = n.id, append(n.log, body{Term: n.term})
		}
		switch {
		case n.leader == n.id:
			n.tell()
		case time.Since(n.heard) >= wait:
			n.begin(n.term+1, n.id)
			n.heard, n.match[n.id], wait = time.Now(), 0, patience+rand.N(patience)
			last := len(n.log) - 1
			n.send(body{Type: "vote", Term: n.term, Index: last, Last: n.log[last].Term}, n.peers...)
		}
		n.out.Flush()
		n.Unlock()
	}
}

// tell commits the entries that a majority has, if the last of them is from the leader's term, and sends the new
// entries to all peers. A peer that lacks earlier entries rejects the message, and the leader resends them.
func (n *node) tell() {
	have := slices.Sorted(maps.Values(n.match))
	if at := have[len(have)-1-len(n.all)/2]; n.log[at].Term == n.term {
		n.reach(at)
	}
	if b := n.since(n.saved); len(b.Entries) > 0 {
		n.send(b, n.all...)
	} else {
		n.send(b, n.peers...)
	}
	n.saved = len(n.log) - 1
	n.match[n.id] = n.saved
}

// since returns the append request for a follower whose log matches the leader's up to an index.
func (n *node) since(index int) body {
	return body{Type: "append", Term: n.term, Voted: n.id, // followers must not vote for another node in this term
		Index: index, Last: n.log[index].Term, Commit: n.commit, Entries: n.log[index+1:]}
}

// merge adopts the leader's entries and applies the committed ones. It reports whether the log changed.
func (n *node) merge(b body) (changed bool) {
	for i, e := range b.Entries {
		if at := b.Index + 1 + i; at >= len(n.log) || n.log[at].Term != e.Term {
			n.log = append(n.log[:at], b.Entries[i:]...)
			n.saved, changed = len(n.log)-1, true
			break
		}
	}
	n.reach(min(b.Commit, b.Index+len(b.Entries)))
	return changed
}

// reach applies the committed entries.
func (n *node) reach(commit int) {
	for n.commit < commit {
		n.commit++
		if e := n.log[n.commit]; e.Client != "" && !n.past[e.asked] {
			n.past[e.asked] = true
			n.answer(e.asked, n.do(e))
		}
	}
}

func (n *node) do(b body) reply {
	v, there := n.store[b.Key]
	switch {
	case b.Type == "write":
		n.store[b.Key] = b.Value
	case !there:
		return failure(20, "there is no such key")
	case b.Type == "read":
		return reply{"type": "read_ok", "value": v}
	case v != b.From:
		return failure(22, "it has another value")
	default:
		n.store[b.Key] = b.To
	}
	return reply{"type": b.Type + "_ok"}
}

// answer replies to a client, if the client sent its request to this node.
func (n *node) answer(a asked, r reply) {
	if n.waits[a] {
		delete(n.waits, a)
		r["in_reply_to"] = a.ID
		n.send(r, a.Client)
	}
}
