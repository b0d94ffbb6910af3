package multimaster

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	mm "faultlab/nodes/designs/multimaster"
)

// A table is a few integer rows that are written by key and searched by value. A transaction that writes to a table writes all
// its rows and appends to its journal, which is a list. The journal thus orders the writes like any other list. A transaction
// that searches and also reads the journal reveals which writes it saw, so a wrong search can be shown with few operations.
const (
	tableRows = 5
	pageRows  = 2
	largest   = 1<<53 - 1 // the largest integer that every JSON parser keeps exact
)

// rowsOf returns the key prefix of the rows of the table with this journal. The rows of A1/t3 are A1/u3.1 and so on.
func rowsOf(journal string) string {
	return strings.Replace(journal, "/"+tableKind, "/"+rowKind, 1) + "."
}

func row(journal string, n int) string { return rowsOf(journal) + strconv.Itoa(n) }

// tableOf returns the journal of the table that a key belongs to, and the key's row number, which is 0 for the journal.
func tableOf(key string) (journal string, n int) {
	table, row, _ := strings.Cut(key, ".")
	n, _ = strconv.Atoi(row) // the function row made the key
	return strings.Replace(table, "/"+rowKind, "/"+tableKind, 1), n
}

// search returns a step that finds the rows of a table with values from low to high. The step names no row, so that a lock on a
// named key cannot hide a missing predicate lock.
func search(journal string, low, high int64) mm.Op {
	return mm.Op{F: mm.Find, Key: rowsOf(journal), To: row(journal, tableRows+1), Low: low, High: high}
}

// integer generates a row's value. Most values are small, so that rows share them. 0 removes a row from the index, and some
// values are extreme.
func integer(r *rand.Rand) int64 {
	if r.IntN(4) == 0 {
		return largest * (1 - 2*r.Int64N(2))
	}
	return r.Int64N(9) - 4
}

// table generates a transaction that searches or writes the table of the client's region, or does both. One in three instead
// writes that table and another region's, and reads both journals.
func (w *workload) table(c *labs.Client) []mm.Op {
	r := c.Rand
	here := slices.Index(w.regions, c.Region)
	tables := w.tables[here : here+1]
	if r.IntN(3) == 0 {
		tables = append(slices.Clip(tables), w.tables[(here+1+r.IntN(len(w.tables)-1))%len(w.tables)])
	}
	var ops []mm.Op
	for _, p := range tables {
		journal := p.keys[0][0]
		does := r.IntN(8)
		if len(tables) > 1 || does < 2 {
			for n := range tableRows {
				ops = append(ops, mm.Op{F: mm.Write, Key: row(journal, n+1), Value: integer(r)})
			}
			ops = append(ops, w.append(p, 0))
		}
		if len(tables) > 1 {
			ops = append(ops, mm.Op{F: mm.Read, Key: journal})
		}
		if len(tables) > 1 || does < 1 {
			continue
		}
		find := page(r, journal)
		for range 1 + r.IntN(3) {
			ops = append(ops, find)
			find.Skip += find.Limit
		}
		if does < 3 {
			ops = append(ops, mm.Op{F: mm.Read, Key: journal})
		}
	}
	return ops
}

// page generates a step that finds the first page of some rows of a table.
func page(r *rand.Rand, journal string) mm.Op {
	a, b := integer(r), integer(r)
	find := search(journal, min(a, b), max(a, b))
	if r.IntN(4) == 0 {
		find.Key = row(journal, 1+r.IntN(tableRows))
	}
	if r.IntN(4) == 0 { // end at an existing row, which the span excludes
		find.To = max(find.Key, row(journal, 2+r.IntN(tableRows-1)))
	}
	find.Limit = pageRows - uint32(r.IntN(4)/3) // some pages have only one row
	return find
}

// rowNames names the journal and the rows of a table in tableModel.
var rowNames = [1 + tableRows]string{"journal", "1", "2", "3", "4", "5"}

var tableModel = func() linear.Model[linear.TableState] {
	m := linear.Table(rowNames[:]...)
	m.Overwrites = true
	return m
}()

// inTable reports whether a step names only rows that a table has. A person's request may name any others.
func inTable(step mm.Op) bool {
	_, n := tableOf(step.Key)
	if _, to := tableOf(step.To); step.F == mm.Find && (to < max(n, 1) || to > tableRows+1) {
		return false
	}
	return 0 <= n && n <= tableRows
}

// tableView splits a transaction into one operation per table. A read of a journal counts as a read of its last entry.
func tableView(op *history.Op) []linear.Op {
	var parts []linear.TableIn
	var outs [][][]linear.TableRow
	seen := results(op)
	for i, step := range steps(op) {
		if kind := kindOf(step.Key); kind != tableKind && kind != rowKind {
			continue
		}
		journal, n := tableOf(step.Key)
		if !inTable(step) {
			continue
		}
		at := slices.IndexFunc(parts, func(in linear.TableIn) bool { return in.Key == journal })
		if at < 0 {
			at = len(parts)
			parts, outs = append(parts, linear.TableIn{Key: journal}), append(outs, nil)
		}
		do := linear.TableStep{Do: linear.WriteRow, Row: n, Value: step.Value}
		var saw []linear.TableRow
		switch step.F {
		case mm.Read:
			do.Do = linear.ReadRow
			found := linear.TableRow{Name: rowNames[n]}
			if seen != nil && n > 0 {
				found.Value = seen[i].Int
			} else if seen != nil && len(seen[i].List) > 0 {
				found.Value = seen[i].List[len(seen[i].List)-1]
			}
			saw = append(saw, found)
		case mm.CAS: // a read of the expected value, and then a write
			parts[at].Steps = append(parts[at].Steps, linear.TableStep{Do: linear.ReadRow, Row: n})
			outs[at] = append(outs[at], []linear.TableRow{{Name: rowNames[n], Value: step.Old}})
		case mm.Find:
			_, to := tableOf(step.To)
			do = linear.TableStep{Do: linear.FindRows, Row: max(n, 1), To: to, Low: step.Low, High: step.High, Skip: int(step.Skip), Limit: int(step.Limit)}
			if seen != nil {
				for _, r := range seen[i].Rows {
					saw = append(saw, linear.TableRow{Name: strings.TrimPrefix(r.Key, rowsOf(journal)), Value: r.Int})
				}
			}
		}
		parts[at].Steps, outs[at] = append(parts[at].Steps, do), append(outs[at], saw)
	}
	list := make([]linear.Op, len(parts))
	for i := range parts {
		list[i] = linear.From(op, parts[i], outs[i])
	}
	return list
}

// searches judges O14.
func (j *judge) searches(h *history.History) history.Result {
	r := checker.Linearizable[linear.TableState]{
		Model: tableModel, View: tableView, Pure: true, Lists: j.lists, Effects: writesRow,
	}.Check(h)
	r.Keys = withRowKeys(r.Keys)
	pages := 0 // non-empty pages
	for i := range h.Ops {
		for k, result := range results(&h.Ops[i]) {
			if steps(&h.Ops[i])[k].Limit > 0 && len(result.Rows) > 0 {
				pages++
			}
		}
	}
	return judging.Enough(r, pages, 50, "predicate reads returned rows")
}

// withRowKeys replaces the names of rows in the keys of a violation with their keys. The first key is the table's journal.
func withRowKeys(keys []string) []string {
	keys = slices.Clone(keys)
	for i := 1; i < len(keys); i++ {
		if n := slices.Index(rowNames[:], keys[i]); n > 0 {
			keys[i] = row(keys[0], n)
		}
	}
	return keys
}

// writesRow reports whether a transaction may have an effect that a search shows before the journal does.
func writesRow(op *history.Op) bool {
	return slices.ContainsFunc(steps(op), func(o mm.Op) bool {
		return (o.F == mm.Write || o.F == mm.CAS) && kindOf(o.Key) == rowKind
	})
}
