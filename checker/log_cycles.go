package checker

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/internal/plural"
)

// A pollGraph has an edge from each transaction to the senders of the values that it polled. A poll returns only
// committed values, so each of those senders committed before the transaction did.
type pollGraph[V comparable] struct {
	*logState[V]
	ops   []*LogOp[V]
	nodes []pollNode // by position in the history
	path  []int      // the transactions being visited; each one polled a value of the next
}

type pollNode struct {
	visited bool
	depth   int // 1 + its index in the path; 0 if it is not on the path
	latest  int // of this transaction and all that it depends on, the one that was invoked last
	next    int // the first step towards latest
}

// cycles finds G1c: transactions that polled each other's values, directly or through other transactions. A cycle
// may also close through real time, if a poll depends on a send that was invoked after the poll returned. There are no
// write-write edges, because Kafka lets the sends of transactions interleave.
func (s *logState[V]) cycles(ops []*LogOp[V]) {
	if !slices.ContainsFunc(ops, func(l *LogOp[V]) bool { return len(l.Sends) > 0 && len(l.Polls) > 0 }) {
		return
	}
	g := pollGraph[V]{logState: s, ops: ops, nodes: make([]pollNode, len(ops))}
	for i := range ops {
		g.visit(i)
	}
}

func (g *pollGraph[V]) visit(i int) {
	node, all := &g.nodes[i], g.h.Ops
	if node.visited {
		return
	}
	g.path = append(g.path, i)
	*node = pollNode{visited: true, depth: len(g.path), latest: i}
	for _, r := range g.ops[i].Polls {
		v := g.values[r.Value]
		sender := v.called
		if sender < 0 || sender == i || v.resent {
			continue // another anomaly, or the sender is ambiguous
		}
		if depth := g.nodes[sender].depth; depth > 0 {
			g.report(func() []int { return append(slices.Clone(g.path[depth-1:]), sender) },
				"so one of them polled an uncommitted value")
			continue
		}
		g.visit(sender)
		if latest := g.nodes[sender].latest; all[latest].Call > all[node.latest].Call {
			node.latest, node.next = latest, sender
		}
	}
	if node.latest != i && node.latest != node.next && all[i].Return < all[node.latest].Call {
		g.report(func() []int { return g.chain(i) }, "which was invoked after the first poll had returned")
	}
	g.path, node.depth = g.path[:len(g.path)-1], 0
}

// chain returns the transactions from i to its latest dependency.
func (g *pollGraph[V]) chain(i int) []int {
	chain := []int{i}
	for g.nodes[i].latest != i {
		i = g.nodes[i].next
		chain = append(chain, i)
	}
	return chain
}

// report counts one cycle, in which each transaction polled a value sent by the next. Only the first cycle found gets a
// description.
func (g *pollGraph[V]) report(transactions func() []int, conclusion string) {
	if g.counts[CircularRead] > 0 {
		g.counts[CircularRead]++
		return
	}
	const longest = 6 // steps that are printed
	chain := transactions()
	var steps []string
	for k, sender := range chain[1:] {
		if k >= longest-1 && k < len(chain)-2 {
			continue
		}
		polls := g.ops[chain[k]].Polls
		at := slices.IndexFunc(polls, func(r Record[V]) bool { return g.values[r.Value].called == sender })
		step := fmt.Sprintf("polled %v from %s", polls[at].Value, name(&g.h.Ops[sender]))
		if k >= longest {
			step = fmt.Sprintf("leads through %s to one that %s", plural.Count(k-longest+1, "poll"), step)
		}
		steps = append(steps, step)
	}
	g.note(CircularRead, indices(g.h, chain...), "G1c: %s %s, %s",
		name(&g.h.Ops[chain[0]]), strings.Join(steps, ", which "), conclusion)
}
