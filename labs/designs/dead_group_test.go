package designs_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/labstest"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// A deafNode ignores some messages of one Raft group, once it has received a number of them.
type deafNode struct {
	*replicated.Node
	group   string
	after   int
	ignores func(*raftpb.Message) bool
}

func (n *deafNode) Receive(env nodes.Env, m nodes.Message) {
	if b, is := m.Body.(raftlog.Raft); is && b.Group == n.group {
		n.after--
		if n.after < 0 && n.ignores(b.Message) {
			return
		}
	}
	n.Node.Receive(env, m)
}

func TestDeadStatusGroupFailsTheRun(t *testing.T) {
	all := func(*raftpb.Message) bool { return true }
	appends := func(m *raftpb.Message) bool { return m.Type == raftpb.MsgApp }
	request := nemesis.Schedule{{
		Kind: "manual", Form: "request", Nodes: []nodes.ID{"a1"},
		Request: `{"type":"txn","session":"s","number":1,"ops":[{"f":"r","key":"A1/z"}]}`,
	}}
	for _, c := range []struct {
		name string
		deaf deafNode
		plan nemesis.Schedule
		want string
	}{
		{"it never starts", deafNode{ignores: all}, nil, "it never had one"},
		{"it loses its leader without a crash", deafNode{after: 30, ignores: all}, nil, "it last had one"},
		{"its leader commits nothing", deafNode{after: 30, ignores: appends}, nil, "it last had one"},
		{"after a request in JSON", deafNode{ignores: all}, request, "it never had one"},
	} {
		t.Run(c.name, func(t *testing.T) {
			lab := multimaster.Lab()
			correct := lab.System.New
			lab.System.New = func(bug string) nodes.Node {
				n := c.deaf
				n.Node, n.group = correct(bug).(*replicated.Node), "S3"
				return &n
			}
			o := labs.Options{Seed: 1, Time: time.Second, Rate: 60, Nemesis: []string{"none"}, Check: []string{"R4"}}
			if c.plan != nil {
				o.Nemesis, o.Plan = nil, c.plan
			}
			run := labstest.Trial{Lab: lab, Start: startSimulator}.Do(t, o)
			found := run.Violations()
			want := "group S3 had no leader that commits (" + c.want
			if run.Verdict != history.Fail || len(found) != 1 || !strings.Contains(found[0].Reason, want) {
				t.Errorf("the verdict is %v (%s) with the violations %v, want %q", run.Verdict, run.Reason, found, want)
			}
		})
	}
}

func TestEveryDesignChecksThatItsGroupsCommit(t *testing.T) {
	for _, lab := range designs.Labs() {
		all := guarantees(t, lab)
		i := slices.IndexFunc(all, func(g labs.Guarantee) bool { return g.ID == "R4" })
		leaderless := &history.History{Leaders: map[string]time.Duration{}, End: time.Minute}
		if i < 0 || all[i].Judge(leaderless).Verdict != history.Fail {
			t.Errorf("%s accepts a run without leaders", lab.Name)
		}
	}
}
