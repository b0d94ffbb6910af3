package lakehouse

import (
	"slices"

	"github.com/fxamacker/cbor/v2"
	"github.com/ncruces/go-sqlite3"
)

// A Snapshot is one version of one table, and is stored as an object. It lists the table's data files in row order, and
// the deletes that apply to them.
type Snapshot struct {
	_       struct{} `cbor:",toarray"`
	Table   string
	Commit  string // the commit that created this version
	Parent  string // the object name of the previous version
	Files   []File
	Deletes []Gone
}

// A File is the metadata of a data file. For an appended file, Number is the snapshot that added the file. For a
// compacted file, Number is the snapshot that the compaction read. In an encoded table version, a Number of 0 stands for
// the version's own snapshot, because that number is not yet known when the version is written.
type File struct {
	_         struct{} `cbor:",toarray"`
	Name      string
	Number    uint64
	Compacted bool // the rows store their full positions, not just their indexes within an append
	Rows      int
	Size      int
	Bounds    []Bounds // statistics of each column
}

// Bounds are the statistics of one column in one file.
type Bounds struct {
	_    struct{} `cbor:",toarray"`
	Min  Value    // "" if the column has only nulls, NaNs and long strings
	Max  Value
	Long bool // a string is too long to be recorded as a bound
	Null bool // the column contains null
	NaN  bool

	low, high cell // Min and Max, parsed
}

// Gone is a delete that no compaction has applied to the data files yet. Its predicate applies to every file whose Number
// is lower than the delete's Number.
type Gone struct {
	_      struct{} `cbor:",toarray"`
	Number uint64
	Where  string
	Files  []string // set only by the bug delete-by-file, which limits the delete to these files
}

func (d *Gone) holds(f *File) bool {
	return f.Number < d.Number && (d.Files == nil || slices.Contains(d.Files, f.Name))
}

// longest is the maximum length, in bytes, of a string that is recorded as a bound.
const longest = 32

// bounds computes the statistics of each column for the rows of one file.
func (t Table) bounds(bug string, rows []row) []Bounds {
	all := make([]Bounds, len(t.Columns))
	for i := range t.Columns {
		b := &all[i]
		var low, high cell
		for _, r := range rows {
			x := r.cells[i]
			switch {
			case x.kind == null:
				b.Null = true
				continue
			case x.kind == float && x.f != x.f:
				b.NaN = bug != nanUnbounded
				continue
			case len(x.s) > longest:
				b.Long = true
				continue
			}
			if c, sure := x.compare(low); low.kind == null || sure && c < 0 {
				low = x
			}
			if c, sure := x.compare(high); high.kind == null || sure && c > 0 {
				high = x
			}
		}
		if low.kind != null {
			b.Min, b.Max = low.value(), high.value()
		}
	}
	return all
}

// encode returns the bytes of the object that stores a table version.
func (s *Snapshot) encode() []byte {
	data, err := cbor.Marshal(s)
	if err != nil {
		panic(err) // cannot fail for plain data
	}
	return data
}

// know completes a table version after decoding. The argument is the version's snapshot number. It is assigned to every
// file and delete whose Number is 0. know also parses the minimum and maximum of each column in each file.
func (s *Snapshot) know(number uint64) {
	t, _ := TableOf(s.Table)
	for i := range s.Files {
		f := &s.Files[i]
		if f.Number == 0 {
			f.Number = number
		}
		for j, c := range t.Columns {
			b := &f.Bounds[j]
			b.low, _ = c.cell(b.Min) // cannot fail: the bounds were encoded from cells
			b.high, _ = c.cell(b.Max)
		}
	}
	for i := range s.Deletes {
		if s.Deletes[i].Number == 0 {
			s.Deletes[i].Number = number
		}
	}
}

func names(files []File) (all []string) {
	for _, f := range files {
		all = append(all, f.Name)
	}
	return all
}

// may reports whether a column with these bounds may contain a value that satisfies a constraint.
func (b *Bounds) may(w want) bool {
	if w.op == sqlite3.INDEX_CONSTRAINT_ISNULL {
		return b.Null || b.NaN
	}
	if b.Long || w.x.kind == null {
		return true
	}
	if b.Min == "" {
		return false
	}
	// For an equality, the value must lie between the bounds. For an inequality, one of the bounds must satisfy it.
	low, high := w, w
	if w.op == sqlite3.INDEX_CONSTRAINT_EQ {
		low.op, high.op = sqlite3.INDEX_CONSTRAINT_LE, sqlite3.INDEX_CONSTRAINT_GE
		return low.may(b.low) && high.may(b.high)
	}
	return low.may(b.low) || high.may(b.high)
}
