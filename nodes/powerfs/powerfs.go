// Package powerfs is a FUSE file system, for Linux, that can lose power under any program. It keeps its files in a folder,
// and a power loss drops or tears the changes that are not durable, by the model that docs/disks.md describes. Its disk
// can also be slow, full or failing, ignore fsync, and corrupt stored data. It knows neither the programs that use it nor
// why a fault is injected.
package powerfs

import (
	"errors"
	"time"

	"faultlab/nodes/internal/crashfs"
)

const (
	page   = crashfs.PageSize
	sector = crashfs.SectorSize
)

// ErrNothingStored is the error of Damage on a disk without data that it could corrupt.
var ErrNothingStored = errors.New("powerfs: there is nothing on this disk to spoil")

// Faults are how a disk works while it is in trouble. The zero value is a disk that works.
type Faults struct {
	Slow     time.Duration `json:"slow_ns,omitempty"`   // added to every fsync
	Full     bool          `json:"full,omitempty"`      // no file can grow
	FailSync bool          `json:"fail_sync,omitempty"` // an fsync fails, and what it was to write is taken for written, as Linux has it
	Forgets  bool          `json:"forgets,omitempty"`   // an fsync succeeds and does nothing, as on a drive that answers from its cache
}

// A Loss is what a power loss did to one file or name.
type Loss struct {
	Name string // below the folder
	What string // "size reset from 8192 to 4096 bytes"
}

func (l Loss) String() string { return l.Name + ": " + l.What }
