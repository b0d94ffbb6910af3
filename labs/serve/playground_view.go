package serve

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/inspect"
	"faultlab/labs"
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

	Operations []operationView // the latest first
	Steps      []stepView      // likewise
	Flights    []flightView    // in the order of their arrival
	Listed     []flightView    // those that can be held or dropped

	Key, Group string
	Groups     []string
	Replicas   []replicaView // the members of Group, or all nodes if there is no Raft group
	Log        []logRow
	Others     []replicaView // the other nodes that hold the key
	Raw        *rawView
	Follow     *followView

	Nodes   []nodeView
	Regions []regionView
	Links   []linkView
}

type operationView struct {
	history.Op
	Number         int // for the command "follow"
	Request, Reply string
}

type stepView struct {
	At    time.Duration
	Text  string
	Lines []string
}

type point struct{ X, Y int }

type flightView struct {
	point
	Link       nodes.Link
	Nth        int // among the messages on its link, from 1
	Text, Path string
	Routine    bool
}

type nodeView struct {
	nodeState
	point
	Radius int
}

type regionView struct {
	point
	Name, Path string
}

type linkView struct{ Class, Path string }

// The most items of each list.
const (
	operationsShown = 5
	flightsDrawn    = 200
	flightsListed   = 8
	changesShown    = 12
)

var phaseNames = map[history.Phase]string{
	history.WarmUp: "warm-up", history.Safety: "fault phase", history.Recovery: "recovery", history.Final: "final reads",
}

// inside returns the snapshot of this moment. targets has the state in which faults have left each node.
func (p *playground) inside(targets []nodeState) *inside {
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
	for _, op := range slices.Backward(c.History().Ops) {
		if len(in.Operations) == operationsShown || op.Call < since {
			break
		}
		in.Operations = append(in.Operations, p.operation(op))
	}
	for _, s := range slices.Backward(p.steps) {
		in.Steps = append(in.Steps, stepView{s.Cause.At, inspect.Sentence(s.Cause), s.Lines(changesShown)})
	}
	p.addReplicas(in)
	in.Follow = p.followView()
	if p.raw != "" {
		in.Raw = &rawView{p.raw, p.stateLines(p.raw, "", rawLinesShown)}
	}
	p.draw(in, targets)
	return in
}

func (p *playground) operation(op history.Op) operationView {
	content := func(body any) string { return inspect.Content(p.cursor.Describe(nodes.Action{Body: body})) }
	v := operationView{op, op.Index, content(op.In), "no reply yet"}
	if op.Out != nil {
		v.Reply = content(op.Out)
	} else if op.Return > 0 {
		v.Reply = "timeout; the outcome is unknown"
	}
	return v
}

// The radii of the picture, whose nodes lie on a circle. Clients are outside the circle.
const (
	nodeCircle   = 135
	regionCircle = 182
	nodeRadius   = 19
)

// draw adds the picture of the regions, nodes, links and messages.
func (p *playground) draw(in *inside, targets []nodeState) {
	topology := p.cursor.Topology()
	regions := topology.Regions()
	slots := float64(len(topology.Members) + len(regions)) // a gap follows each region
	at := func(slot, radius float64) point {
		sin, cos := math.Sincos(2 * math.Pi * slot / slots)
		return point{int(radius * sin), int(-radius * cos)}
	}
	places, outside := map[nodes.ID]point{}, map[nodes.ID]point{}
	slot := -float64(len(topology.In(regions[0]))-1) / 2
	for _, region := range regions {
		first := slot
		for _, id := range topology.In(region) {
			places[id], outside[id] = at(slot, nodeCircle), at(slot, regionCircle+nodeRadius)
			slot++
		}
		from, to, long := at(first, nodeCircle), at(slot-1, nodeCircle), 0
		if slot-1-first > slots/2 {
			long = 1
		}
		arc := fmt.Sprintf("M%d %dA%d %[3]d 0 %d 1 %d %d", from.X, from.Y, nodeCircle, long, to.X, to.Y)
		in.Regions = append(in.Regions, regionView{at((first+slot-1)/2, regionCircle), region, arc})
		slot++
	}
	line := func(a, b point) string { return fmt.Sprintf("M%d %dL%d %d", a.X, a.Y, b.X, b.Y) }
	for _, n := range targets {
		if i := slices.IndexFunc(in.Replicas, func(r replicaView) bool { return string(r.Node) == n.ID }); in.Group != "" {
			n.Leads = 0
			if i >= 0 && string(in.Replicas[i].Leader) == n.ID {
				n.Leads = 1
			}
		}
		in.Nodes = append(in.Nodes, nodeView{n, places[nodes.ID(n.ID)], min(nodeRadius, int(3*nodeCircle/slots))})
		for _, l := range n.Links {
			if l.State != "" {
				in.Links = append(in.Links, linkView{l.State, line(places[nodes.ID(l.From)], places[nodes.ID(l.To)])})
			}
		}
	}
	counts := map[nodes.Link]int{}
	flights := p.cursor.Simulator().InFlight()
	for _, a := range flights[:min(len(flights), flightsDrawn)] {
		e, link := p.cursor.Describe(a), nodes.LinkOf(a.Node, a.Peer)
		counts[link]++
		from, to := cmp.Or(places[link.From], outside[link.To]), cmp.Or(places[link.To], outside[link.From])
		sender, _ := topology.Member(link.From)
		receiver, _ := topology.Member(link.To)
		left := min(max(2*float64(a.At-in.Time)/float64(topology.RoundTrip(sender, receiver)+1), 0.3), 0.7)
		if link.From == nodes.Clients || link.To == nodes.Clients {
			left = 0.5
		}
		dot := point{to.X + int(left*float64(from.X-to.X)), to.Y + int(left*float64(from.Y-to.Y))}
		in.Flights = append(in.Flights, flightView{dot, link, counts[link], inspect.Sentence(e), line(from, to), e.Routine})
	}
	for _, routine := range []bool{false, true} {
		for _, f := range in.Flights {
			if f.Routine == routine && len(in.Listed) < flightsListed && (!routine || p.everyStep) {
				in.Listed = append(in.Listed, f)
			}
		}
	}
}
