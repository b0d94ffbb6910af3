package checker_test

import (
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
)

func TestLimitFailsOnlyAboveItsBound(t *testing.T) {
	type spent struct {
		Of string
		N  int64
	}
	c := checker.Limit{
		View: func(op *history.Op) (string, int64, bool) { s, ok := op.In.(spent); return s.Of, s.N, ok },
		Most: func(_ *history.History, of string) int64 { return int64(len(of)) },
	}
	run(t, c, []verdictCase{
		{"what comes to its bound keeps it", ops(did("a", 1, 2, spent{"two", 1}), did("a", 3, 4, spent{"two", 2})), history.Pass, "no limit was exceeded (1 total", nil},
		{"what goes past it does not", ops(did("a", 1, 2, spent{"two", 3}), did("a", 3, 4, "else"), did("b", 5, 6, spent{"two", 1})), history.Fail, "two reached 4 with operation 2 (client b, 0.005 s); the limit is 3", []int{2}},
		{"each number has a bound of its own", ops(did("a", 1, 2, spent{"two", 3}), did("a", 3, 4, spent{"three", 3})), history.Pass, "", nil},
		{"nothing was added up", ops(did("a", 1, 2, "else")), history.Undetermined, "too few totals were checked (0;", nil},
	})
}
