package queue

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// Promotion is run by a node of the region that is to serve the keyspace, for whoever asks. It asks the groups that serve
// to freeze, and its own what they have; once they have all, or the others do not answer for long, it asks the directory.
// All of that may be lost or done twice: what counts is the first Takeover from this generation in the log of D. Nobody
// has to be told of a promotion that came to nothing, since a group stays frozen only while it is asked to. So each round
// begins with that, until it is known what came of the promotion: a directory that is late declares what there still is.

const (
	freezeTicks = 30 // a group stays frozen for so long after it was last asked: longer than a round takes
	roundTicks  = 3  // between two rounds of asking
)

// Freeze asks a group to take no more sends of a keyspace for a while, and then to say where its shards end.
type Freeze struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
}

// Frozen answers Freeze. Nothing was acknowledged beyond these places, or will be while the group is frozen.
type Frozen struct {
	Generation uint64   `json:"generation"`
	Shards     []Cursor `json:"shards,omitempty"`
}

// Survey asks a group what it has of a keyspace.
type Survey struct {
	Home string `json:"home"`
}

// Surveyed answers Survey.
type Surveyed struct {
	Generation uint64 `json:"generation"`
	Held       []Held `json:"held,omitempty"`
}

// A move is a promotion that this node has in hand.
type move struct {
	home       string
	generation uint64 // from which
	ticks      int
	wait       int  // ticks to the next round
	asking     bool // a round is on its way
	heard      int  // ticks when the region that serves last answered, or what it had answered had been used
	whole      bool // the directory was asked for a promotion that leaves nothing behind
	now        bool // the region that serves is not to be waited for
}

// promote does the next step towards a promotion; with now it waits for nobody.
func (n *node) promote(env nodes.Env, from nodes.ID, p Promote, now bool) {
	k := n.known.keyspace(p.Home)
	members := env.Topology().In(p.To)
	switch {
	case k == nil || len(members) == 0:
		env.Send(from, NotYet{Why: "there is no keyspace " + p.Home + " or no region " + p.To})
	case k.Region == p.To:
		env.Send(from, Done{})
	case n.region != p.To:
		to := members[env.Rand().IntN(len(members))]
		env.Send(to, forwardedPromotion{Home: p.Home, Generation: k.Generation, Now: now})
		env.Send(from, NotYet{Why: "asked " + string(to)})
	default:
		n.startPromotion(env, k, now)
		env.Send(from, NotYet{Why: "it is on its way"})
	}
}

// A forwardedPromotion passes a request for a promotion to the region that is to serve. It names the generation that it ends,
// so that a late duplicate cannot undo a later promotion.
type forwardedPromotion struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
	Now        bool   `json:"now,omitempty"`
}

func (n *node) promoteForwarded(env nodes.Env, p forwardedPromotion) {
	if k := n.known.keyspace(p.Home); k != nil && k.Region != n.region && k.Generation == p.Generation {
		n.startPromotion(env, k, p.Now)
	}
}

// startPromotion starts to promote this node's region for a keyspace, unless that is in progress.
func (n *node) startPromotion(env nodes.Env, k *Keyspace, now bool) {
	i := slices.IndexFunc(n.moves, func(m *move) bool { return m.home == k.Home })
	if i < 0 {
		env.Reached("queue: a promotion began")
		i = len(n.moves)
		n.moves = append(n.moves, &move{home: k.Home, generation: k.Generation})
		env.After(tick, moving)
	}
	n.moves[i].now = n.moves[i].now || now
}

// timeouts returns, in ticks, how long a promotion waits for a silent region and for mirrors that have not caught up.
func (n *node) timeouts() (silentTicks, plannedTicks int) {
	return inTicks(n.layout.tuning.TakeoverTimeout), inTicks(n.layout.tuning.PromotionTimeout)
}

// moving is the timer of promotions.
const moving = "promotions"

// Wake moves promotions on, and forgets those that are over.
func (n *node) Wake(env nodes.Env, _ string) {
	silentTicks, plannedTicks := n.timeouts()
	for _, m := range slices.Clone(n.moves) {
		m.ticks++
		m.wait--
		switch k := n.known.keyspace(m.home); {
		case k.Generation != m.generation || m.ticks > 2*plannedTicks:
			n.moves = slices.DeleteFunc(n.moves, func(o *move) bool { return o == m })
		case m.asking || m.wait > 0:
		case m.now || m.ticks > plannedTicks && !m.whole || m.ticks-m.heard > silentTicks:
			n.survey(env, m, nil)
		default:
			n.freeze(env, m, k.Region)
		}
	}
	if len(n.moves) > 0 {
		env.After(tick, moving)
	}
}

// freeze asks the groups that serve to hold still and say where they are.
func (n *node) freeze(env nodes.Env, m *move, region string) {
	m.asking = true
	n.askAll(env, region, Freeze{m.home, m.generation}, func(env nodes.Env, answers []any) {
		m.asking, m.wait = false, roundTicks
		ends := []Cursor{}
		for _, a := range answers {
			f, ok := a.(Frozen)
			if !ok || f.Generation != m.generation {
				return
			}
			ends = append(ends, f.Shards...)
		}
		m.heard = m.ticks
		n.survey(env, m, ends)
	})
}

// survey asks the groups of this region what they have, and the directory for the promotion if that is all there is; or in
// any case, if ends is nil since nobody can tell what there is.
func (n *node) survey(env nodes.Env, m *move, ends []Cursor) {
	m.asking = true
	n.askAll(env, n.region, Survey{m.home}, func(env nodes.Env, answers []any) {
		m.asking, m.wait = false, roundTicks
		var held []Held
		for _, a := range answers {
			s, ok := a.(Surveyed)
			if !ok || s.Generation != m.generation {
				return
			}
			held = append(held, s.Held...)
		}
		all, ok := lineage(held)
		missing := slices.ContainsFunc(ends, func(c Cursor) bool {
			return !slices.ContainsFunc(all, func(s Stretch) bool { return s.At.Shard == c.Shard && s.End == c.Seq })
		})
		switch silentTicks, plannedTicks := n.timeouts(); {
		case missing, !ok && m.ticks <= plannedTicks+silentTicks: // a copy that was cut back to be repaired may never be whole again
			return
		case ends == nil:
			env.Reached("queue: a promotion declares what was copied")
		default:
			env.Reached("queue: a promotion declares all there is")
		}
		m.asking, m.whole = true, ends != nil
		// The answer says only that the directory can be asked no more: what came of it is told to all.
		n.groups.Ask(env, Directory, Takeover{m.home, m.generation, n.region, all}, func(env nodes.Env, _ any) {
			m.asking, m.wait = false, roundTicks
			if m.whole {
				m.heard = m.ticks
			}
		})
	})
}

// A freeze is where a group's shards end, for who asks for it, once all is applied that was proposed before.
type freeze struct{ Freeze }

func (*freeze) kind() kind { return freezeKind }

func (c *freeze) pack(p *pack.Pack) {
	packMark(p)
	p.Text(&c.Home)
	p.Number(&c.Generation)
}

func (c *freeze) apply(_ nodes.Env, m *machine) any {
	if !m.serves(c.Home, c.Generation) {
		return Frozen{Generation: m.regime(c.Home).Generation}
	}
	m.frozen[c.Home] = m.clock
	if l := m.lead; l != nil {
		l.frozen[c.Home] = l.ticks + freezeTicks
	}
	a := Frozen{Generation: c.Generation}
	for _, s := range m.list {
		if s.home == c.Home {
			a.Shards = append(a.Shards, Cursor{Shard: s.Shard, Seq: s.end()})
		}
	}
	return a
}

// still returns the keyspaces that were to hold still so lately, by the clock of the group, that a promotion may rest on that.
func (m *machine) still() (homes []string) {
	lately := m.tuning.ClockStep + max(m.tuning.ClockStep, m.tuning.Freeze)
	for _, r := range m.regimes {
		if at, frozen := m.frozen[r.Home]; frozen && m.clock-at <= lately.Milliseconds() {
			homes = append(homes, r.Home)
		}
	}
	return homes
}

// freeze makes the group take no sends of a keyspace for a while, and tells where it is then.
func (l *leader) freeze(env nodes.Env, a replicated.Asker, b Freeze) {
	if l.m.serves(b.Home, b.Generation) {
		l.frozen[b.Home] = l.ticks + freezeTicks
	}
	l.group.Propose(env, a, &freeze{b})
}

// survey says what is here of a keyspace.
func (m *machine) survey(home string) Surveyed {
	a := Surveyed{Generation: m.regime(home).Generation}
	for _, s := range m.list {
		if s.home == home {
			a.Held = append(a.Held, Held{Location{s.Shard, m.Number}, s.Parents, s.end(), s.Sealed, s.Births})
		}
	}
	return a
}
