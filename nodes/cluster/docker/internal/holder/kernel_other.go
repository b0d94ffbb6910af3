//go:build !linux

package holder

import (
	"errors"
	"net/netip"
)

func newKernel() kernel { return none{} }

// The type none is a stub [kernel] for systems without netfilter. A sidecar works only on Linux.
type none struct{}

var errLinux = errors.New("packet faults need Linux")

func (none) can() Abilities  { return Abilities{Why: errLinux.Error()} }
func (none) in([]Link) error { return errLinux }
func (none) out([]Out) error { return errLinux }
func (none) close()          {}

func (none) count([]netip.Addr) (map[netip.Addr]uint64, error) { return nil, errLinux }
