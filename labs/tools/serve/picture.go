package serve

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file lays out the picture of a cluster. The nodes lie on a ring around the origin, so no link passes behind a node.

// A picture holds the shapes of a cluster. Its unit is a pixel at natural size.
type picture struct {
	Bounds   box
	Nodes    []nodeShape
	Regions  []regionShape
	Links    []linkShape
	Messages []messageShape

	taken []box // the areas that a new shape should not cover
}

type nodeShape struct {
	nodeState
	box
	Label, Caption string // the two lines of its text
	Cloud          string // its zone, if that zone spans regions
	Role           string // "leader", "outsider" if it is not in the Raft group that is shown, or ""
	angle          float64
}

type regionShape struct {
	box        // of its label
	Name, Path string
	Faults     []faultState // the active faults that affect its nodes
}

// A linkShape stands for both directions between two nodes.
type linkShape struct {
	Ways        [2]linkState
	State, Path string
}

type messageShape struct {
	flightView
	box
	Path string
}

// A box is a rectangle with its centre at X, Y.
type box struct{ X, Y, W, H int }

func (b box) Left() int { return b.X - b.W/2 }
func (b box) Top() int  { return b.Y - b.H/2 }

func (b box) overlaps(c box) bool {
	const margin = 4
	return max(b.X-c.X, c.X-b.X) < (b.W+c.W)/2+margin && max(b.Y-c.Y, c.Y-b.Y) < (b.H+c.H)/2+margin
}

// at returns b moved to polar coordinates. The angle is in turns, clockwise from the top.
func (b box) at(angle, radius float64) box {
	sin, cos := math.Sincos(2 * math.Pi * angle)
	return box{int(radius * sin), int(-radius * cos), b.W, b.H}
}

const (
	nodeSize       = 46
	messageSize    = 12
	letterWidth    = 9 // of the monospaced font of labels
	nodeGap        = 14
	regionGap      = 60
	clientDistance = 60 // from the ring
	minRadius      = 190
	meshNodes      = 20 // a larger cluster shows only its faulty links
)

// draw returns the picture of a cluster.
func draw(s handState) *picture {
	p := &picture{}
	length := p.addNodes(s)
	radius := max(minRadius, length/(2*math.Pi))
	for !p.placeNodes(radius) {
		radius *= 1.04
	}
	if regions := s.Topology.Regions(); len(regions) > 1 {
		for _, name := range regions {
			p.addRegion(name, radius, s.Faults)
		}
	}
	p.Bounds.W = 2 * (int(radius) + clientDistance)
	p.Bounds.H = p.Bounds.W
	for _, b := range p.taken {
		p.Bounds.W = max(p.Bounds.W, 2*max(b.X, -b.X)+b.W+nodeGap)
		p.Bounds.H = max(p.Bounds.H, 2*max(b.Y, -b.Y)+b.H+nodeGap)
	}
	p.addLinks()
	if s.Inside != nil {
		p.addMessages(s.Inside.Flights, radius)
	}
	return p
}

// addNodes adds the nodes in the order of the topology, and returns the circumference that they need. Their angles keep
// each region together, with the first region at the top.
func (p *picture) addNodes(s handState) (length float64) {
	for i, m := range s.Topology.Members {
		n := nodeShape{nodeState: s.Nodes[i], Label: string(m.ID), Role: pictureRole(s.Nodes[i], s.Inside)}
		if j := slices.IndexFunc(s.Services, func(o serviceState) bool { return o.Name == n.ID }); j >= 0 {
			n.State = s.Services[j].State // it may have exited without a fault
		}
		elsewhere := func(o nodes.Member) bool { return o.Zone == m.Zone && o.Region != m.Region }
		if slices.ContainsFunc(s.Topology.Members, elsewhere) {
			n.Cloud, n.Caption = m.Zone, m.Zone
		} else if dash := strings.LastIndex(n.ID, "-"); dash > 3 {
			n.Label, n.Caption = n.ID[:dash], n.ID[dash:]
		}
		n.W, n.H = max(nodeSize, letterWidth*max(len(n.Label)+1, len(n.Caption))), nodeSize
		p.Nodes = append(p.Nodes, n)
	}
	top, regions := 0.0, s.Topology.Regions()
	for _, region := range regions {
		for i, n := range p.Nodes {
			if n.Region == region {
				p.Nodes[i].angle = length + float64(n.W+nodeGap)/2
				length += float64(n.W + nodeGap)
			}
		}
		top = cmp.Or(top, length/2)
		if len(regions) > 1 {
			length += regionGap
		}
	}
	for i, n := range p.Nodes {
		p.Nodes[i].angle = (n.angle - top) / length
	}
	return length
}

// pictureRole returns the value of nodeShape.Role. in may be nil.
func pictureRole(n nodeState, in *inside) string {
	leads := n.Leads > 0 && strings.Contains(n.Roles, nemesis.Leader)
	if in != nil && in.Group != "" {
		i := slices.IndexFunc(in.Replicas, func(r replicaView) bool { return string(r.Node) == n.ID })
		if i < 0 {
			return "outsider"
		}
		leads = string(in.Replicas[i].Leader) == n.ID
	}
	if leads {
		return "leader"
	}
	return ""
}

// placeNodes puts the nodes on a ring, and reports whether they fit.
func (p *picture) placeNodes(radius float64) bool {
	p.taken = nil
	for i, n := range p.Nodes {
		p.Nodes[i].box = n.at(n.angle, radius)
		if !p.take(p.Nodes[i].box) {
			return false
		}
	}
	return true
}

// take reserves an area if it is free, and reports whether it was.
func (p *picture) take(b box) bool {
	free := !slices.ContainsFunc(p.taken, b.overlaps)
	if free {
		p.taken = append(p.taken, b)
	}
	return free
}

// addRegion adds an arc behind the nodes of a region, and a label outside the ring.
func (p *picture) addRegion(name string, radius float64, faults []faultState) {
	members := slices.DeleteFunc(slices.Clone(p.Nodes), func(n nodeShape) bool { return n.Region != name })
	first, last := members[0], members[len(members)-1]
	r := regionShape{Name: name, W: letterWidth * (len(name) + 2), H: nodeSize / 2}
	long := int(2 * (last.angle - first.angle))
	r.Path = fmt.Sprintf("M%d %dA%d %[3]d 0 %d 1 %d %d", first.X, first.Y, int(radius), long, last.X, last.Y)
	angle, distance := (first.angle+last.angle)/2, radius+nodeSize
	for !p.take(r.at(angle, distance)) {
		distance++
	}
	r.box = r.at(angle, distance)
	for _, f := range faults {
		if slices.ContainsFunc(members, func(n nodeShape) bool {
			return n.By == f.Number || slices.ContainsFunc(n.Links, func(l linkState) bool { return l.By == f.Number })
		}) {
			r.Faults = append(r.Faults, f)
		}
	}
	p.Regions = append(p.Regions, r)
}

func (p *picture) addLinks() {
	for i, a := range p.Nodes {
		for j, b := range p.Nodes[:i] {
			there, back := b.Links[i], a.Links[j]
			if state := cmp.Or(there.State, back.State); state != "" || len(p.Nodes) <= meshNodes {
				p.Links = append(p.Links, linkShape{[2]linkState{there, back}, state, between(a.box, b.box).path()})
			}
		}
	}
}

// addMessages puts each message on its link. If its position is taken, it gets the nearest free position.
func (p *picture) addMessages(flights []flightView, radius float64) {
	byID := map[nodes.ID]nodeShape{}
	for _, n := range p.Nodes {
		byID[nodes.ID(n.ID)] = n
	}
	for _, f := range flights {
		from, to := byID[f.Link.From], byID[f.Link.To]
		route := between(from.box, to.box)
		if from.ID == "" || to.ID == "" { // a client is outside the ring, and to the side of the region's label
			client := box{}.at(from.angle+to.angle+0.03, radius+clientDistance)
			route = curve{cmp.Or(from.box, client), client, cmp.Or(to.box, client)}
		}
		dot := route.point(f.Progress)
		for _, shift := range []float64{0, .06, -.06, .12, -.12, .2, -.2, .3, -.3} {
			if near := route.point(f.Progress + shift); !f.Routine && p.take(near) {
				dot = near
				break
			}
		}
		layer := len(p.Messages)
		if f.Routine { // it must not cover another message
			layer = 0
		}
		p.Messages = slices.Insert(p.Messages, layer, messageShape{f, dot, route.path()})
	}
}

// A curve is a quadratic Bézier curve.
type curve struct{ from, control, to box }

// between returns the curve of a link. It bends inwards, which leaves room for messages between neighbours.
func between(a, b box) curve { return curve{a, box{X: (a.X + b.X) / 4, Y: (a.Y + b.Y) / 4}, b} }

func (c curve) path() string {
	return fmt.Sprintf("M%d %dQ%d %d %d %d", c.from.X, c.from.Y, c.control.X, c.control.Y, c.to.X, c.to.Y)
}

// point returns the box of a message at t, which runs from 0 to 1.
func (c curve) point(t float64) box {
	mix := func(a, b, c int) int { return int((1-t)*(1-t)*float64(a) + 2*t*(1-t)*float64(b) + t*t*float64(c)) }
	return box{mix(c.from.X, c.control.X, c.to.X), mix(c.from.Y, c.control.Y, c.to.Y), messageSize, messageSize}
}
