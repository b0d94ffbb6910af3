//go:build linux && (amd64 || arm64)

package gosim

import (
	"testing"
	"time"

	"faultlab/nodes"
)

// The script waits as Python 3.10 does, with sem_timedwait.
func TestAClockJumpDoesNotExtendTheTimedWaitOfANode(t *testing.T) {
	requireTools(t, "python3")
	const script = `import ctypes, sys, time
input()
print('{"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}', flush=True)
libc, semaphore, began = ctypes.CDLL(None), ctypes.create_string_buffer(64), time.monotonic()
libc.sem_init(semaphore, 0, 0)
libc.sem_timedwait(semaphore, (ctypes.c_long * 2)(*divmod(time.time_ns() + 4 * 10**9, 10**9)))
print(f"waited {time.monotonic() - began:.0f} s", file=sys.stderr, flush=True)
input()`
	p, err := FromHost([]string{"python3", "-c", script}, HostOptions{})
	if err != nil {
		t.Fatal(err)
	}
	observed := &testCluster{t: t, logs: map[nodes.ID][]string{}}
	c, err := p.StartNodes(nodes.Spec{
		System:   nodes.System{Name: "test"},
		Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1", Region: "here", Zone: "n1"}}},
		Observer: observed,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	observed.must(c.Run(2 * time.Second))
	observed.must(c.Skew(t.Context(), "n1", -time.Hour, 0))
	observed.must(c.Run(8 * time.Second))
	observed.expect("n1", "waited 4 s")
}
