package recommender

// probes lists the probes that a node can reach, in addition to those of package replicated.
var probes = []string{
	"recommender: a click on what was not seen was refused",
	"recommender: a job was given to another trainer",
	"recommender: a node lacked the log of a user",
	"recommender: a node lacked the log to work on",
	"recommender: a node lacked the model of a user",
	"recommender: a region answered a trainer twice",
	"recommender: a trainer asked a region again",
}
