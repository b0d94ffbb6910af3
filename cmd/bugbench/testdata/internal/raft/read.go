package raft

import "textbook/internal/bug"

// leaseTicks is shorter than the time for which a follower grants a lease, to allow for clock drift.
const leaseTicks = electionTicks - 3

// A stamp counts the ticks and the reads since a node started.
type stamp struct {
	Tick, Reads int `json:",omitempty"`
}

// A read waits until a majority has answered an append whose stamp has at least this number of reads.
type read struct {
	number int
	serve  func()
}

// Read executes a read-only command at the leader, without a log entry. Any other node returns ErrNoLeader.
func (n *Node[C, R]) Read(command C) (result R, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case !n.leading():
		return result, ErrNoLeader
	case bug.On("local-reads"), n.knowsCommit() && (n.holdsLease() || bug.On("read-without-quorum")):
		return n.apply(command), nil
	}
	done := make(chan R, 1)
	n.now.Reads++
	n.reads = append(n.reads, read{n.now.Reads, func() { done <- n.apply(command) }})
	if n.lastTerm() < n.term {
		n.propose(Entry[C]{})
	} else {
		n.broadcast()
	}
	return n.await(done)
}

// knowsCommit reports whether the leader's commit index covers all entries that earlier leaders committed.
func (n *Node[C, R]) knowsCommit() bool {
	return n.log[min(n.commit, n.last())].Term == n.term || bug.On("read-before-first-commit")
}

func (n *Node[C, R]) serveReads() {
	confirmed := func(f *follower) bool { return f.answered.Reads >= n.reads[0].number }
	for len(n.reads) > 0 && n.knowsCommit() && n.quorum(confirmed) {
		n.reads[0].serve()
		n.reads = n.reads[1:]
	}
}

// holdsLease reports whether a majority has answered a recent append. The lease would be safe if no tick were missed.
func (n *Node[C, R]) holdsLease() bool {
	recent := func(f *follower) bool { return n.now.Tick < f.answered.Tick+leaseTicks }
	return bug.On("lease-in-ticks") && n.quorum(recent)
}

// grantsLease reports whether the node must ignore candidates, because a leader may hold a lease.
func (n *Node[C, R]) grantsLease() bool {
	return bug.On("lease-in-ticks") && n.now.Tick < n.heardAt+electionTicks-1
}
