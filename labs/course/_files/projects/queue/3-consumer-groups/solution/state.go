package main

import (
	"maps"
	"slices"
)

var shardNames = []string{"A/0", "A/1", "A/2", "A/3"}

// A Consumer is a member of a consumer group. It is also the request of join and leave.
type Consumer struct {
	Group  string `json:"group"`
	Member string `json:"member"`
}

// A Poll is a read by the owner of a shard.
type Poll struct {
	Consumer
	Read
	Generation int `json:"generation"`
}

// A Commit is a request to advance a cursor.
type Commit struct {
	Consumer
	Generation int    `json:"generation"`
	Shard      string `json:"shard"`
	Seq        int    `json:"seq"`
}

// A Session is a member and its last join. As a command, it removes the member unless the member has joined again.
type Session struct {
	Consumer
	LastJoin int
}

// A Group is a consumer group.
type Group struct {
	generation int
	joins      int
	sessions   map[string]int    // by member: the value of joins at its last join
	owners     map[string]string // by shard
	cursors    map[string]int    // by shard
}

// Groups holds the consumer groups by name.
type Groups map[string]*Group

// Get returns a group, which starts without members.
func (all Groups) Get(name string) *Group {
	if all[name] == nil {
		all[name] = &Group{sessions: map[string]int{}, cursors: map[string]int{}}
	}
	return all[name]
}

// Sessions returns the sessions of all members.
func (all Groups) Sessions() (sessions []Session) {
	for name, g := range all {
		for member, lastJoin := range g.sessions {
			sessions = append(sessions, Session{Consumer{name, member}, lastJoin})
		}
	}
	return sessions
}

// rebalance starts a generation. It sorts the members, because all nodes must compute the same assignment.
func (g *Group) rebalance() {
	g.generation++
	g.owners = map[string]string{}
	if members := slices.Sorted(maps.Keys(g.sessions)); len(members) > 0 {
		for i, shard := range shardNames {
			g.owners[shard] = members[i%len(members)]
		}
	}
}

// Join adds a member or renews its session, and returns the reply.
func (g *Group) Join(member string) Body {
	_, known := g.sessions[member]
	g.joins++
	g.sessions[member] = g.joins
	if !known {
		g.rebalance()
	}
	var shards []Body
	for _, shard := range shardNames {
		if g.owners[shard] == member {
			shards = append(shards, Body{"shard": shard, "seq": g.cursors[shard]})
		}
	}
	return Body{"type": "assigned", "generation": g.generation, "shards": shards}
}

// Leave removes a member and returns the reply.
func (g *Group) Leave(member string) Body {
	if _, known := g.sessions[member]; known {
		delete(g.sessions, member)
		g.rebalance()
	}
	return Body{"type": "assigned", "generation": g.generation}
}

// Expire ends a session, unless a join has renewed it in the meantime.
func (g *Group) Expire(s Session) {
	if g.sessions[s.Member] == s.LastJoin {
		g.Leave(s.Member)
	}
}

func (g *Group) owns(member, shard string, generation int) bool {
	return generation == g.generation && g.owners[shard] == member
}

// Poll executes a poll and returns the reply.
func (g *Group) Poll(r Poll, shard *Shard) Body {
	if !g.owns(r.Member, r.Shard, r.Generation) {
		return refused("join again")
	}
	return shard.Read(r.Read)
}

// Commit executes a commit and returns the reply.
func (g *Group) Commit(r Commit) Body {
	if !g.owns(r.Member, r.Shard, r.Generation) {
		return refused("join again")
	}
	g.cursors[r.Shard] = max(g.cursors[r.Shard], r.Seq)
	return Body{"type": "committed", "seq": g.cursors[r.Shard]}
}
