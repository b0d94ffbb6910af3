package process

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"

	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
)

// Limits on how much of a node's folder is kept in memory between the end of a run and SaveDisks.
const (
	maxOwnBytes     = 256 << 20 // bytes for a built-in node
	maxForeignBytes = 2 << 20   // bytes for an external program, which may have written anything
	filesMax        = 1000
)

// A stored value holds one file of a node: its name relative to the node's folder, and its content.
type stored struct {
	name string
	text []byte
}

// keepDisks reads the nodes' folders into memory after the nodes have exited. A folder that is unreadable or too large
// is only noted in the node's log, so that the run's results are not lost.
func (c *Cluster) keepDisks() {
	for _, m := range c.members {
		if m.last == nil { // it never ran
			continue
		}
		var err error
		if m.kept, err = keep(m.dir, c.own); err != nil {
			c.spec.Observer.Log(c.Now(), m.id, fmt.Sprintf("the node's folder was saved only in part: %v", err))
		}
	}
}

func keep(dir string, own bool) (all []stored, err error) {
	most := int64(maxForeignBytes)
	if own {
		most = maxOwnBytes
	}
	left := most
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		name, _ := filepath.Rel(dir, path)
		switch {
		case err != nil:
			return err
		case own && d.IsDir() && name == host.Saved:
			return fs.SkipDir
		case !d.Type().IsRegular():
			return nil
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		if left -= info.Size(); left < 0 || len(all) == filesMax {
			return fmt.Errorf("the folder exceeds the limit of %d MiB or %d files", most>>20, filesMax)
		}
		text, err := os.ReadFile(path)
		if err == nil {
			all = append(all, stored{name, text})
		}
		return err
	})
	return all, err
}

// DiskSize returns the total size of the files in a node's folder and of their names, in bytes, or 0 if no file has data.
// It skips a file that the node removes in the meantime. ok is false if the folder cannot be read, or has more entries than
// a saved disk may have files.
func (c *Cluster) DiskSize(id nodes.ID) (bytes int64, ok bool) {
	m := c.index[id]
	if m == nil {
		return 0, false
	}
	entries, hasData := 0, false
	err := filepath.WalkDir(m.dir, func(name string, d fs.DirEntry, err error) error {
		entries++
		if entries > filesMax {
			return fs.SkipAll
		}
		if err == nil && name != m.dir {
			bytes += int64(len(d.Name()))
		}
		if err == nil && !d.IsDir() { // the size of a symbolic link is that of its text
			var info fs.FileInfo
			info, err = d.Info()
			if err == nil {
				bytes += min(info.Size(), math.MaxInt64/filesMax) // sparse files must not overflow the sum
				hasData = hasData || d.Type().IsRegular() && info.Size() > 0
			}
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	if !hasData {
		bytes = 0
	}
	return bytes, err == nil && entries <= filesMax
}

// SaveDisks writes the files that each node had in its folder when the cluster was closed to DIR/<node>/disk.
func (c *Cluster) SaveDisks(dir string) error {
	var errs []error
	for _, m := range c.members {
		for _, f := range m.kept {
			to := filepath.Join(dir, string(m.id), "disk", f.name)
			err := os.MkdirAll(filepath.Dir(to), 0o777)
			if err == nil {
				err = os.WriteFile(to, f.text, 0o666)
			}
			errs = append(errs, err)
		}
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("process: save disks: %w", err)
	}
	return nil
}
