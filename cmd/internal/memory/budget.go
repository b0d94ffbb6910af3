// Package memory finds out how much memory this process may use, and paces the garbage collector.
package memory

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"runtime"
	"runtime/metrics"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/docker/go-units"
)

// A budget is the memory that this process may use: what it holds, plus what is free.
type budget struct {
	bytes uint64 // 0 if it is unknown, as on systems other than Linux
	of    string // "the machine" or "the cgroup"
}

// A hierarchy names the files of the memory controller in one version of cgroups.
type hierarchy struct {
	controller   string // the second field of its line in /proc/self/cgroup
	mount        string
	limit, usage string
	prefix       string // of the fields of memory.stat that include child groups
}

// readBudget returns the smallest budget that the machine, the process's cgroup and its ancestors give. The page cache
// counts as free, because the kernel reclaims it.
func readBudget(root fs.FS) budget {
	read := func(name ...string) string {
		text, _ := fs.ReadFile(root, path.Join(name...)) // a missing file sets no limit
		return strings.TrimSpace(string(text))
	}
	held := field(read("proc/self/status"), "RssAnon:") << 10
	var least budget
	consider := func(free uint64, of string) {
		if least.bytes == 0 || held+free < least.bytes {
			least = budget{held + free, of}
		}
	}
	if free := field(read("proc/meminfo"), "MemAvailable:"); free > 0 {
		consider(free<<10, "the machine")
	}
	for _, h := range []hierarchy{
		{"memory", "sys/fs/cgroup/memory", "memory.limit_in_bytes", "memory.usage_in_bytes", "total_"},
		{"", "sys/fs/cgroup", "memory.max", "memory.current", ""},
	} {
		for _, dir := range h.groups(read("proc/self/cgroup")) {
			limit, err := strconv.ParseUint(read(dir, h.limit), 10, 62) // no limit is "max", or nearly 2^63
			if err != nil {
				continue
			}
			used, _ := strconv.ParseUint(read(dir, h.usage), 10, 64)
			stat := read(dir, "memory.stat")
			limit += field(stat, h.prefix+"inactive_file") + field(stat, h.prefix+"active_file")
			consider(limit-min(used, limit), "the cgroup")
		}
	}
	return least
}

// groups returns the folders of the process's cgroup and of its ancestors, given the text of /proc/self/cgroup. A
// container may see its own cgroup at the mount point, and none of the other folders.
func (h hierarchy) groups(membership string) (dirs []string) {
	for line := range strings.SplitSeq(membership, "\n") {
		fields := strings.SplitN(line, ":", 3)
		if len(fields) < 3 || !strings.Contains(","+fields[1]+",", ","+h.controller+",") {
			continue
		}
		for dir := path.Clean("/" + fields[2]); dir != "/"; dir = path.Dir(dir) {
			dirs = append(dirs, h.mount+dir)
		}
		return append(dirs, h.mount)
	}
	return nil
}

// field returns the number that follows a name at the start of a line, or 0 if there is none.
func field(text, name string) uint64 {
	_, rest, _ := strings.Cut("\n"+strings.ReplaceAll(text, "\t", " "), "\n"+name+" ")
	var n uint64
	_, _ = fmt.Sscan(rest, &n)
	return n
}

// A Meter measures the memory of this process. Its zero value is ready, and it is safe for concurrent use.
type Meter struct {
	mu   sync.Mutex
	last budget
	next time.Time
}

// budget returns the budget of the process, as it was at most 250 ms ago.
func (m *Meter) budget() budget {
	m.mu.Lock()
	defer m.mu.Unlock()
	if now := time.Now(); now.After(m.next) {
		m.last, m.next = readBudget(os.DirFS("/")), now.Add(250*time.Millisecond)
	}
	return m.last
}

// overhead is the memory that the process needs besides its heap objects, in bytes.
const overhead = 24 << 20

// Fits returns an error if the process cannot hold factor times its live heap; see labs.Options.Hooks.Fits.
func (m *Meter) Fits(factor float64) error {
	b := m.budget()
	fits := func() bool {
		return b.bytes == 0 || uint64(factor*float64(bytesOf("/gc/heap/live")))+overhead <= b.bytes
	}
	if fits() {
		return nil
	}
	runtime.GC() // the last collection may have counted a run that has ended since
	if fits() {
		return nil
	}
	return fmt.Errorf("lab holds %s of the %s that %s leaves it, and needs the rest to judge the run",
		size(bytesOf("/gc/heap/live")), size(b.bytes), b.of)
}

func size(bytes uint64) string {
	return units.CustomSize("%.3g %s", float64(bytes), 1000, []string{"B", "kB", "MB", "GB", "TB"})
}

// bytesOf returns the value of a runtime metric whose unit is bytes.
func bytesOf(metric string) uint64 {
	sample := []metrics.Sample{{Name: metric + ":bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
