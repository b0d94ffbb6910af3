package explain

import (
	"cmp"
	"fmt"
	"slices"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file detects patterns that often explain a failure in the causal slice, the part of the trace that led to the
// violation. Each finding states only facts from the trace. No detector is specific to a system or a bug, and no
// finding claims to be the cause.

// An observation is a finding with the events that show it.
type observation struct {
	text   string
	events []*trace.Event
}

const (
	maxFindings = 5 // that a story keeps of the unusual facts
	fewFindings = 2 // from which a story omits a restart, which is common in any run with faults
)

// observations returns the unusual facts among the events that led to the violation, the most relevant first.
func (s *slice) observations() []observation {
	all := s.detect(s.lostWrite, s.earlyAcknowledgement)
	for _, election := range s.detect(s.leaderWithoutWrite) { // the later findings may be its effects
		i := slices.IndexFunc(all, func(o observation) bool { return slices.MinFunc(o.events, byID).ID > election.events[0].ID })
		if i < 0 {
			i = len(all)
		}
		all = slices.Insert(all, i, election)
	}
	all = append(all, s.detect(s.divergentWrite, s.complaint, s.answerWithoutPeers)...)
	all = append(all, s.detect(s.missingCopy, s.unanswered, s.overlap)...)
	all = append(all, s.circumstances(s.detect(s.repeatedRequest, s.undelivered)...)...)
	return all[:min(len(all), maxFindings)]
}

// withCircumstances adds to the observations those facts that are common in any run with faults, and the relation of a bad
// read to its writes. A partial read comes first, because the other findings are about the writes that it names. The
// parameter "unusual" is the number of observations about the operations.
func (s *slice) withCircumstances(all []observation, in incident, unusual int) []observation {
	if unusual < fewFindings {
		all = append(all, s.circumstances(s.detect(s.restartBetween)...)...)
	}
	if unusual < maxFindings-1 {
		all = append(all, s.circumstances(s.detect(s.leaderChange)...)...)
	}
	switch {
	case len(s.ops) == 0 && in.broken == nil:
		return append(all, s.electionsAt(in)...)
	case s.badRead == nil:
		return all
	case s.badRead.isPartial():
		return slices.Insert(all, 0, *s.readOfWrites())
	}
	return append(all, *s.readOfWrites())
}

// circumstances marks observations that correct systems have too; see [Finding.Circumstance]. It returns them.
func (s *slice) circumstances(all ...observation) []observation {
	for _, o := range all {
		s.circumstantial[o.text] = true
	}
	return all
}

// detect runs each detector on the operations, and returns the first observation from each detector.
func (s *slice) detect(detectors ...func(*operation) *observation) (all []observation) {
	for _, detector := range detectors {
		for _, op := range s.ops {
			if o := detector(op); o != nil {
				all = append(all, *o)
				break
			}
		}
	}
	return all
}

// ofKind returns the events of the given kind that contain the operation's request and precede the given event.
func (op *operation) ofKind(kind trace.Kind, before trace.ID) []*trace.Event {
	return slices.DeleteFunc(slices.Clone(op.carriers), func(e *trace.Event) bool { return e.Kind != kind || e.ID >= before })
}

// lostWrite notices that a request's write was discarded.
func (s *slice) lostWrite(op *operation) *observation {
	var losses, kept []*trace.Event
	for _, w := range op.ofKind(nodes.ActionWrite, s.horizon) {
		if fate := s.fate(w); fate != nil && fate.Kind == nodes.ActionLost && fate.ID <= s.horizon {
			losses = append(losses, fate)
		} else {
			kept = append(kept, w)
		}
	}
	if len(losses) == 0 {
		return nil
	}
	slices.SortFunc(losses, byID)
	losers, when := lanesOf(losses, nodeOf), "At "+moment(losses[0].At)
	if last := moment(losses[len(losses)-1].At); last != moment(losses[0].At) {
		when = "From " + moment(losses[0].At) + " to " + last
	}
	text := fmt.Sprintf("%s, %s lost the write of %s, because %s.", when, s.list(losers), request(op), lossReason(losses[0]))
	kept = slices.DeleteFunc(kept, func(w *trace.Event) bool { return w.ID > losses[0].ID || slices.Contains(losers, w.Node) })
	if len(kept) > 0 {
		text += " It survived on " + s.list(lanesOf(kept, nodeOf)) + "."
	} else if !op.inferred && !s.mayHide(op, losses[0], writeOfOthers(s.Content(losses[0]).Name, losers)) {
		text += " No other node had written it."
	}
	return &observation{text, losses}
}

// writeOfOthers matches the writes to a file by all nodes except these.
func writeOfOthers(file string, except []string) func(*trace.Event) bool {
	return func(e *trace.Event) bool {
		return e.Kind == nodes.ActionWrite && e.Name == file && !slices.Contains(except, e.Node)
	}
}

// earlyAcknowledgement detects that a client got a success reply before the write was durable on a majority of the
// nodes to which the write was sent.
func (s *slice) earlyAcknowledgement(op *operation) *observation {
	reply := s.reply(op)
	if reply == nil || !op.ok() || !writes(op) {
		return nil
	}
	first := op.firstWrite()
	chain := append([]*trace.Event{reply}, s.causes(reply, op.invoke.ID)...)
	if i := slices.IndexFunc(chain, func(e *trace.Event) bool { return e.Kind == nodes.ActionSend && e.Node == first.Node }); i >= 0 {
		reply = chain[i] // a gateway only passes on the answer of the node that did the work
	}
	left := max(reply.ID, reply.Ref)
	written := slices.DeleteFunc(op.ofKind(nodes.ActionWrite, left), func(w *trace.Event) bool { return w.Name != first.Name })
	durable := slices.DeleteFunc(slices.Clone(written), func(w *trace.Event) bool {
		fate := s.fate(w)
		return fate == nil || fate.Kind != nodes.ActionSynced || fate.ID > left
	})
	replicas, safe := s.writersOf(first.Name), lanesOf(durable, nodeOf)
	if op.inferred && len(safe) > 0 || 2*len(safe) > min(len(replicas), 3) { // a file of that name may be on more nodes than one record goes to
		return nil
	}
	if s.mayHide(op, s.Event(left), writeOfOthers(first.Name, lanesOf(written, nodeOf))) || s.writtenForEarlierAttempt(op) {
		return nil
	}
	text := fmt.Sprintf("%s acknowledged %s at %s, ", s.name(reply.Node), request(op), moment(max(reply.At, reply.Left)))
	isRead := s.matcher.onlyReads(op) || op.invoke.Type == "get" || op.invoke.Type == "read"
	switch {
	case len(written) == 0 && isRead: // a later write merely names the key that was read, or caches the reply
		return nil
	case len(written) == 0:
		text += "before any node had written it to disk."
	case len(durable) > 0:
		text += fmt.Sprintf("when it was durable only on %s, of the %d nodes that keep %s.",
			s.list(safe), len(replicas), fileName(first.Name))
	case s.syncState(written[0]) == syncedInVain:
		text += fmt.Sprintf("when it was not durable on %s: %s.", s.name(written[0].Node), lossReason(s.fate(written[0])))
	case !slices.ContainsFunc(written, func(w *trace.Event) bool { return s.syncState(w) == synced || s.syncState(w) == interrupted }):
		text += fmt.Sprintf("when it was not durable: %s had written it without an fsync.", s.list(lanesOf(written, nodeOf)))
	default:
		text += fmt.Sprintf("before the fsync of %s had completed.", s.list(lanesOf(written, nodeOf)))
	}
	return &observation{text, append(written, reply)}
}

// writtenForEarlierAttempt reports whether a node wrote the request before the operation started, for an attempt that got no
// answer. A node may then acknowledge the operation without a new write.
func (s *slice) writtenForEarlierAttempt(op *operation) bool {
	signature := s.matcher.signature(op)
	attempts := s.matcher.attempts(signature.fields)
	i := slices.IndexFunc(attempts, func(o *operation) bool { return !o.ok() })
	return i >= 0 && slices.ContainsFunc(s.between(attempts[i].invoke.ID, op.invoke.ID), func(e trace.Event) bool {
		if e.Kind != nodes.ActionWrite || !s.matcher.carries(&e, signature) {
			return false
		}
		fate := s.fate(&e)
		return fate != nil && fate.Kind == nodes.ActionSynced
	})
}

// writersOf returns the nodes that write to a log or file of that name.
func (s *slice) writersOf(name string) (lanes []string) {
	for i := range s.Events {
		if e := &s.Events[i]; e.Kind == nodes.ActionWrite && e.Name == name && !slices.Contains(lanes, e.Node) {
			lanes = append(lanes, e.Node)
		}
	}
	return lanes
}

// complaint notices that a node did nothing with a message that contained a request, except to write to its log.
func (s *slice) complaint(op *operation) *observation {
	if s.Source == trace.GoPrograms {
		return nil
	}
	for _, send := range append(op.ofKind(nodes.ActionSend, s.horizon), op.own...) {
		for _, receive := range s.effects(send, nodes.ActionReceive) {
			lines := s.effects(receive, trace.Log)
			if len(lines) == 0 || len(s.effects(receive, nodes.ActionSend, nodes.ActionWrite)) > 0 || !s.events[lines[0].ID] {
				continue
			}
			if s.hasGap(receive.At, lines[len(lines)-1].At) {
				continue
			}
			return &observation{fmt.Sprintf("%s received %s in a message of type %s, and sent nothing in response. It logged: %s",
				s.name(receive.Node), request(op), send.Type, clip(logMessage(lines[len(lines)-1]), maxContent)), []*trace.Event{send, lines[len(lines)-1]}}
		}
	}
	return nil
}

// lacked reports whether the trace shows that the request of an operation had not reached a node before an event.
func (s *slice) lacked(op *operation, node string, at *trace.Event) bool {
	for _, e := range slices.Concat(op.own, op.carriers) {
		for _, seen := range append(s.effects(e, nodes.ActionReceive), e) {
			if seen.Node == node && seen.ID < at.ID && seen.Kind != nodes.ActionDrop {
				return false
			}
		}
	}
	groups, types := scopeOf(op.carriers).groups, map[string]bool{}
	for _, e := range op.carriers {
		types[e.Type] = true
	}
	received := func(e *trace.Event) bool {
		group := s.Content(e).Group
		return e.Kind == nodes.ActionReceive && e.Node == node && !isClient(e.Peer) && (group == "" || slices.Contains(groups, group))
	}
	// A message of another type about the same key, such as a change-feed event, may deliver the effect of the request.
	events := s.between(op.invoke.ID, at.ID)
	for i := range events {
		sent := s.Content(&events[i])
		if received(&events[i]) && !types[sent.Type] && slices.ContainsFunc(sent.Keys, op.names) {
			return false
		}
	}
	return !s.mayHide(op, at, received)
}

// repeatedRequest detects that a request was resent and then written to the same log a second time, unless replies show that
// the second write had no effect.
func (s *slice) repeatedRequest(op *operation) *observation {
	if s.matcher.onlyReads(op) {
		return nil
	}
	var all []*trace.Event // of all attempts
	for _, attempt := range s.ops {
		if attempt.invoke.Body == op.invoke.Body {
			all = append(all, slices.Concat(attempt.own, attempt.carriers)...)
		}
	}
	slices.SortFunc(all, byID)
	fields := s.matcher.fields(op)
	whole := func(e *trace.Event) bool {
		has := slices.Concat(objects(e.Body)...)
		return !slices.ContainsFunc(fields, func(f field) bool { return !slices.Contains(has, f) })
	}
	// A vote or a reply that only names the request is neither a copy of it nor a retry.
	all = slices.DeleteFunc(all, func(e *trace.Event) bool { return !isClient(e.Node) && !whole(e) })
	type place struct{ node, name, typ string }
	firsts, resent := map[place][]*trace.Event{}, s.resends(all)
	for _, second := range all {
		if second.Kind != nodes.ActionWrite {
			continue
		}
		at, stage := place{second.Node, second.Name, second.Type}, s.stage(second)
		i := slices.IndexFunc(firsts[at], func(e *trace.Event) bool { return stage == "" || cmp.Or(s.stage(e), stage) == stage })
		if i < 0 {
			firsts[at] = append(firsts[at], second)
			continue
		}
		first := firsts[at][i]
		between := within(resent, first.ID, second.ID)
		if len(between) == 0 || s.listedOnce(op, second) {
			continue
		}
		again := between[max(0, slices.IndexFunc(between, func(e *trace.Event) bool { return isClient(e.Node) }))]
		return &observation{fmt.Sprintf("%s was sent again by %s at %s. The request was written to %s twice: at %s and at %s.",
			sentence(request(op)), s.name(again.Node), moment(again.At), fileName(first.Name), moment(first.At), moment(second.At)),
			[]*trace.Event{first, again, second}}
	}
	return nil
}

// listedOnce reports whether the replies after an event show that a request took effect only once: a list has a value that
// identifies the request, and no list has that value twice.
func (s *slice) listedOnce(op *operation, after *trace.Event) (once bool) {
	values := slices.DeleteFunc(slices.Concat(objects(op.invoke.Body)...), func(f field) bool {
		return !isValue(f) || !s.matcher.isUnique(f)
	})
	for _, read := range s.ops {
		if !read.ok() || read.end.ID < after.ID {
			continue
		} else if read.end.IsCut() {
			return false
		}
		for _, object := range objects(read.end.Body) {
			for i, f := range object {
				if !slices.ContainsFunc(values, func(v field) bool { return v.value == f.value }) {
					continue
				} else if slices.Contains(object[:i], f) {
					return false
				}
				once = once || i > 0 && object[i-1].name == f.name
			}
		}
	}
	return once
}

// resends returns the messages among the events whose sender had sent a message of that type earlier, in another handler.
func (s *slice) resends(events []*trace.Event) (again []*trace.Event) {
	type stream struct{ node, typ, group string }
	firsts := map[stream]*trace.Event{}
	for _, e := range events {
		switch key := (stream{e.Node, e.Type, e.Group}); {
		case e.Kind != nodes.ActionSend || s.writtenBy(e):
		case firsts[key] == nil:
			firsts[key] = e
		case firsts[key].At < e.At:
			again = append(again, e)
		}
	}
	return again
}

// writtenBy reports whether the handler that sent a message also wrote to disk, as a leader that replicates an entry does.
func (s *slice) writtenBy(send *trace.Event) bool {
	cause := s.Event(send.Cause)
	return cause != nil && len(s.effects(cause, nodes.ActionWrite)) > 0
}

// undelivered notices that all messages which should have brought a request to some nodes were lost.
func (s *slice) undelivered(op *operation) *observation {
	var drops []*trace.Event
	for _, send := range op.ofKind(nodes.ActionSend, s.horizon) {
		for _, drop := range s.effects(send, nodes.ActionDrop) {
			if s.events[drop.ID] && !slices.ContainsFunc(drops, func(d *trace.Event) bool { return d.Node == drop.Node }) {
				drops = append(drops, drop)
			}
		}
	}
	end := s.Event(s.horizon)
	if drops = slices.DeleteFunc(drops, func(d *trace.Event) bool { return !s.lacked(op, d.Node, end) }); len(drops) == 0 {
		return nil
	}
	return &observation{sentence(fmt.Sprintf("%s had not reached %s by %s: %s when %s sent it at %s.", request(op),
		s.list(lanesOf(drops, nodeOf)), moment(end.At), drops[0].Detail, s.name(drops[0].Peer), moment(s.Content(drops[0]).At))), drops[:1]}
}

// unanswered notices that a running node received a request and never replied.
func (s *slice) unanswered(op *operation) *observation {
	if op.related || op.end == nil || op.ok() || slices.ContainsFunc(op.own, func(e *trace.Event) bool { return isClient(e.Peer) && e.Kind == nodes.ActionSend }) {
		return nil
	}
	i := slices.IndexFunc(op.own, func(e *trace.Event) bool { return e.Kind == nodes.ActionReceive })
	if i < 0 || s.band(trace.DownBand, op.own[i].Node, op.end.At) != nil || s.hasGap(op.own[i].At, s.End) {
		return nil
	}
	return &observation{fmt.Sprintf("%s received %s at %s and never replied.", s.name(op.own[i].Node), request(op), moment(op.own[i].At)),
		[]*trace.Event{op.own[i], op.end}}
}

// overlap detects that a node wrote a request to a log while an earlier request in that log was still unanswered, and that
// both succeeded. It ignores reads and plain writes, because they check no condition that the other request could change.
func (s *slice) overlap(op *operation) *observation {
	mayRace := func(op *operation) bool {
		all := s.matcher.accesses(op)
		plain := len(all) == 1 && slices.ContainsFunc(all[0].fields, isValue)
		return op.ok() && writes(op) && !plain && !s.matcher.storesNothing(op)
	}
	for _, other := range s.ops {
		if other.invoke.Body == op.invoke.Body || !mayRace(op) || !mayRace(other) {
			continue
		}
		mine, theirs := op.firstWrite(), other.firstWrite()
		if mine.Name == theirs.Name && theirs.ID <= mine.ID && mine.ID < cmp.Or(s.reply(other), other.end).ID {
			return &observation{fmt.Sprintf("Two concurrent requests both succeeded: %s wrote %s to %s before %s had been answered.",
				s.name(mine.Node), request(op), fileName(mine.Name), request(other)), []*trace.Event{theirs, mine}}
		}
	}
	return nil
}

// restartBetween detects that the node which answered the last operation had restarted since an earlier operation
// started.
func (s *slice) restartBetween(op *operation) *observation {
	last := s.ops[len(s.ops)-1]
	if op == last || last.end == nil {
		return nil
	}
	on := func(kind trace.Kind) func(*trace.Event) bool {
		return func(e *trace.Event) bool { return e.Kind == kind && e.Node == s.replier(last) }
	}
	crash, boot := s.previous(last.end.ID, on(nodes.ActionCrash)), s.previous(last.end.ID, on(nodes.ActionBoot))
	if crash == nil || boot == nil || crash.ID < op.invoke.ID || boot.ID < crash.ID {
		return nil
	}
	text := fmt.Sprintf("%s, which gave the last reply, had crashed at %s (%s) and restarted at %s.",
		s.name(crash.Node), moment(crash.At), crash.Detail, moment(boot.At))
	write := func(e *trace.Event) bool { return e.Kind == nodes.ActionWrite && !isSnapshot(e) }
	signature := s.matcher.signature(op)
	recognizable := signature.attempts > 0 && (!s.matcher.raw || slices.ContainsFunc(signature.fields, distinctive))
	if unsaved := s.unsavedText(op, crash, boot, last.end); unsaved != "" {
		text += unsaved
	} else if s.hasDisks() && recognizable && op.ok() && !writes(op) && !s.mayHide(op, last.end, write) {
		text += " No disk write was found that contains " + request(op) + "."
	}
	return &observation{text, []*trace.Event{crash, boot}}
}

// replier returns the node that replied to an operation. A client may get its reply from another node than the one that lab
// gave it.
func (s *slice) replier(op *operation) string {
	if reply := s.reply(op); reply != nil {
		return reply.Node
	}
	return op.last().Peer
}
