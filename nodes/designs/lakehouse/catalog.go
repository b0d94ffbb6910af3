package lakehouse

import (
	"fmt"
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A catalog is the replicated state of the catalog's Raft group. It records the table versions of each retained
// snapshot, and the outcome of every commit.
type catalog struct {
	bug      string
	Entry    uint64               // number of the last Logged event
	Newest   uint64               // the newest snapshot
	Oldest   uint64               // the oldest retained snapshot
	Versions map[string][]Version // retained versions of each table, oldest first
	Objects  map[string]Life      // the files and table versions of the retained snapshots, by name
	Open     map[string]bool      // open commits, whose objects are protected from garbage collection
	Done     map[string]uint64    // by commit id, the snapshot that the commit created; 0 if it was aborted
	Cold     map[string]bool      // tables with reduced replication

	// Digests has the first [Begin.Digest] of each commit, by id, to detect an id that is reused for another request.
	Digests map[string]uint64 `cbor:",omitempty"`
}

// A Life describes the lifetime of an object of Table. To is the first snapshot that no longer contains the object, or
// 0 if the newest snapshot contains it.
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

// Do applies a request from the log. It opens, applies or aborts commits, expires snapshots, or changes a table's
// replication.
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

// fate returns the outcome of a commit that is not open: Committed, or Refused if it was aborted.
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

// moved reports whether any of a commit's tables has changed since the commit read it.
func (c *catalog) moved(changes []Change) bool {
	return c.bug != parentUnchecked && slices.ContainsFunc(changes, func(x Change) bool {
		all := c.Versions[x.Table]
		return all[len(all)-1].Name != x.Parent
	})
}

// ends records that the newest snapshot removed an object from its table.
func (c *catalog) ends(name string) {
	if x, known := c.Objects[name]; known {
		x.To = c.Newest
		c.Objects[name] = x
	}
}

// expire removes the snapshots whose numbers are below the parameter oldest. It also removes the table versions and
// objects that no remaining snapshot uses. It emits a Logged event. The parameter closed lists the aborted commits to
// report in that event.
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

// tip returns the table versions of a retained snapshot.
func (c *catalog) tip(at uint64) Tip {
	tip := Tip{Number: at, Oldest: c.Oldest}
	for _, t := range Tables() {
		all := c.Versions[t.Name]
		i := len(all) - 1
		for all[i].Number > at { // ends at all[0], which is no newer than the oldest retained snapshot
			i--
		}
		tip.Tables = append(tip.Tables, all[i])
	}
	return tip
}

// Read answers a Look request. It refuses a snapshot that has expired or does not exist yet.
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
