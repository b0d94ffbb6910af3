package cdn

// probes lists the probes that a node can reach, in addition to those of package replicated.
var probes = []string{
	"cdn: a cluster that has lost the core said no at once",
	"cdn: a cluster turned an edge away",
	"cdn: a cluster was silent",
	"cdn: a fetch was for several",
	"cdn: a lease ended",
	"cdn: a part was fetched before anybody asked",
	"cdn: a part was for one alone, and fetched again for another",
	"cdn: a publish waited for another one",
	"cdn: a stale copy was served",
	"cdn: a user left before the answer",
	"cdn: an edge that is cut off left its users to the other one",
	"cdn: an object changed while a part of it was on its way",
	"cdn: an object changed while its parts were gathered",
	"cdn: the core dropped a duplicate fetch",
}
