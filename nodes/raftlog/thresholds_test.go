package raftlog

import (
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"faultlab/nodes"
)

// This file tests both sides of the thresholds that the data of a simulated run is too small to cross.

// fetchRecorder is an Env that counts requests for parts.
type fetchRecorder struct {
	nodes.Env
	requests int
}

func (e *fetchRecorder) Send(nodes.ID, any)          { e.requests++ }
func (e *fetchRecorder) After(time.Duration, string) {}
func (e *fetchRecorder) Logf(string, ...any)         {}

func TestDownloadRequestsAtMostOneWindow(t *testing.T) {
	const large = windowBytes / 8
	for _, c := range []struct{ partBytes, parts, want int }{
		{16, windowParts - 1, windowParts - 1}, {16, windowParts + 1, windowParts}, {large, 7, 7}, {large, 9, 8},
	} {
		g, env := &Group{cfg: Config{PartBytes: c.partBytes}}, &fetchRecorder{}
		g.Fetch(env, "n1", Offer{Size: c.parts * c.partBytes}, nil)
		if env.requests != c.want {
			t.Errorf("%d parts of %d bytes: %d requests, want %d", c.parts, c.partBytes, env.requests, c.want)
		}
	}
}

func TestSilentDownloadYieldsToAnotherOfferAndIsAbandonedLater(t *testing.T) {
	silentFor := func(ticks int) (*Group, nodes.Env) {
		g, env := &Group{cfg: Config{PartBytes: 16}}, &fetchRecorder{}
		g.Fetch(env, "n1", Offer{Index: 2, Size: 64}, nil)
		for range ticks {
			g.retryParts(env)
		}
		return g, env
	}
	for ticks, want := range map[int]nodes.ID{stalledTicks: "n1", stalledTicks + 1: "n2"} {
		g, env := silentFor(ticks)
		g.Fetch(env, "n2", Offer{Index: 1, Size: 64}, nil)
		if g.download.from != want {
			t.Errorf("after %d silent ticks, the download is from %s, want %s", ticks, g.download.from, want)
		}
	}
	for ticks, want := range map[int]bool{silentTicksMax: false, silentTicksMax + 1: true} {
		if g, _ := silentFor(ticks); (g.download == nil) != want {
			t.Errorf("after %d silent ticks, abandoned: %t, want %t", ticks, !want, want)
		}
	}
}

func TestSnapshotStopsWaitingForDownloadWhenLogIsTooLong(t *testing.T) {
	for bytes, want := range map[int]bool{2*logBytesMax - 1: true, 2 * logBytesMax: false} {
		g := &Group{growth: growth{bytes: bytes, serving: time.Second}}
		if got := g.awaitsFollower(); got != want {
			t.Errorf("with %d bytes of log, the snapshot waits: %t, want %t", bytes, got, want)
		}
	}
}

func TestSnapshotLeavesLimitedBytesInLog(t *testing.T) {
	for size, want := range map[int]uint64{tailBytesMax / 4: 4, tailBytesMax/4 + 1: 3} {
		g, data := &Group{cfg: Config{SnapshotEvery: 100}, storage: &storage{}}, make([]byte, size)
		for g.applied < 4 {
			g.applied++
			g.storage.entries = append(g.storage.entries, raftpb.Entry{Index: g.applied, Data: data})
		}
		if kept := g.applied - g.nextTail(); kept != want {
			t.Errorf("the log keeps %d entries of %d bytes, want %d", kept, size, want)
		}
	}
}

func TestLargerSnapshotIsKeptLongerForItsDownload(t *testing.T) {
	for size, want := range map[int]time.Duration{loadRate - 1: 2 * time.Second, 5000 * loadRate: 7 * time.Second} {
		g := &Group{cfg: Config{Election: time.Second}, storage: &storage{}, growth: growth{saved: Offer{Size: size}}}
		g.storage.snapshot.Data = []byte{0}
		g.servePart(&fetchRecorder{}, "n2", raftFetch{Offer: g.saved, Bytes: 1})
		if g.serving != want || !g.awaitsFollower() {
			t.Errorf("a snapshot of %d bytes is kept for %v, want %v", size, g.serving, want)
		}
	}
}
