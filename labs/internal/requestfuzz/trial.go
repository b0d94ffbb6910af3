package requestfuzz

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

const (
	rounds           = 150
	ordinaryRequests = 20 // that are sent before the restart, and again after it

	step           = 10 * time.Millisecond
	settleTime     = 6 * time.Second  // for elections and background work
	replyTimeout   = 15 * time.Second // a long poll may take 10 s
	retryInterval  = 100 * time.Millisecond
	outcomeTimeout = 30 * time.Second
)

// A trial runs one seed on a new cluster.
type trial struct {
	*corpus
	seed     uint64
	watchdog *watchdog
	cluster  labs.Cluster
	requests *generator
	model    Model // may be nil

	generated []Exchange
	log       []Exchange // also has the model's requests
	restarted bool
	unsettled time.Duration // until this time, an admin operation may be changing a leader
	violation error         // the first one; the trial continues without its model, because a crash may follow
}

// A failure is the panic that ends a trial, also from inside a model.
type failure struct{ error }

func must(err error) {
	if err != nil {
		panic(failure{err})
	}
}

// run returns the error that ended the trial, or else its first violation.
func (t *trial) run() (err error) {
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case failure:
			err = t.inContext(cause.error)
		default:
			err = panicError(cause)
		}
	}()
	t.requests = newGenerator(t.corpus, t.seed)
	t.startCluster()
	defer t.cluster.Close()
	t.advance(settleTime)
	for range rounds {
		t.play(t.requests.round()...)
	}
	for _, typ := range t.samples.keys { // any type may stumble over the state that the rounds have left
		if !t.admin[typ] {
			t.play(t.requests.mutated(t.requests.inNewSession(pick(t.requests.Rand, t.samples.lists[typ])), 0))
		}
	}
	t.verify()
	t.restarted = true
	processes := t.cluster.(nemesis.Processes)
	for _, action := range []func(context.Context, nodes.ID) error{processes.Kill, processes.Boot} {
		for _, id := range t.topology.IDs() {
			must(action(context.Background(), id))
		}
	}
	t.verify()
	return t.violation
}

// inContext adds the last requests to an error.
func (t *trial) inContext(err error) error {
	phase := "before"
	if t.restarted {
		phase = "after"
	}
	return fmt.Errorf("%w\nthe last requests, %s the restart:%s", err, phase, t.transcript(last(t.log, 3)))
}

// startCluster starts the nodes. Half of the seeds take snapshots as often as possible, and the others replay long logs.
// Independently, half of the seeds transfer data in the smallest parts.
func (t *trial) startCluster() {
	knobs := map[string]string{}
	for _, k := range t.Lab.System.Knobs {
		if (k.Name == replicated.SnapshotEntries.Name || k == replicated.TransferBytes) && t.requests.oneIn(2) {
			knobs[k.Name] = k.Format(k.Min)
		}
	}
	maps.Copy(knobs, t.Knobs)
	topology, err := t.Lab.System.Tuned(t.topology, knobs)
	must(err)
	t.cluster, err = t.start(nodes.Spec{
		System: t.Lab.System, Topology: topology, Seed: t.seed, Observer: t, Recode: t.requests.oneIn(8),
	})
	must(err)
	if t.Model != nil {
		t.model = t.Model(topology)
	}
}

// verify checks that the cluster still serves the workload's requests, and has the model's state. A single request may
// be refused, because the rounds may have deleted its object.
func (t *trial) verify() {
	t.advance(settleTime)
	served := false
	for sent := 0; sent < ordinaryRequests || !served; sent++ {
		if sent == 10*ordinaryRequests {
			must(fmt.Errorf("none of %d ordinary requests succeeded", sent))
		}
		x := t.play(t.requests.inNewSession(pick(t.requests.Rand, t.histories[0])))[0]
		served = served || x.Outcome == history.OK
	}
	t.consult(func() error { return t.model.Verify(t.send) })
}

// consult runs a check of the model, unless there is no model or a violation has made its state uncertain.
func (t *trial) consult(check func() error) {
	if t.model == nil || t.violation != nil {
		return
	}
	if err := check(); err != nil {
		t.violate("%w", err)
	}
}

// play sends a round, and passes the replies to the generator and the model.
func (t *trial) play(round ...Exchange) []Exchange {
	t.exchange(round)
	t.generated = append(t.generated, round...)
	for _, x := range round {
		t.requests.observe(x)
	}
	t.consult(func() error {
		if err := t.model.Step(round, t.send); err != nil {
			return fmt.Errorf("%w\nthe round:%s", err, t.transcript(round))
		}
		return nil
	})
	return round
}

// send implements [Send].
func (t *trial) send(to nodes.ID, request any) Exchange {
	round := []Exchange{{Node: to, Request: request}}
	t.exchange(round)
	must(t.violation)
	return round[0]
}

// exchange sends requests concurrently, and fills in their replies.
func (t *trial) exchange(round []Exchange) {
	defer func() { t.log = append(t.log, round...) }()
	pending := len(round)
	for i, x := range round {
		round[i] = Exchange{Node: x.Node, Request: x.Request}
		delay := time.Duration(i) * pick(t.requests.Rand, []time.Duration{0, 0, step / 10, step, 5 * step})
		t.cluster.After(delay, func() { t.attempt(&round[i], t.cluster.Now()+outcomeTimeout, func() { pending-- }) })
	}
	t.watchdog.progress(t.transcript(round))
	for pending > 0 {
		t.advance(step)
	}
}

// attempt sends a request, and calls done when it needs no further retry.
func (t *trial) attempt(x *Exchange, deadline time.Duration, done func()) {
	client, _ := t.topology.Member(x.Node)
	client.ID = "fuzzer"
	sent := t.cluster.Now()
	timeout := replyTimeout
	if t.violation != nil {
		timeout = time.Second // the trial only looks for crashes now
	}
	x.Attempts++
	t.cluster.Call(client, x.Node, x.Request, timeout, func(reply any, replied bool) {
		x.Reply, x.Outcome = reply, t.outcome(x.Request, reply)
		final := x.Outcome != history.Unknown && !invitesRetry(reply)
		if refused := final && x.Outcome == history.Failed; replied && !refused && t.admin[reflect.TypeOf(x.Request)] {
			t.unsettled = t.cluster.Now() + settleTime
		}
		switch {
		case !replied && sent >= t.unsettled:
			t.violate("no reply to a %T:%s", x.Request, t.transcript([]Exchange{*x}))
			done()
		case final, t.violation != nil, replied && t.Waits != nil && t.Waits(x.Request, reply):
			done()
		case t.cluster.Now() > deadline:
			t.violate("no definite outcome of a %T:%s", x.Request, t.transcript([]Exchange{*x}))
			done()
		default:
			if r, ok := x.Request.(interface{ Again(reply any) any }); ok { // see labs.Operation
				x.Request = r.Again(reply)
			}
			// Without a random backoff, two contradictory admin requests would undo each other for ever.
			backoff := retryInterval * time.Duration(1+t.requests.IntN(min(x.Attempts, 20)))
			t.cluster.After(backoff, func() { t.attempt(x, deadline, done) })
		}
	})
}

// outcome classifies a reply as the HTTP status does.
func (t *trial) outcome(request, reply any) history.Outcome {
	e, isError := reply.(wire.Error)
	switch {
	case e.Code.Definite():
		return history.Failed
	case isError || reply == nil:
		return history.Unknown
	}
	return t.Lab.Outcome(request, reply)
}

// invitesRetry reports whether a reply tells the client to send the request again.
func invitesRetry(reply any) bool {
	switch r := reply.(type) {
	case replicated.NotNow, replicated.NotYet:
		return true
	case wire.Error:
		return r.Code == wire.Unavailable
	}
	return false
}

func (t *trial) advance(d time.Duration) { must(t.cluster.Run(t.cluster.Now() + d)) }

func (t *trial) violate(format string, args ...any) {
	if t.violation == nil {
		t.violation = t.inContext(fmt.Errorf(format, args...))
	}
}

// Event implements nodes.Observer.
func (t *trial) Event(_ time.Duration, node nodes.ID, event any) {
	if d, diverged := event.(replicated.Diverged); diverged {
		t.violate("%s diverged from the other replicas of %s", node, d.Group)
	}
}

// Reached implements nodes.Observer.
func (*trial) Reached(nodes.ID, string) {}

// Log implements nodes.Observer.
func (*trial) Log(time.Duration, nodes.ID, string) {}
