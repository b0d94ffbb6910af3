package workload

import (
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
)

// A survey tracks the replies of each node in the final phase. The [surveyor] uses it to decide which nodes to query
// again, and the checkers use it to judge the same operations.
type survey struct {
	class     func(body any) class
	everyNode bool // see Config
	nodes     []*surveyed
	// requests lists the requests that together read a node's whole state: one [localState], or the workload's final
	// reads.
	requests []any
	index    map[string]int // in requests, by their JSON
	ledger   *ledger        // nil if the client defines state
	// allRead is true if every node served reads before the first fault. Otherwise a node may refuse them by design.
	allRead bool
	shared  bool // see [sharesReads]
	writing bool // a write was acknowledged after the last heal

	// A node may be a proxy that alternates between replicas. Each round then repeats a request, and the node's last
	// replies in the window must all be equal. Both numbers are 1 until there is a sign of such replicas.
	repeats, window int
	proxied         bool // several services receive no operations, so they may be such replicas
	// lastOnly is true if only the last reply of a node counts, because a replica behind that node may be exempt.
	lastOnly bool
	// distinct is true if replies that differ only in their duplicates are equal.
	distinct bool
}

// The type surveyed holds a [survey]'s observations of one node.
type surveyed struct {
	name     string
	answers  []*answer          // by request; nil until the node has answered it
	recent   [][]*answer        // by request, the answers of the last survey.window replies
	byClient map[string]*answer // the last answer to the first request; a proxy may bind each client to one replica
	earlier  map[answerKey]*answer
	objects  catchUps
	reads    attempts
	states   attempts
	stated   bool // it answered localState before the final phase
	// progress is the last time at which the node answered a request for the first time, reached a new highest
	// position, or returned a write that all its earlier reads lacked. It is also set when the node falls behind.
	progress        time.Duration
	lowest, highest int64         // of its positions
	appeared        time.Duration // when it first showed a position

	lastFailure  *history.Op // nil if all requests succeeded
	sinceFailure int         // the successes after that
}

// attempts are a node's requests of one kind in the final phase.
type attempts struct {
	served *history.Op   // the last that succeeded
	failed []*history.Op // those after it
}

// An answer holds a node's latest reply to one request, and its first equal reply. Other replies may lie
// between them, because the node may be a proxy that alternates between replicas.
type answer struct {
	first, last *history.Op
	text        string
	lacks       int // acknowledged writes
}

// An answerKey identifies an [answer] of one node.
type answerKey struct {
	request int
	text    string
}

// newSurvey returns the survey of some nodes. It ignores the operations of the final phase; pass those to observe.
func newSurvey(d definition, s settings, names []string, ops []history.Op) *survey {
	v := &survey{class: d.class, everyNode: s.EveryNode, requests: []any{localState{}}, index: map[string]int{}}
	stated := map[string]bool{}
	for i := range ops {
		switch op := &ops[i]; {
		case isFinal(op) || !served(op):
		case isState(op):
			stated[op.Node] = true
		case op.Phase == history.Recovery && d.class(op.In) == writes:
			v.writing = true
		}
	}
	v.shared = sharesReads(ops, d.class)
	v.allRead = warmUpReaders(ops, d.class) == len(s.Nodes)
	v.repeats, v.window = 1, 1
	v.distinct = !s.EveryNode && d.unordered
	if !s.asksState() {
		v.proxied = s.Backends > 1
		if v.proxied {
			v.expectReplicas(min(s.Backends, 5))
		}
		v.ledger = new(d.ledger(s, slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool { return isFinal(&op) })))
		if v.requests = v.ledger.requests; len(v.requests) == 0 {
			v.requests = []any{d.probe(s)}
		}
		for i, body := range v.requests {
			v.index[encode(body)] = i
		}
	}
	for _, name := range names {
		v.nodes = append(v.nodes, &surveyed{
			name: name, answers: make([]*answer, len(v.requests)), recent: make([][]*answer, len(v.requests)),
			stated: stated[name], earlier: map[answerKey]*answer{}, objects: catchUps{}, byClient: map[string]*answer{},
		})
	}
	return v
}

// manyReplicas is the largest number of replicas behind one node for which a survey prepares.
const manyReplicas = 12

// expectReplicas prepares for nodes that alternate between n replicas.
func (v *survey) expectReplicas(n int) {
	v.repeats = max(v.repeats, 2*min(n, manyReplicas))
	v.window = 4 * v.repeats
}

// observe records a completed operation of the final phase.
func (v *survey) observe(op *history.Op) {
	if op.Outcome == history.Unknown { // the client gets another identity
		for _, n := range v.nodes {
			delete(n.byClient, op.Client)
		}
	}
	i := slices.IndexFunc(v.nodes, func(n *surveyed) bool { return n.name == op.Node })
	if i < 0 || !isState(op) && v.class(op.In) != reads {
		return
	}
	n := v.nodes[i]
	kind := &n.reads
	if isState(op) {
		kind = &n.states
	}
	if op.Outcome != history.OK {
		kind.failed = append(kind.failed, op)
		delete(n.byClient, op.Client) // its connection may be gone
		n.lastFailure, n.sinceFailure = op, 0
		return
	}
	n.sinceFailure++
	*kind = attempts{served: op}
	if out, ok := op.Out.(stateAt); ok {
		if n.answers[0] == nil {
			n.lowest, n.highest, n.progress, n.appeared = out.Position, out.Position, op.Return, op.Return
		} else if out.Position > n.highest {
			n.highest, n.progress = out.Position, op.Return
		}
		n.lowest = min(n.lowest, out.Position)
		v.record(n, 0, op)
	} else if i, ok := v.index[encode(op.In)]; ok {
		wasBehind := n.answers[i] != nil && n.answers[i].lacks > 0
		if !v.record(n, i, op) {
			return
		}
		progress := !wasBehind
		for _, f := range v.ledger.inspect(op) {
			n.answers[i].lacks += f.lacks
			progress = n.objects.observe(f, op) || progress
		}
		if progress {
			n.progress = op.Return
		}
	}
}

// record stores a node's answer to a request, and reports whether it differs from all earlier ones.
func (v *survey) record(n *surveyed, request int, op *history.Op) (isNew bool) {
	reply := op.Out
	if set, is := reply.(elements); is && v.distinct {
		reply = slices.Compact(append([]int64{}, set.Values...))
	}
	id := answerKey{request, encode(reply)}
	a := n.earlier[id]
	if a == nil {
		a = &answer{first: op, text: id.text}
		n.earlier[id] = a
	}
	a.last = op
	// A node whose answer changes may be catching up, or may forward each read to another peer. With Config.EveryNode, the
	// guarantee R2 already blames such a node for a late stale answer.
	changed := n.answers[request] != nil && n.answers[request] != a
	if changed && v.ledger != nil && (!v.everyNode || a.first != op) {
		v.expectReplicas(len(v.nodes))
	}
	if changed && v.ledger != nil && a.first != op { // a replica with a small share of the reads must not escape by chance
		v.expectReplicas(manyReplicas)
	}
	if request == 0 {
		n.byClient[op.Client] = a
	}
	n.answers[request] = a
	recent := append(n.recent[request], a)
	n.recent[request] = recent[max(len(recent)-v.window, 0):]
	return a.first == op
}

// A trouble is a reason why a node has not recovered: it does not answer, or it is behind another node.
type trouble struct {
	node     *surveyed
	from, to time.Duration // the time in which it was seen without any progress

	failed []*history.Op // if the node does not answer

	ahead   *surveyed // if the node is behind
	request int
}

// trouble returns why a node has not recovered, or nil if its answers show no problem.
func (v *survey) trouble(n *surveyed) *trouble {
	failed := n.states.failed
	if len(failed) == 0 && (v.allRead || v.ledger != nil) {
		failed = n.reads.failed
	}
	if len(failed) > 0 {
		return &trouble{node: n, from: max(failed[0].Call, n.progress), to: failed[len(failed)-1].Return, failed: failed}
	}
	for i, own := range n.answers {
		for _, peer := range v.nodes {
			other := peer.answers[i]
			switch {
			case own == nil || other == nil:
			case v.ledger != nil && own.lacks > other.lacks:
				return &trouble{node: n, from: max(n.progress, other.first.Return), to: own.last.Call, ahead: peer, request: i}
			// Positions may advance even without client requests, so a node only has to reach the lowest position that
			// each peer reported.
			case v.ledger == nil && n.highest < peer.lowest:
				return &trouble{node: n, from: max(n.progress, peer.appeared), to: own.last.Call, ahead: peer}
			}
		}
	}
	return nil
}

// flaky reports whether a possible proxy answers only some of its recent reads, as when one replica behind it hangs.
func (v *survey) flaky(n *surveyed) bool {
	recently := n.lastFailure != nil && n.sinceFailure < v.window
	return v.proxied && !v.everyNode && recently && n.reads.served != nil
}

// complete reports whether a node has answered everything that the survey needs.
func (v *survey) complete(n *surveyed) bool {
	return !slices.Contains(n.answers, nil) && (!v.allRead || n.reads.served != nil)
}

// A dispute is a request to which two nodes, or two replicas behind one node, last gave different answers.
type dispute struct {
	a, b     *answer
	from, to time.Duration // the time in which both nodes repeated their answers; it may be empty
}

// dispute returns the longest-lasting disagreement between two nodes about a request, or nil if the nodes agree.
func (v *survey) dispute(request int) (longest *dispute) {
	var all []*answer
	for _, n := range v.nodes {
		for _, a := range v.current(n, request) {
			if !slices.Contains(all, a) {
				all = append(all, a)
			}
		}
	}
	for i, a := range all {
		for _, b := range all[i+1:] {
			if a.text == b.text {
				continue
			}
			d := &dispute{a, b, max(a.first.Return, b.first.Return), min(a.last.Call, b.last.Call)}
			if longest == nil || d.to-d.from > longest.to-longest.from {
				longest = d
			}
		}
	}
	return longest
}

// current returns the answers to a request that a node may still give.
func (v *survey) current(n *surveyed, request int) []*answer {
	all := slices.Clip(n.recent[request])
	if v.lastOnly {
		return all[max(len(all)-1, 0):]
	}
	if request == 0 && v.proxied {
		all = append(all, n.staleConnections()...)
	}
	return all
}

// staleConnections returns the answers in byClient that lack a write.
func (n *surveyed) staleConnections() (all []*answer) {
	for _, client := range slices.Sorted(maps.Keys(n.byClient)) {
		if a := n.byClient[client]; a.lacks > 0 {
			all = append(all, a)
		}
	}
	return all
}

// byDesign reports whether a node's apparent failure to recover may be normal behavior, because the node is not
// required to answer that kind of request. Without Config.EveryNode, [survey.soleReader] decides that instead.
func (v *survey) byDesign(t *trouble) bool {
	if len(t.failed) == 0 || !v.everyNode {
		return false
	}
	if isState(t.failed[0]) {
		return !t.node.stated
	}
	return !v.allRead
}

// anyByDesign reports whether some node's apparent failure to recover may be normal behavior; see [survey.byDesign].
func (v *survey) anyByDesign() bool {
	return slices.ContainsFunc(v.nodes, func(n *surveyed) bool {
		t := v.trouble(n)
		return t != nil && v.byDesign(t)
	})
}

// anyRefuses reports whether the last read of some node failed.
func (v *survey) anyRefuses() bool {
	return slices.ContainsFunc(v.nodes, func(n *surveyed) bool { return len(n.reads.failed) > 0 })
}
