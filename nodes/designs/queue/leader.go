package queue

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A leader holds the in-memory state that only the leader of a group has. It is lost with the leadership, and the next leader
// rebuilds it from the machine. It refers to shards by name, not by pointer, so that the machine can be reloaded.
//
// On a follower it is nil, and the methods that the machine calls while it applies entries do nothing.
type leader struct {
	*Group
	m     *machine
	n     *node
	group *replicated.Lead

	stirred []Shard            // shards that changed since their polls were last tried
	ahead   map[Shard][]Record // proposed but uncommitted records; only for the bugs that use foresee

	freezing map[string]int // by keyspace: the freezes that are proposed but not applied
	frozen   map[string]int // by keyspace: the tick from which its freeze is to be revoked
	surveyed map[string]int // by keyspace: the tick until which a promotion of this region counts as in progress

	errands map[string]int     // by subject: the tick from which a request to another group may be repeated
	done    map[finishing]bool // parents that other groups have reported as finished
	ticks   int
	sinceMs int64 // time that no age entry has recorded yet
	load    load

	dropping  bool   // a backlog needs a further expire command
	droppedAt uint64 // the log index when the last step was proposed

	unmergeable map[Shard]bool // shards whose merge with their right neighbour would exceed lastEpoch

	sending map[*handover]*adoptPart // the whole command, and the offset of its next part; a reload discards them

	comparing map[string]*comparison // by keyspace: the comparison that waits for checksums or for its repair

	mirrors
	coordinations map[string]*coordination

	last     [kindLimit]command // the last applied command of each kind, for checkRepeats
	refusals uint64             `inspect:"-"` // sends that were refused for the quota, for checkFull
}

// forRecords is the name under which polls wait at the leader, whether for records, a claim or the end of a parent.
const forRecords = "records"

// A finishing records that a consumer group has finished a shard.
type finishing struct {
	shard    Shard
	consumer string
}

// A poll waits for records.
type poll struct {
	Poll
	wait    int // ticks to wait for records
	claimed bool
}

// Lead makes this member the leader of the group.
func (m *machine) Lead(env nodes.Env, group *replicated.Lead) replicated.Leader {
	n := group.Node.Beside().(*node)
	l := &leader{
		Group: m.Group, m: m, n: n, group: group,
		ahead: map[Shard][]Record{}, freezing: map[string]int{}, frozen: map[string]int{}, surveyed: map[string]int{},
		errands: map[string]int{}, done: map[finishing]bool{}, load: load{}, unmergeable: map[Shard]bool{},
		mirrors: newMirrors(n.layout, m.Group), coordinations: map[string]*coordination{},
		sending: map[*handover]*adoptPart{}, comparing: map[string]*comparison{},
	}
	m.lead = l
	for _, home := range m.still() {
		l.frozen[home] = freezeTicks
	}
	l.logSettings(env)
	l.enforce(env)
	for _, s := range m.lives {
		l.serves(env, s)
	}
	return l
}

// Resign ends a leadership.
func (l *leader) Resign(env nodes.Env) {
	l.m.lead = nil
	for _, h := range l.held {
		env.Send(h.Node, replicated.Relayed{Group: l.Name, Leader: l.n.groups.Leader(l.Name)})
	}
}

// serves emits the evidence that this leader acknowledges sends to a shard from now on.
func (l *leader) serves(env nodes.Env, s *shard) {
	if l != nil {
		env.Emit(Serves{l.Name, s.Shard})
	}
}

// Asked handles a request to the leader. Every request is answered, at once or after an entry is applied, unless this member
// stops.
func (l *leader) Asked(env nodes.Env, a replicated.Asker, request any) {
	// Several types of request add consumer state, so their quota is checked here, before any of them is proposed.
	if refusal, over := l.overConsumerQuota(env, request); over {
		l.group.Answer(env, a, refusal)
		return
	}
	// There are three ways to reply. Propose replies once the command is committed and applied. Confirm is a linearizable
	// read: a quorum first confirms the leadership, because a deposed leader may have stale state. Answer replies at once
	// from this member's state.
	switch b := request.(type) {
	case Send:
		l.send(env, a, b)
	case Poll:
		// A poll or a commit can raise the generation of its consumer group. A generation that the coordinator never
		// issued would lock out the real members, so ifIssued checks it first.
		l.ifIssued(env, a, claim{b.Shard, b.Group, b.Generation}, func(env nodes.Env) { l.poll(env, a, b) })
	case Commit:
		l.ifIssued(env, a, claim{b.Shard, b.Group, b.Generation}, func(env nodes.Env) { l.commit(env, a, b) })
	case confirmIssued:
		l.group.Confirm(env, a, func(nodes.Env) any { return l.m.issued(b) })
	case Read:
		l.group.Confirm(env, a, func(env nodes.Env) any { return l.labelled(env, l.m.read(b)) })
	case Describe:
		l.group.Confirm(env, a, func(nodes.Env) any { return l.m.describe(b.Home) })
	case SnapshotNow:
		l.group.Propose(env, a, replicated.Snapshot{Group: l.Name})
	case Split:
		l.split(env, a, b)
	case Merge:
		l.merge(env, a, b)
	case Locate:
		l.group.Answer(env, a, l.locate(b))
	case Finish:
		l.group.Answer(env, a, l.finish(env, b))
	case SealRight:
		l.sealRight(env, a, b)
	case Adopt:
		l.adopt(env, a, b)
	case adoptPart:
		l.adoptPart(env, a, &b)
	case Takeover:
		// Takeover and revoke both go through the directory's log, which decides their race: a promotion fails if one of
		// its surveys or freezes was revoked first.
		l.group.Propose(env, a, &takeover{Takeover: b})
	case revoke:
		l.group.Propose(env, a, &b)
	case probeDirectory:
		l.probed(env, a, b)
	case readDirectory:
		l.group.Confirm(env, a, func(nodes.Env) any { return l.m.published() })
	case RemoveRegion:
		l.group.Propose(env, a, &removal{b})
	case confirmPassed:
		l.group.Confirm(env, a, func(nodes.Env) any { return l.confirm(b) })
	case gauge:
		l.group.Answer(env, a, l.gauge(b))
	case Freeze:
		l.freeze(env, a, b)
	case Survey:
		// Mark the promotion as in progress before the survey is applied. It may declare less than this mirror has by
		// then, so the mirror stops answering confirmPassed with Done.
		l.surveyed[b.Home] = l.ticks + inTicks(l.m.tuning.PromotionTimeout)
		l.group.Propose(env, a, &survey{b})
	case TailOf:
		l.group.Confirm(env, a, func(nodes.Env) any { return l.m.tailOf(b) })
	case Stand:
		l.group.Confirm(env, a, func(nodes.Env) any { return l.m.stand(b) })
	case PutBack:
		l.putBack(env, a, b)
	case Compare:
		l.compare(env, a, b)
	case SumsAt:
		l.group.Confirm(env, a, func(nodes.Env) any { return l.m.sums(b) })
	case Progress:
		l.welcome(env, a, b)
	case Flip:
		l.group.Propose(env, a, &flip{b})
	case Join:
		l.join(env, a, b)
	case Leave:
		l.leave(env, a, b)
	case Deliver:
		// The command has the keyspace's generation at the time of the proposal, because a promotion may come before it
		// is applied.
		l.group.Propose(env, a, &deliver{b.Home, l.m.regime(b.Home).Generation, b.Names})
	case Effects:
		l.group.Confirm(env, a, func(nodes.Env) any { return l.m.effects(b) })
	}
}

// offer proposes a command that no request waits for. If the proposal is lost, its cause will trigger it again.
func (l *leader) offer(env nodes.Env, c command) { l.group.Propose(env, replicated.Asker{}, c) }

// send proposes a send.
func (l *leader) send(env nodes.Env, a replicated.Asker, b Send) {
	if l.isFrozen(b.Home) {
		l.group.Answer(env, a, Elsewhere{Frozen: true}) // a promotion is imminent; the gateway retries
		return
	}
	if l.m.live(b.Home, HashOf(b.Key)) == nil {
		l.group.Answer(env, a, l.elsewhere(b.Home, HashOf(b.Key)))
		return
	}
	if refusal, over := l.n.groups.OverQuota(); over && l.m.isFresh(&b) {
		l.checkFull(env)
		refusal.Why += "; " + l.whyFull()
		l.group.Answer(env, a, refusal)
		return
	}
	if l.m.bug == ackBeforeQuorum || l.m.bug == readPastApplied || l.m.bug == copyUncommitted {
		l.foresee(env, a, b)
	}
	l.group.Propose(env, a, &put{b})
}

// elsewhere returns the known locations of a hash from all groups on this node. Otherwise a remote gateway would need one round
// trip per split.
func (l *leader) elsewhere(home string, hash uint16) (e Elsewhere) {
	for _, m := range l.n.machines() {
		e.Known = append(e.Known, m.elsewhere(home, hash).Known...)
	}
	return e
}

// commit proposes a commit. The generation is part of the command, so that it is checked in log order.
//
// A group may commit in a child that it has never polled, so a commit also opens the shard. A group's first use of a shard waits
// until all shards know the group. An unknown group's commit must be valid for that, because a rejected commit must not hold
// back retention.
func (l *leader) commit(env nodes.Env, a replicated.Asker, b Commit) {
	propose := func(env nodes.Env) {
		if s := l.m.shards[b.Shard]; s != nil && s.knows(b.Group) && !s.isOpen(b.Group) {
			l.open(env, s, b.Group)
		}
		l.group.Propose(env, a, &commit{b.Shard, b.Group, b.Generation, b.Seq})
	}
	s := l.m.shards[b.Shard]
	firstUse := s != nil && s.groups.of(b.Group) == nil && l.m.serves(s.home, promotionsIn(b.Generation))
	if !firstUse || !s.knows(b.Group) && (!s.isOpen(b.Group) || b.Seq > s.end()) {
		propose(env)
		return
	}
	l.group.Keep(a)
	l.introduce(env, s.home, b.Group, func(env nodes.Env, welcomed bool) {
		if welcomed {
			propose(env)
			return
		}
		l.group.Confirm(env, a, func(nodes.Env) any { return NotNow{Why: "not all shards have logged the group"} })
	})
}

// poll replies with records, or makes the request wait for some.
func (l *leader) poll(env nodes.Env, a replicated.Asker, b Poll) {
	p := &poll{Poll: b, wait: max(0, min(b.WaitMs, maxWaitMs)) / int(tick.Milliseconds())}
	if !l.try(env, a, p, 0) {
		l.group.Wait(forRecords, a, p)
	}
}

// try answers a poll that has waited for the given number of ticks, and returns false if it must wait longer. A quorum confirms
// the reply. Otherwise a deposed leader that has not seen a newer generation would keep delivering under the old one.
func (l *leader) try(env nodes.Env, a replicated.Asker, p *poll, ticks int) (answered bool) {
	if no := l.denied(env, p); no != nil {
		l.group.Answer(env, a, no)
		return true
	}
	s := l.m.shards[p.Shard]
	c := s.groups.of(p.Group)
	switch ahead := l.ahead[p.Shard]; {
	case c == nil || l.m.regime(s.home).older(c.Generation, p.Generation):
		if !p.claimed {
			p.claimed = true
			if next := (&claim{p.Shard, p.Group, p.Generation}); c == nil {
				l.introduce(env, s.home, p.Group, func(env nodes.Env, welcomed bool) {
					if welcomed {
						l.offer(env, next)
					}
				})
			} else {
				l.offer(env, next)
			}
		}
		return false
	case !c.Open:
		l.open(env, s, p.Group)
		return false
	case l.m.bug == readPastApplied && p.After == s.end() && len(ahead) > 0:
		l.group.Answer(env, a, Records{Shard: s.Shard, Records: slices.Clone(ahead), End: s.end() + uint64(len(ahead))})
		return true
	case p.After >= s.end() && !s.Sealed && ticks < p.wait:
		return false
	}
	l.group.Confirm(env, a, func(env nodes.Env) any {
		if no := l.denied(env, p); no != nil {
			return no
		}
		return l.m.read(Read{p.Shard, p.After, p.Max})
	})
	return true
}

// denied returns the rejection of a poll that cannot be served here, or nil if it can.
func (l *leader) denied(env nodes.Env, p *poll) any {
	s := l.m.shards[p.Shard]
	if s == nil || l.m.regime(s.home).Region != l.Region || l.m.outdated(s, p.Generation) {
		return Elsewhere{}
	}
	if l.m.regime(s.home).fenced(s.groups.of(p.Group), p.Generation) {
		env.Reached("queue: a poll of an old generation was refused")
		return Refused{Why: "a newer generation of the group has been seen"}
	}
	return nil
}

// foresee is shared by three bugs. It assumes that proposed sends will be committed in the order of their proposal.
func (l *leader) foresee(env nodes.Env, a replicated.Asker, b Send) {
	s := l.m.live(b.Home, HashOf(b.Key))
	if how, _ := s.standing(b.Producer, b.Number, uint64(len(b.Values))); how != fresh {
		return
	}
	seq := s.end() + uint64(len(l.ahead[s.Shard])) + 1
	for i, v := range b.Values {
		l.ahead[s.Shard] = append(l.ahead[s.Shard], Record{seq + uint64(i), b.Producer, b.Number + uint64(i), b.Key, v})
	}
	if l.m.bug == ackBeforeQuorum {
		l.group.Answer(env, a, l.m.taken(SendOK{s.Shard, seq}))
	}
	l.look(env, func(p *poll) bool { return p.Shard == s.Shard })
}

// added records that n records were appended to a shard.
func (l *leader) added(s *shard, n int) {
	if l != nil {
		l.stir(s.Shard)
		if ahead := l.ahead[s.Shard]; len(ahead) > 0 {
			l.ahead[s.Shard] = ahead[min(n, len(ahead)):]
		}
		l.load.of(s.Shard).sends += n
	}
}

// stir marks a shard as changed, so that its waiting polls are tried again.
func (l *leader) stir(s Shard) {
	if l != nil {
		l.stirred = append(l.stirred, s)
	}
}

// Applied is called after each entry. It retries the polls of the shards that changed.
func (l *leader) Applied(env nodes.Env) {
	if len(l.stirred) > 0 {
		stirred := l.stirred
		l.stirred = nil
		l.look(env, func(p *poll) bool { return slices.Contains(stirred, p.Shard) })
	}
}

// look retries the waiting polls for which which returns true.
func (l *leader) look(env nodes.Env, which func(*poll) bool) {
	l.group.Release(forRecords, func(w *replicated.Waiter) bool {
		p := w.Request.(*poll)
		switch {
		case !which(p):
			return false
		case l.try(env, w.Asker, p, w.Ticks):
			return true
		case w.Ticks < max(p.wait, claimTicks):
			return false
		}
		l.group.Answer(env, w.Asker, NotNow{Why: "the group may not read this shard yet"})
		return true
	})
}

// Busy always returns true: a leader needs ticks to pull mirrors or to broadcast the directory.
func (l *leader) Busy() bool { return true }

// Tick runs the leader's timers.
func (l *leader) Tick(env nodes.Env) {
	l.ticks++
	if l.ticks%tellTicks == 0 {
		l.checkWaiting(env)
		if l.m.directory != nil {
			l.publish(env)
		}
		l.enforce(env)
		l.revokeSurveys(env)
	}
	if l.m.directory != nil {
		return
	}
	l.checkPolls()
	l.revokeFreezes(env)
	l.mirrorTick(env)
	l.consumersTick(env)
	l.look(env, func(*poll) bool { return true })
	l.splitTick(env)
	l.retentionTick(env)
}
