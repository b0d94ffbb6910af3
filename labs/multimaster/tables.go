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
	mm "faultlab/nodes/multimaster"
)

// A table is a few rows, each an integer, that are written by key and found by what they hold. Whatever writes to one
// writes all of it, and appends to its journal, a list. So the order of those transactions is one of a list, like any
// other, and whoever searches and reads the journal in one transaction says which of them it has seen; and a search that
// goes wrong can be told in few operations.
const (
	tableRows = 5
	pageRows  = 2
	largest   = 1<<53 - 1 // that all readers of JSON keep as it is
)

// rowsOf is how the rows of the table with this journal begin: A1/t3 has A1/u3.1 and on.
func rowsOf(journal string) string {
	return strings.Replace(journal, "/"+tableKind, "/"+rowKind, 1) + "."
}

func row(journal string, n int) string { return rowsOf(journal) + strconv.Itoa(n) }

// tableOf returns the journal of the table that a key belongs to, and which row it is: of the journal itself 0.
func tableOf(key string) (journal string, n int) {
	table, row, _ := strings.Cut(key, ".")
	n, _ = strconv.Atoi(row) // keys are made by row
	return strings.Replace(table, "/"+rowKind, "/"+tableKind, 1), n
}

// search looks for the rows of a table that hold something from low to high. It names none of them, so that no lock of a
// key that it names stands in for those of what it might find.
func search(journal string, low, high int64) mm.Op {
	return mm.Op{F: mm.Find, Key: rowsOf(journal), To: row(journal, tableRows+1), Low: low, High: high}
}

// integer draws what a row is to hold: mostly little, so that several hold the same; 0, which takes a row out; and what
// lies furthest from it.
func integer(r *rand.Rand) int64 {
	if r.IntN(4) == 0 {
		return largest * (1 - 2*r.Int64N(2))
	}
	return r.Int64N(9) - 4
}

// table draws a transaction on the table of the client's region: it looks for rows, or writes, or both. One of three writes
// to that of another region too, reads both journals, and looks for nothing.
func (w *workload) table(c *labs.Client) []mm.Op {
	r := c.Rand
	here := slices.Index(w.topology.Regions(), c.Region)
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
		a, b := integer(r), integer(r)
		page := search(journal, min(a, b), max(a, b))
		if r.IntN(4) == 0 {
			page.Key = row(journal, 1+r.IntN(tableRows))
		}
		if r.IntN(4) == 0 { // up to a row that there is, and without it
			page.To = max(page.Key, row(journal, 2+r.IntN(tableRows-1)))
		}
		page.Limit = pageRows - uint32(r.IntN(4)/3) // now and then a page is one row
		for range 1 + r.IntN(3) {
			ops = append(ops, page)
			page.Skip += page.Limit
		}
		if does < 3 {
			ops = append(ops, mm.Op{F: mm.Read, Key: journal})
		}
	}
	return ops
}

var tableModel = func() linear.Model[linear.TableState] {
	names := []string{"journal"}
	for n := range tableRows {
		names = append(names, strconv.Itoa(n+1))
	}
	m := linear.Table(names...)
	m.Overwrites = true
	return m
}()

// tableView takes a transaction apart into what it did to each table. Of a journal the last entry counts.
func tableView(op *history.Op) []linear.Op {
	var parts []linear.TableIn
	var outs [][][]linear.TableRow
	seen := results(op)
	for i, step := range steps(op) {
		if kind := kindOf(step.Key); kind != tableKind && kind != rowKind {
			continue
		}
		journal, n := tableOf(step.Key)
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
			last := linear.TableRow{Name: "journal"}
			if seen != nil && len(seen[i].List) > 0 {
				last.Value = seen[i].List[len(seen[i].List)-1]
			}
			saw = append(saw, last)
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
	r := checker.Linearizable[linear.TableState]{Model: tableModel, View: tableView, Lists: j.lists, Effects: writesRow}.Check(h)
	pages := 0 // with something on them
	for i := range h.Ops {
		for k, result := range results(&h.Ops[i]) {
			if steps(&h.Ops[i])[k].Limit > 0 && len(result.Rows) > 0 {
				pages++
			}
		}
	}
	return judging.Enough(r, pages, 50, "predicate reads returned rows")
}

// writesRow says that a transaction may have an effect that a search shows before the journal does.
func writesRow(op *history.Op) bool {
	return slices.ContainsFunc(steps(op), func(o mm.Op) bool { return o.F == mm.Write && kindOf(o.Key) == rowKind })
}
