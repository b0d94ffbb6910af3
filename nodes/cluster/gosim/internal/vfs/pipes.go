//go:build linux && (amd64 || arm64)

package vfs

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file opens pipes by name: named pipes, and the links in /proc/PID/fd, to which /dev/fd and /dev/stdout lead.

// A namedPipe is an open named pipe.
type namedPipe struct {
	*kernel.PipeEnd
	node *inode
}

func (p namedPipe) Path() string   { return p.node.path() }
func (p namedPipe) opened() *inode { return p.node }

func (p namedPipe) Close() {
	p.PipeEnd.Close()
	p.node.release()
}

func (c call) openPipe(n *inode, flags int) (int64, error) {
	if n.magic == unix.PIPEFS_MAGIC {
		return c.Process.Open(n.pipe.Reopen(flags), flags)
	}
	if n.pipe == nil {
		n.pipe = &kernel.Pipe{}
	}
	return n.pipe.OpenNamed(c.Call, flags, func(end *kernel.PipeEnd) kernel.File {
		return namedPipe{end, n.hold().node}
	})
}

// A reopenedOutput is standard output or standard error, opened by name. It has status flags of its own.
type reopenedOutput struct{ output }

type output interface {
	kernel.Pollable
	kernel.Typed
	kernel.Writer
}

func reopen(f kernel.File) (kernel.File, error) {
	if out, ok := f.(output); ok {
		return reopenedOutput{out}, nil
	}
	return nil, unix.ENXIO
}

func (reopenedOutput) Read(*kernel.Call, []byte) (int, error) { return 0, unix.EAGAIN }
func (reopenedOutput) Close()                                 {}
