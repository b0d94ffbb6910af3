package standard

import (
	"cmp"
	"slices"
	"sort"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
)

// Faults up to these strengths leave a link or a node usable.
const (
	maxLossPerMille = 20
	maxDriftPPM     = 250_000
)

// pathMessages bounds the messages that a request waits for, one after the other. Two-phase commit takes ten round trips:
// to the gateway and the leader, four commits, and four calls to other groups or services.
const pathMessages = 20

// lightLossPerMille is the highest loss under which some requests must still be done. Above it, almost every request loses
// a message, and lost heartbeats depose leaders.
const lightLossPerMille = 100

// Reachability says which groups a client could reach at which time, according to the faults of a history.
type Reachability struct {
	epochs []*epoch // in time order, without gaps
}

// A condition is the state of a node or of a link.
type condition int

const (
	usable     condition = iota
	unreliable           // it may work, so a leader may keep its role through it
	unusable
)

// An epoch is a period in which no fault starts or ends.
type epoch struct {
	from, to time.Duration
	faulty   bool                 // some fault is active
	loss     int                  // per mille: the sum over the faults whose links count as usable
	nodes    map[string]condition // includes crashed clients
	links    map[history.Link]condition
	leaders  map[string][]string // the results of possibleLeaders, by group
	impaired []string            // the groups in which possibleLeaders found a member with unreliable contact
	joined   map[[2]string]bool  // the results of leadersConnected, by pair of groups
}

// Reachability analyzes the faults of h.
func (p Progress) Reachability(h *history.History) Reachability {
	return p.reachability(h, maxLossPerMille)
}

// reachability is like [Progress.Reachability], with links that are usable up to a loss of maxLoss per mille.
func (p Progress) reachability(h *history.History, maxLoss int) Reachability {
	p.MaxDelay = cmp.Or(p.MaxDelay, cmp.Or(p.Deadline, time.Second)/pathMessages)
	times := []time.Duration{0, h.End}
	for _, w := range h.Windows {
		times = append(times, w.Start, w.End, p.effectEnd(w))
	}
	slices.Sort(times)
	times = slices.Compact(times)
	var r Reachability
	for i, from := range times[:len(times)-1] {
		r.epochs = append(r.epochs, &epoch{
			from: from, to: times[i+1],
			nodes: map[string]condition{}, links: map[history.Link]condition{}, leaders: map[string][]string{},
			joined: map[[2]string]bool{},
		})
	}
	for _, w := range h.Windows {
		// An admin request that timed out may still take effect.
		if !w.Took && !(judging.Administers | judging.Reconfigures).Has(w.Kind) {
			continue
		}
		for _, e := range r.between(w.Start, p.effectEnd(w)) {
			e.faulty = e.faulty || w.Took && e.from < w.End
			p.apply(w, e, h.Members, maxLoss)
		}
	}
	return r
}

// effectEnd returns the time until which a fault affects its nodes or links. A node that lost data must rejoin its groups.
func (p Progress) effectEnd(w history.Window) time.Duration {
	end := max(w.EffectEnd(), max(w.Surely().End, w.Start+1)+w.LinkDelay)
	if w.Kind == "wipe" || w.Kind == "disk" && nodes.DamageForm(w.Form).Stored() {
		end += max(0, judging.Recovery-p.Settle)
	}
	return end
}

// apply adds the effects of a fault to an epoch. A kind without a case makes every node unreliable, which exempts all
// requests during the fault. A new kind of fault therefore needs a case here.
func (p Progress) apply(w history.Window, e *epoch, members []history.Member, maxLoss int) {
	setNodes := func(ids []string, c condition) {
		for _, id := range ids {
			e.nodes[id] = max(e.nodes[id], c)
		}
	}
	setLinks := func(links []history.Link, c condition) {
		for _, l := range links {
			e.links[l] = max(e.links[l], c)
		}
	}
	if p.Impairs != nil {
		setNodes(p.Impairs(w), unreliable)
	}
	full := unusable
	if !w.Steady() {
		full = unreliable
	}
	switch w.Kind {
	case "ops", "duplicate", "duplicate-submit", "wrong-hint":
	case "kill", "power-loss", "pause", "wipe", "client-crash":
		setNodes(w.Nodes, unusable)
	case "restart-all", "upgrade", "membership", "stall", "starve": // the window does not say when each node was out
		setNodes(w.Nodes, unreliable)
	case "disk":
		if nodes.DamageForm(w.Form).Stored() {
			setNodes(w.Nodes, unusable)
		} else if w.FsyncDelay == 0 || w.FsyncDelay > p.MaxDelay { // a failing disk stops its node at the next sync
			setNodes(w.Nodes, unreliable)
		}
	case "clock":
		if max(w.ClockDriftPPM, -w.ClockDriftPPM) > maxDriftPPM {
			setNodes(w.Nodes, unreliable)
		}
	case "clog":
		setLinks(w.Hurts, full)
	case "partition", "slow", "reorder", "loss", "corrupt", "lost-reply":
		setLinks(w.Cuts, full)
		if w.LossPerMille <= maxLoss {
			e.loss += w.LossPerMille
		}
		unrecorded := w.LinkDelay == 0 && w.LossPerMille == 0
		if unrecorded || w.LinkDelay > p.MaxDelay || w.LossPerMille > maxLoss {
			setLinks(w.Hurts, unreliable)
		} else if w.Kind == "reorder" { // it adds up to ten times a link's latency, which LinkDelay omits
			setLinks(betweenRegions(w.Hurts, members), unreliable)
		}
	default: // the effects of this kind are unknown
		for _, m := range members {
			setNodes([]string{m.ID}, unreliable)
		}
	}
}

// betweenRegions returns those of the links that connect members in different regions.
func betweenRegions(links []history.Link, members []history.Member) []history.Link {
	region := map[string]string{}
	for _, m := range members {
		region[m.ID] = m.Region
	}
	return slices.DeleteFunc(slices.Clone(links), func(l history.Link) bool {
		return region[l.From] == region[l.To] || region[l.From] == "" || region[l.To] == ""
	})
}

// between returns the epochs that overlap the period [from, to).
func (r Reachability) between(from, to time.Duration) []*epoch {
	rest := r.epochs[sort.Search(len(r.epochs), func(i int) bool { return r.epochs[i].to > from }):]
	return rest[:sort.Search(len(rest), func(i int) bool { return rest[i].from >= to })]
}

// faultTime returns for how long any fault was active between from and to.
func (r Reachability) faultTime(from, to time.Duration) (sum time.Duration) {
	for _, e := range r.between(from, to) {
		if e.faulty {
			sum += min(to, e.to) - max(from, e.from)
		}
	}
	return sum
}

// lossless returns the chance, per mille, that a request between from and to loses none of its messages, even if all of
// them cross all usable links that are lossy.
func (r Reachability) lossless(from, to time.Duration) int {
	loss, perMillion := 0, 1_000_000
	for _, e := range r.between(from, to) {
		loss = max(loss, min(e.loss, 1000))
	}
	for range pathMessages {
		perMillion = perMillion * (1000 - loss) / 1000
	}
	return perMillion / 1000
}

// Reaches reports whether the client of op could use the groups during the whole period between from and to. The node
// that got the request and all possible leaders of the groups must be connected, and no group may lose a possible
// leader. The client itself must be running, and connected to that node, from the call on.
func (r Reachability) Reaches(op *history.Op, groups []Group, from, to time.Duration) bool {
	return r.obstacle(op, groups, from, to) == noObstacle
}

// An obstacle is the reason why a client could not use some groups.
type obstacle int

const (
	noObstacle obstacle = iota
	noGateway
	noQuorum
	impairedLeader
	noRoute
	failingOver
)

// obstacle returns why [Reachability.Reaches] is false. Any obstacle that had ended by the call counts as failingOver.
func (r Reachability) obstacle(op *history.Op, groups []Group, from, to time.Duration) obstacle {
	epochs := r.between(from, to)
	for i, e := range slices.Backward(epochs) {
		if found := e.obstacle(op, groups); found != noObstacle && e.to > op.Call {
			return found
		} else if found != noObstacle {
			return failingOver
		}
		for _, g := range groups {
			lost := func(id string) bool { return !slices.Contains(e.possibleLeaders(g), id) }
			if i > 0 && slices.ContainsFunc(epochs[i-1].possibleLeaders(g), lost) {
				return failingOver
			}
		}
	}
	return noObstacle
}

// obstacle returns what keeps the client of op from the groups in this epoch.
func (e *epoch) obstacle(op *history.Op, groups []Group) obstacle {
	client, _, _ := strings.Cut(op.Client, ".")
	if e.nodes[op.Node] != usable {
		return noGateway
	}
	if e.to > op.Call && max(e.path(client, op.Node), e.path(string(nodes.Clients), op.Node)) != usable {
		return noGateway
	}
	for n, g := range groups {
		leaders := e.possibleLeaders(g)
		separated := func(other Group) bool { return len(e.links) > 0 && !e.leadersConnected(g, other) }
		switch {
		case slices.Contains(e.impaired, g.Name):
			return impairedLeader
		case len(leaders) == 0:
			return noQuorum
		case !e.connected(leaders, []string{op.Node}), slices.ContainsFunc(groups[:n], separated):
			return noRoute
		}
	}
	return noObstacle
}

// ArrivedLate reports whether op got no reply, and the gateway before its last one could not reach the groups. A client
// that tries gateways in turn gets to the last one just before the deadline, too late for a trip to another region.
func (r Reachability) ArrivedLate(op *history.Op, gateways []nodes.ID, groups []Group) bool {
	last := slices.Index(gateways, nodes.ID(op.Node))
	if op.Out != nil || last < 0 {
		return false
	}
	previous := gateways[(last+len(gateways)-1)%len(gateways)]
	return !r.Reaches(&history.Op{Client: op.Client, Node: string(previous), Call: op.Call}, groups, op.Call, op.Return)
}

// possibleLeaders returns the members of g that may be in contact with a quorum. It returns nil if that contact is
// unreliable for one of them, because such a member can stay the leader without serving requests in time. It also returns
// nil unless the group can elect one of them.
func (e *epoch) possibleLeaders(g Group) []string {
	leaders, known := e.leaders[g.Name]
	if known {
		return leaders
	}
	quorum := cmp.Or(g.Quorum, len(g.Members)/2+1)
	for _, id := range g.Members {
		var peers [unusable + 1]int
		for _, peer := range g.Members {
			peers[e.path(string(id), string(peer))]++
		}
		if peers[usable] >= quorum {
			leaders = append(leaders, string(id))
		} else if peers[usable]+peers[unreliable] >= quorum {
			leaders = nil
			e.impaired = append(e.impaired, g.Name)
			break
		}
	}
	if !e.electable(leaders, quorum) {
		leaders = nil
	}
	e.leaders[g.Name] = leaders
	return leaders
}

// electable reports whether one of the candidates can win an election, whichever members have the newest logs. A member
// that cannot win still refuses its vote to older logs. So some candidates must each reach a quorum among themselves; the
// one with the newest log then wins.
func (e *epoch) electable(candidates []string, quorum int) bool {
	rest := slices.DeleteFunc(slices.Clone(candidates), func(id string) bool {
		votes := 0
		for _, peer := range candidates {
			if e.path(id, peer) == usable {
				votes++
			}
		}
		return votes < quorum
	})
	return len(rest) > 0 && (len(rest) == len(candidates) || e.electable(rest, quorum))
}

// path returns the worst condition of two nodes and of the links between them.
func (e *epoch) path(a, b string) condition {
	return max(e.nodes[a], e.nodes[b], e.links[history.Link{From: a, To: b}], e.links[history.Link{From: b, To: a}])
}

// leadersConnected reports whether the possible leaders of two groups are connected.
func (e *epoch) leadersConnected(a, b Group) bool {
	pair := [2]string{a.Name, b.Name}
	joined, known := e.joined[pair]
	if !known {
		joined = e.connected(e.possibleLeaders(a), e.possibleLeaders(b))
		e.joined[pair] = joined
	}
	return joined
}

// connected reports whether all links between two sets of usable nodes are usable.
func (e *epoch) connected(some, others []string) bool {
	return len(e.links) == 0 || !slices.ContainsFunc(some, func(a string) bool {
		return slices.ContainsFunc(others, func(b string) bool { return e.path(a, b) != usable })
	})
}
