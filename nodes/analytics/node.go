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

// WindowLength is how long a window stays open. A region that is behind another one closes it after half that time.
const WindowLength = 10 * time.Second

const lasts = int(WindowLength / Tick)

// A node is what one does beside its part in the groups: it takes events without names, has questions answered, keeps its own key, and
// has a warehouse of answers.
type node struct {
	bug    string
	n      *replicated.Node
	region string
	ticks  int

	keyring
	warehouse
	jobs map[task]*job // see pairing.go

	window, since int // the open one, and when this node first saw it
	latest        int // the latest that any region has open
}

// Start reads what is on disk.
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

// Receive handles a message.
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
		if next := x.seen[m.From]; len(b.Answers) == pullMost && next != before { // there may be more; a copy of an answer asks for none
			env.Send(m.From, next)
		}
	}
}

// take has events counted, without the names of their users.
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

// takeShared has sealed reports kept, without the names of those who sent them.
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

// Wake does what is due. What is asked of the region's log is done once, though several nodes ask.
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

// announce tells the region's log which keys this node has.
func (x *node) announce(env nodes.Env) {
	b := Announce{Node: env.ID(), Keys: x.public()}
	if x.bug == keysInLog {
		for _, k := range x.keys {
			b.Seeds = append(b.Seeds, append([]byte(secretKey), k.seed...))
		}
	}
	x.n.Ask(env, x.region, b, func(nodes.Env, any) {})
}
