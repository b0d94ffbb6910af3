package nemesis

import (
	"slices"
	"time"

	"faultlab/nodes"
)

// This file has the adversary's tactics against elections and leaders.

// minority returns the main target, and perhaps further nodes that leave its group a majority.
func (a *adversary) minority() []nodes.ID {
	return a.group[:within(a.r, 1, max(1, tolerated(len(a.group))))]
}

// depose cuts off one leader after another, a few messages after its election or just after its first writes. Entries
// of several terms thus reach only some nodes. Requests may be held back, because new entries cover up the old ones.
func (a *adversary) depose() {
	quiet := a.chance(45)
	for range within(a.r, 3, 8) {
		if !quiet && a.chance(40) {
			a.overtake()
		}
		a.assume(Leader)
		side := a.minority()
		faults := []int{a.hit(a.row.kind, side...)}
		if quiet {
			faults = append(faults, a.holdRequests(a.group[len(side):]))
		}
		if !quiet && a.chance(50) {
			a.restart(a.row.crash, oneOf(a.r, a.group[1:]))
		}
		if quiet || a.chance(40) {
			a.wait(cueNewLeader + " or " + upTo(6, cueAck, a.failover()))
		} else {
			a.wait(upTo(a.count(4), cueAck, a.failover()))
		}
		if quiet && a.chance(60) { // the new leader has time to repair the logs
			a.sleep(a.duration(100*time.Millisecond, 400*time.Millisecond))
		} else if a.chance(85) {
			a.wait(upTo(within(a.r, 1, 2*len(a.group)), a.messageCue(), 500*time.Millisecond))
		}
		a.stop(faults...)
	}
	a.recover(16)
}

// overtake delays a few messages, and lets later ones pass. The delayed messages arrive during the next fault.
func (a *adversary) overtake() {
	if delayed := a.block(slow.Name, inside(a.g, a.group)); delayed >= 0 {
		a.wait(upTo(within(a.r, 2, 2*len(a.group)), a.messageCue(), time.Second))
		a.stop(delayed)
		a.wait(upTo(a.count(4), cueAck, time.Millisecond+a.s[delayed].Quality.Delay.Truncate(time.Millisecond)))
	}
}

// splitVote holds all messages until two nodes campaign. The old leader then hears one side after the other, and may
// restart in between. The sides stay apart, so that both can serve clients if both have won.
func (a *adversary) splitVote() {
	half := 1 + len(a.group)/2
	voter, first, second := a.group[:1], a.group[1:half], a.group[half:]
	a.assume(Leader)
	a.block(a.kind(partition.Name, clog.Name), both(first, second))
	early, late := a.block(clog.Name, both(voter, first)), a.block(clog.Name, both(voter, second))
	a.wait(upTo(2, cueCandidate, a.patience))
	a.stop(early)
	if a.chance(70) {
		a.wait(cueNewLeader + " or " + upTo(a.count(16), a.messageCue(), 100*time.Millisecond))
	}
	if a.chance(80) {
		a.restart(a.row.crash, voter...)
		a.sleep(a.duration(time.Millisecond, 64*time.Millisecond))
	}
	a.stop(late)
	a.wait(upTo(4+a.count(16), cueAck, a.patience/2))
	a.recover(4)
}

// swing splits the nodes into two minorities, and one node that alone gives either side a majority. That node helps to
// replace the leader, and then returns to the leader's side. It may restart on the way, and its replies to the new side
// may arrive much later. Links within the sides may be slow, so that retries overlap.
func (a *adversary) swing() {
	half := len(a.group) / 2
	old, middle, rivals := a.group[:half], a.group[half:half+1], a.group[half+1:]
	a.assume(Leader)
	away := a.hit(partition.Name, middle...) // it falls behind, so it cannot become the leader
	a.wait(upTo(2, cueAck, 500*time.Millisecond))
	a.stop(away)
	if a.chance(70) {
		a.block(slow.Name, slices.Concat(inside(a.g, old), inside(a.g, rivals)))
	}
	a.block(partition.Name, both(old, rivals))
	first, late := []int{a.block(partition.Name, both(old, middle))}, -1
	switch a.r.IntN(3) {
	case 0:
		late = a.block(clog.Name, between(middle, rivals))
		a.wait(upTo(len(rivals)+1, cueCandidate, a.patience))
		a.sleep(a.short())
	case 1:
		first = append(first, a.holdRequests(a.group[half:]))
		a.wait(upTo(1, cueNewLeader, a.patience))
	default:
		a.wait(upTo(a.count(8), cueAck, a.failover()))
	}
	a.stop(first...)
	if a.block(partition.Name, between(rivals, middle)); late < 0 {
		a.block(partition.Name, between(middle, rivals))
		a.restart(a.crashKind(70), middle...)
	}
	a.wait(upTo(4+a.count(8), cueAck, a.patience/2))
	if a.stop(late); late >= 0 {
		a.sleep(a.short())
	}
	a.recover(8)
}

// strand takes out the leader until other nodes have acknowledged writes, and a read has been sent to it after that. It
// then sees the read before any news. Replies that its peers sent earlier may arrive late.
func (a *adversary) strand() {
	kind := a.row.kind
	old, rest := a.group[:1], a.group[1:]
	a.assume(oneOf(a.r, []string{Leader, Leader, Leader, assumeActor}))
	if a.chance(40) {
		a.block(slow.Name, between(rest, old))
		a.sleep(a.short())
	}
	if kind == pause.Name && a.chance(60) {
		a.hit(a.kind(partition.Name, clog.Name), old...)
	}
	outage := a.hit(kind, old...)
	a.wait(upTo(2+a.count(16), cueAck, a.patience+a.failover()))
	if a.chance(25) { // leases expire
		a.sleep(a.long() / 2)
	}
	a.wait(upTo(1, cueRead, 3*time.Second))
	a.stopAfter(outage, a.duration(5*time.Millisecond, 80*time.Millisecond))
	a.sleep(a.short() / 2)
	a.recover(16)
}

// outlast takes out the leader until the leases of its successor's first writes may have expired. It may be starved too,
// so that its old work races with the messages that have queued up.
func (a *adversary) outlast() {
	a.assume(Leader)
	f := a.on(a.row.kind, a.group[0])
	if f.Damage != nil {
		f.Damage.Delay = longestPatience
	}
	outage := a.start(f)
	if a.chance(25) {
		a.hit(starve.Name, a.group[0])
	}
	a.wait(upTo(4, cueAck, a.failover()))
	a.stopAfter(outage, a.duration(1500*time.Millisecond, 6*time.Second))
	a.sleep(a.short())
	a.recover(16)
}
