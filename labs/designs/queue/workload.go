package queue

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
)

const (
	keys       = 24  // of a keyspace
	batchMax   = 12  // values in one send
	burst      = 22  // sends in a row that a burst puts on one key
	burstMax   = 32  // the most values in each of them; a region cut off for seconds falls more than one pull behind
	quietShare = 16  // in the recovery phase, one in this many sends goes to the quiet quarter: one per second
	pollMax    = 100 // records
	floods     = 4   // large sends to a keyspace just before a forced promotion
	floodMax   = 256 // the most values in each of them; together they exceed one pull
	readMax    = 256
	glimpsed   = 17 // the Max that marks a read as going to one gateway only
	effectMax  = 500
	finishMax  = 3000                   // a reader's requests in the final phase; about 10 s of waiting for mirrors
	lookAgain  = 100 * time.Millisecond // between two descriptions while a client waits
)

// The names of consumer groups. Every keyspace has plainGroup and sinkGroup.
const (
	plainGroup = "plain"
	sinkGroup  = "sink" // its members deliver records to the idempotent sink before they commit
)

// A workload generates the clients' requests. In each region, clients are alternately producers and consumers. Producers also
// read mirrors, and consumers are members of both groups of their region's keyspace.
type workload struct {
	bounds
	foreign     bool // the nodes are third-party nodes
	resends     bool // this run resends tails
	watched     bool // in this run, operators take over the keyspace of a region that is cut off
	phase       history.Phase
	healed      time.Duration       // when the last fault ended
	now         time.Duration       // when the last operation returned; in Next, it lags by at most 1 s
	raced       string              // a keyspace that both other regions race for in the recovery phase; "" in half of the runs
	seized      string              // a keyspace that the next region takes by a forced promotion in the recovery phase
	promoting   time.Duration       // when a request for a promotion last returned
	lent        time.Duration       // until when the seized keyspace is kept
	flooded     int                 // large sends so far to the keyspace that is about to be seized
	lastInvalid int                 // index of the last invalid request
	stalls      string              // a region whose sink group stalls for longer than the retention; "" in two of three runs
	late        string              // a keyspace whose consumer groups join late; see late_groups.go
	reuses      bool                // in this run, producers reuse numbers; see reuse.go
	eager       bool                // in this run, operators promote a stale mirror even if their own region is cut off
	huge        bool                // a huge value is still to be sent in the recovery phase
	quiet       int                 // selects the quarter of each keyspace that is cold in the recovery phase; see quarters
	sent        map[string]int      // by keyspace: sends in the recovery phase
	moved       map[string]bool     // keyspaces that operators have taken over and not yet given back
	dormant     map[string][]issued // by keyspace: the acknowledged sends of dormant producers, oldest first

	joined   map[consumerGroup]bool // the groups that have had a join acknowledged
	unkept   map[string]int         // by initial range: the records that were sent before both groups had joined
	reusable map[string][]issued    // by keyspace: the sends whose numbers may be reused
	warmedUp time.Duration          // when the last request of the warm-up was sent

	remoteTurns map[string]int // by keyspace: consecutive sends to its quiet quarter from other regions

	producers map[nodes.ID]*producer
	readers   map[nodes.ID]*reader
	consumers map[nodes.ID]*consumer
	operators map[nodes.ID]*operator
	gateways  map[nodes.ID]nodes.ID // by client: the node that answered last

	seen     seenRecords
	away     map[string]bool          // the keyspaces that another region serves, as their own regions last described them
	led      map[string]time.Duration // by Raft group: when an operator last requested another leader
	shards   map[view][]q.State       // as last described
	latest   map[string]q.Described   // by keyspace: the last description from any region; empty for third-party nodes
	appended map[q.Shard][]ack        // the last few sends to each shard, with the time at which each was issued
	strayed  map[progress]uint64      // the newest generation under which a member has polled a shard early
	busy     map[string]int           // consumers of a region that are not done with draining
	agreed   map[string][]q.State     // by keyspace: the serving region's description in the final phase
	said     map[view][]q.State       // each region's description in the final phase
	saidAt   map[view]time.Duration   // when that description arrived
}

// voters returns the voters of a group, sorted.
func (w *workload) voters(group string) []nodes.ID {
	return slices.Sorted(slices.Values(q.NewLayout(w.topology).Group(group).Voters))
}

// A view is one region's view of a keyspace.
type view struct{ region, home string }

type progress struct {
	group string
	shard q.Shard
}

func newWorkload(t nodes.Topology, r *rand.Rand) labs.Workload {
	w := &workload{
		bounds: newBounds(t), dormant: map[string][]issued{}, strayed: map[progress]uint64{},
		saidAt: map[view]time.Duration{},
		seen:   seenRecords{}, away: map[string]bool{}, led: map[string]time.Duration{}, latest: map[string]q.Described{},
		resends: r.IntN(5) > 0, watched: r.IntN(4) > 0, quiet: 1 + r.IntN(q.GroupsPerRegion-1),
		operators: map[nodes.ID]*operator{}, moved: map[string]bool{}, sent: map[string]int{},

		remoteTurns: map[string]int{}, joined: map[consumerGroup]bool{}, unkept: map[string]int{}, reusable: map[string][]issued{},

		producers: map[nodes.ID]*producer{}, readers: map[nodes.ID]*reader{}, consumers: map[nodes.ID]*consumer{}, gateways: map[nodes.ID]nodes.ID{},
		shards: map[view][]q.State{}, appended: map[q.Shard][]ack{}, busy: map[string]int{}, agreed: map[string][]q.State{}, said: map[view][]q.State{},
	}
	regions := t.Regions()
	at := r.IntN(len(regions))
	w.seized = regions[at]
	if r.IntN(2) == 0 { // the operator that seizes a keyspace then takes no part in the race
		w.raced = w.after(w.seized)
	}
	w.lastInvalid = r.IntN(100)
	if r.IntN(3) == 0 {
		w.stalls = regions[r.IntN(len(regions))]
	}
	w.huge = r.IntN(3) == 0
	w.late = w.pickLate(r)
	w.reuses = r.IntN(4) == 0
	w.eager = r.IntN(4) == 0
	return w
}

// Foreign is called for third-party nodes, which need not support all admin requests.
func (w *workload) Foreign() {
	w.foreign = true
	w.stalls, w.late = "", ""
	w.huge, w.reuses = false, false
}

// Roles returns the number of clients that fill all roles. Each region needs a producer, a consumer and an operator.
func (w *workload) Roles() int { return (operating + 1) * len(w.regions) }

// rank returns a client's index among the clients of its region. Clients are assigned to regions round-robin.
func (w *workload) rank(c *labs.Client) int {
	n, _ := strconv.Atoi(string(c.ID[1:])) // clients are c1, c2 and so on
	return (n - 1) / len(w.regions)
}

// Next generates the next request of a client.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	var body any
	w.phase = phase
	w.now = max(w.now, c.Now-time.Second) // no reply advances the time while the clients are idle
	if phase == history.Final && w.now < w.settled() {
		r := w.request(c, w.settle(c))
		r.Rest = gatewayWait
		return r, true
	}
	switch rank := w.rank(c); {
	case rank%2 == 1 && phase == history.Final:
		body = w.consumer(c).drain(w, c)
	case rank%2 == 1:
		body = w.consumer(c).next(w, c)
	case phase == history.Final:
		body = w.reader(c).finish(w, c, rank)
	case w.resends && !w.foreign && w.lending(c.Region) && c.Rand.IntN(2) == 0: // several clients resend concurrently
		body = q.Resend{Home: c.Region}
	case rank == operating && !w.foreign && w.operator(c).busy(w, c):
		body = w.operate(c)
	case c.Rand.IntN(1000) < 160:
		body = w.reader(c).next(w, c, rank)
	default:
		body = w.producer(c).next(w, c.Contender())
	}
	if body == nil || w.withholds(body) {
		return labs.Request{}, false
	}
	r := w.request(c, body)
	r.Exempt = w.rank(c) == operating // an operator must be free to react to an outage and its end
	if _, looks := body.(q.Describe); looks && w.rank(c) == 0 || w.rank(c)%2 == 1 && w.consumer(c).waits(looks) {
		r.Rest = lookAgain
	}
	return r, true
}

// settled returns when the mirrors have caught up and no promotion is in progress. If the recovery phase ends earlier, the
// final reads wait until then, because they must all see the same log.
func (w *workload) settled() time.Duration {
	return max(w.healed+w.healthy, w.promoting+w.PromotionTimeout)
}

// settle returns the request of a client that waits for settled. Operators take their keyspaces back, because consumers need
// much longer to drain a keyspace in another region.
func (w *workload) settle(c *labs.Client) any {
	back := q.Promote{Home: c.Region, To: c.Region}
	inTime := w.now < w.healed+judging.Recovery+w.healthy
	if w.rank(c) == operating && w.away[c.Region] && inTime && !c.Omits(back) {
		w.away[c.Region] = false // until the next description
		return back
	}
	return q.Describe{Home: c.Region}
}

// operate returns the operator's next request, or nil. At any rate of requests, a leader keeps its office for long enough
// that other regions can find it.
func (w *workload) operate(c *labs.Client) any {
	body := w.operator(c).next(w, c)
	if lead, is := body.(q.Lead); is {
		if w.now < w.led[lead.Group]+3*w.roundTrip && w.operator(c).returning(w) {
			return nil
		}
		w.led[lead.Group] = w.now
	}
	return body
}

// request addresses a request to the gateways of the client's region. It starts with the gateway that answered last, or
// initially with the nearest. Late in the run, and for some special requests, it uses one gateway only.
func (w *workload) request(c *labs.Client, body any) labs.Request {
	members := w.topology.In(c.Region)
	alone := !w.foreign && (w.phase == history.Final || w.phase == history.Recovery && w.now > w.healed+w.aloneAfter)
	first := slices.IndexFunc(members, func(id nodes.ID) bool {
		if last := w.gateways[c.ID]; last != "" && !alone {
			return id == last
		}
		m, _ := w.topology.Member(id)
		return m.Zone == c.Zone
	})
	if s, is := body.(q.Send); is && apart(s) && s.Values[0] == lonely || glimpse(body) || isEarly(body) {
		return labs.Request{Body: body, To: []nodes.ID{members[c.Rand.IntN(len(members))]}, Deadline: requestDeadline}
	}
	if p, is := body.(q.Promote); is && alone && p.Home == c.Region && p.To == c.Region { // any node accepts it and forwards it
		return labs.Request{Body: body, To: w.topology.In(w.after(c.Region))[:1], Deadline: requestDeadline}
	}
	if alone {
		return labs.Request{Body: body, To: members[max(first, 0) : max(first, 0)+1], Deadline: requestDeadline}
	}
	return labs.Request{
		Body: body, To: slices.Concat(members[max(first, 0):], members[:max(first, 0)]),
		Wait: gatewayWait, Deadline: requestDeadline,
	}
}

// Done records the outcome of a request.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	w.now = op.Return
	if precedesHeal(op) {
		w.healed = op.Return
	}
	if op.Phase == history.WarmUp {
		w.warmedUp = max(w.warmedUp, op.Call)
	}
	if op.Out != nil {
		w.gateways[c.ID] = nodes.ID(op.Node)
	}
	switch out := op.Out.(type) {
	case q.Described:
		w.described(out, op)
	case q.Records:
		out.Records = w.seen.share(out)
		op.Out = out
	}
	if isInvalid(op.In) || glimpse(op.In) || isEarly(op.In) {
		return
	}
	switch in := op.In.(type) {
	case q.Send:
		w.producer(c).done(w, in, op)
	case q.Join, q.Leave, q.Poll, q.Commit, q.Deliver:
		w.consumer(c).done(w, c, op)
	case q.Promote, q.PromoteNow:
		w.promoting = op.Return
		w.operator(c).done(w, c, op)
	case q.Split, q.Merge, q.SnapshotNow, q.Lead, q.Flip, q.RemoveRegion:
		w.operator(c).done(w, c, op)
	case q.Read, q.Describe, q.Report, q.Resend, q.Reconcile, q.Effects:
		if w.rank(c)%2 == 0 {
			w.reader(c).done(w, c, op)
			if w.rank(c) == operating {
				w.operator(c).done(w, c, op)
			}
		} else {
			w.consumer(c).done(w, c, op)
		}
	}
}

// precedesHeal reports whether an operation ends before the last heal, or at most a deadline later.
func precedesHeal(op *history.Op) bool {
	return op.ClientFault == "" && (op.Phase == history.WarmUp || op.Phase == history.Safety)
}

// described records a region's description of a keyspace.
func (w *workload) described(d q.Described, op *history.Op) {
	v := view{op.Region, op.In.(q.Describe).Home}
	w.shards[v] = d.Shards
	if !w.foreign {
		w.latest[v.home] = d
	}
	if v.home == v.region && !w.foreign {
		w.away[v.home] = d.Served != v.home
	}
	if op.Phase == history.Final && op.Call >= w.settled() {
		w.said[v] = d.Shards
		w.saidAt[v] = op.Return
		if d.Served == op.Region {
			w.agreed[v.home] = d.Shards
		}
	}
}

func (w *workload) producer(c *labs.Client) *producer {
	p := w.producers[c.ID]
	if p == nil {
		p = &producer{name: producerOf(c)}
		w.producers[c.ID] = p
	}
	return p
}

func (w *workload) reader(c *labs.Client) *reader {
	r := w.readers[c.ID]
	if r == nil {
		r = &reader{at: map[q.Shard]uint64{}}
		w.readers[c.ID] = r
	}
	return r
}

func (w *workload) consumer(c *labs.Client) *consumer {
	k := w.consumers[c.ID]
	if k == nil {
		k = &consumer{members: [2]*member{w.newMember(c, plainGroup, 0), w.newMember(c, sinkGroup, 0)}}
		w.consumers[c.ID] = k
		w.busy[c.Region]++
	}
	return k
}

// quarterOf returns the index of the quarter of its keyspace that holds a key.
func quarterOf(key string) int { return int(q.HashOf(key)) * q.GroupsPerRegion >> 16 }

// quarters returns three different quarters of a keyspace: the one with its busiest key, one that is quiet in the recovery
// phase, and another.
func (w *workload) quarters(home string) (busy, quiet, other int) {
	busy = quarterOf(key(home, 0))
	return busy, (busy + w.quiet) % q.GroupsPerRegion, (busy + w.quiet%(q.GroupsPerRegion-1) + 1) % q.GroupsPerRegion
}

func key(home string, n int) string { return home + "/k" + strconv.Itoa(n) }

// other picks the keyspace of a random other region.
func (w *workload) other(c *labs.Client) string {
	regions := w.regions
	return regions[(slices.Index(regions, c.Region)+1+c.Rand.IntN(len(regions)-1))%len(regions)]
}
