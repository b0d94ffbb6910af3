package recommender_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/recommender"
	"faultlab/labs/labstest"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	r "faultlab/nodes/designs/recommender"
	"faultlab/nodes/replicated"
)

var trial = labstest.Trial{
	Lab: recommender.Lab(), WithoutEvents: true,
	Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestGuideListsEveryGuaranteeAndBug(t *testing.T) { trial.Guide(t) }

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	always := []string{"S1", "S2", "S3", "S4", "S5", "S7", "S15", "R1"}
	trial.Holds(t, func(id string, c labstest.Case) bool { return c.Nemesis == "none" && slices.Contains(always, id) })
}

// The field Experiment.Name hides the method Name of the embedded Once. A retry must be deduplicated nevertheless.
func TestAnExperimentThatIsSubmittedTwiceStartsOnce(t *testing.T) {
	c, err := sim.Start(nodes.Spec{System: trial.Lab.System, Topology: topology(t), Seed: 1, Observer: deaf{}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	request := r.Experiment{
		Session: "c1", Number: 1, Name: "x1", Variants: []r.Variant{{Name: "a", Buckets: 1}, {Name: "b", Buckets: 1}},
	}
	var replies []any
	for _, at := range []time.Duration{3 * time.Second, 4 * time.Second} {
		c.After(at, func() {
			client := nodes.Member{ID: "u", Region: "A", Zone: "A1"}
			c.Call(client, "a1", request, time.Second, func(reply any, _ bool) { replies = append(replies, reply) })
		})
	}
	if err := c.Run(5 * time.Second); err != nil {
		t.Fatal(err)
	}
	if want := []any{replicated.Done{}, replicated.Done{}}; !slices.Equal(replies, want) {
		t.Errorf("replies: got %+v, want Done twice", replies)
	}
}

func topology(t *testing.T) nodes.Topology {
	t.Helper()
	top, err := trial.Lab.Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	return top
}

type deaf struct{}

func (deaf) Event(time.Duration, nodes.ID, any)  {}
func (deaf) Reached(nodes.ID, string)            {}
func (deaf) Log(time.Duration, nodes.ID, string) {}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	trial.Repeats(t, labs.Options{Seed: 7, Plan: labstest.Plan(t, "trainer")}, "recommender: a job was given to another trainer")
}

// The plan kills the trainer three times, each time before its job is finished.
func TestAnotherTrainerMakesTheSameModel(t *testing.T) {
	run := trial.Do(t, labs.Options{Seed: 1, Plan: labstest.Plan(t, "trainer")})
	if n := run.Reached["recommender: a job was given to another trainer"]; n < 3 {
		t.Errorf("got %d reassigned jobs, want at least 3", n)
	}
	for _, j := range run.Judged {
		if j.Verdict == history.Fail || slices.Contains([]string{"S1", "S4", "R1"}, j.ID) && j.Verdict != history.Pass {
			t.Errorf("%s: got verdict %v (%s), want pass", j.ID, j.Verdict, j.Reason)
		}
	}
}

func TestRunsReachEveryProbe(t *testing.T) {
	trial.Reached(t, "../../../nodes/designs/recommender", map[string]string{
		"replicated: a replica that differed was stopped":         "nothing changes a replica's memory",
		"replicated: a replica was given the state of the others": "nothing changes a replica's memory",
	})
}
