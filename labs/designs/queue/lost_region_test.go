package queue_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
)

// A removalFilter is a node that answers RemoveRegion itself, and without any effect.
type removalFilter struct {
	nodes.Node
	reply any
}

func (n removalFilter) Receive(env nodes.Env, m nodes.Message) {
	if _, removes := m.Body.(q.RemoveRegion); removes {
		env.Send(m.From, n.reply)
	} else {
		n.Node.Receive(env, m)
	}
}

func TestQueueMustDropRecordsAfterTheRemovalOfALostRegion(t *testing.T) {
	for name, c := range map[string]struct {
		reply any
		fails []string
	}{
		"correct":         {},
		"without effect":  {q.Done{}, []string{"Q29"}},
		"never completes": {q.NotYet{}, []string{"Q20"}},
	} {
		t.Run(name, func(t *testing.T) {
			x := trial
			if c.reply != nil {
				create := x.Lab.System.New
				x.Lab.System.New = func(bug string) nodes.Node { return removalFilter{create(bug), c.reply} }
			}
			loss := nemesis.Fault{Kind: "kill", Nodes: []nodes.ID{"a1", "a2", "a3"}, For: time.Second, Permanent: true}
			o := labs.Options{Seed: 1, Time: 30 * time.Second, Plan: nemesis.Schedule{loss},
				Settings: labs.NewSettings(map[string]string{"retention": "10s", "clock-step": "1s"})}
			run := x.Do(t, o)
			var fails []string
			for _, j := range run.Judged {
				if j.Verdict == history.Fail {
					fails = append(fails, j.ID)
				}
			}
			if !slices.Equal(fails, c.fails) || c.fails == nil && run.Verdict != history.Pass {
				t.Errorf("the run is %v (%s), and violates %v; want %v", run.Verdict, run.Reason, fails, c.fails)
			}
		})
	}
}
