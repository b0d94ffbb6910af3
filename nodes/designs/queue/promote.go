package queue

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A promotion is run by a node of the region that is to serve the keyspace. A planned promotion has three steps:
//
//  1. The node measures where the serving region's shards end, and waits for its own region's mirrors to get there. If
//     that takes too long, it measures again. Sends continue meanwhile.
//  2. It freezes the serving groups, and waits in the same way for the offsets at which they stopped.
//  3. It surveys its own region's groups, and sends a Takeover to the directory.
//
// If the serving region is unreachable, a forced promotion takes only the last step, and any other is refused. A
// PromoteNow always takes only the last step. Any step may be lost or repeated: only the first Takeover from this
// generation in the log of D counts. If no client repeats the request, the node abandons the promotion, and the keyspace
// stays where it is.
//
// Only the directory can revoke a freeze or a survey. Steps 2 and 3 therefore wait until it has just committed a probe.

const (
	roundTicks = 3  // between two attempts of a step, and between two pings
	closeTicks = 20 // a mirror is close if it gets to its origin's offsets in this time; less than freezeTicks
	slackTicks = 60 // the most that move.slack adds to closeTicks
	probeTicks = 10 // between two probes of the directory; each counts until the next reply is this much overdue
)

// Survey asks a group for the shards that it holds of a keyspace.
type Survey struct {
	Home string `json:"home"`
}

// Surveyed answers Survey.
type Surveyed struct {
	Generation uint64 `json:"generation"`
	Held       []Held `json:"held,omitempty"`
	Index      uint64 `json:"index,omitempty"` // of the survey in the group's log
}

// A gauge asks a group where its shards of a keyspace end. Unlike a Survey or a Freeze, it is not logged.
type gauge struct {
	Home string `json:"home"`
}

// gauged is the reply to gauge.
type gauged struct {
	Generation uint64   `json:"generation"`
	Ends       []Cursor `json:"ends,omitempty"`
	Groups     []Cursor `json:"groups,omitempty"`      // see groupCounts
	QuietTicks int      `json:"quiet_ticks,omitempty"` // of a mirror: since its origin last counted as answering; see noteReply
}

// A move is a promotion that this node is running. Its times are values of ticks.
type move struct {
	home       string
	generation uint64 // the generation that it ends
	force      bool   // leave records out if the serving region is unreachable
	now        bool   // do not wait for the serving region
	ticks      int
	requested  int // when a client last requested it

	measuring step // of the serving region
	surveying step // of this region and the directory
	probing   step // of the directory
	comparing step // of the other regions
	commits   int  // the tick until which the directory counts as able to commit

	obstacles map[string]bool // the groups that did not answer their last request

	goal     *goal  // nil until the serving groups have replied
	compared bool   // the mirrors have been compared with a goal
	behind   uint64 // records that the mirrors lacked at the last comparison
	torn     int    // when a survey first found a child without its complete parent; 0 if the last survey did not

	missed uint64 // the value of behind when the last goal expired
	slack  int    // ticks beyond closeTicks that the mirrors have for a goal

	heard    int // when the serving region last counted as reachable
	answered map[nodes.ID]pong
	lag      lag // of the slowest disk

	others  map[string][]Cursor // by region: the ends of its mirrors
	refusal string              // why the promotion has stopped until a request forces it; "" if it has not
}

// A step is a series of requests, of which one at a time is in progress.
type step struct {
	asking bool
	next   int // the tick from which the next request may be sent
}

func (s *step) due(now int) bool { return !s.asking && now >= s.next }

// A goal holds the offsets that the mirrors must reach.
type goal struct {
	ends    []Cursor
	groups  []Cursor // see groupCounts; nil if the groups were only measured
	freezes []uint64 // the Index of each serving group's Frozen; nil if the groups were only measured
	at      int      // when the serving groups replied
}

// promote takes the next step towards a promotion. If now is set, the promotion does not wait for the serving region.
func (n *node) promote(env nodes.Env, from nodes.ID, p Promote, now bool) {
	k := n.known.keyspace(p.Home)
	switch no := n.refusals[candidacy{k.Home, k.Generation, p.To}]; {
	case k.Region == p.To:
		lossy := k.Generation > 0 && !slices.Contains(n.known.Lossless, k.Home)
		n.confirming(env, from, k.Home)(env, k.Generation, Done{Lossy: lossy})
	case n.isRemoved(p.To):
		env.Send(from, removedRefusal(p.To))
	case !p.Force && no.current(env.Now(), n.slowest(env)):
		env.Send(from, Refused{Why: no.why})
	case n.region != p.To:
		members := env.Topology().In(p.To)
		to := members[env.Rand().IntN(len(members))]
		env.Send(to, forwardedPromotion{Home: p.Home, Generation: k.Generation, Force: p.Force, Now: now})
		env.Send(from, n.pending(k, p.To, "asked "+string(to)))
	default:
		why := "it is on its way"
		if m := n.startPromotion(env, k, p.Force, now); len(m.obstacles) > 0 {
			why += "; groups that do not answer: " + strings.Join(slices.Sorted(maps.Keys(m.obstacles)), ", ")
		}
		env.Send(from, n.pending(k, p.To, why))
	}
}

// pending returns the reply to a request for a promotion that is not complete, with the last progress that this node knows.
func (n *node) pending(k *Keyspace, to, why string) NotYet {
	behind := n.behind[candidacy{k.Home, k.Generation, to}]
	if behind > 0 {
		why += fmt.Sprintf("; records that region %s has yet to mirror: %d", to, behind)
	}
	return NotYet{Why: why, Behind: behind}
}

// A forwardedPromotion passes a request for a promotion to the region that is to serve. It names the generation that it ends,
// so that a late duplicate cannot undo a later promotion.
type forwardedPromotion struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
	Force      bool   `json:"force,omitempty"`
	Now        bool   `json:"now,omitempty"`
}

func (n *node) promoteForwarded(env nodes.Env, p forwardedPromotion) {
	if k := n.known.keyspace(p.Home); k != nil && k.Region != n.region && k.Generation == p.Generation {
		n.startPromotion(env, k, p.Force, p.Now)
	}
}

// startPromotion starts to promote this node's region for a keyspace, or keeps that promotion from being abandoned.
func (n *node) startPromotion(env nodes.Env, k *Keyspace, force, now bool) *move {
	i := slices.IndexFunc(n.moves, func(m *move) bool { return m.home == k.Home && m.generation == k.Generation })
	if i < 0 {
		env.Reached("queue: a promotion began")
		i = len(n.moves)
		n.moves = append(n.moves, &move{
			home: k.Home, generation: k.Generation, answered: map[nodes.ID]pong{}, obstacles: map[string]bool{},
		})
		n.probe(env, n.moves[i])
		env.After(tick, moving)
	}
	m := n.moves[i]
	m.now = m.now || now
	if force || now {
		m.force, m.refusal = true, ""
	}
	if m.now == now && m.force == (force || now) { // a request does not prolong a promotion that may lose more
		m.requested = m.ticks
	}
	return m
}

// moving is the timer of promotions.
const moving = "promotions"

// Wake advances the running promotions, and drops those that are finished, abandoned or refused.
func (n *node) Wake(env nodes.Env, _ string) {
	for _, m := range slices.Clone(n.moves) {
		m.ticks++
		m.lag = m.slowest(env)
		k := n.known.keyspace(m.home)
		abandoned := m.ticks-m.requested > 2*inTicks(n.layout.tuning.PromotionTimeout)+m.lag.logged()
		refused := m.refusal != "" && !n.unreachable(m) // it must not resume when the serving region returns
		if k.Generation != m.generation || abandoned || refused {
			n.moves = slices.DeleteFunc(n.moves, func(o *move) bool { return o == m })
			continue
		}
		if m.probing.due(m.ticks) {
			n.probe(env, m)
		}
		n.ping(env, m)
		if !m.now {
			n.renewGoal(env, m, k.Region)
		}
		if !m.force {
			n.measureOthers(env, m, k.Region)
		}
		switch {
		case !m.surveying.due(m.ticks):
		case m.now:
			n.survey(env, m, nil)
		default:
			n.catchUp(env, m, k.Region)
		}
	}
	if len(n.moves) > 0 {
		env.After(tick, moving)
	}
}

// A probeDirectory asks the directory to commit an entry that has no effect. The reply is Done if the promotion is still
// possible.
type probeDirectory candidacy

// probe tests whether the directory can commit.
func (n *node) probe(env nodes.Env, m *move) {
	m.probing.asking = true
	asked := m.ticks
	n.ask(env, Directory, probeDirectory{m.home, m.generation, n.region}, func(_ nodes.Env, answer any) {
		m.note([]string{Directory}, []any{answer})
		m.probing = step{next: m.ticks}
		if _, done := answer.(Done); done {
			took := m.ticks - asked // the next probe is likely to take as long
			m.commits = m.ticks + 2*probeTicks + took + m.lag.roundTrip()
		}
		if !m.obstacles[Directory] {
			m.probing.next += probeTicks
		}
	})
}

// probed answers a probe with the result of a revocation that names no survey or freeze.
func (l *leader) probed(env nodes.Env, a replicated.Asker, b probeDirectory) {
	if l.m.hasRemoved(b.Region) {
		l.group.Answer(env, a, removedRefusal(b.Region))
		return
	}
	l.group.Propose(env, a, &revoke{Home: b.Home, Generation: b.Generation, Group: Directory})
}

// directoryCommits reports whether the directory has just committed a probe.
func (m *move) directoryCommits() bool { return m.ticks < m.commits }

// note records which groups have answered a request.
func (m *move) note(groups []string, answers []any) {
	for i, answer := range answers {
		delete(m.obstacles, groups[i])
		if _, none := answer.(NotNow); none || answer == nil {
			m.obstacles[groups[i]] = true
		}
	}
}

// renewGoal measures the serving region again once the mirrors have had their time for the goal, and renews a freeze until
// then. Mirrors that have stopped gaining get more time, because slow disks or links may keep them from coming closer.
func (n *node) renewGoal(env nodes.Env, m *move, serving string) {
	switch g := m.goal; {
	case !m.measuring.due(m.ticks):
	case g == nil:
		n.measure(env, m, serving, gauge{m.home})
	case m.ticks > g.at+closeTicks+m.slack+m.lag.lease():
		if m.behind < m.missed {
			m.slack = max(m.slack-closeTicks/4, 0)
		} else {
			m.slack = min(m.slack+closeTicks/2, slackTicks)
		}
		m.missed = m.behind
		n.measure(env, m, serving, gauge{m.home})
	case g.freezes != nil && (m.ticks-g.at)%closeTicks == 0:
		n.askAll(env, serving, Freeze{m.home, m.generation}, func(nodes.Env, []any) {})
	}
}

// measure sends a gauge or a Freeze to the serving groups. If all of them reply, their offsets become the goal.
func (n *node) measure(env nodes.Env, m *move, serving string, request any) {
	m.measuring.asking, m.goal = true, nil
	n.askAll(env, serving, request, func(_ nodes.Env, answers []any) {
		m.measuring = step{next: m.ticks + roundTicks}
		m.note(n.layout.groupsOf(serving), answers)
		g := &goal{at: m.ticks}
		for _, answer := range answers {
			if a, ok := answer.(gauged); ok && a.Generation == m.generation {
				g.ends = append(g.ends, a.Ends...)
			} else if f, ok := answer.(Frozen); ok && f.Generation == m.generation {
				g.ends, g.freezes = append(g.ends, f.Shards...), append(g.freezes, f.Index)
				g.groups = append(g.groups, f.Groups...)
			} else {
				return
			}
		}
		m.goal = g
	})
}

// catchUp compares this region's mirrors with the goal, and takes the next step if they have reached it.
func (n *node) catchUp(env nodes.Env, m *move, serving string) {
	m.surveying.asking = true
	asked := m.ticks
	n.askAll(env, n.region, gauge{m.home}, func(env nodes.Env, answers []any) {
		m.surveying.asking = false
		m.note(n.layout.groupsOf(n.region), answers)
		var mirrored, groups []Cursor
		for _, answer := range answers {
			a, ok := answer.(gauged)
			if !ok || a.Generation != m.generation {
				return
			}
			mirrored, groups = append(mirrored, a.Ends...), append(groups, a.Groups...)
			m.heard = max(m.heard, asked-a.QuietTicks)
		}
		g := m.goal
		if g != nil {
			m.compared = true
			m.behind = lacking(mirrored, g.ends)
		}
		switch frozen := g != nil && g.freezes != nil; {
		case frozen && m.behind == 0 && lacking(groups, g.groups) == 0: // this loses nothing, even if the serving region is lost now
			n.survey(env, m, g)
		case n.unreachable(m) && m.force:
			n.survey(env, m, nil)
		case n.unreachable(m):
			m.refusal = n.whyRefused(m, serving, mirrored)
		case g == nil || frozen || m.behind > 0 || m.refusal != "":
		case m.directoryCommits() && n.reachesDirectory(m):
			n.measure(env, m, serving, Freeze{m.home, m.generation})
		}
	})
}

// lacking returns the number of records up to ends that are not mirrored.
func lacking(mirrored, ends []Cursor) (records uint64) {
	has := make(map[Shard]uint64, len(mirrored))
	for _, c := range mirrored {
		has[c.Shard] = c.Seq
	}
	for _, c := range ends {
		records += c.Seq - min(c.Seq, has[c.Shard])
	}
	return records
}

// survey asks this region's groups for their shards, and sends a Takeover if they have reached a frozen goal. Without a
// goal, it declares whatever they have.
func (n *node) survey(env nodes.Env, m *move, g *goal) {
	if g == nil && !m.directoryCommits() {
		return
	}
	m.surveying.asking = true
	n.askAll(env, n.region, Survey{m.home}, func(env nodes.Env, answers []any) {
		m.surveying = step{next: m.ticks + roundTicks}
		m.note(n.layout.groupsOf(n.region), answers)
		var held []Held
		var surveys []uint64
		for _, a := range answers {
			s, ok := a.(Surveyed)
			if !ok || s.Generation != m.generation {
				return
			}
			held = append(held, s.Held...)
			surveys = append(surveys, s.Index)
		}
		all, ok := lineage(held)
		if ok {
			m.torn = 0
		} else if m.torn == 0 {
			m.torn = m.ticks
		}
		switch {
		case g != nil && ok && covers(all, g.ends):
			env.Reached("queue: a promotion declares all there is")
			surveys = append(surveys, g.freezes...)
		case g != nil, !m.now && !n.unreachable(m):
			return
		case ok, m.ticks-m.torn > inTicks(n.layout.tuning.PromotionTimeout)+m.lag.lease():
			// A repair of an earlier release may have cut a parent, which then stays incomplete.
			env.Reached("queue: a promotion declares what was copied")
		default:
			return
		}
		m.surveying.asking = true
		// The reply only ends this attempt. The directory broadcasts the outcome.
		n.ask(env, Directory, Takeover{m.home, m.generation, n.region, all, surveys}, func(nodes.Env, any) {
			m.surveying = step{next: m.ticks + roundTicks}
		})
	})
}

// covers reports whether a lineage has each of the given shards, with the given end.
func covers(all []Stretch, ends []Cursor) bool {
	return !slices.ContainsFunc(ends, func(c Cursor) bool {
		return !slices.ContainsFunc(all, func(s Stretch) bool { return s.At.Shard == c.Shard && s.End == c.Seq })
	})
}

// gauge returns the reply to a gauge. A mirror also ends its pause, because a promotion waits for it.
func (l *leader) gauge(q gauge) gauged {
	r := l.m.regime(q.Home)
	a := gauged{Generation: r.Generation, Ends: l.m.endsOf(q.Home), Groups: l.m.groupCounts(q.Home)}
	if p := l.pullFrom(r.Region); p != nil {
		a.QuietTicks = l.ticks - p.answered
		if p.asked == "" && !p.assembly.open {
			p.wait = 0
		}
	}
	return a
}

// endsOf returns the last offset of each shard of a keyspace.
func (m *machine) endsOf(home string) (all []Cursor) {
	for _, s := range m.list {
		if s.home == home {
			all = append(all, Cursor{Shard: s.Shard, Seq: s.end()})
		}
	}
	return all
}
