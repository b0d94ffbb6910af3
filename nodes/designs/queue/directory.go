package queue

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// tellTicks is the number of ticks between two broadcasts of the directory.
const tellTicks = 20

// Regimes is the directory: it records which region serves each keyspace. The group D, which has a voter in each region, stores
// it. D's leader sends it to every node after each change and once per second. Version counts the changes.
type Regimes struct {
	Version   uint64     `json:"version"`
	Keyspaces []Keyspace `json:"keyspaces"`
	Lossless  []string   `json:"lossless,omitempty"` // the keyspaces whose last promotion declared frozen offsets; see published
	Removed   []string   `json:"removed,omitempty"`  // the regions that an operator has removed
}

// A Keyspace records the serving region, the number of promotions, and the canonical lineage that the last promotion declared.
// The lineage lists parents before children, and is empty before the first promotion.
type Keyspace struct {
	Home       string    `json:"home"`
	Generation uint64    `json:"generation"`
	Region     string    `json:"region"`
	Lineage    []Stretch `json:"lineage,omitempty"`
}

// A Stretch is the part of a shard that is on the canonical lineage: the offsets up to End.
type Stretch struct {
	At      Location   `json:"at"`
	Parents []Location `json:"parents,omitempty"`
	End     uint64     `json:"end"`
}

// Takeover asks the directory to make a region serve a keyspace with the given lineage. It succeeds only if the keyspace is
// still at Generation, and none of its surveys and freezes has been revoked.
type Takeover struct {
	Home       string    `json:"home"`
	Generation uint64    `json:"generation"`
	Region     string    `json:"region"`
	Lineage    []Stretch `json:"lineage"`

	// Surveys holds the Index of each group's Surveyed. If the serving groups are frozen at the declared offsets, the Index
	// of each Frozen follows.
	Surveys []uint64 `json:"surveys,omitempty"`
}

// newRegimes returns the directory in which every region serves its own keyspace.
func newRegimes(regions []string) *Regimes {
	d := &Regimes{}
	for _, r := range regions {
		d.Keyspaces = append(d.Keyspaces, Keyspace{Home: r, Region: r})
	}
	return d
}

// keyspace returns the named keyspace, or nil.
func (d *Regimes) keyspace(home string) *Keyspace {
	for i := range d.Keyspaces {
		if d.Keyspaces[i].Home == home {
			return &d.Keyspaces[i]
		}
	}
	return nil
}

// cursors returns the lineage in the form that events use.
func (k *Keyspace) cursors() []Cursor {
	var all []Cursor
	for _, s := range k.Lineage {
		all = append(all, Cursor{Shard: s.At.Shard, Seq: s.End})
	}
	return all
}

// stretch returns the part of a shard that the last promotion declared, or nil.
func (k *Keyspace) stretch(s Shard) *Stretch {
	at, found := slices.BinarySearchFunc(k.Lineage, s, func(d Stretch, s Shard) int { return d.At.Shard.compare(s) })
	if !found {
		return nil
	}
	return &k.Lineage[at]
}

// successor returns the shard that continues s, the last shard of its range on a declared lineage. Its epoch is
// generation*1000+1.
func successor(s Shard, generation uint64) Shard { return Shard{s.Range, generation*epochs + 1} }

// generation returns the generation of the keyspace in which the shard was created.
func (s Shard) generation() uint64 { return s.Epoch / epochs }

const (
	epochs    = 1000       // that are reserved for each generation of a keyspace
	lastEpoch = epochs - 1 // within a generation
)

// exhausted reports whether a child of the shard would have an epoch of the next generation.
func (s Shard) exhausted() bool { return s.Epoch%epochs == lastEpoch }

// A takeover is a Takeover in the log of D.
type takeover struct {
	Takeover
	former bool // it has the encoding of earlier releases, which lacks Surveys
}

func (c *takeover) kind() kind {
	if c.former {
		return formerTakeoverKind
	}
	return takeoverKind
}

func (c *takeover) pack(p *pack.Pack) {
	packMark(p)
	k := Keyspace{c.Home, c.Generation, c.Region, c.Lineage}
	k.pack(p)
	c.Home, c.Generation, c.Region, c.Lineage = k.Home, k.Generation, k.Region, k.Lineage
	if !c.former {
		pack.List(p, &c.Surveys, func(index *uint64, p *pack.Pack) { p.Number(index) })
	}
}

// apply updates the directory. Of several promotions from one generation, the first in the log wins: each declares what its own
// region has mirrored, and there can be only one lineage.
func (c *takeover) apply(env nodes.Env, m *machine) any {
	k := m.directory.keyspace(c.Home)
	if k.Generation != c.Generation {
		env.Reached("queue: a promotion came too late")
		return Refused{Why: "the keyspace was promoted meanwhile"}
	}
	if m.hasRemoved(c.Region) {
		return removedRefusal(c.Region)
	}
	if m.isRevoked(&c.Takeover) {
		return Refused{Why: "the survey was revoked"}
	}
	d := Regimes{Version: m.directory.Version + 1, Keyspaces: slices.Clone(m.directory.Keyspaces)} // the old value is shared
	*d.keyspace(c.Home) = Keyspace{c.Home, k.Generation + 1, c.Region, c.Lineage}
	if m.bug == "" {
		checkLineage(c.Home, c.Lineage)
	}
	m.directory = &d
	if len(c.Surveys) > m.layout.perRegion {
		m.revoked[losslessOf(c.Home)] = c.Generation + 1
		env.Emit(Lossless{c.Home, c.Generation + 1})
	}
	m.lead.publish(env)
	return Done{}
}

// publish sends the directory to every node, if this member leads D.
func (l *leader) publish(env nodes.Env) {
	if l == nil {
		return
	}
	d := l.m.published()
	for _, id := range env.Topology().IDs() {
		env.Send(id, d)
	}
}

// published returns the directory with the fields that the group D keeps in machine.revoked.
func (m *machine) published() Regimes {
	d := *m.directory
	for _, k := range d.Keyspaces {
		if k.Generation > 0 && k.Generation == m.revoked[losslessOf(k.Home)] {
			d.Lossless = append(d.Lossless, k.Home)
		}
		if m.hasRemoved(k.Home) {
			d.Removed = append(d.Removed, k.Home)
		}
	}
	return d
}

// losslessOf returns the key in machine.revoked for the last generation of a keyspace that started from frozen offsets.
// The encoding of the directory itself has no room for it.
func losslessOf(home string) string { return home + "/lossless" }

// packStored encodes the directory as a node stores it. Empty lists at the end are omitted.
func (r *Regimes) packStored(p *pack.Pack) {
	r.pack(p)
	if p.Reading() && p.Left() || len(r.Lossless)+len(r.Removed) > 0 {
		pack.List(p, &r.Lossless, func(home *string, p *pack.Pack) { p.Text(home) })
	}
	if p.Reading() && p.Left() || len(r.Removed) > 0 {
		pack.List(p, &r.Removed, func(region *string, p *pack.Pack) { p.Text(region) })
	}
}

func (r *Regimes) pack(p *pack.Pack) {
	p.Number(&r.Version)
	pack.List(p, &r.Keyspaces, (*Keyspace).pack)
}
