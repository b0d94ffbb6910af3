package nemesis

import (
	"cmp"
	"slices"
	"time"

	"faultlab/nodes"
)

// This file has the adversary's tactics against state and messages that remain from an earlier term. They crash no
// node, because a restart clears that state.

// pastPhase is the shortest fault phase that has room for the elections of these tactics.
const pastPhase = 15 * time.Second

func (a *adversary) canRevisitPast() bool { return a.over >= pastPhase && a.hasGroupOf(3) }
func (a *adversary) canReelect() bool     { return a.over >= pastPhase && a.hasGroupOf(5) }

// hasGroupOf reports whether some group has at least n nodes.
func (a *adversary) hasGroupOf(n int) bool {
	return slices.ContainsFunc(a.g.orCluster(a.g.scopes()), func(group []nodes.ID) bool { return len(a.g.union(group, nil)) >= n })
}

// revisitPast adds one round of these tactics.
func (a *adversary) revisitPast() {
	if len(a.group) < 3 {
		return
	}
	cut := cmp.Or(a.kind(partition.Name), clog.Name) // the kind of fault that separates nodes
	large := tolerated(len(a.group)) > 1
	if large {
		a.reelect(cut)
	}
	for _, round := range []func(string){a.delayVotes, a.orphanRequests} {
		if !large || a.chance(50) {
			round(cut)
		}
	}
	a.sleep(time.Second + a.short()) // the checks need enough operations
}

// roundTrip returns the time to allow for a message, an fsync and the reply.
func (a *adversary) roundTrip() time.Duration {
	return a.duration(10*time.Millisecond, 40*time.Millisecond)
}

// election returns the longest wait for a step of an election while all requests are held. It is short if the system
// has no known role such as a leader, because it may have no elections, and would serve nothing until the timeout.
func (a *adversary) election() time.Duration {
	if len(a.g.Roles) == 0 {
		return 2 * time.Second
	}
	return a.failover()
}

// provoke holds the messages to a node until the node campaigns, and returns that fault, which is still active. The
// next fault that starts or ends must name the node. The caller must hold all requests, because a node that has missed
// a write gets no votes.
func (a *adversary) provoke(id nodes.ID) (deaf int) {
	ids := []nodes.ID{id}
	deaf = a.blockOneWay(clog.Name, ids, between(a.group, ids))
	a.awaitCampaign()
	return deaf
}

// awaitCampaign waits until a node of the next fault that starts or ends is a candidate.
func (a *adversary) awaitCampaign() { a.wait(cueCandidate + atTarget + " or " + a.election().String()) }

// reelect lets the leader lead again after a successor has replaced its last entries with fewer ones. The leader then
// reaches too few nodes for a majority, but old acknowledgements from other nodes seem to complete one. It received
// some of them in its earlier term, and receives the others now. The group must tolerate two failures. In a
// smaller one, each acknowledged entry is committed, and the old leader's vote would give any node a majority.
func (a *adversary) reelect(cut string) {
	size := tolerated(len(a.group))
	leader, witnesses, minority, rest := a.group[:1], a.group[1:size], a.group[:size], a.group[size:]

	// Requests pile up, and then become entries that only the witnesses receive. Their last replies are held.
	a.assume(Leader)
	first, last := a.holdRequests(a.group[1:]), a.holdRequests(leader)
	a.stopAfter(first, a.duration(time.Second, 2*time.Second))
	apart := a.blockOneWay(cut, minority, between(minority, others(a.g, minority)))
	a.stopAfter(last, a.duration(50*time.Millisecond, 200*time.Millisecond))
	late := a.block(clog.Name, between(witnesses, leader))

	// A successor commits one write, and repairs the logs.
	a.wait(upTo(1, cueAck, a.failover()))
	a.stop(apart)
	quiet := a.holdRequests(a.group)
	a.sleep(a.duration(300*time.Millisecond, 600*time.Millisecond))

	// Only the old leader has a majority. Voters that ignore candidates while they have a leader thus lose theirs.
	a.stop(a.provoke(leader[0]))
	a.block(cut, between(leader, witnesses))
	star := a.block(cut, inside(a.g, a.group[1:]))
	a.wait(upTo(1, cueNewLeader, a.election()))
	a.sleep(a.roundTrip()) // after a pre-vote, the cue comes one round trip early

	// The others replace it again, so that its new entries are lost.
	a.stop(star, late, quiet)
	a.block(cut, between(leader, rest[len(witnesses):]))
	a.wait(upTo(1, cueNewLeader, a.failover()))
	a.recover(32)
}

// delayVotes holds the votes for a follower until it campaigns again, and keeps its second campaign from the voters.
func (a *adversary) delayVotes(cut string) {
	candidate := a.group[1]
	a.assume(Leader)
	a.holdRequests(a.group)
	a.sleep(a.duration(50*time.Millisecond, 200*time.Millisecond))
	votes := a.provoke(candidate)
	a.sleep(a.roundTrip())
	a.hit(cut, candidate)
	a.awaitCampaign()
	a.stop(votes)
	a.sleep(a.duration(20*time.Millisecond, 200*time.Millisecond))
	a.recover(32)
}

// orphanRequests deposes the leader just after it has sent new entries, and before it hears the replies. The nodes
// meet its successor while they still have the requests of those entries.
func (a *adversary) orphanRequests(cut string) {
	leader, rest := a.group[:1], a.group[1:]
	a.assume(Leader)
	requests := a.holdRequests(a.group)
	a.stopAfter(requests, a.duration(400*time.Millisecond, 800*time.Millisecond))
	forwarded := a.block(clog.Name, between(rest, leader)) // these messages pass the cut, and later replies do not
	a.stopAfter(forwarded, a.roundTrip())
	a.block(cut, between(rest, leader))
	a.sleep(a.roundTrip())
	a.block(cut, between(leader, rest))
	a.wait(upTo(1, cueCandidate, a.failover()))
	a.recover(32)
}
