package explain

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file ranks the steps of a story by their roles, so that any number of the first steps says as much as possible.

const (
	maxSteps = 48 // of a story, apart from those that its findings cite
	keySteps = 14 // and all steps that the violation cites
)

// A role says why a story has a step. The steps of the first two roles rank first. The other roles then take turns, so
// that a long series of one role cannot displace the others.
type role int

const (
	violationRole  role = iota + 1 // one of the first two cited operations, or a cited report or entry
	needRole                       // a fault or admin request that the failure may need, or the first difference of replicas
	anomalyRole                    // replicas differ, a change occurs twice, or a write of a cited request is lost
	undoRole                       // a command undoes a change of a leading request
	requestRole                    // a node applies, stores or answers a leading request
	changeRole                     // another command changes the state to which the violation refers
	uncommonRole                   // a command of another kind than those of the leading requests does so
	citedRole                      // a further cited operation
	repeatRole                     // a node sends or reports the same about the violation's data again
	upsetRole                      // a crash, fault, new leader or snapshot, or a lost or late message with that data
	backgroundRole                 // a change that is earlier than the cited requests, or in another group
	contextRole
	unrelatedRole // context that is about other data, or repeats a line; it ranks last, and is never a key step
)

// turnOrder lists the roles that take turns, with the round in which each joins if the design has described its changes.
// These say more than messages do. A request may pass through many entries, and a value through many changes,
// so these roles have two turns.
var turnOrder = []struct {
	role  role
	round int
}{
	{anomalyRole, 0}, {undoRole, 0}, {repeatRole, 0}, {uncommonRole, 0}, {changeRole, 0}, {requestRole, 0},
	{upsetRole, 0}, {citedRole, 0}, {requestRole, 0}, {changeRole, 0}, {backgroundRole, 1}, {contextRole, lastToJoin},
}

const lastToJoin = 3

// A candidate is a step that a story may have.
type candidate struct {
	Step
	role   role
	weight float64         // orders the steps of one role
	form   string          // steps of one form differ only in their nodes, keys and numbers
	data   []string        // the words of its content
	fault  *history.Window // the fault that starts or ends, or nil
	cited  bool            // by a finding
	pair   any             // steps with the same value, other than nil, are ranked together: a request and its result, or a repetition
	entry  string          // the log entry that the step applies, by [entryID]
}

// candidates returns the steps for the transitions, events and faults of the slice.
func (s *slice) candidates(in incident) []candidate {
	all := s.stateSteps(in)
	applied := map[string]bool{}
	for _, c := range all {
		applied[c.entry] = c.entry != ""
	}
	all = slices.DeleteFunc(all, func(c candidate) bool { return c.role == unrelatedRole }) // a mirror's copy adds nothing
	described := in.described()
	drafts := slices.DeleteFunc(s.drafts(), func(d *draft) bool { // the transitions say which entries matter, and how
		h := d.head()
		known := applied[entryID(h.Text)] || described && !s.carriesCited(h) && !s.isNamedIn(h.Text)
		return isEntries(h) && known && s.syncState(h) == synced && s.roles[h.ID] == 0
	})
	repeats := map[*draft]trace.ID{}
	if !described { // otherwise the changes show whether a repetition had an effect
		repeats = s.repeats(drafts)
	}
	for _, d := range drafts {
		h := s.Content(d.head())
		c := candidate{Step: s.step(d), form: string(d.head().Kind) + formOf(h), data: words(s.content(h))}
		for _, e := range d.heads {
			c.weight = max(c.weight, s.weights[e.ID])
		}
		c.role = s.roleOf(d, len(in.transitions) > 0)
		if described && c.role == contextRole && h.Routine && !isRaft(h) {
			continue // an idle system sends it too
		} else if described && c.role == contextRole && s.isUnrelated(d) {
			c.role = unrelatedRole
		}
		if op := s.operationOf(d); op != nil && (c.role != citedRole || !s.onlyReads(op) || s.exactCauses()) {
			c.pair = op
		} else if op != nil && c.Kind == RequestStep { // the result of a user's further read says what was read
			c.role = contextRole
		} else if c.role == anomalyRole {
			c.pair = pairOf(h)
		} else if repeats[d] != 0 && c.role > anomalyRole {
			c.role, c.pair = repeatRole, repeats[d]
		}
		if h.Kind == nodes.ActionSend && isRaft(h) && (h.Group != "" || len(s.ops) > 0) {
			c.weight /= 2 // the writes and the leaders show its effects
		}
		all = append(all, c)
	}
	for _, f := range s.faults {
		all = withFault(all, f)
	}
	return all
}

// onlyReads reports whether an operation was followed, succeeded, and reached no disk.
func (s *slice) onlyReads(op *operation) bool {
	return slices.Contains(s.ops, op) && op.ok() && !op.isStored()
}

// witnesses reports whether an operation only read a stored entry that the violation cites by its position. The write of
// the entry then says more.
func (s *slice) witnesses(op *operation) bool {
	isShown := func(key string) bool { return isPosition(key) && slices.Contains(s.names, key) }
	return s.onlyReads(op) && !op.timed && slices.ContainsFunc(s.keys, isShown)
}

// isUnrelated reports whether a step has keys, but none that the violation or a cited request has.
func (s *slice) isUnrelated(d *draft) bool {
	e := s.Content(d.head())
	if op := s.operationOf(d); op != nil {
		e = op.invoke
	}
	isCited := func(key string) bool {
		return slices.Contains(s.keys, key) || slices.ContainsFunc(s.ops, func(op *operation) bool {
			return op.cited && slices.Contains(op.invoke.Keys, key)
		})
	}
	named := slices.ContainsFunc(s.clues(s.keys), func(name string) bool { return mentions(e.Text, name) })
	return len(e.Keys) > 0 && !slices.ContainsFunc(e.Keys, isCited) && !named && !s.carriesCited(e)
}

// pairOf returns the pair that a write shares with its loss, and with its copies on other nodes.
func pairOf(write *trace.Event) any { return write.Name + write.Text }

// operationOf returns the operation that a step starts or ends, or nil.
func (s *slice) operationOf(d *draft) *operation {
	if h := d.head(); h.Kind == trace.Invoke || h.Kind == trace.Return || s.endsOperation(h) {
		return s.byIndex[h.Op]
	}
	return nil
}

// roleOf returns the role of a step. applies is true if other steps show how the nodes apply their log entries.
func (s *slice) roleOf(d *draft, applies bool) role {
	h := d.head()
	op := s.operationOf(d)
	stores := h.Kind == nodes.ActionWrite || h.Kind == nodes.ActionLost
	own := s.carriesCited(s.Content(h))
	switch {
	case s.roles[h.ID] != 0:
		return s.roles[h.ID]
	case op != nil && s.witnesses(op):
		return backgroundRole
	case op != nil && s.leads(op), s.repliesLate(h):
		return violationRole
	case op != nil && op.cited:
		return citedRole
	case !s.involves(s.Content(h).Group):
		return contextRole
	case stores && own && len(s.effects(s.Content(h), nodes.ActionLost)) > 0:
		return anomalyRole
	case stores && own && !applies:
		return requestRole
	case h.Kind == nodes.ActionCrash, h.Kind == nodes.ActionPause, h.Kind == nodes.ActionSkew, h.Kind == trace.Leader:
		return s.upsetIfNear(h)
	case isSnapshot(h), h.Kind == nodes.ActionClock && h.Detail != "":
		return s.upsetIfNear(h)
	case s.deliveries(d) != "" && (own || s.replied(h.Peer) && s.isNamedIn(h.Text+" "+strings.Join(h.Keys, " "))):
		return upsetRole
	}
	return contextRole
}

// leads reports whether an operation is the first that the violation cites, or the second if the violation
// gives its time or cites only it as an earlier write.
func (s *slice) leads(op *operation) bool {
	i := slices.Index(s.ops, op)
	if !op.cited || i != 1 {
		return op.cited && i == 0
	}
	onlyOther := len(s.ops) == 2 || !s.ops[2].cited
	return op.timed || onlyOther && op.isStored() && op.invoke.ID < s.ops[0].last().ID
}

// repliesLate reports whether an event is a reply to a leading operation whose client had given up.
func (s *slice) repliesLate(e *trace.Event) bool {
	op := s.byIndex[e.Op]
	return op != nil && e.Kind == nodes.ActionSend && isClient(e.Peer) && s.leads(op) && s.reply(op) == nil
}

// upsetIfNear returns upsetRole for an event on the nodes and in the period of the violation's data.
func (s *slice) upsetIfNear(e *trace.Event) role {
	if s.weights[e.ID] >= minor && e.ID <= s.evident {
		return upsetRole
	}
	return contextRole
}

// carriesCited reports whether an event contains a cited request.
func (s *slice) carriesCited(e *trace.Event) bool {
	return slices.ContainsFunc(s.ops, func(op *operation) bool { return op.cited && slices.Contains(op.carriers, e) })
}

// repeats finds the messages and log lines about a cited request or the key that the same nodes produce more than once,
// but no more often than a request is retried. It returns the first two of each kind, with the id of the first.
func (s *slice) repeats(drafts []*draft) map[*draft]trace.ID {
	alike := map[string][]*draft{}
	for _, d := range drafts {
		h := d.head()
		if mayCarry(h) && !isRaft(h) && h.ID <= s.evident && (s.carriesCited(h) || mentions(textOf(h), s.key)) {
			form := strings.Join(slices.Concat([]string{formOf(h), h.Name}, lanesOf(d.heads, nodeOf), lanesOf(d.heads, peerOf)), " ")
			alike[form] = append(alike[form], d)
		}
	}
	pairs := map[*draft]trace.ID{}
	for _, all := range alike {
		if len(all) > 1 && len(all) < maxAlike {
			pairs[all[0]], pairs[all[1]] = all[0].head().ID, all[0].head().ID
		}
	}
	return pairs
}

// isRaft reports whether an event is a message of the Raft library of the designs, or of that of the course.
func isRaft(e *trace.Event) bool {
	return e.Group != "" && strings.HasPrefix(e.Type, "Msg") || strings.HasPrefix(e.Type, "raft_")
}

// isEntries reports whether an event is the write of log entries by the Raft library of the designs.
func isEntries(e *trace.Event) bool { return e.Kind == nodes.ActionWrite && e.Type == "raft.entries" }

// isSnapshot reports whether an event is the write of a snapshot by the Raft library of the designs.
func isSnapshot(e *trace.Event) bool { return e.Kind == nodes.ActionWrite && e.Type == "raft.snapshot" }

// withFault adds the start or the end of a fault to the steps, unless a step already shows its crash, pause or request.
func withFault(all []candidate, f candidate) []candidate {
	w := f.fault
	for i, c := range all {
		if c.At != f.At || len(c.Events) == 0 {
			continue
		}
		hitsNodes := len(w.Down) > 0 || w.Kind == "clock"
		targeted := slices.ContainsFunc(c.Lanes, func(lane string) bool { return slices.Contains(w.Nodes, lane) })
		isEffect := c.Kind == FaultStep && hitsNodes && targeted && w.Kind != nemesis.Custom
		if isEffect || c.Kind == RequestStep && w.Kind == trace.AdminAction {
			all[i].weight, all[i].role = max(c.weight, f.weight), min(c.role, f.role)
			return all
		}
	}
	return slices.Insert(all, 0, f) // so that it comes before its effects at the same instant
}

// rank returns the best steps in the order of time, with Rank and Key set.
func rank(all []candidate, described bool) (steps []Step) {
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(a.At, b.At) })
	r := ranking{all: all, overlaps: make([]float64, len(all))}
	for _, first := range []role{violationRole, needRole} {
		for r.takeBest(first) {
		}
	}
	for round, before := 0, -1; r.n > before || round <= lastToJoin; round++ {
		before = r.n
		for _, next := range turnOrder {
			if !described || round >= next.round {
				r.takeBest(next.role)
			}
		}
	}
	for r.takeBest(unrelatedRole) {
	}
	for _, c := range all {
		if c.Rank > 0 {
			steps = append(steps, c.Step)
		}
	}
	return steps
}

// A ranking gives candidates their ranks, one after the other.
type ranking struct {
	all      []candidate
	n        int       // the last rank
	overlaps []float64 // the largest share of a candidate's data that a ranked step has
}

// takeBest ranks the heaviest step of a role with its pair, and reports whether there was one. Of equal steps, it takes
// the last.
func (r *ranking) takeBest(of role) bool {
	value := func(i int) float64 { return r.all[i].weight * (1 - r.overlaps[i]/2) }
	best := -1
	for i, c := range r.all {
		fits := r.n < maxSteps || c.cited || c.role == citedRole
		if c.Rank == 0 && c.role == of && fits && (best < 0 || value(i) >= value(best)) {
			best = i
		}
	}
	if best < 0 {
		return false
	}
	if of != citedRole || r.all[best].pair == nil { // else the request comes first, so that no result is shown without it
		r.take(&r.all[best])
	}
	for i, c := range r.all {
		if c.Rank == 0 && c.pair != nil && c.pair == r.all[best].pair {
			r.take(&r.all[i])
		}
	}
	return true
}

// take gives a step the next rank. It discounts the upsets and the context that repeat the step's form or data.
func (r *ranking) take(taken *candidate) {
	r.n++
	taken.Rank = r.n
	taken.Key = r.n <= keySteps && taken.role != unrelatedRole || taken.role <= needRole || taken.role == citedRole
	for i := range r.all {
		if c := &r.all[i]; c.role == upsetRole || c.role == contextRole {
			if c.form == taken.form {
				c.weight *= 0.75
			}
			if c.Rank == 0 && c.form == taken.form && c.Kind == MessageStep { // one lost message of a kind makes the point
				c.role = contextRole
			}
			if c.Rank == 0 && c.role == contextRole && c.At == taken.At && c.Text == taken.Text {
				c.role = unrelatedRole
			}
			r.overlaps[i] = max(r.overlaps[i], c.overlap(taken))
		}
	}
}

// overlap returns how much of c only passes on the data of another step, from 0 to 1. A later retry is news, and so is
// the first write of a request.
func (c *candidate) overlap(other *candidate) float64 {
	if len(c.data) == 0 || (c.At-other.At).Abs() > foldWithin {
		return 0
	}
	shared := 0.0
	for _, word := range c.data {
		if slices.Contains(other.data, word) {
			shared++
		}
	}
	if c.stores() != other.stores() {
		shared /= 2
	}
	return math.Pow(shared/float64(len(c.data)), 2)
}

// stores reports whether a step happens within a node, and is not a message.
func (c *candidate) stores() bool { return c.Kind == DiskStep || c.Kind == NodeStep }
