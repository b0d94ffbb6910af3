//go:build linux && (amd64 || arm64)

package system

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// lastCapability is the highest capability of Linux 6.1.
const lastCapability = unix.CAP_CHECKPOINT_RESTORE

func (s *system) handleCapabilities() {
	s.Handle(unix.SYS_CAPGET, s.getCapabilities)
	s.Handle(unix.SYS_CAPSET, setCapabilities)
}

// loadCapabilityHeader returns the process that capget or capset names, and the number of 32-bit words in each set.
// For an unknown version it stores the preferred version, and words is 0.
func loadCapabilityHeader(c *kernel.Call) (pid, words int) {
	var header unix.CapUserHeader
	c.Load(c.Args[0], &header)
	switch header.Version {
	case unix.LINUX_CAPABILITY_VERSION_1:
		return int(header.Pid), 1
	case unix.LINUX_CAPABILITY_VERSION_2, unix.LINUX_CAPABILITY_VERSION_3:
		return int(header.Pid), 2
	}
	c.Store(c.Args[0], uint32(unix.LINUX_CAPABILITY_VERSION_3))
	return 0, 0
}

func (s *system) getCapabilities(c *kernel.Call) (int64, error) {
	pid, words := loadCapabilityHeader(c)
	if c.Args[1] == 0 { // the caller only wants the version
		return 0, nil
	}
	if words == 0 || pid < 0 {
		return 0, unix.EINVAL
	}
	p, err := s.process(c, pid)
	if err != nil {
		return 0, err
	}
	sets, data := p.Capabilities, make([]unix.CapUserData, words)
	for i := range data {
		data[i].Effective = uint32(sets.Effective >> (32 * i))
		data[i].Permitted = uint32(sets.Permitted >> (32 * i))
		data[i].Inheritable = uint32(sets.Inheritable >> (32 * i))
	}
	c.Store(c.Args[1], data)
	return 0, nil
}

func setCapabilities(c *kernel.Call) (int64, error) {
	const known = 1<<(lastCapability+1) - 1
	pid, words := loadCapabilityHeader(c)
	if words == 0 {
		return 0, unix.EINVAL
	}
	if pid != 0 && !hasThread(c.Process, pid) {
		return 0, unix.EPERM
	}
	data := make([]unix.CapUserData, words)
	c.Load(c.Args[1], data)
	var effective, permitted, inheritable uint64
	for i, word := range data {
		effective |= uint64(word.Effective) << (32 * i) & known
		permitted |= uint64(word.Permitted) << (32 * i) & known
		inheritable |= uint64(word.Inheritable) << (32 * i) & known
	}
	sets := &c.Process.Capabilities
	mayAdd := sets.Bounding
	if !c.Process.Capable(unix.CAP_SETPCAP) {
		mayAdd &= sets.Permitted
	}
	if inheritable&^(sets.Inheritable|mayAdd) != 0 || permitted&^sets.Permitted != 0 || effective&^permitted != 0 {
		return 0, unix.EPERM
	}
	sets.Effective, sets.Permitted, sets.Inheritable = effective, permitted, inheritable
	sets.Ambient &= permitted & inheritable
	return 0, nil
}

// controlBoundingSet handles PR_CAPBSET_READ and PR_CAPBSET_DROP.
func controlBoundingSet(c *kernel.Call) (int64, error) {
	sets, capability, drops := &c.Process.Capabilities, c.Args[1], c.Int(0) == unix.PR_CAPBSET_DROP
	switch {
	case drops && !c.Process.Capable(unix.CAP_SETPCAP):
		return 0, unix.EPERM
	case capability > lastCapability:
		return 0, unix.EINVAL
	case drops:
		sets.Bounding &^= 1 << capability
	}
	return int64(sets.Bounding >> capability & 1), nil
}

// controlAmbientSet handles PR_CAP_AMBIENT.
func controlAmbientSet(c *kernel.Call) (int64, error) {
	sets, capability := &c.Process.Capabilities, c.Args[2]
	if capability > lastCapability {
		return 0, unix.EINVAL
	}
	switch bit := uint64(1) << capability; c.Int(1) {
	case unix.PR_CAP_AMBIENT_IS_SET:
		return int64(sets.Ambient >> capability & 1), nil
	case unix.PR_CAP_AMBIENT_RAISE:
		if sets.Permitted&sets.Inheritable&bit == 0 {
			return 0, unix.EPERM
		}
		sets.Ambient |= bit
	case unix.PR_CAP_AMBIENT_LOWER:
		sets.Ambient &^= bit
	case unix.PR_CAP_AMBIENT_CLEAR_ALL:
		sets.Ambient = 0
	default:
		return 0, unix.EINVAL
	}
	return 0, nil
}

// setSecureBits handles PR_SET_SECUREBITS.
func setSecureBits(c *kernel.Call) error {
	switch {
	case !c.Process.Capable(unix.CAP_SETPCAP):
		return unix.EPERM
	case c.Args[1]&^keepCapabilitiesBit != 0:
		return c.Unsupported(unix.EPERM, "secure bits other than SECBIT_KEEP_CAPS")
	}
	c.Process.Capabilities.Keep = c.Args[1] != 0
	return nil
}

// keepCapabilitiesBit is SECBIT_KEEP_CAPS.
const keepCapabilitiesBit = 0x10
