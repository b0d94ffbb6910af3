package lakehouse

import (
	"fmt"
	"slices"

	"github.com/ncruces/go-sqlite3"
)

// checkFile panics if a data file contradicts its metadata: its size, number of rows, row positions or column
// statistics.
func (e *engine) checkFile(t Table, f *File, data []byte, rows []row) {
	if e.bug != "" {
		return
	}
	if len(rows) != f.Rows || len(data) != f.Size {
		panic(fmt.Sprintf("lakehouse: file %s has %d rows in %d bytes, but its metadata says %d rows in %d bytes",
			f.Name, len(rows), len(data), f.Rows, f.Size))
	}
	for i, r := range rows {
		if n := uint64(r.place >> placeBits); n > f.Number || n < f.Number && !f.Compacted || i > 0 && r.place <= rows[i-1].place {
			panic(fmt.Sprintf("lakehouse: row %d of file %s (snapshot %d) has the invalid position %x",
				i, f.Name, f.Number, r.place))
		}
	}
	for i, c := range t.Columns {
		b := f.Bounds[i]
		// The statistics must be exact, because queries skip files by them. Null, NaN and long strings have flags of
		// their own. All other values must lie within the bounds, and both bounds must occur in the file.
		none, nan, long, low, high := false, false, false, b.Min == "", b.Max == ""
		for _, r := range rows {
			switch x := r.cells[i]; {
			case x.kind == null:
				none = true
			case x.f != x.f:
				nan = true
			case len(x.s) > longest:
				long = true
			default:
				below, _ := x.compare(b.low)
				above, _ := x.compare(b.high)
				if b.Min == "" || below < 0 || above > 0 {
					panic(fmt.Sprintf("lakehouse: column %s of file %s has the value %s, "+
						"outside its recorded bounds %s to %s", c.Name, f.Name, x.value(), b.Min, b.Max))
				}
				low, high = low || below == 0, high || above == 0
			}
		}
		if none != b.Null || nan != b.NaN || long != b.Long || !low || !high {
			panic(fmt.Sprintf("lakehouse: the statistics of column %s in file %s are %+v, "+
				"which does not match the data (null: %v, NaN: %v, too long: %v)", c.Name, f.Name, b, none, nan, long))
		}
	}
}

// checkCost panics if a reply misreports the bytes read or the files skipped. Every file of a scanned table counts as
// either read or skipped.
func (v *view) checkCost(said any) {
	r, ok := said.(Rows)
	if !ok {
		return
	}
	read, skipped := 0, 0
	for _, x := range v.tip.Tables {
		files := v.table(x.Table).Files
		if !slices.ContainsFunc(files, func(f File) bool { return v.read[f.Name] > 0 || v.skipped[f.Name] }) {
			continue
		}
		for _, f := range files {
			if v.read[f.Name] > 0 {
				read += f.Size
			} else {
				skipped++
			}
		}
	}
	if v.e.bug == "" && (r.Read != read || r.Skipped != skipped) {
		panic(fmt.Sprintf("lakehouse: a query read %d bytes and skipped %d files, "+
			"but its reply reports %d bytes and %d files", read, skipped, r.Read, r.Skipped))
	}
}

// compares is the bit mask of the comparison operators that can skip files for any numeric column.
const compares = sqlite3.INDEX_CONSTRAINT_EQ | sqlite3.INDEX_CONSTRAINT_GT | sqlite3.INDEX_CONSTRAINT_GE | sqlite3.INDEX_CONSTRAINT_LT | sqlite3.INDEX_CONSTRAINT_LE

// checkPlan panics if a query plan ignores a comparison on a numeric column, because such a comparison could skip files.
// It also panics if the plan takes more arguments from SQLite than the plan's index string describes.
func (t *virtual) checkPlan(idx *sqlite3.IndexInfo) {
	args := 0
	for i, u := range idx.ConstraintUsage {
		c := idx.Constraint[i]
		if u.ArgvIndex > 0 {
			args++
		} else if c.Usable && c.Column >= 0 && t.Columns[c.Column].Type != "text" && c.Op&compares == c.Op {
			panic("lakehouse: a query compares " + t.Columns[c.Column].Name + " with a value, " +
				"but does not use the comparison to skip files")
		}
	}
	if 2*args > len(idx.IdxStr) {
		panic(fmt.Sprintf("lakehouse: the query plan takes %d arguments from SQLite, too many for its index string %q",
			args, idx.IdxStr))
	}
}

// checkLook panics if a query reads a file that it should have skipped. It checks only a sample, because joins read
// many files.
func (c *cursor) checkLook(f *File) {
	e := c.t.now.view.e
	k := e.objects[f.Name]
	if e.bug != "" || c.t.now.work%16 != 0 || k == nil {
		return
	}
	for _, w := range c.wants {
		if w.op != sqlite3.INDEX_CONSTRAINT_ISNULL && w.x.kind == null {
			continue
		}
		sides := []sqlite3.IndexConstraintOp{w.op}
		if w.op == sqlite3.INDEX_CONSTRAINT_EQ {
			sides = []sqlite3.IndexConstraintOp{sqlite3.INDEX_CONSTRAINT_LE, sqlite3.INDEX_CONSTRAINT_GE}
		}
		for _, op := range sides {
			side := want{w.column, op, w.x}
			if !slices.ContainsFunc(k.rows, func(r row) bool {
				x := r.cells[w.column]
				none := x.kind == null || x.f != x.f
				return len(x.s) > longest || none == (op == sqlite3.INDEX_CONSTRAINT_ISNULL) && (none || !beside(x, side))
			}) {
				panic(fmt.Sprintf("lakehouse: a query reads file %s, which it should have skipped", f.Name))
			}
		}
	}
}

// beside reports whether a value definitely fails an inequality constraint.
func beside(x cell, w want) bool {
	order, sure := x.compare(w.x)
	return sure && (order == 0 && (w.op == sqlite3.INDEX_CONSTRAINT_LT || w.op == sqlite3.INDEX_CONSTRAINT_GT) ||
		order < 0 && (w.op == sqlite3.INDEX_CONSTRAINT_GT || w.op == sqlite3.INDEX_CONSTRAINT_GE) ||
		order > 0 && (w.op == sqlite3.INDEX_CONSTRAINT_LT || w.op == sqlite3.INDEX_CONSTRAINT_LE))
}

// checkOrder panics if a cursor's rows are not in the order of their positions.
func (c *cursor) checkOrder() {
	for i := 1; i < len(c.rows); i++ {
		if c.rows[i].place <= c.rows[i-1].place && c.t.now.view.e.bug == "" {
			panic(fmt.Sprintf("lakehouse: the rows of table %s are not read in insertion order", c.t.Name))
		}
	}
}
