// Package queuestages has the stages of the course project that leads to the queue design.
package queuestages

import (
	"math/rand/v2"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project"
	"faultlab/labs/internal/project/queuestages/msg"
	"faultlab/nodes"
)

// A setup says which parts of the queue a stage has.
type setup struct {
	cluster   project.Cluster
	shards    []string // a shard's name starts with its keyspace, which is the name of its home group
	consumers bool
	promotion bool
}

// setups returns the setup of each stage.
func setups() []setup {
	oneKeyspace, twoKeyspaces := []string{"A/0", "A/1", "A/2", "A/3"}, []string{"A/0", "A/1", "B/0", "B/1"}
	return []setup{
		{cluster: project.OneNode(), shards: oneKeyspace},
		{cluster: project.Groups("east"), shards: oneKeyspace},
		{cluster: project.Groups("east"), shards: oneKeyspace, consumers: true},
		{cluster: project.Groups("east", "west"), shards: twoKeyspaces},
		{cluster: project.Groups("east", "west"), shards: twoKeyspaces, promotion: true},
	}
}

// Project returns the stages.
func Project() project.Project {
	s := setups()
	return project.Project{Design: "queue", Stages: []project.Stage{
		s[0].stage("One node keeps sharded FIFO logs on disk and deduplicates retries.", 4, 40),
		s[1].stage("Three nodes replicate the logs and tolerate the loss of one node.", 12, 30),
		s[2].stage("Consumer groups share the shards, commit cursors and fence stale members.", 9, 45),
		s[3].stage("Two regions acknowledge sends locally and mirror each other asynchronously.", 12, 30),
		s[4].stage("A region takes over a keyspace, and the old home reports its unreplicated tail.", 12, 30),
	}}
}

func (s setup) stage(about string, clients, rate int) project.Stage {
	stage := project.Stage{
		About: about, Cluster: s.cluster, Protocol: s.protocol(), Clients: clients, Rate: rate,
		Workload:     func(r *rand.Rand) labs.Workload { return newWorkload(s, r) },
		Malformed:    s.malformed,
		Rejected:     func(_, out any) bool { return isRefusal(out) },
		Unearned:     func(h *history.History) func(*history.Op) bool { return s.index(h).unearned() },
		Writes:       writes,
		Deduplicated: true,
		Guarantees:   s.logGuarantees(),
		Faults:       []string{"kill", "restart-all", "power-loss", "pause", "lost-reply"},
	}
	stage.Work, stage.Topic = s.features()
	stage.WithCluster = func(c project.Cluster) project.Stage {
		resized := s
		resized.cluster = c
		return resized.stage(about, clients, rate)
	}
	if s.cluster.Replicated() {
		stage.Available, stage.Covered = s.needs, "requests"
		stage.Faults = append(stage.Faults, "partition", "slow", "reorder", "loss", "duplicate", "clock")
	}
	if s.consumers {
		stage.Guarantees = append(stage.Guarantees, s.groupGuarantees()...)
	}
	if len(s.cluster) > 1 {
		stage.Guarantees = append(stage.Guarantees, s.mirrorGuarantees()...)
	}
	if s.promotion {
		stage.Guarantees = append(stage.Guarantees, s.promotionGuarantees()...)
		stage.Pending = takingOver
	}
	return stage
}

// needs returns the replica groups that must be available for an operation to be served.
func (s setup) needs(op *history.Op) []string {
	send, isSend := op.In.(msg.Send)
	switch {
	case isSend && s.promotion: // either group may serve the keyspace; A2 covers sends during a cut
		return []string{"A", "B"}
	case isSend:
		return []string{s.groupAt(op), homeOf(send.Shard)}
	}
	return []string{s.groupAt(op)}
}

func writes(op *history.Op) []string {
	switch op.In.(type) {
	case msg.Send:
		return []string{"send"}
	case msg.Commit:
		return []string{"commit"}
	}
	return nil
}

// groupAt returns the group of the node that received an operation.
func (s setup) groupAt(op *history.Op) string { return s.cluster.GroupOf(nodes.ID(op.Node)).Name }

// homeOf returns the keyspace of a shard.
func homeOf(shard string) string {
	home, _, _ := strings.Cut(shard, "/")
	return home
}

// otherGroup returns B for A, and A for B.
func otherGroup(group string) string {
	if group == "A" {
		return "B"
	}
	return "A"
}

// keyspace returns the shards of a keyspace.
func (s setup) keyspace(home string) []string {
	return slices.DeleteFunc(slices.Clone(s.shards), func(shard string) bool { return homeOf(shard) != home })
}
