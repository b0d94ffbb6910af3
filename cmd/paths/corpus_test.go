//go:build linux && (amd64 || arm64)

package paths

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The programs of both folders form one module.
const (
	benchmarkPrograms = root + "/cmd/bugbench/testdata"
	ownPrograms       = "testdata"
)

// noBug is the name that selects the control of a program.
const noBug = "none"

// A kind says how lab talks to a program.
type kind string

const (
	service kind = "service" // of a compose file
	node    kind = "node"    // with Maelstrom's protocol
	goTest  kind = "Go test"
)

// A bug is a switch in a program.
type bug struct {
	program, name string
	kind          kind
	subject       string   // the compose file of a service, or the lab of a node
	flags         string   // of lab run, on every runtime
	realTimeFlags string   // further flags on containers and processes, where few faults fit into a run
	violates      []string // the ids of the guarantees, of which a failure must violate at least one
	other         string   // a bug of the same program with another signature; optional

	// The budgets are the numbers of runs within which the bug must fail: several times the runs that it usually needs.
	// Bad luck can still exceed a budget, so the seeds are fixed.
	simulatedBudget, realTimeBudget int
}

func (b *bug) String() string { return b.program + "." + b.name }

const (
	raftFlags = "--stage 2 --time 10s --rate 50 --check S1,S2,S3,S4,S5,M1"
	// These programs do not tell lab their leader, so a run needs several partitions to isolate it.
	severalPartitions = "--nemesis partition:one-node:for=3s --time 24s"
)

var (
	lateWrite = &bug{
		program: "set", name: "ack-before-write", kind: service, subject: "compose.yaml",
		flags: "--time 6s", realTimeFlags: "--nemesis kill --rate 400",
		violates: []string{"W1"}, other: "invents-element", simulatedBudget: 24, realTimeBudget: 4,
	}
	// Only a power loss of a majority shows this bug.
	unsyncedReplicas = &bug{
		program: "set", name: "replicas-without-fsync", kind: service, subject: "three.yaml",
		flags: "--time 6s --rate 20", realTimeFlags: "--nemesis power-loss:all",
		violates: []string{"W1"}, simulatedBudget: 96, realTimeBudget: 3,
	}
	unsyncedLog = &bug{
		program: "wal", name: "no-fsync", kind: service, subject: "compose.yaml",
		flags: "--time 6s", realTimeFlags: "--nemesis power-loss",
		violates: []string{"W1"}, simulatedBudget: 24, realTimeBudget: 3,
	}
	forgottenToken = &bug{
		program: "locks", name: "token-not-durable", kind: service, subject: "compose.yaml",
		flags: "--time 6s", realTimeFlags: "--nemesis kill",
		violates: []string{"C1"}, simulatedBudget: 24, realTimeBudget: 3,
	}
	droppedMessage = &bug{
		program: "outbox", name: "marked-sent-before-delivery", kind: service, subject: "compose.yaml",
		flags: "--time 6s", realTimeFlags: "--nemesis kill:producer:at=fsync:for=500ms --time 12s",
		violates: []string{"W1"}, simulatedBudget: 24, realTimeBudget: 8,
	}
	smallQuorum = &bug{
		program: "quorum", name: "quorums-do-not-intersect", kind: service, subject: "compose.yaml",
		flags: "--time 6s", realTimeFlags: "--nemesis partition",
		violates: []string{"C1"}, simulatedBudget: 24, realTimeBudget: 4,
	}
	unreplicatedWrite = &bug{
		program: "primary-backup", name: "replication-error-ignored", kind: service, subject: "compose.yaml",
		flags: "--time 10s", realTimeFlags: "--nemesis partition:leader",
		violates: []string{"C1", "W1"}, simulatedBudget: 48, realTimeBudget: 5,
	}
	staleLeader = &bug{
		program: "raft-tcp", name: "read-without-quorum", kind: service, subject: "compose.yaml",
		flags: "--time 10s", realTimeFlags: severalPartitions,
		violates: []string{"C1"}, simulatedBudget: 48, realTimeBudget: 8,
	}
	localReads = &bug{
		program: "raft", name: "local-reads", kind: node, subject: "multi-master",
		flags: raftFlags + ",R1", realTimeFlags: severalPartitions,
		violates: []string{"S1", "S2", "S3", "S4", "S5"}, simulatedBudget: 48, realTimeBudget: 8,
	}
	// This bug can also stop the cluster. R1 is not checked, so that the search goes on until safety is violated.
	staleCandidate = &bug{
		program: "raft", name: "no-election-restriction", kind: node, subject: "multi-master",
		flags: raftFlags, realTimeFlags: "--nemesis partition",
		violates: []string{"S1", "S2", "S3", "S4", "S5"}, simulatedBudget: 48, realTimeBudget: 8,
	}
	// The preset all of this lab kills no node.
	lateCounter = &bug{
		program: "ids", name: "ack-before-write", kind: node, subject: "unique-ids",
		flags: "--nodes 1 --time 4s --calm 2s --rate 200 --nemesis kill", realTimeFlags: "--rate 500",
		violates: []string{"U1"}, other: "panics", simulatedBudget: 12, realTimeBudget: 4,
	}
	flakyTest = &bug{
		program: "flaky", name: "lost-update", kind: goTest,
		violates: []string{"TestCounter"}, other: "panics", simulatedBudget: 48,
	}

	corpus = []*bug{
		lateWrite, unsyncedReplicas, unsyncedLog, forgottenToken, droppedMessage, smallQuorum, unreplicatedWrite,
		staleLeader, localReads, staleCandidate, lateCounter, flakyTest,
	}
)

func TestCorpusNamesExistingBugs(t *testing.T) {
	for _, b := range corpus {
		for _, name := range strings.Fields(b.name + " " + b.other) {
			if !declares(t, b.program, name) {
				t.Errorf("%s has no bug %s", b.program, name)
			}
		}
	}
}

// declares reports whether the benchmark lists the bug, or a program of this package has its switch.
func declares(t *testing.T, program, name string) bool {
	if list, err := os.ReadFile(filepath.Join(benchmarkPrograms, program, "bugs.yaml")); err == nil {
		return strings.Contains(string(list), "- name: "+name+"\n")
	}
	sources, _ := filepath.Glob(filepath.Join(ownPrograms, program, "*.go"))
	for _, source := range sources {
		text, err := os.ReadFile(source)
		must(t, err)
		if strings.Contains(string(text), `bug.On("`+name+`")`) {
			return true
		}
	}
	return false
}
