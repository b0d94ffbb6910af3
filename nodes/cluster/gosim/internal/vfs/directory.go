//go:build linux && (amd64 || arm64)

package vfs

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

func (fs *FS) handleDirectories() {
	fs.handle(unix.SYS_GETDENTS64, call.getdents)
	fs.handleVoid(unix.SYS_CHDIR, func(c call) error { return c.chdir(c.find(cwd, 0, 0)) })
	fs.handleVoid(unix.SYS_FCHDIR, func(c call) error {
		if c.Int(0) < 0 {
			return unix.EBADF
		}
		return c.chdir(c.start(0))
	})
	fs.handleVoid(unix.SYS_CHROOT, call.chroot)
	fs.handle(unix.SYS_GETCWD, func(c call) (int64, error) {
		name := c.workingDirectory() + "\x00"
		switch {
		case c.cwd.links == 0:
			return 0, unix.ENOENT
		case len(name) > maxPath:
			return 0, unix.ENAMETOOLONG
		case uint64(len(name)) > c.Args[1]:
			return 0, unix.ERANGE
		}
		c.CopyOut(c.Args[0], []byte(name))
		return int64(len(name)), nil
	})
}

func (c call) chdir(n *inode, err error) error {
	if err == nil && !n.isDir() {
		return unix.ENOTDIR
	}
	if err == nil {
		err = c.may(n, unix.X_OK)
	}
	if err == nil {
		c.cwd, c.cwdVia = n, c.fs.via
	}
	return err
}

// getdents lists the names that the directory had when it was read at offset 0, except those that have been removed
// since.
func (c call) getdents() (int64, error) {
	f, err := c.file(0, unix.ENOTDIR)
	switch {
	case err != nil:
		return 0, err
	case !f.node.isDir():
		return 0, unix.ENOTDIR
	case f.node.links == 0:
		return 0, unix.ENOENT
	}
	dir := f.node
	var dynamic map[string]*inode
	if dir.dynamic != nil {
		dynamic = dir.dynamic(c)
	}
	if f.offset == 0 || f.listing == nil {
		names := slices.Collect(maps.Keys(dir.allEntries()))
		f.listing = c.fs.shuffled(slices.AppendSeq(names, maps.Keys(dynamic)))
		if dynamic != nil && c.Process.Guest != nil { // ps and pgrep print processes in the order of /proc
			slices.SortFunc(f.listing[2:], byNumber)
		}
	}
	var records []byte
	next := f.offset
	for ; next < int64(len(f.listing)); next++ {
		name := f.listing[next]
		n := dynamic[name]
		if n == nil {
			n = c.child(dir, name)
		}
		if n == nil {
			continue
		}
		record := dirent(n, name, next+1)
		if len(records)+len(record) > int(uint32(c.Args[2])) {
			if len(records) == 0 {
				return 0, unix.EINVAL
			}
			break
		}
		records = append(records, record...)
	}
	c.CopyOut(c.Args[1], records)
	f.offset = next
	return int64(len(records)), nil
}

// shuffled returns "." and "..", and then the names in the order of a seeded hash, as ext4 does.
func (fs *FS) shuffled(names []string) []string {
	hashes := make(map[string]uint64, len(names))
	for _, name := range names {
		hashes[name] = (uint64(crc32.ChecksumIEEE([]byte(name))) ^ fs.salt) * 0x9e3779b97f4a7c15
	}
	slices.SortFunc(names, func(a, b string) int {
		return cmp.Or(cmp.Compare(hashes[a], hashes[b]), strings.Compare(a, b))
	})
	return append([]string{".", ".."}, names...)
}

// byNumber orders decimal numbers by their values.
func byNumber(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b)) }

// dirent encodes a struct linux_dirent64.
func dirent(n *inode, name string, next int64) []byte {
	const nameOffset, typeShift = 19, 12
	record := make([]byte, (nameOffset+len(name)+1+7)&^7)
	binary.LittleEndian.PutUint64(record, uint64(n.number))
	binary.LittleEndian.PutUint64(record[8:], uint64(next))
	binary.LittleEndian.PutUint16(record[16:], uint16(len(record)))
	record[18] = byte(n.mode >> typeShift)
	copy(record[nameOffset:], name)
	return record
}
