package identity

// probes lists the probes that a node can reach, in addition to those of package replicated.
var probes = []string{
	"identity: a code was spent twice",
	"identity: a key was not known, and could not be asked for",
	"identity: a refresh token was spent twice",
	"identity: a request was asked again",
	"identity: an access was passed to another node after silence",
	"identity: an assertion was spent twice",
}
