//go:build linux && (amd64 || arm64)

package vfs

import (
	"maps"
	"slices"
	"time"

	"faultlab/nodes/internal/crashfs"
)

// This file finds the changes that a program needs to be durable, and that only ext4 makes durable.

const (
	// nameGrace is the time that a program may take to sync the directory of a new entry.
	nameGrace = time.Second
	// logSyncs is the number of syncs that tells a log from a temporary file whose writer was interrupted.
	logSyncs = 8
)

// A reliance holds the findings of an FS.
type reliance struct {
	file, why string        // of the first finding
	settledAt time.Duration // when all entries last became durable in both modes
}

// Reliance returns a file that is safe from a power loss only on ext4, and the reason as the end of a sentence. It returns
// "" if there is none, or in strict mode. No fault may have delayed the programs for the last second.
func (fs *FS) Reliance() (file, why string) {
	if fs.Mode == crashfs.Strict {
		return "", ""
	}
	fs.findUnsyncedName(1)
	return fs.reliance.file, fs.reliance.why
}

// ForgetReliance excuses all changes so far.
func (fs *FS) ForgetReliance() { fs.reliance = reliance{settledAt: fs.machine.Loop.Now()} }

func (r *reliance) add(file, why string) {
	if r.file == "" {
		r.file, r.why = file, why
	}
}

// findUnsyncedName looks for a file with at least so many syncs whose path has an entry that was never synced.
func (fs *FS) findUnsyncedName(syncs int) {
	for _, number := range slices.Sorted(maps.Keys(fs.inodes)) {
		n := fs.inodes[number]
		if n.syncs < syncs || n.links == 0 || !n.hasData() {
			continue
		}
		for ; n != nil; n = n.parent {
			if n.nameUnsynced() && fs.machine.Loop.Now()-n.namedAt > nameGrace {
				fs.reliance.add(n.path(), "got its name without a later fsync of its directory")
			}
		}
	}
}

// nameUnsynced reports whether no sync has covered the newest entry of n, which may be nil.
func (n *inode) nameUnsynced() bool {
	return n != nil && n.parent != nil && n.namedAt > max(n.parent.syncedAt, n.fs.reliance.settledAt)
}

// noteRename records that n has been renamed. replaced is the previous file of that name, or nil.
func (n *inode) noteRename(replaced *inode) {
	n.namedAt = n.fs.machine.Loop.Now()
	if replaced.nameUnsynced() { // a file that is often replaced would otherwise always be within nameGrace
		n.namedAt = replaced.namedAt
	}
	if replaced != nil && n.syncs == 0 && n.fs.disk.Dirty(n.number) {
		n.fs.reliance.add(n.path(), "was replaced by a file that had no fsync")
	}
}
