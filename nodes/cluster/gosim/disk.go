package gosim

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/internal/crashfs"
)

// A disk is the file system of a machine.
type disk interface {
	// These methods may be called only while no process runs on the machine.
	powerLoss(dropAll bool) (discarded bool) // undoes changes that are not durable
	corrupt(nodes.Damage)
	wipe() error
	copyFrom(source disk, from, to string) error

	// impair starts a fault that lasts until it is healed, or ends it if sign is -1.
	impair(d nodes.Damage, sign int)
	sync()
	Reliance() (file, why string)
	ForgetReliance()
	readDir(name string) map[string]fs.FileMode
	save(to *os.Root, dir string) (omitted int, err error)

	bindSocket(c *kernel.Call, path string, socket any) error
	findSocket(c *kernel.Call, path string) (socket any, err error)
}

// Damage injects a disk fault. A fault that corrupts stored data needs a service that is down, and is permanent. The
// other faults last until heal is called.
func (c *Cluster) Damage(_ context.Context, id nodes.ID, d nodes.Damage) (heal func(context.Context) error, err error) {
	const doing = "damage the disk of"
	m, err := c.service(doing, id)
	switch {
	case err != nil:
		return nil, err
	case d.Form.Stored() && m.process != nil:
		return nil, fmt.Errorf("gosim: %s %s: the service is running; kill it first", doing, id)
	case d.Form.Stored():
		m.disk.corrupt(d)
		return func(context.Context) error { return nil }, nil
	case d.Form != nodes.Full && d.Form != nodes.FailedFsync && (d.Form != nodes.SlowFsync || d.Delay <= 0):
		return nil, fmt.Errorf("gosim: %s %s: invalid fault %q with a delay of %s", doing, id, d.Form, d.Delay)
	}
	m.disk.impair(d, 1)
	healed := false
	return func(context.Context) error {
		if !healed {
			healed = true
			m.disk.impair(d, -1)
		}
		return nil
	}, nil
}

// Wipe kills the program of a service, and replaces its files with those that the machine started with.
func (c *Cluster) Wipe(ctx context.Context, id nodes.ID) error {
	m, err := c.service("wipe", id)
	if err != nil {
		return err
	}
	if err := c.Kill(ctx, id); err != nil {
		return err
	}
	if m.diskFaulted = true; m.Traced != nil {
		m.Traced.Wiped()
	}
	return m.disk.wipe()
}

// CopyTree copies the contents of a directory to a service that is down, as if the two services shared a volume. The
// copy is durable.
func (c *Cluster) CopyTree(from nodes.ID, fromPath string, to nodes.ID, toPath string) error {
	source, badSource := c.service("copy from", from)
	target, badTarget := c.service("copy to", to)
	if err := errors.Join(badSource, badTarget); err != nil {
		return err
	}
	if target.process != nil {
		return fmt.Errorf("gosim: copy to %s: the service is running; kill it first", to)
	}
	if err := target.disk.copyFrom(source.disk, fromPath, toPath); err != nil {
		return fmt.Errorf("copy %s:%s to %s:%s: %w", from, fromPath, to, toPath, err)
	}
	return nil
}

// SaveDisks writes the regular files that each service has created or changed to DIR/<service>/disk/<path>, as sparse
// files. It saves at most 32 MiB for each service, and counts the omitted files in DIR/<service>/disk-omitted.txt.
func (c *Cluster) SaveDisks(dir string) error {
	if err := c.saveDisks(dir); err != nil {
		return fmt.Errorf("gosim: save disks: %w", err)
	}
	return nil
}

func (c *Cluster) saveDisks(dir string) error {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for _, m := range c.machines[:len(c.services)] {
		name := url.PathEscape(string(m.member.ID))
		if err := root.MkdirAll(path.Join(name, "disk"), 0o777); err != nil {
			return err
		}
		omitted, err := m.disk.save(root, path.Join(name, "disk"))
		if err == nil && omitted > 0 {
			note := fmt.Appendf(nil, "files that exceeded the limits of a saved disk: %d\n", omitted)
			err = root.WriteFile(path.Join(name, "disk-omitted.txt"), note, 0o666)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// settleDisks makes the files that were written during startup durable, as the container runtime does. Under the strict
// disk model it does so only if Options.DurableStart is set; otherwise programs must call fsync.
func (c *Cluster) settleDisks() {
	if mode, _ := crashfs.ParseMode(c.spec.DiskModel); mode == crashfs.Ext4 || c.options.DurableStart {
		for _, m := range c.machines {
			m.disk.sync()
			if c.options.DurableStart {
				m.disk.ForgetReliance()
			}
		}
	}
}

// RelianceOnExt4 describes a file of a service that only ext4 protects from a power loss, or returns "". Call it at the
// end of a run, or after Close.
func (c *Cluster) RelianceOnExt4() string {
	for _, m := range c.machines[:len(c.services)] {
		if file, why := m.disk.Reliance(); file != "" {
			return printable([]byte(file)) + " " + why
		}
	}
	return ""
}
