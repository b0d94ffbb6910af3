package analytics

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Tick is the interval at which a node pulls answers from one peer and checks the age of the open window.
const Tick = 500 * time.Millisecond

// WindowLength is how long a window normally stays open. If another region has already closed the window with that
// number, a region closes it after as little as half that time.
const WindowLength = 10 * time.Second

const lasts = int(WindowLength / Tick)

// A node is the unreplicated part of an analytics node. It replaces the user names in uploads with pseudonyms,
// coordinates queries, holds the node's private keys, and stores answers in a warehouse.
type node struct {
	bug    string
	n      *replicated.Node
	region string
	ticks  int

	keyring
	warehouse
	jobs map[task]*job // aggregation jobs; see pairing.go

	window, since int // the region's open window, and the tick at which this node first saw it
	latest        int // the highest open window that any peer has reported
}

// Start loads the keys and the stored answers from disk, and starts the tick timer.
func (x *node) Start(env nodes.Env) {
	me, _ := env.Topology().Member(env.ID())
	x.region = me.Region
	x.keyring.open(env)
	x.warehouse.open(env)
	x.jobs = map[task]*job{}
	env.After(Tick, "tick")
}

func (x *node) state() *region {
	s, _ := x.n.State(x.region).(*region)
	return s
}

// Receive handles a message from a client or from another node.
func (x *node) Receive(env nodes.Env, m nodes.Message) {
	if _, member := env.Topology().Member(m.From); member {
		x.told(env, m)
	} else {
		x.asked(env, m)
	}
}

func (x *node) asked(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Events:
		x.take(env, m.From, b)
	case Shared:
		x.takeShared(env, m.From, b)
	case Ask:
		x.ask(env, m.From, b)
	case Dashboard:
		env.Send(m.From, Answers{x.of(b)})
	case Rekey:
		x.keyring.add(env) // the next tick announces it
		env.Send(m.From, replicated.Done{})
	case Search:
		env.Send(m.From, x.search(env))
	}
}

func (x *node) told(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Verify:
		x.verify(env, b)
	case Prepared:
		x.prepared(env, m.From, b)
	case Pull:
		env.Send(m.From, x.give(b, x.window))
	case Pulled:
		x.latest = max(x.latest, b.Window)
		before := x.seen[m.From]
		x.warehouse.take(m.From, b)
		// A full page means that the peer may have more answers. A duplicate of the reply does not move the position,
		// and so causes no second request.
		if next := x.seen[m.From]; len(b.Answers) == pullMost && next != before {
			env.Send(m.From, next)
		}
	}
}

// take validates an upload of events, and forwards it to the region's group without the user names.
func (x *node) take(env nodes.Env, from nodes.ID, b Events) {
	batch := Batch{ID: b.ID, Events: make([]Counted, len(b.Events))}
	users := make([]string, len(b.Events))
	for i, e := range b.Events {
		kind, _, _ := strings.Cut(e.Metric, "/")
		if e.Bucket < 0 || e.Bucket >= Buckets || kind != "visits" && kind != "health" {
			env.Send(from, replicated.Refused{Why: WhyInvalid})
			return
		}
		users[i] = e.User
		batch.Events[i] = Counted{Metric: e.Metric, Bucket: e.Bucket, Mark: e.Mark}
	}
	x.pass(env, from, batch, users)
}

// takeShared validates an upload of secret-shared reports, and forwards it to the region's group without the user
// names.
func (x *node) takeShared(env nodes.Env, from nodes.ID, b Shared) {
	t := env.Topology()
	if !strings.HasPrefix(b.Metric, "income/") || !slices.Equal(b.To, t.In(x.region)) || len(b.Keys) != len(b.To) || len(b.Boxes) != len(b.To) ||
		!b.describes(len(b.Users)) {
		env.Send(from, replicated.Refused{Why: WhyInvalid})
		return
	}
	batch := Batch{ID: b.ID, Events: make([]Counted, len(b.Users)), Sealed: &b.Sealed}
	for i := range b.Users {
		batch.Events[i].Metric = b.Metric
	}
	x.pass(env, from, batch, b.Users)
}

func (x *node) pass(env nodes.Env, from nodes.ID, b Batch, users []string) {
	s := x.state()
	if s == nil || s.Secret == nil {
		env.Send(from, replicated.NotNow{Why: "this node does not know its region's secret yet"})
		return
	}
	if len(users) == 0 || slices.ContainsFunc(users, func(user string) bool { return !strings.HasPrefix(user, x.region+"/") }) {
		env.Send(from, replicated.Refused{Why: WhyInvalid})
		return
	}
	checkSecret("a region's secret", 32, s.Secret)
	for i, user := range users {
		b.Events[i].Who = number(s.Secret, user)
	}
	if x.bug == keepsNames {
		b.Names = users
	}
	x.n.Pass(env, from, x.region, b)
}

// Wake does the periodic work. It pulls answers from one peer and, when necessary, announces this node's keys, proposes
// the region's secret and closes the open window. Several nodes may propose a secret or close the same window, but only
// the first such request takes effect.
func (x *node) Wake(env nodes.Env, timer string) {
	env.After(Tick, timer)
	x.check()
	x.ticks++
	peers := slices.DeleteFunc(env.Topology().IDs(), func(id nodes.ID) bool { return id == env.ID() })
	peer := peers[x.ticks%len(peers)]
	env.Send(peer, x.seen[peer])
	s := x.state()
	if s == nil {
		return
	}
	if string(bytes.Join(s.Keys[env.ID()], nil)) != string(bytes.Join(x.public(), nil)) {
		x.announce(env)
	}
	if n := s.open().Number; n != x.window {
		x.window, x.since = n, x.ticks
	}
	ignore := func(nodes.Env, any) {}
	if s.Secret == nil {
		secret := make([]byte, 32)
		fill(env.Rand(), secret)
		x.n.Ask(env, x.region, Secret{secret}, ignore)
	}
	if age := x.ticks - x.since; age >= lasts || age >= lasts/2 && x.latest > x.window {
		x.n.Ask(env, x.region, Close{Region: x.region, Window: x.window}, ignore)
	}
}

// announce proposes this node's public keys to the region's group.
func (x *node) announce(env nodes.Env) {
	b := Announce{Node: env.ID(), Keys: x.public()}
	if x.bug == keysInLog {
		for _, k := range x.keys {
			b.Seeds = append(b.Seeds, append([]byte(secretKey), k.seed...))
		}
	}
	x.n.Ask(env, x.region, b, func(nodes.Env, any) {})
}
