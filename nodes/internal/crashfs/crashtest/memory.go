package crashtest

import (
	"errors"
	"math/rand/v2"
	"os"
	"path"

	"faultlab/nodes/internal/crashfs"
)

// Memory adapts a crashfs.Memory to [FS]. Tests use it as the reference for the other file systems.
type Memory struct{ M *crashfs.Memory }

// NewMemory returns an empty Memory. It panics if the model is unknown.
func NewMemory(model string) Memory {
	mode, err := crashfs.ParseMode(model)
	if err != nil {
		panic(err)
	}
	return Memory{crashfs.NewMemory(mode)}
}

func (m Memory) inode(name string) crashfs.Inode { return m.M.Lookup(name).Inode }

func (m Memory) entry(name string) crashfs.Entry {
	return crashfs.Entry{Dir: m.inode(path.Dir(name)), Name: path.Base(name)}
}

// Write implements FS.
func (m Memory) Write(name string, flags int, text string) error {
	var errs [4]error
	if m.M.Lookup(name) == nil {
		errs[0] = m.M.Create(m.entry(name), false)
	} else if flags&os.O_TRUNC != 0 {
		errs[1] = m.M.Truncate(m.inode(name), 0)
	}
	n, offset := m.M.Lookup(name), 0
	if flags&os.O_APPEND != 0 {
		offset = len(n.Data)
	}
	_, errs[2] = m.M.Write(n.Inode, []byte(text), int64(offset))
	if flags&os.O_SYNC != 0 {
		errs[3] = m.M.Sync(n.Inode, false)
	}
	return errors.Join(append(errs[:], m.M.Closed(n.Inode))...)
}

// Truncate implements FS.
func (m Memory) Truncate(name string, size int64) error {
	return errors.Join(m.M.Truncate(m.inode(name), size), m.M.Closed(m.inode(name)))
}

// Sync implements FS.
func (m Memory) Sync(name string, fail bool) error {
	if fail {
		return m.M.FailSync(m.inode(name))
	}
	return m.M.Sync(m.inode(name), false)
}

// Mkdir implements FS.
func (m Memory) Mkdir(name string) error { return m.M.Create(m.entry(name), true) }

// Link implements FS.
func (m Memory) Link(from, to string) error { return m.M.Link(m.entry(to), m.inode(from)) }

// Rename implements FS.
func (m Memory) Rename(from, to string) error {
	if m.M.Lookup(from) == m.M.Lookup(to) {
		return nil
	}
	return m.M.Rename(m.entry(from), m.entry(to))
}

// Remove implements FS.
func (m Memory) Remove(name string) error { return m.M.Unlink(m.entry(name)) }

// PowerLoss implements FS.
func (m Memory) PowerLoss(random *rand.Rand) error {
	_, err := m.M.PowerLoss(random)
	return err
}

// Tree implements FS.
func (m Memory) Tree() (Tree, error) {
	tree := Tree{}
	for name, n := range m.M.All() {
		if n.Dir {
			name += "/"
		}
		tree[name] = string(n.Data)
	}
	delete(tree, "./")
	return tree, nil
}
