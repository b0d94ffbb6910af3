package lakehouse

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	l "faultlab/nodes/designs/lakehouse"
	"faultlab/nodes/replicated"
)

// This file has the invalid requests. Clients occasionally send them, and engines must always reject them.

var (
	// impossible lists invalid queries. They write, are nondeterministic, read SQLite's schema, are malformed, or
	// exceed a limit.
	impossible = []string{
		"select random()", "select margin from sales", "delete from sales", "select 1; select 2", "select date('now')", "select zeroblob(2000000)", "", "select name from sqlite_schema",
		"select 1 from (values(1),(2))" + strings.Repeat(",(values(1),(2))", 10),
	}
	// predicates lists invalid delete predicates. They are malformed or nondeterministic, add a query or a clause, or
	// may fail.
	predicates = []string{"sale=(select max(sale) from sales)", "random()>0", "1) limit (1", "abs(sale)>1", "margin=1", "sale=1; select 1", ""}
	// unfit lists invalid training requests. They name an unknown table, an unknown column or a text column.
	unfit = []l.Train{
		{Table: "margin", Target: "price", By: []string{"day"}}, {Table: "sales", Target: "margin", By: []string{"day"}},
		{Table: "sales", Target: "price", By: []string{"city"}},
	}
)

const (
	rowsMost  = 10_000   // rows per table in an append
	valueMost = 64 << 10 // bytes per value
)

// spoil adds one random defect to an append, which makes the append invalid. The set and atomicity checks ignore the sale
// numbers of any added rows: see the function lasting.
func spoil(c *labs.Client, b l.Append) l.Append {
	switch c.Rand.IntN(9) {
	case 0:
		b.ID = ""
	case 1:
		b.Rows = map[string][][]l.Value{"sales": {}}
	case 2:
		b.Rows["margin"] = [][]l.Value{{"2", "1"}}
	case 3:
		b.Rows["stock"] = [][]l.Value{{"2", "1"}}
	case 4:
		b.Rows["stock"] = [][]l.Value{{"2", "1", "9223372036854775808"}}
	case 5:
		b.Rows["stock"] = slices.Repeat([][]l.Value{{"2", "1", "1"}}, rowsMost+1)
	case 6:
		b.Rows["sales"][0][2] = l.Text(strings.Repeat("x", valueMost))
	case 7:
		b.Rows["sales"][0][3] = l.Text("cheap")
	default:
		b.Rows["stock"] = [][]l.Value{{l.Text("one"), "1", "1"}}
	}
	return b
}

// isInvalid reports whether a request must be rejected regardless of the tables' contents.
func isInvalid(in any) bool {
	switch b := in.(type) {
	case l.SQL:
		return slices.Contains(impossible, b.Text)
	case l.Train:
		return slices.ContainsFunc(unfit, func(x l.Train) bool { return x.Table == b.Table && x.Target == b.Target && slices.Equal(x.By, b.By) })
	case l.Delete:
		_, known := l.TableOf(b.From)
		return b.ID == "" || !known || slices.Contains(predicates, b.Where)
	case l.Append:
		rows := 0
		for name, all := range b.Rows {
			t, known := l.TableOf(name)
			if !known || len(all) > rowsMost || slices.ContainsFunc(all, func(row []l.Value) bool { return !fits(t, row) }) {
				return true
			}
			rows += len(all)
		}
		return b.ID == "" || rows == 0
	}
	return false
}

// fits reports whether a row matches a table's schema and the size limit for values.
func fits(t l.Table, row []l.Value) bool {
	if len(row) != len(t.Columns) {
		return false
	}
	for i, c := range t.Columns {
		v := row[i]
		_, err := strconv.ParseInt(string(v), 10, 64)
		switch text := strings.HasPrefix(string(v), `"`); {
		case v == l.Null:
		case len(v) > valueMost, c.Type == "text" && !text, c.Type == "real" && text && v != `"NaN"`, c.Type == "integer" && err != nil:
			return false
		}
	}
	return true
}

// rejections checks T8: no invalid request is accepted, and no valid request is rejected. There are two exceptions: a
// commit may be rejected after it has timed out, and a Train request may be rejected while the table has too few rows.
// Rejected queries that name a snapshot are judged by T4 instead.
func rejections(f *facts) history.Result {
	const fitNeeds = 30 // commits after which a table is assumed to have enough distinct rows for a model
	invalid := 0
	var acked []time.Duration
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if _, is := op.Out.(l.Committed); is {
			acked = append(acked, op.Return)
		}
		if isInvalid(op.In) {
			if invalid++; op.Outcome == history.OK {
				return history.Refuted([]int{i}, "%s is invalid, but engine %s accepted it", describe(op), op.Node)
			}
			continue
		}
		no, rejected := op.Out.(replicated.Refused)
		if !rejected || pinnedAt(op) > 0 {
			continue
		}
		_, trains := op.In.(l.Train)
		tooFewRows := trains && (len(acked) < fitNeeds || slices.Max(acked[:fitNeeds]) > op.Call)
		attempts := f.commits[commitOf(op.In)]
		timedOut := attempts != nil && op.Return >= attempts[0].Call+openLeast
		if !tooFewRows && !timedOut {
			return history.Refuted([]int{i}, "%s is valid, but engine %s rejected it with %.100q", describe(op), op.Node, no.Why)
		}
	}
	r := history.Passed("no invalid request was accepted, and no valid request was rejected (%s sent)",
		plural.Count(invalid, "invalid request"))
	return judging.Enough(r, invalid, 5, "requests were invalid")
}
