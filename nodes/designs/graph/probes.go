package graph

// probes lists the names that this package passes to Env.Reached.
var probes = []string{
	"graph: a copy came after a later one",
	"graph: a leader asked for what others had saved",
	"graph: a new leader did not know what its shard had computed",
	"graph: a new leader of S began an attempt",
	"graph: a request followed a community that moved",
	"graph: a shard was asked again",
	"graph: an edge came to a vertex that was dropped",
	"graph: an edge to a dropped vertex was cut",
	"graph: messages came again",
	"graph: messages came before their receiver was ready",
	"graph: messages of an older attempt were refused",
	"graph: messages were sent again",
	"graph: what was saved is nowhere",
}
