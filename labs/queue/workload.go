package queue

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	q "faultlab/nodes/queue"
)

const (
	keys       = 24        // of a keyspace
	batchMax   = 12        // values in one send
	burst      = 22        // sends in a row that a burst puts on one key
	burstMax   = 32        // values in each of them: a region that is cut off for some seconds is more than one pull behind
	quietShare = 16        // in calm one send in so many is to the quiet quarter of a keyspace: one a second
	pollMax    = 100       // records
	floods     = 4         // sends to a keyspace just before it is taken at once
	floodMax   = 256       // values in each of them: all are more than one pull brings
	hugeValue  = 257 << 10 // bytes: more than an answer holds of several records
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
	topology nodes.Topology
	regions  []string
	visited  map[view]bool // see unvisited
	foreign  bool          // somebody else made the nodes
	resends  bool          // in this run a tail is sent again
	watched  bool          // in this run operators have a keyspace taken over whose region is cut off
	phase    history.Phase
	healed   time.Duration   // when the last fault was over
	now      time.Duration   // when the last operation returned
	raced    string          // a keyspace that both other regions ask for at once, in calm; "" in half of the runs
	seized   string          // a keyspace that the next region takes at once, in calm
	taken    time.Duration   // when a region last took one over
	lent     time.Duration   // until when the one that was taken at once is kept
	flooded  int             // sends to the one that is about to be taken at once
	mistaken int             // requests that made no sense
	stalls   string          // a region whose sink group reads nothing for longer than records are kept; "" in two runs of three
	huge     bool            // a huge value is still to be sent, in calm
	quiet    int             // which quarter of each keyspace gets little in calm, so that its parts are cold; see quarters
	sent     map[string]int  // to each keyspace, in calm
	heard    map[string]bool // keyspaces whose quiet quarter has answered a send from home, in calm
	moved    map[string]bool // keyspaces that operators had taken over, and not yet given back

	producers map[nodes.ID]*producer
	readers   map[nodes.ID]*reader
	consumers map[nodes.ID]*consumer
	operators map[nodes.ID]*operator
	gateways  map[nodes.ID]nodes.ID // the member that answered a client last

	shards map[view][]q.State        // as last described
	grew   map[q.Shard]time.Duration // when somebody last said that they are open
	busy   map[string]int            // consumers of a region that are not done with draining
	agreed map[string][]q.State      // by keyspace, in the final phase: what the region that serves it has
	said   map[view][]q.State        // and what each region says of it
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
		topology: t, regions: t.Regions(), visited: map[view]bool{}, resends: r.IntN(5) > 0, watched: r.IntN(4) > 0, quiet: 1 + r.IntN(q.GroupsPerRegion-1),
		operators: map[nodes.ID]*operator{}, moved: map[string]bool{}, sent: map[string]int{}, heard: map[string]bool{},
		producers: map[nodes.ID]*producer{}, readers: map[nodes.ID]*reader{}, consumers: map[nodes.ID]*consumer{}, gateways: map[nodes.ID]nodes.ID{},
		shards: map[view][]q.State{}, grew: map[q.Shard]time.Duration{}, busy: map[string]int{}, agreed: map[string][]q.State{}, said: map[view][]q.State{},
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

// aloneAfter is how long after the last heal each client asks the nearest gateway alone: others hide what one cannot do.
const aloneAfter = 7 * time.Second

// request addresses a request to the gateways of the client's region: the one that answered last, at first the nearest,
// then the others.
func (w *workload) request(c *labs.Client, body any) labs.Request {
	members := w.topology.In(c.Region)
	alone := !w.foreign && (w.phase == history.Final || w.phase == history.Recovery && w.now > w.healed+aloneAfter)
	first := slices.IndexFunc(members, func(id nodes.ID) bool {
		if last := w.gateways[c.ID]; last != "" && !alone {
			return id == last
		}
		m, _ := w.topology.Member(id)
		return m.Zone == c.Zone
	})
	if s, is := body.(q.Send); is && apart(s) && s.Values[0] == lonely || glimpse(body) {
		return labs.Request{Body: body, To: []nodes.ID{members[c.Rand.IntN(len(members))]}, Deadline: time.Second}
	}
	if p, is := body.(q.Promote); is && alone && p.Home == c.Region && p.To == c.Region { // any node can be asked, and passes it on
		return labs.Request{Body: body, To: w.topology.In(w.after(c.Region))[:1], Deadline: time.Second}
	}
	if alone {
		return labs.Request{Body: body, To: members[max(first, 0) : max(first, 0)+1], Deadline: time.Second}
	}
	return labs.Request{
		Body: body, To: slices.Concat(members[max(first, 0):], members[:max(first, 0)]),
		Wait: onePatience, Deadline: time.Second,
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
		w.producer(c).done(c, in, op)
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
	for _, s := range d.Shards {
		if !s.Sealed {
			w.grew[s.Shard] = op.Return
		}
	}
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
		k = &consumer{members: [2]*member{newMember(c, plainGroup, 0), newMember(c, sinkGroup, 0)}}
		w.consumers[c.ID] = k
		w.busy[c.Region]++
	}
	return k
}

// A producer sends values under its own name, numbered from 1. What it hears nothing of it asks again, under the same
// numbers, now or later.
type producer struct {
	name   string
	number uint64  // the last that it gave away
	crowd  int     // sends left of a burst
	hot    string  // on this key
	owed   *q.Send // unanswered, to be asked again at once
	tries  int
	late   []q.Send // unanswered, or numbers left out: to be asked after a later number, when it is refused, unless it landed
	first  *q.Send  // to be asked again when the window of deduplication has long passed it
	recent []q.Send // the last ones, to be asked again now and then while the window has them, or has just forgotten them
	turn   int      // of those, when all are asked again
}

const (
	// keepsake is the value of sends that are asked for again after any time. What the answer is then is not promised.
	keepsake = "keepsake"
	// lonely is that of sends for which one gateway is asked, once: so what it says is all that is known of them.
	lonely = "lonely"
)

// glimpse says that a request is a read for which one gateway is asked, once, while there is load.
func glimpse(in any) bool {
	r, is := in.(q.Read)
	return is && r.Max == glimpsed
}

// apart says that no promise on availability counts a send.
func apart(s q.Send) bool {
	return len(s.Values) == 1 && (s.Values[0] == keepsake || s.Values[0] == lonely)
}

func (p *producer) next(w *workload, c *labs.Client) any {
	r := c.Rand
	if p.owed != nil {
		if w.phase == history.Safety && !w.foreign && r.IntN(3) == 0 { // what does a gateway say that cannot reach others?
			return w.glimpse(c)
		}
		p.tries++
		switch n := r.IntN(10); {
		case p.tries > 4 || n == 0: // what is left for later is asked once more then
			p.late, p.owed = append(p.late, *p.owed), nil
		case n == 1: // it crashed, and who comes back for it has another name
			*p = producer{name: fmt.Sprintf("%s-%d", c.ID, c.Number)}
		default:
			return *p.owed
		}
	}
	if len(p.late) > 0 && p.late[0].Number < p.number && r.IntN(3) == 0 {
		s := p.late[0]
		p.late = p.late[1:]
		return s
	}
	if p.first != nil && p.number > p.first.Number+4*q.Window && r.IntN(100) == 0 {
		return *p.first
	}
	if again := p.again(w, r); again != nil {
		return *again
	}
	if r.IntN(100) == 0 && !w.foreign {
		return nonsense(w, c)
	}
	if r.IntN(12) == 0 && !w.foreign && w.phase == history.Safety {
		return q.Send{Home: c.Region, Key: key(c.Region, r.IntN(keys)), Producer: string(c.ID) + " " + lonely, Number: uint64(c.Number) + 1, Values: []string{lonely}}
	}
	if r.IntN(40) == 0 && !w.foreign && w.phase == history.Safety {
		return w.glimpse(c)
	}
	s := q.Send{Home: c.Region, Producer: p.name, Number: p.number + 1}
	away := r.IntN(7) == 0 // in a burst too
	if away {
		s.Home = w.other(c)
	}
	if home := w.unvisited(c.Region); home != "" {
		s.Home, away = home, true
	}
	s.Key = key(s.Home, r.IntN(keys))
	if w.phase == history.Recovery {
		s.Key = w.thinned(s.Home, s.Key, r, s.Home == c.Region)
	}
	n, retried := 1, true
	switch k := r.IntN(10); {
	case w.eve(c.Region) && w.flooded < floods:
		w.flooded++
		retried = w.flooded%2 == 1 // the others come back only if the tail is sent again
		s.Home, s.Key, n = c.Region, key(c.Region, 0), floodMax/2+r.IntN(floodMax/2)
	case p.crowd > 0 && !away:
		p.crowd--
		s.Home, s.Key = c.Region, p.hot
		n = burstMax/2 + r.IntN(burstMax/2)
	case w.calmed(s.Key):
	case w.huge && w.phase == history.Recovery && w.now > w.healed+inCalm:
		w.huge, retried, s.Values = false, false, []string{strings.Repeat("h", hugeValue)}
	case s.Home == c.Region && r.IntN(1000) == 0:
		p.crowd, p.hot = burst, s.Key
	case r.IntN(4) == 0:
		s.Key = key(s.Home, 0)
	case r.IntN(40) == 0 && w.phase == history.Safety:
		s.Key = edgeKey(s.Home, r)
	case r.IntN(40) == 0: // a key that is used once
		s.Key = fmt.Sprintf("%s/once %s", s.Home, name(p.name, s.Number))
	case k == 0:
		n = 2 + r.IntN(batchMax-2)
	case k < 3:
		n = 2 + r.IntN(3)
	}
	if len(p.late) == 0 && r.IntN(150) == 0 { // a number or two are left out, and sent when their time is over
		for range 1 + r.IntN(2) {
			p.late = append(p.late, q.Send{Home: s.Home, Key: s.Key, Producer: p.name, Number: s.Number, Values: []string{"late"}})
			s.Number++
		}
	}
	if p.first == nil && s.Home == c.Region {
		s.Key, n = key(s.Home, 0), 0
		s.Values = []string{keepsake}
	}
	for range n {
		s.Values = append(s.Values, payload(r))
	}
	if w.phase == history.Recovery {
		w.visited[view{c.Region, s.Home}] = w.now > w.healed+electedWithin
	}
	n = len(s.Values)
	if p.first == nil && s.Values[0] == keepsake {
		p.first = &s
	}
	p.number = s.Number + uint64(n) - 1
	if retried {
		p.recent = append(p.recent, s)
	}
	return s
}

// glimpse reads on in a shard, at one gateway alone.
func (w *workload) glimpse(c *labs.Client) any {
	home := c.Region
	if c.Rand.IntN(2) == 0 {
		home = w.other(c)
	}
	s := q.First(home)[c.Rand.IntN(q.GroupsPerRegion)]
	if known := w.shards[view{c.Region, home}]; len(known) > 0 {
		s = known[c.Rand.IntN(len(known))].Shard
	}
	return q.Read{Shard: s, After: w.reader(c).at[s], Max: glimpsed}
}

// again is a send that is asked for once more, though it may have been answered long ago: any that the window of
// deduplication has, or one at its edge. The quiet quarter of a keyspace has to be quiet. When another region has taken a keyspace over, all that
// was sent to it of late is asked for again.
func (p *producer) again(w *workload, r *rand.Rand) *q.Send {
	p.recent = p.recent[max(0, len(p.recent)-8*q.Window):]
	recent := p.recent[max(0, len(p.recent)-q.Window):]
	if w.lending(w.seized) && !w.foreign && r.IntN(3) > 0 {
		for range recent {
			p.turn++
			if s := &recent[p.turn%len(recent)]; s.Home == w.seized && !w.calmed(s.Key) {
				return s
			}
		}
	}
	if w.foreign || len(recent) == 0 || r.IntN(15) > 0 {
		return nil
	}
	if p.first != nil && r.IntN(3) == 0 { // a shard has a window of its own; most of a producer's sends go to that of its first key
		back := q.Window + r.IntN(4)
		for i, first := len(p.recent)-1, quarterOf(key(p.first.Home, 0)); i >= 0; i-- {
			if s := &p.recent[i]; s.Home == p.first.Home && quarterOf(s.Key) == first {
				if back--; back == 0 {
					return s
				}
			}
		}
	}
	if s := &recent[r.IntN(len(recent))]; !w.calmed(s.Key) {
		return s
	}
	return nil
}

func (p *producer) done(c *labs.Client, s q.Send, op *history.Op) {
	switch {
	case s.Producer != p.name:
	case op.Outcome == history.Unknown && s.Number+uint64(len(s.Values)) > p.number: // the last one
		if p.owed == nil || p.owed.Number != s.Number {
			p.owed, p.tries = &s, 0
		}
	case p.owed != nil && p.owed.Number == s.Number:
		p.owed = nil
	}
}

// calmed says that a key gets little now.
func (w *workload) calmed(key string) bool {
	home, _, _ := strings.Cut(key, "/")
	_, quiet, _ := w.quarters(home)
	return w.phase == history.Recovery && quarterOf(key) == quiet
}

// thinned sees to it that the quiet quarter of a keyspace gets one send in so many, no more and no less. R1 needs one from
// the keyspace's own region that is answered, so after half of its time each from there is one, until it is.
func (w *workload) thinned(home, at string, r *rand.Rand, own bool) string {
	w.sent[home]++
	due := w.sent[home]%quietShare == 0 || own && !w.heard[home] && w.now > w.healed+restoreWithin/2
	for range 100 {
		if w.calmed(at) == due {
			break
		}
		at = key(home, r.IntN(keys))
	}
	return at
}

// quarterOf is the quarter of its keyspace that holds a key, from 0.
func quarterOf(key string) int { return int(q.HashOf(key)) * q.GroupsPerRegion >> 16 }

// quarters are three different ones of a keyspace: that of its first key, one that gets little in calm, and another.
func (w *workload) quarters(home string) (busy, quiet, other int) {
	busy = quarterOf(key(home, 0))
	return busy, (busy + w.quiet) % q.GroupsPerRegion, (busy + w.quiet%(q.GroupsPerRegion-1) + 1) % q.GroupsPerRegion
}

func key(home string, n int) string { return home + "/k" + strconv.Itoa(n) }

// long are values of 1, 4 and 8 KiB.
var long = [...]string{strings.Repeat("x", 1024), strings.Repeat("p", 4096), strings.Repeat("pq", 4096)}

// payload draws a value: mostly short, some of them awkward.
func payload(r *rand.Rand) string {
	switch n := r.IntN(1000); {
	case n < 20:
		return ""
	case n < 40:
		return []string{"žluťoučký kůň", "日本語のテキスト", "\u0000\u0001\n\t\"\\", "a\u2028b", "🐎", " "}[r.IntN(6)]
	case n < 55:
		return long[0]
	case n < 60:
		return long[1]
	case n < 62:
		return long[2]
	}
	return "v" + strconv.Itoa(r.IntN(100000))
}

// A reader reads copies of the keyspaces of other regions, and asks what administrators ask.
type reader struct {
	at   map[q.Shard]uint64 // how far it has read
	turn int
	todo []any // what is left to be asked in the end
	last any   // what it asked last of that
	asks int
}

func (r *reader) next(w *workload, c *labs.Client, rank int) any {
	home := w.other(c)
	switch n := c.Rand.IntN(100); {
	case n < 10:
		return q.Describe{Home: home}
	case n < 20 && rank == 0:
		return q.Report{Home: c.Region}
	case n < 50 && rank == 0 && w.resends:
		return q.Resend{Home: c.Region}
	case n < 25 && rank == 2:
		return q.Reconcile{Home: home}
	}
	if shards := w.shards[view{c.Region, home}]; len(shards) > 0 && c.Rand.IntN(20) == 0 { // from the beginning, or what is left of it
		return q.Read{Shard: shards[c.Rand.IntN(len(shards))].Shard, Max: readMax}
	}
	read, ok := r.read(w, view{c.Region, home}).(q.Read)
	if !ok {
		return q.Describe{Home: home}
	}
	if !w.foreign && c.Rand.IntN(10) == 0 {
		read.Max = c.Rand.IntN(3) // as many as there may be, one, or two
	}
	return read
}

// other is a keyspace of another region.
func (w *workload) other(c *labs.Client) string {
	regions := w.regions
	return regions[(slices.Index(regions, c.Region)+1+c.Rand.IntN(len(regions)-1))%len(regions)]
}

// read reads on in one of the shards that are known to hold more; nil if none does. While there is load those that are
// open may always hold more.
func (r *reader) read(w *workload, v view) any {
	shards := w.shards[v]
	for range shards {
		r.turn++
		s := shards[r.turn%len(shards)]
		if at := max(r.at[s.Shard], s.First-min(s.First, 1)); at < s.End || !s.Sealed {
			return q.Read{Shard: s.Shard, After: at, Max: readMax}
		}
	}
	return nil
}

// finish asks what is asked in the end: the first client of a region for reports, twice, and for descriptions until all
// regions say the same; the second producer reads mirrors to their ends.
func (r *reader) finish(w *workload, c *labs.Client, rank int) any {
	if r.asks++; r.asks > finishMax {
		return nil
	}
	if r.last != nil { // it did not succeed
		return r.last
	}
	regions := w.regions
	if r.asks == 1 {
		for _, home := range regions {
			if rank == 0 || rank == 2 && home != c.Region {
				r.todo = append(r.todo, q.Describe{Home: home})
			}
		}
		if rank == 0 {
			for _, home := range regions {
				r.todo = append(r.todo, q.Report{Home: home}, q.Report{Home: home})
			}
		}
	}
	if len(r.todo) > 0 {
		r.last, r.todo = r.todo[0], r.todo[1:]
		return r.last
	}
	switch rank {
	case 0:
		for range regions { // in turn, since one may take its time
			r.turn++
			if home := regions[r.turn%len(regions)]; !w.alike(home, c.Region) {
				r.last = q.Describe{Home: home}
				r.asks += int(finishMax * lookAgain / (10 * time.Second)) // its rest counts towards those ten seconds
				return r.last
			}
		}
	case 2:
		for _, home := range regions {
			if v := (view{c.Region, home}); home != c.Region {
				if s := r.unread(w.shards[v]); s != nil {
					return *s
				}
			}
		}
	}
	return nil
}

// unread reads on in a shard that is not read to the end that it was last said to have.
func (r *reader) unread(shards []q.State) *q.Read {
	for _, s := range shards {
		if at := max(r.at[s.Shard], s.First-min(s.First, 1)); at < s.End {
			return &q.Read{Shard: s.Shard, After: at, Max: readMax}
		}
	}
	return nil
}

// alike says that a region has the same of a keyspace as the region that serves it, or that this is not known yet and
// is for others to find out.
func (w *workload) alike(home, region string) bool {
	want, known := w.agreed[home]
	if !known {
		return false
	}
	have := w.said[view{region, home}]
	return slices.EqualFunc(have, want, func(a, b q.State) bool { return a.Shard == b.Shard && a.End == b.End && a.Sum == b.Sum })
}

func (r *reader) done(w *workload, c *labs.Client, op *history.Op) {
	if op.Outcome == history.OK {
		r.last = nil
	}
	in, ok := op.In.(q.Read)
	if !ok {
		return
	}
	switch out := op.Out.(type) {
	case q.Records:
		if n := len(out.Records); n > 0 {
			r.at[in.Shard] = max(r.at[in.Shard], out.Records[n-1].Seq)
		} else if op.Phase == history.Final && in.After >= out.End { // it has less than it said, which is for checkers to see
			r.at[in.Shard] = max(r.at[in.Shard], in.After)
		}
	case q.Gone:
		r.at[in.Shard] = max(r.at[in.Shard], out.First-min(out.First, 1))
	}
}

// unvisited is another region's keyspace to which the clients of a region have sent nothing since all had healed and elected;
// "" if there is none. R1 needs a send to each, which chance alone leaves out in one run of some hundred.
func (w *workload) unvisited(region string) string {
	for _, home := range w.regions {
		if w.phase == history.Recovery && w.now > w.healed+electedWithin && home != region && !w.visited[view{region, home}] {
			return home
		}
	}
	return ""
}
