//go:build linux && (amd64 || arm64)

package vfs

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"time"

	"faultlab/nodes/internal/crashfs"
)

// Faults are the active faults of a disk. Each count is a number of overlapping faults.
type Faults struct {
	Full       int           // a write fails with ENOSPC if it needs a new block
	FailedSync int           // fsync fails with EIO
	Slow       time.Duration // is added to each fsync
}

// AddFaults starts faults, or ends them if the values are negative.
func (fs *FS) AddFaults(f Faults) {
	fs.faults = Faults{fs.faults.Full + f.Full, fs.faults.FailedSync + f.FailedSync, fs.faults.Slow + f.Slow}
	fs.machine.Refresh()
}

// injected returns the error of a call that fails through no fault of the program.
func (fs *FS) injected(err error) error {
	fs.Faulted()
	return err
}

// Sync makes all changes durable, whatever faults are active.
func (fs *FS) Sync() {
	fs.advance()
	must(fs.disk.SyncAll())
	for _, f := range fs.tracedFiles() {
		f.Settled()
	}
}

// PowerLoss simulates a power loss with crashfs.Disk.PowerLoss. It returns descriptions of the changes lost from the
// files and directories that still exist. The machine must have no processes.
func (fs *FS) PowerLoss(random *rand.Rand) (descriptions []string) {
	fs.advance()
	fs.findUnsyncedName(logSyncs)
	fs.reliance.settledAt = fs.machine.Loop.Now()
	traced := fs.tracedFiles()
	for _, f := range traced {
		f.BeforePowerLoss()
	}
	losses, err := fs.disk.PowerLoss(random)
	must(err)
	for _, f := range traced {
		f.AfterPowerLoss()
	}
	for _, l := range losses {
		if n := fs.inodes[l.Inode]; n != nil {
			descriptions = append(descriptions, path.Join(n.path(), l.Name)+": "+l.What)
			location{dir: n, name: l.Name}.traceChange(l.What)
		}
	}
	fs.bootID = fs.uuid()
	return descriptions
}

// store is the crashfs.Store of an FS.
type store struct{ fs *FS }

func (s store) Contents(number crashfs.Inode) crashfs.Contents { return &s.fs.inodes[number].data }

func (s store) Release(number crashfs.Inode) error {
	if n := s.fs.inodes[number]; n != nil {
		n.freeIfUnused()
	}
	return nil
}

func (s store) Restore(links []crashfs.Link) error {
	fs := s.fs
	for _, l := range links {
		if dir := fs.inodes[l.Dir]; dir != nil {
			dir.set(l.Name, fs.inodes[l.Inode])
		}
	}
	reached := map[*inode]bool{}
	var reach func(n *inode)
	reach = func(n *inode) {
		reached[n] = true
		for _, name := range n.sortedNames() {
			if child := n.entries[name]; !reached[child] {
				child.parent, child.name = n, name
				reach(child)
			}
		}
	}
	reach(fs.root)
	fs.moves++
	for _, n := range fs.inodes { // the order has no effect
		n.socket, n.unreported, n.reserved = nil, false, min(n.reserved, n.data.size)
		if !reached[n] {
			for name := range n.entries {
				n.set(name, nil)
			}
			n.free()
		}
	}
	return nil
}

// rememberEvery is the minimum time between two snapshots that a file can be rolled back to.
const rememberEvery = 5 * time.Second

// past holds two earlier snapshots of a file, for rollback faults. The snapshots share their unchanged pages with the
// file.
type past struct {
	older, newer *contents
	at           time.Duration
}

// remember is called after an fsync. At most once per rememberEvery, it takes a snapshot of the file for Rollback.
func (n *inode) remember() {
	now := n.fs.machine.Loop.Now()
	if !n.hasData() || n.origin != nil {
		return
	}
	if n.links > 0 && (n.past.newer == nil || now-n.past.at >= rememberEvery) {
		n.past = past{older: n.past.newer, newer: n.data.snapshot(), at: now}
	}
}

// written returns the files on the disk that programs have stored data in. On a machine with a root, it leaves
// out the files outside mounts if there are any inside: an interpreter's caches are not the service's data.
func (fs *FS) written() (files []*inode) {
	seen := map[*inode]bool{}
	fs.root.walk("/", func(_ string, n *inode) {
		if n.durable() && n.touched && len(n.data.pages) > 0 && !seen[n] {
			files, seen[n] = append(files, n), true
		}
	})
	outside := func(n *inode) bool { return n.volume == fs.root.volume }
	if mounted := slices.DeleteFunc(slices.Clone(files), outside); fs.Root != nil && len(mounted) > 0 {
		return mounted
	}
	return files
}

// Corrupt makes all changes durable, and then damages a random page that a program has written. It describes the
// damage, or returns "" if it found nothing to damage. The machine must have no processes.
//
// classOf groups the files by their paths. Each class is equally likely to be hit, whatever its size.
func (fs *FS) Corrupt(how crashfs.Corruption, classOf func(path string) string, random *rand.Rand) string {
	const attempts = 64
	type place struct {
		file *inode
		page int64
	}
	fs.Sync()
	byClass := map[string][]place{}
	for _, n := range fs.written() {
		class := classOf(n.path())
		for _, page := range n.data.DataPages(0, n.data.size) {
			byClass[class] = append(byClass[class], place{n, page})
		}
	}
	classes := slices.Sorted(maps.Keys(byClass))
	for i := 0; i < attempts && len(classes) > 0; i++ {
		places := byClass[classes[0]]
		if len(classes) > 1 { // a saved seed without classes must select the same page as before
			places = byClass[classes[random.IntN(len(classes))]]
		}
		p := places[random.IntN(len(places))]
		at := p.page*pageSize + random.Int64N(min(pageSize, p.file.data.size-p.page*pageSize))
		if description, err := how.Apply(&p.file.data, at, random); !errors.Is(err, crashfs.ErrUnsuitable) {
			must(err)
			return p.file.path() + ": " + description
		}
	}
	return ""
}

// CorruptFile is like Corrupt, but lets [crashfs.Corruption.ApplyToOneOf] choose the file and the offset.
func (fs *FS) CorruptFile(how crashfs.Corruption, random *rand.Rand) string {
	fs.Sync()
	files := map[string]*inode{}
	for _, n := range fs.written() {
		files[n.path()] = n
	}
	visit := func(path string, use func(crashfs.Contents) error) error { return use(&files[path].data) }
	description, err := how.ApplyToOneOf(slices.Sorted(maps.Keys(files)), visit, random)
	if !errors.Is(err, crashfs.ErrUnsuitable) {
		must(err)
	}
	return description
}

// Rollback is like Corrupt, but reverts a file to its snapshot from an earlier fsync. If no file has such a snapshot,
// Rollback empties a file.
func (fs *FS) Rollback(random *rand.Rand) string {
	fs.Sync()
	files := fs.written()
	var changed []*inode
	for _, n := range files {
		if n.past.older != nil && !n.past.older.equal(&n.data) {
			changed = append(changed, n)
		}
	}
	if len(files) == 0 {
		return ""
	}
	n, earlier := files[random.IntN(len(files))], &contents{}
	if len(changed) > 0 {
		n = changed[random.IntN(len(changed))]
		earlier = n.past.older
	}
	description := fmt.Sprintf("%s: it is back at an earlier state of %d bytes; it had %d",
		n.path(), earlier.size, n.data.size)
	n.data.restore(earlier)
	n.past = past{}
	return description
}
