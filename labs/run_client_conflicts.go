package labs

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/labs/internal/verdict"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file implements the form nemesis.Conflict of the fault nemesis.Client. Time is divided into rounds, each as long
// as the mean gap between a client's requests. The clients send at the start of each round, so the rate stays the same.
// Their requests are ordinary ones, which all checks judge.
//
// All choices depend only on the seed, the round and the client, so a partial load repeats them.

const (
	// widestSpread limits the time over which the requests of a round are spread. Without a spread, a request would
	// never arrive in a later step of another.
	widestSpread = 8 * time.Millisecond
	// clientsPerTeam is the mean number of clients that make the same choices in a round.
	clientsPerTeam = 5
)

// contend makes all clients in the regions of the targets send in rounds, until heal is called.
func (f clientFaults) contend(targets []nodes.ID) (who []nodes.ID, heal func()) {
	var chosen []*client
	for _, c := range f.e.clients {
		members := f.e.run.Topology.In(c.Region)
		if !c.manual && slices.ContainsFunc(targets, func(id nodes.ID) bool { return slices.Contains(members, id) }) {
			chosen, who = append(chosen, c), append(who, c.ID)
		}
	}
	if len(chosen) < 2 {
		return nil, func() {}
	}
	for _, c := range chosen {
		c.contending++
	}
	return who, f.undo(chosen, func(c *client) { c.contending-- })
}

// missedConflicts returns a reason if the user chose the preset "conflicts" and no clients contended, and otherwise "".
func (run *Run) missedConflicts() string {
	name := verdict.FaultName(nemesis.Client, nemesis.Conflict)
	if !slices.Contains(run.Options.Nemesis, "conflicts") || !slices.Contains(run.MissedFaults(), name) {
		return ""
	}
	return name + " never took effect: it needs at least two clients"
}

// round returns the number of the current round.
func (c *client) round() int64 { return int64(c.e.cluster.Now() / max(1, c.mean)) }

// roundRand returns a new generator for one concern of a round.
func (c *client) roundRand(round int64, concern string) *rand.Rand {
	return generator(c.e.o.Seed, fmt.Sprint("round ", round, " ", concern))
}

// untilNextRound returns the delay until the client's request of the next round. Half of the rounds have no spread.
func (c *client) untilNextRound() time.Duration {
	next := c.round() + 1
	at := time.Duration(next) * max(1, c.mean)
	if r := c.roundRand(next, "spread"); r.IntN(2) == 0 {
		spread := min(widestSpread, c.mean/2) >> r.IntN(6)
		at += time.Duration(c.roundRand(next, "delay of "+string(c.ID)).Int64N(int64(spread) + 1))
	}
	return max(0, at-c.e.cluster.Now())
}

// teamRand returns the generator of the client's team in this round, or nil if the client does not send in rounds.
func (c *client) teamRand() *rand.Rand {
	if c.contending == 0 || c.reading {
		return nil
	}
	round, teams := c.round(), max(2, c.e.o.Clients/clientsPerTeam)
	team := c.roundRand(round, "team of "+string(c.ID)).IntN(teams)
	return c.roundRand(round, fmt.Sprint("team ", team))
}

// Contending reports whether other clients send at the same instant as c's next request, under the fault
// client:conflict. The workload should then prefer requests that conflict.
func (c *Client) Contending() bool { return c.team != nil }

// Contender returns c, unless it is [Client.Contending]. It then returns a copy whose Rand yields the same numbers as
// those of a few other clients, so that they choose the same operation and keys. The copy is valid for one call of
// Workload.Next, and must not generate values that have to be unique.
func (c *Client) Contender() *Client {
	if !c.Contending() {
		return c
	}
	contender := *c
	contender.Rand = c.team
	return &contender
}
