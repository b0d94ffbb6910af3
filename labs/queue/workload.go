package queue

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	q "faultlab/nodes/queue"
)

const (
	keys       = 24  // of a keyspace
	batchMax   = 12  // values in one send
	burst      = 22  // sends in a row that a burst puts on one key
	burstMax   = 32  // values in each of them: a region that is cut off for some seconds is more than one pull behind
	quietShare = 16  // in calm one send in so many is to the quiet quarter of a keyspace: one a second
	pollMax    = 100 // records
	floods     = 4   // sends to a keyspace just before it is taken at once
	floodMax   = 256 // values in each of them: all are more than one pull brings
	readMax    = 256
	glimpsed   = 17 // records that a read asks for that one gateway is asked for alone
	effectMax  = 500
	finishMax  = 3000                   // requests of a reader in the end: some ten seconds, if it goes on asking whether a copy is whole
	lookAgain  = 100 * time.Millisecond // between two such questions
)

// The two groups of consumers that every keyspace has.
const (
	plainGroup = "plain"
	sinkGroup  = "sink" // its members hand what they read to the idempotent sink before they commit
	ownGroup   = "own"  // how the names of groups begin that have one member, who reads nothing
)

// A workload is what the clients ask for. In each region the clients take turns at being producers, who also read
// mirrors, and consumers, who are members of both groups of their region's keyspace.
type workload struct {
	bounds
	visited  map[view]bool // see unvisited
	foreign  bool          // somebody else made the nodes
	resends  bool          // in this run a tail is sent again
	watched  bool          // in this run operators have a keyspace taken over whose region is cut off
	phase    history.Phase
	healed   time.Duration       // when the last fault was over
	now      time.Duration       // when the last operation returned
	raced    string              // a keyspace that both other regions ask for at once, in calm; "" in half of the runs
	seized   string              // a keyspace that the next region takes at once, in calm
	taken    time.Duration       // when a region last took one over
	lent     time.Duration       // until when the one that was taken at once is kept
	flooded  int                 // sends to the one that is about to be taken at once
	mistaken int                 // requests that made no sense
	stalls   string              // a region whose sink group reads nothing for longer than records are kept; "" in two runs of three
	huge     bool                // a huge value is still to be sent, in calm
	quiet    int                 // which quarter of each keyspace gets little in calm, so that its parts are cold; see quarters
	sent     map[string]int      // to each keyspace, in calm
	heard    map[string]bool     // keyspaces whose quiet quarter has answered a send from home, in calm
	moved    map[string]bool     // keyspaces that operators had taken over, and not yet given back
	dormant  map[string][]issued // by keyspace: the acknowledged sends of dormant producers, oldest first

	producers map[nodes.ID]*producer
	readers   map[nodes.ID]*reader
	consumers map[nodes.ID]*consumer
	operators map[nodes.ID]*operator
	gateways  map[nodes.ID]nodes.ID // the member that answered a client last

	shards   map[view][]q.State   // as last described
	appended map[q.Shard][]ack    // the last few sends to each shard, with the time at which each was issued
	busy     map[string]int       // consumers of a region that are not done with draining
	agreed   map[string][]q.State // by keyspace, in the final phase: what the region that serves it has
	said     map[view][]q.State   // and what each region says of it
}

// voters returns who has a vote in a group, in the order of the region's nodes.
func (w *workload) voters(group string) []nodes.ID {
	return slices.Sorted(slices.Values(q.NewLayout(w.topology).Group(group).Voters))
}

// A view is a keyspace as a region has it.
type view struct{ region, home string }

type progress struct {
	group string
	shard q.Shard
}

func newWorkload(t nodes.Topology, r *rand.Rand) labs.Workload {
	w := &workload{
		bounds: newBounds(t), dormant: map[string][]issued{}, visited: map[view]bool{},
		resends: r.IntN(5) > 0, watched: r.IntN(4) > 0, quiet: 1 + r.IntN(q.GroupsPerRegion-1),
		operators: map[nodes.ID]*operator{}, moved: map[string]bool{}, sent: map[string]int{}, heard: map[string]bool{},
		producers: map[nodes.ID]*producer{}, readers: map[nodes.ID]*reader{}, consumers: map[nodes.ID]*consumer{}, gateways: map[nodes.ID]nodes.ID{},
		shards: map[view][]q.State{}, appended: map[q.Shard][]ack{}, busy: map[string]int{}, agreed: map[string][]q.State{}, said: map[view][]q.State{},
	}
	regions := t.Regions()
	at := r.IntN(len(regions))
	w.seized = regions[at]
	if r.IntN(2) == 0 { // its operator then has nothing to do with the race
		w.raced = w.after(w.seized)
	}
	w.mistaken = r.IntN(100)
	if r.IntN(3) == 0 {
		w.stalls = regions[r.IntN(len(regions))]
	}
	w.huge = r.IntN(3) == 0
	return w
}

// Foreign is called if somebody else made the nodes: they need not know what only administrators ask.
func (w *workload) Foreign() { w.foreign, w.stalls, w.huge = true, "", false }

// rank is the place of a client among those of its region, from 0; they are dealt to the regions in turn.
func (w *workload) rank(c *labs.Client) int {
	n, _ := strconv.Atoi(string(c.ID[1:])) // clients are c1, c2 and so on
	return (n - 1) / len(w.regions)
}

// Next draws the next request of a client.
func (w *workload) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	var body any
	w.phase = phase
	switch rank := w.rank(c); {
	case rank%2 == 1 && phase == history.Final:
		body = w.consumer(c).drain(w, c)
	case rank%2 == 1:
		body = w.consumer(c).next(w, c)
	case phase == history.Final:
		body = w.reader(c).finish(w, c, rank)
	case w.resends && !w.foreign && w.lending(c.Region) && c.Rand.IntN(2) == 0: // by several at once
		body = q.Resend{Home: c.Region}
	case rank == operating && !w.foreign && w.operator(c).busy(w, c):
		body = w.operator(c).next(w, c)
	case c.Rand.IntN(1000) < 160:
		body = w.reader(c).next(w, c, rank)
	default:
		body = w.producer(c).next(w, c)
	}
	if body == nil {
		return labs.Request{}, false
	}
	r := w.request(c, body)
	if _, looks := body.(q.Describe); looks && (w.rank(c) == 0 || w.rank(c)%2 == 1 && w.consumer(c).waits()) {
		r.Rest = lookAgain
	}
	return r, true
}

// request addresses a request to the gateways of the client's region: the one that answered last, at first the nearest,
// then the others.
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
	if s, is := body.(q.Send); is && apart(s) && s.Values[0] == lonely || glimpse(body) {
		return labs.Request{Body: body, To: []nodes.ID{members[c.Rand.IntN(len(members))]}, Deadline: requestDeadline}
	}
	if p, is := body.(q.Promote); is && alone && p.Home == c.Region && p.To == c.Region { // any node can be asked, and passes it on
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

// Done learns what became of a request.
func (w *workload) Done(c *labs.Client, op *history.Op) {
	if w.now = op.Return; op.Phase == history.WarmUp || op.Phase == history.Safety {
		w.healed = op.Return
	}
	if op.Out != nil {
		w.gateways[c.ID] = nodes.ID(op.Node)
	}
	if d, ok := op.Out.(q.Described); ok {
		w.described(d, op)
	}
	if senseless(op.In) || glimpse(op.In) {
		return
	}
	switch in := op.In.(type) {
	case q.Send:
		w.producer(c).done(w, in, op)
		if op.Phase == history.Recovery && op.Outcome == history.OK && in.Home == c.Region && w.calmed(in.Key) {
			w.heard[in.Home] = true
		}
	case q.Join, q.Leave, q.Poll, q.Commit, q.Deliver:
		w.consumer(c).done(w, c, op)
	case q.Split, q.Merge, q.SnapshotNow, q.Promote, q.PromoteNow, q.Lead, q.Flip:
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

// described notes what a region says of a keyspace.
func (w *workload) described(d q.Described, op *history.Op) {
	v := view{op.Region, op.In.(q.Describe).Home}
	w.shards[v] = d.Shards
	if op.Phase == history.Final {
		w.said[v] = d.Shards
		if d.Served == op.Region {
			w.agreed[v.home] = d.Shards
		}
	}
}

func (w *workload) producer(c *labs.Client) *producer {
	p := w.producers[c.ID]
	if p == nil {
		p = &producer{name: string(c.ID)}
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

// quarterOf is the quarter of its keyspace that holds a key, from 0.
func quarterOf(key string) int { return int(q.HashOf(key)) * q.GroupsPerRegion >> 16 }

// quarters are three different ones of a keyspace: that of its first key, one that gets little in calm, and another.
func (w *workload) quarters(home string) (busy, quiet, other int) {
	busy = quarterOf(key(home, 0))
	return busy, (busy + w.quiet) % q.GroupsPerRegion, (busy + w.quiet%(q.GroupsPerRegion-1) + 1) % q.GroupsPerRegion
}

func key(home string, n int) string { return home + "/k" + strconv.Itoa(n) }

// other is a keyspace of another region.
func (w *workload) other(c *labs.Client) string {
	regions := w.regions
	return regions[(slices.Index(regions, c.Region)+1+c.Rand.IntN(len(regions)-1))%len(regions)]
}
