package nemesis

import (
	"slices"
	"time"

	"faultlab/nodes"
)

// This file lets a wiped service of a compose file start while it is cut off from its peers. A service that then founds
// a second cluster has a bug. The partition hits only wiped services, so it costs a group no further member.

func isPartition(x *source) bool { return x.kind.Name == partition.Name }

// timedSlot is like [deck.slot], but isolates most wiped services if the specs allow that. It isolates all of them if the
// partitions have no turns of their own. It prefers services that have not had their turn, because often only one
// service can found a cluster.
func (d *deck) timedSlot(x *source) slot {
	s := d.slot(x)
	if x.kind.Name != wipe.Name || len(d.cuts) == 0 {
		return s
	}
	if slices.ContainsFunc(d.sources, isPartition) && x.faults.IntN(4) == 0 {
		return s
	}
	isNew := func(id nodes.ID) bool { return !slices.Contains(d.isolated, id) }
	for range 2 {
		for range 2 * tries {
			if next := d.slot(x); slices.ContainsFunc(next.fault.Nodes, isNew) && d.isolate(&next) {
				d.isolated = append(d.isolated, next.cut.Nodes...)
				return next
			}
		}
		d.isolated = nil
	}
	return s
}

// isolate adds a partition of the wiped services to the slot of a wipe. It reports whether a spec allows one.
func (d *deck) isolate(s *slot) bool {
	r, wiped := s.fault.from.faults, s.fault.Nodes
	x := oneOf(r, d.cuts)
	form, g := x.form, d.g
	if !x.kind.targeted {
		g = g.exposed(partition.Name)
	}
	if form == "" && !x.kind.targeted {
		form = formOneNode
		if len(wiped) > 1 {
			form = formMinority
		}
	}
	intact := func(id nodes.ID) bool { return !slices.Contains(wiped, id) }
	for range exactTries {
		f := x.kind.Draw(r, d.g, form)
		steady := f.Every == 0 && len(f.Links) > 0 && slices.Equal(f.Links, around(g, f.Nodes))
		if !steady || slices.ContainsFunc(f.Nodes, intact) {
			continue
		}
		f.from = x
		s.cut, s.lasts = f, s.least // the partition prolongs the outage
		s.tail = f.For - (min(f.For, s.lasts) / 2).Truncate(time.Millisecond)
		if f.For == 0 {
			s.tail = d.g.usualDuration(r, f)
			if d.g.policy().Dense && !d.g.services().Images && r.IntN(4) > 0 {
				s.tail = (s.tail / 3).Truncate(time.Millisecond)
			}
		}
		s.gap += (s.tail / 2).Truncate(time.Millisecond) // the peers back off during an outage
		return true
	}
	return false
}

// cutAfter returns the partition of a slot whose wipe is f. It starts during f, and ends tail after f. ok is false if the
// slot has no partition, or if the phase has no room for it.
func (s slot) cutAfter(f Fault, tail time.Duration) (cut Fault, ok bool) {
	cut = s.cut
	if cut.For == 0 {
		cut.For, ok = f.For/2+tail, tail >= shortestHarm
	} else {
		ok = tail == s.tail
	}
	cut.At = f.end() + tail - cut.For
	return cut, ok
}

// delayIsolated postpones the times from [Schedule.rebuilt] for the wiped services that start during a partition. Such a
// service cannot copy any data before that partition ends.
func (s Schedule) delayIsolated(rebuilt []time.Duration) {
	for i, f := range s {
		if f.Kind != wipe.Name {
			continue
		}
		wiped := func(id nodes.ID) bool { return slices.Contains(f.Nodes, id) }
		for _, e := range s {
			if e.Kind == partition.Name && e.At <= f.end() && slices.ContainsFunc(e.Nodes, wiped) {
				rebuilt[i] = max(rebuilt[i], e.end()+replacedWithin)
			}
		}
	}
}

// isolatedWipes returns timed wipes, each of which ends during a partition of the wiped services.
func (a *adversary) isolatedWipes() Schedule {
	d := deck{seed: a.seed, g: a.g, cluster: a.cluster}
	var wipes []string
	for _, x := range d.repeatable(a.specs) {
		if x.kind.Name == wipe.Name {
			wipes = append(wipes, x.spec)
		} else if isPartition(x) {
			d.cuts = append(d.cuts, x)
		}
	}
	s, _, _ := d.drawSourced(wipes, a.over) // only an exact deck has an error
	return s
}

func (a *adversary) canIsolateWiped() bool {
	return a.g.policy().Sequential && slices.ContainsFunc(a.isolatedWipes(), Fault.cuts)
}
