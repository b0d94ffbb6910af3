//go:build linux && (amd64 || arm64)

package gosim

import (
	"errors"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/vfs"
)

func TestDiskSizeCountsTheWorkingDirectoryAndSyncedFiles(t *testing.T) {
	requireTools(t, "bash", "sync", "ln", "mkdir")
	const script = `printf a > own; ln own link; printf bc > /tmp/synced; sync /tmp/synced; printf cache > /tmp/cache
mkdir sub; ln -s target sub/l
read -r line; echo '{"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'; read -r line`
	p, err := FromHost([]string{"bash", "-c", script}, HostOptions{})
	if err != nil {
		t.Fatal(err)
	}
	c, err := p.StartNodes(nodes.Spec{
		System:   nodes.System{Name: "test"},
		Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1", Region: "here", Zone: "n1"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := c.Run(time.Second); err != nil {
		t.Fatal(err)
	}
	const want = len("own" + "a" + "link" + "synced" + "bc" + "sub" + "l" + "target")
	if bytes, ok := c.DiskSize("n1"); bytes != int64(want) || !ok {
		t.Errorf("%d bytes, measured: %v; want %d", bytes, ok, want)
	}
}

func TestAFullDiskExcusesTheCrashOfANodeOnlyIfItWasInjected(t *testing.T) {
	// These pages count, but are never touched, so the test needs little memory.
	nearlyAll := &vfs.Tree{Name: "big", Mode: unix.S_IFREG | 0o644, Data: make([]byte, 1<<30-16<<20)}
	folder := &vfs.Tree{Mode: unix.S_IFDIR | 0o755, Children: []*vfs.Tree{nearlyAll}}
	for _, scenario := range []string{"fills and exits", "fills and panics"} {
		for _, injected := range []bool{false, true} {
			c := startNode(t, scenario)
			c.observed.must(c.services["n1"].disk.(*fileSystem).Import("/other", folder))
			if injected {
				_, err := c.Damage(t.Context(), "n1", nodes.Damage{Form: nodes.Full})
				c.observed.must(err)
			}
			err := c.request(2)
			broken, ok := errors.AsType[*nodes.Broken](err)
			if counts := ok && !broken.Excused(); counts == injected || c.Running("n1") {
				t.Errorf("%s, injected %t: the error is %v; running: %t", scenario, injected, err, c.Running("n1"))
			}
		}
	}
}
