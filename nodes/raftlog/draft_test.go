package raftlog_test

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/filelog"
)

// A slowFileLog has the methods of a real node's log. It needs 800 ms to prepare a snapshot, so that elections, crashes
// and a leader's snapshots fall into that time.
type slowFileLog struct {
	strictLog
	upTo  uint64
	write func(io.Writer)
	ready time.Duration
}

var _ filelog.Log = (*slowFileLog)(nil)

func (l *slowFileLog) PrepareSnapshot(upTo uint64, write func(io.Writer)) {
	*l = slowFileLog{l.strictLog, upTo, write, l.s.host.Now() + 800*time.Millisecond}
}

func (l *slowFileLog) SnapshotPrepared() bool { return l.s.host.Now() >= l.ready }

func (l *slowFileLog) CommitSnapshot() {
	var data bytes.Buffer
	l.write(&data)
	l.Log.Snapshot(l.upTo, data.Bytes())
}

func (l *slowFileLog) ReadSnapshot(offset, size int) []byte {
	l.s.host.probes["read from the disk"]++
	snapshot, _, _, _ := l.Log.Read()
	return snapshot[offset : offset+size]
}

func TestSlowSnapshotsInFilesLoseNothingUnderFaults(t *testing.T) {
	reads := 0
	for seed := range uint64(20) {
		c := start(t, seed, 3, 3, tinyParts, false)
		c.fileLogs = true
		faults(c, seed, 10*time.Second)
		reads += c.probes["read from the disk"]
	}
	if reads == 0 {
		t.Error("no snapshot was sent from a disk")
	}
}

// A snapshot after a large entry keeps no tail, so no later entry on the disk overwrites the stale ones again.
func TestOverwrittenEntriesDoNotReturnAfterRestart(t *testing.T) {
	c := start(t, 1, 3, 3, nil, false)
	c.fill(c.leader("n1"), "a", 2)
	heal := c.cut([]nodes.ID{"n1"}, others("n1"))
	for i := range 8 {
		c.Call(client, "n1", Append{fmt.Sprint("stale", i)}, time.Second, func(any, bool) {})
	}
	leader := c.leader("n2", "n3")
	heal()
	c.fill(leader, strings.Repeat("x", 4<<20), 1)
	c.run(time.Second)
	c.ask("n1", Cut{})
	want := c.hosts["n1"].group.LastIndex()
	c.kill("n1")
	c.boot("n1")
	if got := c.hosts["n1"].group.LastIndex(); got != want {
		t.Errorf("the log ends at entry %d, want %d", got, want)
	}
}

func TestLeaderKeepsLargeLogForSlowFollower(t *testing.T) {
	c := start(t, 1, 3, 3, nil, false)
	c.fill(c.leader("n1"), "a", 1)
	c.degrade("n1", "n3", nodes.Quality{Delay: 150 * time.Millisecond})
	c.fill("n1", strings.Repeat("x", 512<<10), 24)
	c.expectCaughtUp("n3", 3*time.Second)
	if c.probes[installed] != 0 {
		t.Error("the follower needed a snapshot")
	}
}
