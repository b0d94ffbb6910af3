package explain

import (
	"math"
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/tracetext"
	"faultlab/labs/tools/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file adds to a slice what else happened to its nodes and groups: faults, admin actions, crashes, new leaders and
// uncommon events.

// aftermath is how long the effects of a fault or a restart are expected to last.
const aftermath = 5 * time.Second

// A scope holds the nodes, consensus groups and time range that the events of a causal slice involve.
type scope struct {
	nodes, groups []string
	first         trace.ID
	named         bool // the violation has named the nodes, and their peers matter only as leaders
}

// covers reports whether an event is in a group of the scope or, if it has no group, on one of its nodes.
func (sc scope) covers(e *trace.Event) bool {
	if e.Group != "" && len(sc.groups) > 0 {
		takesPart := !sc.named || e.Kind == trace.Leader || slices.Contains(sc.nodes, e.Node) || slices.Contains(sc.nodes, e.Peer)
		return takesPart && slices.Contains(sc.groups, e.Group)
	}
	return slices.Contains(sc.nodes, e.Node)
}

func (s *slice) scope() scope {
	core := s.core()
	lanes := slices.Concat(lanesOf(core, nodeOf), lanesOf(core, peerOf))
	slices.Sort(lanes)
	sc := scope{nodes: slices.DeleteFunc(slices.Compact(lanes), isClient), first: 1}
	sc.groups = lanesOf(core, func(e *trace.Event) string { return e.Group })
	if len(core) > 0 {
		sc.first = core[0].ID
	}
	if len(s.ops) == 0 && !s.own {
		if groups := s.named(s.isGroup); len(groups) > 0 {
			sc.groups = groups
		}
		if named := s.named(s.isNode); len(named) > 0 && len(sc.nodes) == 0 {
			sc.nodes, sc.named = named, true
		}
	}
	if len(sc.nodes) == 0 || s.Source == trace.Containers { // nothing says which nodes took part
		sc.nodes = s.Nodes
	}
	return sc
}

// named returns the keys of the violation that are of a kind, such as nodes or groups.
func (s *slice) named(is func(key string) bool) []string {
	return slices.DeleteFunc(slices.Clone(s.keys), func(key string) bool { return !is(key) })
}

func (x *index) isNode(name string) bool { return slices.Contains(x.Nodes, name) }

func (x *index) isGroup(name string) bool {
	return slices.ContainsFunc(x.bands, func(b trace.Band) bool { return b.Group == name })
}

// A service says which cited operations a consensus group has served.
type service int

const (
	servesOther service = iota + 1
	servesFirst
)

// findGroups sets s.groups to the groups that handled a cited request before its end. If the trace does not show any
// for a request, those with a replica on the node that replied count. Without requests, the groups that the violation names count.
func (s *slice) findGroups(replicas []replica) {
	s.groups = map[string]service{}
	for i, op := range slices.Backward(s.ops) {
		groups := lanesOf(within(op.carriers, 0, op.last().ID), func(e *trace.Event) string { return e.Group })
		if reply := s.reply(op); groups == nil && reply != nil {
			for _, r := range replicas {
				if r.node == reply.Node {
					groups = append(groups, r.group)
				}
			}
		}
		for _, group := range groups {
			if op.cited && i == 0 {
				s.groups[group] = servesFirst
			} else if op.cited {
				s.groups[group] = servesOther
			}
		}
	}
	if len(s.ops) == 0 {
		for _, group := range s.named(s.isGroup) {
			s.groups[group] = servesFirst
		}
	}
}

// involves reports whether a group may bear on the violation: it served a cited operation, the violation names it, or
// nothing is known. Any event without a group may.
func (s *slice) involves(group string) bool {
	return group == "" || len(s.groups) == 0 || s.groups[group] != 0 || slices.Contains(s.keys, group)
}

// core returns the events of the slice that have much weight, in the order of time.
func (s *slice) core() []*trace.Event {
	return slices.DeleteFunc(s.sorted(), func(e *trace.Event) bool { return s.weights[e.ID] < 0.7*major })
}

// nearness returns a factor that is 1 for a period with one of the events, and falls with the distance from them. It
// stays higher between the events than before or after them.
func nearness(events []*trace.Event, from, to time.Duration) float64 {
	i := sort.Search(len(events), func(i int) bool { return events[i].At >= from })
	fall := func(least float64, d time.Duration) float64 { return least + (1-least)/(1+4*max(0, d).Seconds()) }
	switch {
	case len(events) == 0:
		return 1
	case i == 0:
		return 0.9 * fall(0.35, events[0].At-to)
	case i == len(events):
		return fall(0.3, from-events[i-1].At)
	}
	return fall(0.6, min(events[i].At-to, from-events[i-1].At))
}

func (s *slice) addContext(in incident) {
	sc, core := s.scope(), s.core()
	led := map[string]bool{} // groups
	forms := map[string][]*trace.Event{}
	for _, e := range s.matching(0, s.horizon, func(e *trace.Event) bool { return !e.Routine }) {
		weight := 0.0
		switch e.Kind {
		case nodes.ActionCrash:
			weight = 0.9 * essential
		case nodes.ActionLost: // the last write of each loss
			if next := s.Event(e.ID + 1); (next == nil || next.Kind != e.Kind || next.Name != e.Name) && sc.covers(s.Content(e)) {
				s.weights[e.ID] = max(s.weights[e.ID], 0.69*major*nearness(core, e.At, e.At)) // without the write, and below the core
			}
		case nodes.ActionPause, nodes.ActionSkew:
			weight = major
		case nodes.ActionResume, nodes.ActionBoot:
			if e.Detail == nodes.Replaced.String() {
				weight = major
			} else if e.Detail != nodes.New.String() {
				weight = marginal // the step of the crash has the time
			}
		case trace.Leader:
			if led[e.Group] && sc.covers(e) {
				weight = 1.1 * major
			}
			led[e.Group] = true
		case nodes.ActionSend, nodes.ActionWrite, nodes.ActionFile, trace.Probe, trace.Log:
			if sc.covers(e) && e.Op == trace.NoOp && !tracetext.IsNote(e.Text) && e.Detail != tracetext.OpenedDirectory {
				form := formOf(e) + wording(e.Detail)
				forms[form] = append(forms[form], e)
			}
		}
		if weight > 0 {
			if !sc.covers(e) {
				weight /= 2
			}
			s.add(weight*nearness(core, e.At, e.At), e)
		}
	}
	for _, alike := range forms { // the order has no effect
		s.addUncommon(alike, core)
	}
	s.addFaults(sc, core, in.faults)
}

// addUncommon takes the events of one form, and adds the one that is nearest to the core, with its copies on other nodes.
// The more often the form occurs, the lower is the weight.
func (s *slice) addUncommon(alike, core []*trace.Event) {
	best, occasions := alike[0], 1.0
	for i, e := range alike[1:] {
		if e.At-alike[i].At > atOnce {
			occasions++
		}
		if e.ID <= s.evident && nearness(core, e.At, e.At) >= nearness(core, best.At, best.At) {
			best = e
		}
	}
	weight := 0.8 * major * nearness(core, best.At, best.At) / math.Pow(occasions, 0.2)
	atStart := alike[0].At < time.Second && (len(s.index.ops) == 0 || alike[0].At < s.index.ops[0].last().At)
	if atStart && best.At < time.Second && s.exactCauses() && s.focusStart() > best.At+aftermath {
		return // the cluster was founded long before
	}
	if atStart || best.ID > s.evident || best.Kind == nodes.ActionSend || isOpen(best) {
		weight *= 0.6
	}
	for _, e := range alike {
		if weight > marginal && e.Text == best.Text && (e.At-best.At).Abs() < foldWithin {
			s.add(weight, e)
		}
	}
}

// focusStart returns the time of the first followed request. Without one, it returns the time of the violation.
func (s *slice) focusStart() time.Duration {
	start := s.Event(s.evident).At
	for _, op := range s.ops {
		start = min(start, op.invoke.At)
	}
	return start
}

// addFaults adds the faults and admin actions before the horizon. tested has the results of the replays without them.
// Those test a kind of admin action as a whole, so the action that is nearest to the violation's data stands for its kind.
// So does the nearest untested fault, if the run has few kinds of fault.
func (s *slice) addFaults(sc scope, core []*trace.Event, tested []Fault) {
	const fewKinds = 2
	nearest := map[string]int{} // by kind of admin action or fault: an index in s.faults
	injected := map[string]bool{}
	for _, w := range s.Faults {
		if w.Kind != trace.AdminAction && !isLoad(w) {
			injected[w.Kind] = true
		}
	}
	for _, w := range s.Faults {
		if w.Start > s.Event(s.horizon).At || isLoad(w) {
			continue
		}
		c := candidate{role: upsetRole, form: w.Kind + w.Form, fault: &w, weight: 0.9 * essential * nearness(core, w.Start, w.End)}
		named := func(name string) bool { return !isNumber(name) && mentions(w.Why, name) }
		isAdmin := w.Kind == trace.AdminAction
		apart := isAdmin && !slices.ContainsFunc(slices.Concat(sc.groups, s.names, s.keys), named) || !isAdmin && !hits(w, sc.nodes)
		need := needOf(w, tested)
		if apart || need == Unnecessary || w.Start > s.Event(s.evident).At {
			c.role, c.weight = contextRole, 0.4*c.weight
		}
		compete := func(kind string) {
			if other, has := nearest[kind]; !has || c.weight >= s.faults[other].weight {
				nearest[kind] = len(s.faults)
			}
		}
		switch needed := need.mayBeNeeded(); {
		case needed && isAdmin:
			compete(c.form)
		case needed:
			c.role = needRole
		case need == Untested && !isAdmin && len(injected) <= fewKinds:
			compete(w.Kind)
		}
		for _, c.Step = range s.faultSteps(w) {
			s.faults = append(s.faults, c)
			c.role, c.weight = contextRole, c.weight/4 // the step of its start has the time of its end
		}
	}
	for _, i := range nearest {
		s.faults[i].role = needRole
	}
}

// needOf returns the result of the replays without a fault or without the kind of an admin action.
func needOf(w history.Window, tested []Fault) Need {
	for _, f := range tested {
		if f.Kept && trace.FaultName(f.Window) == trace.FaultName(w) && (w.Kind == trace.AdminAction || f.Window.Start == w.Start) {
			return f.Need
		}
	}
	return Untested
}

// hits reports whether a fault affects one of the nodes. A fault that names no node may affect any.
func hits(w history.Window, names []string) bool {
	targets := slices.Concat(w.Nodes, w.Down)
	for _, l := range slices.Concat(w.Cuts, w.Hurts) {
		targets = append(targets, l.From, l.To)
	}
	return len(targets) == 0 || slices.ContainsFunc(targets, func(n string) bool { return slices.Contains(names, n) })
}

// isLoad reports whether a window stands for a person's request or pause of the load, which is no fault.
func isLoad(w history.Window) bool {
	f := nemesis.Fault{Kind: w.Kind, Form: w.Form}
	return f.Is(nemesis.ManualRequest) || f.Is(nemesis.ManualIdle)
}
