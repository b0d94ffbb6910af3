//go:build linux && (amd64 || arm64)

package gosim

import (
	"sync"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/rootfs"
)

// hostRoot is shared, so that each library is prepared once.
var hostRoot = sync.OnceValue(func() *Root { return hostRootWith() })

func hostRootWith(paths ...string) *Root { return hostRootOf(rootfs.Host{Given: paths}) }

// ordinary returns a service that runs an ordinary executable with the host's programs and libraries.
func ordinary(id nodes.ID, args ...string) Service {
	return Service{ID: id, Root: hostRoot(), Program: Program{Args: args, Env: []string{"PATH=/usr/sbin:/usr/bin:/bin"}}}
}

// runToExit advances virtual time until the program of a service has ended, for at most an hour.
func (c *testCluster) runToExit(id nodes.ID) Exit {
	c.t.Helper()
	for len(c.exits[id]) == 0 {
		if c.runFor(time.Second); c.Now() > time.Hour {
			c.t.Fatalf("%s did not end:\n%s", id, c.output(id))
		}
	}
	return c.exits[id][0]
}

func TestOrdinaryShellRunsPipeline(t *testing.T) {
	s := ordinary("n1", "sh", "-c", "echo hello $(id -u) | tr a-z A-Z; exit 3")
	s.Program.User = "nobody"
	c := start(t, 1, s)
	if exit := c.runToExit("n1"); exit.Status != 3 {
		t.Errorf("exit: %+v", exit)
	}
	c.expect("n1", "HELLO 65534")
}
