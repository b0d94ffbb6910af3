package labs

import (
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// A Scaling is the load with which lab scale measures a design. Shards are numbered from 0. Each shard has the same
// number of clients, and each client keeps one request in flight.
type Scaling struct {
	Unit       string // the design's word for a shard, such as "range"
	About      string // sentences on the requests and the nodes
	Bottleneck string // sentences on the design's limit
	MaxShards  int
	Spans      bool // a request can span two shards

	Clients      int           // per shard, at which the search for saturation starts
	RampUp, Time time.Duration // of load before the measurement, and of the measurement by default

	Topology func(shards int) nodes.Topology
	// Prepare, if not nil, returns the admin requests that create the shards. They go to the first node, in order.
	Prepare func(shards int) []any
	// Client returns the node that client i of a shard calls, and a generator of the client's requests. Numbers rise
	// from 1. A request spans two shards if other differs from shard.
	Client func(shard, i int) (gateway nodes.ID, request func(number uint64, other int) any)
	// Outcome, if not nil, replaces Lab.Outcome. A request is repeated while its outcome is unknown.
	Outcome func(in, out any) history.Outcome

	// Mirrors are nodes in regions that replicate asynchronously. Each gets MirrorQuery, and Mirrored returns from the
	// reply how many of the load's requests that region has.
	Mirrors     []nodes.ID
	MirrorQuery any
	Mirrored    func(reply any) int

	// SplitKnob names the knob with which Topology turns automatic splits off, or is "" if shards never split.
	SplitKnob string
	// HotClient is like Client, in a cluster for two shards. The keys of the clients cover shard 0.
	HotClient func(i int) (gateway nodes.ID, request func(number uint64, other int) any)
	// AfterSplit reports whether a successful reply comes from a part of a shard that was split.
	AfterSplit func(reply any) bool
}
