package nemesis

import (
	"slices"
	"time"

	"faultlab/nodes"
)

// This file has the adversary's tactic for a compose file that tolerates corruption.

// corruptions returns the sources that corrupt a service's stored data, and leave its choice and the duration open. A
// design has none.
func (d *deck) corruptions(specs []string) []*source {
	if !d.g.policy().DeclaredQuorums {
		return nil
	}
	return only(d.repeatable(specs), func(x *source) bool {
		open := !x.kind.targeted && !x.kind.set.has(nameFor)
		return open && x.kind.Name == disk.Name && nodes.DamageForm(x.form).Stored()
	})
}

func (a *adversary) hasCorruptions() bool { return len(a.corrupting) > 0 }

// corrupt damages the files of one node up to four times, and then leaves the group time to rebuild them. That node is
// the only target in the meantime. Further damage to it needs no such time, because the same majority stays intact.
func (a *adversary) corrupt() {
	// The other nodes recover first.
	a.recover(16)
	a.wait(cueCaughtUp)
	a.sleep(a.duration(500*time.Millisecond, 2*time.Second))
	a.sources = a.corrupting
	f := a.slot(a.next()).fault
	victim := oneOf(a.r, f.Nodes)
	a.group = append([]nodes.ID{victim}, others(a.g, []nodes.ID{victim})...)
	a.assumes = ""
	exempts := func(kind string) bool { return len(a.g.services().Exempt[kind]) > 0 }
	movable := !slices.ContainsFunc([]string{disk.Name, kill.Name, powerLoss.Name, clog.Name}, exempts)
	if a.chance(40) && movable { // all faults of the round must hit the same node
		a.assume(Leader)
	}
	for left := within(a.r, 1, 4); left > 0; left-- {
		f.Nodes, f.Aim = a.group[:1:1], ""
		a.corruptOnce(f)
		if left > 1 {
			a.sleep(a.duration(200*time.Millisecond, 2*time.Second)) // clients can see the damage before the next repair
			f = a.slot(a.next()).fault
		}
	}
	// The time is a cue of its own, because the other cues may take no time.
	a.sleep(replacedWithin)
	a.wait(cueAck)
	a.wait(cueCaughtUp)
}

// corruptOnce injects f, perhaps after a power loss. The node stays down until the others have acknowledged a write, or
// have at least had time to exchange their last messages. It may then campaign, or crash during its repair.
func (a *adversary) corruptOnce(f Fault) {
	if a.chance(30) {
		a.hit(a.kind(powerLoss.Name), f.Nodes...)
	}
	a.start(f)
	a.wait(upTo(a.count(4), cueAck, a.duration(500*time.Millisecond, 3*time.Second)))
	a.stop(a.active...)
	switch crash := a.crashKind(25); {
	case crash != "":
		a.wait(upTo(a.count(4), cueFsync, 0) + atTarget + " or 1s")
		a.restart(crash, f.Nodes...)
	case len(a.group) > 2 && a.kind(clog.Name) != "" && a.chance(35):
		deaf := a.blockOneWay(clog.Name, f.Nodes, between(a.group, f.Nodes))
		a.wait(cueCandidate + atTarget + " or " + a.patience.String())
		a.stop(deaf)
	}
}
