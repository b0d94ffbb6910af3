package host

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/limits"
)

func TestOversizedMessageIsLoggedAndNotSent(t *testing.T) {
	var out strings.Builder
	h := Host{cfg: Config{Out: &out}, members: map[nodes.ID]bool{"a2": true}} // without a transport, sending would panic
	h.release(held{to: "a2", body: make([]byte, limits.MessageBytes+1)})
	if !strings.HasPrefix(out.String(), "cannot send 67108865 bytes to a2") {
		t.Errorf("the log has %q", out.String())
	}
}

func TestFullQueueReportsDroppedMessages(t *testing.T) {
	var reports []uint64
	p := peer{reportLoss: func(n uint64) { reports = append(reports, n) }}
	for range queueMax + 5 {
		p.send([]byte("x"))
	}
	if !slices.Equal(reports, []uint64{1, 2, 4}) {
		t.Errorf("the reported counts are %v", reports)
	}
}

type slowWriter struct{}

func (slowWriter) Write(p []byte) (int, error) {
	time.Sleep(batchTime)
	return len(p), nil
}

func TestSlowInputEndsBatch(t *testing.T) {
	h := Host{cfg: Config{Out: slowWriter{}}, in: make(chan arrival, 2)}
	h.in <- arrival{line: "first"}
	h.in <- arrival{line: "second"}
	h.batch(batchTime)
	if len(h.in) == 0 {
		t.Error("the batch took both inputs")
	}
}
