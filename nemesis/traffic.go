package nemesis

import (
	"maps"
	"slices"

	"faultlab/nodes"
)

// This file moves generated faults to links that carry traffic, and finds the network faults that met no packet; see
// [Ground.FollowsTraffic].

// seeksTraffic reports whether a fault that x has generated may move to other targets when it is injected. x may be nil.
func (d *deck) seeksTraffic(f Fault, x *source) bool {
	if !d.g.FollowsTraffic || x == nil || f.Role != "" || f.Step != nil {
		return false
	}
	if f.Kind == httpFault.Name {
		return slices.Contains(d.g.services().AssumedHTTP, x.spec)
	}
	choosesMessages := len(f.Types) > 0 || f.Form == formMessage
	return !x.kind.targeted && !choosesMessages && slices.ContainsFunc(f.Links, betweenNodes)
}

// A packetCounts is a result of packetCounter.Packets.
type packetCounts map[nodes.Link]uint64

// packets returns the counts of the cluster, or nil if the run does not observe traffic.
func (t Target) packets() packetCounts {
	if c, counts := t.Cluster.(packetCounter); counts && t.Ground.FollowsTraffic {
		return c.Packets()
	}
	return nil
}

// idleSince reports whether all of the links are observed, and none has carried a packet since the earlier counts. nil
// stands for the start of the cluster.
func (now packetCounts) idleSince(earlier packetCounts, links []nodes.Link) bool {
	return !slices.ContainsFunc(links, func(l nodes.Link) bool {
		n, observed := now[l]
		before, observedBefore := earlier[l]
		return !observed || earlier != nil && !observedBefore || n != before
	})
}

// aimAtTraffic returns the fault of a, with other targets if it has [Fault.SeeksTraffic] and its own have no traffic.
func (p *Player) aimAtTraffic(a *activeFault) Fault {
	f, g := a.fault, p.t.Ground
	if !f.SeeksTraffic || !g.FollowsTraffic || f.Role != "" {
		return f
	}
	if f.Kind == httpFault.Name {
		return p.t.aimAtHTTP(f)
	}
	if len(f.Links) == 0 { // a plan may set the field in any fault
		return f
	}
	now := p.t.packets()
	periods := []packetCounts{p.packetsAtStart, nil} // a link that only start-up has used is the second choice
	if p.cued != nil {
		// A tactic may cut a link between two followers, because the election that it provokes will need that link.
		if !now.idleSince(nil, inside(g, g.peersOf(f.Links))) {
			return f
		}
		periods = periods[1:]
	}
	for _, since := range periods {
		if !now.idleSince(since, f.Links) {
			return f
		}
		for _, moved := range g.alternatives(f) {
			if !now.idleSince(since, moved.Links) && p.tolerates(a, moved) {
				return moved
			}
		}
	}
	// The services do not talk to each other, so the client assembles its quorums itself.
	for _, id := range slices.Concat(f.Nodes, g.Topology.IDs()) {
		links := both([]nodes.ID{id}, []nodes.ID{nodes.Clients})
		if g.policy().Servers && now[links[0]] > 0 && !g.exempts(f.Kind, id) {
			f.Form, f.Nodes, f.Links = "", nil, links
			f.Aim, f.SeeksTraffic = string(id)+" | clients", false
			break
		}
	}
	return f
}

// peersOf returns the nodes that play the same part as the ends of the links: their quorum, or else all nodes that receive
// operations. It returns nil if no such set has all of the ends.
func (g Ground) peersOf(links []nodes.Link) []nodes.ID {
	receivers := g.services().Receivers
	if len(receivers) == 0 {
		receivers = g.Topology.IDs()
	}
	for _, peers := range append(slices.Clip(g.Groups), receivers) {
		leaves := func(l nodes.Link) bool { return !slices.Contains(peers, l.From) || !slices.Contains(peers, l.To) }
		if !slices.ContainsFunc(links, leaves) {
			return peers
		}
	}
	return nil
}

// alternatives returns copies of a fault on links with other random targets. A single link keeps one of its ends if it
// can. Otherwise the targets within a quorum come first.
func (g Ground) alternatives(f Fault) (all []Fault) {
	const candidates = 32
	k, _ := Find(f.Kind)
	form := f.Form
	if !slices.Contains(k.Forms, form) { // the form names the nodes
		form = k.plainForm()
	}
	r, targets, first := f.generator(), g.exposed(f.Kind), f.Links[0].From
	var near []Fault
	for i := range 2 * candidates {
		if i == candidates && g.policy().DeclaredQuorums {
			targets.Groups = nil
		}
		if other := k.Draw(r, targets, form); len(other.Links) > 0 && other.Role == "" {
			f.Form, f.Nodes, f.Links, f.Aim, f.SeeksTraffic = other.Form, other.Nodes, other.Links, other.Aim, false
			if form == "link" && slices.Contains(f.Nodes, first) {
				near = append(near, f)
			} else {
				all = append(all, f)
			}
		}
	}
	return append(near, all...)
}

// tolerates reports whether the consensus groups tolerate moved, which replaces a, together with the faults beside a. The
// answer does not depend on the links of those faults, which may move later, and have already moved in a replay.
func (p *Player) tolerates(a *activeFault, moved Fault) bool {
	g := p.t.Ground
	return !moved.cuts() || !slices.ContainsFunc(p.active, func(other *activeFault) bool {
		f := other.fault
		if other == a || f.At >= moved.end() || moved.At >= f.end() || f.mild() {
			return false
		}
		if f.cuts() {
			return !g.policy().DeclaredQuorums
		}
		return !fits(g, f, moved)
	})
}

// noteIdleLinks records that a fault on links has had no effect if no packet has met it. It is called before the heal.
func (p *Player) noteIdleLinks(a *activeFault) {
	w := &a.window.Strike
	if a.packets == nil {
		return
	}
	now, links := p.t.packets(), slices.Concat(w.Cuts, w.Hurts)
	if !now.idleSince(a.packets, links) {
		return
	}
	silent := now.idleSince(nil, only(slices.Collect(maps.Keys(now)), betweenNodes))
	// A workload such as unique-ids has correct solutions whose nodes send each other no message. No choice of links
	// could test those better.
	if a.fault.SeeksTraffic && p.t.Ground.Stdio && silent {
		w.Why = "the nodes have sent each other no message"
		return
	}
	unused := now.idleSince(nil, links)
	w.Took, w.Idle = false, !unused || a.fault.SeeksTraffic && !silent
	w.Why = "no packet was sent on its links while it lasted"
	if unused {
		w.Why = "its links have carried no packet"
	}
}
