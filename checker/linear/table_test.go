package linear

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
)

var (
	rowNames  = tableNames{"a", "b", "c"}
	threeRows = Table(rowNames...)
)

// randomTable is a table that clients run random programs on, and what it answers.
func randomTable(r *rand.Rand) func(bool) (any, any) {
	tables := map[string]TableState{}
	return func(done bool) (any, any) {
		in := TableIn{Key: fmt.Sprint(r.IntN(1 + r.IntN(2)))}
		s := tables[in.Key]
		out := [][]TableRow{}
		for range 1 + r.IntN(2) {
			step := TableStep{Do: TableDo(r.IntN(3)), Row: r.IntN(3), Value: r.Int64N(4) - 1}
			var rows []TableRow
			switch step.Do {
			case WriteRow:
				s[step.Row] = step.Value
			case ReadRow:
				rows = []TableRow{{rowNames[step.Row], s[step.Row]}}
			case FindRows:
				step.Row = r.IntN(2)
				step.To, step.Low, step.High = step.Row+1+r.IntN(3-step.Row), -r.Int64N(2), r.Int64N(3)
				step.Skip, step.Limit = r.IntN(2), r.IntN(3)
				rows = rowNames.find(s, step)
			}
			in.Steps, out = append(in.Steps, step), append(out, rows)
		}
		if done {
			tables[in.Key] = s
		}
		return in, out
	}
}

func TestTablesAgreeWithPorcupine(t *testing.T) {
	agree(t, subject[TableState]{threeRows, randomTable})
}

func TestTableModelJudgesSmallHistories(t *testing.T) {
	write := func(row int, v int64) TableIn { return TableIn{"k", []TableStep{{Row: row, Value: v}}} }
	find := func(low, high int64, skip, limit int) TableIn {
		return TableIn{"k", []TableStep{{Do: FindRows, To: 3, Low: low, High: high, Skip: skip, Limit: limit}}}
	}
	found := func(rows ...TableRow) [][]TableRow { return [][]TableRow{rows} }
	done := found()
	a, b, c := write(0, -5), write(1, 5), write(2, -5)
	for _, tc := range []struct {
		name string
		ops  []Op
		want string // in the reason; "" for a pass
		few  []int
	}{
		{"rows come by what they hold, and then by number", []Op{
			at(0, "c1", 0, 10, b, done), at(1, "c1", 11, 20, c, done), at(2, "c1", 21, 30, a, done),
			at(3, "c1", 31, 40, find(-9, 9, 0, 0), found(TableRow{"a", -5}, TableRow{"c", -5}, TableRow{"b", 5}))}, "", nil},
		{"a page ends, and the next one begins", []Op{
			at(0, "c1", 0, 10, b, done), at(1, "c1", 11, 20, c, done), at(2, "c1", 21, 30, a, done),
			at(3, "c1", 31, 40, find(-9, 9, 0, 2), found(TableRow{"a", -5}, TableRow{"c", -5})),
			at(4, "c1", 41, 50, find(-9, 9, 2, 2), found(TableRow{"b", 5}))}, "", nil},
		{"what holds 0, or lies outside, is not found", []Op{
			at(0, "c1", 0, 10, b, done), at(1, "c1", 11, 20, write(0, 0), done), at(2, "c1", 21, 30, find(-9, 4, 0, 0), done)}, "", nil},
		{"a row that is being written is found or not", []Op{
			at(0, "c1", 0, 90, a, done), at(1, "c2", 10, 20, find(-9, 9, 0, 0), done), at(2, "c2", 30, 40, find(-9, 9, 0, 0), found(TableRow{"a", -5}))}, "", nil},
		{"a row that was written is missed", []Op{
			at(0, "c1", 0, 10, a, done), at(1, "c2", 11, 20, find(-9, 9, 0, 0), done)},
			"k: a predicate read (client c2, 0.020 s) cannot happen: in its search for values from -9 to 9, it omits the matching row a, which holds -5 after an update", []int{0, 1}},
		{"a page lacks its last row", []Op{
			at(0, "c1", 0, 10, a, done), at(1, "c1", 11, 20, b, done), at(2, "c2", 21, 30, find(-9, 9, 0, 1), done)}, "omits the matching row a", []int{0, 1, 2}},
		{"a row that was seen is gone again", []Op{
			at(0, "c1", 0, 90, a, done), at(1, "c2", 10, 20, find(-9, 9, 0, 0), found(TableRow{"a", -5})), at(2, "c2", 30, 40, find(-9, 9, 0, 0), done)},
			"omits the matching row a", []int{0, 1, 2}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := Check(threeRows, tc.ops, Budget{})
			if (r.Verdict == history.Fail) != (tc.want != "") || !strings.Contains(r.Reason, tc.want) || !slices.Equal(r.Ops, tc.few) {
				t.Errorf("%s: %s %v", r.Verdict, r.Reason, r.Ops)
			}
			if keys := r.Result().Keys; tc.want != "" && !slices.Contains(keys, "a") {
				t.Errorf("the keys %q lack the omitted row", keys)
			}
		})
	}
}

func TestTableNamesOnlyTheRowThatDiffers(t *testing.T) {
	search := TableIn{"k", []TableStep{{Do: FindRows, To: 3, Low: 1, High: 2}}}
	a, b, c := TableRow{"a", 1}, TableRow{"b", 2}, TableRow{"c", 3}
	for want, rows := range map[string][]TableRow{
		"it returns 1 for row b, which holds 2":             {a, {"b", 1}},
		"it omits the matching row b, which holds 2":        {a},
		"row b does not belong at position 1 of its result": {b, a},
		"row b does not belong at position 3 of its result": {a, b, b},
		"row c does not belong at position 3 of its result": {a, b, c},
		"row z does not belong at position 2 of its result": {a, {"z", 1}, b},
	} {
		want = "in its search for values from 1 to 2, " + want
		if _, err := threeRows.Step(TableState{1, 2, 3}, search, [][]TableRow{rows}); fmt.Sprint(err) != want {
			t.Errorf("%v: got %v, want %s", rows, err, want)
		}
	}
}

// A search that backtracks has 60 unknown writes to choose from, and so 2^60 combinations.
func TestSearchDoesNotCombineOverwrittenUnknownWrites(t *testing.T) {
	write := func(v int64) TableIn { return TableIn{"k", []TableStep{{Value: v}}} }
	read := TableIn{"k", []TableStep{{Do: ReadRow}}}
	done := [][]TableRow{nil}
	for value, want := range map[int64]history.Verdict{101: history.Pass, 7: history.Pass, 100: history.Fail} {
		var ops []Op
		for i := range 60 {
			ops = append(ops, at(i, fmt.Sprint("u", i), i, -1, write(int64(i+1)), nil))
		}
		ops = append(ops, at(60, "c1", 70, 80, write(100), done),
			at(61, "c1", 100, 110, write(101), done), at(62, "c2", 101, 111, write(102), done),
			at(63, "c1", 120, 130, read, [][]TableRow{{{"a", value}}}))
		if r := Check(threeRows, ops, Budget{Steps: 200_000}); r.Verdict != want {
			t.Errorf("a read of %d: %s, want %s: %s", value, r.Verdict, want, r.Reason)
		}
	}
}
