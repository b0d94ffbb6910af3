package process

import (
	"slices"
	"testing"
	"time"

	"faultlab/nodes/cluster/internal/starve"
	"faultlab/nodes/cluster/live"
)

// at is a cluster whose loop has come to a time.
func at(c *Cluster, now time.Duration) *Cluster {
	c.Post(now, func() {})
	for c.Now() < now {
		c.Step(now, true, nil)
	}
	return c
}

func TestRunQueueWaitCountsAsStarvation(t *testing.T) {
	const ms = time.Millisecond
	c := &Cluster{Loop: live.New(), members: []*member{{}, {}}}
	c.Begin()
	pids := []int{1, 2}
	at(c, 10*ms).waits(pids, []time.Duration{9 * ms, 0}) // of the start, which is over
	at(c, 20*ms).waits(pids, []time.Duration{10 * ms, ms})
	at(c, 30*ms).waits(pids, []time.Duration{11 * ms, 6 * ms})
	if c.members[0].starved || !c.members[1].starved {
		t.Errorf("a tenth of the time is too long: %t; half of it is: %t", c.members[0].starved, c.members[1].starved)
	}
	at(c, 40*ms).waits([]int{3, 2}, []time.Duration{90 * ms, 6 * ms})                              // another process, with more threads than one
	stalls := slices.DeleteFunc(c.Stalls(), func(s [2]time.Duration) bool { return s[1] > 40*ms }) // of this test's own, if any
	if want := [][2]time.Duration{{25 * ms, 40 * ms}}; len(stalls) > 0 && !slices.Equal(stalls, want) {
		t.Errorf("the machine was too busy %v, not %v", stalls, want)
	}
	if !slices.Equal(c.starved, [][2]time.Duration{{25 * ms, 30 * ms}, {30 * ms, 40 * ms}}) {
		t.Errorf("nodes waited %v", c.starved)
	}
}

func TestUnreadLinesCountAgainstANodeOnlyWhileTheLoopIsOnTime(t *testing.T) {
	m := &member{child: &child{queue: [][]byte{nil}}}
	c := &Cluster{Loop: live.New(), members: []*member{m}, looking: true}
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
