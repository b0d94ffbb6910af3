package raftlog_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
)

func (c *cluster) await(what string, done func() bool) {
	c.t.Helper()
	for end := c.Now() + 10*time.Second; !done(); c.run(100 * time.Microsecond) {
		if c.Now() > end {
			c.t.Fatal("timed out waiting for " + what)
		}
	}
}

func (c *cluster) replaceDisk(id nodes.ID) {
	c.powerLoss(id)
	c.lost[id]++
	c.boot(id)
}

func (c *cluster) awaitSignal() {
	c.t.Helper()
	c.await("the line", func() bool { return slices.Contains(c.lines, "n3 g: this node is a voter again") })
}

// n2 has a longer log than n3, and does not hear that the promotion of n3 is committed. It requests only the vote of n1.
func TestGroupElectsALeaderIfTheLeadersDiskIsReplacedAtTheSignal(t *testing.T) {
	c := start(t, 1, 3, 3, nil, true)
	c.fill(c.leader(), "a", 5)
	c.degrade("n2", "n1", nodes.Quality{Delay: 20 * time.Millisecond})
	c.replaceDisk("n3")
	n1, n3 := c.hosts["n1"].group, c.hosts["n3"].group
	c.await("n3 to become a learner, in two steps", func() bool { return c.probes["raft: members changed"] >= 4 })
	c.await("n3 to catch up", func() bool { return n3.Applied() == n1.Applied() })
	kept := n3.Kept()
	c.await("n3 to store its promotion", func() bool { return n3.Kept() > kept })
	c.run(2 * time.Millisecond)

	heal := c.cut([]nodes.ID{"n1"}, []nodes.ID{"n3"})
	c.Call(client, "n1", Append{"b"}, time.Second, func(any, bool) {})
	c.run(5 * time.Millisecond)
	c.degrade("n1", "n2", nodes.Quality{Cut: true})
	c.await("n1 to commit the promotion", func() bool { return len(n1.Voters()) == 3 })
	c.await("n1 to commit the next entry", func() bool { return len(c.hosts["n1"].list.values) == 6 })
	c.run(2 * time.Millisecond)
	heal()

	c.awaitSignal()
	c.replaceDisk("n1")
	c.fill(c.leader("n2", "n3"), "c", 1)
}

func TestSignalIsLoggedAfterARestart(t *testing.T) {
	c := start(t, 1, 3, 3, nil, true)
	c.fill(c.leader(), "a", 5)
	c.replaceDisk("n3")
	c.await("the promotion", func() bool { return len(c.hosts["n3"].group.Voters()) == 3 })
	c.kill("n3")
	c.lines = nil
	c.boot("n3")
	c.awaitSignal()
}
