package lakehouse

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	smallMost  = 12 // an engine compacts a table that has more small files than this
	smallFile  = FileRows / 2
	deleteMost = 6 // an engine compacts a table that has more pending deletes than this
)

// CompactionMark is part of the id of every commit that compacts a table. Saved events contain it, so it must not change.
const CompactionMark = " compacts "

// tidy compacts each table that this engine has just changed, if the table has too many small files or pending deletes.
func (e *engine) tidy(env nodes.Env, versions []*Snapshot) {
	for _, s := range versions {
		small := 0
		for _, f := range s.Files {
			if f.Rows < smallFile {
				small++
			}
		}
		if (small > smallMost || len(s.Deletes) > deleteMost) && !e.tidying[s.Table] {
			e.compact(env, s.Table)
		}
	}
}

// Again returns the request to send after the given reply, which is nil after a timeout.
func (b Compact) Again(reply any) any {
	if _, started := reply.(replicated.NotYet); started {
		b.First = false
	}
	return b
}

// progress is the state of a table's Compact request.
type progress int

const (
	unrequested progress = iota
	queued               // the running compaction cannot serve the request, so another one must follow
	running
	finished
)

// asked handles a Compact request. The first attempt starts or queues a compaction. Attempts get the reply NotYet until
// it has finished, and the next retry gets the reply Done. An earlier compaction cannot serve a first attempt, because
// it may have read the table before the latest appends and deletes.
func (e *engine) asked(env nodes.Env, client nodes.ID, b Compact) {
	switch p := e.asks[b.Table]; {
	case p == finished && !b.First:
		delete(e.asks, b.Table)
		env.Send(client, replicated.Done{})
		return
	case p == running && !b.First:
	case e.tidying[b.Table]:
		e.asks[b.Table] = queued
	default:
		e.asks[b.Table] = running
		e.compact(env, b.Table)
	}
	env.Send(client, replicated.NotYet{Why: "it is being compacted"})
}

// afterCompaction updates the table's Compact request with the outcome of a compaction.
func (e *engine) afterCompaction(env nodes.Env, table string, answer any) {
	delete(e.tidying, table)
	switch e.asks[table] {
	case queued:
		e.asks[table] = running
		e.compact(env, table)
	case running:
		switch answer.(type) {
		case Committed, replicated.Done:
			e.asks[table] = finished
		default:
			delete(e.asks, table)
		}
	}
}

// compact rewrites a table into full data files. It reads the snapshot at which the compaction starts, and omits the rows
// that are deleted in that snapshot. Later appends and deletes are preserved. The new files carry the number of that
// snapshot, so later deletes still apply to them.
func (e *engine) compact(env nodes.Env, name string) {
	e.commits++
	e.tidying[name] = true
	c := &commit{id: fmt.Sprint(env.ID(), CompactionMark, e.commits), begun: e.ticks, tables: []string{name}}
	c.then = func(env nodes.Env, answer any) { e.afterCompaction(env, name, answer) }
	var before *Snapshot // the table version that was compacted
	var files []File
	c.next = func(v *view, table *Snapshot) *Snapshot {
		if before == nil {
			if files = e.compacted(c, v, table); len(v.missing) > 0 {
				return nil
			}
			if before = table; len(table.Files) == 0 {
				return nil
			}
		}
		old := names(before.Files)
		rest := slices.DeleteFunc(slices.Clone(table.Files), func(f File) bool { return slices.Contains(old, f.Name) })
		if len(rest)+len(old) != len(table.Files) {
			env.Reached("lakehouse: a compaction gave up, since its files were gone")
			if e.asks[name] == running { // the compaction that replaced the files may have started before the request
				e.asks[name] = queued
			}
			return nil
		}
		return &Snapshot{
			Files: slices.Concat(files, rest),
			Deletes: slices.DeleteFunc(slices.Clone(table.Deletes), func(d Gone) bool {
				return slices.ContainsFunc(before.Deletes, func(o Gone) bool { return o.Number == d.Number })
			}),
		}
	}
	e.begin(env, c)
}

// compacted encodes the undeleted rows of a table as new data files, adds the files to the uploads of c, and returns
// their metadata. It returns nil if objects are missing from the view.
func (e *engine) compacted(c *commit, v *view, table *Snapshot) []File {
	if !v.ready() {
		return nil
	}
	var rows []row
	for i := range table.Files {
		rows = append(rows, v.rows(table, &table.Files[i])...)
	}
	if len(v.missing) > 0 {
		return nil
	}
	t, _ := TableOf(table.Table)
	files := c.write(e, t, rows)
	checkCompacted(files, len(rows))
	for i := range files {
		f := &files[i]
		f.Number, f.Compacted = v.tip.Number, true
		switch e.bug {
		case deleteForgotten:
			f.Number = 0
		case bySpelling:
			f.Name = strings.ToUpper(f.Name)
			c.files[i].Name = f.Name
		}
	}
	return files
}
