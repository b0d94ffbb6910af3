package process

import (
	"testing"
	"time"

	"faultlab/nodes/cluster/internal/starve"
	"faultlab/nodes/cluster/live"
)

func TestUnreadLinesCountAgainstANodeOnlyWhileTheLoopIsOnTime(t *testing.T) {
	m := &member{child: &child{queue: [][]byte{nil}}}
	c := &Cluster{Loop: live.New(), members: []*member{m}}
	time.Sleep(watchEvery * 6 / 10)
	if c.watch(); m.slow != 0 {
		t.Fatal("a late loop counted a second against the node")
	}
	for try := 0; m.slow == 0 && try < 100; try++ { // this test may be delayed too
		c.Begin()
		c.watch()
	}
	if m.slow != 1 {
		t.Errorf("a loop that is on time counted %d seconds against the node, want 1", m.slow)
	}
}

func TestANodeThatMissedInitOnABusyMachineIsStarved(t *testing.T) {
	c := &Cluster{Loop: live.New()}
	// The node was started startTimeout ago, and the machine has only now run its process.
	m := &member{c: c, id: "n0", up: true, booted: -startTimeout, meter: starve.Watch(0)}
	m.overdue(0)
	if len(c.broken) != 1 || !c.broken[0].Starved || m.up {
		t.Errorf("broken: %v; up: %t", c.broken, m.up)
	}
}
