package lakehouse

import (
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// Limits of an append: appendMost rows per table, and valueMost bytes per value.
const (
	appendMost = 10_000
	valueMost  = 64 << 10
)

// A commit is an append, a delete or a compaction that an engine is executing.
type commit struct {
	id     string
	digest uint64   // hash of the client's request; 0 for a compaction
	client nodes.ID // "" if no client waits for the reply
	begun  int      // the engine's tick at the start
	tables []string
	// next returns the table's next version, given its current one. It returns nil if objects are missing from the
	// view, or if a compaction has nothing left to do.
	next func(v *view, table *Snapshot) *Snapshot

	files    []Put // data files that are not stored yet
	proposed bool  // an attempt was proposed to the catalog, and may have taken effect
	then     func(env nodes.Env, answer any)

	checks promised
}

// digestOf returns a hash of an [Append] or a [Delete]. The catalog stores these hashes, so the way in which they are
// computed must not change.
func digestOf(request any) uint64 { return pack.Hash(fmt.Sprintf("%+q", request)) }

// append validates the rows of an Append, encodes them as data files, and starts the commit.
func (e *engine) append(env nodes.Env, client nodes.ID, b Append) {
	c := &commit{id: b.ID, digest: digestOf(b), client: client, begun: e.ticks}
	added := map[string][]File{}
	refuse := func(format string, args ...any) {
		env.Send(client, replicated.Refused{Why: fmt.Sprintf(format, args...)})
	}
	for _, name := range sorted(b.Rows) {
		t, known := TableOf(name)
		if !known {
			refuse("there is no table %.80s", name)
			return
		}
		var rows []row
		if len(b.Rows[name]) > appendMost {
			refuse("an append has %d rows of a table at most", appendMost)
			return
		}
		for i, values := range b.Rows[name] {
			if len(values) != len(t.Columns) {
				refuse("a row of %s has %d values", name, len(t.Columns))
				return
			}
			r := row{int64(i), make([]cell, len(values))}
			for j, v := range values {
				if len(v) > valueMost {
					refuse("a value has %d bytes at most", valueMost)
					return
				}
				var err error
				if r.cells[j], err = t.Columns[j].cell(v); err != nil {
					refuse("%v", err)
					return
				}
				checkCell(v, r.cells[j])
			}
			rows = append(rows, r)
		}
		if len(rows) > 0 {
			added[name] = c.write(e, t, rows)
			c.tables = append(c.tables, name)
		}
	}
	if b.ID == "" || len(c.files) == 0 {
		refuse("an append has an id, and rows")
		return
	}
	c.next = func(_ *view, table *Snapshot) *Snapshot {
		return &Snapshot{Files: slices.Concat(table.Files, added[table.Table]), Deletes: table.Deletes}
	}
	if e.bug == tableByTable && len(c.tables) > 1 {
		e.apart(env, c)
		return
	}
	e.begin(env, c)
}

// apart implements the bug table-by-table. It commits the first table and the remaining tables separately.
func (e *engine) apart(env nodes.Env, c *commit) {
	last := *c
	first := *c
	first.id, first.client, first.tables = c.id+" first", "", c.tables[:1]
	last.tables = c.tables[1:]
	first.then = func(env nodes.Env, _ any) { e.begin(env, &last) }
	e.begin(env, &first)
}

// write encodes rows as data files of at most FileRows rows, adds the files to the commit's uploads, and returns their
// metadata.
func (c *commit) write(e *engine, t Table, rows []row) (files []File) {
	for part := range slices.Chunk(rows, FileRows) {
		data := t.write(c.id, part)
		name := NameOf(data)
		c.files = append(c.files, Put{name, c.id, data})
		files = append(files, File{Name: name, Rows: len(part), Size: len(data), Bounds: t.bounds(e.bug, part)})
	}
	return files
}

// delete validates a Delete, and starts a commit that adds its predicate to the table.
func (e *engine) delete(env nodes.Env, client nodes.ID, b Delete) {
	_, known := TableOf(b.From)
	switch {
	case b.ID == "" || !known:
		env.Send(client, replicated.Refused{Why: "a delete has an id, and names a table"})
		return
	default:
		if err := e.sql().predicate(b.From, b.Where); err != nil {
			env.Send(client, refusal(err))
			return
		}
	}
	var files []string
	c := &commit{id: b.ID, digest: digestOf(b), client: client, begun: e.ticks, tables: []string{b.From}}
	c.next = func(_ *view, table *Snapshot) *Snapshot {
		d := Gone{Where: b.Where}
		if e.bug == deleteByFile {
			if files == nil {
				files = append([]string{}, names(table.Files)...)
			}
			d.Files = files
		}
		return &Snapshot{Files: table.Files, Deletes: append(slices.Clone(table.Deletes), d)}
	}
	e.begin(env, c)
}

// begin opens a commit in the catalog, which then protects the commit's objects from garbage collection. If the commit
// has already finished, the catalog returns its outcome, so begin also resolves a proposal that timed out.
func (e *engine) begin(env nodes.Env, c *commit) {
	if e.late(c) {
		e.end(env, c, nil)
		return
	}
	e.n.Ask(env, Catalog, Begin{c.id, c.digest}, func(env nodes.Env, answer any) {
		switch b := answer.(type) {
		case Tip:
			e.learn(b)
			e.prepare(env, c, b)
		case Committed:
			if c.proposed {
				env.Reached("lakehouse: a commit was found to be done after silence")
			}
			e.end(env, c, b)
		case replicated.Refused:
			e.end(env, c, b)
		default:
			e.begin(env, c)
		}
	})
}

func (e *engine) late(c *commit) bool { return e.ticks-c.begun > patience }

// end finishes a commit, and replies to its client. A nil answer means that the engine gave up. The client then gets
// NotNow if no proposal can have taken effect, and no reply otherwise, because the outcome is unknown.
func (e *engine) end(env nodes.Env, c *commit, answer any) {
	if answer == nil && !c.proposed {
		answer = replicated.NotNow{Why: "the catalog or the stores do not answer"}
	}
	c.checkEnd(answer)
	if _, done := answer.(Committed); !done {
		e.n.Tell(env, Catalog, Leave{c.id})
	}
	if word, nothing := answer.(replicated.NotNow); nothing && c.client != "" {
		e.cannot(env, c.client, word)
	} else if c.client != "" && answer != nil {
		env.Send(c.client, answer)
	}
	if c.then != nil {
		c.then(env, answer)
	}
}

// prepare builds the next version of each of the commit's tables on top of the snapshot tip. It uploads the new
// versions and data files, and then proposes the commit.
func (e *engine) prepare(env nodes.Env, c *commit, tip Tip) {
	if e.late(c) {
		e.end(env, c, nil)
		return
	}
	v := e.view(tip)
	var changes []Change
	var made []*Snapshot
	var versions []Put
	for _, name := range c.tables {
		table := v.table(name)
		if table == nil {
			continue
		}
		next := c.next(v, table)
		if len(v.missing) > 0 {
			continue
		}
		if next == nil {
			e.end(env, c, replicated.Done{})
			return
		}
		next.Table, next.Commit, next.Parent = name, c.id, tip.version(name).Name
		data := next.encode()
		x := changed(table, next, NameOf(data))
		e.checkChange(table, next, x)
		changes, made, versions = append(changes, x), append(made, next), append(versions, Put{x.Next, c.id, data})
	}
	if len(v.missing) > 0 {
		e.gather(env, v.missing, func(env nodes.Env, _ int, _ string, err error) {
			if err != nil {
				e.end(env, c, nil)
				return
			}
			e.prepare(env, c, tip)
		})
		return
	}
	objects := slices.Concat(c.files, versions)
	left, failed := len(objects), false
	for _, b := range objects {
		e.put(env, b, func(env nodes.Env, ok bool) {
			left--
			failed = failed || !ok
			switch {
			case left > 0:
			case failed:
				e.end(env, c, nil)
			default:
				c.files = nil
				e.propose(env, c, changes, made)
			}
		})
	}
}

// changed returns the Change from one table version to the next, with the added and the removed files. name is the
// object name of the next version.
func changed(before, after *Snapshot, name string) Change {
	old, now := names(before.Files), names(after.Files)
	return Change{
		Table: after.Table, Parent: after.Parent, Next: name,
		Added: slices.DeleteFunc(slices.Clone(now), func(name string) bool { return slices.Contains(old, name) }),
		Gone:  slices.DeleteFunc(old, func(name string) bool { return slices.Contains(now, name) }),
	}
}

// propose sends a prepared commit to the catalog. If another commit has changed one of its tables, the commit is
// prepared again.
func (e *engine) propose(env nodes.Env, c *commit, changes []Change, made []*Snapshot) {
	c.checkProposed(changes)
	before := c.proposed
	c.proposed = true
	e.n.Ask(env, Catalog, Commit{c.id, changes}, func(env nodes.Env, answer any) {
		c.checkHeard(changes, answer)
		switch b := answer.(type) {
		case replicated.NotYet:
			if e.late(c) {
				e.end(env, c, nil)
				return
			}
			c.proposed = before
			e.propose(env, c, changes, made)
		case Tip:
			env.Reached("lakehouse: a table had moved on")
			c.proposed = before
			e.learn(b)
			e.prepare(env, c, b)
		case Committed:
			e.end(env, c, b)
			e.tidy(env, made)
		case replicated.Refused:
			e.end(env, c, b)
		default:
			if e.bug == unknownFailed {
				e.cleanUp(env, c, changes)
				return
			}
			e.begin(env, c)
		}
	})
}

// cleanUp implements the bug unknown-is-failed. It treats a timeout as a failure, and deletes the commit's objects.
func (e *engine) cleanUp(env nodes.Env, c *commit, changes []Change) {
	for _, x := range changes {
		for _, name := range append([]string{x.Next}, x.Added...) {
			for _, id := range Homes(env.Topology(), name, false) {
				env.Send(id, Drop{[]string{name}})
			}
		}
	}
	e.end(env, c, replicated.Refused{Why: "the catalog did not answer"})
}
