package nodeprocess

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/settlement"
	"faultlab/nodes"
	"faultlab/nodes/host"
	ledger "faultlab/nodes/settlement"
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
		init, _ := Options{id: "l1", knobs: knobs}.initMessage(lab, "7000")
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
