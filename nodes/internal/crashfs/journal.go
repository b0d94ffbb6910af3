package crashfs

import (
	"math/rand/v2"
	"slices"
	"time"
)

// The journal is bounded, as a real one is. Beyond either limit its oldest changes become durable.
const (
	maxChanges = 4096
	maxBytes   = 64 << 20 // of removed files and old pages, kept to undo the changes
)

// A Target is the file or directory that an entry refers to. The zero value means none.
type Target struct {
	Inode Inode
	Dir   bool
	Size  int64
}

// A change is one atomic metadata operation in the journal. It either changes directory entries or commits a file's
// oldest batch of data changes ([epoch]).
type change struct {
	Number  uint64
	At      time.Duration
	Undo    []Link // the changed entries with their previous inodes; empty if the change ends an epoch
	Inode   Inode  // the inode that was linked or moved, or whose epoch ends
	Dir     bool   // the change creates, moves or removes a directory
	Layout  bool   // the change creates Inode, or changes its size or blocks, so fdatasync waits for it
	Removed Inode  // the inode that lost an entry, if any
	Bytes   int64  // kept to undo the change
}

// resolves reports whether c is the journal record of one of the file's batches of data changes.
func (c *change) resolves(file Inode) bool { return len(c.Undo) == 0 && c.Inode == file }

func (c *change) inDir(dir Inode) bool {
	return slices.ContainsFunc(c.Undo, func(l Link) bool { return l.Dir == dir })
}

func (c *change) mentions(ino Inode) bool {
	return c.Inode == ino || slices.ContainsFunc(c.Undo, func(l Link) bool { return l.Dir == ino || l.Inode == ino })
}

// Holds reports whether a power loss could bring back a removed entry of the inode.
func (d *Disk) Holds(ino Inode) bool { return d.state.Held[ino] > 0 }

// Created records the entry of a new inode, made by open with O_CREAT, mkdir, symlink or mknod.
func (d *Disk) Created(at Entry, t Target) error {
	delete(d.state.Blocks, t.Inode) // a store may reuse the number of a deleted inode
	return d.add(change{Undo: []Link{{at, 0}}, Inode: t.Inode, Dir: t.Dir, Layout: true})
}

// Linked records a new hard link.
func (d *Disk) Linked(at Entry, t Target) error {
	return d.add(change{Undo: []Link{{at, 0}}, Inode: t.Inode, Dir: t.Dir})
}

// Unlinked records that unlink or rmdir removed an entry.
func (d *Disk) Unlinked(at Entry, t Target) error {
	return d.add(change{Undo: []Link{{at, t.Inode}}, Dir: t.Dir, Removed: t.Inode, Bytes: t.Size})
}

// Renamed records a rename. The last parameter is the file or directory that the rename overwrote, if any.
func (d *Disk) Renamed(from, to Entry, moved, replaced Target) error {
	if d.mode == Ext4 && replaced.Inode != 0 {
		if err := d.flushDelayed(moved.Inode, 1); err != nil {
			return err
		}
	}
	return d.add(change{
		Undo:  []Link{{from, moved.Inode}, {to, replaced.Inode}},
		Inode: moved.Inode, Dir: moved.Dir, Removed: replaced.Inode, Bytes: replaced.Size,
	})
}

// Exchanged records a rename with RENAME_EXCHANGE. Before it, entry a referred to x and entry b to y.
func (d *Disk) Exchanged(a, b Entry, x, y Target) error {
	return d.add(change{Undo: []Link{{a, x.Inode}, {b, y.Inode}}, Dir: x.Dir || y.Dir})
}

// add appends a change to the journal, with the current time.
func (d *Disk) add(c change) error { return d.addAt(c, d.state.Now) }

func (d *Disk) addAt(c change, at time.Duration) error {
	s := &d.state
	c.Number, c.At = s.Changes, at
	s.Changes++
	s.Journal = append(s.Journal, c)
	s.Bytes += c.Bytes
	if c.Removed != 0 {
		s.Held[c.Removed]++
	}
	if len(s.Journal) <= maxChanges && s.Bytes <= maxBytes {
		return nil
	}
	oldest, bytes := make([]bool, len(s.Journal)), s.Bytes
	for i := 0; len(oldest)-i > maxChanges/2 || bytes > maxBytes/2; i++ {
		oldest[i] = true
		bytes -= s.Journal[i].Bytes
	}
	return d.commit(oldest)
}

// upToLast selects the last change that matches and all changes before it.
func (d *Disk) upToLast(match func(*change) bool) []bool {
	selected, found := make([]bool, len(d.state.Journal)), false
	for i := len(selected) - 1; i >= 0; i-- {
		found = found || match(&d.state.Journal[i])
		selected[i] = found
	}
	return selected
}

// withDependencies selects the changes that match, and the earlier changes without which they cannot be on a disk:
//
//   - changes to the same entry, and earlier epochs of the same file;
//   - for the removal of a directory, the changes that emptied it;
//   - for a move between directories, the changes that put directories in place, so that no cycle or orphan arises.
func (d *Disk) withDependencies(match func(*change) bool) []bool {
	selected := make([]bool, len(d.state.Journal))
	entries, files, emptied, moved := map[Entry]bool{}, map[Inode]bool{}, map[Inode]bool{}, false
	needed := func(l Link) bool { return entries[l.Entry] || emptied[l.Dir] }
	for i := len(selected) - 1; i >= 0; i-- {
		c := &d.state.Journal[i]
		if len(c.Undo) == 0 {
			selected[i] = match(c) || files[c.Inode]
			files[c.Inode] = selected[i]
			continue
		}
		if selected[i] = match(c) || moved && c.Dir || slices.ContainsFunc(c.Undo, needed); !selected[i] {
			continue
		}
		for _, l := range c.Undo {
			entries[l.Entry] = true
			moved = moved || l.Dir != c.Undo[0].Dir
		}
		if c.Dir {
			emptied[c.Removed] = true
		}
	}
	return selected
}

// survivors selects the changes that happen to reach the disk before a power loss.
func (d *Disk) survivors(random *rand.Rand) []bool {
	if d.mode == Strict {
		return d.withDependencies(func(*change) bool { return random.IntN(2) == 0 })
	}
	selected := make([]bool, len(d.state.Journal))
	for i := range random.IntN(len(selected) + 1) {
		selected[i] = true
	}
	return selected
}

// commit makes the selected changes durable.
func (d *Disk) commit(selected []bool) error {
	if !slices.Contains(selected, true) {
		return nil
	}
	s := &d.state
	var released []Inode
	rest := s.Journal[:0]
	for i, c := range s.Journal {
		if !selected[i] {
			rest = append(rest, c)
			continue
		}
		s.Bytes -= c.Bytes
		switch {
		case len(c.Undo) == 0:
			d.dropEpochs(c.Inode, 1)
		case s.Held[c.Removed] > 1:
			s.Held[c.Removed]--
		case c.Removed != 0:
			delete(s.Held, c.Removed)
			released = append(released, c.Removed)
		}
	}
	s.Journal = rest
	for _, ino := range released { // last, because the store may call Forget
		if err := d.store.Release(ino); err != nil {
			return err
		}
	}
	return nil
}

// durableLinks returns the durable state of each directory entry that has a change in the journal.
func (d *Disk) durableLinks() []Link {
	var links []Link
	seen := map[Entry]bool{}
	for _, c := range d.state.Journal {
		for _, l := range c.Undo {
			if !seen[l.Entry] {
				seen[l.Entry] = true
				links = append(links, l)
			}
		}
	}
	return links
}
