package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
)

// This file writes schedules with cues. situations.go lists the rounds that they repeat.

const longestPatience = 8 * time.Second

func newAdversary(seed seed, g Ground, specs []string, over time.Duration, cluster any) *adversary {
	d := &deck{seed: seed, g: g, cluster: cluster}
	a := &adversary{deck: d, r: seed.stream("adversary"), over: over, listed: specs}
	a.specs, a.skipped = d.supported(specs)
	repeatable := d.repeatable(a.specs)
	a.open = only(repeatable, g.open)
	a.calls = only(repeatable, func(x *source) bool {
		return d.administrative(x.spec) && !g.hasTimetable(Fault{Kind: Custom, Form: x.form})
	})
	a.diskErrors = only(repeatable, g.isDiskError)
	a.http = only(repeatable, func(x *source) bool { return x.kind.Name == httpFault.Name && !x.kind.set.has(nameFor) })
	a.rollouts = only(repeatable, func(x *source) bool { return x.kind.Name == rollingRestart.Name && x.kind.targeted })
	a.silences = only(repeatable, isSilence)
	a.corrupting = d.corruptions(a.specs)
	a.patience = a.duration(2*time.Second, longestPatience)
	a.waitsForAll = g.policy().Servers && a.chance(50)
	return a
}

// decided returns a row with the choices that hold for all of its rounds.
func (a *adversary) decided(row situation) situation {
	row.kind, row.crash = a.kind(row.kinds...), a.crashKind(row.restarts)
	return row
}

// repeat adds the rounds of the rows in turn until the phase ends. In some runs, most rounds also degrade links or a clock.
func (a *adversary) repeat(rows []situation) Schedule {
	for i, row := range rows {
		rows[i] = a.decided(row)
	}
	noise := ""
	if a.chance(30) {
		noise = a.kind(slow.Name, loss.Name, reorder.Name, duplicate.Name, clock.Name)
	}
	if a.g.policy().OwnFaults && a.kind(clock.Name) != "" && a.chance(50) {
		noise = clock.Name
	}
	a.leapBesideRounds()
	a.wait(upTo(a.count(8), cueAck, min(time.Second, a.over/5)))
	for n := 0; a.now < a.over; n++ {
		next := rows[n%len(rows)]
		if n > 0 && next.all && !a.row.all && a.g.policy().Servers {
			a.awaitEveryNode()
		}
		a.row = next
		a.cast()
		if a.chance(70) {
			a.disturb(noise)
		}
		a.row.round(a)
		if len(rows) == 1 && a.tearsLogs(n) {
			a.tearLogs()
		}
		if a.stop(a.active...); a.now == a.end {
			a.sleep(a.short())
		}
		a.end = a.now
	}
	return a.truncated()
}

// truncated returns the schedule up to the end of the phase.
func (a *adversary) truncated() Schedule {
	s := only(a.s, func(f Fault) bool { return f.At < a.over })
	for i, f := range s {
		if f.end() > a.over {
			s[i].For, s[i].Until = a.over-f.At, nil
		}
	}
	return s
}

// plannedWait is the time that a schedule plans for a cue. It is less than most cues take, so that the schedule does not
// run out of faults.
const plannedWait = 50 * time.Millisecond

// An adversary appends faults to a schedule in the order of time.
type adversary struct {
	builder
	listed, specs          []string // all specs, and the supported ones
	skipped                []string // see Draw
	diskErrors, corrupting []*source
	http, rollouts         []*source
	silences               []*source

	row         situation     // of the current round
	number      uint64        // see Situation.Draw
	uncued      bool          // the schedule has fixed times, and names the leader by its role
	causes      []func()      // see siteCauses
	patience    time.Duration // the longest wait for an event that need not occur
	waitsForAll bool          // a recovery includes the nodes that lag

	now     time.Duration
	cues    []string // the waits that lead to now
	cued    bool     // not all of them are durations
	arrived bool     // a fault starts or ends now
	healed  bool     // a fault ends now
	assumes string   // Fault.Assume of the next fault
	active  []int    // indexes in the schedule
}

func (a *adversary) chance(percent int) bool { return a.r.IntN(100) < percent }

// count returns a number from 1 to most, which is a power of two. Small numbers are more likely.
func (a *adversary) count(most int) int {
	for most > 1 && a.chance(50) {
		most /= 2
	}
	return within(a.r, 1, most)
}

// kind returns one of the kinds that the specs allow, or "".
func (a *adversary) kind(kinds ...string) string {
	return oneOrZero(a.r, only(kinds, func(kind string) bool { return len(a.ofKinds([]string{kind})) > 0 }))
}

// cast picks the nodes of a round, in random order. The first is the round's main target.
func (a *adversary) cast() {
	first := oneOf(a.r, a.g.Topology.IDs())
	a.group = a.g.Topology.IDs()
	if groups := only(a.g.scopes(), func(group []nodes.ID) bool { return slices.Contains(group, first) }); len(groups) > 0 {
		if group := a.g.union(oneOf(a.r, groups), nil); len(group) > 1 {
			a.group = group
		}
	}
	a.r.Shuffle(len(a.group), func(i, j int) { a.group[i], a.group[j] = a.group[j], a.group[i] })
	target := max(0, slices.IndexFunc(a.group, func(id nodes.ID) bool { return !a.g.exempts(a.row.kind, id) }))
	a.group[0], a.group[target] = a.group[target], a.group[0]
	a.assumes = ""
}

// assume makes the main target stand for the leader or the actor, from the next fault on.
func (a *adversary) assume(role string) { a.assumes = role + "=" + string(a.group[0]) }

// messageCue returns the event that counts all messages of the system.
func (a *adversary) messageCue() string {
	if len(a.g.Helpers) > 0 {
		return cueAnyMessage
	}
	return cueMessage
}

// upTo returns the cue that waits for n events, or until the timeout if that is not 0.
func upTo(n int, event string, timeout time.Duration) string {
	if n > 1 {
		event = fmt.Sprintf("%d %ss", n, event)
	}
	if timeout > 0 {
		event += " or " + timeout.String()
	}
	return event
}

func (a *adversary) advance(d time.Duration, cue string) {
	if a.arrived {
		a.cues = nil
		a.cued, a.arrived, a.healed = false, false, false
	}
	a.now += d
	a.cues = append(a.cues, cue)
}

// sleep lets time pass before the next start or end of a fault.
func (a *adversary) sleep(d time.Duration) { a.advance(d, d.String()) }

// wait lets the next start or end of a fault wait for a cue.
func (a *adversary) wait(cue string) {
	if a.uncued {
		parsed, _ := parseCue(cue)
		a.sleep(a.duration(plannedWait+parsed.timeout/8, plannedWait+parsed.timeout/2))
		return
	}
	a.advance(plannedWait, cue)
	a.cued = true
}

// start starts f now, and returns its index. It returns -1 if f is empty, or has only exempt targets.
func (a *adversary) start(f Fault) int {
	f = a.g.withoutExempt(f)
	if f.Kind == "" {
		return -1
	}
	f.At = a.now
	if a.cued && !a.healed {
		f.When = a.cues
	}
	if a.assumes != "" && !a.uncued {
		f.Assume, f.Spare = a.assumes, len(a.g.services().Exempt[f.Kind]) > 0
		a.assumes = assumeSame
	}
	a.arrived = true
	a.active = append(a.active, len(a.s))
	a.s = append(a.s, f)
	return len(a.s) - 1
}

// stop ends those of the faults that are active.
func (a *adversary) stop(faults ...int) {
	faults = only(faults, func(i int) bool { return slices.Contains(a.active, i) })
	if slices.ContainsFunc(faults, func(i int) bool { return a.s[i].At == a.now }) {
		a.sleep(time.Millisecond)
	}
	for _, i := range faults {
		f := &a.s[i]
		f.For = a.now - f.At
		if a.cued {
			f.Until = a.cues
		}
		a.arrived, a.healed = true, true
	}
	a.active = only(a.active, func(i int) bool { return !slices.Contains(faults, i) })
}

// on returns a fault of a kind on some nodes. Its Kind is "" if the specs allow no such fault.
func (a *adversary) on(kind string, ids ...nodes.ID) Fault {
	atLeader := a.uncued && strings.HasPrefix(a.assumes, Leader) && slices.Equal(ids, a.group[:1])
	if atLeader && slices.Contains(a.g.exposed(kind).Roles, Leader) {
		return a.fault([]string{kind}, Leader, 0, a.patience)
	}
	f := a.fault([]string{kind}, targetOf(ids), 0, a.patience)
	if a.g.hasTimetable(f) {
		return Fault{}
	}
	if k, _ := Find(kind); k.plainForm() != "" && !slices.Contains(k.Forms, f.Form) { // the form names the nodes
		switch f.Form = ""; {
		case len(ids) == 1:
			f.Form = k.plainForm()
		case len(ids) == len(a.g.Topology.Members) && slices.Contains(k.Forms, formAll):
			f.Form = formAll
		}
	}
	return f
}

// hit starts a fault of a kind on some nodes.
func (a *adversary) hit(kind string, ids ...nodes.ID) int { return a.start(a.on(kind, ids...)) }

// block starts a network fault on exactly these links.
func (a *adversary) block(kind string, links []nodes.Link) int {
	if len(links) == 0 {
		return -1
	}
	f := a.on(kind, a.group[0])
	f.Form, f.Nodes, f.Links = "link", nil, links
	return a.start(f)
}

// holdRequests holds the requests of clients to some nodes.
func (a *adversary) holdRequests(ids []nodes.ID) int {
	return a.block(clog.Name, between([]nodes.ID{nodes.Clients}, ids))
}

// blockOneWay is like block, but the fault also names the nodes at one end of its links. Cues count them as its targets,
// and as cut off.
func (a *adversary) blockOneWay(kind string, ids []nodes.ID, links []nodes.Link) int {
	f := a.on(kind, ids...)
	f.Form, f.Links = formOneWay, links
	return a.start(f)
}

// restart crashes some nodes, and boots them again before their peers notice.
func (a *adversary) restart(kind string, ids ...nodes.ID) {
	if crash := a.hit(kind, ids...); crash >= 0 {
		if a.s[crash].Graceful {
			a.sleep(a.short())
		}
		a.stopAfter(crash, a.duration(time.Millisecond, 32*time.Millisecond))
	}
}

// disturb starts a fault that only degrades links or a clock.
func (a *adversary) disturb(kind string) {
	if kind == clock.Name || a.chance(50) {
		a.hit(kind, a.group[0])
	} else {
		a.hit(kind, a.group...)
	}
}

// failover returns the longest wait for a new leader. It is generous if the system is known to have leaders.
func (a *adversary) failover() time.Duration {
	if a.g.policy().Servers && slices.Contains(a.g.Roles, Leader) {
		return a.patience + 8*time.Second
	}
	return a.patience
}

// recover heals all faults, and waits for up to n acknowledged writes. The wait has no timeout, so no later fault cures a
// system that is stuck.
func (a *adversary) recover(n int) {
	a.stop(a.active...)
	a.wait(upTo(a.count(n), cueAck, 0))
	if a.waitsForAll {
		a.wait(cueCaughtUp)
	}
}

// awaitEveryNode waits for a write, and until all nodes have caught up. It precedes a restart of all nodes, which would
// cure a stuck follower that the clients cannot see.
func (a *adversary) awaitEveryNode() {
	if a.arrived || !slices.Contains(a.cues, cueCaughtUp) {
		a.wait(cueAck)
		a.wait(cueCaughtUp)
	}
}
