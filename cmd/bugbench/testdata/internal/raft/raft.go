// Package raft implements Figure 2 of the Raft paper, and reads with a read index. It has no snapshots.
package raft

import (
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"textbook/internal/bug"
	"textbook/internal/disk"
)

const (
	tickEvery      = 50 * time.Millisecond
	heartbeatTicks = 2
	electionTicks  = 10  // an election timeout is random, from this value to twice this value
	maxBatch       = 100 // entries per message
	requestTimeout = 800 * time.Millisecond
)

var (
	// ErrNoLeader means that the request had no effect.
	ErrNoLeader = errors.New("no leader")
	// ErrTimeout means that the request may still take effect.
	ErrTimeout = errors.New("timeout")
)

// An Entry holds one command of type C.
type Entry[C any] struct {
	Term    int
	ID      uint64 `json:",string"` // identifies the waiting request; 0 in a no-op entry
	Command C
}

// A Message is a request (vote, append or forward) or a reply (voted or appended).
type Message[C any] struct {
	Type           string     `json:"type"`
	Term           int        `json:",omitempty"`
	Index, LogTerm int        `json:",omitempty"` // a candidate's last entry, or the entry before Entries
	Commit         int        `json:",omitempty"`
	OK             bool       `json:",omitempty"`
	Entries        []Entry[C] `json:",omitempty"`
	Sent           stamp      `json:",omitzero"` // of an append; the reply repeats it
}

// A record replaces the log from the index At on. If At is 0, it stores the term and the vote.
type record[C any] struct {
	Term, At int        `json:",omitempty"`
	Vote     string     `json:",omitempty"`
	Entries  []Entry[C] `json:",omitempty"`
}

// A Node replicates commands of type C, whose results have type R. It is safe for concurrent use.
type Node[C, R any] struct {
	id    string
	peers []string
	send  func(to string, m Message[C])
	apply func(C) R

	mu      sync.Mutex
	file    disk.Log[record[C]]
	term    int
	vote    string
	log     []Entry[C] // index 0 is a sentinel
	commit  int        // all entries up to this index are also applied
	leader  string
	waiting map[uint64]chan R

	now        stamp
	electionAt int // the tick of the next election
	heardAt    int // the tick of the last message from a leader

	votes     map[string]bool      // nil unless the node is a candidate
	followers map[string]*follower // valid while the node leads
	reads     []read               // valid while the node leads
}

// Start recovers a node from its disk, and starts its timers. send may lose, reorder and duplicate messages. If it
// duplicates them, apply must recognize a repeated command. The node calls both functions with its lock held.
func Start[C, R any](id string, members []string, send func(string, Message[C]), apply func(C) R) *Node[C, R] {
	n := &Node[C, R]{id: id, send: send, apply: apply, log: []Entry[C]{{}}, waiting: map[uint64]chan R{}}
	n.peers = slices.DeleteFunc(slices.Clone(members), func(member string) bool { return member == id })
	n.file = disk.Open(func(r record[C]) {
		if r.At == 0 {
			n.term, n.vote = r.Term, r.Vote
		} else {
			n.log = append(n.log[:min(r.At, len(n.log))], r.Entries...)
		}
	})
	n.term = max(n.term, n.lastTerm())
	n.resetElectionTimer()
	go func() {
		for range time.Tick(tickEvery) {
			n.tick()
		}
	}()
	return n
}

func (n *Node[C, R]) last() int     { return len(n.log) - 1 }
func (n *Node[C, R]) lastTerm() int { return n.log[n.last()].Term }
func (n *Node[C, R]) leading() bool { return n.leader == n.id }
func (n *Node[C, R]) majority() int { return (len(n.peers)+1)/2 + 1 }

// Leader returns the leader of the node's term, or "" if the node knows none.
func (n *Node[C, R]) Leader() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leader
}

func (n *Node[C, R]) tick() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.now.Tick++
	switch {
	case n.leading():
		n.resetElectionTimer()
		if n.now.Tick%heartbeatTicks == 0 {
			n.broadcast()
		}
	case n.now.Tick >= n.electionAt:
		n.campaign()
	}
}

// Step handles a message, and returns the reply or nil.
func (n *Node[C, R]) Step(from string, m Message[C]) *Message[C] {
	n.mu.Lock()
	defer n.mu.Unlock()
	if m.Type == "vote" && n.grantsLease() {
		return nil
	}
	if m.Term > n.term {
		n.saveTerm(m.Term, "")
		n.follow("")
	}
	switch m.Type {
	case "vote":
		return n.onVote(from, m)
	case "voted":
		n.onVoted(from, m)
	case "append":
		return n.onAppend(from, m)
	case "appended":
		n.onAppended(from, m)
	case "forward":
		if n.leading() {
			n.propose(m.Entries[0])
		}
	}
	return nil
}

// Submit passes a command to the leader, and returns its result when this node has applied it.
func (n *Node[C, R]) Submit(command C) (result R, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	entry := Entry[C]{ID: rand.Uint64() | 1, Command: command}
	switch n.leader {
	case "":
		return result, ErrNoLeader
	case n.id:
		n.propose(entry)
	default:
		n.send(n.leader, Message[C]{Type: "forward", Term: n.term, Entries: []Entry[C]{entry}})
	}
	done := make(chan R, 1)
	n.waiting[entry.ID] = done
	defer delete(n.waiting, entry.ID)
	return n.await(done)
}

// await releases the lock while it waits for a result.
func (n *Node[C, R]) await(done <-chan R) (result R, err error) {
	n.mu.Unlock()
	defer n.mu.Lock()
	select {
	case result = <-done:
		return result, nil
	case <-time.After(requestTimeout):
		return result, ErrTimeout
	}
}

func (n *Node[C, R]) saveTerm(term int, vote string) {
	n.term, n.vote = term, vote
	if !bug.On("term-not-saved") {
		n.file.Commit(record[C]{Term: term, Vote: vote})
	}
}

// saveEntries replaces the log from an index on.
func (n *Node[C, R]) saveEntries(at int, entries []Entry[C]) {
	n.log = append(n.log[:at], entries...)
	if n.leading() || !bug.On("follower-not-saved") {
		n.file.Commit(record[C]{At: at, Entries: entries})
	}
}
