package nemesis

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/internal/sites"
	"faultlab/nodes"
)

// This file has the grammar and the rules of cues; see [Fault.When].

// The events that a cue can count. The first three need only clients, and the others need a [Watched] cluster.
const (
	cueAck       = "ack"        // a node that is not cut off acknowledges a write that was sent during the wait
	cueRead      = "read"       // a client sends a read to a node that is cut off, or to any node if none is
	cueCaughtUp  = "caught-up"  // no node is behind the highest position that was known when the wait began
	cueMessage   = "message"    // a node sends a message that can arrive
	cueCandidate = "candidate"  // one more node other than the leader broadcasts
	cueNewLeader = "new-leader" // see [traffic]
	cueFsync     = "fsync"      // an fsync is about to start
	cueSite      = "site"       // a call at one of the least tried sites; also the event of a sites.Pattern

	cueAnyMessage = "any-message"  // like cueMessage, but also a message to or from a helper
	cueType       = "message-type" // a service is about to send a message of one of the least tried types
	cueRejoined   = "rejoined"     // each member of a group that lost its data has announced that it is a voter again
)

// atTarget follows an event that counts only at the nodes of the faults that it starts or ends.
const atTarget = " at target"

func cueEvents() []string {
	return []string{
		cueAck, cueRead, cueCaughtUp, cueMessage, cueAnyMessage, cueCandidate, cueNewLeader, cueFsync, cueSite,
		cueType, rareEvent, RareFile, cueRejoined,
	}
}

// The values of [Fault.Assume], besides [Leader].
const (
	assumeActor  = "actor"
	assumeSender = "sender"
	assumeSame   = "same"
)

// A cue is the parsed form of "new-leader or 6 acks or 3s".
type cue struct {
	left    map[string]int // by event, how many more of them complete the cue
	timeout time.Duration  // 0: none

	site   *sites.Pattern // selects the events that count as cueSite; nil if the sweep does
	others []string       // the choices besides that of cueSite or cueType
}

var cueSeparator = regexp.MustCompile(`(?i) or `)

func parseCue(text string) (cue, error) {
	c := cue{left: map[string]int{}}
	choices := cueSeparator.Split(strings.Join(strings.Fields(text), " "), -1)
	for _, choice := range choices {
		if err := c.addChoice(choice); err != nil {
			return c, fmt.Errorf("%q is not a cue: %w", brief(text), err)
		}
	}
	if len(choices) > len(c.others)+1 {
		return c, fmt.Errorf("%q is not a cue: it may wait for only one call site", brief(text))
	}
	return c, nil
}

// addChoice adds a duration or an event, whose words are separated by single spaces.
func (c *cue) addChoice(choice string) error {
	if d, err := time.ParseDuration(strings.ToLower(choice)); err == nil && 0 < d && d <= 24*time.Hour {
		c.timeout, c.others = d, append(c.others, choice)
		return nil
	}
	text, where := choice, ""
	if end := len(text) - len(atTarget); end > 0 && strings.EqualFold(text[end:], atTarget) {
		text, where = text[:end], atTarget
	}
	count, event, counted := strings.Cut(text, " ")
	if !counted || sites.StartsPattern(count) {
		count, event = "1", text
	}
	n, ok := number(count, 1, 1<<30)
	if first, _, _ := strings.Cut(event, " "); ok && sites.StartsPattern(first) {
		pattern, err := sites.ParsePattern(event)
		c.site, c.left[cueSite+where] = &pattern, n
		return err
	}
	switch event = strings.TrimSuffix(strings.ToLower(event), "s"); {
	case !ok || !slices.Contains(cueEvents(), event):
		return fmt.Errorf(`write "3 acks or 2s", with the events %s`, strings.Join(cueEvents(), ", "))
	case (event == cueCaughtUp || event == cueRejoined) && where != "":
		return fmt.Errorf("%s always waits for all nodes", event)
	case event == cueType && where != "":
		return fmt.Errorf("%s always waits for any node", event)
	case (event == cueSite || event == cueRejoined || event == cueType) && n > 1:
		return fmt.Errorf("%s takes no count", event)
	case event != cueSite && event != cueType:
		c.others = append(c.others, choice)
	}
	c.left[event+where] = n
	return nil
}

// Cued reports whether the times or the targets of s depend on the course of the run; see [Fault.When].
func (s Schedule) Cued() bool {
	return slices.ContainsFunc(s, func(f Fault) bool { return len(f.When)+len(f.Until) > 0 || f.Assume != "" })
}

// needsTraffic reports whether f has a cue that clients cannot observe.
func (f Fault) needsTraffic() bool {
	return slices.ContainsFunc(slices.Concat(f.When, f.Until), func(text string) bool {
		c, _ := parseCue(text)
		for _, event := range []string{cueAck, cueRead, cueCaughtUp} {
			delete(c.left, event)
			delete(c.left, event+atTarget)
		}
		return len(c.left) > 0
	})
}

// needsSites reports whether f has a cue that waits for a call site.
func (f Fault) needsSites() bool {
	return slices.ContainsFunc(slices.Concat(f.When, f.Until), func(text string) bool {
		c, _ := parseCue(text)
		return c.left[cueSite]+c.left[cueSite+atTarget] > 0
	})
}

// validateCued returns an error if f cannot be part of a schedule with cues. A fault that destroys synced data can:
// [Schedule.Excess] checks the time for its rebuild, first as planned and then as played.
func (f Fault) validateCued(g Ground) error {
	for _, text := range slices.Concat(f.When, f.Until) {
		if _, err := parseCue(text); err != nil {
			return err
		}
	}
	role, id, _ := strings.Cut(f.Assume, "=")
	_, member := g.Topology.Member(nodes.ID(id))
	bound := member && slices.Contains([]string{Leader, assumeActor, assumeSender}, role)
	switch {
	case !bound && f.Assume != "" && f.Assume != assumeSame:
		return fmt.Errorf(`cannot assume %q: use leader=NODE, actor=NODE, sender=NODE or same`, brief(f.Assume))
	case f.Step != nil:
		return errors.New(`a plan with cues cannot have a "step": use "when"`)
	case g.hasTimetable(f):
		return errors.New("a plan with cues cannot have this fault, because its parts need a fixed duration")
	}
	return nil
}

// hasTimetable reports whether f has parts that are spread over its duration.
func (g Ground) hasTimetable(f Fault) bool {
	if f.Kind == Custom {
		return slices.ContainsFunc(g.services().Faults[f.Form], func(a Action) bool { return a.Fault != "" || a.After > 0 })
	}
	k, _ := Find(f.Kind)
	killsLater := f.Starvation != nil && f.Starvation.Kill
	return killsLater || k.operates() || f.Kind == restartAll.Name || f.Kind == upgrade.Name
}
