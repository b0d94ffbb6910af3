package lakehouse

import (
	"fmt"
	"slices"

	"github.com/fxamacker/cbor/v2"
)

// A view reads one snapshot from the objects in the engine's cache. It lists the objects that are not cached in
// missing. The caller then fetches them, and repeats the whole read.
type view struct {
	e       *engine
	tip     Tip
	missing []string
	read    map[string]int // the files that were read, with their sizes in bytes
	skipped map[string]bool
	// before is the number of a delete that is being evaluated, or 0. If it is set, the view shows only the files with
	// lower numbers, and includes their deleted rows.
	before uint64
}

func (e *engine) view(tip Tip) *view {
	return &view{e: e, tip: tip, read: map[string]int{}, skipped: map[string]bool{}}
}

// object returns a cached object. If the object is not cached, it adds the name to v.missing and returns nil.
func (v *view) object(name string) *known {
	k := v.e.objects[name]
	if k == nil && !slices.Contains(v.missing, name) {
		v.missing = append(v.missing, name)
	}
	return k
}

// table returns a table's version in this snapshot, or nil if that object is not cached.
func (v *view) table(name string) *Snapshot {
	x := v.tip.version(name)
	if x.Name == "" {
		return &Snapshot{Table: name}
	}
	k := v.object(x.Name)
	if k == nil {
		return nil
	}
	if k.version == nil {
		s := &Snapshot{}
		if err := cbor.Unmarshal(k.data, s); err != nil {
			panic(fmt.Sprintf("lakehouse: decode object %s as a table version: %v",
				x.Name, err)) // cannot happen: the hash was verified
		}
		s.know(x.Number)
		k.version = s
		v.e.largest = max(v.e.largest, len(s.Files))
	}
	return k.version
}

func (t *Tip) version(table string) Version {
	return t.Tables[slices.IndexFunc(t.Tables, func(x Version) bool { return x.Table == table })]
}

// files returns the files of a table version that this view shows.
func (v *view) files(t *Snapshot) []File {
	if v.before == 0 {
		return t.Files
	}
	return slices.DeleteFunc(slices.Clone(t.Files), func(f File) bool { return f.Number >= v.before })
}

// rows returns the rows of a file that no delete has removed, or nil if the file is not cached. v.ready must have
// succeeded, unless v.before is set.
func (v *view) rows(t *Snapshot, f *File) []row {
	k := v.object(f.Name)
	if k == nil {
		return nil
	}
	v.read[f.Name] = f.Size
	if k.rows == nil {
		table, _ := TableOf(t.Table)
		rows, err := table.read(k.data)
		if err != nil {
			panic(fmt.Sprintf("lakehouse: decode object %s as a data file of table %s: %v",
				f.Name, t.Table, err)) // cannot happen: the hash was verified
		}
		for i := range rows {
			if !f.Compacted {
				rows[i].place |= int64(f.Number) << placeBits
			}
		}
		v.e.checkFile(table, f, k.data, rows)
		k.rows = rows
	}
	if v.before > 0 {
		return k.rows
	}
	last := uint64(0)
	for i := range t.Deletes {
		if d := &t.Deletes[i]; d.holds(f) {
			last = d.Number
		}
	}
	if last == 0 {
		return k.rows
	}
	if k.shown == nil || k.until != last {
		k.until, k.shown = last, []row{}
		for _, r := range k.rows {
			if !slices.ContainsFunc(t.Deletes, func(d Gone) bool { return d.holds(f) && v.e.deleted[deletion{t.Table, d.Number}][r.place] }) {
				k.shown = append(k.shown, r)
			}
		}
	}
	return k.shown
}

// A deletion identifies a delete by its table and its snapshot number.
type deletion struct {
	table  string
	number uint64
}

// ready evaluates each of the snapshot's deletes that the engine has not evaluated yet, and caches the positions of the
// deleted rows. It returns false if objects are missing.
func (v *view) ready() bool {
	for _, x := range v.tip.Tables {
		t := v.table(x.Table)
		if t == nil {
			continue
		}
		for _, d := range t.Deletes {
			id := deletion{x.Table, d.Number}
			if v.e.deleted[id] != nil {
				continue
			}
			about := v.e.view(v.tip)
			about.before = d.Number
			places, err := v.e.sql().where(about, x.Table, d.Where)
			if err != nil {
				panic(fmt.Sprintf("lakehouse: evaluate a delete predicate that passed validation: %v", err))
			}
			if v.missing = append(v.missing, about.missing...); len(about.missing) == 0 {
				v.e.deleted[id] = places
			}
		}
	}
	return len(v.missing) == 0
}
