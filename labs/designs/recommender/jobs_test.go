package recommender

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	r "faultlab/nodes/designs/recommender"
	"faultlab/nodes/raftlog"
)

func TestJobsMustStartWhenDue(t *testing.T) {
	said := func(event any, at time.Duration) history.Event {
		return history.Event{At: at, Node: "a1", Event: event}
	}
	begun := func(position, number int, trainer nodes.ID) r.Recorded {
		return r.Recorded{Position: position, What: "begun", Job: &r.Job{Number: number, Trainer: trainer}}
	}
	leads := said(raftlog.Leads{Group: r.Registry, Term: 1}, 0)
	for what, c := range map[string]struct {
		events []history.Event
		want   history.Verdict
	}{
		"in time":   {[]history.Event{leads, said(begun(1, 1, "b1"), r.JobEvery+soon/2)}, history.Pass},
		"too late":  {[]history.Event{leads, said(begun(1, 1, "b1"), r.JobEvery+2*soon)}, history.Fail},
		"never":     {[]history.Event{leads}, history.Fail},
		"passed on": {[]history.Event{leads, said(begun(1, 1, "b1"), r.JobEvery+soon/2), said(r.Recorded{Position: 2, What: "passed-on", Job: &r.Job{Number: 1, Trainer: "b2"}}, r.JobEvery+2*soon)}, history.Fail},
	} {
		if res := jobsInTime(factsOf(nodes.Topology{}, &history.History{End: 2 * r.JobEvery, Events: c.events, Ops: make([]history.Op, learnable)})); res.Verdict != c.want {
			t.Errorf("%s: got unexpected S10 verdict %v: %s", what, res.Verdict, res.Reason)
		}
	}
}

func TestOfferWithUnknownOutcomeMayIntroduceItsModel(t *testing.T) {
	offer := history.Op{In: r.Offer{Model: worse()}, Outcome: history.Unknown}
	if f := factsOf(nodes.Topology{}, &history.History{Ops: []history.Op{offer}}); f.minds[worse().Hash()] == nil {
		t.Error("the checks do not know the model")
	}
}
