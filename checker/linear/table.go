package linear

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// TableSize is how many rows a table has at most.
const TableSize = 8

// A TableDo is what one step of a table's program does.
type TableDo uint8

const (
	WriteRow TableDo = iota // Value into Row; its result is nothing
	ReadRow                 // its result is Row
	FindRows                // its result is a page of those from Row up to To that hold something from Low to High
)

// A TableStep is one step of a program.
type TableStep struct {
	Do    TableDo
	Row   int
	Value int64

	// Of FindRows alone. Rows come by what they hold, and then by number; the first Skip are left out, and there are no
	// more than Limit, if that is not 0.
	To          int
	Low, High   int64
	Skip, Limit int
}

// A TableRow is a row and what it holds.
type TableRow struct {
	Name  string
	Value int64
}

// A TableIn is an operation on the table at Key: a program that runs at one instant. Its Out is a [][]TableRow with a
// result for each step, or empty if nothing is known but that it happened.
type TableIn struct {
	Key   string
	Steps []TableStep
}

// A TableState is what each row holds.
type TableState [TableSize]int64

// Table is a table for each key, of rows with these names and an integer each. A row that holds 0, as all do at first, is
// not found: it is not there. In is a TableIn.
//
// So a predicate read is a read of all rows that it might have found: those that it leaves out hold something else.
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
	}
}

type tableNames []string

// find is what a search finds.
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
			return s, fmt.Errorf("%s is %d", t[step.Row], s[step.Row])
		case step.Do == FindRows:
			if found := t.find(s, step); !slices.Equal(results[i], found) {
				return s, fmt.Errorf("the result should be %s", t.rows(found))
			}
		}
	}
	return s, nil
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
