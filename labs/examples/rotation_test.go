//go:build linux

package examples_test

import (
	"slices"
	"strconv"
	"testing"

	"faultlab/internal/conviction"
	"faultlab/internal/rotation"
)

// This file chooses the seeds and the tests of a rotation; see package rotation.

// freshSeeds returns the first seeds of sets with n seeds each. A few fresh seeds can be undecided by chance, so a test
// runs the sets in order until one is decided. The last set starts at seed 1, so a fresh set never has to be decided.
// At the full size, there is only that set.
func freshSeeds(n int) (firsts []uint64) {
	const stride = 101 // a prime, because the remainder of a seed selects the generator of its faults
	for i := range rotation.Size(0, 4) {
		firsts = append(firsts, rotation.FirstSeed(stride)+uint64(i*n))
	}
	if slices.Contains(firsts, 1) {
		return []uint64{1}
	}
	return append(firsts, 1)
}

// convict is [conviction.Find] in a rotation. At the full size, it only searches.
func convict(t testing.TB, bug string, repeat func(run string) bool, search func() (run string, found bool)) bool {
	t.Helper()
	if rotation.Full() {
		_, found := search()
		return found
	}
	return conviction.Find(t, "testdata/convictions.txt", bug, repeat, search)
}

// failWithSeed runs lab with a seed. It returns the ended process, and reports whether lab failed.
func (p *project) failWithSeed(seed string, args []string) (lab *process, ok bool) {
	p.Helper()
	lab = p.start(append(slices.Clip(args), "--seed", seed)...)
	return lab, lab.expectOneOf(failed, passed, unknown) == failed
}

// firstFailure runs lab with the seeds from 1 until it fails, and returns that seed and its process. The arguments must
// aim at a bug, because there are only [conviction.Attempts] seeds.
func (p *project) firstFailure(args []string) (seed string, lab *process) {
	p.Helper()
	for i := range conviction.Attempts() {
		seed = strconv.Itoa(i + 1)
		if lab, ok := p.failWithSeed(seed, args); ok {
			return seed, lab
		}
	}
	p.Fatalf("lab %q failed with none of the seeds from 1 to %s", args, seed)
	return "", nil
}

// failOnContainers returns the output of the first run with these arguments that fails.
func (p *project) failOnContainers(args ...string) string {
	p.Helper()
	_, lab := p.firstFailure(args)
	return lab.words()
}

// containerTurns returns the tests that need Docker, without the prefix TestCompose. A rotation runs one row, and any
// test that is in no row. The runs of a row add up to about 7 minutes.
func containerTurns() [][]string {
	return [][]string{{
		"TheTrackRecord/mariadb-galera/unflushed-commits",
		"TheTrackRecordOfSimulatedImages/go-libraries/go-redis-late-reply",
		"ImagesReachTheSameVerdictsInTheSimulator/redis-sentinel",
		"APythonClientMovesIntoAContainer",
		"AsynchronousPostgresLosesWritesInAFailover",
		"TwoRunsOfOneFileDoNotCollide",
		"CtrlCDuringTheStartLeavesNothing",
	}, {
		"TheTrackRecord/postgres-patroni/isolated-primary",
		"ImagesReachTheSameVerdictsInTheSimulator/etcd",
		"EtcdPassesTenSeeds",
		"GoTestsRunInAContainer",
		"DesignsPassOnContainers/settlement",
		"AGradeInAContainerIsTheSame",
		"CtrlCDuringAFaultLeavesNothing",
	}, {
		"TheTrackRecord/postgres-replica/long-fork",
		"TheTrackRecordOfSimulatedImages/postgres-patroni/stale-primary",
		"ImagesReachTheSameVerdictsInTheSimulator/sqlite",
		"ASimulationInAContainerGivesTheSameBytes",
		"SentinelLosesWritesInAPartition",
		"NoAssertionIsLostToAKillAPowerLossOrAParallelProcess/v0.7.0",
		"SIGKILLDuringAFaultLeavesNothing",
	}, {
		"TheTrackRecord/redis-sentinel/isolated-primary",
		"ImagesReachTheSameVerdictsInTheSimulator/postgres-replica",
		"AStarlarkModelCatchesAnOversoldStock",
		"HarnessWithoutAssertionsOrSetupDoesNotPass",
		"TheHTTPServiceFailsWithItsBug",
		"FilesFromAContainerBelongToTheUser",
		"AClassIsIsolatedInAContainer",
		"SidecarClusterServesRequests",
	}, {
		"TheHarnessFailsOnlyWithItsBug/v0.7.0",
		"InspectFindsWhenARowReachedTheReplica",
		"ImagesReachTheSameVerdictsInTheSimulator/antithesis",
		"SynchronousPostgresPassesTenSeeds",
		"EtcdWithSerializableReadsIsNotLinearizable",
		"AGoClientMovesIntoAContainer",
		"WipeAndPowerLossSpareTheUsersFilesAndVolumes",
	}, {
		"ImagesReachTheSameVerdictsInTheSimulator/zookeeper",
		"TheHTTPServicePassesWithoutItsBug",
		"AClientWithADriverMovesIntoANamedImage",
		"GoIsGradedInAContainer",
		"ABrokenFileLeavesNothing",
		"DesignsPassOnContainers/multi-master",
		"NoAssertionIsLostToAKillAPowerLossOrAParallelProcess/v0.9.0",
	}, {
		"SimulatedPostgreSQLFailureBecomesRegression",
		"TheHarnessFailsOnlyWithItsBug/v0.9.0",
		"SentinelPassesWithoutFaults",
		"DesignsPassOnContainers/queue",
		"ImagesAreSimulatedInAContainer",
		"ASignalEndsTheContainerOfACommand",
	}}
}

// skipUnlessItsTurn skips a test of [containerTurns] whose row is not due.
func skipUnlessItsTurn(t *testing.T) {
	t.Helper()
	turns := containerTurns()
	for i, tests := range turns {
		if slices.ContainsFunc(tests, func(name string) bool { return "TestCompose"+name == t.Name() }) {
			rotation.SkipUnlessDue(t, i, len(turns))
		}
	}
}
