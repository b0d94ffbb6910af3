package controlplane

import (
	"faultlab/nodes"
)

// The names of the known bugs. Each bug is a branch at the point in the code where the real system went wrong.
const (
	staleEnactor      = "stale-enactor"
	cleanerByAge      = "cleaner-by-age"
	silenceIsDeath    = "silence-is-death"
	emptyMeansAll     = "empty-means-all"
	noMetricNoLoad    = "no-metric-no-load"
	halfDoneForgotten = "half-done-forgotten"
	oldViewDeletes    = "old-view-deletes"
	drainEverywhere   = "drain-everywhere"
	noBreaker         = "no-breaker"
	plannedIsReady    = "planned-is-ready"
	shadowActs        = "shadow-acts"
	burstIsWear       = "burst-is-wear"
	alarmEach         = "incident-for-each-alarm"
)

var bugs = []nodes.Bug{
	{
		Name: staleEnactor,
		About: "a placement plan's generation is checked when the plan is sent, but not when it is applied (AWS " +
			"DynamoDB, October 2025)",
		Refutes: []string{"H1"}, Nemesis: "slow", Seeds: 4,
	}, {
		Name:    cleanerByAge,
		About:   "placement plans are deleted by age, even if they are still in use (AWS DynamoDB, October 2025)",
		Refutes: []string{"H1", "H4"}, Seeds: 8,
	}, {
		Name:    silenceIsDeath,
		About:   "controllers that receive no reports treat all machines as dead and evict their replicas (Kubernetes #28832)",
		Refutes: []string{"H3"}, Nemesis: "ops:mute", Seeds: 2,
	}, {
		Name:    emptyMeansAll,
		About:   "an empty list of machines to drain is read as all machines (Google SRE book, Diskerase)",
		Refutes: []string{"H3"}, Nemesis: "ops:drain", Seeds: 2,
	}, {
		Name:    noMetricNoLoad,
		About:   "a missing metric counts as zero load, so services are scaled in (Kubernetes #99394)",
		Refutes: []string{"H18"}, Nemesis: "ops:mute", Seeds: 2,
	}, {
		Name:    halfDoneForgotten,
		About:   "a volume's move is recorded as complete before the copy is, so the copy is never made after a crash (RabbitMQ operator #782)",
		Refutes: []string{"H4"}, Nemesis: "ops:drain,wipe", Seeds: 4,
	}, {
		Name:    oldViewDeletes,
		About:   "a restarted controller acts on a stale view, and deletes a volume from a machine to which it has moved back (cassandra-operator #402)",
		Refutes: []string{"H5"}, Nemesis: "ops:drain,kill", Seeds: 12,
	}, {
		Name:    drainEverywhere,
		About:   "the drain of one machine drains its whole rack (Google Cloud, 2 June 2019)",
		Refutes: []string{"H3"}, Nemesis: "ops:drain", Seeds: 1,
	}, {
		Name:    noBreaker,
		About:   "there is no circuit breaker, so failed repairs of a machine are retried without limit",
		Refutes: []string{"H3"}, Nemesis: "kill:one:for=10s", Seeds: 4,
	}, {
		Name:    plannedIsReady,
		About:   "a replica counts as ready as soon as it is planned",
		Refutes: []string{"H2"}, Nemesis: "ops:drain", Seeds: 2,
	}, {
		Name:    shadowActs,
		About:   "the decisions of a scaling policy in shadow mode are applied",
		Refutes: []string{"H6"}, Nemesis: "ops:shadow", Seeds: 1,
	}, {
		Name:    burstIsWear,
		About:   "a single reading with many memory errors is taken as a sign that the machine will fail",
		Refutes: []string{"H7"}, Nemesis: "ops:wear", Seeds: 2,
	}, {
		Name:    alarmEach,
		About:   "each alarm opens its own incident",
		Refutes: []string{"H8"}, Nemesis: "kill:one", Seeds: 3,
	},
}
