package multimaster

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// scan returns the expected result of a search, by examining every key.
func scan(all map[string]int64, op Op) (rows []Row) {
	for key, v := range all {
		if key >= op.Key && (op.To == "" || key < op.To) && v >= op.Low && v <= op.High && v != 0 {
			rows = append(rows, Row{Key: key, Int: v})
		}
	}
	slices.SortFunc(rows, func(a, b Row) int { return cmp.Or(cmp.Compare(a.Int, b.Int), strings.Compare(a.Key, b.Key)) })
	rows = rows[min(int(op.Skip), len(rows)):]
	if op.Limit > 0 {
		rows = rows[:min(int(op.Limit), len(rows))]
	}
	return rows
}

func TestIndexSearchAgreesWithScan(t *testing.T) {
	s, chance := newStore(), rand.New(rand.NewPCG(6, 6))
	integers := []int64{math.MinInt64, math.MinInt64 + 1, -300, -2, -1, 0, 0, 1, 2, 300, math.MaxInt64 - 1, math.MaxInt64}
	integer := func() int64 { return integers[chance.IntN(len(integers))] }
	key := func() string { return fmt.Sprint("A1/", chance.IntN(9)) }
	all := map[string]int64{}
	full, none := 0, 0
	for range 5000 {
		now, dry := map[string]int64{}, chance.IntN(4) == 0
		for k, v := range all {
			now[k] = v
		}
		var ops []Op
		for range chance.IntN(4) {
			op := Op{F: Write, Key: key(), Value: integer()}
			ops, now[op.Key] = append(ops, op), op.Value
		}
		low, high := integer(), integer()
		find := Op{F: Find, Key: key(), To: key(), Low: min(low, high), High: max(low, high), Skip: chance.Uint32N(4), Limit: chance.Uint32N(4)}
		if chance.IntN(2) == 0 {
			find.Key, find.To = "", ""
		}
		ops = append(ops, find)
		s.holds = func(string) bool { return true }
		results, _ := s.run(ops, dry)
		got, want := results[len(ops)-1].Rows, scan(now, find)
		if !slices.EqualFunc(got, want, func(a, b Row) bool { return a.Key == b.Key && a.Int == b.Int }) {
			t.Fatalf("%+v found %v of %v, want %v", find, got, now, want)
		}
		if !dry {
			all = now
		}
		if len(want) == 0 {
			none++
		} else if len(want) == int(find.Limit) {
			full++
		}
	}
	if full < 500 || none < 500 {
		t.Errorf("%d full pages and %d empty ones: nothing was tested", full, none)
	}
}

// An index that does not match the cells changes the digest, even if the cells are correct.
func TestADigestCoversTheIndex(t *testing.T) {
	one, other := newStore(), newStore()
	for _, s := range []*store{one, other} {
		s.run([]Op{{F: Write, Key: "A1/a", Value: -1}, {F: Write, Key: "A1/b", Value: 2}}, false)
	}
	other.blocks[0].index.DeleteMin()
	if one.sum != other.sum {
		t.Fatal("one state has two digests")
	}
	for _, s := range []*store{one, other} {
		s.run([]Op{{F: Write, Key: "A1/a", Value: 3}}, false)
	}
	if one.sum == other.sum {
		t.Error("a row that an index lacked is not missed")
	}
}

func TestIndexBugsChangeSearchResults(t *testing.T) {
	for _, tc := range []struct {
		bug         string
		pages       [2]string
		all, belowZ string
	}{
		{"", [2]string{"[-2 -1]", "[1 2]"}, "[-2 -1 1 2]", "[-2 -1]"},
		{indexSkipsPageEnd, [2]string{"[-2]", "[1 2]"}, "[-2 -1 1 2]", "[-2 -1]"},
		{indexUnsigned, [2]string{"[]", "[]"}, "[]", "[-2 -1]"},
	} {
		s := emptyStore(tc.bug, newStore().holds)
		for i, v := range []int64{2, -1, 1, -2} {
			s.run([]Op{{F: Write, Key: fmt.Sprint("A1/", i), Value: v}}, false)
		}
		find := func(op Op) string {
			op.F, op.Key = Find, "A1/"
			results, _ := s.run([]Op{op}, true)
			list := []int64{}
			for _, r := range results[0].Rows {
				list = append(list, r.Int)
			}
			return fmt.Sprint(list)
		}
		for i, want := range tc.pages {
			if got := find(Op{Low: -5, High: 5, Skip: uint32(2 * i), Limit: 2}); got != want {
				t.Errorf("%q: page %d is %s, want %s", tc.bug, i, got, want)
			}
		}
		if got := find(Op{Low: -5, High: 5}); got != tc.all {
			t.Errorf("%q: all are %s, want %s", tc.bug, got, tc.all)
		}
		if got := find(Op{Low: -5, High: -1}); got != tc.belowZ {
			t.Errorf("%q: those below zero are %s, want %s", tc.bug, got, tc.belowZ)
		}
	}
}
