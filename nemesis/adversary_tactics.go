package nemesis

import (
	"slices"
	"time"

	"faultlab/nodes"
)

// This file has the adversary's tactics against storage, followers and links.

// crashKind returns a kind of crash in the given share of the calls, and otherwise "". It prefers a power loss, which
// loses all that a kill loses.
func (a *adversary) crashKind(percent int) string {
	if !a.chance(percent) {
		return ""
	}
	return a.kind(kill.Name, powerLoss.Name, powerLoss.Name, powerLoss.Name)
}

// awaitActor waits for a random event, and makes the node of that event the main target.
func (a *adversary) awaitActor() {
	events := []string{cueAck, cueAck, cueFsync, cueFsync, rareEvent}
	if len(a.g.Topology.Members) > 1 {
		events = append(events, a.messageCue(), a.messageCue())
	}
	if has[sited](a.cluster) {
		events = append(events, cueSite, cueSite)
	}
	timeout := time.Second
	if a.chance(20) {
		timeout = a.patience
	}
	count, event := a.count(8), oneOf(a.r, events)
	if event == cueSite {
		count = 1
	}
	a.wait(upTo(count, event, timeout))
	if a.chance(25) {
		a.sleep(uniform(a.r, time.Microsecond, 20*time.Millisecond>>a.r.IntN(8)))
	}
	a.assume(assumeActor)
}

// crash crashes a node just when it has acknowledged, sent or stored something, or crashes all nodes at that moment. A
// slow disk or a starved process widens the windows in which memory and disk disagree.
func (a *adversary) crash() {
	f := a.on(a.row.widener, a.group...)
	if f.Damage != nil {
		f.Damage.Delay = a.duration(4*time.Millisecond, 500*time.Millisecond)
	}
	widened, aimed := a.start(f), true
	if widened < 0 && f.Kind != "" {
		f.Nodes, aimed = a.group[:1], false
		widened = a.start(f)
	}
	if widened >= 0 {
		a.sleep(a.duration(100*time.Millisecond, 800*time.Millisecond))
	}
	if a.awaitActor(); !aimed {
		a.assumes = ""
	}
	a.stop(widened)
	if !a.row.all || a.hit(a.row.kind, a.group...) < 0 {
		a.hit(a.row.kind, a.group[0])
		if len(a.group) > 1 && a.chance(20) { // the others take over
			a.wait(upTo(a.count(4), cueAck, a.patience/2))
		}
	}
	a.sleep(a.duration(time.Millisecond, 128*time.Millisecond))
	if a.chance(80) { // otherwise the next crash may interrupt the recovery
		a.recover(16)
	}
}

// tearsLogs reports whether [adversary.tearLogs] follows the round n of a run with a single row. That needs a row whose
// power losses hit all servers.
func (a *adversary) tearsLogs(n int) bool {
	const period = 3 // rounds
	ofAll := a.row.all || len(a.g.Topology.Members) == 1
	return a.row.tears && ofAll && a.g.policy().Servers && (n+1)%period == 0
}

// tearLogs repeatedly cuts the power of a group before an fsync completes, most likely that of the busiest file. A program
// that mishandles a torn record loses data only at a later start, and only if the logs of a quorum were torn since their
// last compaction. So only a few writes separate the power losses, and slow disks keep several nodes in an fsync at once.
func (a *adversary) tearLogs() {
	for range within(a.r, 8, 16) {
		a.stop(a.active...)
		a.wait(cueAck)
		slow, delay := a.on(disk.Name, a.group...), a.duration(16*time.Millisecond, 128*time.Millisecond)
		if slow.Damage != nil {
			slow.Damage.Delay = delay
		}
		slowed := a.start(slow)
		a.wait(upTo(within(a.r, 1, 3*len(a.group)), cueFsync, time.Second))
		if slowed >= 0 { // the peers start their fsyncs meanwhile
			a.stopAfter(slowed, delay/2)
		}
		if a.hit(a.row.kind, a.group...) < 0 {
			a.hit(a.row.kind, a.group[0])
		}
		a.sleep(a.duration(time.Millisecond, 64*time.Millisecond))
	}
	a.recover(4)
}

func (a *adversary) hasHelpers() bool { return len(a.g.Helpers) > 0 }

// crashAtMessage crashes a node just when it has sent or received a message of a service, or sent one to a peer. The
// service keeps the node's unfinished work, such as a lock. A node without files has no other event at that moment.
func (a *adversary) crashAtMessage() {
	a.wait(upTo(within(a.r, 1, 12), cueAnyMessage, time.Second))
	a.assume(assumeActor)
	a.restart(a.row.kind, a.group[0])
	a.recover(4)
}

// interrupt stalls or disconnects a node in the middle of an exchange, for long enough that timeouts and leases expire.
func (a *adversary) interrupt() {
	if a.awaitActor(); a.chance(50) {
		a.assume(Leader)
	}
	a.hit(a.row.kind, a.group[0])
	a.sleep(a.duration(250*time.Millisecond, 12*time.Second))
	a.recover(16)
}

// lag takes out the follower a.group[1] until the others have acknowledged writes, and returns that fault. The others
// may then restart, so that they lose what they kept only in memory, such as the entries before their last snapshot.
func (a *adversary) lag(crash string, writes int) (outage int) {
	a.assume(Leader)
	outage = a.hit(a.kind(partition.Name, partition.Name, a.kind(outages...)), a.group[1])
	a.wait(upTo(within(a.r, writes/2, writes), cueAck, a.patience))
	if a.chance(20) {
		a.restart(crash, a.group[2:]...)
	} else {
		a.restart(crash, slices.Concat(a.group[:1], a.group[2:])...)
	}
	return outage
}

// leaveBehind takes out the leader just when a follower returns that lacks writes.
func (a *adversary) leaveBehind() {
	a.stop(a.lag(a.row.crash, oneOf(a.r, []int{4, 32, 128})))
	a.hit(a.row.kind, a.group[0])
	a.wait(upTo(a.count(8), cueAck, a.failover()))
	a.recover(16)
}

// catchUp leaves a follower so far behind that it may need a snapshot. It may then crash the follower while it catches
// up, or just afterwards.
func (a *adversary) catchUp() {
	outage := a.lag(a.crashKind(80), oneOf(a.r, []int{64, 128, 256}))
	a.wait(upTo(1, cueAck, a.patience))
	a.stop(outage)
	if a.chance(65) {
		a.wait(upTo(within(a.r, 2, 12), cueFsync, 0) + atTarget + " or " + a.patience.String())
		a.restart(a.crashKind(100), a.group[1])
	} else {
		a.sleep(a.patience / 2) // its connections may need seconds to resume
	}
	a.recover(32)
}

// shuffleLinks blocks other links every few messages, so that consecutive requests meet different quorums. Some links
// stay blocked for several turns, and then deliver messages that are out of date.
func (a *adversary) shuffleLinks() {
	longest := oneOf(a.r, []time.Duration{200 * time.Millisecond, 1600 * time.Millisecond})
	var faults []int
	for range 4 + a.count(8) {
		links := only(inside(a.g, a.group), func(nodes.Link) bool { return a.chance(30) })
		if a.chance(40) {
			links = around(a.g, sample(a.r, a.group, len(a.group)/2))
		}
		faults = append(faults, a.block(a.kind(a.row.kind, clog.Name), links))
		a.sleep(a.duration(longest/8, longest))
		if a.chance(50) {
			a.wait(upTo(a.count(4), a.messageCue(), longest))
		}
		if a.chance(20) {
			a.restart(a.row.crash, oneOf(a.r, a.group))
		}
		a.stop(only(faults, func(int) bool { return a.chance(60) })...)
	}
	a.recover(4)
}

// idle holds the requests of all clients until idle timeouts expire. The requests then arrive in a burst.
func (a *adversary) idle() {
	a.holdRequests(a.g.Topology.IDs())
	lasts := a.duration(500*time.Millisecond, 8*time.Second)
	a.sleep(lasts)
	a.recover(8)
	a.sleep(lasts) // the checks need enough operations
}
