package explain

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file recognizes elections by the shape of the traffic, because a user's program reports no leaders and chooses its
// own message names. A leader broadcasts again and again in one term. A candidate sends a broadcast of another type before
// that, in the same term.

// An election is the attempt of one node to become the leader in one term.
type election struct {
	candidate, group string
	term             field          // empty if the messages are not readable
	requests         []*trace.Event // the requests for votes; nil if the messages are not readable
	won              *trace.Event   // the Leader event, or else the first message as the leader; nil if the candidate lost
	announcement     []*trace.Event // the first broadcast as the leader
}

// victory returns the events that show that the candidate won.
func (e *election) victory() []*trace.Event {
	if e.won.Kind == trace.Leader {
		return []*trace.Event{e.won}
	}
	return e.announcement
}

// announces reports whether a message is the only sign that its sender has won an election.
func (x *index) announces(send *trace.Event) bool {
	return slices.ContainsFunc(x.electionCache, func(e *election) bool { return e.won != nil && slices.Contains(e.victory(), send) })
}

func (e *election) start() *trace.Event {
	if len(e.requests) > 0 {
		return e.requests[0]
	}
	return e.won
}

// involves reports whether a node is the candidate or may be a voter.
func (e *election) involves(node string) bool {
	return node == e.candidate || e.requests == nil || slices.Contains(lanesOf(e.requests, peerOf), node)
}

// A broadcast holds the messages of one type that a node sends to several nodes at about the same time.
type broadcast struct {
	sends   []*trace.Event
	numbers map[string]string // of the first message, by name
}

// A member is a node in one consensus group.
type member struct{ node, group string }

// A stream stands for the messages of one type from one member.
type stream struct {
	member
	typ string
}

func (b *broadcast) sender() member { return member{b.sends[0].Node, b.sends[0].Group} }
func (b *broadcast) kind() string   { return b.sends[0].Type }

// elections returns all elections of the trace, in the order of their start.
func (x *index) elections() []*election {
	if x.electionCache == nil {
		x.electionCache = x.withLeaderEvents(x.campaigns())
	}
	return x.electionCache
}

// campaigns returns the elections that the messages show, in the order of their start.
func (x *index) campaigns() (all []*election) {
	broadcasts, samples := x.broadcasts()
	term := termName(broadcasts, samples)
	broadcasts = slices.DeleteFunc(broadcasts, func(b *broadcast) bool { return b.numbers[term] == "" })
	leading, current := leaderTypes(broadcasts, term), map[member]*election{}
	if leading == nil {
		return nil
	}
	for _, b := range broadcasts {
		from, now := b.sender(), field{name: term, value: b.numbers[term]}
		e := current[from]
		open := e != nil && e.won == nil && e.term == now
		switch {
		case leading[b.kind()]:
			if open {
				e.won, e.announcement = b.sends[0], b.sends
			}
		case open && e.requests[0].Type == b.kind(): // a retransmission
			e.requests = append(e.requests, b.sends...)
		case open: // the vote after a pre-vote
			e.requests = b.sends
		default:
			current[from] = &election{candidate: from.node, group: from.group, term: now, requests: b.sends}
			all = append(all, current[from])
		}
	}
	slices.SortFunc(all, func(a, b *election) int { return byID(a.start(), b.start()) }) // a vote may come long after its pre-vote
	return all
}

// broadcasts returns the broadcasts between nodes, and the first message of each type.
func (x *index) broadcasts() (all []*broadcast, samples map[string]*trace.Event) {
	const within = 20 * time.Millisecond
	last, samples := map[stream]*broadcast{}, map[string]*trace.Event{}
	for i := range x.Events {
		e := &x.Events[i]
		if e.Kind != nodes.ActionSend || isClient(e.Node) || isClient(e.Peer) || e.Node == e.Peer {
			continue
		}
		samples[e.Type] = cmp.Or(samples[e.Type], e)
		key := stream{member{e.Node, e.Group}, e.Type}
		b := last[key]
		if b == nil || e.At-b.sends[0].At > within || slices.ContainsFunc(b.sends, func(o *trace.Event) bool { return o.Peer == e.Peer }) {
			b = &broadcast{}
			last[key], all = b, append(all, b)
		}
		b.sends = append(b.sends, e)
	}
	unasked := func(e *trace.Event) bool { cause := x.Event(e.Cause); return cause == nil || cause.Peer != e.Peer }
	all = slices.DeleteFunc(all, func(b *broadcast) bool { return len(b.sends) < 2 || !slices.ContainsFunc(b.sends, unasked) })
	for _, b := range all {
		b.numbers = numbersOf(b.sends[0])
	}
	return all, samples
}

// numbersOf returns the outermost number of each name in a message. The JSON may follow other text, such as HTTP headers.
func numbersOf(e *trace.Event) map[string]string {
	numbers := map[string]string{}
	for _, object := range objects(e.Body[max(0, strings.IndexByte(e.Body, '{')):]) {
		for _, f := range object {
			if f.isNumber() && numbers[f.name] == "" {
				numbers[f.name] = f.value
			}
		}
	}
	return numbers
}

// termName returns the name of the field that holds the term, ballot or view, or "". That number occurs in several types of
// broadcast and rarely changes. Of several such numbers, it is the one that most types of message have.
func termName(broadcasts []*broadcast, samples map[string]*trace.Event) string {
	type usage struct {
		types                 map[string]bool
		last                  map[member]string
		count, changes, score int
	}
	usages := map[string]*usage{}
	for _, b := range broadcasts {
		for name, value := range b.numbers {
			if usages[name] == nil {
				usages[name] = &usage{types: map[string]bool{}, last: map[member]string{}}
			}
			u := usages[name]
			if before := u.last[b.sender()]; before != "" && before != value {
				u.changes++
			}
			u.count++
			u.types[b.kind()], u.last[b.sender()] = true, value
		}
	}
	maps.DeleteFunc(usages, func(_ string, u *usage) bool { return len(u.types) < 2 || 2*u.changes > u.count })
	if len(usages) == 0 {
		return ""
	} else if usages["term"] != nil {
		return "term"
	}
	for _, e := range samples {
		for name := range numbersOf(e) {
			if u := usages[name]; u != nil {
				u.score++
			}
		}
	}
	return slices.MaxFunc(slices.Sorted(maps.Keys(usages)), func(a, b string) int {
		return cmp.Or(usages[a].score-usages[b].score, usages[a].changes-usages[b].changes)
	})
}

// leaderTypes returns the types of broadcast that only leaders send: the type that nodes repeat most often within a term, and
// each type that mostly follows it in the same term. It returns nil if terms are too short to have a leader, or if more than
// two nodes would lead an average term, as in gossip.
func leaderTypes(broadcasts []*broadcast, term string) map[string]bool {
	counts, repeats, last, commonest := map[string]int{}, map[string]int{}, map[stream]string{}, ""
	for _, b := range broadcasts {
		key := stream{b.sender(), b.kind()}
		if counts[b.kind()]++; last[key] == b.numbers[term] {
			repeats[b.kind()]++
		}
		if last[key] = b.numbers[term]; repeats[b.kind()] > repeats[commonest] {
			commonest = b.kind()
		}
	}
	if 2*repeats[commonest] <= counts[commonest] {
		return nil
	}
	led, following, leading := map[member]string{}, map[string]int{}, map[string]bool{}
	terms, reigns := map[[2]string]bool{}, 0
	for _, b := range broadcasts {
		if b.kind() == commonest && led[b.sender()] != b.numbers[term] {
			led[b.sender()] = b.numbers[term]
			terms[[2]string{b.sender().group, b.numbers[term]}] = true
			reigns++
		}
		if led[b.sender()] == b.numbers[term] {
			following[b.kind()]++
			leading[b.kind()] = 2*following[b.kind()] > counts[b.kind()]
		}
	}
	if reigns > 2*len(terms) && term != "term" {
		return nil
	}
	return leading
}

// withLeaderEvents merges the trace's Leader events into the elections. The result is not nil.
func (x *index) withLeaderEvents(campaigns []*election) []*election {
	all, latest, next := append([]*election{}, campaigns...), map[member]*election{}, 0
	for i := range x.Events {
		event := &x.Events[i]
		if event.Kind != trace.Leader {
			continue
		}
		for ; next < len(campaigns) && campaigns[next].start().ID < event.ID; next++ {
			latest[member{campaigns[next].candidate, campaigns[next].group}] = campaigns[next]
		}
		leader := member{event.Node, event.Group}
		if e := latest[leader]; e == nil || event.At-e.start().At > aftermath {
			all = append(all, &election{candidate: event.Node, group: event.Group, won: event})
		} else if e.won == nil || x.exactCauses() { // a poll finds the leader only later
			e.won = event
		}
		delete(latest, leader)
	}
	slices.SortStableFunc(all, func(a, b *election) int { return byID(a.start(), b.start()) })
	return all
}

// victories returns the elections that were won before an event, in the order of their end.
func (x *index) victories(before trace.ID) []*election {
	won := slices.DeleteFunc(slices.Clone(x.elections()), func(e *election) bool { return e.won == nil || e.won.ID >= before })
	slices.SortStableFunc(won, func(a, b *election) int { return byID(a.won, b.won) })
	return won
}

// outdatedBy reports whether another election has a higher term. A delayed vote can make a node win such an old term.
func (e *election) outdatedBy(other *election) bool {
	term, err := strconv.ParseFloat(e.term.value, 64)
	otherTerm, otherErr := strconv.ParseFloat(other.term.value, 64)
	return err == nil && otherErr == nil && term < otherTerm
}

// predecessor returns the node that the winner of an election replaced as the leader, or "".
func (x *index) predecessor(e *election) string {
	for _, earlier := range slices.Backward(x.victories(e.won.ID)) {
		if earlier.group == e.group && e.involves(earlier.candidate) {
			if e.outdatedBy(earlier) {
				break
			}
			return earlier.candidate
		}
	}
	return ""
}

// mayAnswer reports whether an event is a message in the opposite direction of a request for votes, and no such request itself.
func mayAnswer(e, request *trace.Event) bool {
	back := e.Kind == nodes.ActionSend && e.Node == request.Peer && e.Peer == request.Node
	return back && e.Group == request.Group && e.Type != request.Type
}

// answerTo returns the message with which the receiver of a request answered it, or nil if none can be identified.
func (x *index) answerTo(request *trace.Event) *trace.Event {
	const patience = 100 * time.Millisecond
	answers := func(e *trace.Event) bool { return mayAnswer(e, request) }
	for _, receive := range x.effects(request, nodes.ActionReceive) {
		if effects := x.effects(receive); slices.ContainsFunc(effects, answers) {
			return effects[slices.IndexFunc(effects, answers)]
		}
		e := x.following(receive.ID, func(e *trace.Event) bool { return answers(e) || e.At-receive.At > patience })
		if e == nil || !answers(e) {
			continue
		}
		// A voter may answer only when its vote is on disk.
		if cause := x.Event(e.Cause); !x.exactCauses() || cause != nil && cause.Kind == nodes.ActionSynced {
			return e
		}
	}
	return nil
}

// mayHaveAnswered reports whether a voter received one of the requests, and then sent the candidate a possible answer
// before an event. It is also true if the trace has a gap there.
func (x *index) mayHaveAnswered(e *election, voter string, before *trace.Event) bool {
	for _, request := range e.requests {
		if received := x.effects(request, nodes.ActionReceive); request.Peer == voter && len(received) > 0 {
			return x.hasGap(request.At, before.At) || slices.ContainsFunc(x.between(received[0].ID, before.ID), func(m trace.Event) bool {
				return mayAnswer(&m, request)
			})
		}
	}
	return x.hasGap(e.start().At, before.At)
}
