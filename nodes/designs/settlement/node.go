package settlement

import (
	"cmp"
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/internal/nodelog"
	"faultlab/nodes/replicated"
)

// A node is the part of a member that runs outside the shards' groups. It validates client requests, answers those that any
// replica can, and scrubs its disk. Depending on its name, it may instead be the FX engine or a compliance service.
type node struct {
	bug     string
	groups  *replicated.Node
	layout  *Layout
	fx      ed25519.PublicKey // the FX engine's key
	engine  *engine
	office  *office
	service *service // part of engine or office, if this node is one of them
	scrubs  uint64

	fullScrubs []*fullScrub // oldest first
}

// Boot reports damage to the consensus logs and to the node's record of the cluster, before they are rewritten.
func (n *node) Boot(env nodes.Env) {
	n.layout = NewLayout(env.Topology())
	if _, _, _, err := env.Disk().Log(nodelog.Name).Read(); err != nil {
		env.Emit(Damaged{Log: nodelog.Name, How: "unreadable"})
	}
	for _, s := range n.layout.Shards {
		if r := n.replica(s.Name); r != nil {
			r.lookAtConsensus(env)
		}
	}
}

// Start starts the node's service or its scrub timer.
func (n *node) Start(env nodes.Env) {
	if n.layout.FX != "" {
		n.fx = keyOf(n.layout.FX).Public().(ed25519.PublicKey)
	}
	me, _ := env.Topology().Member(env.ID())
	switch {
	case n.layout.FX == env.ID():
		n.engine = newEngine(env, &n.layout.tuning)
		n.service = &n.engine.service
	case n.layout.Compliance[me.Region] == env.ID():
		n.office = &office{region: me.Region, layout: n.layout, service: newService()}
		n.service = &n.office.service
	case slices.Contains(n.layout.Ledger, env.ID()):
		env.After(n.layout.tuning.ScrubInterval, "scrub")
	}
}

// replica returns this node's replica of a shard, or nil if it has none.
func (n *node) replica(shard string) *machine {
	m, _ := n.groups.State(shard).(*machine)
	return m
}

// Receive handles a message.
func (n *node) Receive(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Pay, Reverse, Status, GetBalance, GetQuote, CloseWindow, Plant, Compact, ConfirmExport:
		n.admit(env, m.From, b)
	case Lead:
		n.pass(env, m.From, b.Shard, replicated.HandOver{Group: b.Shard, Node: b.Node})
	case Reconcile:
		n.reconcile(env, m.From)
	case SetRules:
		n.publish(env, m.From, b)
	case GetProof:
		n.local(env, m.From, b.Shard, func(r *machine) any { return r.proof(env, b) })
	case GetStatement:
		n.local(env, m.From, ShardOf(b.Account), func(r *machine) any { return r.statement(env, b) })
	case GetReceipt:
		n.local(env, m.From, ShardOf(b.Client), func(r *machine) any { return r.receipt(env, b) })
	case GetHead:
		n.local(env, m.From, b.Shard, func(r *machine) any { return r.heads(env, b) })
	case GetConsistency:
		n.local(env, m.From, b.Shard, func(r *machine) any { return r.consistency(env, b) })
	case GetEntries:
		n.local(env, m.From, b.Shard, func(r *machine) any { return r.list(env, b) })
	case Flip:
		n.local(env, m.From, b.Shard, func(r *machine) any { return r.flip(env, b) })
	case TakeSnapshot:
		if n.replicaFor(env, m.From, b.Shard) != nil {
			n.groups.SnapshotFor(env, m.From, b.Shard)
		}
	case Scrub:
		n.scrubNow(env, m.From)
	case Service:
		n.serve(env, m.From, b)
	case Fetch:
		if r := n.replica(b.Shard); r != nil {
			r.fetch(env, b, m.From)
		}
	case Fetched:
		if r := n.replica(b.Shard); r != nil {
			r.fetched(env, b, m.From)
		}
	case PriceQuote:
		if n.engine != nil {
			n.engine.price(env, m.From, b)
		}
	case Screen:
		if n.office != nil {
			n.office.screen(env, m.From, b)
		}
	}
}

// Wake handles a timer.
func (n *node) Wake(env nodes.Env, timer string) {
	switch {
	case timer == "scrub":
		n.scrub(env)
	case timer == "full scrub":
		n.continueScrub(env)
	case timer == "rates":
		n.engine.renew(env)
	case strings.HasPrefix(timer, "slow "):
		n.service.release(env, timer)
	}
}

// local answers a request from this node's own replica of a shard.
func (n *node) local(env nodes.Env, client nodes.ID, shard string, answer func(*machine) any) {
	if r := n.replicaFor(env, client, shard); r != nil {
		env.Send(client, answer(r))
	}
}

// replicaFor returns this node's replica of a shard. If there is none, it sends the reason to the client.
func (n *node) replicaFor(env nodes.Env, client nodes.ID, shard string) *machine {
	switch r := n.replica(shard); {
	case r != nil:
		return r
	case n.layout.Shard(shard) == nil:
		env.Send(client, noShard(shard))
	case !slices.Contains(n.layout.Shard(shard).Voters, env.ID()):
		env.Send(client, Refused{Why: fmt.Sprintf("this node has no replica: use one of %v", n.layout.Shard(shard).replicas)})
	default:
		env.Send(client, notRestored(shard))
	}
	return nil
}

func notRestored(shard string) NotYet {
	return NotYet{Why: "this node is restoring its replica of " + shard}
}

// scrub verifies one segment, taking the shards in turn, and requests lost segments. It also continues work that was
// too large for one call, and applies the retention period in the shards that this node leads.
func (n *node) scrub(env nodes.Env) {
	env.After(n.layout.tuning.ScrubInterval, "scrub")
	n.scrubs++
	for i, s := range n.layout.Shards {
		r := n.replica(s.Name)
		if r == nil {
			continue // it is being restored from the other replicas
		}
		if uint64(i) == n.scrubs%uint64(len(n.layout.Shards)) {
			r.scrub(env)
		}
		r.mend(env, r.replicas)
		r.resume(env)
		if r.lead != nil {
			r.lead.retireIdle(env)
			r.lead.retain(env)
		}
	}
}

// serve sets the behaviour of this node's service.
func (n *node) serve(env nodes.Env, client nodes.ID, b Service) {
	n.service.be = b.Be
	env.Reached("settlement: a service was told to be " + b.Be)
	env.Send(client, Done{})
}

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K {
	if len(m) == 0 {
		return nil
	}
	keys := make([]K, 0, len(m))
	for key := range m {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}
