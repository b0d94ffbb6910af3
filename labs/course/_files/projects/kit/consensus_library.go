// This file replicates a log within a group with Raft (https://raft.github.io/raft.pdf). It has no snapshots and no
// membership changes. guide.md describes the API, and you do not need to change the file.

package main

import (
	"math/rand"
	"slices"
	"sync"
	"time"
)

// A Replica is this node's copy of its group's state machine, with commands of type C and results of type R.
type Replica[C, R any] struct {
	applier *kitApplier[C, R]
	raft    *raftNode
}

// Replicate joins the log of c.Group. Call it once, in start. Every member calls apply for each committed command, in log
// order and one call at a time. After a restart, apply is called again from the beginning of the log.
func Replicate[C, R any](c *Cluster, apply func(command C) R) *Replica[C, R] {
	a := kitNewApplier(c, apply)
	return &Replica[C, R]{a, raftStart(c, a.committed, a.awaited)}
}

// Submit appends a command to the log, and returns the result of this node's apply. It works at any member, and the
// command is applied at most once. The only error is Timeout, after which the command may still be applied.
func (r *Replica[C, R]) Submit(command C, wait time.Duration) (R, error) {
	return r.applier.submit(command, wait, r.raft.submit)
}

// View runs f while no apply runs. The state that f sees may be stale.
func (r *Replica[C, R]) View(f func()) { r.applier.view(f) }

// Leading is a hint for background work. It is normally true on exactly one live member, but may be true on none or on
// several after a start or during a fault.
func (r *Replica[C, R]) Leading() bool {
	n := r.raft
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leader == n.c.ID && n.log[n.commit].Term == n.term
}

// Timeouts are counted in ticks, so that pauses and clock jumps do not affect them.
const (
	raftTick      = 100 * time.Millisecond // on average
	raftHeartbeat = 2                      // ticks between two messages to a follower
	raftSilence   = 4                      // ticks without a message, after which a peer may be down
	raftElection  = 6                      // ticks before an election, plus up to 4 at random
	raftStepDown  = 10                     // ticks for which a leader tolerates a silent majority
	raftBatch     = 100                    // entries per message
)

// A raftEntry is one position of the log. The entry with which a leader starts its term has no command.
type raftEntry struct {
	Term int `json:"term"`
	kitCommand
}

// A raftFollower is the leader's record of another member.
type raftFollower struct {
	next     int  // index of the next entry to send
	match    int  // highest index known to be on the follower's disk
	commit   int  // commit index last sent
	inFlight bool // entries await an acknowledgement; newer entries wait and form a batch
	idle     int  // ticks since the last message to the follower
	silent   int  // ticks since the last message from the follower
}

type raftNode struct {
	c         *Cluster
	peers     []string
	majority  int
	file      *Log
	committed func(kitCommand)
	awaited   func(id string) bool

	mu sync.Mutex // guards the fields below

	// The durable state. Each change is added to unsaved, and reaches the disk before any message or result depends on it.
	term    int
	vote    string
	log     []raftEntry // log[0] is a placeholder
	unsaved []Body

	inLog     map[string]bool // the ids of the commands in log
	commit    int
	leader    string                   // "" if unknown
	quiet     int                      // ticks since the election timer was reset
	timeout   int                      // the value of quiet that starts an election
	preVotes  map[string]bool          // nil unless this node is in a pre-vote
	votes     map[string]bool          // nil unless this node is a candidate
	followers map[string]*raftFollower // nil unless this node leads
	submitted []kitCommand             // this node's commands for which a Submit may still wait
}

func raftStart(c *Cluster, committed func(kitCommand), awaited func(string) bool) *raftNode {
	members := c.Groups[c.Group]
	n := &raftNode{
		c: c, committed: committed, awaited: awaited,
		peers:    slices.DeleteFunc(slices.Clone(members), func(id string) bool { return id == c.ID }),
		majority: len(members)/2 + 1,
		log:      []raftEntry{{}}, inLog: map[string]bool{},
		timeout: 1 + rand.Intn(3), // an early pre-vote does not disturb a leader
	}
	var records []Body
	n.file, records = OpenLog("raft.log")
	for _, r := range records {
		if entry, ok := r["entry"]; ok {
			n.put(number(r["index"]), raftReadEntry(entry))
		} else {
			n.setTerm(number(r["term"]), r["vote"].(string))
		}
	}
	n.unsaved = nil

	n.on("raft_vote", n.onVote)
	n.on("raft_voted", n.onVoted)
	n.on("raft_append", n.onAppend)
	n.on("raft_appended", n.onAppended)
	n.on("raft_forward", n.onForward)
	if len(n.peers) == 0 {
		n.startPreVote()
	}
	go func() {
		for {
			time.Sleep(raftTick*3/4 + time.Duration(rand.Int63n(int64(raftTick/2)))) // members must not tick in step
			n.tick()
		}
	}()
	return n
}

func raftReadEntry(v any) raftEntry {
	b := v.(Body)
	return raftEntry{number(b["term"]), kitCommand{b["id"].(string), b["command"].(string)}}
}

// on registers a handler. Every message carries its sender's term, and a higher term makes this node a follower.
func (n *raftNode) on(kind string, f func(from string, term int, b Body)) {
	n.c.Handle(kind, func(m Message) (Body, error) {
		n.mu.Lock()
		defer n.mu.Unlock()
		term := number(m.Body["term"])
		if term > n.term {
			n.setTerm(term, "")
			n.follow("")
		}
		f(m.Src, term, m.Body)
		return nil, nil
	})
}

func (n *raftNode) send(to string, b Body) {
	n.save()
	b["term"] = n.term
	n.c.Send(to, b)
}

func (n *raftNode) tick() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.resubmit()
	if n.followers == nil {
		if n.quiet++; n.quiet >= n.timeout {
			n.startPreVote()
		}
		return
	}
	reachable := 1
	for _, id := range n.peers {
		f := n.followers[id]
		if f.silent++; f.silent < raftStepDown {
			reachable++
		}
		if f.idle++; f.idle >= raftHeartbeat {
			n.sendAppend(id)
		}
	}
	if reachable < n.majority {
		n.follow("")
	}
}

// Durable state

func (n *raftNode) last() int { return len(n.log) - 1 }

func (n *raftNode) setTerm(term int, vote string) {
	n.term, n.vote = term, vote
	n.unsaved = append(n.unsaved, Body{"term": term, "vote": vote})
}

// put makes e the last entry of the log, at the given index.
func (n *raftNode) put(index int, e raftEntry) {
	for _, dropped := range n.log[index:] {
		delete(n.inLog, dropped.ID)
	}
	n.log, n.inLog[e.ID] = append(n.log[:index], e), true
	n.unsaved = append(n.unsaved, Body{"index": index, "entry": e})
}

func (n *raftNode) save() {
	if len(n.unsaved) > 0 {
		n.file.Append(n.unsaved...)
		n.unsaved = nil
	}
}

// Elections

func (n *raftNode) follow(leader string) {
	n.leader, n.preVotes, n.votes, n.followers = leader, nil, nil, nil
}

func (n *raftNode) resetTimer() { n.quiet, n.timeout = 0, raftElection+rand.Intn(5) }

// startPreVote asks whether this node could win an election. A node that cannot win leaves the term unchanged, and so does
// not depose the leader when a partition heals. A candidate keeps counting late votes in the meantime.
func (n *raftNode) startPreVote() {
	n.leader, n.preVotes = "", map[string]bool{}
	n.requestVotes(true)
}

func (n *raftNode) requestVotes(pre bool) {
	n.resetTimer()
	for _, id := range n.peers {
		n.send(id, Body{"type": "raft_vote", "pre": pre, "last": n.last(), "last_term": n.log[n.last()].Term})
	}
	n.countVote(n.c.ID, pre)
}

func (n *raftNode) onVote(from string, term int, b Body) {
	pre, theirs, ours := b["pre"] == true, number(b["last_term"]), n.log[n.last()].Term
	upToDate := theirs > ours || theirs == ours && number(b["last"]) >= n.last()
	granted := term == n.term && upToDate
	if pre {
		granted = granted && (n.leader == "" || n.quiet >= raftSilence)
	} else if granted = granted && (n.vote == "" || n.vote == from); granted {
		n.setTerm(term, from)
		n.resetTimer()
	}
	n.send(from, Body{"type": "raft_voted", "pre": pre, "granted": granted})
}

func (n *raftNode) onVoted(from string, term int, b Body) {
	if term == n.term && b["granted"] == true {
		n.countVote(from, b["pre"] == true)
	}
}

func (n *raftNode) countVote(from string, pre bool) {
	if pre && n.preVotes != nil {
		if n.preVotes[from] = true; len(n.preVotes) >= n.majority {
			n.setTerm(n.term+1, n.c.ID)
			n.preVotes, n.votes = nil, map[string]bool{}
			n.requestVotes(false)
		}
	} else if !pre && n.votes != nil {
		if n.votes[from] = true; len(n.votes) >= n.majority {
			n.lead()
		}
	}
}

func (n *raftNode) lead() {
	n.follow(n.c.ID)
	n.resetTimer()
	n.followers = map[string]*raftFollower{}
	for _, id := range n.peers {
		n.followers[id] = &raftFollower{next: n.last() + 1}
	}
	n.put(n.last()+1, raftEntry{Term: n.term}) // entries of earlier terms commit only together with one of this term
	n.resubmit()
	n.replicate()
}

// Commands

func (n *raftNode) submit(command kitCommand) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.submitted = append(n.submitted, command)
	n.propose([]kitCommand{command})
}

// resubmit proposes this node's commands again, because a message or a leader may have been lost.
func (n *raftNode) resubmit() {
	n.submitted = slices.DeleteFunc(n.submitted, func(c kitCommand) bool { return !n.awaited(c.ID) })
	n.propose(n.submitted)
}

// propose appends commands to the log, or forwards them to the leader. A leader skips the ids that its log already has.
// Every log is a prefix of some leader's log, so no log ever has an id twice.
func (n *raftNode) propose(commands []kitCommand) {
	var fresh []raftEntry
	for _, c := range commands {
		if !n.inLog[c.ID] {
			fresh = append(fresh, raftEntry{n.term, c})
		}
	}
	switch {
	case len(fresh) == 0 || n.leader == "":
	case n.leader != n.c.ID:
		n.send(n.leader, Body{"type": "raft_forward", "entries": fresh})
	default:
		for _, e := range fresh {
			n.put(n.last()+1, e)
		}
		n.replicate()
	}
}

func (n *raftNode) onForward(_ string, _ int, b Body) {
	if n.leader == n.c.ID {
		var commands []kitCommand
		for _, e := range b["entries"].([]any) {
			commands = append(commands, raftReadEntry(e).kitCommand)
		}
		n.propose(commands)
	}
}

// Replication

// replicate advances the leader's commit index, and sends each follower the entries and the commit index that it lacks.
func (n *raftNode) replicate() {
	matches := []int{n.last()}
	for _, id := range n.peers {
		matches = append(matches, n.followers[id].match)
	}
	slices.Sort(matches)
	if index := matches[len(matches)-n.majority]; n.log[index].Term == n.term {
		n.commitTo(index)
	}
	for _, id := range n.peers {
		f := n.followers[id]
		needsCommit := n.majority > 2 && f.commit < n.commit // see onAppend for smaller groups
		if !f.inFlight && (f.next <= n.last() || needsCommit) {
			n.sendAppend(id)
		}
	}
}

func (n *raftNode) sendAppend(to string) {
	f := n.followers[to]
	entries := n.log[f.next:min(f.next+raftBatch, len(n.log))]
	f.inFlight, f.idle, f.commit = len(entries) > 0, 0, n.commit
	if f.silent >= raftSilence {
		entries = entries[:0] // a heartbeat is enough until the follower replies
	}
	n.send(to, Body{
		"type": "raft_append", "prev": f.next - 1, "prev_term": n.log[f.next-1].Term, "entries": entries, "commit": n.commit,
	})
}

// onAppend replies with the index up to which the logs match or, if it refuses, up to which they may match.
func (n *raftNode) onAppend(from string, term int, b Body) {
	reply := func(ok bool, index int) { n.send(from, Body{"type": "raft_appended", "ok": ok, "index": index}) }
	if term < n.term {
		reply(false, n.last())
		return
	}
	if n.leader != from {
		n.follow(from)
		defer n.resubmit()
	}
	n.resetTimer()

	index := number(b["prev"])
	if index > n.last() {
		reply(false, n.last())
		return
	}
	if conflict := n.log[index].Term; conflict != number(b["prev_term"]) {
		for index > n.commit && n.log[index].Term == conflict { // skip the whole term
			index--
		}
		reply(false, index)
		return
	}
	for _, v := range b["entries"].([]any) {
		index++
		if e := raftReadEntry(v); index > n.last() || n.log[index].Term != e.Term {
			n.put(index, e)
		}
	}
	reply(true, index)

	// The leader saves entries before it sends them. In a group of three, the leader and this node are a majority, so an
	// entry of the current term is committed now. This saves a round of messages.
	if n.majority == 2 && n.log[index].Term == term {
		n.commitTo(index)
	}
	n.commitTo(min(index, number(b["commit"])))
}

func (n *raftNode) onAppended(from string, term int, b Body) {
	f := n.followers[from]
	if f == nil || term != n.term {
		return
	}
	index, next := number(b["index"]), f.next
	if b["ok"] == true {
		f.match, f.next = max(f.match, index), max(f.next, index+1)
	} else {
		f.next = max(f.match, min(f.next-1, index)) + 1
	}
	if f.next != next || f.silent >= raftSilence { // a duplicate reply must not cause another message
		f.inFlight = false
	}
	f.silent = 0
	n.replicate()
}

func (n *raftNode) commitTo(index int) {
	for n.commit < index {
		n.save()
		n.commit++
		if e := n.log[n.commit]; e.ID != "" {
			n.committed(e.kitCommand)
		}
	}
}
