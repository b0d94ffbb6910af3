package host

import (
	"context"
	"sync"
	"testing"

	"faultlab/nodes"
)

// BenchmarkTransport is one packet from a node to another, as many at a time as fit.
func BenchmarkTransport(b *testing.B) {
	from, err := ListenTCP("127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	to, err := ListenTCP("127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	count := &counter{}
	count.cond = sync.NewCond(&count.mu)
	from.Open(count, func(error) {})
	to.Open(count, func(error) {})
	addresses := map[nodes.ID]string{"a1": from.(*tcp).listener.Addr().String(), "a2": to.(*tcp).listener.Addr().String()}
	for id, t := range map[nodes.ID]Transport{"a1": from, "a2": to} {
		if err := t.Join(Group{Self: id, Members: []nodes.ID{"a1", "a2"}, Addresses: addresses}); err != nil {
			b.Fatal(err)
		}
	}
	body := make([]byte, 200)
	sent := 0
	for b.Loop() {
		from.Send("a2", body)
		sent++
		count.wait(sent - 256)
	}
	count.wait(sent)
	from.Close(context.Background())
	to.Close(context.Background())
}

type counter struct {
	Inbox
	mu   sync.Mutex
	cond *sync.Cond
	n    int
}

func (c *counter) Body(nodes.ID, []byte) {
	c.mu.Lock()
	c.n++
	c.cond.Broadcast()
	c.mu.Unlock()
}

func (c *counter) wait(n int) {
	c.mu.Lock()
	for c.n < n {
		c.cond.Wait()
	}
	c.mu.Unlock()
}
