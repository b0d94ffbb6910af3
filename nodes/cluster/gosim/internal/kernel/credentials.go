package kernel

import "slices"

// ContainerCapabilities are the capabilities that Docker gives to root by default, with one bit for each.
const ContainerCapabilities = 0xa80425fb

// Credentials are the user, the groups and the capabilities of a process. All its threads share them.
type Credentials struct {
	UID, GID           uint32 // the effective IDs, which decide permissions
	RealUID, RealGID   uint32
	SavedUID, SavedGID uint32
	Groups             []uint32 // supplementary; the slice is never changed in place
	Capabilities       Capabilities
}

// Capabilities are the capability sets of a process.
type Capabilities struct {
	Effective, Permitted, Inheritable, Bounding, Ambient uint64

	Keep bool // PR_SET_KEEPCAPS
}

// NewCredentials returns the credentials of a program that a container starts as the given user.
func NewCredentials(uid, gid uint32, groups []uint32) Credentials {
	c := Credentials{UID: uid, RealUID: uid, GID: gid, RealGID: gid, Groups: groups}
	c.Capabilities.Bounding = ContainerCapabilities
	return c.AfterExec()
}

// AfterExec returns the credentials after execve. Set-user-ID bits have no effect, as on a mount with nosuid.
func (c Credentials) AfterExec() Credentials {
	c.SavedUID, c.SavedGID = c.UID, c.GID
	sets := &c.Capabilities
	sets.Keep = false
	sets.Permitted, sets.Effective = sets.Ambient, sets.Ambient
	if c.UID == 0 || c.RealUID == 0 {
		sets.Permitted |= sets.Bounding | sets.Inheritable
	}
	if c.UID == 0 {
		sets.Effective = sets.Permitted
	}
	return c
}

// InGroup reports whether gid is the effective group or a supplementary group.
func (c *Credentials) InGroup(gid uint32) bool {
	return gid == c.GID || slices.Contains(c.Groups, gid)
}

// Capable reports whether a capability, such as CAP_CHOWN, is in the effective set.
func (c *Credentials) Capable(capability int) bool {
	return c.Capabilities.Effective&(1<<capability) != 0
}
