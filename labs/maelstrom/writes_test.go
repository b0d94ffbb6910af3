package maelstrom

import (
	"fmt"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/wire"
)

// A rejecter answers some requests with an error, and passes the others on.
type rejecter struct {
	nodes.Node
	rejects func(node nodes.ID, request any) bool
	code    wire.Code
}

func (r rejecter) Receive(env nodes.Env, msg nodes.Message) {
	if r.rejects(env.ID(), msg.Body) {
		env.Send(msg.From, wire.Error{Code: r.code})
		return
	}
	r.Node.Receive(env, msg)
}

// rejecting returns the verdicts, by id, of a run whose nodes reject some requests.
func rejecting(t *testing.T, l labs.Lab, code wire.Code, rejects func(nodes.ID, any) bool) map[string]history.Result {
	t.Helper()
	l = simulated(l, "")
	correct := l.System.New
	l.System.New = func(bug string) nodes.Node { return rejecter{correct(bug), rejects, code} }
	run, err := labs.Do(t.Context(), l, labs.Options{
		Seed: 1, Time: 4 * time.Second, Nemesis: []string{"slow"}, Availability: 0.9,
		Start: func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
	})
	if err != nil {
		t.Fatal(err)
	}
	results := map[string]history.Result{}
	for _, j := range run.Judged {
		results[j.ID] = j.Result
	}
	return results
}

func TestReadOnlyNodesAreNeitherRecoveredNorAvailable(t *testing.T) {
	for _, l := range []labs.Lab{BroadcastLab(), GSet(), GCounter(), PNCounter(), Kafka(), LinKV(), TxnListAppend(), TxnRWRegister()} {
		for _, code := range []wire.Code{11, 13, wire.KeyNotFound, wire.Precondition} {
			t.Run(fmt.Sprint(l.Name, " ", int(code)), func(t *testing.T) {
				results := rejecting(t, l, code, func(_ nodes.ID, request any) bool { return writeType(request) != "" })
				for _, id := range []string{"R1", "D1"} {
					if r := results[id]; r.Verdict != history.Fail {
						t.Errorf("%s is %v: %s", id, r.Verdict, r.Reason)
					}
				}
			})
		}
	}
}

func TestEachNodeMustAcknowledgeEachTypeOfWrite(t *testing.T) {
	for _, c := range []struct {
		lab  labs.Lab
		kind string
		want history.Verdict
	}{{LinKV(), "cas", history.Fail}, {LinKV(), "write", history.Fail}, {Kafka(), "commit_offsets", history.Fail}, {LinKV(), "none", history.Pass}} {
		r := rejecting(t, c.lab, wire.Precondition, func(node nodes.ID, request any) bool { return node == "n3" && writeType(request) == c.kind })["R1"]
		if r.Verdict != c.want {
			t.Errorf("n3 rejects %s, and R1 is %v: %s", c.kind, r.Verdict, r.Reason)
		}
	}
}
