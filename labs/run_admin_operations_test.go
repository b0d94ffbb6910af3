package labs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A move is the request of an operation.
type move struct{ To string }

func movable() []Operation {
	return []Operation{{
		Kind: "ops", Name: "move",
		Aims: func(nodes.Topology) []nemesis.Aim { return []nemesis.Aim{{Group: "G", Nodes: []nodes.ID{"a2"}}} },
		Do:   func(a nemesis.Aim) any { return move{string(a.Nodes[0])} },
		Undo: func(nemesis.Aim) any { return move{"home"} },
		Ask:  func(nodes.Topology, nemesis.Aim) []nodes.ID { return []nodes.ID{"a1", "b1"} },
	}}
}

func moving(at, long time.Duration) nemesis.Fault {
	return nemesis.Fault{Kind: "ops", Form: "move", Group: "G", Nodes: []nodes.ID{"a2"}, At: at, For: long}
}

func TestAdminOperationIsRetriedUntilDoneAndThenUndone(t *testing.T) {
	var told []string
	work := &asks{to: []nodes.ID{"a1"}, operations: movable()}
	run := done(t, Options{Seed: 1, Time: 10 * time.Second, Plan: nemesis.Schedule{moving(2*time.Second, 4*time.Second)}}, work, history.OK,
		func(now time.Duration, to nodes.ID, body any) (any, time.Duration, bool) {
			if m, ok := body.(move); ok {
				told = append(told, fmt.Sprintf("%s %s", to, m.To))
				return "yes", time.Millisecond, now > 5*time.Second // silent until then: half a second each
			}
			return "yes", time.Millisecond, true
		})
	// An attempt that timed out may take effect after the first undo, so the undo is sent twice.
	if want := []string{"a1 a2", "b1 a2", "a1 a2", "b1 a2", "a1 home", "a1 home"}; !slices.Equal(told, want) {
		t.Errorf("asked %q, not %q", told, want)
	}
	if w := run.History.Windows; len(w) != 1 || !w[0].Took || w[0].Why != "" {
		t.Errorf("%+v", w)
	}
	var recorded []string
	for _, op := range run.History.Admin {
		recorded = append(recorded, fmt.Sprintf("%s %s %s", op.Node, op.In.(move).To, op.Outcome))
	}
	want := []string{"a1 a2 unknown", "b1 a2 unknown", "a1 a2 unknown", "b1 a2 ok", "a1 home ok", "a1 home ok"}
	if !slices.Equal(recorded, want) {
		t.Errorf("History.Admin has %q, not %q", recorded, want)
	}
}

func TestSlowAdminOperationTakesEffectAndIsUndoneAfterItsLastAttempt(t *testing.T) {
	const slow = 1450 * time.Millisecond // the first acknowledgement arrives just after the third attempt is sent
	var lastDone, lastUndone time.Duration
	attempts := 0
	options := Options{Seed: 1, Time: 10 * time.Second, Plan: nemesis.Schedule{moving(2*time.Second, time.Second)}}
	run := done(t, options, &asks{to: []nodes.ID{"a1"}, operations: movable()}, history.OK,
		func(now time.Duration, _ nodes.ID, body any) (any, time.Duration, bool) {
			switch body {
			case move{"a2"}:
				attempts++
				lastDone = now + slow
				return "yes", slow, true
			case move{"home"}:
				lastUndone = now
			}
			return "yes", time.Millisecond, true
		})
	if attempts != 3 {
		t.Errorf("%d attempts were sent, want 3", attempts)
	}
	if lastUndone < lastDone {
		t.Errorf("an attempt completed at %s, after the last undo at %s", lastDone, lastUndone)
	}
	if w := run.History.Windows; len(w) != 1 || !w[0].Took {
		t.Errorf("the windows are %+v, want one that took effect", w)
	}
}

func TestGroupOperationWithoutNodeLastsRequestedTime(t *testing.T) {
	operations := movable()
	operations[0].Aims = func(nodes.Topology) []nemesis.Aim { return []nemesis.Aim{{Group: "G"}} }
	operations[0].Do = func(nemesis.Aim) any { return move{"away"} }
	fault := moving(2*time.Second, 4*time.Second)
	fault.Nodes = nil
	run := done(t, Options{Seed: 1, Time: 10 * time.Second, Plan: nemesis.Schedule{fault}}, &asks{to: []nodes.ID{"a1"}, operations: operations}, history.OK,
		func(time.Duration, nodes.ID, any) (any, time.Duration, bool) { return "yes", time.Millisecond, true })
	if w := run.History.Windows; len(w) != 1 || !w[0].Took || w[0].End-w[0].Start != 4*time.Second {
		t.Errorf("%+v", w)
	}
}

func TestUndoingAnOperationDoesNotCancelOneOnAnotherNode(t *testing.T) {
	operations := movable()
	operations[0].Aims = func(nodes.Topology) []nemesis.Aim {
		return []nemesis.Aim{{Group: "G", Nodes: []nodes.ID{"a2"}}, {Group: "G", Nodes: []nodes.ID{"a1"}}}
	}
	operations[0].Undo = func(a nemesis.Aim) any { return move{string(a.Nodes[0]) + " back"} }
	first, second := moving(time.Second, 3*time.Second), moving(3*time.Second, 5*time.Second)
	second.Nodes = []nodes.ID{"a1"}
	options := Options{Seed: 1, Time: 10 * time.Second, Plan: nemesis.Schedule{first, second}}
	run := done(t, options, &asks{to: []nodes.ID{"a1"}, operations: operations}, history.OK,
		func(now time.Duration, _ nodes.ID, body any) (any, time.Duration, bool) {
			return "yes", time.Millisecond, body != move{"a1"} || now > 7*time.Second // after the first one was undone
		})
	if w := run.History.Windows; len(w) != 2 || !w[0].Took || !w[1].Took {
		t.Errorf("%+v", w)
	}
}

func TestAnOperationThatIsNeverDoneDidNotTakeEffect(t *testing.T) {
	run := done(t, Options{Seed: 1, Time: 10 * time.Second, Plan: nemesis.Schedule{moving(2*time.Second, 4*time.Second)}}, &asks{to: []nodes.ID{"a1"}, operations: movable()}, history.OK,
		func(_ time.Duration, _ nodes.ID, body any) (any, time.Duration, bool) {
			_, silent := body.(move)
			return "yes", time.Millisecond, !silent
		})
	if run.Verdict != history.Undetermined || !strings.Contains(run.Reason, "ops:move at 3.0 s was planned and never took effect (it was asked for and not yet done)") {
		t.Errorf("%v: %s", run.Verdict, run.Reason)
	}
}

func TestMembershipFaultIsActiveUntilUndone(t *testing.T) {
	operations := movable()
	operations[0].Kind, operations[0].Name = "membership", "remove"
	fault := moving(2*time.Second, 4*time.Second)
	fault.Kind, fault.Form = "membership", "remove"
	for _, c := range []struct {
		name         string
		done, undone time.Duration // the times from which the system acknowledges the operation and its undo
		took         bool
		end, until   time.Duration
	}{
		{"done and undone at once", 0, 0, true, 7 * time.Second, 7001 * time.Millisecond},
		{"undone late", 0, 9 * time.Second, true, 7 * time.Second, 9101 * time.Millisecond},
		{"done late", 7500 * time.Millisecond, 0, true, 7901 * time.Millisecond, 8903 * time.Millisecond},
		{"given up", time.Hour, 9 * time.Second, false, 7 * time.Second, 10302 * time.Millisecond},
		{"never undone", time.Hour, time.Hour, false, 7 * time.Second, 11 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			run := done(t, Options{Seed: 1, Time: 10 * time.Second, Plan: nemesis.Schedule{fault}}, &asks{to: []nodes.ID{"a1"}, operations: operations}, history.OK,
				func(now time.Duration, _ nodes.ID, body any) (any, time.Duration, bool) {
					m, operates := body.(move)
					from := c.done
					if m.To == "home" {
						from = c.undone
					}
					return "yes", time.Millisecond, !operates || now >= from // and is silent until then
				})
			if w := run.History.Windows[0]; w.Took != c.took || w.End != c.end || w.Undone != c.until {
				t.Errorf("%+v", w)
			}
		})
	}
}

func TestUnknownAdminOperationIsRejected(t *testing.T) {
	for _, c := range []struct {
		f    nemesis.Fault
		want string
	}{
		{nemesis.Fault{Kind: "ops", Form: "split", For: 1}, "there is no operation \"split\": use one of [move]"},
		{nemesis.Fault{Kind: "ops", Form: "move", Group: "H", For: 1}, `move cannot be applied to group "H"`},
		{nemesis.Fault{Kind: "membership", Form: "add", For: 1}, "this system does not support membership changes"},
	} {
		lab := Lab{
			Topology:   func(int) (nodes.Topology, error) { return nodes.Topology{Members: []nodes.Member{{ID: "a1"}}}, nil },
			Operations: movable(),
		}
		_, err := Do(context.Background(), lab, Options{Plan: nemesis.Schedule{c.f}, Start: func(nodes.Spec) (Cluster, error) { return &fake{}, nil }})
		if err == nil || !strings.Contains(err.Error(), c.want) || !errors.As(err, new(*Invalid)) && !errors.As(err, new(*Unsupported)) {
			t.Errorf("%v: %v", c.f, err)
		}
	}
}

func TestClientCrashMakesPendingOperationUnknown(t *testing.T) {
	plan := nemesis.Schedule{{Kind: "client-crash", Form: "region", At: 2 * time.Second, For: 4 * time.Second, Nodes: []nodes.ID{"a1", "a2"}}}
	// A reply takes longer than the gap between requests, so a request is always in flight.
	run := done(t, Options{Seed: 1, Time: 10 * time.Second, Rate: 40, Clients: 4, Plan: plan}, &asks{to: []nodes.ID{"a1"}}, history.OK, always("yes", 300*time.Millisecond))
	if w := run.History.Windows[0]; !w.Took || !slices.Equal(w.Nodes, []string{"c1", "c3"}) {
		t.Fatalf("%+v", w)
	}
	lost, asked := map[string]int{}, map[string]int{}
	for _, op := range run.History.Ops {
		if op.Outcome == history.Unknown {
			lost[op.Client]++
			if op.Return != 3*time.Second || op.Out != nil {
				t.Errorf("%+v", op)
			}
		}
		if op.Call > 3*time.Second && op.Call < 7*time.Second {
			asked[op.Region]++
		}
		if op.Region == "A" && op.Call > 3*time.Second && !strings.HasSuffix(op.Client, ".1") {
			t.Errorf("%s asks though it is dead", op.Client)
		}
	}
	if fmt.Sprint(lost) != "map[c1:1 c3:1]" || asked["A"] != 0 || asked["B"] == 0 {
		t.Errorf("unknown are %v; asked while region A was dead: %v", lost, asked)
	}
}

func TestDuplicateRequestSharesOperationAndFirstReplyCounts(t *testing.T) {
	plan := nemesis.Schedule{{Kind: "duplicate-submit", Form: "all", At: 2 * time.Second, For: 4 * time.Second, Nodes: []nodes.ID{"a1", "a2", "b1"}}}
	asked := map[nodes.ID]int{}
	run := done(t, Options{Seed: 1, Time: 10 * time.Second, Rate: 40, Clients: 4, Plan: plan}, &asks{to: []nodes.ID{"a1", "b1"}}, history.Failed,
		func(now time.Duration, to nodes.ID, _ any) (any, time.Duration, bool) {
			if now > 3*time.Second && now < 7*time.Second {
				asked[to]++
			}
			return to, map[nodes.ID]time.Duration{"a1": 20 * time.Millisecond, "b1": 5 * time.Millisecond}[to], true
		})
	doubled := 0
	for _, op := range run.History.Ops {
		in := op.Call > 3*time.Second && op.Call < 7*time.Second
		if in {
			doubled++
		}
		want, outcome := nodes.ID("a1"), history.Failed
		if in { // a definite failure of one attempt says nothing about the other
			want, outcome = "b1", history.Unknown
		}
		if op.Phase != history.Final && (op.Out != want || op.Node != string(want) || op.Outcome != outcome) {
			t.Fatalf("%+v", op)
		}
	}
	if doubled < 100 || asked["a1"] != doubled || asked["b1"] != doubled {
		t.Errorf("%d operations were doubled, and members were asked %v", doubled, asked)
	}
}

func TestFaultsBeyondGroupToleranceAreNotJudged(t *testing.T) {
	lab := Lab{
		Topology: func(int) (nodes.Topology, error) { return nodes.Topology{}, nil },
		Ground: func(nodes.Topology) nemesis.Ground {
			return nemesis.Ground{Groups: [][]nodes.ID{{"a1", "a2", "a3"}}}
		},
		Guarantees: func(nodes.Topology) []Guarantee { return []Guarantee{guarantee(history.Fail, "wipe")} },
	}
	for ids, want := range map[string]history.Verdict{"a1": history.Fail, "a1 a2": history.NotJudged} {
		f := nemesis.Fault{Kind: "wipe", Form: "minority", For: time.Second}
		for _, id := range strings.Fields(ids) {
			f.Nodes = append(f.Nodes, nodes.ID(id))
		}
		run := &Run{Schedule: nemesis.Schedule{f}, History: &history.History{}}
		run.Judge(lab)
		if run.Judged[0].Verdict != want {
			t.Errorf("with %s wiped: %v, %s", ids, run.Judged[0].Verdict, run.Judged[0].Reason)
		}
	}
}

// movesOf runs one operation with the given operator, and returns its requests. Each is acknowledged from a time on.
func movesOf(t *testing.T, operator string, from time.Duration) (run *Run, moves []string) {
	fault := moving(2*time.Second, time.Second)
	fault.Operator = operator
	work := &asks{to: []nodes.ID{"a1"}, operations: movable()}
	run = done(t, Options{Seed: 1, Time: 10 * time.Second, Plan: nemesis.Schedule{fault}}, work, history.OK,
		func(now time.Duration, to nodes.ID, body any) (any, time.Duration, bool) {
			m, operates := body.(move)
			if operates {
				moves = append(moves, fmt.Sprint(now, " ", to, " ", m.To))
			}
			return "yes", time.Millisecond, m.To != "a2" || now >= from
		})
	return run, moves
}

func TestAbandonedOperationIsUndoneAtOnceAndNeedNotComplete(t *testing.T) {
	run, moves := movesOf(t, nemesis.Abandons, time.Hour)
	if want := []string{"3s a1 a2", "3.7s b1 a2", "4s a1 home", "5.001s a1 home"}; !slices.Equal(moves, want) {
		t.Errorf("the requests are %q, want %q", moves, want)
	}
	if w := run.History.Windows[0]; w.Took || !w.Felt().Took || strings.Contains(run.Reason, "never took effect") {
		t.Errorf("the window is %+v, and the run's reason is %q", w, run.Reason)
	}
	run.actionOf = func(any) (kind, text string) { return "move", "" }
	if !(&Client{run: run}).Omits(move{}) {
		t.Error("the workload may send admin actions")
	}
}

func TestRepeatedOperationGoesToTwoNodesAndFollowsItsAcknowledgement(t *testing.T) {
	_, moves := movesOf(t, nemesis.Repeats, 0)
	if want := []string{"3s a1 a2", "3s b1 a2", "3.201s a1 a2", "4s a1 home"}; !slices.Equal(moves[:len(want)], want) {
		t.Errorf("the requests are %q, want %q first", moves, want)
	}
}
