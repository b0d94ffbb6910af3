package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file has the findings about changes of leader, and about the votes that decided them.

const (
	maxQuote     = 110 // characters of a message that a finding quotes
	maxElections = 3   // in one finding
)

// quote returns the type and the text of a message, for a finding.
func quote(e *trace.Event) string { return clip(content(e), maxQuote) }

// copies returns the events before "until" that show a request in the group of an election: its writes or, if the trace has
// none, its messages.
func (op *operation) copies(e *election, until trace.ID) []*trace.Event {
	kind := nodes.ActionSend
	if writes(op) {
		kind = nodes.ActionWrite
	}
	return slices.DeleteFunc(op.ofKind(kind, until), func(c *trace.Event) bool { return c.Group != e.group || !e.involves(c.Node) })
}

// holds reports whether the trace shows that a node had written or received a request before an event.
func (s *slice) holds(op *operation, e *election, node string, until trace.ID) bool {
	return slices.ContainsFunc(op.copies(e, until), func(c *trace.Event) bool {
		arrived := func(r *trace.Event) bool { return r.Node == node && r.ID < until }
		return c.Node == node || slices.ContainsFunc(s.effects(c, nodes.ActionReceive), arrived)
	})
}

// leaderWithoutWrite detects that a node became the leader although it lacked a request that another leader acknowledged.
func (s *slice) leaderWithoutWrite(op *operation) *observation {
	if !op.ok() || op.inferred || !writes(op) && s.matcher.storesNothing(op) { // a leader needs no earlier reads
		return nil
	}
	for _, e := range s.victories(s.horizon) {
		if len(op.copies(e, e.won.ID)) == 0 || s.holds(op, e, e.candidate, max(e.won.ID, op.end.ID)) {
			continue
		}
		if s.predecessor(e) == "" && e.won.ID < op.end.ID { // the first leader need not have a request that is under way
			continue
		}
		stores := func(w *trace.Event) bool {
			return w.Kind == nodes.ActionWrite && w.Node == e.candidate && w.Group == e.group
		}
		if !s.lacked(op, e.candidate, e.won) && (!writes(op) || s.mayHide(op, e.won, stores)) {
			continue
		}
		o := s.takeover(e)
		o.text += fmt.Sprintf(", although it did not have %s, which was acknowledged at %s.", request(op), moment(op.end.At))
		s.describeVotes(o, e, op)
		return o
	}
	return nil
}

// leaderChange detects the last change of leader between a write and the violation. It also detects that the node which
// took the write or answered the last operation had been replaced earlier.
func (s *slice) leaderChange(op *operation) *observation {
	var answerer string
	last := s.ops[len(s.ops)-1]
	if answer := s.answer(last); answer != nil {
		answerer = answer.Node
	}
	superseded := map[string]bool{} // groups in which a later election precedes the write too
	for _, e := range slices.Backward(s.victories(s.horizon)) {
		copies := op.copies(e, s.horizon)
		if len(copies) == 0 || superseded[e.group] {
			continue
		}
		first, former := copies[0], s.predecessor(e)
		superseded[e.group] = e.won.ID < first.ID
		acts := func(a *trace.Event) bool {
			return a.ID > max(e.won.ID, last.invoke.ID) && (a.Node == e.candidate || a.Node == former) && (a.Group == e.group || isClient(a.Peer))
		}
		if former == "" || former == e.candidate || !slices.ContainsFunc(s.sorted(), acts) {
			continue
		}
		if s.described[e] {
			return nil
		}
		o := s.takeover(e)
		switch {
		case first.ID < e.won.ID:
			o.text += fmt.Sprintf(", %s after %s had taken %s.", span(e.won.At-first.At), s.name(first.Node), request(op))
		case former == first.Node && e.won.Kind == nodes.ActionSend:
			o.text += fmt.Sprintf(". %s still took %s %s later.", sentence(s.name(former)), request(op), span(first.At-e.won.At))
		case former == answerer && (s.alone(last) || s.lacked(op, former, s.Event(s.horizon))):
			o.text += fmt.Sprintf(". %s still answered the last request.", sentence(s.name(former)))
		default:
			continue
		}
		s.describeVotes(o, e, op)
		return o
	}
	return nil
}

// electionsAt describes the elections that were under way at the times that a violation names, among the nodes that it
// names. It is for violations that cite no operation.
func (s *slice) electionsAt(in incident) (all []observation) {
	const recent = time.Second
	for _, at := range in.times[:min(len(in.times), maxMoments)] {
		for _, e := range slices.Backward(s.elections()) {
			age := at + time.Millisecond - e.start().At
			if age < 0 || age > recent || e.requests == nil || !slices.Contains(in.keys, e.candidate) {
				continue
			}
			if !s.described[e] && (e.group == "" || slices.Contains(in.keys, e.group)) {
				o := &observation{}
				s.describeVotes(o, e, nil)
				o.text = strings.TrimSpace(o.text)
				all = append(all, *o)
			}
			break
		}
	}
	return all
}

// isPolled reports whether an event may only show when lab noticed a new leader, and not when that node took over.
func (x *index) isPolled(e *trace.Event) bool { return e.Kind == trace.Leader && !x.exactCauses() }

// takeover starts the finding about an election that was won. Its text lacks the end of the sentence.
func (s *slice) takeover(e *election) *observation {
	change, replaced := "became", "replaced "
	if s.isPolled(e.won) {
		change, replaced = "was found to be", "was found to have replaced "
	}
	if former := s.predecessor(e); former != "" && former != e.candidate {
		change = replaced + s.name(former) + " as"
	}
	text := fmt.Sprintf("At %s, %s %s the %s", moment(e.won.At), s.name(e.candidate), change, leaderOf(e.group))
	if e.term.name != "" {
		text += fmt.Sprintf(" (%s %s)", e.term.name, e.term.value)
	}
	return &observation{text, slices.Clone(e.victory())}
}

// describeVotes adds the votes of an election to a finding, and those for other candidates in the same term. op is the write
// that is at stake, or nil.
func (s *slice) describeVotes(o *observation, e *election, op *operation) {
	if s.described[e] = true; e.requests == nil {
		o.events = append(o.events, s.electionLogLines(e)...)
		return
	}
	rivals := slices.DeleteFunc(slices.Clone(s.elections()), func(r *election) bool {
		irrelevant := r.start().ID > s.horizon || op != nil && r.won == nil
		return r == e || r.term != e.term || r.group != e.group || !e.involves(r.candidate) || irrelevant
	})
	all := append([]*election{e}, rivals[:min(len(rivals), maxElections-1)]...)
	if op == nil { // otherwise the finding has already named the winner
		slices.SortFunc(all, func(a, b *election) int { return byID(a.start(), b.start()) })
	}
	for _, r := range all {
		s.described[r] = true
		o.text += fmt.Sprintf(" %s asked for votes at %s (%s).", sentence(s.name(r.candidate)), moment(r.start().At), quote(r.start()))
		s.describeAnswers(o, r, op)
		if r.won != nil && r.won.ID <= s.horizon && (r != e || op == nil) {
			o.text += fmt.Sprintf(" %s led %s %s from %s.", sentence(s.name(r.candidate)), r.term.name, r.term.value, moment(r.won.At))
			o.events = append(o.events, r.victory()...)
		}
	}
}

// describeAnswers adds the answer of each voter to a finding. Answers that were sent after the victory decided nothing.
func (s *slice) describeAnswers(o *observation, e *election, op *operation) {
	var silent []string
	var answers []*trace.Event
	for _, voter := range lanesOf(e.requests, peerOf) {
		var asked, answer *trace.Event
		for _, r := range e.requests {
			if r.Peer == voter && answer == nil {
				asked, answer = r, s.answerTo(r)
			}
		}
		o.events = append(o.events, asked)
		if answer == nil || e.won != nil && answer.ID > e.won.ID {
			if !s.mayHaveAnswered(e, voter, cmp.Or(e.won, s.Event(s.horizon))) {
				silent = append(silent, voter)
			}
			continue
		}
		answers = append(answers, answer)
		o.text += fmt.Sprintf(" %s%s answered (%s).", sentence(s.name(voter)), s.voterState(o, e, op, answer), quote(answer))
	}
	if o.events = append(o.events, answers...); len(silent) > 0 {
		o.text += fmt.Sprintf(" %s had not answered.", sentence(s.list(silent)))
	}
	if e.won == nil {
		return
	}
	// The candidate may have counted a message that was no answer to this request.
	if last := s.Event(e.won.Cause); last != nil && last.Kind == nodes.ActionReceive && !isClient(last.Peer) {
		if sent := s.Content(last); sent.ID < e.start().ID && sent.Group == e.group {
			o.text += fmt.Sprintf(" Just before it led, it received a message that %s had sent before the request, at %s (%s).",
				s.name(last.Peer), moment(sent.At), quote(sent))
			o.events = append(o.events, sent)
		}
	}
}

// voterState returns a clause that says whether a voter had the write, and whether it had restarted since the write or in
// the term. It adds the restart to the finding.
func (s *slice) voterState(o *observation, e *election, op *operation, answer *trace.Event) string {
	var facts []string
	since := e.start().ID
	for _, rival := range s.elections() {
		if rival.term == e.term && rival.group == e.group {
			since = min(since, rival.start().ID)
		}
	}
	if op != nil && s.holds(op, e, answer.Node, answer.ID) {
		if since = min(since, op.invoke.ID); !s.holds(op, e, e.candidate, answer.ID) {
			facts = append(facts, "had received that request")
		}
	}
	boot := s.previous(answer.ID, func(b *trace.Event) bool { return b.ID < since || b.Kind == nodes.ActionBoot && b.Node == answer.Node })
	if boot != nil && boot.ID >= since {
		fact := "had restarted at " + moment(boot.At)
		if boot.Detail == nodes.Replaced.String() {
			fact += " with an empty disk"
		}
		facts, o.events = append(facts, fact), append(o.events, boot)
	}
	if len(facts) == 0 {
		return ""
	}
	return ", which " + strings.Join(facts, " and ") + ","
}

// electionLogLines returns the last log lines on votes before a victory. They stand in for messages that are not readable.
func (s *slice) electionLogLines(e *election) (lines []*trace.Event) {
	const most, before = 5, time.Second
	seen := map[remark]bool{}
	events := s.between(s.lastAt(e.won.At-before), e.won.ID)
	for i := len(events) - 1; i >= 0 && len(lines) < most; i-- {
		line := &events[i]
		if line.Kind == trace.Log && strings.Contains(strings.ToLower(line.Text), "vote") && !seen[remarkOf(line)] {
			seen[remarkOf(line)], lines = true, append(lines, line)
		}
	}
	return lines
}
