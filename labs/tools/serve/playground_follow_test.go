package serve

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/testdata/register"
)

// followToEnd presses "next" until the followed request has ended, and returns all of its messages.
func (s *session) followToEnd(maxSteps int) (messages []string) {
	s.t.Helper()
	in := s.press()
	for n := 0; !in.Follow.Done; n++ {
		if n == maxSteps {
			s.t.Fatalf("the request is unfinished after %d steps: %v", n, in.Follow.Steps)
		}
		in = s.press("next")
	}
	s.t.Logf("%d steps", len(in.Follow.Steps))
	for _, step := range in.Follow.Steps {
		messages = append(append(messages, step.Text), step.Lines...)
	}
	return messages
}

func isRelayLostToA3(message string) bool {
	return strings.HasPrefix(message, "a3 never gets") && strings.Contains(message, "relay.txn")
}

func TestFollowedTransactionAcrossRangesTakesAtMost20Steps(t *testing.T) {
	for _, idle := range []bool{true, false} {
		for _, before := range []string{"step", "isolate a3"} {
			for seed := range uint64(3) {
				t.Run(fmt.Sprintf("idle=%t/%s/%d", idle, before, seed+1), func(t *testing.T) {
					s := startPlayground(t, multimaster.Lab(), labs.Options{Seed: seed + 1}, Start{Idle: idle})
					const send = "request c1: append A1/l900 B1/l900"
					request := s.press(before, send, "follow").Follow.Request
					messages := s.followToEnd(20)
					// A transaction's id chooses its status group. If a3 led that group, the transaction waits for an election.
					for n := 0; n < 3 && slices.ContainsFunc(messages, isRelayLostToA3); n++ {
						request = s.press("unfollow", send, "follow").Follow.Request
						messages = s.followToEnd(20)
					}
					_, id, _ := strings.Cut(strings.TrimSuffix(request, ")"), "(")
					rest := strings.Join(messages, "\n")
					if lost := strings.Contains(rest, "a3 never gets"); lost != (before == "isolate a3") {
						t.Errorf("lost messages: %t, in\n%s", lost, rest)
					}
					for _, phase := range []string{"begin two-phase", "lock range B1", "vote: range B1", "decide to commit", "txn_ok"} {
						_, after, found := strings.Cut(rest, phase)
						if !found {
							t.Fatalf("no %q in\n%s", phase, rest)
						}
						rest = after
					}
					for _, m := range messages {
						if strings.Contains(m, " #") && !strings.Contains(m, id) || strings.Contains(m, "MsgHeartbeat") {
							t.Errorf("%s did not cause: %s", id, m)
						}
					}
				})
			}
		}
	}
}

func TestFollowedRequestEndsWithTimeoutAfterItIsDropped(t *testing.T) {
	s := startPlayground(t, multimaster.Lab(), labs.Options{Seed: 1}, Start{Idle: true})
	s.press("request a1: read A1/l0", "follow", "drop clients a1 1")
	got := s.followToEnd(1)
	if len(got) != 2 || !strings.Contains(got[0], "dropped by hand") || !strings.HasPrefix(got[1], "timeout") {
		t.Errorf("the steps are %q", got)
	}
	if in := s.press("unfollow"); in.Follow != nil {
		t.Errorf("it still follows %s", in.Follow.Request)
	}
}

func TestFollowingAnEndedRequestDoesNotChangeTheRun(t *testing.T) {
	s := startPlayground(t, register.Lab(), labs.Options{Seed: 1}, Start{Idle: true})
	first := s.press("request n2: any", "step", "request n1: any", "step")
	s.press("follow 0")
	if got := s.followToEnd(20); !strings.HasPrefix(got[0], "n2 receives from client") || !strings.HasPrefix(got[len(got)-1], "client") {
		t.Errorf("the messages are %q", got)
	}
	if again := s.press(fmt.Sprint("go ", first.Time)); !reflect.DeepEqual(first.Operations, again.Operations) {
		t.Errorf("the operations were %v, and are %v", first.Operations, again.Operations)
	}
	s.press("end")
	s.judged()
}

func TestConsoleFollowsARequestAndShowsReplicas(t *testing.T) {
	s := startPlayground(t, multimaster.Lab(), labs.Options{Seed: 1}, Start{Idle: true})
	s.press("request a1: append A1/l0", "step")
	for _, c := range [][2]string{
		{"next", "use follow first"}, {"follow 1", "from 0 to 0"}, {"follow x", "from 0 to 0"}, {"follow", "following request 0"},
		{"next", "a1 receives from client"}, {"next", "MsgApp in"}, {"next", "MsgAppResp in"}, {"next", "txn_ok"},
		{"replicas", "a1 leader: [1]"}, {"replicas B1/l0", "b1 leader: empty"},
	} {
		if text, _, err := s.Command(t.Context(), c[0]); !strings.Contains(fmt.Sprint(text, err), c[1]) {
			t.Errorf("%s: got %q and %v, want %q", c[0], text, err, c[1])
		}
	}
}

func TestFollowPrefersTheRequestByHandAndShowsChangesAndLaterSteps(t *testing.T) {
	s := startPlayground(t, multimaster.Lab(), labs.Options{Seed: 1}, Start{})
	if got := s.press("request a1: append A1/l900", "step", "follow").Follow.Request; !strings.Contains(got, "A1/l900") {
		t.Fatalf("it follows %s", got)
	}
	s.followToEnd(20)
	if got := fmt.Sprint(handBody{s.hand, s.hand.State()}.Steps()); !strings.Contains(got, "cells[A1/l900]") {
		t.Errorf("no step changes the key: %s", got)
	}
	in := s.press("next event", "next event", "next event")
	if got := (handBody{s.hand, s.hand.State()}).Steps(); len(got) <= len(in.Follow.Steps) || got[0].At != in.Steps[0].At {
		t.Errorf("the steps after the reply are missing: %v", got)
	}
}
