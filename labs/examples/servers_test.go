//go:build linux && (amd64 || arm64)

package examples_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"faultlab/internal/rotation"
	"faultlab/labs"
)

// The tests of this file download and compile real servers, and run many seeds: make test-servers.

// In a rotation, the longest tests take turns.
const (
	shrinkTurn = iota
	galeraTurn
	haproxyTurn
	rabbitMQTurn
	vetTurn
	serverTurns
)

// serverSeeds returns the number of seeds of a set: that in LAB_SERVERS, or 3 in a rotation.
func serverSeeds(t testing.TB) int {
	t.Helper()
	if os.Getenv("LAB_SERVERS") == "" {
		t.Skip("LAB_SERVERS is not set: make test-servers")
	}
	seeds, err := strconv.Atoi(os.Getenv("LAB_SERVERS"))
	if err != nil || seeds < 2 {
		t.Fatalf("LAB_SERVERS is %q: it must be a number of seeds, at least 2", os.Getenv("LAB_SERVERS"))
	}
	return rotation.Size(seeds, 3)
}

// newServer returns a copy of an example with a real server, and the number of seeds of a set.
func newServer(t testing.TB, name string) (p *project, seeds int) {
	t.Helper()
	seeds = serverSeeds(t)
	return newSimulated(t, name), seeds
}

// expectSimulatedSeedsToPass checks that n seeds pass in the simulator, with writes and faults.
func (p *project) expectSimulatedSeedsToPass(n int, args ...string) {
	p.Helper()
	p.expectSetToPass(n, simulatedWrites, append(args, "--on=sim")...)
}

func TestServersExamplesPassVet(t *testing.T) {
	rotation.SkipUnlessDue(t, vetTurn, serverTurns)
	for _, name := range moduleExamples() {
		p, _ := newServer(t, name)
		p.vet(name)
	}
}

// The seeds of the search do not depend on LAB_SERVERS, because it stops at its first failure. The full size
// requires that failure within the 50 seeds of the example's README.
func TestServersEtcd352LosesAWriteAndTheFailureReplaysAndShrinks(t *testing.T) {
	p, _ := newServer(t, "etcd-releases")
	args := []string{"--set", "etcd=3.5.2", "--knobs=default"}
	folder := p.failedRun("servers/etcd-3.5.2", "C1", args, func() labs.Set {
		return p.set(append(withSeeds(rotation.Size(50, 200), args...), "--on=sim", "--fail-fast"), failed)
	})
	p.lab(failed, "replay", "--exact", folder)
	operations := p.results().Operations.Asked
	t.Run("shrink", func(t *testing.T) {
		rotation.SkipUnlessDue(t, shrinkTurn, serverTurns)
		p := &project{TB: t, dir: p.dir, tmp: p.tmp}
		shrink := []string{"shrink", "--check", "C1", folder}
		p.lab(failed, rotation.Size(shrink, append(shrink, "--attempts", "20"))...)
		if shrunk := p.results().Operations.Asked; shrunk >= operations {
			t.Errorf("the shrunk run has %d operations, and the original has %d", shrunk, operations)
		}
	})
}

// Other bugs of this release can fail a run, and leave its reads and writes unjudged.
func TestServersEtcd353LosesNoWrite(t *testing.T) {
	rotation.SkipUnlessDue(t, 1, 2)
	p, seeds := newServer(t, "etcd-releases")
	var set labs.Set
	var undecided []labs.Count
	for _, first := range freshSeeds(seeds) {
		statuses := rotation.Size([]int{passed, failed}, []int{passed, failed, unknown})
		set = p.set(withSeedsFrom(first, seeds, "--on=sim", "--set", "etcd=3.5.3", "--knobs=default"), statuses...)
		undecided = nil
		for _, count := range set.Guarantees {
			switch {
			case count.ID != "C1" && count.ID != "W1":
			case count.Fail > 0:
				t.Fatalf("%+v: %s", count, set.Reason)
			case count.Pass <= seeds/2:
				undecided = append(undecided, count)
			}
		}
		if undecided == nil && hasLoad(set, simulatedWrites) {
			return
		}
	}
	p.expectLoad(set, simulatedWrites)
	if undecided != nil {
		t.Errorf("too few runs passed: %+v", undecided)
	}
}

// The release has open bugs that need small limits.
func TestServersTheCurrentEtcdPasses(t *testing.T) {
	rotation.SkipUnlessDue(t, 0, 2)
	p, seeds := newServer(t, "etcd-releases")
	p.expectSimulatedSeedsToPass(rotation.Size(2*seeds, seeds), "--knobs=default")
	p.expectSimulatedSeedsToPass(max(2, seeds/5), "lin-kv.yaml", "--knobs=default")
}

func TestServersJetStreamKeepsWritesOnlyIfItSyncsAlways(t *testing.T) {
	rotation.SkipUnlessDue(t, 1, 2)
	p, seeds := newServer(t, "nats-jetstream")
	p.expectSimulatedSeedsToPass(seeds, "--set", "sync_interval=always")
	args := []string{"--nemesis", "power-loss:all"}
	p.failedRun("servers/nats-power-loss", "W1", args, func() labs.Set {
		set := p.runSet(withSeeds(10, args...), failed)
		if set.Sum.Impact.LosingRuns == 0 {
			t.Errorf("no run lost a write: %+v", set.Guarantees)
		}
		return set
	})
}

func TestServersTheRaftStoreIsLinearizableOnlyIfReadsUseTheLog(t *testing.T) {
	rotation.SkipUnlessDue(t, 0, 2)
	p, seeds := newServer(t, "hashicorp-raft")
	p.expectSimulatedSeedsToPass(seeds, "--knobs=default") // the release has open bugs that need other limits
	p.lab(passed, "run", "compose.yaml", "--nemesis", "kill:one")
	p.contains(p.logs("n1", "n2", "n3"), "snapshot complete", "Installed remote snapshot")
	p.contains(p.failInSimulator("servers/raft-local-reads", "--nemesis partition --set reads=local"), "C1 linearizable was violated")
}

func TestServersAStoreThatForgetsDeletesFails(t *testing.T) {
	p, _ := newServer(t, "go-libraries")
	args := []string{"run", "compose.yaml", "--set", "store=bbolt,workload=queue", "--nemesis", "none", "--time", "3s"}
	p.lab(passed, args...)
	const path, remove = "current/server/store.go", "return tx.Delete(key)"
	forget := "if deletes++; deletes%5 == 0 { return nil }; " + remove
	p.write(path, strings.Replace(p.read(path), remove, forget, 1)+"var deletes int\n")
	p.contains(p.lab(failed, args...), "C1 valid-deliveries")
}

func TestServersGiveTheSameBytesTwice(t *testing.T) {
	for turn, name := range []string{"etcd-releases", "nats-jetstream", "hashicorp-raft", "dragonboat"} {
		t.Run(name, func(t *testing.T) {
			rotation.SkipUnlessDue(t, turn, 4)
			seeds := rotation.Size(serverSeeds(t), 2)
			var projects [2]*project
			var sets [2]labs.Set
			for _, first := range freshSeeds(seeds) {
				args := withSeedsFrom(first, seeds, "--on=sim", "--keep", "all")
				for i, processors := range []string{"2", "3"} {
					t.Setenv("GOMAXPROCS", processors)
					projects[i] = newSimulated(t, name)
					sets[i] = projects[i].set(args, passed, failed, unknown)
				}
				expectSameBytes(t, projects, sets, 3)
				if hasLoad(sets[0], simulatedWrites) {
					break
				}
			}
			projects[0].expectLoad(sets[0], simulatedWrites)
		})
	}
}

// expectSameBytes checks that two sets of runs, each in its own project, saved the same histories and logs. Each
// run must have at least minLogs logs.
func expectSameBytes(t *testing.T, projects [2]*project, sets [2]labs.Set, minLogs int) {
	t.Helper()
	for i, first := range sets[0].Runs {
		logs, _ := filepath.Glob(filepath.Join(projects[0].dir, first.Folder, "nodes/*/log"))
		if len(logs) < minLogs {
			t.Fatalf("seed %d has the logs %q", first.Seed, logs)
		}
		files := []string{"history.jsonl", "events.jsonl", "results.json"}
		for _, log := range logs {
			files = append(files, filepath.Join("nodes", filepath.Base(filepath.Dir(log)), "log"))
		}
		for _, file := range files {
			a := projects[0].read(filepath.Join(first.Folder, file))
			if a != projects[1].read(filepath.Join(sets[1].Runs[i].Folder, file)) {
				t.Errorf("seed %d: %s differs", first.Seed, file)
			}
		}
	}
}
