package explain

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file adds context to a causal slice: the faults, crashes, leader changes and log lines of the nodes and groups
// involved.

const (
	// aftermath is how long after its end a fault still counts as a possible cause of the first events in a causal
	// slice.
	aftermath = 5 * time.Second
	maxFaults = 4
)

// A scope holds the nodes, consensus groups and time range that the events of a causal slice involve.
type scope struct {
	nodes, groups []string
	first         trace.ID
}

func scopeOf(events []*trace.Event) (sc scope) {
	for _, e := range events {
		if sc.first == 0 || e.ID < sc.first {
			sc.first = e.ID
		}
		for _, lane := range []string{e.Node, e.Peer} {
			if lane != "" && !isClient(lane) && !slices.Contains(sc.nodes, lane) {
				sc.nodes = append(sc.nodes, lane)
			}
		}
		if e.Group != "" && !slices.Contains(sc.groups, e.Group) {
			sc.groups = append(sc.groups, e.Group)
		}
	}
	return sc
}

// covers reports whether an event is in a group of the scope or, if it has no group, on one of its nodes.
func (sc scope) covers(e *trace.Event) bool {
	if e.Group != "" {
		return slices.Contains(sc.groups, e.Group)
	}
	return slices.Contains(sc.nodes, e.Node)
}

func (s *slice) scope() scope {
	sc := scopeOf(s.sorted())
	if sc.first == 0 {
		sc.first = s.horizon
	}
	if len(sc.nodes) == 0 || s.Source == trace.Containers { // nothing says which nodes took part
		sc.nodes = s.Nodes
	}
	return sc
}

func (s *slice) addContext() {
	if s.horizon == 0 {
		return
	}
	sc := s.scope()
	s.addRemarksOfHandlers()
	s.addFaults(sc)
	since := sc.first
	if len(s.faults) > 0 {
		since = min(since, s.lastAt(s.faults[0].Start-1)+1)
	}
	s.addLifecycle(sc, since)
	s.addRecovery(sc)
	s.addLeaders(sc)
	s.addActions(sc)
}

// addActions adds the workload's last admin actions at the nodes in sc, during or just before the time range of sc.
func (s *slice) addActions(sc scope) {
	const most, before = 2, time.Second
	start, end := s.Event(sc.first).At, s.Event(s.horizon).At
	actions := slices.DeleteFunc(slices.Clone(s.Faults), func(w history.Window) bool {
		return w.Kind != trace.AdminAction || w.Start > end || w.End+before < start || !hits(w, sc.nodes)
	})
	s.faults = append(s.faults, actions[max(0, len(actions)-most):]...)
}

// addFaults adds the last faults that started before the violation. If the run has many faults, it adds only those that
// hit a node in sc, during or shortly before the time range of sc.
func (s *slice) addFaults(sc scope) {
	start, end := s.Event(sc.first).At, s.Event(s.horizon).At
	s.faults = slices.DeleteFunc(slices.Clone(s.Faults), func(w history.Window) bool {
		return w.Start > end || w.Kind == trace.AdminAction
	})
	if len(s.faults) > maxFaults {
		s.faults = slices.DeleteFunc(s.faults, func(w history.Window) bool { return w.End+aftermath < start || !hits(w, sc.nodes) })
	}
	slices.SortStableFunc(s.faults, func(a, b history.Window) int { return cmp.Compare(a.Start, b.Start) })
	s.faults = s.faults[max(0, len(s.faults)-maxFaults):]
}

// hits reports whether a fault affects one of the nodes. A fault that names no node may affect any.
func hits(w history.Window, names []string) bool {
	targets := slices.Concat(w.Nodes, w.Down)
	for _, l := range slices.Concat(w.Cuts, w.Hurts) {
		targets = append(targets, l.From, l.To)
	}
	return len(targets) == 0 || slices.ContainsFunc(targets, func(n string) bool { return slices.Contains(names, n) })
}

// addLifecycle adds to the causal slice the crashes, restarts, pauses, clock changes and disk damage of the nodes in
// sc. If a fault took down a few nodes together with one of those, they count too.
func (s *slice) addLifecycle(sc scope, since trace.ID) {
	const few = 5
	shown := slices.Clone(sc.nodes)
	for _, w := range s.faults {
		if len(w.Down) <= few && hits(w, sc.nodes) {
			shown = append(shown, w.Down...)
		}
	}
	events := s.between(since-1, s.horizon)
	for i := range events {
		e := &events[i]
		switch e.Kind {
		case nodes.ActionCrash, nodes.ActionPause, nodes.ActionResume, nodes.ActionSkew:
		case nodes.ActionBoot:
			if e.Detail == nodes.New.String() {
				continue
			}
		case nodes.ActionFile:
			if !s.exactCauses() || len(e.Site) > 0 || !s.isDown(e) || isOpen(e) {
				continue
			}
		default:
			continue
		}
		if slices.Contains(shown, e.Node) {
			s.add(e)
		}
	}
}

// addRecovery adds the snapshots from which a restarted node got its state: the last one that it wrote before its crash,
// and the first one after its boot. It does so only for nodes that act in the slice after that boot.
func (s *slice) addRecovery(sc scope) {
	events := s.sorted()
	for _, boot := range events {
		replies := func(e *trace.Event) bool {
			return e.Node == boot.Node && e.ID > boot.ID && (e.ID == s.horizon || e.Kind == trace.Emit || isClient(e.Peer) || e.Kind == trace.Leader)
		}
		if boot.Kind != nodes.ActionBoot || !slices.ContainsFunc(events, replies) {
			continue
		}
		snapshot := func(e *trace.Event) bool {
			return e.Kind == nodes.ActionWrite && e.Node == boot.Node && isSnapshot(e) && slices.Contains(sc.groups, e.Group)
		}
		if e := s.previous(boot.ID, snapshot); e != nil && e.ID > sc.first && boot.Detail == nodes.Restart.String() {
			s.add(e)
		}
		received := func(e *trace.Event) bool {
			return snapshot(e) && s.Event(e.Cause) != nil && s.Event(e.Cause).Kind == nodes.ActionReceive
		}
		if e := s.following(boot.ID, received); e != nil && e.ID < s.horizon && e.At-boot.At < aftermath {
			s.add(e)
		}
	}
}

func (s *slice) isDown(e *trace.Event) bool { return s.band(trace.DownBand, e.Node, e.At) != nil }

// addRemarksOfHandlers adds the log lines, uncommon probes and relevant clock reads that occurred while nodes handled
// the events of the causal slice.
func (s *slice) addRemarksOfHandlers() {
	if s.Source == trace.GoPrograms {
		return
	}
	const commonplace = 2000
	counts, seen := s.remarkCounts(), map[remark]bool{}
	for _, input := range s.sorted() {
		if input.Kind != nodes.ActionReceive && input.Kind != nodes.ActionTimer || isClient(input.Node) {
			continue
		}
		if len(s.effects(input, trace.Leader)) > 0 {
			continue // the new leader has its own step
		}
		for _, e := range s.effects(input, trace.Probe, trace.Log, nodes.ActionClock) {
			op := s.byIndex[input.Op]
			r := remarkOf(e)
			if e.Kind == nodes.ActionClock && e.Detail == "" && (op == nil || !s.alone(op)) || counts[r] > commonplace || seen[r] {
				continue
			}
			seen[r] = e.Kind != nodes.ActionClock
			s.add(e)
		}
	}
}
