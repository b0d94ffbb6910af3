package lakehouse

import (
	"fmt"
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A catalog is what the group of that name replicates: which versions of tables the kept snapshots have, and what became of commits.
type catalog struct {
	bug      string
	Entry    uint64               // of those that changed something
	Newest   uint64               // snapshot
	Oldest   uint64               // that is kept
	Versions map[string][]Version // of each table, the oldest that is kept first
	Objects  map[string]Life      // files and versions that kept snapshots have
	Open     map[string]bool      // commits whose objects are promised
	Done     map[string]uint64    // the snapshots that commits made; 0: it can no longer be done
	Cold     map[string]bool      // tables

	// Digests has the first [Begin.Digest] of each commit.
	Digests map[string]uint64 `cbor:",omitempty"`
}

// A Life is that of an object: its table, and the first snapshot that has it no more; 0: the newest still has it.
type Life struct {
	Table string
	To    uint64
}

func newCatalog(bug string) *catalog {
	c := &catalog{
		bug: bug, Versions: map[string][]Version{}, Objects: map[string]Life{}, Open: map[string]bool{}, Done: map[string]uint64{}, Cold: map[string]bool{},
		Digests: map[string]uint64{},
	}
	for _, t := range Tables() {
		c.Versions[t.Name] = []Version{{Table: t.Name}}
	}
	return c
}

// Do begins a commit, does it, or closes it.
func (c *catalog) Do(env nodes.Env, request any) any {
	switch b := request.(type) {
	case Begin:
		if first := c.Digests[b.ID]; first != 0 && b.Digest != 0 && first != b.Digest {
			return replicated.Refused{Why: "its id was already used for another request"}
		}
		if _, ended := c.Done[b.ID]; ended {
			return c.fate(b.ID)
		}
		c.Open[b.ID] = true
		if b.Digest != 0 {
			c.Digests[b.ID] = b.Digest
		}
		return c.tip(c.Newest)
	case Commit:
		return c.commit(env, b)
	case Tend:
		closed := slices.DeleteFunc(slices.Clone(b.Close), func(id string) bool { return !c.Open[id] })
		for _, id := range closed {
			delete(c.Open, id)
			c.Done[id] = 0
		}
		c.expire(env, b.Oldest, closed)
	case Expire:
		c.expire(env, c.Newest, nil)
	case Cool:
		if _, known := TableOf(b.Table); !known {
			return replicated.Refused{Why: fmt.Sprintf("there is no table %.80s", b.Table)}
		}
		e := Logged{Cool: b.Table}
		if b.Off {
			e = Logged{Warm: b.Table}
		}
		c.Cold[b.Table] = !b.Off
		c.tell(env, e)
	}
	return replicated.Done{}
}

// fate is what became of a commit.
func (c *catalog) fate(id string) any {
	if n := c.Done[id]; n > 0 {
		return Committed{n}
	}
	return replicated.Refused{Why: "it was under way for too long, and can no longer be done"}
}

func (c *catalog) commit(env nodes.Env, b Commit) any {
	if !c.Open[b.ID] {
		return c.fate(b.ID)
	}
	if c.moved(b.Changes) {
		return c.tip(c.Newest)
	}
	c.checkChanges(b.Changes)
	c.Newest++
	for _, x := range b.Changes {
		all := c.Versions[x.Table]
		c.ends(all[len(all)-1].Name)
		c.Versions[x.Table] = append(slices.Clone(all), Version{x.Table, c.Newest, x.Next})
		for _, name := range append([]string{x.Next}, x.Added...) {
			c.Objects[name] = Life{Table: x.Table}
		}
		for _, name := range x.Gone {
			c.ends(name)
		}
	}
	delete(c.Open, b.ID)
	c.Done[b.ID] = c.Newest
	c.tell(env, Logged{Commit: b.ID, Number: c.Newest, Changes: b.Changes})
	return Committed{c.Newest}
}

// moved says whether a table is not any more as a commit found it.
func (c *catalog) moved(changes []Change) bool {
	return c.bug != parentUnchecked && slices.ContainsFunc(changes, func(x Change) bool {
		all := c.Versions[x.Table]
		return all[len(all)-1].Name != x.Parent
	})
}

// ends notes that the newest snapshot does not have an object any more.
func (c *catalog) ends(name string) {
	if x, known := c.Objects[name]; known {
		x.To = c.Newest
		c.Objects[name] = x
	}
}

// expire ends the snapshots before one, and tells so, and which commits were closed.
func (c *catalog) expire(env nodes.Env, oldest uint64, closed []string) {
	c.Oldest = max(c.Oldest, oldest)
	for table, all := range c.Versions {
		for len(all) > 1 && all[1].Number <= c.Oldest {
			all = all[1:]
		}
		c.Versions[table] = all
	}
	maps.DeleteFunc(c.Objects, func(_ string, x Life) bool { return x.To > 0 && x.To <= c.Oldest })
	c.tell(env, Logged{Closed: closed})
}

func (c *catalog) tell(env nodes.Env, e Logged) {
	c.Entry++
	e.Entry, e.Oldest = c.Entry, c.Oldest
	env.Emit(e)
}

// tip is what a kept snapshot has.
func (c *catalog) tip(at uint64) Tip {
	tip := Tip{Number: at, Oldest: c.Oldest}
	for _, t := range Tables() {
		all := c.Versions[t.Name]
		i := len(all) - 1
		for all[i].Number > at { // the first is from before all that are kept
			i--
		}
		tip.Tables = append(tip.Tables, all[i])
	}
	return tip
}

// Read looks a snapshot up.
func (c *catalog) Read(request any) (answer any, reads bool) {
	b, reads := request.(Look)
	switch {
	case !reads:
		return nil, false
	case b.At == 0:
		return c.tip(c.Newest), true
	case b.At > c.Newest:
		return replicated.Refused{Why: "there is no such snapshot yet"}, true
	case b.At < c.Oldest:
		return replicated.Refused{Why: gone}, true
	}
	return c.tip(b.At), true
}

const gone = "that snapshot is gone"
