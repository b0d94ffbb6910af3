package main

import "strings"

const batch = 200 // records per shard and pull

func homeOf(shard string) string {
	home, _, _ := strings.Cut(shard, "/")
	return home
}

// A Fetch asks the other region for the records that follow those in the mirror.
type Fetch struct {
	Ends map[string]int // by shard
}

// Fetched answers a Fetch.
type Fetched struct {
	Records map[string][]Record // by shard
}

// A Command is an entry of the region's consensus log. Exactly one field is set.
type Command struct {
	Send *Send    `json:",omitempty"`
	Read *Read    `json:",omitempty"`
	Copy *Fetched `json:",omitempty"`
}

// A Region is the replicated state of one group.
type Region struct {
	name   string
	shards Shards
}

func (g Region) other() string { return map[string]string{"A": "B", "B": "A"}[g.name] }

func (g Region) serves(shard string) bool { return homeOf(shard) == g.name }

func (g Region) apply(cmd Command) Body {
	switch {
	case cmd.Send != nil:
		return g.shards.Get(cmd.Send.Shard).Send(*cmd.Send)
	case cmd.Read != nil:
		return g.shards.Get(cmd.Read.Shard).Read(*cmd.Read)
	}
	for name, records := range cmd.Copy.Records {
		for _, r := range records {
			// A batch may be repeated or late. Only the next record keeps the mirror a prefix.
			if mirror := g.shards.Get(name); r.Seq == mirror.End()+1 {
				mirror.Add(r)
			}
		}
	}
	return nil
}

// fetch returns new records of the shards that this region serves. A stale state is safe to use: it is a prefix.
func (g Region) fetch(f Fetch) Body {
	records := map[string][]Record{}
	for name, shard := range g.shards {
		if g.serves(name) && shard.End() > f.Ends[name] {
			records[name] = shard.After(f.Ends[name], batch)
		}
	}
	return Body{"type": "fetched", "records": records}
}
