package trace

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

type (
	Store  struct{ Sync bool }
	Copy   struct{}
	Stored struct{}
)

// storer writes each request to its disk, copies it to n2, and replies.
type storer struct{}

func (storer) Start(nodes.Env)        {}
func (storer) Wake(nodes.Env, string) {}

func (storer) Receive(env nodes.Env, m nodes.Message) {
	request, ok := m.Body.(Store)
	if !ok {
		env.Now()
		return
	}
	env.Disk().Log("data").Append([]byte("x"))
	if request.Sync {
		env.Disk().Sync()
	}
	env.Send("n2", Copy{})
	env.Send(m.From, Stored{})
}

// simulate traces one request to n1 at 1 s. prepare may inject faults before it or schedule them.
func simulate(t *testing.T, r *Recorder, request Store, prepare func(*sim.Cluster)) *Trace {
	t.Helper()
	system := nodes.System{New: func(string) nodes.Node { return storer{} }, Bodies: []any{Store{}, Copy{}, Stored{}}}
	topology := nodes.Topology{Members: []nodes.Member{{ID: "n1"}, {ID: "n2"}}}
	c, err := sim.Start(nodes.Spec{System: system, Topology: topology, Seed: 1, Tracer: r})
	if err != nil {
		t.Fatal(err)
	}
	c.After(time.Second, func() {
		prepare(c)
		r.Invoked("n1", &history.Op{Index: 7, Call: c.Now(), In: request}) // a client may have the name of a node
		c.Call(nodes.Member{ID: "n1"}, "n1", request, time.Second, func(any, bool) {})
	})
	if err := c.Run(5 * time.Second); err != nil {
		t.Fatal(err)
	}
	return r.Finish(Simulator, system, &history.History{Members: []history.Member{{ID: "n1"}, {ID: "n2"}}, End: c.Now()})
}

// eventList returns the events after the request arrived, without those of the client.
func eventList(t *Trace) string {
	var lines []string
	for i := range t.Events {
		if e := &t.Events[i]; e.At > 0 && e.Kind != Invoke && t.Content(e).Type != "store" {
			lines = append(lines, strings.Join(strings.Fields(fmt.Sprint(e.Node, " ", e.Kind, " ", t.Content(e).Type, " ", e.Detail)), " "))
		}
	}
	return strings.Join(lines, "; ")
}

func TestTheSimulatorReportsTheFateOfMessagesAndWrites(t *testing.T) {
	ctx := context.Background()
	link := func(q nodes.Quality) func(*sim.Cluster) {
		return func(c *sim.Cluster) { _, _ = c.Degrade(ctx, []nodes.Link{{From: "n1", To: "n2"}}, q) }
	}
	powerLossAfter := func(d time.Duration) func(*sim.Cluster) {
		return func(c *sim.Cluster) { c.After(d, func() { _ = c.PowerLoss(ctx, []nodes.ID{"n1"}) }) }
	}
	for _, test := range []struct {
		name    string
		sync    bool
		prepare func(*sim.Cluster)
		want    string
	}{
		{"cut", false, link(nodes.Quality{Cut: true}), "n2 drop copy the link was cut"},
		{"loss", false, link(nodes.Quality{LossPerMille: 1000}), "n2 drop copy packet loss"},
		{"delay", false, link(nodes.Quality{Delay: time.Second}), "n2 receive copy delayed"},
		{"duplicate", false, link(nodes.Quality{DuplicatePerMille: 1000}), "n2 receive copy duplicate"},
		{"down", false, func(c *sim.Cluster) { _ = c.Kill(ctx, "n2") }, "n2 drop copy the receiver was down"},
		{"pause", false, func(c *sim.Cluster) {
			_ = c.Pause(ctx, "n2")
			c.After(time.Second, func() { _ = c.Resume(ctx, "n2") })
		}, "n2 resume; n2 receive copy delayed by a pause"},
		{"skew", false, func(c *sim.Cluster) { _ = c.Skew(ctx, "n2", -2*time.Second, 0) }, "n2 receive copy; n2 clock 2.000 s behind"},
		{"no fsync", false, powerLossAfter(time.Second), "n1 crash power loss; n1 lost not synced"},
		{"crash in the fsync", true, powerLossAfter(500 * time.Microsecond), "n2 drop copy the sender crashed before its fsync completed"},
	} {
		if got := eventList(simulate(t, NewRecorder(), Store{test.sync}, test.prepare)); !strings.Contains(got, test.want) {
			t.Errorf("%s: the trace lacks %q: %s", test.name, test.want, got)
		}
	}
	if got := eventList(simulate(t, NewRecorder(), Store{true}, powerLossAfter(time.Second))); strings.Contains(got, "lost") {
		t.Errorf("a synced write is reported as lost: %s", got)
	}
}

func TestAReplyHasItsCauseItsFsyncAndItsSourceLine(t *testing.T) {
	r := NewRecorder()
	r.Sites = true
	tr := simulate(t, r, Store{true}, func(*sim.Cluster) {})
	reply := tr.Events[slices.IndexFunc(tr.Events, func(e Event) bool { return e.Type == "stored" })]
	if reply.Op != 7 || reply.Node != "n1" || reply.Peer != Lane("n1") {
		t.Errorf("the reply is %+v, want one of operation 7 from node n1 to client n1", reply)
	}
	if cause := tr.Event(reply.Cause); cause.Kind != nodes.ActionReceive || tr.Content(cause).Type != "store" {
		t.Errorf("the cause of the reply is %+v", cause)
	}
	fsync := tr.Event(reply.Ref)
	if fsync.Kind != nodes.ActionSynced || reply.Left != fsync.At || tr.Event(fsync.Ref).Kind != nodes.ActionWrite {
		t.Errorf("the reply left at %s after %+v", reply.Left, fsync)
	}
	if len(reply.Site) != 1 || reply.Site[0].Function != "trace.storer.Receive" || reply.Site[0].File != "labs/tools/trace/recorder_test.go" {
		t.Errorf("the site of the reply is %+v", reply.Site)
	}
}

func TestRecorderKeepsOnlyRareEventsBeforeStartTime(t *testing.T) {
	r := NewRecorder()
	r.From = 3 * time.Second
	tr := simulate(t, r, Store{}, func(c *sim.Cluster) {
		c.After(time.Second, func() { _ = c.PowerLoss(context.Background(), []nodes.ID{"n1"}) })
		c.After(2*time.Second, func() { _ = c.Boot(context.Background(), "n1") })
	})
	if got, want := eventList(tr), "n1 crash power loss; n1 boot restart"; got != want || len(tr.Notes) != 1 {
		t.Errorf("the trace is %q with the notes %q, want %q and one note", got, tr.Notes, want)
	}
	want := Band{Kind: DownBand, From: 2 * time.Second, To: 3 * time.Second, Nodes: []string{"n1"}, Label: "power loss"}
	if got := tr.Bands(); fmt.Sprint(got) != fmt.Sprint([]Band{want}) {
		t.Errorf("the bands are %+v, want %+v", got, want)
	}
}

func TestFullRecorderReportsOverflowAndKeepsCrashes(t *testing.T) {
	r := NewRecorder()
	r.events, r.bodies = make([]Event, MaxEvents), make([]any, MaxEvents)
	if id := r.Record(nodes.Action{At: time.Second, Kind: nodes.ActionSend, Node: "n1", Peer: "n2"}); id != 0 {
		t.Errorf("a full recorder kept a message as event %d", id)
	}
	if id := r.Record(nodes.Action{At: 2 * time.Second, Kind: nodes.ActionCrash, Node: "n1"}); id == 0 {
		t.Error("a full recorder dropped a crash")
	}
	if notes := r.Finish(Simulator, nodes.System{}, &history.History{}).Notes; len(notes) != 1 || !strings.Contains(notes[0], "at 1.000 s") {
		t.Errorf("the notes are %q", notes)
	}
}
