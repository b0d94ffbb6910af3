package raftlog_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

const (
	halfReceived = "raft: half of a snapshot received"
	installed    = "raft: snapshot installed"
)

func tinyParts(c *raftlog.Config) { c.PartBytes = 16 }

// halfway returns a cluster in which n3 has received half of a snapshot of about 2,000 parts from n1.
func halfway(t *testing.T) *cluster {
	c := start(t, 1, 3, 3, tinyParts, true)
	leader := c.leader("n1")
	c.kill("n3")
	c.fill(leader, strings.Repeat("x", 500), 64)
	c.run(time.Second)
	c.ask("n1", Cut{})
	c.boot("n3")
	for c.probes[halfReceived] == 0 && c.Now() < time.Minute {
		c.run(100 * time.Microsecond)
	}
	if c.probes[halfReceived] != 1 || c.probes[installed] != 0 {
		t.Fatalf("no transfer is in progress: %v", c.probes)
	}
	return c
}

func (c *cluster) expectCaughtUp(id nodes.ID, within time.Duration) {
	c.t.Helper()
	c.run(within)
	if got, want := c.hosts[id].list.values, c.hosts["n2"].list.values; !slices.Equal(got, want) {
		c.t.Errorf("%s has %d values that differ from the %d of n2", id, len(got), len(want))
	}
}

func (c *cluster) degrade(from, to nodes.ID, q nodes.Quality) {
	if _, err := c.Degrade(c.t.Context(), []nodes.Link{{From: from, To: to}}, q); err != nil {
		c.t.Fatal(err)
	}
}

func TestSnapshotTransferSurvivesFaultHalfway(t *testing.T) {
	for name, inject := range map[string]func(*cluster){
		"leader killed": func(c *cluster) { c.kill("n1") },
		"follower restarted": func(c *cluster) {
			c.powerLoss("n3")
			c.boot("n3")
		},
		"long partition": func(c *cluster) {
			defer c.cut([]nodes.ID{"n3"}, others("n3"))()
			c.run(10 * time.Second)
		},
		"lossy link": func(c *cluster) {
			c.degrade("n1", "n3", nodes.Quality{LossPerMille: 200, DuplicatePerMille: 300, ReorderPerMille: 300})
		},
		"snapshot replaced": func(c *cluster) {
			defer c.cut([]nodes.ID{"n3"}, others("n3"))()
			c.fill("n1", "later", 30)
			c.ask("n1", Cut{})
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := halfway(t)
			inject(c)
			c.expectCaughtUp("n3", 4*time.Second)
		})
	}
}

func TestPeriodicSnapshotWaitsForDownload(t *testing.T) {
	c := halfway(t)
	c.degrade("n1", "n3", nodes.Quality{Delay: 200 * time.Millisecond})
	c.fill("n1", strings.Repeat("y", 2000), 40)
	c.expectCaughtUp("n3", 5*time.Second)
	if c.probes[halfReceived] != 1 {
		t.Errorf("%d snapshots were transferred", c.probes[halfReceived])
	}
}

func TestCorruptSnapshotIsRejectedAndReplaced(t *testing.T) {
	c := halfway(t)
	stored := c.hosts["n1"].snapshot
	stored[len(stored)-10] ^= 1
	c.expectCaughtUp("n3", 2*time.Second)
	if c.probes[halfReceived] != 2 {
		t.Errorf("%d snapshots were transferred", c.probes[halfReceived])
	}
}

func TestSnapshotAboveMessageLimitIsTransferred(t *testing.T) {
	c := start(t, 1, 3, 3, nil, true)
	leader := c.leader("n1")
	c.kill("n3")
	c.fill(leader, strings.Repeat("x", 1<<20), 50) // 67 MiB in base64
	c.ask(leader, Cut{})
	if kept := c.hosts[leader].group.Kept(); kept > 4 {
		t.Errorf("the log keeps %d entries of 1 MiB", kept)
	}
	c.boot("n3")
	c.expectCaughtUp("n3", 2*time.Second)
}

func TestFewLargeEntriesCauseSnapshot(t *testing.T) {
	c := start(t, 1, 1, 1, func(c *raftlog.Config) { c.SnapshotEvery = 1000 }, false)
	c.fill(c.leader(), strings.Repeat("x", 4<<20), 4)
	c.run(time.Second)
	if c.probes["raft: snapshot taken"] != 1 {
		t.Errorf("reached %v", c.probes)
	}
}
