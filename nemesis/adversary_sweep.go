package nemesis

import (
	"slices"
	"time"

	"faultlab/nodes"
)

// This file has the adversary's rounds for call sites. Each round injects a fault at one of the least tried sites: a crash, a
// stall of the call, a reset of connections, or a disk error. Most rounds first inject a fault that makes further sites reachable.

// reachSite starts a round. Afterwards the main target stands at a call site.
func (a *adversary) reachSite() {
	if a.causes == nil {
		a.causes = a.siteCauses()
	} else if len(a.active) == 0 && a.chance(30) { // otherwise the fault may hit the recovery from the previous one
		a.recover(8)
	}
	oneOf(a.r, a.causes)()
}

func (a *adversary) crashAtSite() {
	a.reachSite()
	a.crashAtOnce(a.row.kind, a.row.all)
}

// crashAfterSite lets further calls pass, because a missing sync does damage only once later calls rely on it.
func (a *adversary) crashAfterSite() {
	a.reachSite()
	a.sleep(a.duration(2*time.Millisecond, time.Second))
	a.crashAtOnce(a.row.kind, a.chance(25))
}

// resetAtSite resets the connections of the main target, before or after it sends.
func (a *adversary) resetAtSite() {
	a.reachSite()
	a.stopAfter(a.hit(reset.Name, a.group[0]), time.Millisecond)
}

// failAtSite fills the disk of the main target, or fails its fsyncs, just before a write or an fsync. A Go program's
// buffered write still succeeds.
func (a *adversary) failAtSite() {
	a.reachSite()
	f := a.slot(oneOf(a.r, a.diskErrors)).fault
	f.Nodes, f.Aim = []nodes.ID{a.group[0]}, ""
	a.stopAfter(a.start(f), a.short())
}

func (a *adversary) hasDiskErrors() bool { return len(a.diskErrors) > 0 }

func (a *adversary) canKillAtOnce() bool {
	return slices.ContainsFunc(a.g.Topology.IDs(), func(id nodes.ID) bool { return a.crashOf(kill.Name, false, id).Kind != "" })
}

// isDiskError reports whether x makes the disk of any node return an error.
func (g Ground) isDiskError(x *source) bool {
	failing := x.form == string(nodes.Full) || x.form == string(nodes.FailedFsync)
	return x.kind.Name == disk.Name && failing && !x.kind.targeted
}

// crashOf returns a crash of a kind that is graceful or not. Its Kind is "" if the specs allow no such fault.
func (a *adversary) crashOf(kind string, graceful bool, ids ...nodes.ID) Fault {
	other := func(x *source) bool { return x.kind.Draw(a.seed.stream("trial"), a.g, x.form).Graceful != graceful }
	defer func(open []*source) { a.open = open }(a.open)
	a.open = slices.DeleteFunc(a.ofKinds([]string{kind}), other)
	return a.on(kind, ids...)
}

// crashAtOnce crashes the main target or its whole group, without a stop signal.
func (a *adversary) crashAtOnce(kind string, all bool) {
	if !all || a.start(a.crashOf(kind, false, a.group...)) < 0 {
		a.start(a.crashOf(kind, false, a.group[0]))
	}
	if len(a.group) > 1 && a.chance(15) { // the others take over
		a.wait(upTo(a.count(4), cueAck, a.patience/2))
	}
	a.sleep(a.duration(time.Millisecond, 64*time.Millisecond))
}

// stallAtSite holds the call while the other threads run ahead. A stall does not end the procedure that made the call, so
// the next sites of that procedure may follow. The node may crash before the last call has happened.
func (a *adversary) stallAtSite() {
	a.reachSite()
	var operations []*source
	if len(a.calls) > 0 && a.chance(75) {
		operations = a.pickOperations()
	}
	changes := func(i int) bool { return a.s[i].Kind == Custom && a.g.hasUndo(a.s[i].Form) }
	for left := within(a.r, 1, 6); ; left-- {
		held := a.hit(stall.Name, a.group[0])
		if slices.ContainsFunc(a.active, changes) { // the player refuses a second change
			operations = only(operations, func(x *source) bool { return !a.g.hasUndo(x.form) })
		}
		if len(operations) > 0 {
			a.sleep(time.Millisecond)
			a.call(operations, a.group[0])
		}
		if left == 1 {
			break
		}
		a.stopAfter(held, a.duration(16*time.Millisecond, 128*time.Millisecond))
		a.wait(upTo(1, cueSite+atTarget, 100*time.Millisecond))
	}
	if a.chance(13) { // timeouts and leases expire
		a.sleep(min(a.long(), a.over/3))
	} else {
		a.sleep(a.short())
	}
	if kind := a.crashKind(35); kind != "" {
		a.crashAtOnce(kind, a.chance(25))
	}
}

// siteCauses returns the beginnings of a round, each as often as its weight in this run. Each ends with a wait for a site.
func (a *adversary) siteCauses() (causes []func()) {
	add := func(possible bool, weight int, cause func()) {
		if possible {
			causes = append(causes, slices.Repeat([]func(){cause}, within(a.r, 1, weight))...)
		}
	}
	peers := len(a.g.Topology.Members) - 1
	add(true, 6, func() {
		if a.healed { // no fault may cure a system that did not come back
			a.wait(cueSite + " or " + upTo(100, cueAck, 0))
			a.assume(assumeActor)
		} else {
			a.awaitAnySite(a.duration(200*time.Millisecond, 3*time.Second))
		}
	})
	add(a.kind(crashes...) != "", 3, func() {
		a.awaitWrite()
		a.assume(Leader)
		a.restart(a.crashKind(100), oneOf(a.r, a.group))
		a.awaitAnySite(a.duration(200*time.Millisecond, 2*time.Second))
	})
	add(a.crashOf(kill.Name, true, a.g.Topology.IDs()[0]).Kind != "", 1, func() {
		a.awaitWrite()
		a.start(a.crashOf(kill.Name, true, a.group[0]))
		a.wait(upTo(1, cueSite+atTarget, a.short()))
	})
	add(peers > 0 && a.kind(outages...) != "", 6, func() {
		a.awaitWrite()
		a.stop(a.lag(a.crashKind(20), oneOf(a.r, []int{16, 64, 128})))
		a.group[0], a.group[1] = a.group[1], a.group[0]
		a.wait(upTo(1, cueSite+atTarget, a.patience))
	})
	add(peers > 1 && a.kind(upsets...) != "", 2, func() {
		a.awaitWrite()
		a.assume(Leader)
		a.hit(a.kind(upsets...), a.group[0])
		a.awaitAnySite(a.patience)
	})
	add(len(a.calls) > 0, 6, func() {
		a.awaitWrite()
		a.callOne(oneOf(a.r, a.pickOperations()))
		a.awaitAnySite(a.duration(32*time.Millisecond, time.Second))
	})
	return causes
}

// awaitWrite lets the system recover from a fault that has just ended, so that the next fault cannot hide its effect.
func (a *adversary) awaitWrite() {
	if a.healed {
		a.wait(cueAck)
	}
}

// awaitAnySite waits for a call site, and makes its node the main target.
func (a *adversary) awaitAnySite(timeout time.Duration) {
	a.wait(upTo(1, cueSite, timeout))
	a.assume(assumeActor)
}
