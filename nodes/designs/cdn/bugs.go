package cdn

import "faultlab/nodes"

// Names of the known bugs. The last four are not based on a public incident.
const (
	lateFill      = "late-fill"
	edgesFirst    = "edge-before-cluster"
	cachesPrivate = "caches-private"
	forgetsVary   = "forgets-vary"
	firstFails    = "first-fails-all"
	shortRange    = "short-range"
	staleRefills  = "stale-refills"
	leaseByDate   = "lease-by-date"
	fetchesEach   = "fetches-for-each"
	oneForOne     = "one-in-one-out"
	staleUnmarked = "stale-unmarked"
	forgetsLeases = "forgets-leases"
)

var bugs = []nodes.Bug{
	{
		Name:    lateFill,
		About:   "a chunk that was fetched before its object changed is cached after the change (Varnish #1420)",
		Refutes: []string{"N1", "N2"}, Nemesis: "reorder", Seeds: 2,
	}, {
		Name: edgesFirst,
		About: "edge caches are invalidated first, and refill from regional caches that still hold the old copy " +
			"(Fastly's documentation warns of it)",
		Refutes: []string{"N1", "N2"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    cachesPrivate,
		About:   "under a burst of requests, the private pages of signed-in users are cached (Steam, 25 December 2015)",
		Refutes: []string{"N3"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    forgetsVary,
		About:   "copies are stored without the language that their body depends on (Next.js CVE-2026-44576)",
		Refutes: []string{"N3"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    firstFails,
		About:   "when the client that started a shared fetch gives up, all waiting clients get an error (Tailscale #18919)",
		Refutes: []string{"N14", "N4"}, Nemesis: "none", Seeds: 1,
	}, {
		Name:    shortRange,
		About:   "a range that spans two cached chunks is truncated after the first chunk (nginx #1065)",
		Refutes: []string{"N3"}, Nemesis: "none", Seeds: 1,
	}, {
		Name: staleRefills,
		About: "a regional cache serves its stale copy, and edge caches store it as fresh (as PyPI's warehouse " +
			"#12214 suspects)",
		Refutes: []string{"N1", "N6"}, Nemesis: "partition:region:for=9s", Seeds: 1,
	}, {
		Name:    leaseByDate,
		About:   "a lease expires only by the wall clock, which can be set back (YugabyteDB #975)",
		Refutes: []string{"N1", "N6"}, Nemesis: "clock:jump:offset=20s,kill:role:for=9s", Seeds: 5,
	}, {
		Name:    fetchesEach,
		About:   "concurrent reads of one chunk each start their own fetch from the origin",
		Refutes: []string{"N4"}, Nemesis: "none", Seeds: 1,
		Unobservable: "every reply is correct; only the origin sees the extra fetches",
	}, {
		Name:    oneForOne,
		About:   "a cache evicts one chunk for each new chunk, whatever their sizes",
		Refutes: []string{"N5"}, Nemesis: "none", Seeds: 1,
		Unobservable: "every reply is correct; only the edge knows how many bytes it stores",
	}, {
		Name:    staleUnmarked,
		About:   "an edge without a lease serves its copies as fresh",
		Refutes: []string{"N1", "N6"}, Nemesis: "partition:region", Seeds: 1,
	}, {
		Name:    forgetsLeases,
		About:   "a new leader ignores the leases that the old leader granted",
		Refutes: []string{"N1", "N2"}, Nemesis: "partition", Seeds: 3,
	},
}
