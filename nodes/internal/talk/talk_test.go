package talk

import (
	"fmt"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/wire"
)

type (
	Hello   struct{}
	HelloOK struct {
		Client nodes.ID `json:"client"`
	}
)

// A forwarder is a program that asks the node c2 for help with each request. Both messages between the nodes have the
// form of a client's request and its reply, and the same number.
type forwarder struct {
	talker *Talker
	client nodes.ID
}

func (f *forwarder) Start(env nodes.Env) {
	f.talker.Start(env)
	f.write(greeter, `"type":"init_ok","in_reply_to":1`)
}

func (f *forwarder) Wake(nodes.Env, string) {}

func (f *forwarder) Receive(_ nodes.Env, m nodes.Message) {
	switch line, _ := wire.ReadMessage(f.talker.Receive(m)); {
	case line.InReplyTo != 0:
		f.write(f.client, fmt.Sprintf(`"type":"hello_ok","in_reply_to":1,"client":%q`, f.client))
	case line.Type == "help":
		f.write(line.Src, `"type":"hello_ok","in_reply_to":1,"client":"none"`)
	default:
		f.client = line.Src
		f.write("c2", `"type":"help","msg_id":1`)
	}
}

func (f *forwarder) write(to nodes.ID, fields string) {
	if err := f.talker.Write(fmt.Appendf(nil, `{"dest":%q,"body":{%s}}`+"\n", to, fields), 0); err != nil {
		panic(err)
	}
}

func TestRepliesReachClientsAndNodesOfTheSameName(t *testing.T) {
	checked := 0
	system, err := System(nodes.System{Name: "test", Bodies: []any{Hello{}, HelloOK{}}, CheckReply: func(_, _ any, _ []byte) error {
		checked++
		return nil
	}}, nil, func(t *Talker) nodes.Node { return &forwarder{talker: t} })
	if err != nil {
		t.Fatal(err)
	}
	c, err := sim.Start(nodes.Spec{System: system, Topology: nodes.Topology{Members: []nodes.Member{{ID: "c1"}, {ID: "c2"}}}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for client, name := range map[nodes.ID]nodes.ID{"c1": "client.c1", "c2": "client.c2", "c3": "c3"} {
		var got any
		c.Call(nodes.Member{ID: client}, "c1", Hello{}, time.Second, func(reply any, _ bool) { got = reply })
		if err := c.Run(c.Now() + 2*time.Second); err != nil || got != (HelloOK{name}) {
			t.Errorf("%s got %v (%v), want a reply to %s", client, got, err, name)
		}
	}
	if checked != 3 {
		t.Errorf("%d replies were checked, want 3", checked)
	}
}
