//go:build linux && (amd64 || arm64)

package vfs

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file makes the directories /proc/PID. In the functions that render a file, the call is that of the reader.

// initTask returns the task of process 1.
func (fs *FS) initTask() *task {
	p := fs.machine.Init
	if fs.pid1 == nil || fs.pid1.process != p {
		fs.pid1 = &task{process: p, umask: 0o022, cwd: fs.root, executable: p.Program.Args[0]}
	}
	return fs.pid1
}

// processDir returns the task's directory in /proc, which belongs to the current user of the process.
func (t *task) processDir(proc *inode) *inode {
	if t.proc == nil {
		t.proc = t.newProcessDir(proc)
	}
	for _, n := range []*inode{t.proc, t.proc.entries["fd"]} {
		n.uid, n.gid = t.process.UID, t.process.GID
	}
	return t.proc
}

func (t *task) newProcessDir(proc *inode) *inode {
	p := t.process
	dir := proc.newInode(unix.S_IFDIR | 0o555)
	dir.parent, dir.name, dir.links = proc, strconv.Itoa(p.PID), 1
	dir.putTexts([]textFile{
		{"cgroup", constant("0::/\n")},
		{"cmdline", func(call) string { return strings.Join(p.Program.Args, "\x00") + "\x00" }},
		{"comm", func(call) string { return p.Name + "\n" }},
		{"environ", func(call) string { return strings.Join(p.Program.Env, "\x00") + "\x00" }},
		{"io", constant("rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\n" +
			"read_bytes: 0\nwrite_bytes: 0\ncancelled_write_bytes: 0\n")},
		{"limits", t.limits},
		{"mountinfo", call.mountInfo},
		{"mounts", call.mountTable},
		{"net/netstat", constant("IpExt: InOctets OutOctets\nIpExt: 0 0\n")},
		{"oom_score_adj", constant("0\n")},
		{"stat", t.processStat},
		{"statm", constant(fmt.Sprintf("%d %d 0 0 0 0 0\n", p.Program.Memory/int64(memoryPage), t.resident()/int64(memoryPage)))},
		{"status", t.processStatus},
	})
	dir.putTexts(networkTables(p.Machine))
	if p.Guest != nil {
		dir.putTexts([]textFile{{"maps", t.maps}})
	}
	if p.Guest != nil && p.Machine.Profile != kernel.Original {
		dir.putTexts([]textFile{{"auxv", func(call) string { return string(p.Auxv) }}})
	}
	dir.put("exe", unix.S_IFLNK|0o777).link = func(call) (string, *inode) { return t.executable, nil }
	dir.put("root", unix.S_IFLNK|0o777).link = func(c call) (string, *inode) {
		root := cmp.Or(t.jail, c.fs.root)
		return root.path(), root
	}
	dir.put("cwd", unix.S_IFLNK|0o777).link = func(call) (string, *inode) { return t.cwd.describe(), t.cwd }
	dir.put("task", unix.S_IFDIR|0o555).dynamic = func(call) map[string]*inode {
		threads := map[string]*inode{}
		for _, id := range p.ThreadIDs() {
			threads[strconv.Itoa(id)] = dir
		}
		return threads
	}
	fds := dir.put("fd", unix.S_IFDIR|0o500)
	fds.dynamic = func(call) map[string]*inode { return t.descriptorLinks(fds) }
	return dir
}

// descriptorLinks returns the entries of /proc/PID/fd.
func (t *task) descriptorLinks(dir *inode) map[string]*inode {
	entries := map[string]*inode{}
	for _, fd := range t.process.Descriptors() {
		f, link := t.process.File(fd).File, dir.newInode(unix.S_IFLNK|0o700)
		link.parent, link.name, link.links = dir, strconv.Itoa(fd), 1
		link.link = func(c call) (string, *inode) {
			n := c.inodeOf(f)
			return n.describe(), n
		}
		entries[link.name] = link
	}
	return entries
}

func (t *task) resident() int64 { return t.process.Program.Memory / 16 }

func (t *task) maps(call) string {
	if t.process.Ended() {
		return ""
	}
	return t.process.Guest.Maps()
}

// state returns the state of the process. The machine has one CPU, so only the reader runs.
func (t *task) state(reader *kernel.Process) string {
	if t.process == reader {
		return "R (running)"
	}
	return "S (sleeping)"
}

func (t *task) processStat(c call) string {
	p := t.process
	return fmt.Sprintf("%d (%s) %.1s %d %d %d 0 -1 0 0 0 0 0 %d 0 0 0 20 0 %d 0 %d %d %d 18446744073709551615%s\n",
		p.PID, p.Name, t.state(c.Process), p.Parent, p.Group, p.Session, p.CPUTime()/tick, len(p.ThreadIDs()),
		p.Started/tick, p.Program.Memory, t.resident()/int64(memoryPage), strings.Repeat(" 0", 27))
}

func (t *task) processStatus(c call) string {
	p := t.process
	var text strings.Builder
	fmt.Fprintf(&text, "Name:\t%s\nUmask:\t%04o\nState:\t%s\n", p.Name, t.umask, t.state(c.Process))
	fmt.Fprintf(&text, "Tgid:\t%d\nPid:\t%[1]d\nPPid:\t%d\nTracerPid:\t0\n", p.PID, p.Parent)
	fmt.Fprintf(&text, "Uid:\t%d\t%d\t%d\t%[2]d\n", p.RealUID, p.UID, p.SavedUID)
	fmt.Fprintf(&text, "Gid:\t%d\t%d\t%d\t%[2]d\n", p.RealGID, p.GID, p.SavedGID)
	fmt.Fprintf(&text, "Groups:\t%s\n", strings.Trim(fmt.Sprint(p.Groups), "[]"))
	fmt.Fprintf(&text, "VmPeak:\t%d kB\nVmSize:\t%[1]d kB\n", p.Program.Memory>>10)
	fmt.Fprintf(&text, "VmHWM:\t%d kB\nVmRSS:\t%[1]d kB\nVmSwap:\t0 kB\n", t.resident()>>10)
	fmt.Fprintf(&text, "Threads:\t%d\n", len(p.ThreadIDs()))
	if sets := p.Capabilities; p.Guest != nil {
		fmt.Fprintf(&text, "CapInh:\t%016x\nCapPrm:\t%016x\nCapEff:\t%016x\nCapBnd:\t%016x\nCapAmb:\t%016x\n",
			sets.Inheritable, sets.Permitted, sets.Effective, sets.Bounding, sets.Ambient)
	}
	text.WriteString("Cpus_allowed:\t1\nCpus_allowed_list:\t0\n")
	text.WriteString("voluntary_ctxt_switches:\t0\nnonvoluntary_ctxt_switches:\t0\n")
	return text.String()
}

func (t *task) limits(call) string {
	const row = "%-25s %-20s %-20s %-10s\n"
	format := func(value uint64) string {
		if value == kernel.Unlimited {
			return "unlimited"
		}
		return strconv.FormatUint(value, 10)
	}
	text := fmt.Sprintf(row, "Limit", "Soft Limit", "Hard Limit", "Units")
	for i, resource := range []struct{ name, unit string }{
		{"cpu time", "seconds"}, {"file size", "bytes"}, {"data size", "bytes"}, {"stack size", "bytes"},
		{"core file size", "bytes"}, {"resident set", "bytes"}, {"processes", "processes"}, {"open files", "files"},
		{"locked memory", "bytes"}, {"address space", "bytes"}, {"file locks", "locks"}, {"pending signals", "signals"},
		{"msgqueue size", "bytes"}, {"nice priority", ""}, {"realtime priority", ""}, {"realtime timeout", "us"},
	} {
		limit := t.process.Ulimits[i]
		text += fmt.Sprintf(row, "Max "+resource.name, format(limit.Soft), format(limit.Hard), resource.unit)
	}
	return text
}
