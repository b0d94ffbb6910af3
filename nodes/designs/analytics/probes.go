package analytics

// probes lists the probes that a node can reach, in addition to those of package replicated.
var probes = []string{
	"analytics: a batch came again",
	"analytics: a pair of nodes added up what neither can read",
	"analytics: a question was asked again",
	"analytics: a report was not valid",
	"analytics: a report was sealed to an old key",
	"analytics: the keys to a window were lost",
}
