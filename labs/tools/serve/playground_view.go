package serve

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/inspect"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file makes the parts of the page that show the inside of a simulated cluster.

// An inside is a snapshot of the inside of a cluster.
type inside struct {
	Time       time.Duration // since the start of the cluster
	Phase, Bug string
	Idle       int // the number of the fault that stops the load, or 0
	Violations []labs.Judged
	Judging    bool

	Operations []operationView
	Steps      []stepView   // the latest first
	Flights    []flightView // in the order of their arrival

	Key, Group string
	Groups     []string
	Replicas   []replicaView // the members of Group, or all nodes if there is no Raft group
	Log        []logRow
	Others     []replicaView // the other nodes that hold the key
	Raw        *rawView
	Follow     *followView
}

type operationView struct {
	history.Op
	Request, Reply string
}

type stepView struct {
	At    time.Duration
	Text  string
	Lines []string
}

type flightView struct {
	Link     nodes.Link
	Nth      int // among the messages on its link, from 1
	Text     string
	Routine  bool    // it is a heartbeat, or does not belong to the followed request
	Progress float64 // along its link, from 0 to 1
}

// The most items of each list.
const (
	operationsShown = 5
	flightsDrawn    = 200
	changesShown    = 12
)

var phaseNames = map[history.Phase]string{
	history.WarmUp: "warm-up", history.Safety: "fault phase", history.Recovery: "recovery", history.Final: "final reads",
}

// inside returns the snapshot of this moment.
func (p *playground) inside() *inside {
	c := p.cursor
	in := &inside{Time: c.Time(), Phase: phaseNames[c.Phase()], Bug: p.options.Bug, Key: p.key}
	in.Violations = p.violations[:min(len(p.violations), 2)]
	in.Judging = p.endedOps() != p.judgedOps
	since := time.Duration(0)
	faults, active := c.Faults()
	for i, f := range faults {
		if f.Is(nemesis.ManualIdle) && active[i] && f.At <= c.Now() {
			in.Idle, since = i+1, c.Began()+f.At
		}
	}
	p.addOperations(in, since)
	for _, s := range slices.Backward(p.steps) {
		in.Steps = append(in.Steps, stepView{s.Cause.At, inspect.Sentence(s.Cause), s.Lines(changesShown)})
	}
	p.addReplicas(in)
	in.Follow = p.followView()
	if p.raw != "" {
		in.Raw = &rawView{p.raw, p.stateLines(p.raw, "", rawLinesShown)}
	}
	p.addFlights(in)
	return in
}

// addOperations adds the person's requests, then those of a violation, and then the others from the given time on.
func (p *playground) addOperations(in *inside, since time.Duration) {
	ops := p.cursor.History().Ops
	var indexes []int // the most important last
	for i := max(0, len(ops)-operationsShown); i < len(ops); i++ {
		if ops[i].Call >= since {
			indexes = append(indexes, i)
		}
	}
	if len(in.Violations) > 0 {
		indexes = append(indexes, in.Violations[0].Ops...)
	}
	indexes = append(indexes, p.cursor.ManualOps()...)
	for n, i := range slices.Backward(indexes) {
		if len(in.Operations) < operationsShown && i < len(ops) && !slices.Contains(indexes[n+1:], i) {
			in.Operations = append(in.Operations, p.operation(ops[i]))
		}
	}
}

func (p *playground) operation(op history.Op) operationView {
	content := func(body any) string { return inspect.Content(p.cursor.Describe(nodes.Action{Body: body})) }
	v := operationView{op, content(op.In), "no reply yet"}
	if op.Out != nil {
		v.Reply = content(op.Out)
	} else if op.Return > 0 {
		v.Reply = "timeout; the outcome is unknown"
	}
	return v
}

// addFlights adds the messages in flight.
func (p *playground) addFlights(in *inside) {
	topology, counts := p.cursor.Topology(), map[nodes.Link]int{}
	flights := p.cursor.Simulator().InFlight()
	for _, a := range flights[:min(len(flights), flightsDrawn)] {
		e, link := p.cursor.Describe(a), nodes.LinkOf(a.Node, a.Peer)
		counts[link]++
		f := flightView{link, counts[link], inspect.Sentence(e), e.Routine, 0.5}
		if p.following() {
			f.Routine = !p.trail.Has(a)
		}
		if link.From != nodes.Clients && link.To != nodes.Clients {
			sender, _ := topology.Member(link.From)
			receiver, _ := topology.Member(link.To)
			left := 2 * float64(a.At-in.Time) / float64(topology.RoundTrip(sender, receiver)+1)
			f.Progress = min(max(1-left, 0.3), 0.7)
		}
		in.Flights = append(in.Flights, f)
	}
}
