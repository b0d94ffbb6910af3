//go:build linux

package examples_test

import (
	"fmt"
	"testing"

	"faultlab/internal/rotation"
)

// The exit statuses of lab.
const (
	passed  = 0
	failed  = 1
	unknown = 2
	invalid = 254
)

// expectLostWrites checks that the latest run lost writes, that it lists them, and that each was acknowledged while
// the primary was cut off.
func (p *project) expectLostWrites(output string) {
	p.Helper()
	impact := p.results().Impact
	if impact == nil || impact.Losses == nil || impact.Losses.Lost == 0 || len(impact.Losses.Writes) != impact.Losses.Lost {
		p.Fatalf("the lost writes are not listed: %+v", impact)
	}
	writes := impact.Losses.Writes
	p.contains(output, fmt.Sprintf("lost writes: %d of", len(writes)), writes[0].Write)
	if last := writes[len(writes)-1]; len(impact.Outages) == 0 || last.At < impact.Outages[0].At {
		p.Errorf("the writes were lost before any fault: the last is %+v, and the faults are %+v", last, impact.Outages)
	}
}

// expectSeedsToPass runs ten seeds, or two in a rotation. An average run must have a fault and 100 writes.
func (p *project) expectSeedsToPass(args ...string) {
	p.Helper()
	p.expectSetToPass(rotation.Size(10, 2), 100, args...)
}

func TestComposeAsynchronousPostgresLosesWritesInAFailover(t *testing.T) {
	p := newExample(t, "postgres-replica")
	p.write("quick.yaml", "x-lab: {options: {settle: 3s}}")
	p.expectLostWrites(p.failOnContainers("run", "compose.yaml", "quick.yaml", "--nemesis", "failover", "--time", "10s"))
	p.contains(p.logs("replica"), "started streaming WAL", "received promote request", "selected new timeline")
}

func TestComposeSynchronousPostgresPassesTenSeeds(t *testing.T) {
	skipIfBrief(t)
	p := newExample(t, "postgres-replica")
	p.expectSeedsToPass("--nemesis", "failover", "--time", "10s", "--set", "synchronous_commit=on", "--keep", "all")
	p.contains(p.logs("replica"), "selected new timeline")
}

func TestComposeAStarlarkModelCatchesAnOversoldStock(t *testing.T) {
	skipIfBrief(t)
	p := newExample(t, "postgres-replica")
	run := []string{"run", "compose.yaml", "stock.yaml", "--nemesis", "none", "--time", "15s"}
	p.contains(p.failOnContainers(append(run, "--set", "isolation=read committed")...), "oversold")
	p.contains(p.lab(failed, "check", "--model", "stock.star", "store/latest"), "oversold")
	p.lab(passed, run...)
}

func TestComposeSentinelLosesWritesInAPartition(t *testing.T) {
	skipIfBrief(t)
	p := newExample(t, "redis-sentinel")
	p.expectLostWrites(p.failOnContainers("run", "compose.yaml", "--nemesis", "partition:leader", "--time", "20s"))
	p.contains(p.logs("sentinel1", "sentinel2", "sentinel3"), "+switch-master")
}

func TestComposeSentinelPassesWithoutFaults(t *testing.T) {
	skipIfBrief(t)
	p := newExample(t, "redis-sentinel")
	p.contains(p.lab(passed, "run", "compose.yaml", "--nemesis", "none", "--time", "10s"), "lost writes: 0 of")
}

func TestComposeEtcdPassesTenSeeds(t *testing.T) {
	skipIfBrief(t)
	newExample(t, "etcd").expectSeedsToPass("--time", "30s")
}

func TestComposeEtcdWithSerializableReadsIsNotLinearizable(t *testing.T) {
	p := newExample(t, "etcd")
	output := p.failOnContainers("run", "compose.yaml", "--nemesis", "partition:leader", "--time", "10s", "--set", "reads=serializable")
	p.contains(output, "C1 linearizable was violated")
	p.contains(p.logs("etcd1", "etcd2", "etcd3"), "stepped down to follower")
}

func TestComposeTheHTTPServiceFailsWithItsBug(t *testing.T) {
	p := newExample(t, "http-service")
	p.contains(p.failOnContainers("run", "compose.yaml", "--nemesis", "partition:n1", "--time", "10s", "--set", "bug=true"), "C1")
	p.contains(p.logs("n1", "n2", "n3"), "only 1 of 3 nodes replied")
}

func TestComposeTheHTTPServicePassesWithoutItsBug(t *testing.T) {
	p := newExample(t, "http-service")
	p.lab(passed, "run", "compose.yaml", "--nemesis", "partition:n1", "--time", "10s")
	p.contains(p.logs("n1", "n2", "n3"), "only 1 of 3 nodes replied")
	if !brief() {
		p.lab(passed, "run", "compose.yaml", "--nemesis", "power-loss:all,kill,pause", "--time", "40s")
	}
}
