package raft

import (
	"log"
	"math/rand/v2"

	"textbook/internal/bug"
)

func (n *Node[C, R]) resetElectionTimer() {
	n.electionAt = n.now.Tick + electionTicks + rand.IntN(electionTicks)
}

// follow records the leader, and ends the node's previous role. Its pending reads time out.
func (n *Node[C, R]) follow(leader string) {
	n.leader = leader
	n.votes = nil
	n.reads = nil
}

func (n *Node[C, R]) campaign() {
	n.saveTerm(n.term+1, n.id)
	n.follow("")
	n.votes = map[string]bool{n.id: true}
	n.resetElectionTimer()
	log.Printf("starting an election in term %d", n.term)
	for _, peer := range n.peers {
		n.send(peer, Message[C]{Type: "vote", Term: n.term, Index: n.last(), LogTerm: n.lastTerm()})
	}
}

func (n *Node[C, R]) onVote(from string, m Message[C]) *Message[C] {
	free := n.vote == "" || n.vote == from || bug.On("votes-twice")
	granted := m.Term == n.term && free && n.upToDate(m)
	if granted {
		n.saveTerm(n.term, from)
		n.resetElectionTimer()
	}
	return &Message[C]{Type: "voted", Term: n.term, OK: granted}
}

// upToDate reports whether a candidate's log is at least as up to date as this node's log.
func (n *Node[C, R]) upToDate(m Message[C]) bool {
	switch {
	case bug.On("no-election-restriction"):
		return true
	case m.LogTerm == n.lastTerm() || bug.On("longest-log-wins"):
		return m.Index >= n.last()
	}
	return m.LogTerm > n.lastTerm()
}

func (n *Node[C, R]) onVoted(from string, m Message[C]) {
	current := m.Term == n.term || bug.On("counts-old-votes")
	if n.votes == nil || !m.OK || !current {
		return
	}
	n.votes[from] = true
	if len(n.votes) < n.majority() {
		return
	}
	log.Printf("became leader in term %d", n.term)
	n.follow(n.id)
	n.followers = map[string]*follower{}
	for _, peer := range n.peers {
		n.followers[peer] = &follower{next: len(n.log)}
	}
	n.broadcast()
}
