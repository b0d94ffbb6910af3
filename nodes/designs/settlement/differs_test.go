package settlement

import (
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A replica whose state has diverged is detected, stopped, and given the others' state. It then has the same entries.
func TestDivergentReplicaIsRepairedFromPeers(t *testing.T) {
	s, all := System(), []*replicated.Node{}
	begin := s.New
	s.New = func(bug string) nodes.Node {
		n := begin(bug).(*replicated.Node)
		all = append(all, n)
		return n
	}
	w := worldOf(t, s, clouds(), "", 1)
	defer w.c.Close()
	end := w.c.Now() + 30*time.Second
	for _, name := range []string{"EU1/c1", "EU1/c2", "EU1/c3", "EU1/c4", "EU1/c5"} {
		w.client(name, end)
	}
	w.run(2 * time.Second)
	w.differs = "l3" // the third member of the topology
	m := all[2].State("EU1").(*machine)
	m.account("EU1/a/EUR").posted += 5
	m.account("EU1/@issue/EUR").posted -= 5
	for w.reached["replicated: a replica was given the state of the others"] == 0 && w.c.Now() < end {
		w.run(time.Second)
	}
	if w.reached["replicated: a replica was given the state of the others"] != 1 {
		t.Fatalf("nobody found out: %v", w.reached)
	}
	w.differs = ""
	w.run(end - w.c.Now() + 5*time.Second)
	w.logs()
	if now := all[2].State("EU1").(*machine); now == m || now.Sum() != all[0].State("EU1").(*machine).Sum() {
		t.Error("the state is still another")
	}
}
