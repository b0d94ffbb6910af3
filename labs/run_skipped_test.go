package labs

import "testing"

func TestSkippedPowerLossOfAnImageLeavesTheRunUnknown(t *testing.T) {
	for _, c := range []struct {
		image, skipped string
		unknown        bool
	}{
		{"store:1", "power-loss:all: no FUSE", true},
		{"store:1", "clock: not for images", false},
		{"", "power-loss: not for processes", false},
	} {
		run := &Run{Options: Options{Image: c.image}, Skipped: []string{c.skipped}}
		if why := run.skippedPowerLoss(Lab{}); (why != "") != c.unknown {
			t.Errorf("%+v: got %q", c, why)
		}
	}
}
