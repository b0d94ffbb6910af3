package labs

import (
	"strings"
	"testing"

	"faultlab/labs/internal/verdict"
	"faultlab/nodes"
)

func TestSkippedPowerLossOfAnImageLeavesTheRunUnknown(t *testing.T) {
	for _, c := range []struct {
		image, nemesis, skipped string
		unknown                 bool
	}{
		{"store:1", "all", "power-loss:all: no FUSE", true},
		{"store:1", "kill,power-loss", "power-loss: this seed's schedule has no room for it", false},
		{"store:1", "all", "clock: not for images", false},
		{"", "all", "power-loss: not for processes", false},
	} {
		run := &Run{Options: Options{Image: c.image, Nemesis: strings.Split(c.nemesis, ",")}, omissions: verdict.Restore([]string{c.skipped}, nil)}
		if why := run.skippedPowerLoss(Lab{}); (why != "") != c.unknown {
			t.Errorf("%+v: got %q", c, why)
		}
	}
}

func TestSkippedPowerLossOfAProcessIsUnknownOnlyIfItWroteFiles(t *testing.T) {
	for _, bytes := range []int64{0, 5} {
		o := Options{Program: []string{"node"}, On: "process", Nemesis: []string{"all"}}
		e := newEngine(Lab{}, o, nodes.Topology{Members: []nodes.Member{{ID: "n0"}}})
		e.cluster, e.run.omissions.PowerLoss = sizedCluster{bytes: bytes}, "power-loss: not for processes"
		e.sampleDisks(0)
		if why := e.run.skippedPowerLoss(Lab{}); (why != "") != (bytes > 0) {
			t.Errorf("with %d bytes of files, the reason is %q", bytes, why)
		}
	}
}

// A sizedCluster only reports the size of each node's files.
type sizedCluster struct {
	Cluster
	bytes int64
}

func (c sizedCluster) DiskSize(nodes.ID) (int64, bool) { return c.bytes, true }

func TestAPresetWithoutRoomForAPowerLossSaysSo(t *testing.T) {
	const entry = "power-loss:at=rename: the schedule has no room beside the other faults"
	run := &Run{Options: Options{Image: "store:1", Nemesis: []string{"all"}}, omissions: verdict.Omissions{PowerLoss: entry}}
	if why := run.skippedPowerLoss(Lab{}); !strings.HasSuffix(why, entry) {
		t.Errorf("got %q", why)
	}
}
