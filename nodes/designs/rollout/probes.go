package rollout

// probes lists the probes that a node can reach, in addition to those of package replicated.
var probes = []string{
	"rollout: a request waited for the log",
	"rollout: a server caught up from a neighbour",
	"rollout: a server was silent about a request",
	"rollout: a server was slow to load a version",
	"rollout: a version had more flags than a server takes",
	"rollout: a version under way failed, and the proven one answered",
}
