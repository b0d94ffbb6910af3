//go:build linux && (amd64 || arm64)

package sockets

import (
	"encoding/binary"
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file passes descriptors over Unix sockets (SCM_RIGHTS).

const (
	rightsMax      = 253 // descriptors in one message
	descriptorSize = 4
)

// rights are the open files that a message carries. They stay open until the message is received or discarded.
type rights struct {
	host  *Host
	files []*kernel.Description

	start, end int // in a stream, the positions of the bytes with which the files were sent
}

// takeRights returns the files that the control messages of sendmsg name, or nil if there are none.
func (h *Host) takeRights(c *kernel.Call, control []byte) (*rights, error) {
	if len(control) < unix.SizeofCmsghdr {
		return nil, nil
	}
	messages, err := unix.ParseSocketControlMessage(control)
	if err != nil {
		return nil, unix.EINVAL
	}
	var fds []int
	for _, m := range messages {
		switch {
		case m.Header.Level != unix.SOL_SOCKET:
		case m.Header.Type == unix.SCM_RIGHTS:
			for data := m.Data; len(data) >= descriptorSize; data = data[descriptorSize:] {
				fds = append(fds, int(int32(binary.LittleEndian.Uint32(data))))
			}
		case m.Header.Type == unix.SCM_CREDENTIALS:
			return nil, c.Unsupported(unix.EINVAL, "passing credentials over a Unix socket")
		default:
			return nil, unix.EINVAL
		}
	}
	switch {
	case len(fds) == 0:
		return nil, nil
	case len(fds) > rightsMax:
		return nil, unix.EINVAL
	case slices.ContainsFunc(fds, func(fd int) bool { return c.Process.File(fd) == nil }):
		return nil, unix.EBADF
	case len(h.rightsInFlight) >= kernel.MaxFiles:
		return nil, unix.ETOOMANYREFS
	}
	r := &rights{host: h}
	for _, fd := range fds {
		r.files = append(r.files, c.Process.Hold(fd))
	}
	h.rightsInFlight = append(h.rightsInFlight, r)
	return r, nil
}

// discard releases the files. r may be nil, or may have been discarded before.
func (r *rights) discard() {
	if r == nil {
		return
	}
	files := r.files
	r.files = nil
	r.host.rightsInFlight = slices.DeleteFunc(r.host.rightsInFlight, func(other *rights) bool { return other == r })
	for _, d := range files {
		d.Release()
	}
}

// discardOrphanedRights runs when a process ends. Sockets that carry each other would otherwise outlive all processes.
func (h *Host) discardOrphanedRights(*kernel.Process) {
	for len(h.rightsInFlight) > 0 && len(h.machine.Processes()) == 0 {
		h.rightsInFlight[0].discard()
	}
}

// install gives the caller descriptors for as many files as fit into a control message of the given size. It returns
// that message, and whether it has all files.
func (r *rights) install(c *kernel.Call, size uint64, closeOnExec bool) (control []byte, complete bool) {
	var fds []int
	for _, d := range r.files {
		if uint64(unix.CmsgLen(descriptorSize*(len(fds)+1))) > size {
			break
		}
		fd, err := c.Process.Duplicate(d, 0, closeOnExec)
		if err != nil {
			break
		}
		fds = append(fds, int(fd))
	}
	if len(fds) > 0 {
		control = unix.UnixRights(fds...)
	}
	return control[:min(uint64(len(control)), size)], len(fds) == len(r.files)
}

// credentialsOf returns the value of SO_PEERCRED for the peers of a process.
func credentialsOf(p *kernel.Process) *unix.Ucred {
	return &unix.Ucred{Pid: int32(p.PID), Uid: p.UID, Gid: p.GID}
}
