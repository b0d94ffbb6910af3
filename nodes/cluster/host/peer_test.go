package host

import (
	"testing"
	"time"
)

func TestAQueueDropsTheOldest(t *testing.T) {
	p := &peer{poke: make(chan struct{}, 1)}
	for i := range queueMax + 10 {
		p.send([]byte{byte(i), byte(i >> 8)})
	}
	if out, _ := p.take(nil); out[0] != 10 || len(out) > writeSize {
		t.Error(out[:2], len(out))
	}
	p = &peer{poke: make(chan struct{}, 1)}
	for range 5 {
		p.send(make([]byte, queueBytesMax/3))
	}
	if len(p.queue) != 3 || p.bytes > queueBytesMax {
		t.Error(len(p.queue), p.bytes)
	}
	p.queue[0].at = time.Now().Add(-2 * staleTime)
	p.take(nil)
	if len(p.queue) != 1 {
		t.Error("what is stale leaves")
	}
}
