package labs

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// A client runs one operation at a time. Its requests become due at random times, independently of replies. At most one overdue
// request is queued, so a slow reply does not cause a burst.
type client struct {
	Client
	e       *engine
	gaps    *rand.Rand // for request times only, so that the workload's use of Rand does not shift them
	source  *rand.PCG  // of Rand
	mean    time.Duration
	retired int // number of retired identities

	scripted bool            // requests are due at the times of another run
	script   []time.Duration // the remaining due times, if scripted
	turns    []turn          // the remaining turns of a partial load

	busy    bool // an operation is in progress
	overdue int  // requests that are due and not yet sent; at most 1 unless scripted
	reading bool // the final reads have started and are not finished

	manual bool     // it sends only given requests, such as a person's in JSON, and the workload does not know it
	queued *Request // a person's request that waits for the operation in progress

	extra     bool             // it belongs to the [cutOffLoad]; it is also manual
	succeeded func(history.Op) // of an extra client: gets its current operation if that succeeds; may be nil

	returned time.Duration // when the last operation returned
	lastNode nodes.ID      // the node that the last operation was sent to

	crashed     int // number of active client-crash faults
	duplicating int // number of active duplicate-submit faults
	contending  int // number of active client:conflict faults

	behaviors []*behavior // from the active faults of the kind nemesis.Client

	// The operation in progress.
	index    int // its index in the history
	request  Request
	tries    int
	deadline time.Duration
	behaving *behavior // nil unless a fault has changed it

	arrive, next func()
}

// createClients creates the clients and assigns them round-robin to the regions, and to the zones of each region. Clients never move,
// and can reach nearby nodes on either side of a partition. Otherwise a partition would mostly just cut off clients.
func (e *engine) createClients() {
	topology := e.run.Topology
	regions := topology.Regions()
	if w, ok := e.work.(roleCounter); ok && !e.o.ExactClients {
		e.o.Clients = max(e.o.Clients, w.Roles())
		e.run.Options.Clients = e.o.Clients
	}
	mean := time.Duration(e.o.Clients) * time.Second / time.Duration(e.o.Rate)
	for i := range e.o.Clients {
		region := regions[i%len(regions)]
		members := topology.In(region)
		neighbour, _ := topology.Member(members[i/len(regions)%len(members)])
		id := nodes.ID(fmt.Sprintf("c%d", i+1))
		c := &client{
			Client: Client{
				Member:   nodes.Member{ID: id, Region: region, Zone: neighbour.Zone},
				Identity: string(id),
				Rand:     e.generator("client " + string(id)),
			},
			e: e, gaps: e.generator("load of " + string(id)), mean: mean,
		}
		c.source = e.generators["client "+string(id)]
		if e.o.load.Turns != nil {
			c.assignTurns(e.o.load.Turns)
		}
		c.arrive, c.next = c.due, c.proceed
		e.clients = append(e.clients, c)
	}
}

// A roleCounter is a Workload whose clients have different roles.
type roleCounter interface {
	// Roles returns the number of clients that fill every role. A run has at least that many, at the same total rate.
	Roles() int
}

// A pacer is a Workload that varies the rate of requests over time.
type pacer interface {
	// Pace returns the delay until a client's next request, given the delay at a steady rate. It is called whenever a
	// request becomes due, before Next.
	Pace(now, gap time.Duration) time.Duration
}

// A retryPacer is a Workload whose final reads back off.
type retryPacer interface {
	// RetryDelay returns the delay after a final read of a client that did not succeed. It is called after Done. The
	// client waits for at least finalReadDelay.
	RetryDelay(client nodes.ID, now time.Duration) time.Duration
}

// start schedules the next request: at its scripted time, or after a delay that is uniform between 0 and twice the
// mean, unless the workload is a [pacer] or the client sends in rounds.
func (c *client) start() {
	gap := time.Duration(c.gaps.Int64N(2*int64(c.mean) + 1))
	if p, paces := c.e.work.(pacer); paces {
		gap = p.Pace(c.e.cluster.Now(), gap)
	}
	if c.contending > 0 {
		gap = c.untilNextRound()
	}
	switch {
	case !c.scripted:
		c.e.sendAfter(gap, c.arrive)
	case len(c.script) > 0:
		c.e.sendAfter(max(0, c.script[0]-c.e.cluster.Now()), c.arrive)
		c.script = c.script[1:]
	}
}

// due is called whenever a request becomes due.
func (c *client) due() {
	if !c.e.loading {
		return
	}
	c.start()
	switch {
	case c.crashed > 0 || c.e.idle > 0 || !c.eager() && c.e.thinsOut(c):
		c.e.run.omitted++
		return
	case c.scripted:
		c.overdue++ // every scripted request is sent, even if late
	default:
		c.overdue = 1
	}
	c.proceed()
}

// proceed sends an overdue request or the next final read, unless an operation is in progress. It waits until 1 ns of cluster
// time has passed since the last return. The times of a client's operations thus give their order, and no call is recorded later
// than it happened.
func (c *client) proceed() {
	if c.behind() {
		c.stopWaiting()
	}
	switch {
	case c.busy, !c.reading && !c.behind() && c.queued == nil:
	case c.e.cluster.Now() <= c.returned:
		c.e.sendAfter(c.returned+time.Nanosecond-c.e.cluster.Now(), c.next)
	case c.queued != nil:
		r := *c.queued
		c.queued = nil
		c.e.manualOps = append(c.e.manualOps, len(c.e.h.Ops))
		c.send(r, nil)
	case c.reading:
		c.reading = c.invoke()
	default:
		c.overdue--
		c.invoke()
	}
}

// behind reports whether the client still has to send a request that is due.
func (c *client) behind() bool { return c.overdue > 0 && (c.e.loading || c.scripted) }

// invoke starts the next operation. It returns false if the workload has none.
func (c *client) invoke() bool {
	e := c.e
	if c.busy {
		panic(fmt.Sprintf("client %s started an operation while another was in progress", c.ID))
	}
	t, ok := c.takeTurn()
	if !ok {
		return false
	}
	c.Number++
	c.Now = e.cluster.Now()
	c.upcoming = c.nextBehavior()
	c.team = c.teamRand()
	var r Request
	var sends bool
	c.callWorkload(func() { r, sends = e.work.Next(&c.Client, e.phase) })
	c.team = nil
	sends = sends && !c.Omits(r.Body)
	e.run.recordTurn(t, sends)
	if !sends {
		c.Number--
		return false
	}
	c.send(r, c.upcoming)
	return true
}

// send starts an operation with a request of the workload. b may be nil.
func (c *client) send(r Request, b *behavior) {
	e := c.e
	if len(r.To) == 0 {
		panic(fmt.Sprintf("lab %s: the workload returned the request %+v with an empty To", e.lab.Name, r.Body))
	}
	if r.Deadline <= 0 {
		r.Deadline = defaultTimeout
	}
	region := c.Region
	if len(e.lost) > 0 && !c.manual {
		r.To, region = e.avoidLost(r.To, region)
	}
	now := e.cluster.Now()
	c.busy, c.index, c.request, c.tries, c.deadline = true, len(e.h.Ops), r, 0, now+r.Deadline
	e.h.Ops = append(e.h.Ops, history.Op{
		Index: c.index, Client: c.Identity, Region: region, In: r.Body, Call: now, Outcome: history.Unknown, Phase: e.phase,
	})
	c.adopt(b)
	if e.recorder != nil {
		e.recorder.Invoked(string(c.ID), &e.h.Ops[c.index])
	}
	c.try(now)
	if !c.extra {
		e.cueRequest(&e.h.Ops[c.index])
	}
}

// try sends the request to the next node. All attempts count as one operation.
func (c *client) try(now time.Duration) {
	to := c.request.To[c.tries%len(c.request.To)]
	c.tries++
	wait := c.deadline - now
	if c.request.Wait > 0 {
		wait = min(wait, c.request.Wait)
	}
	c.e.h.Ops[c.index].Node = string(to)
	if c.tries == 1 && c.behaves(nemesis.Retry) {
		c.missReply(to, wait)
		return
	}
	c.call(to, wait, c.answered)
	if c.duplicating > 0 && c.tries == 1 {
		c.submitAgain(c.deadline - now)
	}
}

// submitAgain sends a duplicate of the current request to the next node. That node's reply counts if it arrives first, and its
// timeout is ignored.
func (c *client) submitAgain(wait time.Duration) {
	to := c.request.To[c.tries%len(c.request.To)]
	c.tries++
	c.call(to, wait, func(reply any, ok bool) {
		if ok {
			c.e.h.Ops[c.index].Node = string(to)
			c.answered(reply, true)
		}
	})
}

// crash stops the client. An operation in progress ends with an unknown outcome, and its reply is ignored.
func (c *client) crash() {
	c.crashed++
	c.overdue = 0
	if c.busy {
		c.finish(c.e.cluster.Now(), nil, history.Unknown)
	}
}

// answered handles a reply, or a timeout if ok is false.
func (c *client) answered(reply any, ok bool) {
	now := c.e.cluster.Now()
	if !ok && now < c.deadline {
		c.try(now)
		return
	}
	outcome := history.Unknown
	if ok {
		outcome = c.e.lab.outcome(c.request.Body, reply, c.tries > 1)
	}
	c.finish(now, reply, outcome)
	if c.reading && outcome != history.OK {
		c.e.sendAfter(c.retryDelay(now), c.next)
		return
	}
	if c.reading && c.request.Rest > 0 {
		c.e.sendAfter(c.request.Rest, c.next)
		return
	}
	c.proceed()
}

// retryDelay returns how long the client waits after a final read that did not succeed.
func (c *client) retryDelay(now time.Duration) time.Duration {
	w, backsOff := c.e.work.(retryPacer)
	if !backsOff {
		return finalReadDelay
	}
	return max(finalReadDelay, w.RetryDelay(c.ID, now))
}

// outcome returns what the reply to one attempt shows about its operation. repeated says whether the operation may have
// other attempts.
func (lab Lab) outcome(request, reply any, repeated bool) history.Outcome {
	outcome := lab.classify(request, reply)
	_, refused := reply.(wire.Error)
	final := lab.FailureIsFinal && (lab.Replies.LacksID == nil || !lab.Replies.LacksID(request))
	if outcome == history.Failed && repeated && (refused || !final) {
		return history.Unknown // this attempt failed, but another one may take effect
	}
	return outcome
}

// finish ends the operation in progress. After an unknown outcome the client takes a new identity, because the operation may
// still take effect.
func (c *client) finish(now time.Duration, reply any, outcome history.Outcome) {
	canceler, cancels := c.e.cluster.(callCanceler)
	if cancels && c.behaves(nemesis.Patient) {
		canceler.CancelCalls(c.ID)
	}
	c.behaving = nil
	c.busy, c.returned = false, now
	op := &c.e.h.Ops[c.index]
	op.Return, op.Out, op.Outcome = now, reply, outcome
	c.lastNode = nodes.ID(op.Node)
	c.callWorkload(func() { c.e.work.Done(&c.Client, op) })
	if c.e.recorder != nil {
		c.e.recorder.Returned(string(c.ID), op)
	}
	if outcome == history.Unknown {
		c.retired++
		c.Identity = fmt.Sprintf("%s.%d", c.ID, c.retired)
	}
	if !c.extra {
		c.e.cueReply(op)
	}
	c.e.cutOffLoad.replied(c, op)
	c.e.stagger.freed()
}

// callWorkload runs a workload callback. A workload may panic on a malformed reply from an external node; the panic is recovered and
// recorded as a failure of the node that the client used last. After a request in JSON, it only rules out a pass.
func (c *client) callWorkload(call func()) {
	if c.manual {
		return
	}
	defer func() {
		if what := recover(); what != nil && c.e.sentJSON {
			c.e.run.noPass = "a client could not process a reply, perhaps because of a request in JSON"
		} else if what != nil {
			if c.lastNode == "" {
				panic(what) // no operation has ended yet, so this is a bug in the workload
			}
			why := strings.Join(strings.Fields(fmt.Sprint(what)), " ")
			c.e.run.Broken = append(c.e.run.Broken, &nodes.Broken{
				Node: c.lastNode, At: c.e.cluster.Now(), What: "the client cannot process this node's reply: " + why,
			})
		}
	}()
	call()
}

// abandon stops the client at the end of the run. An operation in progress gets an unknown outcome.
func (c *client) abandon() {
	c.reading, c.overdue = false, 0
	if c.busy {
		c.finish(c.e.cluster.Now(), nil, history.Unknown)
	}
}

// Near returns a request for the nodes of the client's region, any of which can serve it. It tries the node in the client's zone
// first, and the next node after each timeout. The deadline is 1 s.
func Near(t nodes.Topology, c *Client, body any) Request {
	members := t.In(c.Region)
	first := max(0, slices.IndexFunc(members, func(id nodes.ID) bool {
		m, _ := t.Member(id)
		return m.Zone == c.Zone
	}))
	return Request{Body: body, To: slices.Concat(members[first:], members[:first]), Wait: 450 * time.Millisecond, Deadline: time.Second}
}

// Place returns the client's index among all clients, from 0.
func (c *Client) Place() int {
	n, _ := strconv.Atoi(strings.TrimPrefix(string(c.ID), "c"))
	return n - 1
}
