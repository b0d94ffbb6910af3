package explain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"faultlab/labs/tools/trace"
)

// This file chooses the transitions that a story shows, and gives them their roles.

// isNamedIn reports whether a text has one of the slice's names. Short numbers are too common to count.
func (s *slice) isNamedIn(text string) bool {
	return slices.ContainsFunc(s.names, func(name string) bool {
		return (len(name) > 2 || !isNumber(name)) && mentions(strings.ReplaceAll(text, `\n`, " "), name)
	})
}

// stateSteps returns a step for each transition that applies a cited request, repeats a change, or makes replicas differ.
// Of the other changes of a fact, it returns those that add a value which the violation names, and for each kind of
// command the last one before the violation showed. It also returns the sources of the violation's data; see [sources].
//
// The weight of a step is its specificity. Each name of the violation in its changes adds 1/n, where n is the number of
// turns with that name. An uncommon or background command gets 1/n instead, where n counts its kind in the run.
// The group that served the first cited operation adds 1, and so does being a source.
func (s *slice) stateSteps(in incident) (all []candidate) {
	turns, commands := s.turns(in)
	type writer struct{ place, subject, form string }
	last, counts := map[writer]*turn{}, map[string]float64{}
	diverges := slices.IndexFunc(turns, func(t *turn) bool { return t.differs != "" && s.involves(t.group) })
	items := s.items(turns, in.keys)
	isSource, isCopy := sources(turns, items, s.Event(s.evident).At), s.copies(turns)
	undoes := undoing(turns)
	s.addFirstEntries(turns)
	start, ordinary := s.start(), map[string]bool{} // the kinds of command that the leading requests have too
	for _, t := range turns {
		ordinary[t.form()] = ordinary[t.form()] || t.own
		for _, c := range t.changes {
			if t.at <= s.Event(s.evident).At {
				last[writer{cmp.Or(t.group, t.node), c.subject, t.form()}] = t
			}
		}
		for _, key := range slices.Compact(slices.Sorted(slices.Values(t.names(in.keys)))) {
			counts[key]++
		}
	}
	for i, t := range turns {
		c := candidate{role: backgroundRole, entry: t.entry}
		isLast := func(c update) bool { return last[writer{cmp.Or(t.group, t.node), c.subject, t.form()}] == t }
		isNew := func(key string) bool { return slices.Contains(words(t.added), key) || t.addsOrRemoves(key) }
		switch {
		case t.repeats != nil && len(t.changes) > 0 || t.repeated:
			c.role, c.pair = anomalyRole, cmp.Or(t.repeats, t)
		case t.differs != "":
			c.role = anomalyRole
		case t.repeats != nil && diverges >= 0: // a replica may have applied it differently
			c.role = repeatRole
		case t.repeats != nil:
		case t.own && len(t.changes) > 0:
			c.role = requestRole
		case t.own:
		case undoes[t] && !isCopy[t]:
			c.role = undoRole
		case isSource[t]:
			c.role = changeRole
		case !slices.ContainsFunc(t.changes, isLast) && !slices.ContainsFunc(in.keys, isNew):
			continue
		case slices.ContainsFunc(in.keys, isNew), ordinary[t.form()] && len(t.names(in.keys)) > 0:
			c.role = changeRole
		case !ordinary[t.form()] && (t.at >= start || len(t.names(in.keys)) > 0):
			c.role = uncommonRole
		}
		if !s.involves(t.group) && isCopy[t] && c.role != anomalyRole {
			c.role = unrelatedRole
		} else if !s.involves(t.group) || t.group == "" && !s.replied(t.node) || isCopy[t] && c.role != anomalyRole {
			c.role = max(c.role, backgroundRole)
		} else if s.groups[t.group] == servesFirst {
			c.weight++
		}
		if c.role == anomalyRole && t.repeats != nil {
			s.addRetry(t)
		} else if c.role == anomalyRole && !t.repeated {
			c.pair = s.addSnapshot(t)
		}
		if i == diverges { // later differences may be its effects
			c.role = needRole
		}
		if isSource[t] && !isCopy[t] {
			c.weight++
		}
		if c.role == uncommonRole || c.role == backgroundRole && !t.own {
			c.weight += 1 / commands[t.form()]
		} else {
			for _, key := range t.names(in.keys) {
				c.weight += 1 / counts[key]
			}
		}
		c.Step, c.data = s.turnStep(t, items), words(t.entry)
		all = append(all, c)
	}
	return all
}

// items returns the names of the violation, and those of the records and other items that the cited requests name.
func (s *slice) items(turns []*turn, keys []string) []string {
	items := slices.Clone(keys)
	for _, t := range turns {
		for _, c := range t.changes {
			requested := func(op *operation) bool { return op.cited && mentions(op.invoke.Text, c.item()) }
			if c.before == "" && !slices.Contains(items, c.item()) && slices.ContainsFunc(s.ops, requested) {
				items = append(items, c.item())
			}
		}
	}
	return slices.DeleteFunc(items, func(item string) bool { return slices.Contains(s.Clients, item) })
}

// sources follows the items backwards from the time at which the violation showed. For each fact of an item, it returns
// the turn that gave the fact its last value or removed it, and the turn that had produced the value before. A list shows
// its own past, so it has no sources.
func sources(turns []*turn, items []string, evident time.Duration) map[*turn]bool {
	const depth = 2
	found, later := map[*turn]bool{}, map[[2]string]int{}
	for _, t := range slices.Backward(turns) {
		for _, c := range t.changes {
			fact := [2]string{cmp.Or(t.group, t.node), c.subject}
			if t.at <= evident && slices.Contains(items, c.item()) && !strings.HasPrefix(c.after, "[") {
				later[fact]++
				found[t] = found[t] || later[fact] <= depth
			}
		}
	}
	return found
}

// undoing returns the turns that set a fact back to the value that it had before a leading request changed it.
func undoing(turns []*turn) map[*turn]bool {
	found, done := map[*turn]bool{}, map[update]bool{}
	for _, t := range turns {
		for _, c := range t.changes {
			found[t] = found[t] || done[update{c.subject, c.after, c.before}]
			done[c] = done[c] || t.own
		}
	}
	return found
}

// addFirstEntries adds the first log entry with each name of the violation that no request and no fact has.
func (s *slice) addFirstEntries(turns []*turn) {
	events := s.sorted()
	for _, name := range s.clues(s.keys) {
		requested := slices.ContainsFunc(s.ops, func(op *operation) bool { return mentions(op.invoke.Text, name) })
		changed := slices.ContainsFunc(turns, func(t *turn) bool { return len(t.names([]string{name})) > 0 })
		if turns == nil || requested || changed || s.groups[name] != 0 || isPosition(name) {
			continue
		}
		if i := slices.IndexFunc(events, func(e *trace.Event) bool { return isEntries(e) && mentions(e.Text, name) }); i >= 0 {
			s.roles[events[i].ID] = changeRole
		}
	}
}

// copies returns the turns that only follow another group, as a mirror does: that group has made their first change
// before, and is at least as close to the cited operations. If a group is the first to apply a leading request, its earlier
// changes are not copies, because they show the state in which it did so.
func (s *slice) copies(turns []*turn) map[*turn]bool {
	found, makers := map[*turn]bool{}, map[update][]string{}
	decided := map[string]int{} // by group: the last turn in which it was the first to apply a leading request
	for n, t := range turns {
		for i, c := range t.changes {
			leads := func(group string) bool { return group != t.group && s.groups[group] >= s.groups[t.group] }
			if i == 0 {
				found[t] = slices.ContainsFunc(makers[c], leads)
			}
			if !slices.Contains(makers[c], t.group) {
				makers[c] = append(makers[c], t.group)
			}
		}
		if t.own && len(t.changes) > 0 && !found[t] {
			decided[t.group] = n
		}
	}
	for n, t := range turns {
		found[t] = found[t] && n >= decided[t.group]
	}
	return found
}

// replied reports whether a node replied to a cited operation.
func (s *slice) replied(node string) bool {
	return slices.ContainsFunc(s.ops, func(op *operation) bool {
		return op.cited && s.reply(op) != nil && s.reply(op).Node == node
	})
}

// start returns the time of the first cited request, or 0.
func (s *slice) start() time.Duration {
	if i := slices.IndexFunc(s.index.ops, func(op *operation) bool { return op.cited }); i >= 0 {
		return s.index.ops[i].invoke.At
	}
	return 0
}

// addRetry adds the message that brought a repeated command to its node.
func (s *slice) addRetry(t *turn) {
	_, content, _ := strings.Cut(t.command(), " ")
	received := s.previous(s.lastAt(t.at)+1, func(e *trace.Event) bool {
		return content != "" && fromPeer(e, t.node) && !isRaft(s.Content(e)) && strings.Contains(s.Content(e).Text, content)
	})
	if received != nil {
		s.add(major, received)
		s.roles[s.Content(received).ID] = repeatRole
	}
}

// addSnapshot adds the snapshot from which a replica has got another state than its group had. It returns the pair of the
// snapshot's step, or nil if the replica has applied an entry instead.
func (s *slice) addSnapshot(t *turn) (pair any) {
	write := s.previous(s.lastAt(t.at)+1, func(e *trace.Event) bool {
		return e.Node == t.node && e.Group == t.group && isSnapshot(e)
	})
	if write == nil || t.entries != nil {
		return nil
	}
	s.add(major, write)
	s.roles[write.ID] = anomalyRole
	return pairOf(write)
}
