//go:build linux && (amd64 || arm64)

package native

import (
	"strings"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A Level says how well the simulator supports a system call of an ordinary executable. A call without a row is
// unsupported: it fails with ENOSYS, and the run reports it.
type Level int

const (
	Full    Level = iota // the call behaves as on Linux
	Partial              // the note names the difference
	Ignored              // the call succeeds, and has no effect
	Refused              // the call fails as on a Linux without the feature, and programs fall back to another call
)

func (l Level) String() string { return [...]string{"full", "partial", "ignored", "refused"}[l] }

// A Row describes system calls that have the same handler and the same level of support.
type Row struct {
	Names string // separated by spaces
	Level Level
	Note  string // how a partial call differs from Linux

	handler handler // nil if the machine answers the calls, as it does for a program from lab build
	direct  bool    // the calls never reach a handler
}

// NeedsMachine reports whether the calls rely on handlers of the machine.
func (r Row) NeedsMachine() bool { return r.handler == nil && !r.direct }

func full(names string, h handler) Row { return Row{Names: names, Level: Full, handler: h} }

func partial(names string, h handler, note string) Row {
	return Row{Names: names, Level: Partial, Note: note, handler: h}
}

func ignored(names string, h handler) Row { return Row{Names: names, Level: Ignored, handler: h} }
func refused(names string, h handler) Row { return Row{Names: names, Level: Refused, handler: h} }

func absent(t *thread, c *kernel.Call) (int64, error) {
	if c.Number != unix.SYS_RSEQ && c.Number != unix.SYS_CLONE3 { // glibc tries these in every program
		t.Machine.NoteMissing(abi.CallName(c.Number))
	}
	return 0, unix.ENOSYS
}

// A Topic is a part of the table of system calls.
type Topic struct {
	Name string
	Rows []Row
}

// Table returns the table of system calls. It selects their handlers, and is the source of lab list system-calls.
func Table() []Topic {
	return []Topic{
		{"Processes and threads", processRows()},
		{"Users, limits and scheduling", attributeRows()},
		{"Signals", signalRows()},
		{"Time", timeRows()},
		{"Memory", memoryRows()},
		{"Futexes and System V IPC", synchronizationRows()},
		{"Descriptors and polling", descriptorRows()},
		{"Files", fileRows()},
		{"Sockets", socketRows()},
	}
}

func handlersByNumber() []handler {
	handlers := make([]handler, kernel.CallCount)
	for _, topic := range Table() {
		for _, row := range topic.Rows {
			for name := range strings.FieldsSeq(row.Names) {
				if number, exists := abi.CallNumber(name); exists { // arm64 lacks some calls
					handlers[number] = row.handler
				}
			}
		}
	}
	return handlers
}

func processRows() []Row {
	return []Row{
		full("fork", (*thread).fork),
		full("vfork", (*thread).vfork),
		partial("clone", (*thread).cloneCall,
			"No namespaces or pidfds. Only threads share descriptors, signal handlers and the working directory."),
		partial("execve", (*thread).execve, "Set-user-ID bits have no effect."),
		{Names: "exit exit_group", Level: Full, direct: true},
		partial("wait4", (*thread).wait4, "The resource usage of a child is zero."),
		partial("waitid", (*thread).waitid, "The resource usage of a child is zero."),
		full("getpid getppid getpgrp uname getrandom", nil),
		full("gettid", (*thread).gettid),
		full("set_tid_address", (*thread).setTIDAddress),
		full("getpgid", (*thread).getpgid),
		full("setpgid", (*thread).setpgid),
		full("getsid", (*thread).getsid),
		full("setsid", (*thread).setsid),
		partial("prctl", (*thread).prctl,
			"Names, capabilities, subreapers, PR_GET_AUXV and the parent-death signal work. A few other options are only stored."),
		partial("arch_prctl", (*thread).archPrctl, "Only the bases of FS and GS."),
		partial("personality", (*thread).personality, "Only PER_LINUX."),
		refused("clone3 execveat pidfd_open pidfd_send_signal pidfd_getfd rseq kcmp perf_event_open bpf", absent),
		refused("seccomp landlock_create_ruleset keyctl add_key request_key", absent),
	}
}

func attributeRows() []Row {
	return []Row{
		full("getuid geteuid getresuid getgid getegid getresgid getgroups capget", nil),
		partial("setuid setreuid setresuid setgid setregid setresgid setgroups capset", nil,
			"The change applies to all threads. Root has the default capabilities of Docker."),
		partial("setfsuid setfsgid", nil, "Only the effective ID can be set."),
		partial("getrlimit setrlimit prlimit64", nil, "Only RLIMIT_NOFILE is enforced."),
		partial("getrusage times sysinfo", nil, "The figures follow fixed rules."),
		full("sched_yield sched_getaffinity sched_setaffinity getcpu sched_getscheduler sched_getparam sched_setparam", nil),
		full("sched_get_priority_min sched_get_priority_max sched_rr_get_interval", nil),
		partial("sched_setscheduler getpriority setpriority ioprio_get ioprio_set", nil,
			"Policies and priorities are stored for the process, and have no effect."),
		refused("sched_getattr sched_setattr", absent),
	}
}

func signalRows() []Row {
	return []Row{
		full("rt_sigaction", (*thread).sigaction),
		full("rt_sigprocmask", (*thread).sigprocmask),
		full("rt_sigpending", (*thread).sigpending),
		full("rt_sigsuspend", (*thread).sigsuspend),
		full("rt_sigtimedwait", (*thread).sigtimedwait),
		full("pause", nil),
		partial("rt_sigreturn", (*thread).sigreturn, "A handler cannot read or change the saved vector registers."),
		partial("sigaltstack", (*thread).sigaltstack, "No SS_AUTODISARM."),
		full("kill", (*thread).kill),
		full("tkill", (*thread).tkill),
		full("tgkill", (*thread).tgkill),
		full("rt_sigqueueinfo", (*thread).sigqueueinfo),
		full("rt_tgsigqueueinfo", (*thread).tgsigqueueinfo),
		full("signalfd signalfd4", (*thread).signalfd),
	}
}

func timeRows() []Row {
	return []Row{
		full("clock_gettime clock_getres gettimeofday time nanosleep timerfd_create timerfd_gettime", nil),
		partial("clock_nanosleep", nil, "No sleeping on a CPU-time clock."),
		partial("timerfd_settime", nil, "No TFD_TIMER_CANCEL_ON_SET."),
		partial("adjtimex", nil, "It only reads the state of the clock, which is always synchronized."),
		full("alarm", (*thread).alarm),
		full("getitimer", (*thread).getitimer),
		full("setitimer", (*thread).setitimer),
		partial("timer_create", (*thread).timerCreate, "No timers on the CPU time of another process."),
		full("timer_settime", withTimer((*thread).timerSettime)),
		full("timer_gettime", withTimer((*thread).timerGettime)),
		full("timer_getoverrun", withTimer((*thread).timerGetoverrun)),
		full("timer_delete", withTimer((*thread).timerDelete)),
	}
}

func memoryRows() []Row {
	return []Row{
		partial("mmap", (*thread).mmap, "No huge pages. An access beyond the end of a file may not raise SIGBUS."),
		full("munmap", (*thread).munmap),
		full("mprotect", (*thread).mprotect),
		full("brk", (*thread).brk),
		partial("mremap", (*thread).mremap, "No MREMAP_DONTUNMAP."),
		partial("madvise", (*thread).madvise, "Hints have no effect. No MADV_REMOVE."),
		partial("mincore", (*thread).mincore, "All pages are resident."),
		full("msync", (*thread).msync),
		ignored("mlock mlock2 munlock mlockall munlockall", nil),
		refused("membarrier pkey_alloc pkey_free pkey_mprotect mbind get_mempolicy set_mempolicy", absent),
		refused("move_pages migrate_pages userfaultfd process_madvise memfd_secret map_shadow_stack mseal", absent),
	}
}

func synchronizationRows() []Row {
	return []Row{
		partial("futex", (*thread).futexCall, "No requeueing to a priority-inheritance futex."),
		full("set_robust_list", (*thread).setRobustList),
		partial("get_robust_list", (*thread).getRobustList, "Only for threads of the same process."),
		refused("futex_waitv futex_wait futex_wake futex_requeue", absent),
		full("shmget", (*thread).shmget),
		partial("shmat", (*thread).shmat, "No SHM_EXEC."),
		full("shmdt", (*thread).shmdt),
		partial("shmctl", (*thread).shmctl, "No commands that list objects or limits."),
		partial("semget", (*thread).semget, "A service has at most 32,000 semaphores."),
		full("semop semtimedop", (*thread).semop),
		partial("semctl", (*thread).semctl, "No commands that list objects or limits."),
	}
}

func descriptorRows() []Row {
	return []Row{
		full("read write readv writev close dup dup2 dup3 pipe eventfd eventfd2", nil),
		partial("pipe2", nil, "No O_DIRECT."),
		partial("close_range", nil, "No CLOSE_RANGE_UNSHARE in a process with several threads."),
		partial("fcntl", nil, "No leases, and no F_SETSIG."),
		partial("ioctl", nil, "Pipes, sockets, network interfaces and pseudoterminals have their common requests."),
		full("poll select epoll_create epoll_create1 epoll_ctl epoll_wait", nil),
		full("ppoll", (*thread).ppoll),
		full("pselect6", (*thread).pselect),
		full("epoll_pwait epoll_pwait2", (*thread).epollPwait),
		refused("io_uring_setup io_uring_enter io_uring_register", absent),
	}
}

func fileRows() []Row {
	return []Row{
		full("open openat creat umask lseek pread64 pwrite64 preadv pwritev truncate ftruncate flock sendfile", nil),
		full("stat lstat fstat newfstatat statx statfs fstatfs access faccessat faccessat2", nil),
		full("getdents64 getcwd chdir fchdir mkdir mkdirat rmdir link linkat symlink symlinkat readlink readlinkat", nil),
		full("unlink unlinkat rename renameat renameat2", nil),
		full("chmod fchmod fchmodat fchmodat2 chown lchown fchown fchownat utime utimes futimesat utimensat", nil),
		full("fsync fdatasync sync syncfs inotify_init inotify_init1 inotify_add_watch inotify_rm_watch", nil),
		full("chroot", nil),
		partial("mknod mknodat", nil, "No devices."),
		partial("preadv2 pwritev2 fallocate", nil, "Not all flags."),
		ignored("sync_file_range fadvise64 readahead", nil),
		full("copy_file_range", nil),
		partial("memfd_create", nil, "No huge pages."),
		partial("io_setup io_destroy io_submit io_cancel io_getevents", nil, "Reads, writes and syncs of regular files."),
		refused("openat2 splice", nil),
		refused("getxattr lgetxattr fgetxattr setxattr lsetxattr fsetxattr removexattr lremovexattr fremovexattr", nil),
		full("listxattr llistxattr flistxattr", nil),
		refused("name_to_handle_at cachestat statmount listmount", absent),
		refused("getxattrat setxattrat listxattrat removexattrat file_getattr file_setattr", absent),
	}
}

func socketRows() []Row {
	return []Row{
		partial("socket", nil, "TCP, UDP, Unix sockets and netlink queries for interfaces, addresses and routes."),
		full("socketpair listen accept accept4 shutdown getsockname getpeername", nil),
		partial("bind", nil, "No address of another machine, even with IP_FREEBIND."),
		partial("connect", nil, "No disconnecting of a TCP socket with AF_UNSPEC."),
		partial("sendto recvfrom sendmsg recvmsg sendmmsg recvmmsg", nil,
			"No urgent data, TCP Fast Open or SCM_CREDENTIALS. A blocking recvmmsg needs MSG_WAITFORONE."),
		partial("getsockopt setsockopt", nil, "Only common options. Options that only tune performance have no effect."),
	}
}
