//go:build linux && (amd64 || arm64)

package native

import (
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file has what System V shared memory and semaphores have in common. As in Docker, each start of a container has
// its own objects.

// ipcObjectsMax is the number of objects of one kind that a container can have.
const ipcObjectsMax = 4096

// The permissions that an operation needs.
const ipcRead, ipcWrite = 4, 2

// An ipcPermissions is a struct ipc64_perm.
type ipcPermissions struct {
	Key                    int32
	UID, GID               uint32
	CreatorUID, CreatorGID uint32
	Mode                   uint32
	_                      [24]byte
}

// An ipcHeader is the part that all objects have.
type ipcHeader struct {
	ipcPermissions
	id      int
	changed int64 // in seconds of Unix time
}

func (h *ipcHeader) header() *ipcHeader { return h }

type ipcObject interface{ header() *ipcHeader }

// An ipcTable has the objects of one kind.
type ipcTable[T ipcObject] struct {
	objects []T
	nextID  int
}

func unixSeconds(c *kernel.Call) int64 { return c.Process.Machine.Clock.Wall().Unix() }

// permits returns EACCES unless the caller has the wanted permissions.
func (h *ipcHeader) permits(c *kernel.Call, wanted uint32) error {
	p, granted := c.Process, h.Mode
	if p.UID == h.UID || p.UID == h.CreatorUID {
		granted >>= 6
	} else if p.InGroup(h.GID) || p.InGroup(h.CreatorGID) {
		granted >>= 3
	}
	if wanted&^granted&7 != 0 && !p.Capable(unix.CAP_IPC_OWNER) {
		return unix.EACCES
	}
	return nil
}

// checkOwner returns EPERM unless the caller may change or remove the object.
func (h *ipcHeader) checkOwner(c *kernel.Call) error {
	if p := c.Process; p.UID != h.UID && p.UID != h.CreatorUID && !p.Capable(unix.CAP_SYS_ADMIN) {
		return unix.EPERM
	}
	return nil
}

// setPermissions handles IPC_SET.
func (h *ipcHeader) setPermissions(c *kernel.Call, address uint64) error {
	var wanted ipcPermissions
	c.Load(address, &wanted)
	if err := h.checkOwner(c); err != nil {
		return err
	}
	h.UID, h.GID = wanted.UID, wanted.GID
	h.Mode = h.Mode&^0o777 | wanted.Mode&0o777
	h.changed = unixSeconds(c)
	return nil
}

// get handles shmget and semget, whose arguments are a key, a size and flags. fits reports whether an existing object
// is large enough.
func (table *ipcTable[T]) get(c *kernel.Call, fits func(T) bool, create func() (T, error)) (int64, error) {
	key, flags := int32(c.Int(0)), uint32(c.Int(2))
	for _, object := range table.objects {
		switch h := object.header(); {
		case key == unix.IPC_PRIVATE || h.Key != key:
		case flags&unix.IPC_CREAT != 0 && flags&unix.IPC_EXCL != 0:
			return 0, unix.EEXIST
		case !fits(object):
			return 0, unix.EINVAL
		default:
			return int64(h.id), h.permits(c, flags>>6|flags>>3|flags)
		}
	}
	if key != unix.IPC_PRIVATE && flags&unix.IPC_CREAT == 0 {
		return 0, unix.ENOENT
	}
	if len(table.objects) == ipcObjectsMax {
		return 0, unix.ENOSPC
	}
	object, err := create()
	if err != nil {
		return 0, err
	}
	p, h := c.Process, object.header()
	h.id, h.changed = table.nextID, unixSeconds(c)
	h.ipcPermissions = ipcPermissions{
		Key: key, UID: p.UID, GID: p.GID, CreatorUID: p.UID, CreatorGID: p.GID, Mode: flags & 0o777,
	}
	table.nextID++
	table.objects = append(table.objects, object)
	return int64(h.id), nil
}

// find returns the object that the first argument names, or EINVAL.
func (table *ipcTable[T]) find(c *kernel.Call) (object T, err error) {
	for _, object := range table.objects {
		if object.header().id == c.Int(0) {
			return object, nil
		}
	}
	return object, unix.EINVAL
}

func (table *ipcTable[T]) remove(object T) {
	table.objects = slices.DeleteFunc(table.objects, func(other T) bool { return other.header() == object.header() })
}
