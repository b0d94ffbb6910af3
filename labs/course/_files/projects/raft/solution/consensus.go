// This file solves all four stages. It follows Figures 2 and 13 of the Raft paper, without pre-vote.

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

// Replicate joins the log of c.Group. It is called once, in start.
func Replicate[C, R any](c *Cluster, apply func(command C) R) *Replica[C, R] {
	applier := kitNewApplier(c, apply)
	return &Replica[C, R]{applier, raftStart(c, applier)}
}

// Submit appends a command to the log, and returns the result of this node's apply, or Timeout.
func (r *Replica[C, R]) Submit(command C, wait time.Duration) (R, error) {
	return r.applier.submit(command, wait, r.raft.propose)
}

// View runs f while no apply runs.
func (r *Replica[C, R]) View(f func()) { r.applier.view(f) }

// Leading reports whether this node considers itself the leader.
func (r *Replica[C, R]) Leading() bool { return r.raft.leading() }

// A raftApplier runs the state machine. No method waits for it, so a caller may hold a lock.
type raftApplier interface {
	committed(command kitCommand)
	awaited(id string) bool
	snapshot(done func(state string))
	restore(state string)
}

// Timeouts are counted in ticks, so that pauses and clock jumps do not affect them.
const (
	raftTick      = 100 * time.Millisecond // on average
	raftHeartbeat = 2                      // ticks between two messages to a follower
	raftElection  = 6                      // ticks before an election, plus up to 4 at random
	raftBatch     = 100                    // entries per message
)

// A raftEntry is one position of the log. The entry with which a leader starts its term has no command.
type raftEntry struct {
	Term int `json:"term"`
	kitCommand
}

func raftReadEntry(v any) raftEntry {
	b := v.(Body)
	return raftEntry{number(b["term"]), kitCommand{b["id"].(string), b["command"].(string)}}
}

// A raftProgress is the leader's record of a follower.
type raftProgress struct {
	next, match int
	commit      int  // the commit index last sent
	waiting     bool // entries or a snapshot await a reply
	idle        int  // ticks since the last message to the follower
}

type raftNode struct {
	c       *Cluster
	applier raftApplier
	peers   []string
	quorum  int

	mu sync.Mutex // guards the fields below

	term    int
	vote    string
	base    int         // the last index that the snapshot covers
	state   string      // the snapshot
	log     []raftEntry // log[i] has the index base+i; only the term of log[0] is used
	file    *Log
	unsaved []Body // changes to the fields above

	commit, commitTerm int
	requested          int // the index of the last snapshot requested from the applier
	leader             string
	timer              int                      // ticks until the next election
	votes              map[string]bool          // nil unless this node is a candidate
	progress           map[string]*raftProgress // nil unless this node leads
	accepted           map[string]bool          // the ids that this node has appended as the leader of this term
	pending            []raftEntry              // own commands, with the term in which they were first sent, or 0
}

func raftStart(c *Cluster, applier raftApplier) *raftNode {
	members := c.Groups[c.Group]
	n := &raftNode{c: c, applier: applier, quorum: len(members)/2 + 1, log: []raftEntry{{}}}
	n.peers = slices.DeleteFunc(slices.Clone(members), func(id string) bool { return id == c.ID })
	n.load()
	n.resetTimer()
	n.flush()
	for kind, handle := range map[string]func(from string, current bool, b Body){
		"raft_vote": n.onVote, "raft_voted": n.onVoted, "raft_forward": n.onForward,
		"raft_append": n.onAppend, "raft_install": n.onInstall, "raft_appended": n.onAppended,
	} {
		Handle(c, kind, func(from string, b Body) (Body, error) {
			n.step(func() {
				term := number(b["term"])
				if term > n.term {
					n.setTerm(term, "")
					n.follow("")
				}
				handle(from, term == n.term, b)
			})
			return nil, nil
		})
	}
	go func() {
		for {
			time.Sleep(raftTick*3/4 + time.Duration(rand.Int63n(int64(raftTick/2))))
			n.step(n.tick)
		}
	}()
	return n
}

// step handles one event.
func (n *raftNode) step(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
	n.flush()
}

func (n *raftNode) send(to string, b Body) {
	n.flush()
	b["term"] = n.term
	n.c.Send(to, b)
}

// flush saves the state, and then reports it.
func (n *raftNode) flush() {
	if len(n.unsaved) > 0 {
		n.file.Append(n.unsaved...)
		n.unsaved = nil
	}
	n.c.Report(RaftState{
		Term: n.term, Vote: n.vote, Leader: n.leader,
		LastIndex: n.last(), LastTerm: n.termAt(n.last()), CommitIndex: n.commit, CommitTerm: n.commitTerm,
	})
}

func (n *raftNode) tick() {
	n.forward(0)
	if n.progress == nil {
		if n.timer--; n.timer <= 0 {
			n.campaign()
		}
		return
	}
	for _, id := range n.peers {
		p := n.progress[id]
		if p.idle++; p.idle >= raftHeartbeat {
			n.sendAppend(id)
		}
	}
}

// Stage 1: elections

func (n *raftNode) leading() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.progress != nil
}

func (n *raftNode) resetTimer() { n.timer = raftElection + rand.Intn(5) }

func (n *raftNode) follow(leader string) { n.leader, n.votes, n.progress = leader, nil, nil }

func (n *raftNode) campaign() {
	n.setTerm(n.term+1, n.c.ID)
	n.follow("")
	n.resetTimer()
	n.votes = map[string]bool{}
	for _, id := range n.peers {
		n.send(id, Body{"type": "raft_vote", "last": n.last(), "last_term": n.termAt(n.last())})
	}
	n.onVoted(n.c.ID, true, Body{"granted": true})
}

func (n *raftNode) onVote(from string, current bool, b Body) {
	newer := number(b["last_term"]) - n.termAt(n.last())
	upToDate := newer > 0 || newer == 0 && number(b["last"]) >= n.last()
	granted := current && upToDate && (n.vote == "" || n.vote == from)
	if granted {
		n.setTerm(n.term, from)
		n.resetTimer()
	}
	n.send(from, Body{"type": "raft_voted", "granted": granted})
}

func (n *raftNode) onVoted(from string, current bool, b Body) {
	if !current || n.votes == nil || b["granted"] != true {
		return
	}
	n.votes[from] = true
	if len(n.votes) >= n.quorum {
		n.lead()
	}
}

func (n *raftNode) lead() {
	n.follow(n.c.ID)
	n.progress, n.accepted = map[string]*raftProgress{}, map[string]bool{}
	for _, id := range n.peers {
		n.progress[id] = &raftProgress{next: n.last() + 1, commit: -1}
	}
	n.put(n.last()+1, raftEntry{Term: n.term}) // commits the entries of earlier terms
	n.replicate()
}

// heardLeader reports whether a leader's message is of the current term, and refuses the message otherwise.
func (n *raftNode) heardLeader(from string, current bool) bool {
	if !current {
		n.send(from, Body{"type": "raft_appended", "ok": false, "index": n.last()})
		return false
	}
	n.follow(from)
	n.resetTimer()
	return true
}

// Stage 2: replication

func (n *raftNode) last() int { return n.base + len(n.log) - 1 }

func (n *raftNode) termAt(index int) int { return n.log[index-n.base].Term }

func (n *raftNode) propose(command kitCommand) {
	n.step(func() {
		n.pending = append(n.pending, raftEntry{0, command})
		n.forward(len(n.pending) - 1)
	})
}

// forward passes pending[first:] to the leader. A command is sent in only one term, and the leader of that term accepts
// it only once. No log can therefore have a command twice.
func (n *raftNode) forward(first int) {
	kept := n.pending[:first]
	for _, e := range n.pending[first:] {
		switch {
		case !n.applier.awaited(e.ID), e.Term != 0 && e.Term != n.term:
		case n.leader == "":
			kept = append(kept, e)
		case n.progress != nil:
			n.accept(e.kitCommand)
		default:
			e.Term = n.term
			kept = append(kept, e)
			n.send(n.leader, Body{"type": "raft_forward", "id": e.ID, "command": e.Text})
		}
	}
	n.pending = kept
}

func (n *raftNode) onForward(_ string, current bool, b Body) {
	if current && n.progress != nil {
		n.accept(raftReadEntry(b).kitCommand)
	}
}

func (n *raftNode) accept(command kitCommand) {
	if !n.accepted[command.ID] {
		n.accepted[command.ID] = true
		n.put(n.last()+1, raftEntry{n.term, command})
		n.replicate()
	}
}

// replicate advances the leader's commit index, and sends each follower the entries and the commit index that it lacks.
func (n *raftNode) replicate() {
	n.flush() // the leader counts itself only for saved entries
	matches := []int{n.last()}
	for _, p := range n.progress {
		matches = append(matches, p.match)
	}
	slices.Sort(matches)
	if index := matches[len(matches)-n.quorum]; index > n.commit && n.termAt(index) == n.term {
		n.commitTo(index)
	}
	for _, id := range n.peers {
		if p := n.progress[id]; !p.waiting && (p.next <= n.last() || p.commit < n.commit) {
			n.sendAppend(id)
		}
	}
}

// sendAppend sends only a heartbeat to a follower that has not replied to the last entries.
func (n *raftNode) sendAppend(to string) {
	p := n.progress[to]
	p.idle, p.commit = 0, n.commit
	if p.next <= n.base && !p.waiting {
		p.waiting = true
		n.send(to, Body{"type": "raft_install", "base": n.base, "base_term": n.termAt(n.base), "state": n.state})
		return
	}
	prev := max(p.next-1, n.base)
	b := Body{"type": "raft_append", "prev": prev, "prev_term": n.termAt(prev), "commit": n.commit}
	if entries := n.log[prev+1-n.base:]; len(entries) > 0 && !p.waiting {
		b["entries"] = entries[:min(len(entries), raftBatch)]
		p.waiting = true
	} else if p.waiting {
		b["probe"] = true
	}
	n.send(to, b)
}

// onAppend replies with the index up to which the logs match or, if it refuses, up to which they may match.
func (n *raftNode) onAppend(from string, current bool, b Body) {
	if !n.heardLeader(from, current) {
		return
	}
	index, ok := number(b["prev"]), false
	entries, _ := b["entries"].([]any)
	switch {
	case index < n.base:
		index, ok = n.base, true // committed entries match those of every later leader
	case index > n.last():
		index = n.last()
	case n.termAt(index) != number(b["prev_term"]):
		for conflict := n.termAt(index); index > n.base && n.termAt(index) == conflict; {
			index--
		}
	default:
		for _, v := range entries {
			index++
			if e := raftReadEntry(v); index > n.last() || n.termAt(index) != e.Term {
				n.put(index, e)
			}
		}
		n.commitTo(min(number(b["commit"]), index))
		if len(entries) == 0 && b["probe"] == nil {
			return // the leader waits for no reply
		}
		ok = true
	}
	n.send(from, Body{"type": "raft_appended", "ok": ok, "index": index, "probe": b["probe"]})
}

func (n *raftNode) onAppended(from string, current bool, b Body) {
	p := n.progress[from]
	if p == nil || !current {
		return
	}
	index, before := min(number(b["index"]), n.last()), p.next
	if b["ok"] == true {
		p.match, p.next = max(p.match, index), max(p.next, index+1)
	} else {
		p.next = min(p.next, index+1)
	}
	if p.next != before || b["probe"] == true { // duplicate replies must not multiply the messages
		p.waiting = false
	}
	n.replicate()
}

func (n *raftNode) commitTo(index int) {
	for n.commit < index {
		n.commit++
		e := n.log[n.commit-n.base]
		n.commitTerm = e.Term
		if e.ID != "" {
			n.applier.committed(e.kitCommand)
		}
	}
	n.requestSnapshot()
}

// Stage 3: persistence

func (n *raftNode) setTerm(term int, vote string) {
	n.term, n.vote = term, vote
	n.unsaved = append(n.unsaved, Body{"term": term, "vote": vote})
}

// put makes e the last entry of the log, at the given index.
func (n *raftNode) put(index int, e raftEntry) {
	n.log = append(n.log[:index-n.base], e)
	n.unsaved = append(n.unsaved, Body{"index": index, "entry": e})
}

func (n *raftNode) load() {
	var lines []Body
	n.file, lines = OpenLog("raft.log")
	for _, line := range lines {
		switch {
		case line["state"] != nil:
			n.restore(line)
		case line["entry"] != nil:
			n.put(number(line["index"]), raftReadEntry(line["entry"]))
		case line["term"] != nil:
			n.setTerm(number(line["term"]), line["vote"].(string))
		}
	}
	n.unsaved = nil
}

// Stage 4: snapshots

func (n *raftNode) requestSnapshot() {
	index := n.commit
	if n.c.Snapshots == nil || index-max(n.base, n.requested) < n.c.Snapshots.Every {
		return
	}
	n.requested = index
	n.applier.snapshot(func(state string) {
		n.step(func() {
			if index > n.base { // otherwise a newer snapshot was installed in the meantime
				n.log = slices.Clone(n.log[index-n.base:])
				n.base, n.state = index, state
				n.rewrite()
			}
		})
	})
}

func (n *raftNode) onInstall(from string, current bool, b Body) {
	if !n.heardLeader(from, current) {
		return
	}
	index := number(b["base"])
	if index <= n.commit || index <= n.last() && n.termAt(index) == number(b["base_term"]) {
		n.commitTo(index)
	} else {
		n.restore(b)
		n.rewrite()
	}
	n.send(from, Body{"type": "raft_appended", "ok": true, "index": index})
}

// restore replaces the log and the state machine with a snapshot.
func (n *raftNode) restore(b Body) {
	n.base, n.state = number(b["base"]), b["state"].(string)
	n.commit, n.commitTerm = n.base, number(b["base_term"])
	n.log = []raftEntry{{Term: n.commitTerm}}
	n.applier.restore(n.state)
}

// rewrite saves the whole state in one atomic step.
func (n *raftNode) rewrite() {
	lines := []Body{{"term": n.term, "vote": n.vote}, {"base": n.base, "base_term": n.termAt(n.base), "state": n.state}}
	for i, e := range n.log[1:] {
		lines = append(lines, Body{"index": n.base + 1 + i, "entry": e})
	}
	n.file = ReplaceLog(n.file, lines...)
	n.unsaved = nil
}
