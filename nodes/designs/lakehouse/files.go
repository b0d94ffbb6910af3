package lakehouse

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/parquet-go/parquet-go"
)

// FileRows is the maximum number of rows in a data file. A file has one row group, so every row group is verified by
// its own hash, and is skipped as a whole.
const FileRows = 128

// placeBits is the number of low bits of a row's position that hold its index within its append. The higher bits hold
// the number of the append's snapshot.
const placeBits = 20

// A row is one row of a table. place is its position among all rows ever appended to the table, which compaction
// preserves.
type row struct {
	place int64
	cells []cell
}

// NameOf returns the name of an object: the first half of its SHA-256 hash, in hexadecimal.
func NameOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:16])
}

const placeColumn = "_place"

// A format is the Parquet layout of a table's files. Parquet sorts columns by name, so the field "leaves" maps each of
// the table's columns to its Parquet index. The last element is the Parquet index of the column that stores row
// positions.
type format struct {
	schema *parquet.Schema
	leaves []int
}

// formats returns the format of each table, by name. It computes them on first use, not when the program starts.
var formats = sync.OnceValue(func() map[string]format {
	all := map[string]format{}
	for _, t := range Tables() {
		all[t.Name] = t.format()
	}
	return all
})

// kinds maps column types to Parquet types.
var kinds = map[string]parquet.Node{"integer": parquet.Leaf(parquet.Int64Type), "real": parquet.Leaf(parquet.DoubleType), "text": parquet.String()}

func (t Table) format() format {
	var leaves []int
	group := parquet.Group{placeColumn: parquet.Leaf(parquet.Int64Type)}
	names := []string{placeColumn}
	for _, c := range t.Columns {
		group[c.Name] = parquet.Optional(kinds[c.Type])
		names = append(names, c.Name)
	}
	slices.Sort(names)
	for _, c := range t.Columns {
		leaves = append(leaves, slices.Index(names, c.Name))
	}
	return format{parquet.NewSchema(t.Name, group), append(leaves, slices.Index(names, placeColumn))}
}

// write encodes rows as a Parquet file. The file contains the commit's id, so that two commits never share a file.
func (t Table) write(commit string, rows []row) []byte {
	leaves := formats()[t.Name].leaves
	var out bytes.Buffer
	w := parquet.NewWriter(&out, formats()[t.Name].schema, parquet.CreatedBy("faultlab", "1", ""), parquet.KeyValueMetadata("commit", commit),
		parquet.DataPageStatistics(false), parquet.WriteBufferSize(0), parquet.PageBufferSize(16<<10))
	all := make([]parquet.Row, len(rows))
	for i, r := range rows {
		values := make(parquet.Row, len(leaves))
		for j, c := range r.cells {
			v, defined := parquet.NullValue(), 1
			switch c.kind {
			case null:
				defined = 0
			case whole:
				v = parquet.Int64Value(c.n)
			case float:
				v = parquet.DoubleValue(c.f)
			case text:
				v = parquet.ByteArrayValue([]byte(c.s))
			}
			values[leaves[j]] = v.Level(0, defined, leaves[j])
		}
		last := leaves[len(r.cells)]
		values[last] = parquet.Int64Value(r.place).Level(0, 0, last)
		all[i] = values
	}
	if _, err := w.WriteRows(all); err != nil {
		panic(fmt.Sprintf("lakehouse: %s: %v", t.Name, err)) // cannot fail: valid rows are written to memory
	}
	if err := w.Close(); err != nil {
		panic(fmt.Sprintf("lakehouse: %s: %v", t.Name, err))
	}
	return out.Bytes()
}

// read decodes the rows of a Parquet file.
func (t Table) read(data []byte) (rows []row, err error) {
	leaves := formats()[t.Name].leaves
	f, err := parquet.OpenFile(bytes.NewReader(data), int64(len(data)), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true), parquet.ReadBufferSize(512))
	if err != nil {
		return nil, err
	}
	cells := make([]cell, int(f.NumRows())*len(t.Columns))
	buf := make([]parquet.Row, 64)
	for _, group := range f.RowGroups() {
		r := group.Rows()
		for {
			n, err := r.ReadRows(buf)
			for _, values := range buf[:n] {
				x := row{values[leaves[len(t.Columns)]].Int64(), cells[:len(t.Columns):len(t.Columns)]}
				cells = cells[len(t.Columns):]
				for j, c := range t.Columns {
					switch v := values[leaves[j]]; {
					case v.IsNull():
					case c.Type == "integer":
						x.cells[j] = cell{kind: whole, n: v.Int64()}
					case c.Type == "real":
						x.cells[j] = cell{kind: float, f: v.Double()}
					default:
						x.cells[j] = cell{kind: text, s: strings.Clone(string(v.ByteArray()))}
					}
				}
				rows = append(rows, x)
			}
			if err == io.EOF {
				break
			}
			if err != nil {
				return nil, err
			}
		}
		if err := r.Close(); err != nil {
			return nil, err
		}
	}
	return rows, nil
}
