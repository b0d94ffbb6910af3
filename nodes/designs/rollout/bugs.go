package rollout

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Names of the known bugs. Each bug is a branch in the code, at the place where a real implementation would have it.
const (
	skipsRings    = "config-skips-rings"
	diesOfConfig  = "dies-of-config"
	noData        = "no-data-is-healthy"
	oneHash       = "one-hash-for-all"
	emptiesStable = "abort-empties-stable"
	turnsEarly    = "turns-too-early"
	eighthServer  = "eighth-server"
	goneUnchanged = "gone-is-unchanged"
	forgetsSeen   = "forgets-what-was-seen"
	hidesFailures = "fallback-hides-failures"
	leaseFromMate = "lease-from-a-neighbour"
	shadowAnswers = "shadow-answers"
)

var bugs = []nodes.Bug{
	{
		Name:    skipsRings,
		About:   "programs are rolled out in steps, but their flags reach all users at once (Google Cloud, 12 June 2025)",
		Refutes: []string{"V1", "V3"}, Nemesis: "ops:bad-release", Seeds: 1,
	}, {
		Name:    diesOfConfig,
		About:   "a server stops when a configuration has too many flags, instead of keeping the last good one (Cloudflare, 18 November 2025)",
		Refutes: []string{"A1"}, Nemesis: "ops:bad-release", Seeds: 2,
	}, {
		Name:    noData,
		About:   "missing metrics count as zero errors (Spinnaker kayenta #377)",
		Refutes: []string{"V4"}, Nemesis: "partition:region", Seeds: 2,
	}, {
		Name: oneHash,
		About: "one hash selects both the canary users and the A/B variant, so a small canary gets only one " +
			"variant (Unleash Go SDK #145)",
		Refutes: []string{"V3"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    emptiesStable,
		About:   "a rollback while no rollout is in progress stops the stable version (Argo Rollouts #1292)",
		Refutes: []string{"A1"}, Nemesis: "ops:rollback", Seeds: 2,
	}, {
		Name:    turnsEarly,
		About:   "a rollback switches traffic when the first server is ready, while others are still loading (Argo Rollouts #3941)",
		Refutes: []string{"A1"}, Nemesis: "ops:rollback", Seeds: 4,
	}, {
		Name:    eighthServer,
		About:   "a server that lacks the new program runs the old program with the new flags (Knight Capital, 2012)",
		Refutes: []string{"V1"}, Nemesis: "partition:region,ops:rollback", Seeds: 16,
	}, {
		Name:    goneUnchanged,
		About:   "a flag that the new configuration omits keeps its old value (PostHog JS #1656)",
		Refutes: []string{"V1"}, Nemesis: "ops:rollback", Seeds: 1,
	}, {
		Name:    forgetsSeen,
		About:   "a lagging server answers a user who has already seen a newer rollout state",
		Refutes: []string{"V2"}, Seeds: 4,
	}, {
		Name:    hidesFailures,
		About:   "a failure of the new version counts as a success if the stable version answered instead",
		Refutes: []string{"V5"}, Nemesis: "none", Seeds: 2,
	}, {
		Name:    leaseFromMate,
		About:   "a server that cannot reach the leader renews its lease from another server",
		Refutes: []string{"V6"}, Nemesis: "partition:region:for=10s", Seeds: 6,
	}, {
		Name:    shadowAnswers,
		About:   "a version that should get only shadow traffic answers some users",
		Refutes: []string{"V8"}, Nemesis: "none", Seeds: 1,
	},
	replicated.Mistake(replicated.AckBeforeSync, "", 2, "V1", "V2", "V3", "V7"),
	replicated.Mistake(replicated.ReadLocal, "", 4, "V7"),
	replicated.Mistake(replicated.ReadUnapplied, "timed", 12, "V7"),
	replicated.Mistake(replicated.RetryAsNew, "", 4, "V7", "V17"),
	replicated.Mistake(replicated.DedupInMemory, "restart-all,lost-reply", 1, "V7", "V17"),
}
