//go:build linux

package sizetest_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"faultlab/cmd"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/internal/sizetest"
	mm "faultlab/nodes/designs/multimaster"
)

func TestMain(m *testing.M) { sizetest.Main(m, func() int { return cmd.Main(multimaster.Lab()) }) }

func TestClusterKeepsDisksAndCountersAcrossRestart(t *testing.T) {
	topology := multimaster.Lab().Scaling.Topology(1)
	topology.Members, topology.RoundTrips = topology.Members[:3], nil
	c := sizetest.New(t, multimaster.Lab().System, topology)
	c.Start()
	sizetest.Parallel(t, 4, 20, func(_, i int) error {
		key := fmt.Sprint("A1/k", i)
		ops := []mm.Op{{F: mm.Write, Key: key, Value: int64(i)}}
		_, err := sizetest.Call[mm.TxnOK](c, "a1", mm.Txn{Session: key, Number: 1, Ops: ops})
		return err
	})
	cpu, changes := c.CPUSeconds(), c.LeaderChanges()

	c.Restart()
	c.Await(c.Leader("A1"), "raft: new leader", 1)
	read := mm.Txn{Session: "reader", Number: 1, Ops: []mm.Op{{F: mm.Read, Key: "A1/k19"}}}
	if got := sizetest.Must[mm.TxnOK](c, "a2", read); got.Results[0].Int != 19 {
		t.Errorf("read %+v, want 19", got)
	}
	if c.CPUSeconds() <= cpu || c.LeaderChanges() <= changes {
		t.Errorf("CPU seconds went from %v to %v, leader changes from %d to %d", cpu, c.CPUSeconds(), changes, c.LeaderChanges())
	}
	if rss, peak := c.RSS(); rss == 0 || peak < rss || c.DiskBytes("a1") == 0 {
		t.Errorf("RSS %d, peak %d, disk %d", rss, peak, c.DiskBytes("a1"))
	}
	if err := c.Profile("a1", "heap", filepath.Join(t.TempDir(), "heap")); err != nil {
		t.Error(err)
	}
}
