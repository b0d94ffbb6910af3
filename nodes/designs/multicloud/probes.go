package multicloud

// probes lists the probes that a node can reach, in addition to those of package replicated.
var probes = []string{
	"multicloud: a client was told what was known some time ago",
	"multicloud: a provider had no quota left",
	"multicloud: a provider was called",
	"multicloud: an instance was deleted that nobody wanted",
	"multicloud: an old instance of a single resource was refused work",
}
