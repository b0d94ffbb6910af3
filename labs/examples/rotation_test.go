//go:build linux

package examples_test

import (
	"slices"
	"testing"

	"faultlab/internal/conviction"
	"faultlab/internal/rotation"
)

// This file chooses the seeds and the tests of a rotation; see package rotation.

// freshSeeds returns the first seeds of sets with n seeds each. A few fresh seeds can be undecided by chance, so a test
// runs the sets in order until one is decided. At the full size, there is only the set that starts at seed 1.
func freshSeeds(n int) (firsts []uint64) {
	const stride = 101 // a prime, because the remainder of a seed selects the generator of its faults
	for i := range rotation.Size(1, 5) {
		firsts = append(firsts, rotation.FirstSeed(stride)+uint64(i*n))
	}
	return firsts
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
