package labs_test

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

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
			keeps[0].Class, lab.ChecksLateReplies = labs.ClassSafety, true
			lab.Guarantees = func(nodes.Topology) []labs.Guarantee { return keeps }
			lab.System.New = func(string) nodes.Node {
				return &laggard{Node: newNode(""), delay: 2 * time.Second, from: time.Second, to: time.Second + c.lasts, stale: c.stale}
			}
			run, err := labs.Do(t.Context(), lab, labs.Options{
				Seed: 1, Time: 4 * time.Second, Nemesis: []string{"none"},
				Journal: &labs.Journal{Path: filepath.Join(t.TempDir(), "unfinished")},
				Start:   func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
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
