package guest

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"faultlab/nodes"
)

func TestAReplyThatTheSystemRejectsBreaksItsNodeAndNeverArrives(t *testing.T) {
	c, err := Start(nodes.Spec{
		System: nodes.System{Name: "test", Bodies: []any{Hello{}}, CheckReply: func(request, reply any, text []byte) error {
			return fmt.Errorf("%T, %T, %s", request, reply, text)
		}},
		Program: []string{built(t, "testdata/odd"), "recovers"}, Observer: &logs{},
		Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1", Region: "here", Zone: "n1"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.Call(nodes.Member{ID: "c1", Region: "here"}, "n1", Hello{}, time.Second, func(_ any, ok bool) {
		if ok {
			t.Error("the client got the reply")
		}
	})
	const want = `guest.Hello, guest.Hello, {"type":"hello","in_reply_to":1}`
	if broken, ok := errors.AsType[*nodes.Broken](c.Run(2 * time.Second)); !ok || broken.Node != "n1" || broken.What != want {
		t.Errorf("got %v, want %s", broken, want)
	}
	if err := c.Run(2 * time.Second); err != nil {
		t.Error(err)
	}
}
