//go:build linux && (amd64 || arm64)

package gosim

import (
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
)

func TestCheckpointsFindTheTimeOfADifferenceInALongRun(t *testing.T) {
	const signalAt = 200 * time.Second // after the checkpoints have been thinned
	run := func(signal bool, end time.Duration) nodes.Checkpoints {
		p := program(t, "core", "signal")
		c := start(t, 1, Service{ID: "a", Program: p}, Service{ID: "b", Program: p})
		if c.runFor(min(signalAt, end)); signal {
			c.must(c.Signal("b", 15))
		}
		c.runFor(end - c.Now())
		return c.Checkpoints()
	}
	saved := run(false, 400*time.Second)
	if saved.Interval <= checkpointInterval || len(saved.Digests["a"]) > maxCheckpoints*nodes.CheckpointSize {
		t.Errorf("a long run has %d bytes of checkpoints, one every %v", len(saved.Digests["a"]), saved.Interval)
	}
	if at, machines := saved.Diverged(run(false, time.Second)); machines != nil {
		t.Errorf("a shorter run of the same seed diverged at %v on %v", at, machines)
	}
	at, machines := saved.Diverged(run(true, signalAt+time.Second))
	if at != signalAt+saved.Interval || !slices.Equal(machines, []nodes.ID{"b"}) {
		t.Errorf("the run diverged at %v on %v", at, machines)
	}
}

func TestGoroutinesAreGroupedByStack(t *testing.T) {
	d := Dump{Text: `goroutine 5 [IO wait, 2 minutes]:
internal/poll.(*FD).Read(0xc0, {0x1})
	internal/poll/fd_unix.go:165 +0x1
net/http.(*conn).serve(0xc1)
	net/http/server.go:20 +0x2
created by net/http.(*Server).Serve in goroutine 1
	net/http/server.go:30 +0x3

goroutine 6 [IO wait] {peer: "a, b"}:
internal/poll.(*FD).Read(0xd0, {0x2})
	internal/poll/fd_unix.go:165 +0x1
net/http.(*conn).serve(0xd1)
	net/http/server.go:20 +0x2
created by net/http.(*Server).Serve in goroutine 2
	net/http/server.go:30 +0x3

goroutine 1 [sync.Mutex.Lock]:
sync.(*Mutex).Lock(...)
	sync/mutex.go:46
example.com/db.(*Store).Put(0xe0)
	example.com/db/store.go:12 +0x4
main.main()
	example.com/db/main.go:7 +0x5
`}
	groups := d.Groups()
	for i := range groups {
		groups[i].Stack = ""
	}
	want := []StackGroup{
		{Count: 1, State: "sync.Mutex.Lock", Function: "example.com/db.(*Store).Put", Line: "store.go:12"},
		{Count: 2, State: "IO wait", Function: "net/http.(*conn).serve", Line: "server.go:20"},
	}
	if !slices.Equal(groups, want) {
		t.Errorf("the groups are %v, want %v", groups, want)
	}
}
