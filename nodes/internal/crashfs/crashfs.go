// Package crashfs models what a file system keeps after a power loss.
//
// A front end (WASI, FUSE, a system-call emulator) owns the state that programs see, in a [Store], and reports every
// change to a [Disk]. The Disk remembers how to undo the changes that are not durable, and undoes some or all of them in
// [Disk.PowerLoss]. [Memory] is a complete in-memory file system on top of a Disk.
//
// The package reads no clock and has no randomness of its own: the same calls with the same generator give the same
// result. No type is safe for concurrent use. docs/reference/disks.md states the rules of both modes.
package crashfs

import (
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/internal/tracetext"
)

// A Mode is a set of rules for what is durable.
type Mode uint8

const (
	// Ext4 follows ext4 with data=ordered, delayed allocation and auto_da_alloc, which are its defaults.
	Ext4 Mode = iota
	// Strict makes a change durable only when POSIX requires it.
	Strict
)

// ParseMode returns the mode named "ext4" or "strict". The empty name means Ext4.
func ParseMode(name string) (Mode, error) {
	switch name {
	case "", "ext4":
		return Ext4, nil
	case "strict":
		return Strict, nil
	}
	return 0, fmt.Errorf("unknown disk model %q: use ext4 or strict", name)
}

const (
	// PageSize is the unit in which file data is written back, in bytes.
	PageSize = 4096
	// SectorSize is the largest unit that a disk overwrites atomically, in bytes.
	SectorSize = 512

	// DataAge is the age at which unsynced file data becomes durable in Ext4 mode.
	DataAge = 30 * time.Second
	// JournalAge is the age at which an unsynced metadata change becomes durable in Ext4 mode.
	JournalAge = 5 * time.Second
	// WriteBackTime is the duration of the write-back that a rename or a close starts in Ext4 mode.
	WriteBackTime = 10 * time.Millisecond
)

// An Inode identifies a file or directory. Zero means none.
type Inode uint64

// An Entry is a name in a directory.
type Entry struct {
	Dir  Inode
	Name string
}

// Contents is the data of a regular file, as programs see it.
type Contents interface {
	io.ReaderAt
	io.WriterAt
	Truncate(size int64) error
	Size() (int64, error)
}

// Sparse is an optional interface of Contents. The Disk neither reads nor copies the holes of such a file.
type Sparse interface {
	// DataPages returns the numbers of the pages that overlap the bytes from..to and are not holes, in ascending order.
	DataPages(from, to int64) []int64
}

// A Store holds the state that programs see.
//
// When a directory entry is removed or replaced, the store must keep the entry's inode until the Disk releases it,
// because a power loss may bring the entry back.
type Store interface {
	// Contents returns the data of a regular file that is being changed or is [Disk.Dirty].
	Contents(Inode) Contents
	// Release reports that no power loss can bring back a removed entry of the inode.
	Release(Inode) error
	// Restore points each entry at its inode, or removes the entry if the inode is zero. It then deletes every inode that
	// cannot be reached from the root. PowerLoss calls it once, as its last step.
	Restore([]Link) error
}

// A Link is a directory entry and the inode that it refers to.
type Link struct {
	Entry
	Inode Inode
}

// A Disk tracks the changes to a Store that are not durable.
type Disk struct {
	mode  Mode
	store Store
	state state
}

// state is all that a Disk remembers. Its fields, and those of the types in it, are exported for encoding/gob.
type state struct {
	Files   map[Inode]*file  // the dirty files
	Blocks  map[Inode]blocks // for the files that have holes or reserved blocks, or were just emptied
	Journal []change         // the metadata changes that are not durable, oldest first
	Changes uint64           // the number of changes ever added to Journal
	Held    map[Inode]int    // for each inode, the number of changes in Journal that removed one of its entries
	Bytes   int64            // the sum of Bytes over Journal

	WritingBack bool // an open epoch may have its WriteBack set

	Now, Aged time.Duration // the time of the last Advance, and of the last one that looked for old changes
}

// New returns a Disk for a store whose present state is durable.
func New(mode Mode, store Store) *Disk {
	empty := state{Files: map[Inode]*file{}, Blocks: map[Inode]blocks{}, Held: map[Inode]int{}}
	return &Disk{mode: mode, store: store, state: empty}
}

// A SyncKind is a way to sync one inode. The kinds differ only in Ext4 mode.
type SyncKind uint8

const (
	// Fsync is the fsync of a file, or a write with O_SYNC.
	Fsync SyncKind = iota
	// Fdatasync is the fdatasync of a file, a write with O_DSYNC, or msync.
	Fdatasync
	// SyncDir is the fsync or fdatasync of a directory.
	SyncDir
)

// KindOfSync returns the kind of an fsync, or of an fdatasync if dataOnly is set.
func KindOfSync(dir, dataOnly bool) SyncKind {
	switch {
	case dir:
		return SyncDir
	case dataOnly:
		return Fdatasync
	}
	return Fsync
}

// Sync records a successful sync of a file or directory. Report a write with O_SYNC or O_DSYNC as a Write followed by a
// Sync.
func (d *Disk) Sync(ino Inode, kind SyncKind) error { return d.FinishSync(d.BeginSync(ino, kind)) }

// A PendingSync is an fsync that has begun. It covers only the changes that precede it.
type PendingSync struct {
	ino     Inode
	changes uint64 // the value of state.Changes at the start
	epoch   *epoch // the file's open epoch at the start, or nil
	kind    SyncKind
}

// BeginSync starts an fsync during which the file may change. Nothing becomes durable before FinishSync.
func (d *Disk) BeginSync(ino Inode, kind SyncKind) PendingSync {
	e := d.state.Files[ino].open()
	if e != nil {
		e.syncing = true
	}
	return PendingSync{ino, d.state.Changes, e, kind}
}

// awaits reports whether the sync waits for ext4 to commit a change that precedes it.
func (p PendingSync) awaits(c *change) bool {
	switch e := p.epoch; {
	case p.kind == SyncDir: // ext4 commits its whole journal
		return true
	case e != nil && len(e.Fresh) > 0: // the allocation of the blocks is the newest change in the journal
		return true
	case e != nil && len(e.Ends) > 0 && c.Number < e.Ends[len(e.Ends)-1].Changes: // an append journaled the size
		return true
	case e != nil && c.Number < e.WriteBack:
		return true
	case p.kind == Fdatasync:
		return c.Inode == p.ino && c.Layout
	}
	return c.mentions(p.ino)
}

// FinishSync completes an fsync successfully. There must have been no power loss since it began.
func (d *Disk) FinishSync(p PendingSync) error {
	covered := func(c *change) bool {
		return c.Number < p.changes || p.epoch != nil && p.epoch.Closed && c.Number == p.epoch.closedBy
	}
	var durable []bool
	if d.mode == Strict {
		durable = d.withDependencies(func(c *change) bool { return covered(c) && (c.resolves(p.ino) || c.inDir(p.ino)) })
	} else {
		durable = d.upToLast(func(c *change) bool { return covered(c) && p.awaits(c) })
		for i := range durable { // overwrites reach the disk without the journal
			c := &d.state.Journal[i]
			durable[i] = durable[i] || covered(c) && c.resolves(p.ino)
		}
	}
	if err := d.commit(durable); err != nil {
		return err
	}
	if p.epoch != nil && p.epoch == d.state.Files[p.ino].open() {
		d.dropEpochs(p.ino, allEpochs)
	}
	return nil
}

// SyncAll records a successful syncfs or sync system call. Like Sync, it does not write the pages that a failed fsync
// dropped.
func (d *Disk) SyncAll() error {
	if err := d.commit(d.upToLast(func(*change) bool { return true })); err != nil {
		return err
	}
	for ino := range d.state.Files {
		d.dropEpochs(ino, allEpochs)
	}
	return nil
}

// Advance sets the current time, which may have any origin. In Ext4 mode it also makes old changes durable.
func (d *Disk) Advance(now time.Duration) error {
	s := &d.state
	s.Now = now
	if err := d.finishWriteBack(); err != nil {
		return err
	}
	if d.mode == Strict || (now-s.Aged).Abs() < time.Second {
		return nil
	}
	s.Aged = now
	for _, ino := range slices.Sorted(maps.Keys(s.Files)) {
		// Write-back starts early enough that the journal commits the data when its age reaches DataAge.
		if e := s.Files[ino].open(); e != nil && now-e.Since >= DataAge-JournalAge {
			if err := d.flush(ino, e.Since+DataAge-JournalAge); err != nil {
				return err
			}
		}
	}
	return d.commit(d.upToLast(func(c *change) bool { return now-c.At >= JournalAge }))
}

// A Loss describes what a power loss did to a file, or to an entry of a directory.
type Loss struct {
	Inode Inode  // the file or the directory
	Name  string // of the entry; empty for a file
	What  string
}

// PowerLoss undoes changes that are not durable: all of them if random is nil, otherwise a random part that the mode
// allows. Afterwards the store's state is durable.
func (d *Disk) PowerLoss(random *rand.Rand) ([]Loss, error) {
	s := &d.state
	if random != nil {
		if err := d.commit(d.survivors(random)); err != nil {
			return nil, err
		}
	}
	var losses []Loss
	for _, ino := range slices.Sorted(maps.Keys(s.Files)) {
		what, err := d.loseData(ino, random)
		if err != nil {
			return losses, err
		}
		if what != "" {
			losses = append(losses, Loss{Inode: ino, What: what})
		}
	}
	links := d.durableLinks()
	for _, l := range links {
		what := tracetext.RemovalUndone
		if l.Inode == 0 {
			what = tracetext.CreationUndone
		}
		losses = append(losses, Loss{l.Dir, l.Name, what})
	}
	for ino := range s.Blocks {
		d.editBlocks(ino, func(b *blocks) { b.Emptied = false })
	}
	clear(s.Files)
	clear(s.Held)
	s.Journal, s.Bytes = nil, 0
	return losses, d.store.Restore(links)
}
