package serve

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/inspect"
	"faultlab/internal/state"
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
	Replicas   []replicaView

	Nodes   []nodeView
	Regions []regionView
	Links   []linkView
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

type point struct{ X, Y int }

type flightView struct {
	point
	Link       nodes.Link
	Nth        int // among the messages on its link, from 1
	Text, Path string
	Routine    bool
}

type replicaView struct {
	inspect.Replica
	Node   nodes.ID
	Role   string
	Values []string // the entries of its state that mention the key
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
	entriesShown    = 4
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
	p.draw(in, targets)
	return in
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

// addReplicas adds the members of one Raft group, and the other nodes whose state mentions the key. Unless the person has
// chosen a group, it is the one that those mentions lie in. A program shows its last log lines instead.
func (p *playground) addReplicas(in *inside) {
	c, ids := p.cursor, p.cursor.Topology().IDs()
	replicas, entries := make([][]inspect.Replica, len(ids)), make([][]state.Entry, len(ids))
	reader, mentions := state.NewReader(state.Filter{Key: p.key}), map[string]int{}
	for i, id := range ids {
		replicas[i] = c.Replicas(id, entriesShown)
		if len(state.WordsOf(p.key)) > 0 {
			entries[i] = reader.Read(c.Memory(id))
		}
		for _, r := range replicas[i] {
			in.Groups = append(in.Groups, r.Group)
			for _, e := range entries[i] {
				mentions[r.Group] += strings.Count(e.Path, "["+r.Group+"]")
			}
		}
	}
	in.Groups = slices.Compact(slices.Sorted(slices.Values(in.Groups)))
	in.Group = p.group
	if in.Group == "" && len(in.Groups) > 0 {
		in.Group = slices.MaxFunc(in.Groups, func(a, b string) int { return mentions[a] - mentions[b] })
	}
	var others []replicaView
	for i, id := range ids {
		v := replicaView{Node: id, Role: "not a member"}
		for _, e := range entries[i][max(0, len(entries[i])-entriesShown):] {
			v.Values = append(v.Values, e.Path+" = "+state.Shorten(e.Value))
		}
		switch member := slices.IndexFunc(replicas[i], func(r inspect.Replica) bool { return r.Group == in.Group }); {
		case member >= 0:
			v.Replica = replicas[i][member]
			v.Role = role(id, v.Leader)
			in.Replicas = append(in.Replicas, v)
		case p.lab.Traits(p.options).UserCode():
			log := c.Log(id)
			v.Role, v.Log = "its last log lines", log[max(0, len(log)-2*entriesShown):]
			others = append(others, v)
		case v.Values != nil:
			others = append(others, v)
		}
	}
	in.Replicas = append(in.Replicas, others...)
}

// role returns the role of a replica, given the leader that it knows.
func role(id, leader nodes.ID) string {
	switch leader {
	case id:
		return "leader"
	case "":
		return "knows no leader"
	}
	return "follows " + string(leader)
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
