package workload

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/wire"
)

// A memoryStore implements every workload correctly. It returns values in the forms that real drivers use.
type memoryStore struct {
	registers map[int64]int64
	lists     map[int64][]int64 // the set, the log and the queue have the key 0
	balances  []int64
	count     int64 // the counter, the last id, or the last token
	fence     int64
	owner     string
	expires   time.Duration
	feed      memoryFeed
	leases    map[int64]time.Duration // when each lease expires
}

func newMemoryStore() *memoryStore {
	return &memoryStore{
		registers: map[int64]int64{}, lists: map[int64][]int64{}, balances: []int64{100, 100, 100, 100, 100},
		leases: map[int64]time.Duration{},
	}
}

func (m *memoryStore) clone() *memoryStore {
	c := *m
	c.leases = maps.Clone(m.leases)
	c.registers, c.balances, c.lists = maps.Clone(m.registers), slices.Clone(m.balances), map[int64][]int64{}
	c.feed.events = slices.Clone(m.feed.events)
	for key, list := range m.lists {
		c.lists[key] = slices.Clone(list)
	}
	return &c
}

// An invocation is a request as a client receives it.
type invocation struct {
	function string // with the workload: "set read"
	now      time.Duration

	Key, Value, Old, New, Delta, Source, Target, Amount, TTL, Token int64
	After, Revision                                                 int64
	ID                                                              int64
	Owner                                                           string
	Steps                                                           [][3]any
}

func (m *memoryStore) register(key int64) any {
	if value, ok := m.registers[key]; ok {
		return fmt.Sprint(value)
	}
	return nil
}

func (m *memoryStore) apply(in invocation) any {
	switch in.function {
	case "lin-kv read":
		return m.register(in.Key)
	case "lin-kv write":
		m.registers[in.Key] = in.Value
	case "lin-kv cas":
		if m.registers[in.Key] != in.Old {
			return 0
		}
		m.registers[in.Key] = in.New
		return 1
	case "set add", "log append", "queue enqueue":
		m.lists[0] = append(m.lists[0], in.Value)
	case "set read":
		values := slices.Clone(m.lists[0])
		slices.Reverse(values)
		return values
	case "log read":
		return m.lists[0]
	case "queue dequeue":
		if list := m.lists[0]; len(list) > 0 {
			m.lists[0] = list[1:]
			return list[0]
		}
	case "counter add":
		m.count += in.Delta
	case "counter read":
		return fmt.Sprintf("%d.00", m.count)
	case "bank transfer":
		if m.balances[in.Source] < in.Amount {
			return false
		}
		m.balances[in.Source] -= in.Amount
		m.balances[in.Target] += in.Amount
	case "bank read":
		return m.balances
	case "txn-list-append txn", "txn-rw-register txn":
		return m.transact(in)
	case "lock acquire":
		if m.owner == "" || in.now >= m.expires {
			m.owner, m.expires = in.Owner, in.now+time.Duration(in.TTL)*time.Second
			m.count++
			return m.count
		}
	case "lock extend":
		if m.owner != in.Owner || in.now >= m.expires {
			return false
		}
		m.expires = in.now + time.Duration(in.TTL)*time.Second
		return true
	case "lock release":
		if m.owner == in.Owner {
			m.owner = ""
		}
	case "lock use":
		m.fence = max(m.fence, in.Token)
		return in.Token == m.fence
	case "watch write", "watch delete", "watch compact", "watch watch":
		return m.feed.apply(in)
	case "ttl grant", "ttl renew", "ttl revoke", "ttl alive":
		return m.applyToLease(in)
	case "unique-ids generate":
		m.count++
		return 1<<60 + m.count
	}
	return nil
}

func (m *memoryStore) transact(in invocation) any {
	steps := slices.Clone(in.Steps)
	for i, s := range steps {
		switch key := int64(s[1].(float64)); {
		case s[0] == "append":
			m.lists[key] = append(m.lists[key], int64(s[2].(float64)))
		case s[0] == "w":
			m.registers[key] = int64(s[2].(float64))
		case strings.Contains(in.function, "list"):
			steps[i][2] = slices.Clone(m.lists[key])
		default:
			steps[i][2] = m.register(key)
		}
	}
	return steps
}

// A testCall is a request with the node that received it.
type testCall struct {
	invocation
	client nodes.ID
	node   nodes.ID
	writes bool // the request may change the store
	bytes  int  // the length of its longest padded value
}

// A behavior is a system under test. It returns a value, a wire.Error, or noReply.
type behavior func(testCall) any

type noReply struct{}

func correct() behavior {
	m := newMemoryStore()
	return func(c testCall) any { return m.apply(c.invocation) }
}

// testNode passes each request through the JSON that a client would see.
type testNode struct {
	id       nodes.ID
	workload Workload
	behavior behavior
	start    *time.Time // of the run; all nodes share it
}

func (n *testNode) Start(env nodes.Env) {
	n.id = env.ID()
	if n.start.IsZero() {
		*n.start = env.Now()
	}
}

func (n *testNode) Wake(nodes.Env, string) {}

var paddedValue = regexp.MustCompile(`"0\d+"`)

func (n *testNode) Receive(env nodes.Env, m nodes.Message) {
	name, args := n.workload.RequestIn(env.Topology(), m.Body)
	c := testCall{client: m.From, node: n.id, writes: name != "read" && name != "watch" && name != "alive"}
	args = paddedValue.ReplaceAllFunc(args, func(quoted []byte) []byte {
		c.bytes = max(c.bytes, len(quoted)-2)
		return bytes.Trim(bytes.TrimLeft(quoted, `"0`), `"`)
	})
	if err := json.Unmarshal(args, &c.invocation); err != nil {
		panic(err)
	}
	if name == "txn" {
		c.writes = slices.ContainsFunc(c.Steps, func(s [3]any) bool { return s[0] != "r" })
	}
	c.function, c.now = n.workload.Name+" "+name, env.Now().Sub(*n.start)
	switch value := n.behavior(c).(type) {
	case noReply:
	case wire.Error:
		env.Send(m.From, value)
	default:
		reply, err := n.workload.Reply(m.Body, json.RawMessage(encode(value)))
		if err != nil {
			panic(err)
		}
		env.Send(m.From, reply)
	}
}

// A trial is one simulated run. It has 1 s of warm-up, and its faults end at 13 s.
type trial struct {
	workload string
	behavior behavior
	config   Config
	options  labs.Options
}

const healed = 13 * time.Second

func (tr trial) lab(t *testing.T) labs.Lab {
	t.Helper()
	w, ok := Named(tr.workload)
	if !ok {
		t.Fatalf("no workload %s", tr.workload)
	}
	c := tr.config
	if c.EveryNode {
		w = w.OnEveryNode()
	}
	c.Nodes, c.Timeout, c.RecoverWithin = []nodes.ID{"n1", "n2", "n3"}, time.Second, 10*time.Second
	if c.Defined == nil {
		for _, f := range w.Functions {
			c.Defined = append(c.Defined, f.Name)
		}
	}
	if err := w.Validate(c); err != nil {
		t.Fatal(err)
	}
	var start time.Time
	lab := labs.Lab{
		Name: w.Name,
		System: nodes.System{Name: w.Name, Bodies: w.Bodies, Knobs: w.Knobs(c), New: func(string) nodes.Node {
			return &testNode{workload: w, behavior: tr.behavior, start: &start}
		}},
		Topology: func(int) (topology nodes.Topology, _ error) {
			for _, id := range c.Nodes {
				topology.Members = append(topology.Members, nodes.Member{ID: id, Region: "here", Zone: string(id)})
			}
			return topology, nil
		},
		Ground: func(topology nodes.Topology) nemesis.Ground { return nemesis.Ground{Topology: topology} },
		Workload: func(topology nodes.Topology, r *rand.Rand) labs.Workload {
			c := c
			c.Knobs = topology.Knobs
			return w.New(c, r)
		},
		Defaults: labs.Defaults{Clients: 6, Rate: 100, WarmUp: time.Second, Calm: 15 * time.Second},
	}
	w.Complete(&lab, c)
	return lab
}

func (tr trial) run(t *testing.T) *labs.Run {
	t.Helper()
	o := tr.options
	o.Time, o.On = healed-time.Second, "sim"
	o.Start = func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) }
	if o.Nemesis == nil && o.Plan == nil {
		o.Nemesis = []string{"none"}
	}
	run, err := labs.Do(context.Background(), tr.lab(t), o)
	if err != nil {
		t.Fatal(err)
	}
	if len(run.Broken) > 0 || len(run.Unfit) > 0 {
		t.Fatal(run.Reason)
	}
	return run
}

// expect checks the verdict of one guarantee, and that its reason contains a text.
func expect(t *testing.T, run *labs.Run, id string, want history.Verdict, text string) {
	t.Helper()
	i := slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == id })
	if i < 0 {
		t.Fatalf("no guarantee %s", id)
	}
	j := run.Judged[i]
	t.Logf("%s %s: %s", id, j.Verdict, j.Reason)
	if j.Verdict != want || !strings.Contains(j.Reason, text) {
		t.Errorf("%s: want %s with %q", id, want, text)
	}
}

func expectPass(t *testing.T, run *labs.Run) {
	t.Helper()
	if run.Verdict == history.Pass {
		return
	}
	t.Errorf("seed %d: verdict %s: %s", run.Options.Seed, run.Verdict, run.Reason)
	for _, j := range run.Judged {
		t.Logf("%s %s: %s", j.ID, j.Verdict, j.Reason)
	}
}

// eachWorkload runs a subtest for each workload, or for each that stores data.
func eachWorkload(t *testing.T, storing bool, test func(t *testing.T, name string)) {
	for _, d := range definitions() {
		if !storing || d.ledger != nil || d.drains {
			t.Run(d.name, func(t *testing.T) { test(t, d.name) })
		}
	}
}
