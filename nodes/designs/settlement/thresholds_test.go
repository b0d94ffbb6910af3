package settlement

import (
	"crypto/ed25519"
	"fmt"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// This file tests both sides of the thresholds that a simulated run does not cross.

// A withEnv is a node that exposes its Env, so that a test can call its leaders.
type withEnv struct {
	nodes.Node
	env nodes.Env
}

func (n *withEnv) Start(env nodes.Env) {
	n.env = env
	n.Node.Start(env)
}

func TestOneRequestClosesLimitedWindows(t *testing.T) {
	for _, backlog := range []uint64{maxCloses - 1, maxCloses + 1} {
		s := System()
		s.New = func(bug string) nodes.Node { return &withEnv{Node: System().New(bug)} }
		w := worldOf(t, s, clouds(), "", 1)
		shard := w.layout.Of("EU")[1].Name
		var closed uint64
		for _, id := range w.layout.Ledger {
			n := w.c.Node(id).(*withEnv)
			if m := n.Node.(*replicated.Node).State(shard).(*machine); m.lead != nil {
				open := m.window
				m.lead.closeThrough(n.env, open+backlog-1)
				w.run(3 * time.Second)
				closed = m.window - open
			}
		}
		if closed != min(backlog, maxCloses) {
			t.Errorf("a request closed %d of %d windows", closed, backlog)
		}
		w.c.Close()
	}
}

func TestPendingBlocksAreSignedInSteps(t *testing.T) {
	l := filled(newDesk(), blocksPerCall+1)
	l.blockSize = 1
	for _, pending := range []uint64{blocksPerCall, blocksPerCall + 1} {
		disk := newDesk()
		l.blocks = make([]sealed, pending)
		l.written = 0
		l.writeBlocks(disk)
		if l.written != blocksPerCall || l.signing != (pending > blocksPerCall) {
			t.Errorf("one call signed %d of %d blocks; more follow: %t", l.written, pending, l.signing)
		}
		l.writeBlocks(disk)
		if l.written != pending || l.signing {
			t.Errorf("two calls signed %d of %d blocks; more follow: %t", l.written, pending, l.signing)
		}
	}
}

func TestSignerRemembersLimitedSignatures(t *testing.T) {
	var s signer
	for i := range recentSignatures + 1 {
		message := fmt.Append(nil, i)
		signature := s.sign(newDesk(), message)
		if !ed25519.Verify(s.key.Public().(ed25519.PublicKey), message, signature) || len(s.recent) != 1+i%recentSignatures {
			t.Fatalf("signature %d is invalid, or the signer wrongly remembers %d", i, len(s.recent))
		}
	}
}

func TestIdleShardForgetsOnlyALongQueueOfKeys(t *testing.T) {
	for keys, want := range map[int]bool{100: false, idleQueue + 1000: true} {
		w := worldWith(t, map[string]int64{"idempotency-window": int64(8 * time.Second), "window-length": int64(time.Hour),
			"retention-period": int64(time.Hour)})
		w.payBurst("k", keys, func(int) string { return "EU1/a/EUR" })
		m := w.replica("EU1")
		before := m.retiring.Len()
		w.run(12 * time.Second)
		if left := m.retiring.Len(); before < keys || left > idleQueue || (left < before) != want {
			t.Errorf("%d of %d expired keys are left", left, before)
		}
	}
}
