package edge

import (
	"testing"
	"time"

	"faultlab/labs/internal/figures"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	p "faultlab/nodes/designs/edge"
	"faultlab/nodes/replicated"
)

// A user is a test client that sends requests directly to the PoPs of a simulated cluster.
type user struct {
	t *testing.T
	c *sim.Cluster
	nodes.Member
}

type deaf struct{}

func (deaf) Event(time.Duration, nodes.ID, any)  {}
func (deaf) Reached(nodes.ID, string)            {}
func (deaf) Log(time.Duration, nodes.ID, string) {}

// newUser starts a cluster, deploys a release for the tenant t1, and returns a user in region A.
func newUser(t *testing.T) *user {
	t.Helper()
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	c, err := sim.Start(nodes.Spec{System: p.System(), Topology: top, Seed: 1, Observer: deaf{}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	u := &user{t, c, nodes.Member{ID: "u", Region: "A", Zone: "A1"}}
	u.run(3 * time.Second)
	if out, _ := u.ask("a1", p.Deploy{Tenant: "t1", ID: "u:1", Wasm: module(fails), Test: "test"}); out != (p.Deployed{Version: 1}) {
		t.Fatalf("deployment: got %v, want version 1", out)
	}
	u.run(time.Second)
	return u
}

func (u *user) run(d time.Duration) {
	u.t.Helper()
	if err := u.c.Run(u.c.Now() + d); err != nil {
		u.t.Fatal(err)
	}
}

// ask sends a request to a PoP, and returns the reply and its latency.
func (u *user) ask(pop nodes.ID, body any) (out any, took time.Duration) {
	u.t.Helper()
	from, done := u.c.Now(), false
	u.c.Call(u.Member, pop, body, 3*time.Second, func(reply any, _ bool) { out, took, done = reply, u.c.Now()-from, true })
	for !done {
		u.run(100 * time.Microsecond)
	}
	return out, took
}

func TestFullPoPForwardsRequest(t *testing.T) {
	u := newUser(t)
	for range 6 {
		u.c.Call(u.Member, "a1", p.Invoke{Tenant: "t1", ID: "u:2", Body: "s"}, time.Second, func(any, bool) {})
	}
	u.run(time.Millisecond)
	if out, took := u.ask("a1", p.Invoke{Tenant: "t1", ID: "u:3", Body: "hi"}); out.(p.Returned).Pop == "a1" || took > 5*time.Millisecond {
		t.Errorf("request to the full PoP a1: got %v after %s, want a reply from another PoP within 5ms", out, took)
	}
}

func TestARollbackAndADeploymentMayHaveTheSameID(t *testing.T) {
	u := newUser(t)
	for i, want := range []any{p.Deployed{Version: 2}, replicated.Done{}, replicated.Done{}, p.Deployed{Version: 5}, p.Deployed{Version: 2}} {
		body := []any{
			p.Deploy{Tenant: "t1", ID: "u:2", Wasm: module(fails), Test: "test"}, p.Rollback{Tenant: "t1", ID: "u:2"},
			p.Rollback{Tenant: "t1", ID: "u:3"}, p.Deploy{Tenant: "t1", ID: "u:3", Wasm: module(fails), Test: "test"},
			p.Deploy{Tenant: "t1", ID: "u:2", Wasm: module(fails), Test: "test"},
		}[i]
		if out, _ := u.ask("a1", body); out != want {
			t.Errorf("request %d: got %+v, want %+v", i+1, out, want)
		}
	}
}

func TestFigures(t *testing.T) {
	figures.Measure(t)
	u := newUser(t)
	middle := func(what string, times int, f func(i uint64) time.Duration) {
		var all []time.Duration
		for i := range times {
			all = append(all, f(uint64(i)+10))
		}
		figures.Log(t, what, all)
	}
	id := func(i uint64) string { return string(nodes.Request("u", i)) }
	middle("a value read at the PoP", 99, func(uint64) time.Duration {
		_, took := u.ask("a1", p.KVGet{Tenant: "t1", Key: "k"})
		return took
	})
	middle("a guest's answer", 99, func(i uint64) time.Duration {
		out, took := u.ask("a1", p.Invoke{Tenant: "t1", ID: id(i), Body: "hello, world"})
		if i == 10 {
			t.Logf("it takes %d steps", out.(p.Returned).Steps)
		}
		return took
	})
	for _, object := range []string{"o1", "o2", "o3", "o4", "o5"} {
		middle("a call to an object in "+p.Home([]string{"A", "B", "C"}, "t1/"+object), 33, func(i uint64) time.Duration {
			_, took := u.ask("a1", p.Call{Tenant: "t1", Object: object, ID: id(i), Method: "add", Arg: 1})
			return took
		})
	}
	middle("a put", 33, func(i uint64) time.Duration {
		_, took := u.ask("a1", p.KVPut{Tenant: "t1", Key: "k", Value: id(i)})
		return took
	})
	middle("a put from then on until every PoP shows it", 33, func(i uint64) time.Duration {
		out, _ := u.ask("a1", p.KVPut{Tenant: "t1", Key: "k", Value: id(i)})
		from := u.c.Now()
		defer func(at nodes.Member) { u.Member = at }(u.Member)
		top, _ := topology(0)
		for _, pop := range p.Pops(top) {
			u.Member, _ = top.Member(pop)
			for u.ID = "u"; ; {
				if got, _ := u.ask(pop, p.KVGet{Tenant: "t1", Key: "k"}); got.(p.Got).Index >= out.(p.Put).Index {
					break
				}
			}
		}
		return u.c.Now() - from
	})
	middle("a deployment", 9, func(i uint64) time.Duration {
		_, took := u.ask("a1", p.Deploy{Tenant: "t1", ID: id(i), Wasm: module(fails), Test: "test"})
		return took
	})
	carried := u.c.Carried()
	u.run(10 * time.Second)
	t.Logf("messages between nodes a second when nobody asks: %d", (u.c.Carried()-carried)/10)
}
