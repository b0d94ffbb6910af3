//go:build linux && (amd64 || arm64)

package vfs

import (
	"encoding/binary"
	"path"
	"strings"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A device is a character device that never blocks.
type device interface {
	read(c call, into []byte) int
	write(data []byte) (int, error)
}

type (
	null   struct{}
	zeros  struct{ null }
	full   struct{ zeros }
	random struct{ null }
)

func (null) read(call, []byte) int          { return 0 }
func (null) write(data []byte) (int, error) { return len(data), nil }
func (full) write([]byte) (int, error)      { return 0, unix.ENOSPC }

func (zeros) read(_ call, into []byte) int {
	clear(into)
	return len(into)
}

func (random) read(c call, into []byte) int {
	var word [8]byte
	for i := 0; i < len(into); i += len(word) {
		binary.LittleEndian.PutUint64(word[:], c.fs.Rand.Uint64())
		copy(into[i:], word[:])
	}
	return len(into)
}

// newDev returns the directory /dev.
func (fs *FS) newDev() *inode {
	dev := fs.newVolume(unix.TMPFS_MAGIC, false).newInode(unix.S_IFDIR | 0o755)
	for _, d := range []struct {
		name   string
		minor  uint32
		device device
	}{
		{"null", 3, null{}}, {"zero", 5, zeros{}}, {"full", 7, full{}},
		{"random", 8, random{}}, {"urandom", 9, random{}},
	} {
		n := dev.put(d.name, unix.S_IFCHR|0o666)
		n.rdev = unix.Mkdev(1, d.minor)
		n.open = func(c call) (kernel.File, error) {
			f := c.newFile(n)
			f.device = d.device
			return f, nil
		}
	}
	fs.addTerminals(dev)
	for _, l := range [][2]string{{"fd", ""}, {"stdin", "/0"}, {"stdout", "/1"}, {"stderr", "/2"}} {
		dev.put(l[0], unix.S_IFLNK|0o777).target = "/proc/self/fd" + l[1]
	}
	if name, has := strings.CutPrefix(fs.Sink, "/dev/"); has {
		n := dev.makeAll(path.Dir(name)).put(path.Base(name), unix.S_IFCHR|0o666)
		n.open = func(c call) (kernel.File, error) {
			f := c.newFile(n)
			f.device = &sink{take: fs.OpenSink()}
			return f, nil
		}
	}
	return dev
}

// A sink is a device that passes its writes to a callback. It may be truncated, because programs treat it as a regular
// file.
type sink struct {
	null
	take func([]byte)
}

func (s *sink) write(data []byte) (int, error) {
	s.take(data)
	return len(data), nil
}

func (f *file) isSink() bool {
	_, is := f.device.(*sink)
	return is
}
