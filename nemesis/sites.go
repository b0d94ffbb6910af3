package nemesis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/internal/sites"
	"faultlab/nodes"
)

// This file makes cues and steps wait for calls at call sites; see package sites.

// sited is a cluster that reports the call sites of its programs. Package gosim documents the methods.
type sited interface {
	Sites() []*sites.Site
	AwaitSites(found func(nodes.ID, sites.Event) (enough bool)) (cancel func())
	CountTry(id nodes.ID, f sites.Fault)
}

const (
	sitePrefix = "site="     // of the name of a Step that waits for a sites.Pattern
	rareSite   = "rare-site" // the wildcard for calls at a site that has had none for Rarely

	noSites = "only Linux programs in the simulator report call sites: use a compose file, or a program from lab build"
)

// siteClass returns the class under which f counts as a try of a site, or "".
func (f Fault) siteClass() sites.Fault {
	switch {
	case f.Kind == kill.Name && !f.Graceful:
		return sites.Kill
	case f.Kind == powerLoss.Name:
		return sites.PowerLoss
	case f.Kind == stall.Name:
		return sites.Stall
	case f.Kind == reset.Name:
		return sites.Reset
	case f.Damage != nil && f.Damage.Form == nodes.Full:
		return sites.FullDisk
	case f.Damage != nil && f.Damage.Form == nodes.FailedFsync:
		return sites.FailedSync
	}
	return ""
}

// countTry records an injected fault in the cluster's table of sites.
func (t Target) countTry(f Fault, w Strike) {
	c, able := t.Cluster.(sited)
	if class := f.siteClass(); able && class != "" {
		for _, id := range w.Nodes {
			c.CountTry(id, class)
		}
	}
}

// awaitSite makes a wait count the events of its site. For the cue "site", it lets the sweep select an event, and records
// a cue that names that event. The record therefore replays without the sweep.
func (c *cuePlayer) awaitSite(w *wait) {
	cluster, able := c.t.Cluster.(sited)
	event := cueSite
	if w.left[event] == 0 {
		event += atTarget
	}
	if !able || w.left[event] == 0 {
		return
	}
	m := c.ahead[0]
	record := m.recordOf(w)
	triggers := len(w.rest) == 0 // otherwise the record may lack the cue, so its event must leave no trace
	class := c.nextClass(triggers)
	var sweep *sites.Wait
	if w.site == nil {
		sweep = c.t.Sweep.Wait(class, cluster.Sites(), w.since, cmp.Or(w.timeout, Rarely))
		*record = strings.Join(w.others, " or ") // unless an event is selected
	}
	seen := map[sites.Event]int{}
	w.cancel = cluster.AwaitSites(func(id nodes.ID, e sites.Event) bool {
		// No fault can start in the instant of the previous moment.
		if c.closed || c.t.Now() == c.reached || event != cueSite && !c.targets(id) {
			return false
		}
		if len(m.starts) > 0 && c.movesToExempt(c.schedule[m.starts[0]], id) {
			return false
		}
		e.Rare = false
		if sweep == nil {
			if w.site.Matches(e) {
				c.count(w, cueSite, id)
			}
			return c.waiting != w && triggers
		}
		e.Message = ""
		seen[e]++
		if !sweep.Takes(e, c.t.Now()) {
			return false
		}
		named := siteCue(sites.PatternOf(e, cluster.Sites()), seen) + strings.TrimPrefix(event, cueSite)
		*record = strings.Join(append([]string{named}, w.others...), " or ")
		if len(w.others) == 0 { // a fix of the program may remove the site
			*record += " or " + (2*(c.t.Now()-w.since) + Rarely).Round(time.Second).String()
		}
		if class == sites.Aftermath {
			cluster.CountTry(id, class)
		}
		c.count(w, cueSite, id)
		return triggers
	})
}

// movesToExempt reports whether f follows the actor, and this actor is exempt from f.
func (c *cuePlayer) movesToExempt(f Fault, actor nodes.ID) bool {
	follows := strings.HasPrefix(f.Assume, assumeActor) || strings.HasPrefix(f.Assume, assumeSender)
	return follows && c.t.Ground.exempts(f.Kind, actor) && !slices.Contains(f.Nodes, actor)
}

// nextClass returns the class of the fault that follows the current wait, at once or after further cues.
func (c *cuePlayer) nextClass(atOnce bool) sites.Fault {
	starts := c.ahead[0].starts
	if len(starts) == 0 {
		return ""
	}
	switch class := c.schedule[starts[0]].siteClass(); {
	case atOnce:
		return class
	case class == sites.PowerLoss:
		return sites.Aftermath
	}
	return ""
}

// siteCue returns the cue that is complete after those of the events that match p.
func siteCue(p sites.Pattern, events map[sites.Event]int) string {
	count := 0
	for e, n := range events {
		if p.Matches(e) {
			count += n
		}
	}
	if count > 1 {
		return fmt.Sprint(count, " ", p)
	}
	return p.String()
}

// listenAtSites implements [Player.listen] for a pattern, or for rareSite. The wildcard skips an event whose name would
// also match an earlier event.
func (p *Player) listenAtSites(c sited, e Event, start time.Duration, found func(string, nodes.ID) bool) (cancel func()) {
	seen := map[sites.Event]int{}
	return c.AwaitSites(func(id nodes.ID, event sites.Event) bool {
		switch {
		case !slices.Contains(e.On, id):
			return false
		case e.site != nil:
			return e.site.Matches(event) && found("", id)
		}
		rare := event.Rare && p.t.Now() >= start+learning
		event.Rare, event.Message = false, ""
		seen[event]++
		if !rare {
			return false
		}
		pattern := sites.PatternOf(event, c.Sites())
		return siteCue(pattern, seen) == pattern.String() && found(sitePrefix+pattern.String(), id)
	})
}
