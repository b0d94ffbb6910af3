//go:build linux && (amd64 || arm64)

package examples_test

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"faultlab/labs"
)

// The tests of this file download and compile real servers, and run many seeds: make test-servers.

// newServer returns a copy of an example with a real server, and the number of seeds in LAB_SERVERS.
func newServer(t testing.TB, name string) (p *project, seeds int) {
	t.Helper()
	if os.Getenv("LAB_SERVERS") == "" {
		t.Skip("LAB_SERVERS is not set: make test-servers")
	}
	seeds, err := strconv.Atoi(os.Getenv("LAB_SERVERS"))
	if err != nil || seeds < 2 {
		t.Fatalf("LAB_SERVERS is %q: it must be a number of seeds, at least 2", os.Getenv("LAB_SERVERS"))
	}
	return newSimulated(t, name), seeds
}

// withSeeds returns the arguments of a set of n seeds.
func withSeeds(n int, args ...string) []string { return append(args, "--seeds", strconv.Itoa(n)) }

func TestServersExamplesPassVet(t *testing.T) {
	for _, name := range moduleExamples() {
		p, _ := newServer(t, name)
		p.vet(name)
	}
}

// The search always gets 50 seeds, because it stops at its first failure.
func TestServersEtcd352LosesAWriteAndTheFailureReplaysAndShrinks(t *testing.T) {
	p, _ := newServer(t, "etcd-releases")
	set := p.runSet(withSeeds(50, "--set", "etcd=3.5.2", "--fail-fast"), failed)
	if violations(set, "C1") == 0 {
		t.Fatalf("no member lacked a write: %+v", set.Guarantees)
	}
	folder := set.Runs[len(set.Runs)-1].Folder
	p.lab(failed, "replay", "--exact", folder)
	operations := p.results().Operations.Asked
	p.lab(failed, "shrink", "--check", "C1", folder)
	if shrunk := p.results().Operations.Asked; shrunk >= operations {
		t.Errorf("the shrunk run has %d operations, and the original has %d", shrunk, operations)
	}
}

func TestServersEtcd353LosesNoWrite(t *testing.T) {
	p, seeds := newServer(t, "etcd-releases")
	set := p.runSet(withSeeds(seeds, "--set", "etcd=3.5.3"), passed, failed)
	for _, count := range set.Guarantees {
		if (count.ID == "C1" || count.ID == "W1") && (count.Fail > 0 || count.Pass <= seeds/2) {
			t.Errorf("%+v", count)
		}
	}
}

func TestServersTheCurrentEtcdPasses(t *testing.T) {
	p, seeds := newServer(t, "etcd-releases")
	p.runSet(withSeeds(2*seeds), passed)
	p.runSet(withSeeds(max(2, seeds/5), "lin-kv.yaml"), passed)
}

func TestServersJetStreamKeepsWritesOnlyIfItSyncsAlways(t *testing.T) {
	p, seeds := newServer(t, "nats-jetstream")
	p.runSet(withSeeds(seeds, "--set", "sync_interval=always"), passed)
	set := p.runSet(withSeeds(10, "--nemesis", "power-loss:all"), failed)
	if set.Sum.Impact.LosingRuns == 0 {
		t.Errorf("no run lost a write: %+v", set.Guarantees)
	}
}

func TestServersTheRaftStoreIsLinearizableOnlyIfReadsUseTheLog(t *testing.T) {
	p, seeds := newServer(t, "hashicorp-raft")
	p.runSet(withSeeds(seeds), passed)
	p.lab(passed, "run", "compose.yaml", "--nemesis", "kill:one")
	p.contains(p.logs("n1", "n2", "n3"), "snapshot complete", "Installed remote snapshot")
	p.contains(p.lab(failed, "run", "compose.yaml", "--nemesis", "partition", "--set", "reads=local"), "C1 violated")
}

func TestServersGiveTheSameBytesTwice(t *testing.T) {
	for _, name := range []string{"etcd-releases", "nats-jetstream", "hashicorp-raft", "dragonboat"} {
		t.Run(name, func(t *testing.T) {
			var projects [2]*project
			var sets [2]labs.Set
			for i, processors := range []string{"2", "3"} {
				t.Setenv("GOMAXPROCS", processors)
				p, seeds := newServer(t, name)
				projects[i], sets[i] = p, p.runSet(withSeeds(seeds, "--keep", "all"), passed, failed, unknown)
			}
			expectSameBytes(t, projects, sets, 3)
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
