package memory

import "testing"

func TestNodeHeapOfLargeValuesGrowsLeast(t *testing.T) {
	const mib = 1 << 20
	small, pointers, values := nodePercent(4*mib, mib), nodePercent(500*mib, 500*mib), nodePercent(500*mib, mib)
	if small != Generous || pointers < 100 || pointers > 150 || values < 20 || values > 40 {
		t.Errorf("a small heap grows by %d%%, one of pointers by %d%%, and one of values by %d%%", small, pointers, values)
	}
}
