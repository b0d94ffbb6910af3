package raft

import (
	"slices"

	"textbook/internal/bug"
)

// A follower is the leader's view of another node.
type follower struct {
	next, match int
	answered    stamp // of the latest append that the node has answered in this term
}

// quorum reports whether the leader and the followers that satisfy the condition are a majority.
func (n *Node[C, R]) quorum(condition func(*follower) bool) bool {
	count := 1
	for _, f := range n.followers {
		if condition(f) {
			count++
		}
	}
	return count >= n.majority()
}

func (n *Node[C, R]) propose(entry Entry[C]) {
	entry.Term = n.term
	n.saveEntries(len(n.log), []Entry[C]{entry})
	n.broadcast()
}

// broadcast sends each follower its next entries, without waiting for the replies to earlier messages.
func (n *Node[C, R]) broadcast() {
	for _, peer := range n.peers {
		f := n.followers[peer]
		end := min(f.next+maxBatch, len(n.log))
		n.send(peer, Message[C]{
			Type: "append", Term: n.term, Index: f.next - 1, LogTerm: n.log[f.next-1].Term, Commit: n.commit,
			Entries: slices.Clone(n.log[f.next:end]), Sent: n.now,
		})
		f.next = end
	}
}

// onAppend returns a reply whose Index is an index up to which the two logs match.
func (n *Node[C, R]) onAppend(from string, m Message[C]) *Message[C] {
	reply := &Message[C]{Type: "appended", Term: n.term, Index: min(n.commit, n.last())}
	if m.Term < n.term && !bug.On("accepts-old-leader") {
		return reply
	}
	n.follow(from)
	n.resetElectionTimer()
	n.heardAt = n.now.Tick
	reply.Sent = m.Sent
	if m.Index > n.last() || n.log[m.Index].Term != m.LogTerm && !bug.On("no-log-matching") {
		return reply
	}
	if m.Index < n.last() && bug.On("always-truncates") {
		n.saveEntries(m.Index+1, m.Entries)
	}
	for i, entry := range m.Entries {
		if at := m.Index + 1 + i; at > n.last() || n.log[at].Term != entry.Term {
			n.saveEntries(at, m.Entries[i:])
			break
		}
	}
	reply.OK = true
	reply.Index = m.Index + len(m.Entries)
	if bug.On("commits-past-match") {
		n.commitTo(min(m.Commit, n.last()))
	} else {
		n.commitTo(min(m.Commit, reply.Index))
	}
	return reply
}

func (n *Node[C, R]) onAppended(from string, m Message[C]) {
	if !n.leading() || m.Term != n.term {
		return
	}
	f := n.followers[from]
	f.answered = stamp{max(f.answered.Tick, m.Sent.Tick), max(f.answered.Reads, m.Sent.Reads)}
	index := min(m.Index, n.last())
	if m.OK {
		f.match = max(f.match, index)
		n.tryCommit(index)
	} else {
		f.next = index + 1
	}
	n.serveReads()
}

func (n *Node[C, R]) tryCommit(index int) {
	ownTerm := n.log[index].Term == n.term || bug.On("commits-old-terms")
	if index > n.commit && ownTerm && n.quorum(func(f *follower) bool { return f.match >= index }) {
		n.commitTo(index)
		n.broadcast()
	}
}

func (n *Node[C, R]) commitTo(index int) {
	for n.commit < index {
		n.commit++
		entry := n.log[n.commit]
		if entry.ID == 0 {
			continue
		}
		result := n.apply(entry.Command)
		if done := n.waiting[entry.ID]; done != nil {
			done <- result
			delete(n.waiting, entry.ID)
		}
	}
}
