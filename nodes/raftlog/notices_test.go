package raftlog_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/raftlog"
)

// An operatedHost gives its node an Env that takes notices, as that of a real node does.
type operatedHost struct {
	*host
	log *strings.Builder
}

type operatedEnv struct {
	nodes.Env
	log *strings.Builder
}

func (e operatedEnv) Noticef(format string, args ...any) { fmt.Fprintf(e.log, format+"\n", args...) }

func (h operatedHost) Receive(env nodes.Env, m nodes.Message) {
	h.host.Receive(operatedEnv{env, h.log}, m)
}
func (h operatedHost) Wake(env nodes.Env, timer string) { h.host.Wake(operatedEnv{env, h.log}, timer) }

func TestRealNodeLogsElectionsSnapshotsAndMembers(t *testing.T) {
	var log strings.Builder
	topology := nodes.Topology{Members: []nodes.Member{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}}}
	system := nodes.System{Name: "list", Bodies: bodies, New: func(string) nodes.Node {
		return operatedHost{&host{cfg: raftlog.Config{Name: "g", Voters: topology.IDs(), Tick: tick, Election: election}}, &log}
	}}
	c, err := sim.Start(nodes.Spec{System: system, Topology: topology, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, request := range []any{Show{}, Move{To: "n3"}, Cut{}, Change{Do: "remove", ID: "n3"}} {
		for _, id := range topology.IDs() {
			c.Call(nodes.Member{ID: "c1"}, id, request, time.Second, func(any, bool) {})
		}
		if err := c.Run(c.Now() + 5*time.Second); err != nil {
			t.Fatal(err)
		}
	}
	for _, want := range []string{"was elected leader", "n3 is the leader", "took a snapshot", "voters [n1 n2]", "stepped down"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("the log lacks %q:\n%s", want, &log)
		}
	}
}
