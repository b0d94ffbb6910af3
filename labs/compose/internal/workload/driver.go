package workload

import (
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// A generator generates the requests of one run. Only the fields next and readShare are required.
type generator struct {
	// readShare returns the share of requests that should read, from 0 to 1.
	readShare func() float64
	// next returns a request that reads or writes, or nil if the client should send nothing now.
	next func(c *labs.Client, of class) any
	// followUp returns a request that the client must send to the node of its last request, or nil. The driver
	// drops the request if its class is idle.
	followUp func(c *labs.Client) any
	// done receives every completed operation.
	done func(c *labs.Client, op *history.Op)
	// interrupted is called when a node stops acknowledging writes.
	interrupted func()
	// finalTime is how long the final phase may wait, in addition to the time in the "settle" option.
	finalTime time.Duration
}

// fixedShare returns a readShare that does not change.
func fixedShare(share float64) func() float64 { return func() float64 { return share } }

// A finisher makes the requests of the final phase.
type finisher interface {
	// next returns the next request of the client with that index, without a deadline.
	next(client int) (labs.Request, bool)
	done(client int, op *history.Op)
}

// A driver is the labs.Workload of a run. It sends the requests of a generator to nodes that serve them.
type driver struct {
	definition definition
	settings   settings
	generator  generator
	router     *router
	finisher   finisher // nil until the final phase

	clients map[nodes.ID]*clientState
	ops     []history.Op // the completed operations before the final phase

	// The successful reads and writes of the whole run, and those of the recovery phase.
	total, recovered [others]int
	recoveryStart    time.Duration // when the first operation of the recovery phase started
	sharers          []string      // see [settings.sharers]; set when the recovery phase starts
	functions        functionHealths
	keys             keyWrites     // in the recovery phase
	lastWrite        time.Duration // when a write was last acknowledged
	now              time.Duration // when the last operation ended

	reading     phaseClock    // of the final phase
	finalServed time.Duration // when a final read last succeeded, on that clock
	backoff     backoff

	clock time.Duration // when a request last became due
	idle  [others]idleness
}

type clientState struct {
	index int
	node  *target // of its last request
	probe bool    // its last request was a probe
}

func newDriver(d definition, s settings, r *rand.Rand) *driver {
	s.profile = &profile{knobs: s.Knobs, consent: s.Consent.Boundaries, rand: r}
	return &driver{
		definition: d, settings: s, generator: d.generator(s), router: newRouter(s.Nodes, d.drains),
		clients: map[nodes.ID]*clientState{}, backoff: backoff{}, functions: functionHealths{}, keys: newKeyWrites(),
	}
}

// Next implements labs.Workload.
func (d *driver) Next(c *labs.Client, phase history.Phase) (r labs.Request, ok bool) {
	d.settings.profile.phase = phase
	state := d.clients[c.ID]
	if state == nil {
		state = &clientState{index: len(d.clients)}
		d.clients[c.ID] = state
	}
	if phase == history.Final {
		r, ok = d.nextFinal(state)
	} else if r.Body = d.nextUnderLoad(c, state, phase); r.Body != nil {
		r.To, ok = []nodes.ID{state.node.id}, true
	}
	r.Deadline = d.settings.Timeout
	return r, ok
}

func (d *driver) nextUnderLoad(c *labs.Client, state *clientState, phase history.Phase) any {
	d.router.turn++
	if d.generator.followUp != nil {
		if body := d.generator.followUp(c); body != nil {
			if d.isIdle(d.definition.class(body)) {
				return nil
			}
			state.probe = d.router.begin(state.node, d.definition.class(body))
			return body
		}
	}
	of, node := d.route(c, state, phase)
	if node == nil || d.isIdle(of) {
		return nil
	}
	body := d.generator.next(c.Contender(), of)
	if body != nil {
		state.node, state.probe = node, d.router.begin(node, d.definition.class(body))
	}
	return body
}

// route returns the class and the node of a client's next request. The node is nil if the client should send nothing
// now. If no node can take one class, route picks the class again, so that a client reads while writes are blocked.
func (d *driver) route(c *labs.Client, state *clientState, phase history.Phase) (class, *target) {
	const tries = 6
	for try := 1; ; try++ {
		of := d.pickClass(c, phase)
		preferred := slices.IndexFunc(c.Prefers(), func(id nodes.ID) bool { return slices.Contains(d.settings.Nodes, id) })
		if preferred >= 0 && (of == writes || !d.definition.drains) { // an unanswered dequeue would excuse a lost value
			return of, &target{id: c.Prefers()[preferred]} // unknown to the router, so that other clients are routed as usual
		}
		node := d.router.choose(c.Rand, of, state.index, len(d.clients))
		if node != nil || try == tries || d.definition.drains { // more dequeues would remove the backlog
			return of, node
		}
	}
}

func (d *driver) pickClass(c *labs.Client, phase history.Phase) class {
	share := d.generator.readShare()
	if phase == history.Recovery && d.total[reads] > 0 && d.recovered[reads] == 0 {
		share = 0.5 // a workload whose reads are rare must not delay the evidence of recovery
	}
	if c.Rand.Float64() < share {
		return reads
	}
	return writes
}

func (d *driver) nextFinal(state *clientState) (labs.Request, bool) {
	if d.finisher == nil {
		slices.SortFunc(d.ops, func(a, b history.Op) int { return a.Index - b.Index })
		switch {
		case d.total[writes] == 0:
			return labs.Request{}, false
		case d.definition.finisher != nil:
			d.finisher = d.definition.finisher(d.settings, d.ops, len(d.clients))
		case d.definition.drains:
			d.finisher = newDrain(d.ops, d.router.accepting(), d.settings)
		case d.definition.ledger != nil:
			d.finisher = newFinalReads(d.definition.ledger(d.settings, d.ops), d.settings, len(d.clients))
		default:
			return labs.Request{}, false
		}
	}
	if d.settings.extraWait > 0 && d.reading.elapsed-d.finalServed > d.FinalTime()-d.settings.extraWait {
		return labs.Request{}, false // the extra wait is not for a system that does not answer
	}
	r, ok := d.finisher.next(state.index)
	return d.settings.slowed(r, d.reading.elapsed), ok
}

// Done implements labs.Workload.
func (d *driver) Done(c *labs.Client, op *history.Op) {
	state := d.clients[c.ID]
	if op.Phase == history.Final {
		d.reading.observe(op)
		d.backoff.observe(c.ID, op)
		if served(op) {
			d.finalServed = d.reading.elapsed
		}
		d.finisher.done(state.index, op)
		return
	}
	d.ops, d.now = append(d.ops, *op), op.Return
	d.functions.observe(d.definition, op)
	if op.Phase == history.Recovery {
		d.keys.observe(op)
	}
	of := d.definition.class(op.In)
	if op.Phase == history.Recovery && d.recoveryStart == 0 {
		d.recoveryStart, d.sharers = op.Call, d.settings.sharers(d.ops)
	}
	if served(op) && of != others {
		d.total[of]++
		if of == writes {
			d.lastWrite = op.Return
		}
		if op.Phase == history.Recovery {
			d.recovered[of]++
		}
	}
	if of == writes && op.Outcome == history.Unknown {
		d.settings.profile.unknown++
	}
	if d.generator.done != nil {
		d.generator.done(c, op)
	}
	if d.router.end(state.node, of, state.probe, op) && d.generator.interrupted != nil {
		d.generator.interrupted()
	}
	if served(op) && of != others && op.ClientFault == "" {
		d.considerIdling(of, op.Return)
	}
}

// Lost implements the lossObserver of package labs. The final phase does not wait for such nodes to catch up.
func (d *driver) Lost(ids []nodes.ID) { d.settings.removed = append(d.settings.removed, ids...) }

// FinalTime implements labs.SlowReader. The margin is for the last round of reads on a slow machine.
func (d *driver) FinalTime() time.Duration {
	wait := d.settings.wait() + d.generator.finalTime
	return wait + 30*time.Second + 2*d.settings.Timeout + time.Duration(len(d.ops))*time.Millisecond
}

const (
	minRecovery = 2 * time.Second
	// rejoinWithin is how long the recovery phase waits for the last nodes once the system serves requests. A node that
	// is not one of [settings.sharers] may stay down after a failover.
	rejoinWithin = 10 * time.Second
)

// Settled implements labs.Settler. The recovery phase ends when the system serves each class of request and each function that
// it served earlier, and every node is back or had time to come back.
func (d *driver) Settled() bool {
	if d.recoveryStart == 0 || d.now < d.recoveryStart+minRecovery || d.functions.awaited() || d.keys.awaited(d.now) {
		return false
	}
	writing := d.recovered[writes] >= minimumSamples && d.now-d.lastWrite < noticeableGap
	if d.total[reads] > 0 && d.recovered[reads] == 0 || d.total[writes] > 0 && !writing {
		return false
	}
	awaited := func(t *target) bool { return !t.back && slices.Contains(d.sharers, string(t.id)) }
	if len(d.settings.removed) == 0 && slices.ContainsFunc(d.router.targets, awaited) {
		return d.now > d.recoveryStart+d.settings.failsAfter()+rejoinWithin
	}
	return d.total[writes] > 0 && d.router.allBack() || d.now >= d.recoveryStart+rejoinWithin
}
