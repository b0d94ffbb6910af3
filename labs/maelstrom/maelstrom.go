// Package maelstrom implements Maelstrom's ten workloads as labs, for external node programs that speak its protocol. Each lab
// defines the requests, the meaning of the replies, and the guarantees. services.go has the services that such nodes may use.
// The package has no nodes except in its tests; start has starter programs.
package maelstrom

import (
	_ "embed"
	"fmt"
	"math/rand/v2"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/project"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

//go:embed README.md
var guide string

// Labs returns the labs of all ten workloads.
func Labs() []labs.Lab {
	return []labs.Lab{
		EchoLab(), UniqueIDs(), BroadcastLab(), GSet(), GCounter(), PNCounter(), Kafka(), LinKV(), TxnListAppend(), TxnRWRegister(),
	}
}

// defaultFaults lists the faults of --nemesis all. They leave a program running with all its state, and like Maelstrom's network they
// duplicate no message.
var defaultFaults = []string{"partition", "slow", "reorder:duplicate=0", "pause"}

// under lists the faults under which all guarantees of this package apply. A node that is killed keeps its files.
var under = []string{"partition", "slow", "reorder", "pause", "kill", "restart-all", "power-loss", "loss", "lost-reply", "duplicate", "clog", "clock", "client-crash"}

// first selects the form of a run's first partition: a complete split into two halves. Nodes that flood messages can
// route around a single cut link, and a run of 20 s has only one fault.
var first = map[string]string{"partition": "halves"}

const (
	maxNodes       = 100
	recoverWithin  = 9 * time.Second
	enough         = 60 // replies after the last heal that show that the system has recovered
	recoveryWrites = 3  // requests of each client after the last heal that may write; more only while its node owes a write
	maxMisses      = 3  // consecutive failed final reads after which a client gives up, unless it repeats them
)

// A plan defines one Maelstrom workload. It holds the parts that differ between workloads.
type plan struct {
	name, about   string
	protocol      []labs.Endpoint
	fits          func(in, out any) string // returns what is wrong with a non-error reply, or ""
	work          func(t nodes.Topology, r *rand.Rand) *driver
	ownGuarantees func(t nodes.Topology) []labs.Guarantee
	demanded      func(d labs.Demands) []labs.Guarantee // nil if only availability can be demanded
	features      func(t nodes.Topology) featureSet     // nil if no assignment needs F1
	courseChecks  []labs.Guarantee                      // rules of the course that Maelstrom lacks; see courseCheck
	models        []string
	noWrites      bool // no request of this workload changes what another request reads
	greet         func(t nodes.Topology, id nodes.ID) any
	asTest        func(*testPlan) // changes what differs under lab test
}

// lab builds the lab for the workload that p defines.
func (p plan) lab() labs.Lab {
	lab := labs.Lab{
		Name: p.name, About: p.about, Guide: guide,
		System:   nodes.System{Name: p.name, Bodies: bodies(), Services: services(), Greet: p.greet},
		Protocol: p.protocol, Help: labs.Help{Messages: labs.Exchanges(p.protocol)},
		Topology: topology,
		Ground: func(t nodes.Topology) nemesis.Ground {
			return nemesis.Ground{Topology: t, Groups: [][]nodes.ID{t.IDs()}, First: first}
		},
		Workload: func(t nodes.Topology, r *rand.Rand) labs.Workload { return p.work(t, r) },
		Outcome:  p.outcome,
		Refusal:  refusal,
		Replies:  labs.ReplyRules{Judged: true, Served: served},
		Writes:   func(op *history.Op) bool { return p.noWrites || writeType(op.In) != "" },
		Guarantees: func(t nodes.Topology) []labs.Guarantee {
			all := append(p.namingOmissions(p.ownGuarantees(t)), p.answers(), p.recovers())
			all = append(all, p.courseChecks...)
			if p.features != nil {
				f := p.features(t)
				all = append(all, project.WorkGuarantees(f.work, f.topic, under)...)
			}
			return all
		},
		Faults:   defaultFaults,
		Defaults: labs.Defaults{Clients: 10, Rate: 100, WarmUp: time.Second, Calm: 11 * time.Second, Over: 15 * time.Second},

		// Each client always stays with its node, and requests have no id that would make a retry safe.
		ClientForms: []string{nemesis.Patient, nemesis.Pipeline, nemesis.Conflict},
	}
	lab.Internal.ExposesServices = true
	lab.Internal.WithVariant = p.withVariant
	lab.Internal.Traffic = func(messages uint64) any { return Traffic{messages} }
	lab.Internal.Models = p.models
	lab.Internal.Demanded = func(_ nodes.Topology, d labs.Demands) []labs.Guarantee {
		var all []labs.Guarantee
		if p.demanded != nil {
			all = p.demanded(d)
		}
		return append(all, available(d.Availability)...)
	}
	return lab
}

// topology returns n nodes, 5 by default, in one region and each in its own zone. They are named from n0 on, as with Maelstrom's
// --node-count, because programs written for Maelstrom may treat n0 as the leader.
func topology(n int) (nodes.Topology, error) {
	if n == 0 {
		n = 5
	}
	if n < 0 || n > maxNodes {
		return nodes.Topology{}, fmt.Errorf("%d nodes: the number of nodes must be 1 to %d", n, maxNodes)
	}
	var t nodes.Topology
	for i := range n {
		id := fmt.Sprint("n", i)
		t.Members = append(t.Members, nodes.Member{ID: nodes.ID(id), Region: "here", Zone: id})
	}
	return t, nil
}

// outcome classifies a reply. A malformed reply gives Unknown.
func (p plan) outcome(in, out any) history.Outcome {
	if e, refused := out.(wire.Error); refused {
		return refusal(in, e)
	}
	if p.fits(in, out) != "" {
		return history.Unknown
	}
	return history.OK
}

// refusal returns the outcome for an error reply. An error that is a valid result of the request gives OK; see
// [answer]. Other codes have the meaning that Maelstrom's protocol gives them, and an unknown code gives Unknown.
func refusal(in any, e wire.Error) history.Outcome {
	switch {
	case answer(in, e):
		return history.OK
	case e.Code.Definite():
		return history.Failed
	}
	return history.Unknown
}

// answer reports whether an error is a valid result: "key not found" for a read, or "already exists" for an add or broadcast. A
// rejected compare-and-set is not such a case: it failed, although it observed the state; see kvView.
func answer(in any, e wire.Error) bool {
	switch in := in.(type) {
	case Read, Poll, ListCommittedOffsets:
		return e.Code == wire.KeyNotFound
	case Add:
		return e.Code == wire.KeyExists && in.Element != ""
	case Broadcast:
		return e.Code == wire.KeyExists
	}
	return false
}

// is returns "" if the reply has the type OK, and otherwise a description of the mismatch.
func is[OK any](out any) string {
	if _, ok := out.(OK); ok {
		return ""
	}
	var want OK
	return fmt.Sprintf("expected a reply of type %s, not %s", nameOf(want), nameOf(out))
}

// codec names and encodes the message bodies.
var codec = wire.Must(bodies()...)

func nameOf(body any) string {
	name, _ := codec.Name(body)
	return name
}

// text returns a body as JSON, truncated for use in a reason.
func text(body any) string {
	b, err := codec.Encode(body)
	if err != nil {
		return fmt.Sprintf("%+v", body)
	}
	return JSON(b).short()
}

// answers returns M1, the guarantee that every reply matches its request.
func (p plan) answers() labs.Guarantee {
	return labs.Guarantee{
		ID: "M1", Name: "answers-fit",
		Statement: "Every reply is an error, or has the type and fields that its request requires.",
		Checker: checker.Func(func(h *history.History) history.Result {
			replies := 0
			for i := range h.Ops {
				op := &h.Ops[i]
				if op.Out == nil {
					continue
				}
				if _, refused := op.Out.(wire.Error); refused {
					continue
				}
				if why := p.fits(op.In, op.Out); why != "" {
					return history.Refuted([]int{op.Index}, "%s answered %s with %s: %s", op.Node, text(op.In), text(op.Out), why)
				}
				replies++
			}
			if replies == 0 {
				return judging.NoValidReply(h)
			}
			return history.Passed("%s matched the protocol", plural.Count(replies, "reply"))
		}),
		Under: under,
	}
}

// served reports whether an operation succeeded, or was a compare-and-set whose own condition did not hold.
func served(op *history.Op) bool {
	_, cas := op.In.(Cas)
	return op.Outcome == history.OK || cas && unmet(op)
}

// unmet reports whether an operation was rejected because a key was missing or had another value.
func unmet(op *history.Op) bool {
	e, refused := op.Out.(wire.Error)
	return refused && (e.Code == wire.KeyNotFound || e.Code == wire.Precondition)
}

// responsive is like [served], but also accepts any write that was rejected because a key was missing or had another
// value. A node may pass on such an error from a compare-and-set of its own. The recovery guarantee R1 separately
// requires that writes are acknowledged.
func responsive(op *history.Op) bool { return served(op) || writeType(op.In) != "" && unmet(op) }

// recovers returns R1, the guarantee that each node serves its clients again. It is judged without faults too: it is the only
// guarantee of progress that these workloads have by default, and assignments give points for it in tasks without faults.
func (p plan) recovers() labs.Guarantee {
	c := checker.Recovery{
		Class:  "requests",
		Of:     func(op *history.Op) bool { return op.Phase != history.Final }, // final reads also go to nodes without a client
		Pairs:  func(op *history.Op) []string { return []string{"node " + op.Node} },
		Served: responsive, Within: recoverWithin, PerMille: 900, AtLeast: 10, Retried: true,
	}
	if !p.noWrites {
		c.Writes = writeKinds
	}
	return labs.Guarantee{
		ID: "R1", Name: "recovers", Liveness: true,
		Statement: "Within 9 s after the last fault heals, each node that gets requests serves them and " +
			"acknowledges each type of write. From then on, at least 90% of requests are served.",
		Under: under, Checker: c,
	}
}

// available returns the guarantees of --availability: one for the whole run, and one for the fault-free periods.
func available(share float64) []labs.Guarantee {
	if share <= 0 {
		return nil
	}
	return []labs.Guarantee{
		{
			ID: "D1", Name: "availability", Required: true, Liveness: true,
			Statement: fmt.Sprintf("%.4g%% of all operations in the run are served.", share*100),
			Checker:   servesShare(share, served),
			Under:     under,
		}, {
			ID: "D2", Name: "availability-in-calm", Required: true, Liveness: true,
			Statement: fmt.Sprintf("Once no fault has been active for 3 s, %.4g%% of operations are served "+
				"within 1 s, and no outage lasts more than 2 s.", share*100),
			Checker: checker.Availability{
				Class: "operations in fault-free periods", When: checker.Faults.None, Of: func(*history.Op, checker.Faults) bool { return true },
				Served: served, Writes: writeKinds, PerMille: max(1, int(share*1000)), Counted: true, Least: 2 * time.Second,
			},
			Under: under,
		},
	}
}

// servesShare returns a checker that requires the given fraction of all operations to be served.
func servesShare(share float64, served func(*history.Op) bool) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		return servedOf(h, share, served, func(op *history.Op) bool { return served(op) || !soften.Delayed(h, op) })
	})
}

// servedOf checks that at least the given fraction of operations was served. It considers only the operations for which
// the predicate counts returns true.
func servedOf(h *history.History, share float64, served, counts func(op *history.Op) bool) history.Result {
	asked, done := 0, 0
	var first []int
	var unserved []*history.Op
	for i := range h.Ops {
		op := &h.Ops[i]
		if !counts(op) || op.ClientFault != "" {
			continue
		}
		asked++
		if served(op) {
			done++
			continue
		}
		if unserved = append(unserved, op); len(first) < 5 {
			first = append(first, op.Index)
		}
	}
	if asked == 0 {
		return history.Doubted("no request was made")
	}
	if float64(done) < share*float64(asked) {
		return history.Refuted(first, "only %d of %d operations were served (%.2f%%)%s",
			done, asked, 100*float64(done)/float64(asked), errorcount.Clause(unserved))
	}
	return history.Passed("%d of %d operations were served (%.2f%%)", done, asked, 100*float64(done)/float64(asked))
}

// A driver runs the clients of one workload through the phases of a run. Each client talks to one node, as in Maelstrom, so its
// replies reflect that node's state.
type driver struct {
	t nodes.Topology

	draw      func(c *labs.Client, changing bool) any                   // returns a request under load; only a read unless changing
	last      func(c *labs.Client, done int) (any, nodes.ID, bool)      // the next final read and its node; "" means the client's own
	learn     func(c *labs.Client, op *history.Op, phase history.Phase) // called with each outcome; may be nil
	converged func() bool                                               // reports whether all nodes have converged; may be nil
	stale     func(op *history.Op) bool                                 // reports whether a final read lacks data; may be nil

	// uncontended returns a write that cannot be rejected because of another client. If it is nil, the draw field
	// generates the request.
	uncontended func(c *labs.Client) any

	writes   writeDebt
	clients  map[nodes.ID]*progress
	homes    map[nodes.ID]bool // the nodes that have a client
	next     int               // index of the next node for nextClientless to consider
	ok, back int               // operations that succeeded; operations served since the last heal

	healed    bool          // an operation of the recovery phase has ended
	changed   time.Duration // see noteChange
	impatient bool          // clients repeat no final read; see repeats
}

// progress holds the state of one client.
type progress struct {
	recovering   int // requests since the last heal
	finals, miss int // successful final reads; failed ones since the last success
	served       bool

	again      *labs.Request // the final read to repeat, or nil
	staleSince time.Duration // the start of the first of its stale attempts, or 0
}

func newDriver(t nodes.Topology) *driver {
	return &driver{t: t, writes: writeDebt{}, clients: map[nodes.ID]*progress{}, homes: map[nodes.ID]bool{}}
}

func (d *driver) of(c *labs.Client) *progress {
	p := d.clients[c.ID]
	if p == nil {
		p = &progress{}
		d.clients[c.ID] = p
		d.homes[d.home(c)] = true
	}
	return p
}

// nextClientless returns the next node that has no client, so that the convergence of that node is observed too. If
// every node has a client, it returns the parameter home.
func (d *driver) nextClientless(home nodes.ID) nodes.ID {
	for range d.t.Members {
		id := d.t.Members[d.next%len(d.t.Members)].ID
		d.next++
		if !d.homes[id] {
			return id
		}
	}
	return home
}

// home returns the node that a client talks to: the one in its zone.
func (d *driver) home(c *labs.Client) nodes.ID { return nodes.ID(c.Zone) }

// Next generates the next request of a client.
func (d *driver) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	p, to := d.of(c), d.home(c)
	var body any
	switch phase {
	case history.Final:
		if p.again != nil {
			return *p.again, true
		}
		if p.miss >= maxMisses || d.ok == 0 {
			return labs.Request{}, false
		}
		read, node, more := d.last(c, p.finals)
		if !more {
			return labs.Request{}, false
		}
		body = read
		if node != "" {
			to = node
		}
	case history.Recovery:
		changing := p.recovering < recoveryWrites || d.writes.owedBy(to)
		if changing && p.recovering >= recoveryWrites && d.uncontended != nil {
			body = d.uncontended(c)
		} else {
			body = d.draw(c, changing)
		}
		if p.recovering++; d.converged != nil && !changing && p.recovering%2 == 0 {
			to = d.nextClientless(to)
		}
	default:
		body = d.draw(c.Contender(), true)
	}
	return labs.Request{Body: body, To: []nodes.ID{to}}, true
}

// Done records the outcome of an operation.
func (d *driver) Done(c *labs.Client, op *history.Op) {
	p := d.of(c)
	d.writes.record(op)
	d.noteChange(op)
	if op.Outcome == history.OK {
		d.ok++
	}
	switch {
	case op.Phase == history.Final && op.Outcome == history.OK:
		p.finals++
		p.miss = 0
	case op.Phase == history.Final:
		p.miss++
	case op.Phase == history.Recovery && responsive(op):
		d.back++
		p.served = true
	}
	if d.learn != nil {
		d.learn(c, op, op.Phase)
	}
	p.again = nil
	if op.Phase == history.Final && d.repeats(p, op) {
		p.again = &labs.Request{Body: op.In, To: []nodes.ID{nodes.ID(op.Node)}, Rest: repeatRest}
	}
}

// Settled reports whether the recovery phase may end: every client has been served since the last heal, every node has
// acknowledged writes again, and the nodes have converged. It also returns true if no operation ever succeeded, because then
// there is nothing to wait for.
func (d *driver) Settled() bool {
	if d.ok == 0 {
		return true
	}
	if d.back < enough || d.writes.owed() {
		return false
	}
	for _, p := range d.clients {
		if !p.served {
			return false
		}
	}
	return d.converged == nil || d.converged()
}

// everyNode returns the final reads of an eventually consistent workload. Each client sends body to its own node, and then to
// the nodes that no client has read yet.
func (d *driver) everyNode(body any) func(c *labs.Client, done int) (any, nodes.ID, bool) {
	taken := map[nodes.ID]bool{}
	next := 0
	return func(c *labs.Client, done int) (any, nodes.ID, bool) {
		if done == 0 {
			taken[d.home(c)] = true
			return body, d.home(c), true
		}
		for ; next < len(d.t.Members); next++ {
			if id := d.t.Members[next].ID; !taken[id] {
				taken[id] = true
				return body, id, true
			}
		}
		return nil, "", false
	}
}
