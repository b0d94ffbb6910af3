//go:build linux && (amd64 || arm64)

package vfs

import (
	"path"

	"faultlab/internal/sites"
)

// This file names the files of the calls that have a lasting effect; see kernel.Call.Announce.

// lastingPath returns the path of a file or directory on the disk, or "" for any other inode.
func (n *inode) lastingPath() string {
	if !n.durable() || !n.hasData() && !n.isDir() {
		return ""
	}
	return n.path()
}

// Destination implements kernel.Lasting.
func (f *file) Destination() (call, target string) { return sites.Write, f.node.lastingPath() }

// announceAt announces a change of a directory entry.
func (c call) announceAt(l location, effect string) error {
	if !l.dir.durable() {
		return nil
	}
	return c.Announce(effect, path.Join(l.dir.path(), l.name))
}

// announceMsync announces an msync of a mapping of f.
func (c call) announceMsync(f *file) error { return c.Announce(sites.Sync, f.node.lastingPath()) }
