package docker_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

func TestTheDiskOfAnImageFollowsTheDiskModel(t *testing.T) {
	ref := build(t, "files", `ENTRYPOINT ["/program"]`)
	machine, err := docker.Check(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if !machine.Kernel.Power {
		t.Skip("SKIPPED: disks cannot lose power here: ", machine.Kernel.NoPower)
	}
	const losses = 3
	for _, model := range []string{"", "strict"} {
		c, err := docker.StartImage(nodes.Spec{
			System: neighbours, Seed: 1, DiskModel: model,
			Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1", Region: "here", Zone: "here"}}},
		}, ref)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		var bySyncfs, byFsync int
		for range losses {
			if err := errors.Join(c.Powered().PowerLoss(t.Context(), []nodes.ID{"n1"}), c.Boot(t.Context(), "n1")); err != nil {
				t.Fatal(err)
			}
			for answered, deadline := false, c.Now()+time.Minute; !answered; {
				c.Call(nodes.Member{ID: "c1", Region: "here"}, "n1", read{}, 200*time.Millisecond, func(reply any, _ bool) {
					if found, ok := reply.(told); ok {
						fmt.Sscan(found.Members, &bySyncfs, &byFsync)
						answered = true
					}
				})
				if err := c.Run(c.Now() + 300*time.Millisecond); err != nil || c.Now() > deadline {
					t.Fatalf("the node did not come back: %v", err)
				}
			}
		}
		if (byFsync == losses) != (model == "") {
			t.Errorf("model %q: %d of %d files survived without an fsync of their directory", model, byFsync, losses)
		}
		if machine.Kernel.NoSyncfs {
			t.Log("syncfs was NOT tried: this machine does not forward it")
		} else if bySyncfs != losses {
			t.Errorf("model %q: %d of %d files survived after syncfs", model, bySyncfs, losses)
		}
	}
}
