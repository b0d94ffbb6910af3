package nodeprocess

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"strings"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	ledger "faultlab/nodes/designs/settlement"
)

// A periodReader is a node that only reads the ledger's retention period.
type periodReader struct {
	nodes.Node
	period time.Duration
}

func (r *periodReader) Start(env nodes.Env) {
	r.period = ledger.TuningOf(env.Topology()).RetentionPeriod
}

func TestLedgerKeepsEntriesForADayOutsideRuns(t *testing.T) {
	lab := settlement.Lab()
	check := func(want time.Duration, init *host.Init, input string) {
		t.Helper()
		system, node := lab.System, new(periodReader)
		system.New = func(string) nodes.Node { return node }
		h, err := host.New(host.Config{System: system, Dir: t.TempDir(), Out: io.Discard, Init: init})
		if err == nil {
			replies, out := io.Pipe()
			go io.Copy(io.Discard, replies)
			err = h.Run(t.Context(), host.NewStdio(strings.NewReader(input), out))
		}
		if node.period != want {
			t.Errorf("the period is %v, want %v (%v)", node.period, want, err)
		}
	}
	check(24*time.Hour, nil, fmt.Sprintln(
		`{"src":"lab","dest":"l1","body":{"type":"init","msg_id":1,"node_id":"l1","node_ids":["l1"]}}`))
	for want, knobs := range map[time.Duration]map[string]string{
		24 * time.Hour:   nil,
		20 * time.Second: {"retention-period": "20s"},
		720 * time.Hour:  {"retention-period": "720h"},
	} {
		options := Options{id: "l1", knobs: knobs}
		init, _ := options.initMessage(lab, "7000")
		complete, _ := options.completion(lab)
		if err := complete(init); err != nil {
			t.Fatal(err)
		}
		check(want, init, "")
	}
	var ofRun nodes.Topology
	start := func(spec nodes.Spec) (labs.Cluster, error) {
		ofRun = spec.Topology
		return nil, errors.New("the test needs only the topology")
	}
	labs.Do(t.Context(), lab, labs.Options{Real: true, Knobs: labs.KnobsDefault, Start: start})
	check(20*time.Second, &host.Init{NodeID: "l1", Topology: &ofRun}, "")
}

func TestInitWithoutTopologyGetsThatOfTheLab(t *testing.T) {
	lab := queue.Lab()
	plain, _ := Options{stdio: true}.completion(lab)
	tuned, _ := Options{stdio: true, bug: "ack-before-quorum", knobs: map[string]string{"max-shards": "5"}}.completion(lab)
	for _, size := range []int{9, 12} {
		want, _ := lab.Topology(size)
		init := host.Init{NodeIDs: want.IDs()}
		if err := plain(&init); err != nil || !reflect.DeepEqual(init.Topology, &want) {
			t.Errorf("%d nodes get %v (%v), want %v", size, init.Topology, err, want)
		}
		init.Topology = nil
		if err := tuned(&init); err != nil || init.Topology.Knobs["max-shards"] != 5 || init.Bug != "ack-before-quorum" {
			t.Errorf("%d nodes get %+v (%v), which lacks a flag", size, init, err)
		}
	}
	other := host.Init{NodeIDs: []nodes.ID{"n1"}}
	if err := plain(&other); err != nil || other.Topology != nil {
		t.Errorf("other nodes get %v (%v), want no topology", other.Topology, err)
	}
	if err := tuned(&other); err == nil {
		t.Error("--set is ignored for other nodes")
	}
	given := host.Init{Topology: &nodes.Topology{Knobs: map[string]int64{"split-rate": 10, "max-shards": 9}}}
	if err := tuned(&given); err != nil || !maps.Equal(given.Topology.Knobs, map[string]int64{"split-rate": 10, "max-shards": 5}) {
		t.Errorf("a given topology becomes %v (%v)", given.Topology, err)
	}
}
