//go:build linux && (amd64 || arm64)

package system

import (
	"math"
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// unchanged is the argument -1, which leaves an ID as it is.
const unchanged = math.MaxUint32

// ids are the user IDs or the group IDs of a process.
type ids struct{ real, effective, saved uint32 }

// An idKind gives access to either the user IDs or the group IDs.
type idKind struct {
	get        func(*kernel.Credentials) ids
	set        func(*kernel.Credentials, ids)
	capability int // that allows any change
}

// An idChange returns the IDs after a call such as setuid.
type idChange func(c *kernel.Call, old ids, privileged bool) (ids, error)

func (s *system) handleCredentials() {
	user := idKind{userIDs, setUserIDs, unix.CAP_SETUID}
	s.Handle(unix.SYS_GETUID, user.getReal)
	s.Handle(unix.SYS_GETEUID, user.getEffective)
	s.Handle(unix.SYS_GETRESUID, user.getAll)
	s.Handle(unix.SYS_SETUID, user.handler(setID))
	s.Handle(unix.SYS_SETREUID, user.handler(setRealAndEffectiveID))
	s.Handle(unix.SYS_SETRESUID, user.handler(setAllIDs))
	s.Handle(unix.SYS_SETFSUID, user.setForFiles)

	group := idKind{groupIDs, setGroupIDs, unix.CAP_SETGID}
	s.Handle(unix.SYS_GETGID, group.getReal)
	s.Handle(unix.SYS_GETEGID, group.getEffective)
	s.Handle(unix.SYS_GETRESGID, group.getAll)
	s.Handle(unix.SYS_SETGID, group.handler(setID))
	s.Handle(unix.SYS_SETREGID, group.handler(setRealAndEffectiveID))
	s.Handle(unix.SYS_SETRESGID, group.handler(setAllIDs))
	s.Handle(unix.SYS_SETFSGID, group.setForFiles)

	s.Handle(unix.SYS_GETGROUPS, getGroups)
	s.Handle(unix.SYS_SETGROUPS, setGroups)
}

func (i ids) has(id uint32) bool { return id == i.real || id == i.effective || id == i.saved }

func userIDs(c *kernel.Credentials) ids  { return ids{c.RealUID, c.UID, c.SavedUID} }
func groupIDs(c *kernel.Credentials) ids { return ids{c.RealGID, c.GID, c.SavedGID} }

func setGroupIDs(c *kernel.Credentials, to ids) {
	c.RealGID, c.GID, c.SavedGID = to.real, to.effective, to.saved
}

// setUserIDs also adjusts the capabilities, as capabilities(7) describes.
func setUserIDs(c *kernel.Credentials, to ids) {
	from, sets := userIDs(c), &c.Capabilities
	c.RealUID, c.UID, c.SavedUID = to.real, to.effective, to.saved
	if from.has(0) && !to.has(0) {
		sets.Ambient = 0
		if !sets.Keep {
			sets.Permitted, sets.Effective = 0, 0
		}
	}
	if from.effective == 0 && to.effective != 0 {
		sets.Effective = 0
	} else if from.effective != 0 && to.effective == 0 {
		sets.Effective = sets.Permitted
	}
}

func (k idKind) getReal(c *kernel.Call) (int64, error) {
	return int64(k.get(&c.Process.Credentials).real), nil
}

func (k idKind) getEffective(c *kernel.Call) (int64, error) {
	return int64(k.get(&c.Process.Credentials).effective), nil
}

func (k idKind) getAll(c *kernel.Call) (int64, error) {
	all := k.get(&c.Process.Credentials)
	for i, id := range []uint32{all.real, all.effective, all.saved} {
		c.Store(c.Args[i], id)
	}
	return 0, nil
}

func (k idKind) handler(change idChange) kernel.Handler {
	return func(c *kernel.Call) (int64, error) {
		own := &c.Process.Credentials
		old := k.get(own)
		changed, err := change(c, old, own.Capable(k.capability))
		if err != nil {
			return 0, err
		}
		if changed.effective != old.effective {
			c.Process.ParentDeathSignal = 0
		}
		k.set(own, changed)
		return 0, nil
	}
}

// setForFiles handles setfsuid and setfsgid. They return the former ID, also if they fail.
func (k idKind) setForFiles(c *kernel.Call) (int64, error) {
	effective := k.get(&c.Process.Credentials).effective
	if id := uint32(c.Args[0]); id != unchanged && id != effective {
		c.Process.Machine.Unsupported("an ID for file access that differs from the effective ID")
	}
	return int64(effective), nil
}

func setID(c *kernel.Call, old ids, privileged bool) (ids, error) {
	switch id := uint32(c.Args[0]); {
	case id == unchanged:
		return old, unix.EINVAL
	case privileged:
		return ids{id, id, id}, nil
	case id == old.real, id == old.saved:
		return ids{old.real, id, old.saved}, nil
	}
	return old, unix.EPERM
}

// idArgument returns the ID in an argument, or current if the argument is -1.
func idArgument(c *kernel.Call, argument int, current uint32) uint32 {
	if id := uint32(c.Args[argument]); id != unchanged {
		return id
	}
	return current
}

func setRealAndEffectiveID(c *kernel.Call, old ids, privileged bool) (ids, error) {
	to := ids{idArgument(c, 0, old.real), idArgument(c, 1, old.effective), old.saved}
	allowed := (to.real == old.real || to.real == old.effective) && old.has(to.effective)
	if !allowed && !privileged {
		return old, unix.EPERM
	}
	if uint32(c.Args[0]) != unchanged || idArgument(c, 1, old.real) != old.real {
		to.saved = to.effective
	}
	return to, nil
}

func setAllIDs(c *kernel.Call, old ids, privileged bool) (ids, error) {
	to := ids{idArgument(c, 0, old.real), idArgument(c, 1, old.effective), idArgument(c, 2, old.saved)}
	if allowed := old.has(to.real) && old.has(to.effective) && old.has(to.saved); !allowed && !privileged {
		return old, unix.EPERM
	}
	return to, nil
}

func getGroups(c *kernel.Call) (int64, error) {
	groups := c.Process.Groups
	if size := c.Int(0); size != 0 {
		if size < len(groups) {
			return 0, unix.EINVAL
		}
		c.Store(c.Args[1], groups)
	}
	return int64(len(groups)), nil
}

func setGroups(c *kernel.Call) (int64, error) {
	const groupsMax = 65536
	if !c.Process.Capable(unix.CAP_SETGID) {
		return 0, unix.EPERM
	}
	if c.Int(0) < 0 || c.Int(0) > groupsMax {
		return 0, unix.EINVAL
	}
	groups := make([]uint32, c.Int(0))
	c.Load(c.Args[1], groups)
	slices.Sort(groups)
	c.Process.Groups = groups
	return 0, nil
}
