package judging

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestLogMustBeCompactedInTime(t *testing.T) {
	const second = time.Second
	for _, c := range []struct {
		name  string
		index uint64
		kept  [3]int
		at    [3]time.Duration
		long  bool
	}{
		{"no more than it should", 2000, [3]int{2000, 2000, 2000}, [3]time.Duration{0, second, 3 * second}, false},
		{"too much for as long as it may", 2100, [3]int{2001, 2100, 2100}, [3]time.Duration{0, second / 2, second}, false},
		{"too much for longer", 2100, [3]int{2001, 2100, 2100}, [3]time.Duration{0, second, second + 1}, true},
		{"it was cut meanwhile", 2100, [3]int{2001, 600, 2100}, [3]time.Duration{0, second, 3 * second}, false},
		{"a large state", 6000, [3]int{4500, 4500, 4500}, [3]time.Duration{0, second, 3 * second}, false},
	} {
		u := Uncut{}
		limit := LogLimit(1000, c.index)
		var long bool
		for i := range c.kept {
			_, long = u.Exceeds(&history.Event{At: c.at[i], Node: "a1"}, "A1", c.kept[i], limit)
			u.Exceeds(&history.Event{At: c.at[i], Node: "a2"}, "A1", 1, limit)
		}
		if long != c.long {
			t.Errorf("%s: long %t", c.name, long)
		}
	}
}
