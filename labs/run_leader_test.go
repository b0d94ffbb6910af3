package labs

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// A stoppedClock is a cluster of which only Now may be called.
type stoppedClock struct{ Cluster }

func (stoppedClock) Now() time.Duration { return 0 }

func newLeaderPoll() *leaderPoll {
	e := &engine{cluster: stoppedClock{}, h: &history.History{}}
	e.ground.Topology.Members = []nodes.Member{{ID: "a"}, {ID: "b"}}
	return &leaderPoll{e: e, failure: map[nodes.ID]string{}}
}

func TestTheLeaderIsTheNewestClaimantThatReplies(t *testing.T) {
	p, yes, no := newLeaderPoll(), IsLeaderOK{Leader: true}, IsLeaderOK{}
	for i, step := range []struct {
		node   nodes.ID
		reply  any
		leader string
		events int
	}{
		{"a", yes, "a", 1},
		{"b", no, "a", 1},
		{"a", yes, "a", 1},
		{"a", nil, "", 2}, // paused
		{"b", yes, "b", 3},
		{"a", yes, "b", 4}, // resumed, and not yet aware that it was deposed
		{"a", no, "b", 5},
		{"a", yes, "a", 6}, // elected again
	} {
		p.note(step.node, step.reply)
		if got := strings.Join(names(p.leader()), ""); got != step.leader || len(p.e.h.Events) != step.events {
			t.Fatalf("step %d: leader %q after %d events; want %q after %d",
				i, got, len(p.e.h.Events), step.leader, step.events)
		}
	}
}

func TestAFaultThatFindsNoLeaderShowsTheErrorOfTheQuery(t *testing.T) {
	p := newLeaderPoll()
	p.note("b", wire.Error{Code: wire.Crash, Text: "KeyError: 'state'\ntraceback"})
	w := nemesis.Window{Fault: nemesis.Fault{Role: nemesis.Leader}, Strike: nemesis.Strike{Why: "no leader"}}
	if got, want := p.explain(w), "no leader; the leader query failed at b: KeyError: 'state'"; got != want {
		t.Errorf("got %q; want %q", got, want)
	}
}

func TestADatabaseDrawsLeaderFaultsOnlyIfTheyAreNamed(t *testing.T) {
	for spec, want := range map[string]int{"all": 0, "kill": 0, "kill:leader:for=2s": 1} {
		if g := (Options{Nemesis: []string{spec}}).withLeader(nemesis.Ground{}); len(g.Roles) != want {
			t.Errorf("%s: roles %q", spec, g.Roles)
		}
	}
}
