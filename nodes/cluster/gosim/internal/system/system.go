//go:build linux && amd64

// Package system has the system calls of the simulated Linux that concern neither files nor sockets.
package system

import (
	"encoding/binary"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// Install adds the calls to a machine.
func Install(m *kernel.Machine) {
	m.Handle(unix.SYS_GETPID, func(*kernel.Call) (int64, error) { return 1, nil })
	m.Handle(unix.SYS_GETRANDOM, func(c *kernel.Call) (int64, error) {
		n := int(min(c.Args[1], 1<<25-1))
		var random []byte
		for len(random) < n {
			random = binary.LittleEndian.AppendUint64(random, m.Rand.Uint64())
		}
		c.CopyOut(c.Args[0], random[:n])
		return int64(n), nil
	})
	m.Handle(unix.SYS_PRLIMIT64, func(c *kernel.Call) (int64, error) {
		if c.Args[3] != 0 {
			c.Store(c.Args[3], unix.Rlimit{Cur: kernel.MaxFiles, Max: kernel.MaxFiles})
		}
		return 0, nil
	})
}
