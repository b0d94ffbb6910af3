// Package raftstages has the stages of the course project in which students implement Raft.
//
// Nodes report their state to a monitor, so most guarantees check a rule of Raft directly. A broken rule shows in the
// reports long before a client can observe it. A student's code can omit or invent any report, so the checks compare
// the reports with each other, with the replies to clients, and with lab's measurements of messages and disks.
package raftstages

import (
	"math/rand/v2"
	"slices"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// Name is the name of the project's lab.
const Name = "raft"

// Project returns the stages. Their labs need the monitor, which [Lab] adds.
func Project() project.Project {
	three := project.Groups("east")
	return project.Project{
		Design: Name, Stages: []project.Stage{election(three), replication(three), persistence(three), snapshots(three)},
	}
}

// Lab returns a lab that consists only of the stages. They offer the monitor in place of the consensus service.
func Lab() labs.Lab {
	lab := labs.Lab{Name: Name, About: "A course project in which students implement Raft."}
	lab.Internal.Stages = Project().Labs()
	for i := range lab.Internal.Stages {
		stage := &lab.Internal.Stages[i]
		stage.Help.ProtocolIntro = monitorProtocol
		targets := stage.Ground
		stage.Ground = func(t nodes.Topology) nemesis.Ground {
			g := targets(t)
			g.Moments = []string{nemesis.Leader}
			return g
		}
		stage.Resolve = reportedLeader
		stage.Internal.Tap, stage.Internal.MeasuresDisks = newMeter, i == len(lab.Internal.Stages)-1
		stage.System.Bodies = append(stage.System.Bodies, State{}, Applied{}, Restored{}, Stored{}, Traffic{})
		stage.System.Services = map[string]func() nodes.Node{monitorName: func() nodes.Node { return monitor{} }}
	}
	return lab
}

func election(c project.Cluster) project.Stage {
	return project.Stage{
		About:   "The nodes elect one leader per term, and replace a leader that is cut off.",
		Cluster: c, WithCluster: election,
		Protocol: []labs.Endpoint{findLeaderEndpoint()},
		Workload: func(*rand.Rand) labs.Workload { return leaderQueries{} },
		Writes: func(op *history.Op) []string {
			if isWrite(op) {
				return []string{"requests to the leader"}
			}
			return nil
		},
		Guarantees: []labs.Guarantee{electionSafety(), termsAndVotes(), stableLeader(), fewMessages(messagesPerQuery)},
		Work:       []project.Feature{{Name: "replies of an elected leader", Least: 20, Count: electedReplies}},
		Topic:      c.WithoutEachNode("requests that a leader serves", servedWithout),
		Available:  func(*history.Op) []string { return []string{c[0].Name} },
		Covered:    "requests",
		Faults:     []string{"partition", "slow", "reorder", "pause", "loss", "duplicate", "clog"},
		Clients:    6, Rate: 10,
	}
}

func replication(c project.Cluster) project.Stage {
	s := election(c)
	s.About = "The leader replicates a log, and all nodes apply the same commands."
	s.WithCluster = replication
	s.Protocol = listEndpoints()
	s.Workload = func(r *rand.Rand) labs.Workload { return newListRequests(r, false) }
	s.Guarantees = []labs.Guarantee{
		electionSafety(), termsAndVotes(), logAgreement(), realTimeOrder(),
		electionRestriction(), keepsEntries(), commitRule(), stableLeader(),
		fewMessages(messagesPerCommand), fewBytes(),
	}
	s.Work = []project.Feature{{Name: "committed appends that a majority applied", Least: 15, Count: replicatedAppends}}
	s.Rate = 12
	return s
}

func persistence(c project.Cluster) project.Stage {
	s := replication(c)
	s.About = "Terms, votes and the log survive crashes and power loss."
	s.WithCluster = persistence
	s.Topic = []project.Feature{{Name: "values that survive a crash of all nodes", Least: 10, Count: recoveredValues}}
	s.Faults = slices.Concat(s.Faults, []string{"kill", "restart-all", "power-loss"})
	return s
}

func snapshots(c project.Cluster) project.Stage {
	s := persistence(c)
	s.About = "Snapshots bound the log, and bring a lagging follower up to date."
	s.WithCluster = snapshots
	s.Workload = func(r *rand.Rand) labs.Workload { return newListRequests(r, true) }
	s.Guarantees = append(s.Guarantees, boundedLog())
	s.Topic = []project.Feature{{Name: "snapshots that a lagging node installed", Least: 2, Count: installedSnapshots}}
	return s
}

// isWrite reports whether the adversary may take an operation's success as progress. Stage 1 has no log, so an answer
// from a leader counts.
func isWrite(op *history.Op) bool {
	_, reads := op.In.(ListRead)
	return !reads
}

// servedWithout reports whether a successful operation shows progress without a node. A reply that names that node as
// the leader does not.
func servedWithout(op *history.Op, absent nodes.ID) bool {
	out, _ := op.Out.(FindLeaderOK)
	return isWrite(op) && out.Leader != string(absent)
}
