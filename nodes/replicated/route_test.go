package replicated_test

import (
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// The design of this test keeps a parcel in one of two rooms. A node that is asked for it begins at the left one, which knows where
// it is; the right one has it only once it was asked three times.
type (
	Fetch struct{}
	Moved struct {
		To string `json:"to"`
	}
	Found struct {
		Unsure bool `json:"unsure"`
	}
)

type room struct {
	name  string
	Asked int
}

func (r *room) Do(nodes.Env, any) any {
	if r.Asked++; r.name == "left" || r.Asked < 3 {
		return Moved{"right"}
	}
	return Found{}
}

func (*room) Read(any) (any, bool) { return nil, false }

// A porter looks for the parcel.
type porter struct {
	nodes.Node
	n    *replicated.Node
	room string
	void int // answers that count for nothing
}

func (p *porter) Start(nodes.Env) {}

func (p *porter) Receive(env nodes.Env, m nodes.Message) {
	p.room = "left"
	p.n.Seek(env, p, m.Body, func(env nodes.Env, answer any) { env.Send(m.From, answer) })
}

func (p *porter) Group() string { return p.room }

func (p *porter) Heard(_ nodes.Env, answer any, unsure bool) (any, replicated.Next) {
	if b, moved := answer.(Moved); moved {
		p.room = b.To
		return nil, replicated.Elsewhere
	}
	if p.void > 0 {
		p.void--
		return nil, replicated.Again
	}
	return Found{unsure}, replicated.End
}

func rooms(void int) nodes.System {
	return replicated.System(replicated.Design{
		Name: "rooms",
		Groups: func(t nodes.Topology) []replicated.Group {
			ids := t.IDs()
			return []replicated.Group{{Name: "left", Voters: ids}, {Name: "right", Voters: []nodes.ID{ids[1], ids[2], ids[0]}}}
		},
		New:      func(_ string, g replicated.Group) replicated.State { return &room{name: g.Name} },
		Beside:   func(_ string, n *replicated.Node) nodes.Node { return &porter{n: n, void: void} },
		Requests: []any{Fetch{}}, Bodies: []any{Moved{}, Found{}},
	})
}

func TestRequestFollowsItsRoute(t *testing.T) {
	w := begin(t, rooms(0), "")
	before, took := w.c.Now(), time.Duration(0)
	var got any
	w.c.Call(client, "a3", Fetch{}, time.Second, func(r any, _ bool) { got, took = r, w.c.Now()-before })
	w.run(time.Second)
	// The right room sends it to itself twice: it is asked again a tick later each time, and not at once.
	if got != (Found{}) || took < 50*time.Millisecond || took > 150*time.Millisecond {
		t.Errorf("%v after %v", got, took)
	}
}

func TestVoidReplyMarksRequestAsUnsure(t *testing.T) {
	w := begin(t, rooms(1), "")
	if got := w.ask("a3", Fetch{}); got != (Found{Unsure: true}) {
		t.Error(got)
	}
}
