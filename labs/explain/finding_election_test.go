package explain

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// The scripts of this file use names that no Raft paper has, because lab must not depend on them.

// broadcast sends a message to the other nodes. It reaches those that have an answer, which may be "".
func (s *script) broadcast(from nodes.ID, body string, answers map[nodes.ID]string) {
	s.do(nodes.ActionTimer, from, nodes.Action{})
	peers, sent := []nodes.ID{"n1", "n2", "n3"}, map[nodes.ID]trace.ID{}
	for _, to := range peers {
		if to != from {
			sent[to] = s.do(nodes.ActionSend, from, nodes.Action{Peer: to, Body: json.RawMessage(body)})
		}
	}
	for _, to := range peers {
		if answer, reached := answers[to]; reached {
			s.do(nodes.ActionReceive, to, nodes.Action{Peer: from, Cause: sent[to]})
			if answer != "" {
				s.send(to, from, answer)
			}
		}
	}
}

// elect lets a node win a round with one vote, and send a few heartbeats to that voter.
func (s *script) elect(candidate, voter nodes.ID, round int) {
	s.broadcast(candidate, fmt.Sprintf(`{"type":"canvass","round":%d,"length":%d}`, round, 10*round),
		map[nodes.ID]string{voter: fmt.Sprintf(`{"type":"pledge","round":%d,"yes":true}`, round)})
	s.lead(candidate, voter, round)
}

// lead sends a few heartbeats, which reach one follower.
func (s *script) lead(leader, follower nodes.ID, round int) {
	for i := range 4 {
		s.now += 50 * tick
		s.broadcast(leader, fmt.Sprintf(`{"type":"beat","round":%d,"length":%d}`, round, 10*round+i), map[nodes.ID]string{follower: ""})
	}
}

func TestStoryHasTheVotesForALeaderThatLacksTheWrite(t *testing.T) {
	play := func(informed bool) Story {
		s := &script{Recorder: trace.NewRecorder()}
		s.elect("n1", "n2", 1)
		if s.safePut(put); informed {
			s.replicate("n3", put)
		}
		s.elect("n3", "n2", 2)
		s.safeGet("n3")
		return s.story()
	}
	story := play(false)
	wantFinding(t, story, "n3 replaced n1 as the leader (round 2), although it did not have client c0's request",
		"(canvass: length:20,round:2)", "n2, which had received that request, answered (pledge: round:2,yes:true)", "n1 had not answered")
	wantKeySteps(t, story, "n3 sends canvass to n1 and n2", "n2 sends pledge to n3", "n3 sends beat to n1 and n2, as the new leader")

	story = play(true)
	if wantFinding(t, story, "n3 replaced n1", "n2 answered (pledge"); hasFinding(story, "did not have") {
		t.Errorf("the new leader had the write: %+v", story.Findings)
	}
}

func TestRoundsOfALeaderlessProtocolAreNoElections(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	for i := range 12 {
		node := []nodes.ID{"n1", "n2", "n3"}[i%3]
		for _, phase := range []string{"query", "store"} {
			s.broadcast(node, fmt.Sprintf(`{"type":%q,"stamp":%d,"version":1}`, phase, i), nil)
		}
	}
	if won := newIndex(s.trace()).victories(1 << 30); len(won) > 0 {
		t.Errorf("%s won an election", won[0].candidate)
	}
}

func TestViolationWithoutOperationsShowsBothCandidatesOfATerm(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.elect("n1", "n2", 1)
	s.do(nodes.ActionBoot, "n2", nodes.Action{Detail: nodes.Restart.String()})
	s.elect("n3", "n2", 1)
	tr := s.trace()
	wantFinding(t, tellIncident(tr, incident{keys: []string{"n3"}, times: []time.Duration{s.now}}),
		"n3 asked for votes", "n2, which had restarted at", "n1 asked for votes", "n1 led round 1")
	if story := tellIncident(tr, incident{keys: []string{"n3"}, times: []time.Duration{s.now + time.Minute}}); len(story.Findings) > 0 {
		t.Errorf("an old election is in the findings: %+v", story.Findings)
	}
}

func TestStaleReadShowsTheLastHeartbeatAndTheNewLeader(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.elect("n3", "n2", 1)
	s.send("n2", "n3", `{"type":"beat_ok","round":1}`)
	s.elect("n1", "n2", 2)
	s.safePut(put)
	s.call("n3", get)()
	story := s.storyOf(func(t *trace.Trace) {
		for i := range t.Events {
			t.Events[i].Routine = t.Events[i].Type == "beat_ok"
		}
	})
	wantFinding(t, story, "from its own state", "It had been the leader, but n1 had taken over")
	wantKeySteps(t, story, "n1 sends canvass", "n3 replies")
}

func TestStaleReadBehindAGatewayNamesTheNodeThatAnswered(t *testing.T) {
	for forwarded, want := range map[string]bool{`{"type":"forward","key":"k1"}`: true, `{"type":"confirm"}`: false} {
		s := &script{Recorder: trace.NewRecorder()}
		s.safePut(put)
		reply := s.call("n2", get)
		s.send("n2", "n3", forwarded)
		s.send("n3", "n2", `{"type":"result"}`)
		reply()
		if story := s.story(); hasFinding(story, "n3 answered client c1's request", "from its own state") != want {
			t.Errorf("after %s, the findings are %+v", forwarded, story.Findings)
		}
	}
}

// wantKeySteps is wantSteps for the key steps.
func wantKeySteps(t *testing.T, story Story, want ...string) {
	t.Helper()
	var key Story
	for _, step := range story.Steps {
		if step.Key {
			key.Steps = append(key.Steps, step)
		}
	}
	wantSteps(t, key, want...)
}

func TestGossipWithAConstantNumberHasNoElections(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	for _, kind := range []string{"hello", "gossip", "gossip", "gossip", "gossip"} {
		for _, node := range []nodes.ID{"n1", "n2", "n3"} {
			s.broadcast(node, fmt.Sprintf(`{"type":%q,"version":1}`, kind), nil)
		}
	}
	if won := newIndex(s.trace()).victories(1 << 30); len(won) > 0 {
		t.Errorf("%s won an election", won[0].candidate)
	}
}

func TestVoterThatAnswersLateIsNotCalledSilent(t *testing.T) {
	for cause, quoted := range map[trace.Kind]bool{nodes.ActionSynced: true, nodes.ActionTimer: false} {
		s := &script{Recorder: trace.NewRecorder()}
		s.elect("n1", "n2", 1)
		s.broadcast("n3", `{"type":"canvass","round":2}`, map[nodes.ID]string{"n2": ""})
		s.do(cause, "n2", nodes.Action{})
		s.send("n2", "n3", `{"type":"pledge","round":2}`)
		s.lead("n3", "n2", 2)
		story := tellIncident(s.trace(), incident{keys: []string{"n3"}, times: []time.Duration{s.now}})
		if wantFinding(t, story, ". n1 had not answered"); hasFinding(story, "n2 answered (pledge") != quoted {
			t.Errorf("after the event %s, the findings are %+v", cause, story.Findings)
		}
	}
}

func TestWinnerOfAnOutdatedTermReplacesNoLeader(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.elect("n1", "n2", 2)
	s.elect("n3", "n2", 1)
	s.elect("n2", "n1", 3)
	x := newIndex(s.trace())
	won := x.victories(1 << 30)
	if len(won) != 3 || x.predecessor(won[1]) != "" || x.predecessor(won[2]) == "" {
		t.Errorf("the %d victories have wrong predecessors", len(won))
	}
}

func TestLongPreVoteDoesNotHideTheVotesOfAnotherLeader(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.broadcast("n3", `{"type":"sound","round":2}`, nil)
	s.elect("n1", "n2", 1)
	s.do(trace.Leader, "n1", nodes.Action{})
	s.broadcast("n3", `{"type":"canvass","round":2}`, nil)
	if won := newIndex(s.trace()).victories(1 << 30); len(won) != 1 || won[0].requests == nil {
		t.Errorf("the trace has %d victories, want one with its votes", len(won))
	}
}

func TestLogLinesStandInForUnreadableVotes(t *testing.T) {
	s := &script{Recorder: trace.NewRecorder()}
	s.do(trace.Leader, "n1", nodes.Action{})
	s.safePut(put)
	s.do(trace.Log, "n2", nodes.Action{Detail: "cast Vote for n3"})
	s.do(trace.Log, "n2", nodes.Action{Detail: "compacted the log"})
	s.do(trace.Leader, "n3", nodes.Action{})
	s.safeGet("n3")
	story := s.storyOf(func(t *trace.Trace) {
		for i := range t.Events {
			if e := &t.Events[i]; e.Kind == trace.Log {
				e.Text = e.Detail
			}
		}
	})
	wantFinding(t, story, "n3 replaced n1 as the leader, although it did not have")
	wantKeySteps(t, story, "cast Vote for n3", "n3 becomes the leader")
	if slices.ContainsFunc(story.Steps, func(st Step) bool { return st.Key && strings.Contains(st.Text, "compacted") }) {
		t.Errorf("a line without a vote is a key step: %+v", story.Steps)
	}
}

func TestNewLeaderLacksNoForwardedRead(t *testing.T) {
	for request, want := range map[string]bool{`{"type":"get","key":"k7"}`: false, `{"type":"put","key":"k7","value":70}`: true} {
		s := &script{Recorder: trace.NewRecorder()}
		s.elect("n1", "n2", 1)
		reply := s.call("n2", request)
		s.send("n2", "n1", request)
		s.send("n1", "n2", `{"type":"done"}`)
		reply()
		s.elect("n3", "n2", 2)
		s.safeGet("n3")
		if story := s.story(); hasFinding(story, "did not have") != want {
			t.Errorf("after %s, the findings are %+v", request, story.Findings)
		}
	}
}
