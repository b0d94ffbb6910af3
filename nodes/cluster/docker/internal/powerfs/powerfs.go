// Package powerfs is a FUSE file system, for Linux, that can lose power under any program. It keeps its files in a folder,
// and a power loss drops or tears the changes that are not durable, by the model that docs/reference/disks.md describes. Its disk
// can also be slow, full or failing, ignore fsync, and corrupt stored data. It knows neither the programs that use it nor
// why a fault is injected.
package powerfs

import (
	"errors"
	"time"
)

// ErrNothingStored is the error of Damage on a disk without data that it could corrupt.
var ErrNothingStored = errors.New("powerfs: the disk has no data to corrupt")

// Faults are the active faults of a disk. The zero value is a healthy disk.
type Faults struct {
	Slow     time.Duration `json:"slow_ns,omitempty"`   // added to every fsync
	Full     bool          `json:"full,omitempty"`      // no file can grow
	FailSync bool          `json:"fail_sync,omitempty"` // an fsync fails and its pages are marked clean, as on Linux
	Forgets  bool          `json:"forgets,omitempty"`   // an fsync succeeds and does nothing, as on a drive that answers from its cache
}

// An Op is a type of call that a Hook sees.
type Op string

// A hook sees an Fsync before it takes effect, and a Rename after it took effect. A write to a file that was opened with
// O_SYNC or O_DSYNC counts as an Fsync.
const (
	Fsync  Op = "fsync"
	Rename Op = "rename"
)

// A Hook intercepts a program's system call, which blocks until the hook returns. The path is relative to the mount;
// for a rename it is the new path. The channel is closed when the program gets a signal. If the hook returns false, an
// fsync has no effect and returns EINTR. Hooks are called concurrently.
type Hook func(interrupted <-chan struct{}, op Op, path string) (proceed bool)

// A Loss describes the effect of a power loss on one file or directory entry.
type Loss struct {
	Name string // below the folder
	What string // "size reset from 8192 to 4096 bytes"
}

func (l Loss) String() string { return l.Name + ": " + l.What }
