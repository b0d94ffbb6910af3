package rollout

import (
	"testing"
	"time"

	"faultlab/nodes"
)

// A desk is an Env that records the messages that its server sends.
type desk struct {
	nodes.Env
	id   nodes.ID
	sent []any
}

func (d *desk) ID() nodes.ID                { return d.id }
func (d *desk) Now() time.Time              { return time.Unix(0, 0) }
func (d *desk) Send(_ nodes.ID, body any)   { d.sent = append(d.sent, body) }
func (d *desk) After(time.Duration, string) {}
func (d *desk) Reached(string)              {}
func (d *desk) Topology() (t nodes.Topology) {
	for _, id := range []nodes.ID{"ka", "a1", "a2", "a3", "a4"} {
		t.Members = append(t.Members, nodes.Member{ID: id, Region: "A", Zone: string(id)})
	}
	return t
}

// The first server forwards a canary user's request as soon as it knows of the canary step. A receiver that does not
// know of the step yet must catch up, and must not forward the request back.
func TestLaggingServerDoesNotForwardRequestBack(t *testing.T) {
	serve := func(id nodes.ID, entry uint64, step int, ask any) []any {
		d := &desk{id: id}
		s := newServer("", nil, NewLayout(d.Topology()), d)
		s.p = Picture{Entry: entry, Trial: &Trial{Version: Version{Number: 10}, Step: step}, Pools: map[string]int{"A": 1}}
		s.up, s.held, s.until = true, true, d.Now().Add(Lease)
		s.Receive(d, nodes.Message{From: "c1", Body: ask})
		return d.sent
	}
	user := uint64(0)
	for !reached(10, few, user, 1) {
		user++
	}
	sent := serve("a4", 44, few, Ask{User: user})
	if len(sent) != 1 {
		t.Fatal(sent)
	}
	sent = serve("a1", 43, shadow, sent[0])
	if _, asks := sent[0].(Catch); len(sent) != 1 || !asks {
		t.Errorf("the lagging server sent %+v, want one Catch", sent)
	}
}

func TestLoadingServerDoesNotRejectRequests(t *testing.T) {
	for _, up := range []bool{false, true} {
		d := &desk{id: "a1"}
		s := newServer("", nil, NewLayout(d.Topology()), d)
		s.p, s.up = Picture{Entry: 1}, up
		s.serve(d, &job{client: "c1", asked: d.Topology().IDs()}) // no other server has replied
		if replied := len(d.sent) > 0; replied != up {
			t.Errorf("up = %v: the server sent %+v, want a reply only if it is up", up, d.sent)
		}
	}
}
