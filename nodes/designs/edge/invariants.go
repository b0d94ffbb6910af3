package edge

import (
	"fmt"
	"reflect"
)

// This file holds the invariants of a node. A violation is a bug in this package, so it panics. Most checks are
// switched off under a known bug, which the guarantees must catch.

// check panics if a PoP queues requests although a slot is free, or serves the wrong release. It is called after each
// tick.
func (p *pop) check() {
	if p.bug != "" {
		return
	}
	p.checkKnown()
	free := 0
	for _, taken := range p.slots {
		if taken == nil {
			free++
		}
	}
	if free > 0 && len(p.waiting) > 0 {
		panic(fmt.Sprintf("edge: requests are queued although a slot is free (queued %d, free %d)",
			len(p.waiting), free))
	}
	for tenant, r := range p.world.Releases {
		if s := p.serves[tenant]; s.version > r.Version || s.version < r.Version && p.prepared[r.Version].module != nil {
			panic(fmt.Sprintf("edge: the active release of tenant %s is %d, but the PoP serves release %d",
				tenant, r.Version, s.version))
		}
	}
}

// Holds panics if the change indexes or the releases in core's state are inconsistent.
func (c *core) Holds() {
	changes := map[uint64]string{}
	last := uint64(0)
	note := func(what string, at uint64) {
		if other := changes[at]; other != "" || at == 0 || at > c.Index {
			panic(fmt.Sprintf("edge: %s has the invalid or duplicate change index %d (last index %d, also used by %q)",
				what, at, c.Index, other))
		}
		changes[at], last = what, max(last, at)
	}
	each(&c.World, note)
	if last != c.Index {
		panic(fmt.Sprintf("edge: the newest stored change has index %d, but the index counter is %d", last, c.Index))
	}
	c.checkReleases()
}

// checkReleases panics if a deployment or a version is recorded twice, if versions are out of order, or if an active or
// previous release did not pass its test.
func (c *core) checkReleases() {
	good := map[uint64]bool{} // for each decided version: whether it was accepted
	for id, d := range c.Decided {
		if _, twice := good[d.Version]; twice || c.trial(id) >= 0 {
			panic(fmt.Sprintf("edge: deployment %s is both decided and under test, or reuses version %d",
				id, d.Version))
		}
		good[d.Version] = d.Why == ""
	}
	for id, version := range c.Back {
		if _, twice := good[version]; twice {
			panic(fmt.Sprintf("edge: rollback %s reuses version %d", id, version))
		}
		good[version] = true
	}
	for i, t := range c.Trials {
		if _, decided := good[t.Version]; decided || c.trial(t.ID) != i || i > 0 && t.Version <= c.Trials[i-1].Version {
			panic(fmt.Sprintf("edge: release %d is tested twice or out of order", t.Version))
		}
	}
	if n := len(c.Decided) + len(c.Back) + len(c.Trials); uint64(n) != c.Versions {
		panic(fmt.Sprintf("edge: the number of deployments and rollbacks is %d, but the version counter is %d",
			n, c.Versions))
	}
	for tenant, r := range c.Releases {
		if former, known := c.Former[tenant]; !good[r.Version] || known && (!good[former.Version] || former.Version >= r.Version) {
			panic(fmt.Sprintf(
				"edge: tenant %s has release %d after release %d: they are out of order, or one did not pass its test",
				tenant, r.Version, former.Version))
		}
	}
}

// checkTrials panics if the leader tracks a different number of deployments than are pending.
func (d *deployer) checkTrials() {
	if d.bug != "" {
		return
	}
	if len(d.trials) != len(d.Trials) {
		panic(fmt.Sprintf("edge: the number of deployments under test is %d, but the leader tracks %d",
			len(d.Trials), len(d.trials)))
	}
}

// Holds panics if an object's move state or its records of calls are inconsistent.
func (s *region) Holds() {
	for name, o := range s.Objects {
		switch {
		case o.To == s.name, o.Left && o.To == "", o.Known && !o.Left:
			panic(fmt.Sprintf("edge: object %s in region %s has an inconsistent move state (destination %q)",
				name, s.name, o.To))
		case o.Left && len(o.Values)+len(o.Callers) > 0:
			panic(fmt.Sprintf("edge: object %s has left region %s, but its data is still there", name, s.name))
		case o.Epoch == 0 && s.home(name) != s.name:
			panic(fmt.Sprintf("edge: object %s has never moved, but is in region %s, which is not its home",
				name, s.name))
		}
		done := uint64(0)
		for caller, c := range o.Callers {
			if len(c.Calls) == 0 {
				panic(fmt.Sprintf("edge: object %s has a record of caller %s without any call", name, caller))
			}
			for _, said := range c.Calls {
				if said.Why == "" {
					done++
				}
			}
		}
		if done > o.Changes {
			panic(fmt.Sprintf("edge: object %s records more successful calls (%d) than changes (%d)",
				name, done, o.Changes))
		}
	}
}

// checkActed panics if the call b was applied twice, or was recorded or counted incorrectly. It also panics if the
// object's values were modified in place. The two Object parameters hold the object's state before and after the call,
// in that order.
func (s *region) checkActed(was, is Object, b Act) {
	if s.bug != "" {
		return
	}
	n, _ := nameOf(b.ID)
	before, after := was.Callers[n.caller], is.Callers[n.caller]
	if old, known := before.Calls[n.which]; known && before.Number == n.number && old.Why == "" {
		panic(fmt.Sprintf("edge: object %s applied call %s twice", b.Object, b.ID))
	}
	lostCalls := before.Number == n.number && len(after.Calls) < len(before.Calls)
	notReset := before.Number != n.number && len(after.Calls) != 1
	if after.Number != n.number || lostCalls || notReset || len(is.Callers) < len(was.Callers) {
		panic(fmt.Sprintf("edge: object %s has wrong deduplication records after call %s (calls recorded: %d)",
			b.Object, b.ID, len(after.Calls)))
	}
	if done := b.Why == ""; done != (is.Changes == was.Changes+1) || done && reflect.ValueOf(is.Values).Pointer() == reflect.ValueOf(was.Values).Pointer() {
		panic(fmt.Sprintf(
			"edge: object %s miscounted call %s, or changed its values in place (change count %d, then %d)",
			b.Object, b.ID, was.Changes, is.Changes))
	}
}

// checkKnown panics unless p.known is true exactly when the PoP's replica of the global state has data.
func (p *pop) checkKnown() {
	if p.bug == "" && p.known != (p.world.Index > 0) {
		panic(fmt.Sprintf("edge: the PoP's replica is at change %d, which contradicts known=%t",
			p.world.Index, p.known))
	}
}

// checkNext panics if the given page of changes would not advance the PoP's replica. It also panics if the page's
// sender is less up to date than the sender of the previous page.
func (p *pop) checkNext(part World) {
	if p.bug == "" && (part.Index <= p.world.Index || part.Of < p.world.Of) {
		panic(fmt.Sprintf(
			"edge: the PoP's replica is at change %d of %d, but is applying a stale page (change %d of %d)",
			p.world.Index, p.world.Of, part.Index, part.Of))
	}
}

// checkCopy compares the checksum of the PoP's replica with the checksum in a control node's reply, and panics if they
// differ. It compares them only if the replica is complete and has the same index as the reply.
func (p *pop) checkCopy(said World) {
	if p.bug == "" && said.Sum != 0 && said.Index == p.world.Index && !p.world.more() && said.Sum != p.world.sum() {
		panic(fmt.Sprintf("edge: the PoP's replica differs from the control nodes' state at change %d", said.Index))
	}
}
