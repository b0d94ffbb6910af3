package raftlog_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
)

// slowDown delays the fsyncs of some nodes until heal is called.
func (c *cluster) slowDown(ids []nodes.ID, delay time.Duration) (heal func()) {
	var heals []func()
	for _, id := range ids {
		undo, err := c.Damage(c.t.Context(), id, nodes.Damage{Form: nodes.SlowFsync, Delay: delay})
		if err != nil {
			c.t.Fatal(err)
		}
		heals = append(heals, func() { undo(c.t.Context()) })
	}
	return func() {
		for _, h := range heals {
			h()
		}
	}
}

// runBusy lets time pass. If busy is true, every disk always has an fsync running and another one waiting.
func (c *cluster) runBusy(d time.Duration, busy bool) {
	for end := c.Now() + d; c.Now() < end; c.run(tick) {
		for _, id := range c.ids() {
			if busy {
				c.Wake(id, otherWrite)
			}
		}
	}
}

func (c *cluster) hasLeader() bool {
	return slices.ContainsFunc(c.ids(), func(id nodes.ID) bool { return c.hosts[id].group.Leading() })
}

func TestGroupWithSlowDisksElectsALeaderAndKeepsIt(t *testing.T) {
	for _, millis := range []time.Duration{150, 210, 400, 1000} {
		for _, slow := range [][]nodes.ID{{"n2"}, {"n3"}, {"n2", "n3"}, {"n2", "n3", "n4", "n5"}} {
			for _, busy := range []bool{false, true} {
				delay := millis * time.Millisecond
				t.Run(fmt.Sprint(delay, slow, busy), func(t *testing.T) {
					size := max(3, len(slow)+1)
					c := start(t, 1, size, size, nil, true)
					old := c.leader("n1")
					c.slowDown(slow, delay)
					c.runBusy(3*time.Second, busy)
					c.kill(old)
					// The pre-vote, the vote and the first commit each wait for up to four fsyncs.
					c.runBusy(3*election+12*delay, busy)
					if !c.hasLeader() {
						t.Fatalf("no leader; elections: %v", c.leads)
					}
					c.runBusy(10*time.Second, busy)
					if len(c.leads) != 2 || !c.hasLeader() {
						t.Errorf("the leader did not last; elections: %v", c.leads)
					}
				})
			}
		}
	}
}

func TestFastFollowersReplaceALeaderWhoseDiskStalls(t *testing.T) {
	c := start(t, 1, 3, 3, nil, true)
	old := c.leader()
	c.slowDown([]nodes.ID{old}, 30*time.Second)
	c.runBusy(3*election, true)
	if last := c.leads[len(c.leads)-1]; last.Node == old {
		t.Errorf("%s still leads", old)
	}
}

func TestTimeoutsRecoverAfterStalledDisks(t *testing.T) {
	const stall = 30 * time.Second
	for _, busy := range []bool{false, true} {
		c := start(t, 1, 3, 3, nil, true)
		old := c.leader()
		heal := c.slowDown(c.ids(), stall)
		c.kill(old)
		c.runBusy(stall+5*time.Second, busy)
		heal()
		c.boot(old)
		c.runBusy(stall, busy) // the last slow fsyncs end 5 s before this does
		if !c.hasLeader() {
			t.Fatalf("busy %v: no leader after the stall", busy)
		}
		c.kill(c.leader())
		c.runBusy(3*election, busy)
		if !c.hasLeader() {
			t.Errorf("busy %v: the next election is slow", busy)
		}
	}
}

// The voter's first reply predates its knowledge of the slow disk. It is released with later replies, and may arrive last.
func TestIdleSlowVoterCostsAtMostOneElection(t *testing.T) {
	for seed := range uint64(20) {
		c := start(t, seed, 3, 3, nil, true)
		old := c.leader("n1")
		c.run(time.Second)
		c.slowDown([]nodes.ID{"n3"}, 1900*time.Millisecond)
		c.kill(old)
		c.leader()
		if failed := c.leads[1].Term - c.leads[0].Term - 1; failed > 1 {
			t.Errorf("seed %d: %d elections failed", seed, failed)
		}
	}
}

func TestLeaderWithoutQuorumDoesNotWaitForAFailedSlowVoterOrASlowLearner(t *testing.T) {
	for _, slow := range []nodes.ID{"n3", "n4"} {
		c := start(t, 1, 4, 3, nil, true)
		old := c.leader("n1")
		if answer := c.ask(old, Change{"add learner", "n4"}); answer != (OK{}) {
			t.Fatal(answer)
		}
		c.run(time.Second)
		c.slowDown([]nodes.ID{slow}, time.Second)
		c.runBusy(5*time.Second, true)
		c.kill("n3")
		c.runBusy(3*time.Second, true)
		c.kill("n2")
		c.runBusy(2*election+2*tick, true)
		if c.hasLeader() {
			t.Errorf("%s is slow: %s still leads", slow, old)
		}
	}
}
