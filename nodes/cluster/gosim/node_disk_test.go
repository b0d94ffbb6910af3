//go:build linux && (amd64 || arm64)

package gosim

import (
	"testing"
	"time"

	"faultlab/nodes"
)

func TestDiskSizeCountsTheWorkingDirectoryAndSyncedFiles(t *testing.T) {
	requireTools(t, "bash", "sync", "ln")
	const script = `printf a > own; ln own link; printf bc > /tmp/synced; sync /tmp/synced; printf cache > /tmp/cache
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
	if bytes, ok := c.DiskSize("n1"); bytes != 3 || !ok {
		t.Errorf("%d bytes, measured: %v; want 3", bytes, ok)
	}
}
