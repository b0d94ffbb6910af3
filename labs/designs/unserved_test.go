package designs_test

import (
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/labstest"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// A selectiveNode serves all requests of clients, except those of one type.
type selectiveNode struct {
	nodes.Node
	unserved reflect.Type
	reply    any // nil: it ignores them
}

func (n selectiveNode) Receive(env nodes.Env, m nodes.Message) {
	_, _, fromClient := m.From.Request()
	if !fromClient || reflect.TypeOf(m.Body) != n.unserved {
		n.Node.Receive(env, m)
	} else if n.reply != nil {
		env.Send(m.From, n.reply)
	}
}

func (n selectiveNode) Member(env nodes.Env, id nodes.ID, state nodes.MemberState) {
	if w, watches := n.Node.(nodes.Watcher); watches {
		w.Member(env, id, state)
	}
}

func withUnserved(lab labs.Lab, request reflect.Type, reply any) labstest.Trial {
	correct := lab.System.New
	lab.System.New = func(bug string) nodes.Node { return selectiveNode{correct(bug), request, reply} }
	return labstest.Trial{Lab: lab, Start: startSimulator}
}

func TestNodeThatServesNoRequestOfOneTypeDoesNotPass(t *testing.T) { testUnservedTypes(t, 8) }

func TestNoTypeOfRequestMayGoUnserved(t *testing.T) { testUnservedTypes(t, 1) }

// The correct nodes pass each short run, and then lose a type of request that its clients sent, for one in period types.
func testUnservedTypes(t *testing.T, period int) {
	for _, lab := range []labs.Lab{multimaster.Lab(), queue.Lab(), settlement.Lab()} {
		t.Run(lab.Name, func(t *testing.T) {
			t.Parallel()
			types, runs := map[string]reflect.Type{}, map[string][]labs.Options{}
			for i, faults := range []string{"partition", "kill", "all"} {
				o := labs.Options{Seed: uint64(i + 1), Nemesis: []string{faults}, Time: 10 * time.Second, Record: labs.RecordOptions{Brief: true}}
				run := withUnserved(lab, nil, nil).Do(t, o)
				if run.Verdict != history.Pass {
					t.Fatalf("correct nodes under %s: %s (%s)", faults, run.Verdict, run.Reason)
				}
				sent := map[reflect.Type]bool{}
				for _, op := range run.History.Ops {
					sent[reflect.TypeOf(op.In)] = true
				}
				for request := range sent {
					types[request.Name()] = request
					runs[request.Name()] = append(runs[request.Name()], o)
				}
			}
			for i, name := range slices.Sorted(maps.Keys(types)) {
				if i%period != 0 {
					continue
				}
				for j, reply := range []any{nil, wire.Error{Code: wire.NotSupported}, replicated.Refused{Why: "no"}} {
					o := runs[name][(i+j)%len(runs[name])]
					run := withUnserved(lab, types[name], reply).Do(t, o)
					if run.Verdict != history.Fail && (run.Whole != history.Undetermined || run.Chance) {
						t.Errorf("%s with the reply %v under %s: %s (%s); want a verdict that no other seed makes up for",
							name, reply, o.Nemesis, run.Verdict, run.Reason)
					}
				}
			}
		})
	}
}
