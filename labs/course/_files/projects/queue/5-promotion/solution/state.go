package main

import (
	"maps"
	"strings"
)

const batch = 200 // records per shard and pull

func homeOf(shard string) string {
	home, _, _ := strings.Cut(shard, "/")
	return home
}

func shardsOf(home string) []string { return []string{home + "/0", home + "/1"} }

// A Keyspace is the request of promote and report.
type Keyspace struct {
	Home string `json:"home"`
}

// A Tail holds the records of a shard that epoch 2 did not inherit.
type Tail struct {
	Shard   string   `json:"shard"`
	Records []Record `json:"records"`
}

// Promotions holds, for each promoted keyspace, how many records of each shard epoch 2 inherits.
type Promotions map[string]map[string]int

func (p Promotions) epoch(home string) int {
	if p[home] != nil {
		return 2
	}
	return 1
}

// A Fetch asks the other region for its promotions, and for the records that follow those in the mirror.
type Fetch struct {
	Ends map[string]int // by shard
}

// Fetched answers a Fetch. Promotions determines the epoch of the records.
type Fetched struct {
	Promotions Promotions
	Records    map[string][]Record // by shard
}

// A Command is an entry of the region's consensus log. Exactly one field is set.
type Command struct {
	Send    *Send     `json:",omitempty"`
	Read    *Read     `json:",omitempty"`
	Promote *Keyspace `json:",omitempty"`
	Report  *Keyspace `json:",omitempty"`
	Copy    *Fetched  `json:",omitempty"`
}

// A Region is the replicated state of one group.
type Region struct {
	name       string
	shards     Shards
	promotions Promotions
	tail       []Tail // of this region's own keyspace
}

func (g *Region) other() string { return map[string]string{"A": "B", "B": "A"}[g.name] }

func (g *Region) epoch(shard string) int { return g.promotions.epoch(homeOf(shard)) }

// serves reports whether this region appends to a shard: the home does in epoch 1, and the other region in epoch 2.
func (g *Region) serves(shard string) bool { return (homeOf(shard) == g.name) == (g.epoch(shard) == 1) }

// apply executes a command. It returns nil for a send that belongs in the other region.
func (g *Region) apply(cmd Command) Body {
	switch {
	case cmd.Send != nil && g.serves(cmd.Send.Shard):
		reply := g.shards.Get(cmd.Send.Shard).Send(*cmd.Send)
		if reply["type"] == "send_ok" {
			reply["epoch"] = g.epoch(cmd.Send.Shard)
		}
		return reply
	case cmd.Read != nil:
		reply := g.shards.Get(cmd.Read.Shard).Read(*cmd.Read)
		reply["epoch"] = g.epoch(cmd.Read.Shard)
		return reply
	case cmd.Promote != nil:
		return Body{"type": "promoted", "ends": g.promote(cmd.Promote.Home)}
	case cmd.Report != nil:
		return Body{"type": "reported", "epoch": g.promotions.epoch(g.name), "tail": g.tail}
	case cmd.Copy != nil:
		g.copy(*cmd.Copy)
	}
	return nil
}

// promote starts epoch 2 from the mirror, unless it has already started. It returns the inherited ends.
func (g *Region) promote(home string) map[string]int {
	if g.promotions[home] == nil {
		g.promotions[home] = map[string]int{}
		for _, name := range shardsOf(home) {
			g.promotions[home][name] = g.shards.Get(name).End()
		}
	}
	return g.promotions[home]
}

// deposedBy reports whether a reply tells this region for the first time that its own keyspace was promoted.
func (g *Region) deposedBy(f Fetched) bool {
	return f.Promotions.epoch(g.name) > g.promotions.epoch(g.name)
}

// stepDown moves the records that epoch 2 did not inherit to the tail. The rest of each shard becomes a mirror.
func (g *Region) stepDown(ends map[string]int) {
	g.promotions[g.name] = ends
	for _, name := range shardsOf(g.name) {
		old := g.shards.Get(name)
		g.tail = append(g.tail, Tail{name, old.After(ends[name], old.End())})
		delete(g.shards, name)
		for _, r := range old.After(0, ends[name]) {
			g.shards.Get(name).Add(r)
		}
	}
}

// copy applies a reply to a Fetch. The reply may be repeated, or may be from before a promotion.
func (g *Region) copy(f Fetched) {
	if g.deposedBy(f) {
		g.stepDown(f.Promotions[g.name])
	}
	for name, records := range f.Records {
		if f.Promotions.epoch(homeOf(name)) != g.epoch(name) {
			continue
		}
		for _, r := range records {
			if mirror := g.shards.Get(name); r.Seq == mirror.End()+1 {
				mirror.Add(r)
			}
		}
	}
}

// fetch answers a Fetch. A stale state is safe to use, because the reply says which epoch its records belong to.
func (g *Region) fetch(f Fetch) Body {
	records := map[string][]Record{}
	for name, shard := range g.shards {
		if g.serves(name) && shard.End() > f.Ends[name] {
			records[name] = shard.After(f.Ends[name], batch)
		}
	}
	return Body{"type": "fetched", "promotions": maps.Clone(g.promotions), "records": records}
}
