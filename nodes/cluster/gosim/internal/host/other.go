//go:build !(linux && (amd64 || arm64))

package host

import (
	"time"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// Supported reports whether simulated programs can run on this platform.
const Supported = false

// A Core is a stub on this platform, and cannot run processes.
type Core struct{ Limits }

// A Process is a stub on this platform, and is never created.
type Process struct{ Shared *abi.Shared }

// NewCore returns a core that cannot start processes.
func NewCore() *Core { return &Core{} }

// Enter does nothing.
func (*Core) Enter() (leave func()) { return func() {} }

// CPUTime returns 0.
func (*Core) CPUTime() time.Duration { return 0 }

// Close does nothing.
func (*Core) Close() {}

// Start returns ErrUnsupported.
func (*Core) Start(Options) (*Process, error) { return nil, ErrUnsupported }

// Await returns ErrUnsupported.
func (*Process) Await() error { return ErrUnsupported }

// Continue returns ErrUnsupported.
func (*Process) Continue() error { return ErrUnsupported }

// Syscall returns ErrUnsupported.
func (*Process) Syscall(uint64, ...uint64) (int64, error) { return 0, ErrUnsupported }

// Goroutines returns ErrUnsupported.
func (*Process) Goroutines() (string, error) { return "", ErrUnsupported }

// Describe returns nil.
func (*Process) Describe(abi.Stack) []abi.Frame { return nil }

// Read returns ErrUnsupported.
func (*Process) Read(uint64, []byte) error { return ErrUnsupported }

// Write returns ErrUnsupported.
func (*Process) Write(uint64, []byte) error { return ErrUnsupported }

// Map returns ErrUnsupported.
func (*Process) Map(int64, uint64) (*Window, error) { return nil, ErrUnsupported }

// Unmap returns ErrUnsupported.
func (*Process) Unmap(*Window) error { return ErrUnsupported }

// RecentCPUTime returns 0.
func (*Process) RecentCPUTime() time.Duration { return 0 }

// Kill does nothing.
func (*Process) Kill() {}
