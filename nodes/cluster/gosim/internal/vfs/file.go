//go:build linux && (amd64 || arm64)

package vfs

import (
	"cmp"
	"math"

	"golang.org/x/sys/unix"

	"faultlab/internal/sites"
	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A file is an open regular file, directory or device.
type file struct {
	handle
	task        *task
	description *kernel.Description
	offset      int64
	syncErrors  int // of the inode, that fsync has reported through this file

	device  device // nil unless the file is a device
	text    string // of a file in /proc, from the last read at offset 0
	render  func(call) string
	listing []string // of a directory, from the last read at offset 0
}

func (c call) newFile(n *inode) *file {
	f := &file{handle: n.hold(), task: c.task, syncErrors: n.syncErrors}
	if n.unreported {
		f.syncErrors--
	}
	return f
}

func (f *file) has(flag int) bool { return f.description != nil && f.description.Flags&flag != 0 }
func (f *file) readable() bool    { return !f.has(unix.O_WRONLY) }
func (f *file) writable() bool    { return f.has(unix.O_WRONLY) != f.has(unix.O_RDWR) }

func (f *file) Close() {
	n := f.node
	n.locks.releaseAll(f)
	if n.hasData() && f.writable() {
		n.fs.advance()
		must(n.fs.disk.Closed(n.number))
		n.notify(unix.IN_CLOSE_WRITE)
	} else {
		n.notify(unix.IN_CLOSE_NOWRITE)
	}
	n.release()
}

func (f *file) Read(c *kernel.Call, into []byte) (int, error) {
	n, err := f.readAt(f.node.fs.enter(c), into, f.offset)
	f.offset += int64(n)
	return n, err
}

func (f *file) readAt(c call, into []byte, offset int64) (n int, err error) {
	switch {
	case f.node.isDir():
		return 0, unix.EISDIR
	case offset > math.MaxInt64-int64(len(into)):
		return 0, unix.EINVAL
	case f.device != nil:
		return f.device.read(c, into), nil
	case f.render != nil:
		if offset == 0 || f.text == "" {
			f.text = f.render(c)
		}
		n = copy(into, f.text[min(offset, int64(len(f.text))):])
	default:
		n, err = f.node.readAt(into, offset)
	}
	if n > 0 {
		f.node.notify(unix.IN_ACCESS)
	}
	return n, err
}

// atOffset, as the offset of a write, selects the file's current offset.
const atOffset = -1

func (f *file) Write(c *kernel.Call, data []byte) (int, error) {
	return f.write(f.node.fs.enter(c), data, atOffset)
}

// write writes as much of the data as the disk has space for. With O_SYNC or O_DSYNC it blocks until the data is
// durable.
func (f *file) write(c call, data []byte, offset int64) (int, error) {
	switch pending, blocked := c.State.(*pendingSync); {
	case blocked:
		return c.await(pending)
	case f.device != nil:
		return f.device.write(data)
	case len(data) == 0:
		return 0, nil
	}
	n, err := f.node.fits(f.position(offset), len(data))
	if err != nil {
		return 0, err
	}
	f.put(data[:n], offset)
	if f.has(unix.O_DSYNC) {
		return c.await(c.beginSync(n, !f.has(unix.O_SYNC&^unix.O_DSYNC), f))
	}
	return n, nil
}

// position returns where a write goes. As on Linux, O_APPEND also applies to pwrite.
func (f *file) position(offset int64) int64 {
	switch {
	case f.has(unix.O_APPEND):
		return f.node.data.size
	case offset == atOffset:
		return f.offset
	}
	return offset
}

// margin is an amount of space that the writes of one turn cannot exhaust, in bytes.
const margin = 4 * abi.OutboxSize

// nearlyFull reports whether the writes of one turn could exhaust the disk.
func (fs *FS) nearlyFull() bool { return fs.pages > maxPages-margin/pageSize }

// Room implements kernel.Buffered. It lets the program write without waiting for a result only if the writes cannot
// fail, and no memory mapping could reveal that they are applied late.
func (f *file) Room() (bytes int, seekable bool) {
	n, fs := f.node, f.node.fs
	switch {
	case !n.hasData() || !f.writable() || f.has(unix.O_DSYNC) || n.seals != 0:
	case len(n.windows) > 0 || f.task.storesToFiles():
	case fs.faults != Faults{} || fs.nearlyFull():
	case f.position(atOffset) > maxFileSize-margin:
	default:
		return abi.OutboxSize, true
	}
	return 0, false
}

func (f *file) Put(data []byte, offset int64) {
	switch fs := f.node.fs; { // the program may have ignored Room
	case !f.node.hasData() || !f.writable() || offset > maxFileSize:
		return
	case fs.pages > maxPages+margin/pageSize:
		_ = fs.exhausted() // the write has already returned
		return
	}
	f.put(data, offset)
}

// put writes data for which the disk has space.
func (f *file) put(data []byte, offset int64) {
	offset = max(offset, atOffset)
	at := f.position(offset)
	f.node.fs.advance()
	f.node.write(data, at, nil)
	if offset == atOffset {
		f.offset = at + int64(len(data))
	}
	f.node.notify(unix.IN_MODIFY)
}

func (fs *FS) handleTransfers() {
	single := func(c call) []kernel.Buffer { return []kernel.Buffer{{Address: c.Args[1], Length: c.Args[2]}} }
	vector := func(c call) []kernel.Buffer { return c.Buffers(c.Args[1], c.Args[2]) }
	fs.handle(unix.SYS_PREAD64, func(c call) (int64, error) { return c.pread(single(c)) })
	fs.handle(unix.SYS_PREADV, func(c call) (int64, error) { return c.pread(vector(c)) })
	fs.handle(unix.SYS_PWRITE64, func(c call) (int64, error) { return c.pwrite(single(c)) })
	fs.handle(unix.SYS_PWRITEV, func(c call) (int64, error) { return c.pwrite(vector(c)) })
	for number, transfer := range map[int]func(call, []kernel.Buffer) (int64, error){
		unix.SYS_PREADV2: call.pread, unix.SYS_PWRITEV2: call.pwrite,
	} {
		fs.handle(number, func(c call) (int64, error) {
			if c.Int(5)&unix.RWF_NOWAIT != 0 { // as on the file systems of Linux that lack it
				return 0, unix.EOPNOTSUPP
			}
			if c.Int(5) != 0 || int64(c.Args[3]) == atOffset {
				return 0, c.Unsupported(unix.EOPNOTSUPP, "%s with flags or without an offset", abi.CallName(number))
			}
			return transfer(c, vector(c))
		})
	}
	fs.handle(unix.SYS_LSEEK, call.seek)
	fs.handle(unix.SYS_SENDFILE, call.sendfile)
	fs.handle(unix.SYS_COPY_FILE_RANGE, call.copyFileRange)
	// Linux returns this error for files that cannot transfer data directly. Programs then read and write.
	fs.handleVoid(unix.SYS_SPLICE, func(call) error { return unix.EINVAL })
}

// positioned returns the file and the offset of pread or pwrite.
func (c call) positioned(allowed func(*file) bool) (*file, int64, error) {
	offset := int64(c.Args[3])
	if offset < 0 {
		return nil, 0, unix.EINVAL
	}
	f, err := c.file(0, unix.ESPIPE)
	if err == nil && !allowed(f) {
		err = unix.EBADF
	}
	return f, offset, err
}

func (c call) pread(buffers []kernel.Buffer) (int64, error) {
	f, offset, err := c.positioned((*file).readable)
	if err != nil {
		return 0, err
	}
	data := c.Scratch(buffers)
	n, err := f.readAt(c, data, offset)
	c.Scatter(buffers, data[:n])
	return int64(n), err
}

func (c call) pwrite(buffers []kernel.Buffer) (int64, error) {
	f, offset, err := c.positioned((*file).writable)
	if err != nil {
		return 0, err
	}
	n, err := f.write(c, c.Gather(buffers), offset)
	return int64(n), err
}

// sendfile copies from a regular file to any descriptor. As on Linux, it may copy less than the program requests.
func (c call) sendfile() (int64, error) {
	out, err := c.File(0)
	if err != nil || out.Flags&unix.O_ACCMODE == unix.O_RDONLY {
		return 0, unix.EBADF
	}
	in, err := c.file(1, unix.EINVAL)
	if err != nil {
		return 0, err
	}
	offset := c.offsetIn(in, c.Args[2])
	writer, writes := out.File.(kernel.Writer)
	switch {
	case !in.readable():
		return 0, unix.EBADF
	case !writes || !in.node.hasData() || out.Flags&unix.O_APPEND != 0 || offset < 0:
		return 0, unix.EINVAL
	}
	if err := c.AnnounceOn(out.File, ""); err != nil {
		return 0, err
	}
	length := min(c.Args[3], uint64(max(in.node.data.size-offset, 0)))
	if f, ok := writer.(kernel.Bounded); ok {
		length = min(length, uint64(f.WriteLimit())+1) // the extra byte tells the file that the write did not fit
	}
	data := c.Scratch([]kernel.Buffer{{Length: length}})
	n, err := in.readAt(c, data, offset)
	if n > 0 {
		n, err = writer.Write(c.Call, data[:n])
	}
	switch {
	case err == unix.EAGAIN:
		return 0, c.Wait(out, 0, err)
	case err == unix.EPIPE:
		c.Process.Raise(int(unix.SIGPIPE))
	case err == nil:
		c.setOffsetIn(in, c.Args[2], offset+int64(n))
	}
	return int64(n), err
}

// copyFileRange copies between two regular files. It may copy less than the program requests.
func (c call) copyFileRange() (int64, error) {
	if c.Process.Guest == nil { // Go then reads and writes, which gives faults more steps to aim at
		return 0, unix.EOPNOTSUPP
	}
	in, badIn := c.file(0, unix.EINVAL)
	out, badOut := c.file(2, unix.EINVAL)
	switch err := cmp.Or(badIn, badOut); {
	case err != nil:
		return 0, err
	case in.node.isDir() || out.node.isDir():
		return 0, unix.EISDIR
	case !in.node.hasData() || !out.node.hasData() || c.Int(5) != 0:
		return 0, unix.EINVAL
	case !in.readable() || !out.writable() || out.has(unix.O_APPEND):
		return 0, unix.EBADF
	}
	from, to := c.offsetIn(in, c.Args[1]), c.offsetIn(out, c.Args[3])
	if from < 0 || to < 0 {
		return 0, unix.EINVAL
	}
	length := int64(min(c.Args[4], uint64(max(in.node.data.size-from, 0))))
	if in.node == out.node && from-to < length && to-from < length {
		return 0, unix.EINVAL
	}
	if err := c.Announce(sites.Write, out.node.lastingPath()); err != nil {
		return 0, err
	}
	c.Path = out.Path()
	data := c.Scratch([]kernel.Buffer{{Length: uint64(length)}})
	n, err := in.readAt(c, data, from)
	if err == nil {
		n, err = out.write(c, data[:n], to)
	}
	if err == nil {
		c.setOffsetIn(in, c.Args[1], from+int64(n))
		c.setOffsetIn(out, c.Args[3], to+int64(n))
	}
	return int64(n), err
}

// offsetIn returns the offset at a pointer, or the file's own offset if the pointer is null.
func (c call) offsetIn(f *file, pointer uint64) int64 {
	offset := f.offset
	if pointer != 0 {
		c.Load(pointer, &offset)
	}
	return offset
}

// setOffsetIn sets the offset that offsetIn returns.
func (c call) setOffsetIn(f *file, pointer uint64, offset int64) {
	if pointer != 0 {
		c.Store(pointer, offset)
	} else {
		f.offset = offset
	}
}

// Ioctl handles FIONREAD.
func (f *file) Ioctl(c *kernel.Call) (int64, error) {
	if c.Int(1) != unix.TIOCINQ || !f.node.hasData() {
		return 0, unix.ENOTTY
	}
	c.Store(c.Args[2], int32(f.node.data.size-f.offset))
	return 0, nil
}

func (c call) seek() (int64, error) {
	f, err := c.file(0, unix.ESPIPE)
	if err != nil || f.device != nil {
		return 0, err
	}
	offset, data := int64(c.Args[1]), &f.node.data
	switch whence := c.Int(2); whence {
	case unix.SEEK_SET:
	case unix.SEEK_CUR:
		offset += f.offset
	case unix.SEEK_END:
		offset += data.size
	case unix.SEEK_DATA, unix.SEEK_HOLE:
		if offset < 0 || offset >= data.size {
			return 0, unix.ENXIO
		}
		f.node.collect(offset, data.size)
		if f.node.origin != nil { // the files of the root have no holes
			if whence == unix.SEEK_HOLE {
				offset = data.size
			}
		} else if whence == unix.SEEK_HOLE {
			for offset < data.size && data.has(offset/pageSize) {
				offset = min(roundUp(offset+1), data.size)
			}
		} else if pages := data.DataPages(offset, data.size); len(pages) > 0 {
			offset = max(offset, pages[0]*pageSize)
		} else {
			return 0, unix.ENXIO
		}
	default:
		return 0, unix.EINVAL
	}
	if offset < 0 || offset > maxFileSize {
		return 0, unix.EINVAL
	}
	f.offset = offset
	return offset, nil
}
