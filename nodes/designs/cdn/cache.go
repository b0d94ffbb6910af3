package cdn

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

const (
	reportEvery = time.Second
	rush        = 3 // bug caches-private only: this many gets within reportEvery make a private object cacheable
)

// A cache is the unreplicated part of a node. It acts as an edge cache or as a regional cache (cluster).
type cache struct {
	bug     string
	n       *replicated.Node
	edge    bool
	drained bool // this regional cache rejects fetches from edges
	store   *store
	follower
	fetcher
	predictor
	leaving map[string]*job // gets whose user gives up after a timeout, by the name of the timer
	reports int
	rush    map[string]int
	jobs    []*job // gets that may be unanswered, for checkJobs
}

// Start sets the node up as an edge or as a regional cache, depending on its position in its region, and starts to poll
// the origin. On an origin node, it does nothing.
func (c *cache) Start(env nodes.Env) {
	t := env.Topology()
	me, _ := t.Member(env.ID())
	switch slices.Index(t.In(me.Region), env.ID()) {
	case coreAt:
		return
	case clusterAt:
		c.store = open(env, c.bug, ClusterMemory, ClusterDisk)
	default:
		c.edge = true
		c.store = open(env, c.bug, EdgeMemory, EdgeDisk)
	}
	c.changed, c.avoid, c.heard = map[string]Change{}, map[nodes.ID]int{}, map[nodes.ID]uint64{}
	c.leaving, c.rush = map[string]*job{}, map[string]int{}
	c.predictor = predictor{last: map[nodes.ID]string{}, after: map[string]map[string]int{}}
	c.next = env.Rand().Uint64() >> 16 // random, so that replies to fetches from before a restart match no new fetch
	c.clusters = At(t, clusterAt)
	slices.SortStableFunc(c.clusters, func(a, b nodes.ID) int {
		x, _ := t.Member(a)
		y, _ := t.Member(b)
		return cmp.Compare(t.RoundTrip(me, x), t.RoundTrip(me, y))
	})
	c.follow(env)
	env.After(time.Duration(env.Rand().Int64N(int64(FollowEvery))), "follow") // jitter, so that caches do not poll together
	env.After(reportEvery, "report")
}

// Receive handles a message. It ignores the messages of the protocol between nodes if a client sends them.
func (c *cache) Receive(env nodes.Env, m nodes.Message) {
	_, member := env.Topology().Member(m.From)
	switch b := m.Body.(type) {
	case Get:
		if !c.edge {
			env.Send(m.From, wire.Error{Code: wire.NotSupported, Text: "edges alone answer users"})
			return
		}
		c.get(env, m.From, b)
	case Drain:
		c.drained = !b.Off
		env.Send(m.From, replicated.Done{})
	case Resize:
		c.resize(env, m.From, b)
	case Fetch:
		if member && c.store != nil {
			c.hand(env, m.From, b)
		}
	case Given:
		if member && c.edge {
			c.given(env, m.From, b)
		}
	case Changes:
		if member && c.store != nil {
			c.learn(env, b)
		}
	}
}

// Wake handles a timer.
func (c *cache) Wake(env nodes.Env, timer string) {
	switch {
	case timer == "follow":
		env.After(FollowEvery, timer)
		c.follow(env)
	case timer == "stale":
		c.stale = false
	case timer == "fetches":
		c.tick(env)
	case timer == "report":
		env.After(reportEvery, timer)
		c.reports++
		if c.bug == cachesPrivate {
			clear(c.rush)
		}
		c.check()
		env.Emit(c.store.tell())
	case strings.HasPrefix(timer, "lease "):
		c.ended(env, timer)
	default:
		c.leaves(env, timer)
	}
}

// hand handles an edge's [Fetch] at a regional cache. It replies without a part if the regional cache is drained or
// cannot get the part.
func (c *cache) hand(env nodes.Env, to nodes.ID, b Fetch) {
	told := false
	give := func(env nodes.Env, p *Part, stored bool) {
		if stored {
			own := *p
			own.From = "cluster"
			p = &own
		}
		env.Send(to, Given{b.ID, p, c.drained})
		told = true
	}
	if c.drained {
		env.Reached("cdn: a cluster turned an edge away")
		give(env, nil, false)
	} else {
		c.part(env, waiter{Want: b.Want, then: give})
	}
	c.checkHanded(b.Want, told)
}

func (c *cache) resize(env nodes.Env, from nodes.ID, b Resize) {
	if !c.edge || b.Size < PartSize+overhead || b.Size > EdgeDisk {
		env.Send(from, replicated.Refused{Why: "an edge has room for one part at least, and for 1 MiB at most"})
		return
	}
	c.store.resize(b.Size)
	env.Send(from, replicated.Done{})
}

// rendezvous sorts nodes in place by rendezvous hashing of the object's name. If a node fails, only the objects for
// which it came first move to another node.
func rendezvous(object string, all []nodes.ID) []nodes.ID {
	weight := func(id nodes.ID) uint64 { return pack.Mix(pack.Hash(object + "/" + string(id))) }
	slices.SortStableFunc(all, func(a, b nodes.ID) int { return cmp.Compare(weight(b), weight(a)) })
	return all
}
