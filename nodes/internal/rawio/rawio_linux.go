// Package rawio makes short system calls without notifying Go's scheduler. Each ordinary call in an idle process wakes
// the scheduler's monitor thread, which then polls every 20 µs. A node handles a few messages and sleeps again, so that
// thread would switch contexts more often than the node itself.
//
// On other systems than Linux, the package makes the ordinary calls.
package rawio

import (
	"io"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Reader returns a reader with the data, deadlines and end of r. It returns r unless r is a non-blocking pipe or socket.
func Reader(r io.Reader) io.Reader {
	if s := open(r); s != nil {
		return s
	}
	return r
}

// Writer is like [Reader], for a writer.
func Writer(w io.Writer) io.Writer {
	if s := open(w); s != nil {
		return s
	}
	return w
}

// A stream either reads or writes a non-blocking descriptor, in one goroutine.
type stream struct {
	raw syscall.RawConn
	try func(fd uintptr) (done bool) // the method attempt, which is allocated once

	// The current call.
	trap  uintptr
	data  []byte
	n     uintptr
	errno syscall.Errno
}

func open(file any) *stream {
	conn, ok := file.(syscall.Conn)
	if !ok {
		return nil
	}
	raw, err := conn.SyscallConn()
	if err != nil {
		return nil
	}
	var flags int
	if raw.Control(func(fd uintptr) { flags, err = unix.FcntlInt(fd, unix.F_GETFL, 0) }) != nil || err != nil ||
		flags&unix.O_NONBLOCK == 0 {
		return nil
	}
	s := &stream{raw: raw}
	s.try = s.attempt
	return s
}

func (s *stream) attempt(fd uintptr) (done bool) {
	s.n, s.errno = call(s.trap, fd, s.data, 0)
	return s.errno != syscall.EAGAIN
}

// Read implements io.Reader.
func (s *stream) Read(p []byte) (int, error) {
	s.trap, s.data = unix.SYS_READ, p
	switch err := s.raw.Read(s.try); {
	case err != nil:
		return 0, err
	case s.errno != 0:
		return 0, os.NewSyscallError("read", s.errno)
	case s.n == 0 && len(p) > 0:
		return 0, io.EOF
	}
	return int(s.n), nil
}

// Write implements io.Writer.
func (s *stream) Write(p []byte) (int, error) {
	for s.trap, s.data = unix.SYS_WRITE, p; len(s.data) > 0; s.data = s.data[s.n:] {
		err := s.raw.Write(s.try)
		if err == nil && s.errno != 0 {
			err = os.NewSyscallError("write", s.errno)
		}
		if err != nil {
			return len(p) - len(s.data), err
		}
	}
	s.data = nil
	return len(p), nil
}

// WriteAt is like f.WriteAt, for a regular file. The calling goroutine keeps its processor meanwhile.
func WriteAt(f *os.File, data []byte, offset int64) (int, error) {
	if unsafe.Sizeof(uintptr(0)) == 8 { // the offset fits in one argument
		if n, errno := call(unix.SYS_PWRITE64, f.Fd(), data, uintptr(offset)); errno == 0 && int(n) == len(data) {
			return len(data), nil
		}
	}
	return f.WriteAt(data, offset) // it completes a short write, or reports the error
}

// Sync is like f.Sync. The calling goroutine keeps its processor meanwhile, and delays the garbage collector.
func Sync(f *os.File) error {
	if _, errno := call(unix.SYS_FSYNC, f.Fd(), nil, 0); errno != 0 {
		return &os.PathError{Op: "sync", Path: f.Name(), Err: errno}
	}
	return nil
}

func call(trap, fd uintptr, data []byte, offset uintptr) (uintptr, syscall.Errno) {
	for {
		start := unsafe.Pointer(unsafe.SliceData(data))
		n, _, errno := syscall.RawSyscall6(trap, fd, uintptr(start), uintptr(len(data)), offset, 0, 0)
		if errno != syscall.EINTR {
			return n, errno
		}
	}
}
