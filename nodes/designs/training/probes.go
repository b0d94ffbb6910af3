package training

// probes lists the probes that a node can reach, in addition to those of package replicated.
var probes = []string{
	"training: a generation ended since a worker was gone",
	"training: a job was submitted again",
	"training: a piece of an older generation was turned away",
	"training: a piece was sent again",
	"training: a store got chunks from the others",
	"training: a store left a client to the others",
	"training: a store lost chunks, and has them copied again",
}
