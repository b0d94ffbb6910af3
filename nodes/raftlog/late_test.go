package raftlog_test

import (
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

// degradeAll applies a quality to all links among the three nodes.
func (c *cluster) degradeAll(q nodes.Quality) {
	var links []nodes.Link
	for _, from := range c.ids() {
		for _, to := range others(from) {
			links = append(links, nodes.Link{From: from, To: to})
		}
	}
	if _, err := c.Degrade(c.t.Context(), links, q); err != nil {
		c.t.Fatal(err)
	}
}

func TestLateCopiesOfADeadLeadersHeartbeatsDoNotDelayTheElection(t *testing.T) {
	c := start(t, 1, 3, 3, nil, true)
	old := c.leader()
	c.degradeAll(nodes.Quality{LatePerMille: 1000, LateWithin: 10 * time.Second})
	c.run(10 * time.Second)
	c.kill(old)
	killed := c.Now()
	c.leader(others(old)...)
	if took := c.Now() - killed; took > 3*election {
		t.Errorf("the election took %s", took)
	}
}

func TestAFastHeartbeatDoesNotShortenTheQuorumTimeout(t *testing.T) {
	c := start(t, 1, 3, 3, func(cfg *raftlog.Config) { cfg.Tick, cfg.QuorumTimeout = 5*time.Millisecond, election }, false)
	old := c.leader()
	c.degradeAll(nodes.Quality{Delay: 60 * time.Millisecond})
	c.run(time.Second)
	if n := c.probes["raft: stepped down"]; n > 0 {
		t.Fatal("the leader stepped down when round trips grew to 120 ms")
	}
	next := others(old)[0]
	c.ask(old, Move{next})
	c.run(time.Second)
	if len(c.leads) != 2 || c.leads[1].Node != next {
		t.Errorf("elections: %v; want one transfer from %s to %s", c.leads, old, next)
	}
}

func TestRejoinDuringSlowCommitAddsFewEntries(t *testing.T) {
	c := start(t, 1, 3, 3, nil, false)
	leader := c.leader()
	c.fill(leader, "a", 5)
	wiped, slow := others(leader)[0], others(leader)[1]
	link := []nodes.Link{{From: leader, To: slow}}
	if _, err := c.Degrade(t.Context(), link, nodes.Quality{Delay: 100 * time.Millisecond}); err != nil {
		t.Fatal(err)
	}
	g := c.hosts[leader].group
	before := g.LastIndex()
	c.powerLoss(wiped)
	c.lost[wiped]++
	c.boot(wiped)
	c.run(5 * time.Second)
	if added := g.LastIndex() - before; added < 3 || added > 10 || len(g.Voters()) != 3 {
		t.Errorf("the rejoin added %d entries and left the voters %v; want 3 to 10 entries and 3 voters", added, g.Voters())
	}
}

func TestLateDuplicatesDoNotDelayTheElectionAfterAllNodesRestart(t *testing.T) {
	for seed := range uint64(5) {
		c := start(t, seed, 3, 3, nil, true)
		old := c.leader()
		c.degradeAll(nodes.Quality{LatePerMille: 1000, LateWithin: 20 * time.Second})
		c.run(5 * time.Second)
		c.fill(old, "a", 5)
		c.run(tick)
		all := c.ids()
		for _, id := range all {
			c.kill(id)
		}
		c.boot(others(old)...)
		restarted := c.Now()
		c.leader()
		if took := c.Now() - restarted; took > 3*election {
			t.Errorf("seed %d: the election took %s", seed, took)
		}
	}
}

// A leader that has missed acknowledgements sends heartbeats with an old commit index, as late duplicates have.
func TestRestartedMemberFollowsLiveLeaderThatMissedItsAcknowledgements(t *testing.T) {
	c := start(t, 1, 3, 3, nil, true)
	leader := c.leader()
	c.fill(leader, "a", 5)
	member := others(leader)[0]
	heal, err := c.Degrade(t.Context(), []nodes.Link{{From: member, To: leader}}, nodes.Quality{Cut: true})
	if err != nil {
		t.Fatal(err)
	}
	c.fill(leader, "b", 5)
	c.run(tick)
	c.kill(member)
	heal(t.Context())
	c.boot(member)
	c.run(election)
	got, want := c.hosts[member].group, c.hosts[leader].group
	if got.Leader() != leader || got.Committed() != want.Committed() {
		t.Errorf("%s follows %q with commit index %d; want %s and %d", member, got.Leader(), got.Committed(), leader, want.Committed())
	}
}
