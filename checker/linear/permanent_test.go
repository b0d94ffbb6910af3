package linear

import (
	"strings"
	"testing"

	"faultlab/checker/history"
)

func TestLostWriteIsPermanentAndStaleReadIsNot(t *testing.T) {
	// The operations are 600 ms apart: wx1 writes x=1, rx1 reads x=1, and cx12 changes x from 1 to 2.
	for _, c := range []struct{ name, ops, want string }{
		{"the write is seen again", "wx1 rx0 rx0 rx1", ""},
		{"the write is overwritten at once", "wx1 rx0 wx2 rx2", ""},
		{"two separate stale reads", "wx1 rx0 wx2 wx3 rx2 wx4", ""},
		{"a last read that is not final", "wx1 wy1 rx0 wy2", ""},
		{"a final read that lags", "wx1 rx0", ""},
		{"another missed write is seen again", "wx1 rx0 rx0 wx2 wy1 ry0 ry1", ""},
		{"the write stays missing", "wx1 rx0 rx0 wx2 rx2", permanent},
		{"the lost value is written again", "wx1 rx0 rx0 wx1 rx1", permanent},
		{"a stale read, and a loss in a final read", "wy1 wx1 rx0 rx1 ry0", permanent},
		{"a stale read, and an update of an old value", "wx1 rx0 rx1 cx02 rx2", permanent},
	} {
		var ops []Op
		for i, word := range strings.Fields(c.ops) {
			key, value := word[1:2], word[2:3]
			o := at(i, "c1", 600*i+1, 600*i+2, Read{key}, value)
			switch word[0] {
			case 'w':
				o.In, o.Out = Write{key, value}, nil
			case 'c':
				o.In, o.Out = CAS{key, value, word[3:]}, true
			}
			ops = append(ops, o)
		}
		if r := Check(CASRegister("0"), ops, Budget{}).Result(); r.Verdict != history.Fail || r.Anomaly != c.want {
			t.Errorf("%s: %s with the anomaly %q, want %q", c.name, r.Verdict, r.Anomaly, c.want)
		}
	}
}
