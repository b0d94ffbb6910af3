package replicated_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// The design of this test has two shelves, each led by another node. What is sent from one to the other is answered once it
// stands there.
type (
	Send struct {
		From  string `json:"from"`
		To    string `json:"to"`
		Value int64  `json:"value"`
	}
	Sent    struct{}
	Contain struct {
		Shelf string `json:"shelf"`
	}
	Contained struct {
		Values []int64 `json:"values"`
	}
	// Bring is what the leader of From tells that of To, who answers with Brought.
	Bring   Send
	Brought Send
)

// forgotten is a value that a leader forgets to answer.
const forgotten = 13

type shelf struct {
	Values []int64
	lead   *carrier
}

func (s *shelf) Do(env nodes.Env, request any) any {
	b := request.(Bring)
	if !slices.Contains(s.Values, b.Value) {
		s.Values = append(s.Values, b.Value)
	}
	if s.lead != nil {
		s.lead.group.Node.Tell(env, b.From, Brought(b))
	}
	return Sent{}
}

func (s *shelf) Read(request any) (any, bool) {
	_, reads := request.(Contain)
	return Contained{slices.Clone(s.Values)}, reads
}

func (s *shelf) Lead(_ nodes.Env, l *replicated.Lead) replicated.Leader {
	s.lead = &carrier{s, l}
	return s.lead
}

type carrier struct {
	*shelf
	group *replicated.Lead
}

func (c *carrier) Asked(env nodes.Env, a replicated.Asker, request any) {
	b := request.(Send)
	if b.Value == forgotten {
		return
	}
	c.group.Wait(fmt.Sprint(b.Value), a, b)
	c.group.Node.Tell(env, b.To, Bring(b))
}

func (c *carrier) Told(env nodes.Env, message any) {
	switch b := message.(type) {
	case Bring:
		c.group.Propose(env, replicated.Asker{}, b)
	case Brought:
		c.group.Reply(env, fmt.Sprint(b.Value), func(*replicated.Waiter) any { return Sent{} })
	}
}

func (c *carrier) Tick(env nodes.Env) {
	c.group.Late(env, 10, func(string, *replicated.Waiter) any { return replicated.NotYet{Why: "it is on its way"} })
}
func (c *carrier) Busy() bool       { return false }
func (c *carrier) Resign(nodes.Env) { c.shelf.lead = nil }

func shelves() nodes.System {
	return replicated.System(replicated.Design{
		Name: "shelves",
		Groups: func(t nodes.Topology) []replicated.Group {
			ids := t.IDs()
			return []replicated.Group{{Name: "left", Voters: ids}, {Name: "right", Voters: []nodes.ID{ids[1], ids[2], ids[0]}}}
		},
		New: func(string, replicated.Group) replicated.State { return &shelf{} },
		Group: func(request any) string {
			switch b := request.(type) {
			case Send:
				return b.From
			case Contain:
				return b.Shelf
			}
			return ""
		},
		Leader: func(message any) string {
			switch b := message.(type) {
			case Bring:
				return b.To
			case Brought:
				return b.From
			}
			return ""
		},
		Bodies: []any{Send{}, Sent{}, Contain{}, Contained{}, Bring{}, Brought{}},
	})
}

func TestLeaderRepliesAfterCrossGroupStepCompletes(t *testing.T) {
	w := begin(t, shelves(), "")
	if got := w.ask("a3", Send{"left", "right", 7}); got != (Sent{}) {
		t.Fatal(got)
	}
	if got, ok := w.ask("a1", Contain{"right"}).(Contained); !ok || !slices.Equal(got.Values, []int64{7}) {
		t.Error(got)
	}
	// Both leaders change, and nobody has told the gateways.
	for group, leader := range map[string]nodes.ID{"left": "a3", "right": "a1"} {
		for w.ask("a2", replicated.HandOver{Group: group, Node: leader}) != (replicated.Done{}) {
		}
	}
	if got := w.ask("a2", Send{"left", "right", 8}); got != (Sent{}) {
		t.Error(got)
	}
}

// Who waits on a leader that is cut off from the others hears so in time; and of one that dies, its successor answers.
func TestWaitingClientGetsReplyAfterLeaderPartitionOrCrash(t *testing.T) {
	w := begin(t, shelves(), "")
	cut, err := w.c.Degrade(t.Context(), []nodes.Link{{From: "a1", To: "a2"}}, nodes.Quality{Cut: true})
	if err != nil {
		t.Fatal(err)
	}
	if got := w.ask("a1", Send{"left", "right", 7}); got != (replicated.NotYet{Why: "it is on its way"}) {
		t.Error(got)
	}
	var reply any
	w.c.Call(client, "a3", Send{"left", "right", 8}, time.Second, func(r any, _ bool) { reply = r })
	w.run(20 * time.Millisecond)
	for w.ask("a3", replicated.HandOver{Group: "left", Node: "a3"}) != (replicated.Done{}) {
	}
	if err := cut(t.Context()); err != nil || reply != (Sent{}) {
		t.Error(reply, err)
	}
}

// A gateway would ask again, and nobody would notice.
func TestLeaderThatDropsRequestIsReportedAsBroken(t *testing.T) {
	w := begin(t, shelves(), "")
	w.c.Call(client, "a3", Send{"left", "right", forgotten}, time.Second, func(any, bool) {})
	var broken *nodes.Broken
	if err := w.c.Run(w.c.Now() + time.Second); !errors.As(err, &broken) || !strings.Contains(err.Error(), "did not reply to, keep or propose the request from a3 (replicated_test.Send)") {
		t.Error(err)
	}
}

// Faults can strike at a request on its way, by its name.
func TestRelayHasTypeOfRelayedRequest(t *testing.T) {
	w := begin(t, shelves(), "")
	seen := map[string]bool{}
	w.c.Watch(func(_, _ nodes.ID, what any) {
		if r, ok := what.(replicated.Relay); ok {
			seen[r.Sort()] = true
		}
	})
	w.ask("a3", Send{"left", "right", 7})
	w.ask("a2", replicated.HandOver{Group: "left", Node: "a1"})
	if !seen["send"] || !seen["hand_over"] {
		t.Error(seen)
	}
}
