package linear

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// TableSize is the maximum number of rows in a table.
const TableSize = 8

// A TableDo is the kind of a TableStep.
type TableDo uint8

const (
	WriteRow TableDo = iota // writes Value to Row; it has no result
	ReadRow                 // its result is Row
	FindRows                // its result is a page of the rows in [Row, To) with values from Low to High
)

// A TableStep is one step of an atomic operation on a table: see [TableIn].
type TableStep struct {
	Do    TableDo
	Row   int
	Value int64

	// These fields apply only to FindRows. Rows are sorted by value, and then by number. The first Skip rows are omitted, and
	// at most Limit rows are returned, unless Limit is 0.
	To          int
	Low, High   int64
	Skip, Limit int
}

// A TableRow is a row and its value.
type TableRow struct {
	Name  string
	Value int64
}

// A TableIn is an operation on the table at Key: a program that runs atomically. Its Out is a [][]TableRow with one result
// per step, or is empty if the operation took effect with unknown results.
type TableIn struct {
	Key   string
	Steps []TableStep
}

// A TableState holds the value of each row.
type TableState [TableSize]int64

// Table returns the model of one table per key. The rows have the given names and hold one integer each. The value 0, which
// all rows have initially, means that the row does not exist, so FindRows never returns it. In is a TableIn.
//
// A predicate read is thus a read of every row that it could have returned: an omitted row must hold a value that does not
// match.
func Table(names ...string) Model[TableState] {
	t := tableNames(names)
	return Model[TableState]{
		Name: "a table with predicate reads",
		Key:  func(in any) string { return in.(TableIn).Key },
		Step: t.step,
		Say:  t.say,
		Show: func(s TableState) string {
			return t.rows(t.find(s, TableStep{To: len(t), Low: math.MinInt64, High: math.MaxInt64}))
		},
		Binds: t.binds,
		brief: tableOperation,
		disputed: func(s TableState, o *Op) []string {
			_, err := t.step(s, o.In, o.known())
			if wrong, is := errors.AsType[wrongRow](err); is {
				return wrong.keys()
			}
			return nil
		},
	}
}

type tableNames []string

// find returns the result of a FindRows step.
func (t tableNames) find(s TableState, step TableStep) []TableRow {
	var found []TableRow
	for row := step.Row; row < step.To; row++ {
		if v := s[row]; v != 0 && step.Low <= v && v <= step.High {
			found = append(found, TableRow{t[row], v})
		}
	}
	slices.SortStableFunc(found, func(a, b TableRow) int { return cmp.Compare(a.Value, b.Value) })
	found = found[min(step.Skip, len(found)):]
	if step.Limit > 0 {
		found = found[:min(step.Limit, len(found))]
	}
	return found
}

func (t tableNames) step(s TableState, in, out any) (TableState, error) {
	results, _ := out.([][]TableRow)
	for i, step := range in.(TableIn).Steps {
		switch {
		case step.Do == WriteRow:
			s[step.Row] = step.Value
		case i >= len(results):
		case step.Do == ReadRow && !slices.Equal(results[i], []TableRow{{t[step.Row], s[step.Row]}}):
			return s, t.difference(s, results[i], []TableRow{{t[step.Row], s[step.Row]}})
		case step.Do == FindRows:
			if found := t.find(s, step); !slices.Equal(results[i], found) {
				wrong := t.difference(s, results[i], found)
				wrong.search = &in.(TableIn).Steps[i]
				return s, wrong
			}
		}
	}
	return s, nil
}

// A wrongRow is the error that a result is wrong in the named row.
type wrongRow struct {
	name, text string
	search     *TableStep // nil for a read of one row
}

func (e wrongRow) Error() string {
	if e.search == nil {
		return e.text
	}
	return fmt.Sprintf("in its search for values from %d to %d, %s", e.search.Low, e.search.High, e.text)
}

// keys returns the row, and the bounds of the search in the words of a trace.
func (e wrongRow) keys() []string {
	if e.search == nil {
		return []string{e.name}
	}
	return []string{e.name, fmt.Sprintf("values %d to %d", e.search.Low, e.search.High)}
}

// difference names one row in which a result differs from the correct one. The two must not be equal.
func (t tableNames) difference(s TableState, got, want []TableRow) wrongRow {
	for _, r := range got {
		if row := slices.Index(t, r.Name); row >= 0 && s[row] != r.Value {
			return wrongRow{name: r.Name, text: fmt.Sprintf("it returns %d for row %s, which holds %d", r.Value, r.Name, s[row])}
		}
	}
	for _, r := range want {
		if !slices.Contains(got, r) {
			return wrongRow{name: r.Name, text: fmt.Sprintf("it omits the matching row %s, which holds %d", r.Name, r.Value)}
		}
	}
	at := 0
	for at < len(want) && got[at] == want[at] {
		at++
	}
	name := got[at].Name
	return wrongRow{name: name, text: fmt.Sprintf("row %s does not belong at position %d of its result", name, at+1)}
}

// tableOperation names an operation without its steps, most of which are irrelevant to the row that differs.
func tableOperation(in any) string {
	has := func(do TableDo) bool {
		return slices.ContainsFunc(in.(TableIn).Steps, func(step TableStep) bool { return step.Do == do })
	}
	switch {
	case has(WriteRow):
		return "an update"
	case has(FindRows):
		return "a predicate read"
	}
	return "a read"
}

func (t tableNames) rows(rows []TableRow) string {
	var words []string
	for _, r := range rows {
		words = append(words, r.Name+"="+strconv.FormatInt(r.Value, 10))
	}
	return "[" + strings.Join(words, " ") + "]"
}

func (t tableNames) say(in, out any) string {
	results, _ := out.([][]TableRow)
	var words []string
	for i, step := range in.(TableIn).Steps {
		var word string
		switch step.Do {
		case WriteRow:
			word = fmt.Sprintf("write %s=%d", t[step.Row], step.Value)
		case ReadRow:
			word = "read " + t[step.Row]
		case FindRows:
			word = fmt.Sprintf("select values %d to %d", step.Low, step.High)
			if step.Row > 0 || step.To < len(t) {
				word += fmt.Sprintf(" from rows %s to %s", t[step.Row], t[step.To-1])
			}
			if step.Skip > 0 {
				word += fmt.Sprintf(" offset %d", step.Skip)
			}
			if step.Limit > 0 {
				word += fmt.Sprintf(" limit %d", step.Limit)
			}
		}
		if i < len(results) && step.Do != WriteRow {
			word += " = " + t.rows(results[i])
		}
		words = append(words, word)
	}
	return strings.Join(words, ", ")
}

func (t tableNames) binds(in, out any) (gives, needs []string) {
	results, _ := out.([][]TableRow)
	for i, step := range in.(TableIn).Steps {
		switch {
		case step.Do == WriteRow:
			gives = append(gives, t[step.Row])
		case i >= len(results):
		case step.Do == ReadRow:
			needs = append(needs, t[step.Row])
		default:
			needs = append(needs, t[step.Row:step.To]...)
		}
	}
	return gives, needs
}
