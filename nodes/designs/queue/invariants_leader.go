package queue

import (
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// Invariants of a leader: no waiting request is overlooked, and the log holds whole commands.

// checkPolls panics if a waiting poll could already be answered.
func (l *leader) checkPolls() {
	if l.m.bug != "" {
		return
	}
	if len(l.stirred) > 0 {
		l.m.broken("the waiting polls of shard %v were not checked after the last entry", l.stirred[0])
	}
	for _, w := range l.group.Waiters(forRecords) {
		p := w.Request.(*poll)
		s := l.m.shards[p.Shard]
		if s == nil || l.m.regime(s.home).Region != l.Region {
			l.m.broken("a poll waits for shard %v, which this group does not serve", p.Shard)
		}
		c := s.groups.of(p.Group)
		mayPoll := c != nil && c.Open && c.Generation == p.Generation
		if mayPoll && (s.Sealed || p.After < s.end()) {
			l.m.broken("shard %v ends at offset %d (sealed: %t), but a poll of group %s still waits for records after "+
				"offset %d", p.Shard, s.end(), s.Sealed, p.Group, p.After)
		}
	}
}

// checkJoining panics if a waiting join would be answered at once if it were repeated. It would otherwise wait until its
// gateway retries.
func (l *leader) checkJoining(c *coordination) {
	m := l.m.memberships[c.name]
	if m == nil || len(c.progress) < l.m.layout.perRegion {
		return
	}
	for _, w := range l.group.Waiters(c.name) {
		if member := w.Request.(Join).Member; slices.Contains(m.Members, member) {
			l.m.broken("the join of consumer %s in group %s still waits, although its assignment is known",
				member, c.name)
		}
	}
}

// checkWaiting panics if a request waits although no work is in progress that would answer it.
func (l *leader) checkWaiting(env nodes.Env) {
	l.group.Late(env, 0, func(name string, w *replicated.Waiter) any {
		attended := false
		switch b := w.Request.(type) {
		case *poll:
			attended = name == forRecords // see checkPolls
		case Join:
			attended = l.coordinations[name] != nil
		case Compare:
			attended = l.comparing[b.Home] != nil
		}
		if !attended {
			l.m.broken("a %T request waits for %q, but nothing will answer it", w.Request, name)
		}
		return nil
	})
}

// checkCommand panics if encoding a command loses data. It checks every second command, and fewer of the frequent kinds.
func checkCommand(requests []any, entry []byte) {
	if len(requests) != 1 {
		return
	}
	c := commandOf(requests[0])
	few := uint64(2)
	switch c.kind() {
	case putKind, copiedKind, commitKind, claimKind, deliverKind:
		few = 32
	case adoptKind, learntKind:
		few = 8
	}
	if pack.Hash(string(entry[:min(len(entry), 64)]))%few > 0 {
		return
	}
	if !pack.Same(c, commandOf(commands{}.Decode(entry)[0])) {
		panic(fmt.Sprintf("a %T command changes when it is encoded and decoded", c))
	}
}
