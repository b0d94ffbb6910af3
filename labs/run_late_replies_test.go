package labs_test

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// A laggard is a register that answers some reads after a delay, with the number 0 if it is stale.
type laggard struct {
	nodes.Node
	delay    time.Duration
	from, to time.Duration // the period in which reads are delayed
	stale    bool
	started  time.Time
}

func (l *laggard) Start(env nodes.Env) {
	l.started = env.Now()
	l.Node.Start(env)
}

func (l *laggard) Receive(env nodes.Env, m nodes.Message) {
	if at := env.Now().Sub(l.started); m.Body == (register.Get{}) && l.from <= at && at < l.to {
		env.After(l.delay, string(m.From))
		return
	}
	l.Node.Receive(env, m)
}

func (l *laggard) Wake(env nodes.Env, request string) {
	if l.stale {
		env.Send(nodes.ID(request), register.Number{})
		return
	}
	l.Node.Receive(env, nodes.Message{From: nodes.ID(request), Body: register.Get{}})
}

func TestLateRepliesAreSavedAndChecked(t *testing.T) {
	for _, c := range []struct {
		name    string
		lasts   time.Duration
		stale   bool
		outcome history.Outcome
		want    history.Verdict
	}{
		{"correct", 2 * time.Second, false, history.Unknown, history.Pass},
		{"stale after the deadline", 2 * time.Second, true, history.Unknown, history.Fail},
		{"stale after a successful retry", 200 * time.Millisecond, true, history.OK, history.Fail},
	} {
		t.Run(c.name, func(t *testing.T) {
			lab := register.Lab()
			newNode, keeps := lab.System.New, lab.Guarantees(nodes.Topology{})[:1]
			keeps[0].Class, lab.Replies.CheckLate = labs.ClassSafety, true
			lab.Guarantees = func(nodes.Topology) []labs.Guarantee { return keeps }
			lab.Writes = isPut
			lab.System.New = func(string) nodes.Node {
				return &laggard{Node: newNode(""), delay: 2 * time.Second, from: time.Second, to: time.Second + c.lasts, stale: c.stale}
			}
			run, err := labs.Do(t.Context(), lab, labs.Options{
				Seed: 1, Time: 4 * time.Second, Nemesis: []string{"none"},
				Record: labs.RecordOptions{Journal: &labs.Journal{Path: filepath.Join(t.TempDir(), "unfinished")}},
				Start:  func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
			})
			if err != nil {
				t.Fatal(err)
			}
			if !slices.ContainsFunc(run.History.Ops, func(op history.Op) bool { return op.Late != nil && op.Outcome == c.outcome }) {
				t.Errorf("no operation with the outcome %s has a late reply", c.outcome)
			}
			dir, err := run.Save(filepath.Join(t.TempDir(), "run"), labs.Origin{}, lab.System, nil)
			if err != nil {
				t.Fatal(err)
			}
			loaded, _, _, err := labs.Load(dir, []labs.Lab{lab})
			if err != nil {
				t.Fatal(err)
			}
			loaded.Judge(lab)
			if run.Verdict != c.want || loaded.Verdict != c.want {
				t.Errorf("got %s, and %s after loading; want %s: %s", run.Verdict, loaded.Verdict, c.want, run.Judged[0].Reason)
			}
		})
	}
}

func isPut(op *history.Op) bool { return op.In != register.Get{} }

func TestLateReplyDoesNotHideTheReadThatItReplaces(t *testing.T) {
	wasRead := checker.Func(func(h *history.History) history.Result {
		if !slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Out == register.Number{N: 1} }) {
			return history.Refuted(nil, "no read returned 1")
		}
		return history.Passed("a read returned 1")
	})
	lab := register.Lab()
	lab.Replies.CheckLate, lab.Writes = true, isPut
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee { return []labs.Guarantee{{ID: "S1", Checker: wasRead}} }
	run := labs.Run{History: &history.History{End: 9, Ops: []history.Op{{
		Client: "c1", In: register.Get{}, Out: register.Number{N: 1}, Call: 1, Return: 2, Outcome: history.OK,
		Late: &history.LateReply{Out: register.Number{N: 2}, At: 3},
	}}}}
	run.Judge(lab)
	if j := run.Judged[0]; j.Verdict != history.Pass {
		t.Errorf("%s: %s", j.Verdict, j.Reason)
	}
}
