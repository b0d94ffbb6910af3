package queue

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// A promotion is run by a node of the region that is to serve the keyspace. The node freezes the serving groups and surveys its
// own region's groups. Once those have caught up, or the serving groups time out, it sends a Takeover to the directory. Any
// step may be lost or repeated: only the first Takeover from this generation in the log of D counts.
//
// A freeze expires unless it is renewed, so a failed promotion blocks no sends. Each round therefore starts with a freeze
// until the outcome is known, so that the declared lineage is still complete if the directory is slow.

const (
	freezeTicks = 30 // how long a group stays frozen after the last Freeze; longer than a round
	roundTicks  = 3  // between two rounds
)

// Freeze asks a group to reject sends to a keyspace for a while, and to report where its shards end.
type Freeze struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
}

// Frozen is the reply to Freeze. No send was acknowledged beyond these offsets, and none will be while the group is frozen.
type Frozen struct {
	Generation uint64   `json:"generation"`
	Shards     []Cursor `json:"shards,omitempty"`
}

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

// A move is a promotion that this node is running.
type move struct {
	home       string
	generation uint64 // the generation that it ends
	ticks      int
	wait       int  // ticks to the next round
	asking     bool // a round is in progress
	heard      int  // the tick of the serving region's last reply, or of the last Takeover based on one
	whole      bool // the last Takeover declared a lineage that loses no records
	now        bool // do not wait for the serving region
}

// promote takes the next step towards a promotion. If now is set, the promotion does not wait for the serving region.
func (n *node) promote(env nodes.Env, from nodes.ID, p Promote, now bool) {
	k := n.known.keyspace(p.Home)
	members := env.Topology().In(p.To)
	switch {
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

// Wake advances the running promotions, and drops those that are finished or have timed out.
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

// freeze sends Freeze to the serving groups, and surveys this region if all of them reply.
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

// survey asks this region's groups for their shards, and sends a Takeover if they have reached ends. If ends is nil, because
// the serving region's state is unknown, it declares whatever they have.
func (n *node) survey(env nodes.Env, m *move, ends []Cursor) {
	m.asking = true
	n.askAll(env, n.region, Survey{m.home}, func(env nodes.Env, answers []any) {
		m.asking, m.wait = false, roundTicks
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
		missing := slices.ContainsFunc(ends, func(c Cursor) bool {
			return !slices.ContainsFunc(all, func(s Stretch) bool { return s.At.Shard == c.Shard && s.End == c.Seq })
		})
		switch silentTicks, plannedTicks := n.timeouts(); {
		case missing, !ok && m.ticks <= plannedTicks+silentTicks: // a mirror truncated for repair may never be complete
			return
		case ends == nil:
			env.Reached("queue: a promotion declares what was copied")
		default:
			env.Reached("queue: a promotion declares all there is")
		}
		m.asking, m.whole = true, ends != nil
		// The reply only ends this round. The directory broadcasts the outcome.
		n.groups.Ask(env, Directory, Takeover{m.home, m.generation, n.region, all, surveys}, func(env nodes.Env, _ any) {
			m.asking, m.wait = false, roundTicks
			if m.whole {
				m.heard = m.ticks
			}
		})
	})
}

// A freeze is a Freeze in the log. It reports where the shards end after all earlier proposals have been applied.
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

// still returns the keyspaces that were frozen so recently, by the group's clock, that a promotion may rely on the freeze.
func (m *machine) still() (homes []string) {
	step := time.Duration(clockStep.Max) // an earlier leader may have had any clock-step
	lately := step + max(step, freezeTicks*tick)
	for _, r := range m.regimes {
		if at, frozen := m.frozen[r.Home]; frozen && m.clock-at <= lately.Milliseconds() {
			homes = append(homes, r.Home)
		}
	}
	return homes
}

// freeze makes the group reject sends to a keyspace for a while, and proposes the command that reports the ends of its shards.
func (l *leader) freeze(env nodes.Env, a replicated.Asker, b Freeze) {
	if l.m.serves(b.Home, b.Generation) {
		l.frozen[b.Home] = l.ticks + freezeTicks
	}
	l.group.Propose(env, a, &freeze{b})
}
