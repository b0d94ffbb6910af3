package replicated_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// An operatedCluster is a simulated cluster whose nodes start as an operator starts them: one at a time, each with its own
// knobs, and without being told whether the cluster is new.
type operatedCluster struct {
	*sim.Cluster
	t        *testing.T
	topology nodes.Topology
	knobs    map[nodes.ID]map[string]int64 // for the next boot of each node
	running  map[nodes.ID]*replicated.Node // of the last boot
	system   nodes.System                  // for the next boots
	lists    map[nodes.ID][]nodes.Member   // for the next boot of each node, if it is not the topology's list
	folders  map[nodes.ID]string           // the data folder for the next boot of each node
	prepare  map[nodes.ID]func(nodes.Disk) // changes a node's folders once, before its next boot
	toldNew  map[nodes.ID]bool             // the nodes whose next boot declares a new cluster

	rejoins int
	seats   map[string]raftlog.Seats // the last change of each group
	leaders map[raftlog.Leads]nodes.ID
	acked   map[string][]int64 // by list
	adds    int64
	logged  map[nodes.ID][]string
}

// operate returns a cluster whose nodes are all down, and have never run.
func operate(t *testing.T, seed uint64, s nodes.System, topology nodes.Topology) *operatedCluster {
	c := &operatedCluster{
		t: t, topology: topology, system: s,
		knobs: map[nodes.ID]map[string]int64{}, running: map[nodes.ID]*replicated.Node{},
		lists: map[nodes.ID][]nodes.Member{}, folders: map[nodes.ID]string{}, prepare: map[nodes.ID]func(nodes.Disk){},
		seats: map[string]raftlog.Seats{}, leaders: map[raftlog.Leads]nodes.ID{}, acked: map[string][]int64{},
		toldNew: map[nodes.ID]bool{}, logged: map[nodes.ID][]string{},
	}
	s.New = func(bug string) nodes.Node { return &operatedNode{Node: c.system.New(bug), c: c} }
	var err error
	c.Cluster, err = sim.Start(nodes.Spec{System: s, Topology: topology, Seed: seed, Observer: c, Recode: true})
	c.must(err)
	c.stop(topology.IDs()...)
	return c
}

type operatedNode struct {
	nodes.Node
	c   *operatedCluster
	env operatedEnv
}

func (n *operatedNode) Start(env nodes.Env) {
	c, id := n.c, env.ID()
	n.env = operatedEnv{Env: env, topology: env.Topology(), folder: c.folders[id], boot: env.Boot()}
	n.env.topology.Knobs = c.knobs[id]
	if list := c.lists[id]; list != nil {
		n.env.topology.Members = list
	}
	if c.toldNew[id] {
		n.env.boot = nodes.New
	} else if env.Boot() != nodes.Restart {
		n.env.boot = nodes.Empty
	}
	delete(c.toldNew, id)
	if prepare := c.prepare[id]; prepare != nil {
		delete(c.prepare, id)
		prepare(env.Disk())
	}
	c.running[id] = n.Node.(*replicated.Node)
	n.Node.Start(n.env)
}

func (n *operatedNode) Receive(_ nodes.Env, m nodes.Message) { n.Node.Receive(n.env, m) }

func (n *operatedNode) Wake(_ nodes.Env, timer string) { n.Node.Wake(n.env, timer) }

type operatedEnv struct {
	nodes.Env
	topology nodes.Topology
	folder   string
	boot     nodes.Boot
}

func (e operatedEnv) Topology() nodes.Topology { return e.topology }

func (e operatedEnv) Boot() nodes.Boot { return e.boot }

func (e operatedEnv) Disk() nodes.Disk { return folder{e.Env.Disk(), e.folder} }

// A folder is the part of a disk whose logs have a prefix.
type folder struct {
	nodes.Disk
	prefix string
}

func (f folder) Log(name string) nodes.Log { return f.Disk.Log(f.prefix + name) }

func (c *operatedCluster) Event(at time.Duration, id nodes.ID, event any) {
	switch e := event.(type) {
	case raftlog.Seats:
		if e.Index > c.seats[e.Group].Index {
			c.seats[e.Group] = e
		}
	case raftlog.Leads:
		term := raftlog.Leads{Group: e.Group, Term: e.Term}
		if other, elected := c.leaders[term]; elected {
			c.t.Errorf("%v: %s and %s both won term %d of group %s", at, other, id, e.Term, e.Group)
		}
		c.leaders[term] = id
	}
}

func (c *operatedCluster) Reached(_ nodes.ID, probe string) {
	if probe == "raft: rejoining without a disk" {
		c.rejoins++
	}
}

func (c *operatedCluster) Log(_ time.Duration, id nodes.ID, line string) {
	c.logged[id] = append(c.logged[id], line)
}

func (c *operatedCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatalf("%v: %v", c.Now(), err)
	}
}

func (c *operatedCluster) run(d time.Duration) {
	c.t.Helper()
	c.must(c.Run(c.Now() + d))
}

func (c *operatedCluster) start(ids ...nodes.ID) {
	for _, id := range ids {
		c.must(c.Boot(c.t.Context(), id))
	}
}

// startNew starts nodes as lab node does with --new-cluster.
func (c *operatedCluster) startNew(ids ...nodes.ID) {
	for _, id := range ids {
		c.toldNew[id] = true
	}
	c.start(ids...)
}

func (c *operatedCluster) stop(ids ...nodes.ID) {
	for _, id := range ids {
		c.must(c.Kill(c.t.Context(), id))
	}
}

func (c *operatedCluster) wipe(ids ...nodes.ID) {
	for _, id := range ids {
		c.must(c.Wipe(c.t.Context(), id))
	}
}

// request repeats a request at a node until it gets a result of type T, for at most d.
func request[T any](c *operatedCluster, to nodes.ID, body any, d time.Duration) (result T, ok bool) {
	c.t.Helper()
	client := nodes.Member{ID: "client", Region: "A", Zone: "A1"}
	for end := c.Now() + d; !ok && c.Now() < end; {
		over := false
		c.Call(client, to, body, time.Second, func(reply any, _ bool) {
			result, ok = reply.(T)
			over = true
		})
		for !over {
			c.run(10 * time.Millisecond)
		}
	}
	return result, ok
}

// add appends a new value to a list through a node, and reports whether that was acknowledged within d.
func (c *operatedCluster) add(to nodes.ID, list string, d time.Duration) bool {
	c.t.Helper()
	c.adds++
	_, ok := request[Added](c, to, Add{Once: replicated.Once{Session: list, Number: uint64(c.adds)}, List: list, Value: c.adds}, d)
	if ok {
		c.acked[list] = append(c.acked[list], c.adds)
	}
	return ok
}

func (c *operatedCluster) mustAdd(to nodes.ID, list string) {
	c.t.Helper()
	if !c.add(to, list, 10*time.Second) {
		c.t.Fatalf("%v: %s does not append to %s", c.Now(), to, list)
	}
}

// mustKeep fails the test unless a node serves a list with all of its acknowledged values.
func (c *operatedCluster) mustKeep(to nodes.ID, list string) {
	c.t.Helper()
	shown, ok := request[Shown](c, to, Show{List: list}, 10*time.Second)
	lost := slices.ContainsFunc(c.acked[list], func(v int64) bool { return !slices.Contains(shown.Values, v) })
	if !ok || lost {
		c.t.Fatalf("%v: %s shows %v for %s (answered: %t), but %v were acknowledged", c.Now(), to, shown.Values, list, ok, c.acked[list])
	}
}

func (c *operatedCluster) mustNotServe(to nodes.ID, list string) {
	c.t.Helper()
	if shown, ok := request[Shown](c, to, Show{List: list}, 10*time.Second); ok {
		c.t.Fatalf("%v: %s shows %v for %s without a quorum that has the log", c.Now(), to, shown.Values, list)
	}
}
