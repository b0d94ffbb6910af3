package multimaster

import (
	"context"
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A reluctant node can be set to withhold its state from other replicas.
type reluctant struct {
	*replicated.Node
	all  map[nodes.ID]*node
	shut *bool
}

func (r reluctant) Start(env nodes.Env) {
	r.all[env.ID()] = r.Beside().(*node)
	r.Node.Start(env)
}

func (r reluctant) Receive(env nodes.Env, m nodes.Message) {
	if _, asked := m.Body.(replicated.GiveState); !asked || !*r.shut {
		r.Node.Receive(env, m)
	}
}

// A replica of A1 with corrupt memory is detected after some entries, whether it leads or follows. It discards its
// state and does not lead until it gets another replica's state, which it then keeps. If all three replicas differ,
// none is stopped.
func TestDivergentReplicaIsDetectedAndStoppedUntilRepaired(t *testing.T) {
	for _, c := range []struct {
		name string
		bad  []nodes.ID
		dies bool // before the repair; its disk is intact
	}{
		{"leader", []nodes.ID{"a1"}, false},
		{"follower", []nodes.ID{"a2"}, false},
		{"follower that dies", []nodes.ID{"a2"}, true},
		{"all", []nodes.ID{"a2", "a3"}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			bad := c.bad
			all, shut := map[nodes.ID]*node{}, true
			s := System()
			begin := s.New
			s.New = func(bug string) nodes.Node { return reluctant{begin(bug).(*replicated.Node), all, &shut} }
			w := worldOf(t, s, "", 1)
			write := func(n int) {
				for i := range n {
					w.ask("a3", time.Second, Op{F: Write, Key: "A1/k", Value: int64(i)})
					w.run(20 * time.Millisecond)
				}
			}
			same := func() bool {
				sum := all["a1"].group("A1").Sum()
				return sum == all["a2"].group("A1").Sum() && sum == all["a3"].group("A1").Sum()
			}
			if w.leaders["A1"] != "a1" {
				t.Fatal("a1 does not lead A1")
			}
			for i, id := range bad {
				all[id].machine("A1").store.put("A1/bad", &cell{value: int64(i + 1)})
			}
			write(2 * checkEvery)
			if len(bad) > 1 {
				if len(w.strays) > 0 {
					t.Errorf("%v were stopped, though nobody knows who is right", w.strays)
				}
				return
			}
			if !slices.Equal(w.strays, bad) {
				t.Fatalf("found to differ: %v", w.strays)
			}
			if all[bad[0]].machine("A1") != nil || w.leaders["A1"] == bad[0] {
				t.Errorf("it has state, or leads: the leader is %s", w.leaders["A1"])
			}
			if got := w.read("A1/k", "A1/bad"); got[0].Int != 2*checkEvery-1 || got[1].Int != 0 {
				t.Errorf("read without it: %v", got)
			}
			die := func() {
				must(t, w.c.PowerLoss(context.Background(), bad))
				must(t, w.c.Boot(context.Background(), bad[0]))
			}
			if c.dies {
				w.c.Call(home, bad[0], Compact{"A1"}, time.Second, func(any, bool) {}) // it has nothing to keep
				w.run(100 * time.Millisecond)
				die()
			}
			shut = c.dies
			write(5)
			w.run(time.Second)
			if all[bad[0]].machine("A1") == nil || !same() {
				t.Error("it was not repaired")
			}
			die()
			write(2 * checkEvery)
			w.run(time.Second)
			if !same() || len(w.strays) > 1 {
				t.Errorf("after a power loss it has another state again; found to differ: %v", w.strays)
			}
		})
	}
}

func TestFlipInIdleSessionIsDetected(t *testing.T) {
	w := newWorld(t, "")
	w.expect("a1", Txn{"idle", 1, writes(0, 1, 1)}, TxnOK{})
	w.run(time.Second)
	w.expect("a2", Flip{Key: numbered(0), Session: "idle"}, Done{})
	for range 2 * replicated.CompareEvery * digestEvery {
		w.expect("a1", w.txn(writes(1, 1, 1)...), TxnOK{})
	}
	if len(w.strays) != 1 || w.strays[0] != "a2" {
		t.Errorf("diverged replicas: %v", w.strays)
	}
}
