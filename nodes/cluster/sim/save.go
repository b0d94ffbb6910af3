package sim

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"faultlab/nodes"
)

// SaveDisks writes each log of each node to the file DIR/<node>/disk/<log>, in the format of WriteLog. The file has all
// written data, and its sync mark shows the part that would survive a power loss. If a snapshot is not durable, the mark is
// at the start. Characters that a file system might reject are escaped as in a URL.
func (c *Cluster) SaveDisks(dir string) error {
	out := bufio.NewWriterSize(nil, 256<<10) // WriteLog uses it as its buffer, and flushes it
	for _, m := range c.members {
		folder := filepath.Join(dir, fileName(string(m.id)), "disk")
		if err := os.MkdirAll(folder, 0o777); err != nil {
			return fmt.Errorf("sim: save disks: %w", err)
		}
		for _, l := range m.disk.logs {
			f, err := os.Create(filepath.Join(folder, fileName(l.name)))
			if err != nil {
				return fmt.Errorf("sim: save disks: %w", err)
			}
			out.Reset(f)
			if err := errors.Join(WriteLog(out, l.file()), f.Close()); err != nil {
				return fmt.Errorf("sim: save disks: %w", err)
			}
		}
	}
	return nil
}

// Stored returns the current logs on a member's disk, in the order of first use.
func (c *Cluster) Stored(id nodes.ID) (all []nodes.StoredLog) {
	if i, ok := c.index[id]; ok {
		for _, l := range c.members[i].disk.logs {
			w := l.written
			all = append(all, nodes.StoredLog{Name: l.name, Snapshot: w.snapshot, First: w.first, Records: w.records})
		}
	}
	return all
}

// ReadDisk reads the logs that SaveDisks wrote for one node, in file name order. dir is the node's folder "disk". It returns
// an error if a file cannot be read at all or has a name that SaveDisks would not write.
func ReadDisk(dir string) ([]nodes.StoredLog, error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("sim: read disk: %w", err)
	}
	var all []nodes.StoredLog
	for _, f := range files {
		text, err := os.ReadFile(filepath.Join(dir, f.Name()))
		if err != nil {
			return nil, fmt.Errorf("sim: read disk: %w", err)
		}
		name, err := url.PathUnescape(f.Name())
		if err != nil {
			return nil, fmt.Errorf("sim: read disk: %s is not a valid log name: %w", f.Name(), err)
		}
		l, err := ReadLog(text)
		if err == nil && l.Torn > 0 { // SaveDisks writes whole frames
			err = fmt.Errorf("log file: the last %d of %d bytes: %w", l.Torn, len(text), ErrDamaged)
		}
		all = append(all, nodes.StoredLog{Name: name, File: f.Name(), Snapshot: l.Snapshot, First: l.First, Records: l.Records, Damage: err})
	}
	return all, nil
}

func (l *log) file() LogFile {
	synced := -1
	if l.synced.first == l.written.first && bytes.Equal(l.synced.snapshot, l.written.snapshot) {
		synced = len(l.synced.records)
	}
	return LogFile{Snapshot: l.written.snapshot, First: l.written.first, Records: l.written.records, Synced: synced, Damaged: l.written.damaged}
}

// fileName keeps letters, digits, '_', '-' and a '.' that is not the first byte; the rest becomes %XX.
func fileName(name string) string {
	var b strings.Builder
	for i := range len(name) {
		ch := name[i]
		switch {
		case 'a' <= ch && ch <= 'z', 'A' <= ch && ch <= 'Z', '0' <= ch && ch <= '9', ch == '_', ch == '-', ch == '.' && i > 0:
			b.WriteByte(ch)
		default:
			fmt.Fprintf(&b, "%%%02X", ch)
		}
	}
	return b.String()
}
