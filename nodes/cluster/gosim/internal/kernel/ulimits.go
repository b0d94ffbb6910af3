package kernel

import (
	"math"
	"slices"
	"strings"
)

// A Ulimit is a resource limit, laid out like struct rlimit.
type Ulimit struct{ Soft, Hard uint64 }

const (
	// Unlimited is RLIM_INFINITY.
	Unlimited = math.MaxUint64
	// OpenFilesMax is the sysctl fs.nr_open. A process may raise its open-file limit to this value, but never gets more
	// than MaxFiles descriptors.
	OpenFilesMax = 1 << 20

	// resourceNames has the names of the resources in a compose file, in the order of their numbers.
	resourceNames = "cpu fsize data stack core rss nproc nofile memlock as locks sigpending msgqueue nice rtprio rttime"
	resourceCount = 16

	resourceStack, resourceCore, resourceFiles = 3, 4, 7
)

// IsResource reports whether a name is valid in Program.Ulimits.
func IsResource(name string) bool { return slices.Contains(strings.Fields(resourceNames), name) }

// initialUlimits returns the limits with which a program starts.
func initialUlimits(program Program) (limits [resourceCount]Ulimit) {
	for i := range limits {
		limits[i] = Ulimit{Unlimited, Unlimited}
	}
	limits[resourceStack].Soft = 8 << 20
	limits[resourceCore].Soft = 0
	limits[resourceFiles] = Ulimit{MaxFiles, MaxFiles}
	for i, name := range strings.Fields(resourceNames) {
		if limit, set := program.Ulimits[name]; set {
			limits[i] = limit
		}
	}
	files := &limits[resourceFiles]
	*files = Ulimit{min(files.Soft, OpenFilesMax), min(files.Hard, OpenFilesMax)}
	return limits
}

// FileLimit returns the number of descriptors that the process may have.
func (p *Process) FileLimit() int { return int(min(p.Ulimits[resourceFiles].Soft, MaxFiles)) }

// MayRaise reports whether the process may set a hard limit above its present value.
func (p *Process) MayRaise(resource int) bool {
	if _, set := p.Program.Ulimits[strings.Fields(resourceNames)[resource]]; set {
		return false // root lacks CAP_SYS_RESOURCE in a container
	}
	// A container starts with a far higher hard limit of files, so any user may exceed the initial one.
	return p.UID == 0 || resource == resourceFiles && p.Ulimits[resource].Hard == MaxFiles
}
