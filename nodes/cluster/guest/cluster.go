package guest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/internal/crashfs"
)

// A Cluster is a simulated cluster whose nodes are WebAssembly programs.
type Cluster struct {
	*sim.Cluster
	members []nodes.ID
	world   *world
}

// Start starts a cluster in which each node runs spec.Program.
func Start(spec nodes.Spec) (*Cluster, error) { return start(spec, Allowance{}) }

func start(spec nodes.Spec, a Allowance) (*Cluster, error) {
	mode, err := crashfs.ParseMode(spec.DiskModel)
	if err != nil {
		return nil, fmt.Errorf("guest: %w", err)
	}
	system, w, err := system(spec.System, spec.Program, spec.Tap, a)
	if err != nil {
		return nil, err
	}
	spec.System, w.seed, w.mode = system, spec.Seed, mode
	if spec.Tracer != nil {
		w.tracer = newTracer(spec.Tracer)
		spec.Tracer = w.tracer
	}
	c, err := sim.Start(spec)
	if err != nil {
		return nil, err
	}
	return &Cluster{c, spec.Topology.IDs(), w}, nil
}

// Within makes the programs stop soon after ctx is done, so that an interrupted run need not wait for their pending work.
func (c *Cluster) Within(ctx context.Context) { c.world.within = ctx }

// Runnable returns an error if the file at path cannot run as a node.
func Runnable(path string) error {
	info, err := os.Stat(path)
	switch gone := (*os.PathError)(nil); {
	case errors.As(err, &gone):
		return fmt.Errorf("%s: %w", path, gone.Err)
	case err != nil:
		return err
	case info.IsDir():
		return fmt.Errorf("%s: it is a folder, not a program", path)
	case !IsProgram(path):
		return fmt.Errorf("%s: it is not compiled to WebAssembly", path)
	}
	_, err = load(path)
	return err
}

// files returns a copy of the file system of a node.
func (c *Cluster) files(id nodes.ID) *folder {
	var stored nodes.StoredLog
	for _, l := range c.Stored(id) {
		if l.Name == logName {
			stored = l
		}
	}
	return replay(c.world.mode, stored.Snapshot, stored.Records)
}

// DiskSize returns the total size of a node's files and of their names, in bytes, or 0 if no file has data. ok is always true.
func (c *Cluster) DiskSize(id nodes.ID) (bytes int64, ok bool) {
	files := c.files(id)
	if files.Used() == 0 {
		return 0, true
	}
	for _, n := range files.All() {
		for name := range n.Entries {
			bytes += int64(len(name))
		}
	}
	return bytes + files.Used(), true
}

// SaveDisks writes the files that each program has to DIR/<node>/disk.
func (c *Cluster) SaveDisks(dir string) error {
	for _, id := range c.members {
		saved := map[crashfs.Inode]string{}
		for name, n := range c.files(id).All() {
			to := filepath.Join(dir, string(id), "disk", filepath.FromSlash(name))
			var err error
			switch {
			case n.Dir:
				err = os.MkdirAll(to, 0o777)
			case saved[n.Inode] != "": // copies of hard links would not be bounded by folderMax
				os.Link(saved[n.Inode], to) // where that fails, the first name has the data
			default:
				saved[n.Inode], err = to, os.WriteFile(to, n.Data, 0o666)
			}
			if err != nil {
				return fmt.Errorf("guest: save disks: %w", err)
			}
		}
	}
	return nil
}
