package linear

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"

	"faultlab/checker/history"
)

// crowded is a history in which n values are appended at once, in any of n! orders, and two reads disagree about it.
func crowded(n int) []Op {
	var ops []Op
	var up, down []int64
	for i := range n {
		ops = append(ops, at(i, fmt.Sprint("a", i), 0, 100, CellIn{"k", []CellStep{{Do: AppendList, Value: int64(i)}}}, []CellResult{{}}))
		up, down = append(up, int64(i)), append([]int64{int64(i)}, down...)
	}
	for i, list := range [][]int64{up, down} {
		ops = append(ops, at(n+i, fmt.Sprint("r", i), 101, 102, CellIn{"k", []CellStep{{Do: ReadList}}}, []CellResult{{Known: true, List: list}}))
	}
	return ops
}

func TestPictureOfHardFailureIsBoundedAndDeterministic(t *testing.T) {
	var first string
	for range 2 {
		r := Check(Cell(), crowded(60), Budget{})
		var page bytes.Buffer
		if err := r.Result().Picture(&page); r.Verdict != history.Fail || err != nil || !strings.Contains(page.String(), "<html") {
			t.Fatalf("%s: %v, %d bytes", r.Verdict, err, page.Len())
		}
		if !strings.HasSuffix(page.String(), jumpToError) || !strings.Contains(page.String(), `id="jump-link"`) {
			t.Error("the page does not open at the violation")
		}
		if page.Len() > 20<<20 {
			t.Errorf("the page has %d bytes", page.Len())
		}
		if first == "" {
			first = page.String()
		} else if first != page.String() {
			t.Error("the same failure gave two pages")
		}
	}
}

func TestPictureReportsOversizedCounterexample(t *testing.T) {
	m := Register("0")
	ops := make([]Op, picturedMost+1)
	for i := range ops {
		ops[i] = at(i, "c", 2*i, 2*i+1, Write{"x", "1"}, nil)
	}
	if err := picture(&m, ops, ops, io.Discard); err == nil || !strings.Contains(err.Error(), "at most 5000 can be drawn") {
		t.Error(err)
	}
}

// fragile panics at the third operation in a row, but only once it is armed.
func fragile(armed *bool) Model[int] {
	return Model[int]{Name: "fragile", Step: func(s int, in, out any) (int, error) {
		if *armed && s == 2 {
			panic("out of order")
		}
		if in == "no" {
			return s, fmt.Errorf("it says no")
		}
		return s + 1, nil
	}}
}

func TestModelPanicInPictureKeepsVerdict(t *testing.T) {
	armed := false
	ops := []Op{at(0, "a", 0, 1, "yes", 1), at(1, "a", 2, 3, "yes", 1), at(2, "a", 4, 5, "yes", 1), at(3, "a", 6, 7, "no", 1)}
	m := fragile(&armed)
	r := Check(m, ops, Budget{})
	armed = true
	err := picture(&m, ops, ops, io.Discard)
	if r.Verdict != history.Fail || err == nil || !strings.Contains(err.Error(), "out of order") {
		t.Errorf("%s; %v", r.Verdict, err)
	}
	m.Say = func(_, _ any) string { panic("no words") }
	m.Binds = func(_, _ any) (gives, needs []string) { return nil, nil }
	e := m.explained(ops, Finding{Verdict: history.Fail, Ops: []int{3}, Reason: "it says no"}, Budget{}.orDefault())
	small, reason := e.cited, e.why.Reason
	if len(small) != 1 || small[0].Index != 3 || reason != "it says no (no smaller example was found: no words)" {
		t.Errorf("%v: %s", small, reason)
	}
}

func TestShrinkingStopsAtStepBudget(t *testing.T) {
	m := Cell()
	ops := crowded(200)
	w := newWorld(&m, ops, Budget{}.orDefault())
	w.left = 1000
	if set := w.shrink(w.all()); len(set) == 0 || w.left > 0 {
		t.Errorf("%d operations, %d steps left", len(set), w.left)
	}
}

func TestResultNamesTheImpossibleOperation(t *testing.T) {
	m := Model[int]{Name: "ticket", Step: func(last int, _, out any) (int, error) {
		if out != last+1 {
			return last, fmt.Errorf("the last ticket was %d", last)
		}
		return last + 1, nil
	}, Opaque: true}
	ops := []Op{at(4, "c1", 1, 2, "take", 1), at(5, "c2", 3, 4, "take", 1), at(6, "c3", 3, 9, "take", 2)}
	r := Check(m, ops, Budget{}).Result()
	if r.Offender == nil || *r.Offender != 5 || r.Times[0] != ops[1].Return {
		t.Errorf("%+v", r)
	}
}

func TestResultNamesPhantomsAndDuplicates(t *testing.T) {
	for value, want := range map[string]string{"0": "", "7": phantom} {
		ops := []Op{
			at(0, "c1", 1, 2, Write{"x", "1"}, nil), at(1, "c1", 3, 4, Read{"x"}, "0"), at(2, "c1", 5, 6, Read{"y"}, value),
		}
		if r := Check(Register("0"), ops, Budget{}).Result(); r.Verdict != history.Fail || r.Anomaly != want {
			t.Errorf("a stale read of x, and y=%s: %+v", value, r)
		}
	}
	for want, list := range map[string][]int64{"": {}, phantom: {1, 7}, duplicate: {1, 1}} {
		ops := []Op{
			at(0, "c1", 1, 2, CellIn{Steps: []CellStep{{Do: AppendList, Value: 1}}}, nil),
			at(1, "c1", 3, 4, CellIn{Steps: []CellStep{{Do: ReadList}}}, []CellResult{{Known: true, List: list}}),
		}
		if r := Check(Cell(), ops, Budget{}).Result(); r.Verdict != history.Fail || r.Anomaly != want {
			t.Errorf("a read of %v: %+v", list, r)
		}
	}
}
