package explain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"faultlab/labs/trace"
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
// command the last one before the violation showed.
//
// The weight of a step is its specificity. Each name of the violation in its changes adds 1/n, where n is the number of
// turns with that name. An uncommon or background command gets 1/n instead, where n counts its kind in the run.
// The group that served the first cited operation adds 1.
func (s *slice) stateSteps(in incident) (all []candidate) {
	turns, commands := s.turns(in)
	type writer struct{ place, subject, form string }
	last, counts := map[writer]*turn{}, map[string]float64{}
	differ := slices.ContainsFunc(turns, func(t *turn) bool { return t.differs != "" })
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
	for _, t := range turns {
		c := candidate{role: backgroundRole, entry: t.entry}
		isLast := func(c update) bool { return last[writer{cmp.Or(t.group, t.node), c.subject, t.form()}] == t }
		isNew := func(key string) bool { return slices.Contains(words(t.added), key) || t.addsOrRemoves(key) }
		switch {
		case t.repeats != nil && len(t.changes) > 0 || t.repeated:
			c.role, c.pair = anomalyRole, cmp.Or(t.repeats, t)
		case t.differs != "":
			c.role = anomalyRole
		case t.repeats != nil && differ: // a replica may have applied it differently
			c.role = repeatRole
		case t.repeats != nil:
		case t.own && len(t.changes) > 0:
			c.role = requestRole
		case t.own:
		case !slices.ContainsFunc(t.changes, isLast) && !slices.ContainsFunc(in.keys, isNew):
			continue
		case slices.ContainsFunc(in.keys, isNew), ordinary[t.form()] && len(t.names(in.keys)) > 0:
			c.role = changeRole
		case !ordinary[t.form()] && (t.at >= start || len(t.names(in.keys)) > 0):
			c.role = uncommonRole
		}
		if !s.involves(t.group) || t.group == "" && !s.replied(t.node) {
			c.role = max(c.role, backgroundRole)
		} else if s.groups[t.group] == servesFirst {
			c.weight++
		}
		if c.role == anomalyRole && t.repeats != nil {
			s.addRetry(t)
		} else if c.role == anomalyRole && !t.repeated {
			c.pair = s.addSnapshot(t)
		}
		if c.role == uncommonRole || c.role == backgroundRole && !t.own {
			c.weight += 1 / commands[t.form()]
		} else {
			for _, key := range t.names(in.keys) {
				c.weight += 1 / counts[key]
			}
		}
		c.Step, c.data = s.turnStep(t), words(t.entry)
		all = append(all, c)
	}
	return all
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
