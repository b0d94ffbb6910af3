//go:build unix

package process_test

import (
	"testing"
	"time"

	"faultlab/labs/designs/multimaster"
	"faultlab/nodes"
	"faultlab/nodes/cluster/process"
	"faultlab/nodes/replicated"
)

// An idle cluster sends little but heartbeats, so its traffic shows whether the nodes have read the knob.
func TestNodesInProcessesReadTheKnobsOfTheRun(t *testing.T) {
	t.Setenv("LAB_NODE_ID", "a1") // must not replace the init message, which has the knobs
	lab := multimaster.Lab()
	traffic := func(heartbeat string) float64 {
		topology, err := lab.Topology(0)
		if err == nil {
			topology, err = lab.System.Tuned(topology, map[string]string{replicated.Heartbeat.Name: heartbeat})
		}
		if err != nil {
			t.Fatal(err)
		}
		c, err := process.StartOwn(nodes.Spec{System: lab.System, Topology: topology, Seed: 1, Observer: deaf{}})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if err := c.Run(c.Now() + 2*time.Second); err != nil {
			t.Fatal(err)
		}
		return float64(c.Carried())
	}
	if fast, slow := traffic("25ms"), traffic("100ms"); fast < 1.5*slow {
		t.Errorf("nodes sent %v messages with a heartbeat of 25 ms, and %v with one of 100 ms", fast, slow)
	}
}
