package docker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/internal/powerfs"
	"faultlab/nodes/cluster/host"
)

// This file injects disk faults into third-party nodes. The sidecar mounts a file system that can lose power (see package
// powerfs) in the node's volume, and the engine exposes that mount to the node's unprivileged container.

// A Powered is a cluster of third-party nodes ([Foreign]) that also supports power loss and disk faults.
type Powered struct{ *Foreign }

// Powered returns the cluster with disk faults, or nil if this machine does not support them.
func (f *Foreign) Powered() *Powered {
	if f.c.containers.NoPower() != "" {
		return nil
	}
	return &Powered{f}
}

// allowMounting gives a sidecar the privileges to mount and serve powerfs.
func allowMounting(c *container.HostConfig) {
	c.CapAdd = append(c.CapAdd, "SYS_ADMIN", "DAC_OVERRIDE", "DAC_READ_SEARCH", "CHOWN", "FOWNER", "FSETID", "MKNOD")
	c.DeviceCgroupRules = []string{"c 10:237 rwm", "b 7:* rwm"} // loop devices, without which powerfs sees no syncfs
	c.Devices = []container.DeviceMapping{{PathOnHost: "/dev/fuse", PathInContainer: "/dev/fuse", CgroupPermissions: "rwm"}}
	c.SecurityOpt = append(c.SecurityOpt, "apparmor=unconfined")
}

// PowerFix tells the user how to enable power loss and disk faults on a machine.
const PowerFix = "load the FUSE module (sudo modprobe fuse), " +
	"and put Docker's volumes on a shared mount (sudo mount --make-rshared /)"

// volume returns the sidecar's mount of a node's volume. Mounts below it are visible to containers that start later.
func volume(at string) mount.Mount {
	return mount.Mount{Type: mount.TypeBind, Source: at, Target: "/disk", BindOptions: &mount.BindOptions{Propagation: mount.PropagationRShared}}
}

// removeMounted removes a volume in which a powerfs disk was mounted. It also removes the stale mount if the process
// that served the disk was killed.
func (e *engine) removeMounted(ctx context.Context, id string) error {
	seen, err := e.api.VolumeInspect(ctx, id, client.VolumeInspectOptions{})
	if err != nil {
		return absent(err)
	}
	if _, err = e.api.VolumeRemove(ctx, id, client.VolumeRemoveOptions{}); absent(err) == nil {
		return nil
	}
	image, unable := e.image(ctx)
	if unable != nil {
		return errors.Join(err, unable)
	}
	c, unable := e.api.ContainerCreate(ctx, client.ContainerCreateOptions{
		Config: &container.Config{
			Image: image, Labels: seen.Volume.Labels, Cmd: []string{sidecarCommand, "--unmount", "--data", "/disk/data"},
		},
		HostConfig: &container.HostConfig{
			CapDrop: []string{"ALL"}, CapAdd: []string{"SYS_ADMIN"},
			SecurityOpt: []string{"no-new-privileges", "apparmor=unconfined"},
			Mounts:      []mount.Mount{volume(seen.Volume.Mountpoint)}, ReadonlyRootfs: true, NetworkMode: "none",
		},
	})
	if unable == nil {
		if unable = e.boot(ctx, c.ID); unable == nil {
			_, unable = e.wait(ctx, c.ID)
		}
		unable = errors.Join(unable, e.discard(context.WithoutCancel(ctx), c.ID))
	}
	if unable != nil {
		return fmt.Errorf("docker: unmount the disk in volume %s: %w", id, errors.Join(err, unable))
	}
	_, err = e.api.VolumeRemove(ctx, id, client.VolumeRemoveOptions{})
	return absent(err)
}

// PowerLoss cuts the power of the nodes at one instant, and drops or tears the data that no completed fsync covers.
func (p *Powered) PowerLoss(ctx context.Context, ids []nodes.ID) error {
	return p.c.PowerLoss(ctx, ids)
}

// Spoils returns why this form of damage cannot be injected, or "" if it can.
func (*Powered) Spoils(form nodes.DamageForm) string {
	if form == nodes.Rollback {
		return "lab keeps no earlier state of a third-party node's files"
	}
	return ""
}

// Damage damages the disk of a node, as Cluster.Damage does. The node itself decides how to react to a failing disk.
func (p *Powered) Damage(ctx context.Context, id nodes.ID, d nodes.Damage) (heal func(context.Context) error, err error) {
	return p.c.containers.Damage(ctx, id, d)
}

// powerfsFaults converts the faults of a disk for powerfs.
func powerfsFaults(disk host.DiskFaults, forgets bool) powerfs.Faults {
	return powerfs.Faults{Slow: time.Duration(disk.Slow), Full: disk.Full, FailSync: disk.FailSync, Forgets: forgets}
}

// setDiskFault adds a fault to the faults of a disk, or removes it.
func setDiskFault(disk *host.DiskFaults, d nodes.Damage, on bool) error {
	switch d.Form {
	case nodes.Full:
		disk.Full = on
	case nodes.FailedFsync:
		disk.FailSync = on
	case nodes.SlowFsync:
		if on {
			disk.Slow += int64(d.Delay)
		} else {
			disk.Slow -= int64(d.Delay)
		}
	default:
		return fmt.Errorf("unknown disk fault %q", d.Form)
	}
	return nil
}
