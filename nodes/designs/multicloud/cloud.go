package multicloud

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	cloudTick   = 500 * time.Millisecond
	listsEach   = 4  // ticks between refreshes of the listing of aws, which thus lags by up to 2 s
	losesEach   = 12 // a reply is lost with probability 1/losesEach
	busyEach    = 40 // a call is throttled with probability 1/busyEach
	makesLeast  = 400 * time.Millisecond
	makesSpread = 1200 * time.Millisecond
)

// Quotas holds the maximum number of instances in each cloud. The quota of gcp fills first.
var Quotas = map[string]int{"aws": 26, "azure": 60, "gcp": 14}

// A cloud simulates one provider: its API, and the machines that it runs. It stores its instances on disk.
type cloud struct {
	name string
	n    *replicated.Node
	disk
	instances []Instance // in the order of creation, which at aws is also the order of their names
	listed    []Instance // the lagging copy of instances from which aws serves listings
	overQuota map[string]bool
	troubles  map[string]bool
	ticks     int
	asking    bool // a Work request is in progress
}

// An Instance is a machine, a bucket or an address at a provider.
type Instance struct {
	Name  string `json:"name"`
	Tag   string `json:"tag"`
	Kind  string `json:"kind"`
	Size  int    `json:"size"`
	Ready bool   `json:"ready,omitempty"`
}

func newCloud(name string, n *replicated.Node) *cloud {
	return &cloud{name: name, n: n, overQuota: map[string]bool{}, troubles: map[string]bool{}}
}

// Start recovers the provider's instances from disk, and resumes the creation of those that are not ready.
func (c *cloud) Start(env nodes.Env) {
	c.recover(env)
	c.listed = slices.Clone(c.instances)
	env.Emit(Has{c.name, slices.Clone(c.instances), slices.Clone(c.strays)})
	for _, i := range c.instances {
		if !i.Ready {
			c.begin(env, i.Name)
		}
	}
	env.After(cloudTick, "tick")
}

func (c *cloud) begin(env nodes.Env, name string) {
	env.After(makesLeast+time.Duration(env.Rand().Int64N(int64(makesSpread))), "ready "+name)
}

// Receive handles an API call, an admin request or a Get, which it forwards to the control nodes. It ignores API calls
// during an outage. Otherwise it throttles some calls, and drops some replies, at random.
func (c *cloud) Receive(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Get:
		c.n.Pass(env, m.From, group, b)
		return
	case Trouble:
		c.troubles[b.What] = b.On
		env.Send(m.From, replicated.Done{})
		return
	case Stray:
		env.Send(m.From, c.stray(env, b))
		return
	}
	if c.troubles["outage"] {
		return
	}
	env.Reached("multicloud: a provider was called")
	busy := env.Rand().IntN(busyEach) == 0 || c.troubles["throttle"] && env.Rand().IntN(4) > 0
	serve := map[string]func(nodes.Env, any, bool) any{"aws": c.serveAWS, "azure": c.serveAzure, "gcp": c.serveGCP}[c.name]
	reply := serve(env, m.Body, busy)
	if reply != nil && env.Rand().IntN(losesEach) > 0 {
		env.Send(m.From, reply)
	}
}

// stray deletes the first ready instance, as a person might do by hand. It returns NotYet if no instance is ready.
func (c *cloud) stray(env nodes.Env, b Stray) any {
	if slices.ContainsFunc(c.strays, func(s Strayed) bool { return s.ID == b.ID }) {
		return replicated.Done{}
	}
	for _, i := range c.instances {
		if i.Ready {
			s := Strayed{b.ID, i.Name}
			c.strays = append(c.strays, s)
			c.remove(env, record{Dropped: s.Name, Stray: &s}, "stray")
			return replicated.Done{}
		}
	}
	return replicated.NotYet{Why: "nothing runs here"}
}

// Wake handles a timer: an instance becomes ready, an instance or a token expires, or the provider ticks.
func (c *cloud) Wake(env nodes.Env, timer string) {
	switch what, name, _ := strings.Cut(timer, " "); what {
	case "ready":
		if i := c.find(name); i != nil {
			i.Ready = true
			c.keep(env, record{Instance: i})
		}
	case "term":
		c.drop(env, name, "term")
	case "token":
		c.tokens = slices.DeleteFunc(c.tokens, func(t token) bool { return t.ID == name })
	default:
		env.After(cloudTick, timer)
		if c.ticks++; c.ticks%listsEach == 0 {
			c.listed = slices.Clone(c.instances)
		}
		c.work(env)
	}
}

// work polls the control nodes for work, with one request for all ready machines of this cloud. It does nothing while
// the previous request is in progress.
func (c *cloud) work(env nodes.Env) {
	w := Work{Cloud: c.name}
	for _, i := range c.instances {
		if i.Ready && i.Kind == "machine" {
			w.Machines = append(w.Machines, KeyOf(i.Tag))
		}
	}
	if len(w.Machines) == 0 || c.asking {
		return
	}
	c.asking = true
	c.n.Ask(env, group, w, func(nodes.Env, any) { c.asking = false })
}

func (c *cloud) find(name string) *Instance {
	if i := slices.IndexFunc(c.instances, func(i Instance) bool { return i.Name == name }); i >= 0 {
		return &c.instances[i]
	}
	return nil
}

func (c *cloud) newName() string {
	c.names++
	return fmt.Sprintf("i-%06d", c.names)
}

// add starts to create an instance, and returns false if the quota is full. It writes the instance and its idempotency
// token to disk in one record.
func (c *cloud) add(env nodes.Env, i Instance, t token) bool {
	quota := Quotas[c.name]
	if c.troubles["quota"] {
		quota /= 2
	}
	if len(c.instances) >= quota {
		return false
	}
	c.instances = append(c.instances, i)
	r := record{Instance: &i, Names: c.names}
	if t.ID != "" {
		c.learn(t)
		r.Token = &t
	}
	c.keep(env, r)
	env.Emit(Alive{c.name, i})
	c.begin(env, i.Name)
	return true
}

// drop deletes the named instance, if it exists.
func (c *cloud) drop(env nodes.Env, name, why string) {
	if c.find(name) != nil {
		c.remove(env, record{Dropped: name}, why)
	}
}

func (c *cloud) remove(env nodes.Env, r record, why string) {
	c.instances = slices.DeleteFunc(c.instances, func(i Instance) bool { return i.Name == r.Dropped })
	c.keep(env, r)
	env.Emit(Died{c.name, r.Dropped, why})
}
