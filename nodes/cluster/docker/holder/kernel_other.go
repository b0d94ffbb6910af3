//go:build !linux

package holder

import "errors"

func newKernel() kernel { return none{} }

// none is the kernel of a system without netfilter. A holder works only on Linux.
type none struct{}

var errLinux = errors.New("packet faults need Linux")

func (none) can() Abilities  { return Abilities{Why: errLinux.Error()} }
func (none) in([]Link) error { return errLinux }
func (none) out([]Out) error { return errLinux }
func (none) close()          {}
