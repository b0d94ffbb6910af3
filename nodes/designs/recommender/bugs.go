package recommender

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// The known bugs. The last three are not based on a public incident.
const (
	joinByTime     = "join-by-event-time"
	lastWritten    = "last-written-wins"
	missingOnline  = "missing-online"
	trainsTwice    = "retry-trains-twice"
	doubledTable   = "doubled-table"
	bucketShort    = "one-bucket-short"
	drawnEach      = "variant-by-request"
	neverBack      = "never-back"
	untested       = "untested"
	countsFallback = "fallback-in-variant"
)

var bugs = []nodes.Bug{
	{
		Name:    joinByTime,
		About:   "training rows include clicks by event time, although the log did not have them yet (Feast #6615)",
		Refutes: []string{"S1"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    lastWritten,
		About:   "a late click replaces a newer one in the online features (Feast #5163)",
		Refutes: []string{"S2"}, Nemesis: "none", Seeds: 1,
	}, {
		Name: missingOnline,
		About: "a user's recent clicks are used in training but missing in serving (Google Play had such a " +
			"feature, according to the TFX paper)",
		Refutes: []string{"S2", "S7"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    trainsTwice,
		About:   "a region that gets a retried request trains on its rows twice (Metarank #1682)",
		Refutes: []string{"S4"}, Nemesis: "loss:region:per-mille=400", Seeds: 3,
	}, {
		Name: doubledTable,
		About: "a popularity table with duplicated rows is too large to load, and servers fail (Cloudflare, " +
			"18 November 2025)",
		Refutes: []string{"A1"}, Nemesis: "ops:train,kill:one", Seeds: 2,
	}, {
		Name:    bucketShort,
		About:   "each experiment variant gets one hash bucket too few (Fabijan et al., KDD 2019)",
		Refutes: []string{"S5"}, Nemesis: "none", Seeds: 3,
	}, {
		Name:    drawnEach,
		About:   "the variant is picked at random for each request (fixed in api7/aisix #687)",
		Refutes: []string{"S5"}, Nemesis: "none", Seeds: 1,
	},
	replicated.Mistake(replicated.AckBeforeSync, "", 1, "S3", "S8"),
	replicated.Mistake(replicated.DedupInMemory, "", 3, "S3"),
	replicated.Mistake(replicated.RetryAsNew, "", 3, "S3"),
	replicated.Mistake(replicated.LoseSessions, "ops:snapshot,kill:all,lost-reply", 3, "S3"),
	{
		Name:    neverBack,
		About:   "a node keeps serving a model that was rolled back",
		Refutes: []string{"S6"}, Nemesis: "ops:rollback", Seeds: 2,
	}, {
		Name:    untested,
		About:   "a model is accepted although it failed validation",
		Refutes: []string{"S4", "S6"}, Nemesis: "ops:rollback", Seeds: 1,
	}, {
		Name:    countsFallback,
		About:   "popular items that are shown as a fallback count towards the user's experiment variant",
		Refutes: []string{"S15"}, Nemesis: "none", Seeds: 1,
	},
}
