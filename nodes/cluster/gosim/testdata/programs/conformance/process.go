package main

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
	"strings"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

func processCases() []func() {
	return []func(){identity, limits, usage, scheduling, options, randomBytes, procFiles}
}

func identity() {
	pid := os.Getpid()
	show(pid > 1, unix.Getpid() == pid, os.Getppid() != pid, unix.Gettid() > 0)
	real, effective, saved := unix.Getresuid()
	show(real == os.Getuid(), effective == os.Geteuid(), saved == effective)
	show(syscall.Setuid(os.Getuid()))
	show(syscall.Setresgid(-1, os.Getgid(), -1))
	show(errorOf(os.Getgroups()))
	show(get(unix.Getpgid(0)) == unix.Getpgrp())
	show(unix.Getpgid(noProcess))
	show(unix.Setpgid(0, -1))
	show(unix.Setpgid(0, 0), unix.Getpgrp() == pid)
	show(unix.Setsid())
	show(unix.Wait4(-1, nil, 0, nil))
	var name unix.Utsname
	must(unix.Uname(&name))
	show(unix.ByteSliceToString(name.Sysname[:]), unix.ByteSliceToString(name.Machine[:]))
	show(unix.ByteSliceToString(name.Nodename[:]) == get(os.Hostname()))
}

func limits() {
	var limit unix.Rlimit
	show(unix.Getrlimit(99, &limit))
	show(unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 2, Max: 1}))
	show(unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}))
	show(unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 900, Max: 1000}))
	show(unix.Prlimit(os.Getpid(), unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 1000, Max: 1000}, &limit), limit)
	show(unix.Getrlimit(unix.RLIMIT_NOFILE, &limit), limit)
	show(unix.Prlimit(noProcess, unix.RLIMIT_NOFILE, nil, &limit))
}

func usage() {
	var own, children unix.Rusage
	show(unix.Getrusage(unix.RUSAGE_SELF, &own), own.Maxrss > 0)
	show(unix.Getrusage(unix.RUSAGE_CHILDREN, &children), children.Utime)
	show(unix.Getrusage(5, &own))
	var times unix.Tms
	show(errorOf(unix.Times(&times)), times.Cutime)
	var info unix.Sysinfo_t
	must(unix.Sysinfo(&info))
	show(info.Unit, info.Uptime > 0, info.Procs > 0, info.Freeram > 0 && info.Freeram <= info.Totalram)
}

func scheduling() {
	runtime.LockOSThread() // these settings belong to a thread
	var set unix.CPUSet
	show(unix.SchedGetaffinity(0, &set), set.Count() == runtime.NumCPU())
	show(unix.SchedSetaffinity(0, &set))
	show(unix.SchedSetaffinity(0, &unix.CPUSet{}))
	show(unix.SchedGetaffinity(noProcess, &set))
	show(raw(unix.SYS_SCHED_YIELD))
	show(raw(unix.SYS_SCHED_GET_PRIORITY_MAX, unix.SCHED_FIFO))
	show(raw(unix.SYS_SCHED_GET_PRIORITY_MIN, unix.SCHED_NORMAL))
	show(raw(unix.SYS_SCHED_GET_PRIORITY_MIN, 99))
	for _, policy := range []uintptr{99, unix.SCHED_BATCH} {
		showAs(policy)(result(unix.Syscall(unix.SYS_SCHED_SETSCHEDULER, 0, policy, uintptr(unsafe.Pointer(new(int32))))))
	}
	show(raw(unix.SYS_SCHED_GETSCHEDULER))
	show(unix.Setpriority(unix.PRIO_PROCESS, 0, 100))
	show(unix.Getpriority(unix.PRIO_PROCESS, 0))
	show(unix.Getpriority(unix.PRIO_PROCESS, noProcess))
	show(unix.Getpriority(9, 0))
}

func options() {
	runtime.LockOSThread()
	for _, text := range []string{"short\x00rest", "a-name-that-is-too-long\x00"} {
		name := []byte(text + strings.Repeat("-", 16))
		get(result(unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_NAME, uintptr(unsafe.Pointer(&name[0])), 0)))
		get(result(unix.Syscall(unix.SYS_PRCTL, unix.PR_GET_NAME, uintptr(unsafe.Pointer(&name[0])), 0)))
		show(name[:17])
	}
	show(raw(unix.SYS_PRCTL, unix.PR_SET_DUMPABLE, 2))
	show(raw(unix.SYS_PRCTL, unix.PR_SET_PDEATHSIG, 65))
	show(raw(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 0))
	show(raw(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1))
	show(raw(unix.SYS_PRCTL, unix.PR_GET_NO_NEW_PRIVS))
}

func randomBytes() {
	a, b := make([]byte, 21), make([]byte, 21)
	show(unix.Getrandom(a, 0))
	show(unix.Getrandom(b, unix.GRND_NONBLOCK))
	show(bytes.Equal(a, b))
	show(unix.Getrandom(nil, 0))
	show(raw(unix.SYS_GETRANDOM, 0, 0, 64))
}

// field returns the words after a prefix in the first line of a file that has it.
func field(name, prefix string) []string {
	for line := range strings.Lines(string(get(os.ReadFile(name)))) {
		if rest, found := strings.CutPrefix(line, prefix); found {
			return strings.Fields(rest)
		}
	}
	panic(name + " has no line that starts with " + prefix)
}

// procFiles checks that /proc agrees with the system calls.
func procFiles() {
	pid := fmt.Sprint(os.Getpid())
	show(get(os.Readlink("/proc/self")) == pid)
	show(field("/proc/self/stat", "")[0] == pid, len(field("/proc/"+pid+"/stat", "")))
	show(field("/proc/self/status", "Pid:")[0] == pid)
	show(field("/proc/self/status", "PPid:")[0] == fmt.Sprint(os.Getppid()))
	show(field("/proc/self/limits", "Max open files")) // as the case limits has set it
	var info unix.Sysinfo_t
	must(unix.Sysinfo(&info))
	show(field("/proc/meminfo", "MemTotal:")[0] == fmt.Sprint(info.Totalram/1024))
	var name unix.Utsname
	must(unix.Uname(&name))
	show(field("/proc/sys/kernel/osrelease", "")[0] == unix.ByteSliceToString(name.Release[:]))
	show(field("/proc/sys/kernel/hostname", "")[0] == get(os.Hostname()))
	show(string(get(os.ReadFile("/proc/self/cmdline"))) == strings.Join(os.Args, "\x00")+"\x00")
	show(get(os.Readlink("/proc/self/cwd")) == get(unix.Getwd()))
	show(errorOf(os.Executable()))
	before := len(get(os.ReadDir("/proc/self/fd")))
	fd := create("f", "")
	show(len(get(os.ReadDir("/proc/self/fd"))) - before)
	show(get(os.Readlink(fmt.Sprint("/proc/self/fd/", fd))) == get(unix.Getwd())+"/f")
}
