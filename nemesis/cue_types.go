package nemesis

import (
	"maps"
	"slices"
	"strings"

	"faultlab/internal/sites"
	"faultlab/nodes"
)

// This file implements the cue "message-type". Most messages of a service are heartbeats, polls and replies, so a fault at a
// random message seldom hits the one write that matters. The cue gives each type of request the same number of turns.

// A messageTypes has the types of message that the services have sent in the fault phase.
type messageTypes struct {
	sent   map[string]int
	sender map[string]nodes.ID // the last one
	tries  map[[2]string]int   // by kind of fault and type
}

// maxTypes limits the memory for the words of binary or encrypted messages, which are random.
const maxTypes = 4096

// learnTypes starts to count the types of message, if the schedule has the cue.
func (c *cuePlayer) learnTypes() {
	cluster, able := c.t.Cluster.(sited)
	waits := func(f Fault) bool {
		return slices.ContainsFunc(slices.Concat(f.When, f.Until), func(text string) bool {
			parsed, _ := parseCue(text)
			return parsed.left[cueType] > 0
		})
	}
	if !able || !slices.ContainsFunc(c.schedule, waits) {
		return
	}
	types := messageTypes{map[string]int{}, map[string]nodes.ID{}, map[[2]string]int{}}
	c.types = types
	cluster.AwaitSites(func(id nodes.ID, e sites.Event) bool {
		if e.Message != "" && (types.sent[e.Message] > 0 || len(types.sent) < maxTypes) {
			types.sent[e.Message]++
			types.sender[e.Message] = id
		}
		return false
	})
}

// chooseType replaces the event "message-type" of a wait by a call site that names one of the least tried types. If the
// cluster shows no types, it waits for any message. The run records the new cue, so a replay needs no counts.
func (c *cuePlayer) chooseType(w *wait) {
	if w.left[cueType] == 0 {
		return
	}
	m, g, kind := c.ahead[0], c.t.Ground, ""
	if len(m.starts) > 0 {
		kind = c.schedule[m.starts[0]].Kind
	}
	names := only(slices.Sorted(maps.Keys(c.types.sent)), func(name string) bool {
		sender := c.types.sender[name]
		_, member := g.Topology.Member(sender)
		// A node that stops before it replies has interrupted no request of its own.
		fits := kind == clog.Name || !strings.HasSuffix(name, sites.Reply)
		return c.types.sent[name] > 1 && member && fits && !g.exempts(kind, sender) // a random name does not repeat
	})
	event := cueAnyMessage
	if len(names) > 0 {
		r := seed{uint64(c.t.Now())}.stream(cueType)
		r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
		cost := func(name string) int {
			if strings.HasSuffix(name, sites.Reply) { // its caller has usually given up when a late reply arrives
				return 2*c.types.tries[[2]string{kind, name}] + 1
			}
			return c.types.tries[[2]string{kind, name}]
		}
		name := slices.MinFunc(names, func(a, b string) int { return cost(a) - cost(b) })
		c.types.tries[[2]string{kind, name}]++
		event = sites.Pattern{Before: true, Call: sites.Send, Target: name}.String()
	}
	w.text = strings.Join(append([]string{event}, w.others...), " or ")
	w.cue, _ = parseCue(w.text)
	*m.recordOf(w) = w.text
}
