package explain

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"faultlab/internal/state"
	"faultlab/internal/tracetext"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file adds the life of a request or a key to a slice: the events that mention it, and their direct effects.

// follow adds an operation and the life of its request. share scales their weights.
func (s *slice) follow(op *operation, share float64) {
	s.findCarriers(op)
	s.add(essential*share, op.invoke, op.end, s.reply(op))
	for _, e := range op.own {
		s.add(0.9*major*share, e)
		if e.Kind == nodes.ActionReceive && !isClient(e.Node) {
			s.addHandling(e, 0.9*major*share)
		}
	}
	life := slices.Concat(op.carriers, s.underOtherNames(op))
	slices.SortFunc(life, byID)
	groups := lanesOf(op.carriers, func(e *trace.Event) string { return e.Group })
	if op.isStored() && len(groups) != 1 && !op.related && slices.ContainsFunc(s.ops, func(o *operation) bool {
		return o.last().ID < op.last().ID && o.invoke.Body != op.invoke.Body && s.findsStored(o)
	}) {
		share *= 0.75 // its many steps may only reveal the fate of the earlier request
	}
	s.addLife(slices.Compact(life), func(*trace.Event) float64 { return share })
	if reply := s.reply(op); reply != nil {
		s.addCauses(reply, op.invoke.ID, 0.75*major*share)
	}
}

// findsStored finds the carriers of an operation, and reports whether one is a write.
func (s *slice) findsStored(op *operation) bool {
	s.findCarriers(op)
	return op.isStored()
}

// findCarriers finds the events that contain the request of an operation, up to the first attempt after its end.
func (s *slice) findCarriers(op *operation) {
	signature, until := s.matcher.signature(op), s.horizon
	for _, other := range s.matcher.attempts(signature.fields) {
		if other.invoke.ID > op.last().ID && other.invoke.Body == op.invoke.Body {
			until = min(until, other.invoke.ID)
		}
	}
	isValue := func(f field) bool { return !s.matcher.keys[f.value] && strings.ContainsAny(f.value, digits) }
	if op.ok() && len(op.invoke.Keys) > 0 && len(signature.fields) <= 2 && !slices.ContainsFunc(signature.fields, isValue) {
		until = min(until, op.end.ID) // it only names a key, which later requests name too
	}
	if op.carriers != nil {
		return
	}
	if signature.attempts > 0 {
		op.carriers = s.matching(op.invoke.ID, until, func(e *trace.Event) bool {
			return mayCarry(e) && s.matcher.carries(e, signature)
		})
	}
	if !s.matcher.raw {
		return
	}
	if op.carriers == nil && signature.attempts > 0 { // the values are not in strings
		op.carriers = s.matching(op.invoke.ID, until, func(e *trace.Event) bool {
			return mayCarry(e) && s.matcher.inText(textOf(e), signature)
		})
	}
	op.carriers = s.withoutNamesakes(op, op.carriers)
	if op.cited && s.own {
		op.carriers = append(op.carriers, s.byMarks(op)...)
		slices.SortFunc(op.carriers, byID)
		op.carriers = slices.Compact(op.carriers)
	}
}

// underOtherNames returns the events with an id that the nodes gave to a request, such as that of a transaction. Such
// an id first occurs in one of the first events with the request.
func (s *slice) underOtherNames(op *operation) (found []*trace.Event) {
	const shortest, maxForms, maxTried = 5, 6, 12
	forms, tried := map[string]bool{}, map[string]bool{}
	for _, e := range op.carriers {
		if forms[formOf(e)] || len(forms) == maxForms || e.Kind == trace.Log || e.At > op.last().At+time.Second {
			continue
		}
		forms[formOf(e)] = true
		for _, id := range s.dataOf(s.excerpt(e)) {
			if len(id) < shortest || tried[id] || len(tried) == maxTried || mentions(op.invoke.Text, id) {
				continue
			}
			tried[id] = true
			if all := s.mentioning(id); len(all) > 1 && all[0] == e {
				found = append(found, all...)
				s.names = append(s.names, id)
			}
		}
	}
	return found
}

// mentioning returns the messages between nodes, the writes and the log lines that mention a key.
func (s *slice) mentioning(name string) []*trace.Event {
	key := state.WordsOf(name)
	return s.matching(0, s.horizon, func(e *trace.Event) bool {
		return len(key) > 0 && mayCarry(e) && (key.In(e.Text) || key.In(e.Body) || slices.Contains(e.Keys, name))
	})
}

// maxAlike is the most events of one form and the same nodes that the life of a request or key has.
const maxAlike = 4

// addLife adds the events that mention one request or key. Of those with the same form and nodes, it adds the first
// few, and the first after a restart.
func (s *slice) addLife(events []*trace.Event, share func(*trace.Event) float64) {
	const maxAdded, longList = 300, 16
	type likeness struct{ form, node, peer string }
	counts, last, added := map[likeness]int{}, map[likeness]trace.ID{}, 0
	for _, e := range events {
		like := likeness{formOf(e), e.Node, e.Peer}
		if len(within(s.crashes[e.Node], last[like], e.ID)) > 0 {
			counts[like] = min(counts[like], 1)
		}
		last[like] = e.ID
		counts[like]++
		if counts[like] > maxAlike || added == maxAdded {
			continue
		}
		added++
		weight := major * share(e) * math.Pow(0.95, float64(counts[like]-1))
		if e.Kind == nodes.ActionWrite {
			weight *= 1.1
		}
		if e.ID > s.evident {
			weight *= 0.75
		}
		if e.Kind == trace.Emit || len(s.dataOf(s.excerpt(e))) > longList {
			weight *= 0.5
		}
		if len(within(s.crashes[cmp.Or(e.Peer, e.Node)], e.ID, s.lastAt(e.At+5*atOnce))) > 0 {
			weight *= 1.15 // a crash interrupted the work
		}
		s.add(weight, e)
		s.add(weight, s.effects(e, nodes.ActionLost)...)
		s.addExchange(e, weight)
	}
}

// addExchange adds the input that led to an event and, for a message, what its receiver did next.
func (s *slice) addExchange(e *trace.Event, weight float64) {
	if input := s.Event(e.Cause); input != nil && s.exactCauses() {
		s.add(0.8*weight, s.effects(input, trace.Probe, trace.Log)...)
		if !isClient(input.Peer) {
			s.add(0.5*weight, input)
		}
	} else if input != nil && input.Kind == nodes.ActionReceive && input.Peer == e.Peer {
		s.add(0.9*weight, input)
	}
	for _, receive := range s.effects(e, nodes.ActionReceive) {
		s.addHandling(receive, 0.7*weight)
	}
}

// addHandling adds the first things that a node did upon an input.
func (s *slice) addHandling(input *trace.Event, weight float64) {
	const most = 12
	all := s.effects(input, nodes.ActionSend, nodes.ActionWrite, nodes.ActionFile, nodes.ActionClock, trace.Probe, trace.Log)
	for _, e := range all[:min(len(all), most)] {
		switch {
		case e.Routine || isClient(e.Peer) || e.At-input.At > foldWithin/10, tracetext.IsNote(e.Text):
		case e.Kind == nodes.ActionClock && e.Detail == "" && !s.answersAtOnce(input):
		case e.Kind == nodes.ActionSend && e.Peer != input.Peer:
			s.add(0.8*weight, e)
		default:
			s.add(weight, e)
			s.add(weight, s.effects(e, nodes.ActionLost)...)
		}
	}
}

// answersAtOnce reports whether a node replied to a message without writing anything.
func (x *index) answersAtOnce(input *trace.Event) bool {
	replies := func(e *trace.Event) bool { return e.Peer == input.Peer }
	return x.effects(input, nodes.ActionWrite) == nil && slices.ContainsFunc(x.effects(input, nodes.ActionSend), replies)
}

// addCauses adds the chain of inputs that led to an event, with falling weights. It ends at the event "since".
func (s *slice) addCauses(e *trace.Event, since trace.ID, weight float64) {
	const longest = 10
	for range longest {
		e = s.Event(e.Cause)
		if e == nil || e.ID <= since {
			return
		}
		s.add(weight, e)
		if inputRank(e) == 1 && !isClient(e.Node) {
			s.addHandling(e, 0.8*weight)
			weight *= 0.85
		}
		if op := s.byIndex[e.Op]; op != nil {
			s.add(weight, op.invoke)
			return
		}
	}
}

// addMoments adds what the nodes that a violation names reported at the times that it names. If a report came in a
// message, it adds the sender's previous report, and those on both sides of its last restart.
func (s *slice) addMoments(times []time.Duration, keys []string) {
	tolerance := time.Millisecond
	if len(s.ops) > 0 { // most times are those of the operations
		tolerance = 0
	}
	for _, at := range times[:min(len(times), maxFocus)] {
		near := s.matching(s.lastAt(at-tolerance-1), s.lastAt(at+tolerance), func(e *trace.Event) bool {
			return (e.Kind == trace.Emit && e.Type != tracetext.ClientCheck || e.Kind == trace.Leader) && slices.Contains(keys, e.Node)
		})
		if near == nil {
			continue
		}
		report := slices.MinFunc(near, func(a, b *trace.Event) int { return cmp.Compare((a.At - at).Abs(), (b.At - at).Abs()) })
		if input := s.Event(report.Cause); input != nil && s.Content(input).Type == report.Type {
			report = s.Content(input)
		}
		s.add(essential, report)
		s.roles[report.ID] = violationRole
		s.addCauses(report, s.lastAt(at-time.Second), major)
		alike := func(e *trace.Event) bool {
			return e.Node == report.Node && e.Kind == report.Kind && e.Type == report.Type
		}
		s.add(major, s.previous(report.ID, alike))
		if crashes := within(s.crashes[report.Node], 0, report.ID); len(crashes) > 0 {
			crash := crashes[len(crashes)-1]
			s.add(0.95*essential, s.previous(crash.ID, alike), crash, s.following(crash.ID, alike))
		}
	}
}

// addCrash adds the last input of a node that broke, and its last writes and log lines.
func (s *slice) addCrash(node string) {
	const last = 3
	if input := s.previous(s.horizon+1, func(e *trace.Event) bool { return e.Node == node && inputRank(e) == 1 }); input != nil {
		s.add(essential, input)
		s.roles[s.Content(input).ID] = violationRole
		s.addCauses(input, s.lastAt(input.At-time.Second), major)
		s.addKeys(s.Content(input).Keys)
	}
	for _, kind := range []trace.Kind{trace.Log, nodes.ActionWrite} {
		all := s.matching(0, s.horizon, func(e *trace.Event) bool { return e.Node == node && e.Kind == kind && !e.Routine })
		s.add(major, all[max(0, len(all)-last):]...)
	}
}

// formOf returns the kind, the type and the first words of an event, without its keys and numbers.
func formOf(e *trace.Event) string { return string(e.Kind) + " " + e.Type + " " + wording(e.Text) }

// wording returns the first words of a text that are not data.
func wording(text string) string {
	const maxBytes, maxWords = 120, 7
	all := slices.DeleteFunc(words(text[:min(len(text), maxBytes)]), func(w string) bool {
		return strings.ContainsAny(w, digits+"/")
	})
	return strings.Join(all[:min(len(all), maxWords)], " ")
}
