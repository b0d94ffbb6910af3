package lakehouse

import (
	"fmt"
	"slices"

	"faultlab/nodes"
)

// This file has the invariants of the catalog and of the stores. Those of commits and queries have their own files. A
// violation is always a bug in this package, never the effect of a fault, so it panics with a description. Checks that
// a known bug would trip are off while a bug is enabled, because the lab must find that bug in the clients' history.

// Holds panics if the catalog's versions, objects and commits are inconsistent with each other.
func (c *catalog) Holds() {
	for _, table := range sorted(c.Versions) {
		all := c.Versions[table]
		for i, v := range all {
			switch x, known := c.Objects[v.Name]; {
			case v.Name != "" && (!known || (x.To == 0) != (i == len(all)-1)):
				panic(fmt.Sprintf("lakehouse: version %d of table %s is retained, "+
					"but its object is unknown or has the wrong lifetime", v.Number, table))
			case i > 0 && (v.Number <= all[i-1].Number || v.Number <= c.Oldest), v.Number > c.Newest:
				panic(fmt.Sprintf("lakehouse: with %d as the oldest snapshot, "+
					"the versions of table %s are out of order or out of range: %v", c.Oldest, table, all))
			}
		}
	}
	if c.Entry%8 == 0 {
		c.checkAll()
	}
}

func (c *catalog) checkAll() {
	made := uint64(0)
	for id, number := range c.Done {
		if c.Open[id] {
			panic("lakehouse: a commit is recorded as both open and finished")
		}
		if number > 0 {
			made++
		}
	}
	if made != c.Newest {
		panic(fmt.Sprintf("lakehouse: each snapshot must come from one commit, "+
			"but there are %d snapshots and %d commits", c.Newest, made))
	}
	for name, x := range c.Objects {
		if x.To > 0 && x.To <= c.Oldest || name == "" {
			panic("lakehouse: the catalog lists an object that is in no retained snapshot")
		}
	}
}

// checkChanges panics if a commit adds an object that already exists, or removes one that its table does not contain.
func (c *catalog) checkChanges(changes []Change) {
	for _, x := range changes {
		for _, name := range append([]string{x.Next}, x.Added...) {
			if _, known := c.Objects[name]; known && c.bug == "" {
				panic(fmt.Sprintf("lakehouse: a commit to table %s adds object %s, which already exists",
					x.Table, name))
			}
		}
		for _, name := range x.Gone {
			if o, known := c.Objects[name]; (!known || o.To > 0 || o.Table != x.Table) && c.bug == "" {
				panic(fmt.Sprintf("lakehouse: a commit to table %s removes object %s, which is not in the table",
					x.Table, name))
			}
		}
	}
}

// checkDrop panics if a sweep is about to delete an object that a retained snapshot or an open commit needs on that
// store.
func (d *leader) checkDrop(t nodes.Topology, store nodes.ID, has []Item, drop []string) {
	for _, item := range has {
		x, known := d.c.Objects[item.Name]
		open := d.c.Open[item.Commit]
		home := known && slices.Contains(Homes(t, item.Name, d.c.Cold[x.Table]), store)
		if d.c.bug == "" && slices.Contains(drop, item.Name) && (home || open) {
			panic(fmt.Sprintf("lakehouse: store %s is about to delete object %s, "+
				"which a retained snapshot or an open commit needs", store, item.Name))
		}
	}
}

// checkSaid panics if a store is about to acknowledge an object that is not durable yet.
func (s *store) checkSaid(name string) {
	if _, has := s.objects[plain(s.bug, name)]; !has || s.owes {
		panic("lakehouse: a store acknowledged object " + name + " before it was on disk")
	}
}

// checkSize panics if a store's count of live bytes differs from the total size of its objects.
func (s *store) checkSize() {
	live := 0
	for _, x := range s.objects {
		live += len(x.data)
	}
	if live != s.live {
		panic(fmt.Sprintf("lakehouse: a store holds %d bytes, but has counted %d", live, s.live))
	}
}
