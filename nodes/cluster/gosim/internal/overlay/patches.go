package overlay

// A prologue is code that is inserted at the start of a function. Go has no error for the unreachable code that may follow.
type prologue struct {
	file     string // below GOROOT/src
	function string // a method is written Type.Name
	code     string
}

// prologues returns the changes to functions of the standard library.
func prologues() []prologue {
	const proc, signals = "runtime/proc.go", "runtime/signal_unix.go"
	const points = "labPoint(); defer labPoint()" // before and after the operation
	return []prologue{
		// Run the program on a single thread.
		{"runtime/os_linux.go", "osinit", "labAttach()"},
		{"runtime/os_linux.go", "getCPUCount", "return 1"},
		{proc, "procresize", "nprocs = 1"},
		{proc, "newm", `throw("the simulator cannot start a second thread")`},
		{proc, "wakep", "return"},
		{proc, "LockOSThread", "return"},
		{proc, "UnlockOSThread", "return"},
		{proc, "lockOSThread", "return"},
		{proc, "unlockOSThread", "return"},
		{"runtime/lock_futex.go", "notetsleepg", "return labAwaitNote(n, ns)"},
		{"runtime/os_linux.go", "futexwakeup", "return"}, // no thread sleeps; see labAwaitNote
		{"runtime/os_linux.go", "signalM", "return"},

		// Seeded scheduling. allocators.go has the changes to allocations.
		{"runtime/rand.go", "randinit", "startupRand = labShared().Seed[:]"},
		{proc, "findRunnable", "labSchedule()"},
		{proc, "runqget", "labShuffle(pp)"},
		{"runtime/chan.go", "chansend", "labStep()"},
		{"runtime/chan.go", "chanrecv", "labStep()"},
		{"runtime/select.go", "selectgo", "labStep()"},
		{"internal/sync/mutex.go", "Mutex.Lock", "labStep()"},
		{"sync/rwmutex.go", "RWMutex.RLock", "labStep()"},
		{"runtime/chan.go", "closechan", points},
		{"internal/sync/mutex.go", "Mutex.Unlock", points},
		{"sync/rwmutex.go", "RWMutex.Unlock", "labPoint()"}, // it ends with Mutex.Unlock
		{"sync/rwmutex.go", "RWMutex.RUnlock", points},
		// A loop can spin on these functions, whose atomic operations are intrinsics. Context.Err uses Value.Load.
		{"internal/sync/mutex.go", "Mutex.TryLock", "labPoint()"},
		{"sync/rwmutex.go", "RWMutex.TryRLock", "labPoint()"},
		{"sync/map.go", "Map.Load", "labPoint()"},
		{"sync/atomic/value.go", "Value.Load", "labOperation()"},
		{"runtime/stack.go", "isShrinkStackSafe", "if gp.labPinned { return false }"},

		// Hide the real machine from the program.
		{"runtime/time_nofake.go", "nanotime", "return labNow()"},
		{"runtime/vdso_linux.go", "vdsoauxv", "return"},
		{"runtime/vgetrandom_linux.go", "vgetrandomInit", "return"},
		{"runtime/os_linux.go", "getHugePageSize", "return 0"},
		{"runtime/cgroup_linux.go", "defaultGOMAXPROCSInit", "return"},
		{"runtime/set_vma_name_linux.go", "setVMAName", "return"},
		{"runtime/os_linux.go", "setProcessCPUProfiler", "return"},
		{"runtime/os_linux.go", "setThreadCPUProfiler", "getg().m.profilehz = hz; return"},
		{"runtime/mheap.go", "mheap.grow", "labGrow(npage)"},
		{"runtime/mem_linux.go", "sysUnusedOS", "return"}, // returning pages to Linux only costs time
		{"runtime/mem_linux.go", "needZeroAfterSysUnusedOS", "return true"},
		{"internal/coverage/cfile/hooks.go", "InitHook", "return"}, // lab reads the counters from memory

		// System calls.
		{"runtime/time_nofake.go", "write", "if lab.address != 0 && !lab.direct { return labPrint(fd, p, n) }"},
		{"runtime/os_linux.go", "fcntl", "if lab.started { return labFcntl(fd, cmd, arg) }"},
		{"runtime/os_linux.go", "syscall_runtime_doAllThreadsSyscall",
			"return syscall_labSyscall(false, trap, a1, a2, a3, a4, a5, a6)"},
		{"syscall/syscall_linux.go", "RawSyscall6", syscallBody("false", "a4, a5, a6")},
		{"syscall/syscall_linux.go", "Syscall", syscallBody("true", "0, 0, 0")},
		{"syscall/syscall_linux.go", "Syscall6", syscallBody("true", "a4, a5, a6")},
		{"syscall/exec_linux.go", "forkAndExecInChild", "_, _, err = RawSyscall(labFork, 0, 0, 0); return 0, err"},

		// Signals.
		{signals, "sighandler", "if labSignal(sig, info, ctxt) { return }"},
		{signals, "dieFromSignal", "exit(int32(128 + sig))"},
		{signals, "sigenable", "labSetSignal(sig, labNotify); return"},
		{signals, "sigdisable", "labSetSignal(sig, labDefault); return"},
		{signals, "sigignore", "labSetSignal(sig, labIgnore); return"},
		{"runtime/sigqueue.go", "signal_recv", "return labNextSignal()"},
		{"runtime/sigqueue.go", "signalWaitUntilIdle", "return"},
		{"runtime/sigqueue.go", "sigInitIgnored", "return"},
	}
}

func syscallBody(mayPark, lastArguments string) string {
	return "{ r1, r2, errno := labSyscall(" + mayPark + ", trap, a1, a2, a3, " + lastArguments + "); return r1, r2, Errno(errno) }"
}

// A replacement changes a text that occurs exactly once in a file.
type replacement struct{ file, old, new string }

func replacements() []replacement {
	const gettid = "TEXT runtime·gettid(SB),NOSPLIT,$0-4\n\t"
	return []replacement{
		{"runtime/proc.go", "const haveSysmon = ", "const haveSysmon = false && "},
		{"runtime/proc.go", "\tgcenable()\n", "\tgcenable(); labStart()\n"},
		{"runtime/runtime2.go", "\tvalgrindStackID uintptr\n",
			"\tvalgrindStackID uintptr; labResult, labWake int64; labPinned bool\n"},
		{"runtime/mem.go", "\tsysMapOS(v, n, vmaName)\n", "\tsysMapOS(v, n, vmaName); labMapped(v, n)\n"},
		{"runtime/mgcpacer.go", "c.heapMinimum = defaultHeapMinimum * ", "c.heapMinimum = labShared().HeapMinimum * "},
		{"runtime/stubs2.go", "func exit(", "func labUnusedExit("},
		{"runtime/sys_linux_amd64.s", "TEXT runtime·exit(", "TEXT runtime·labUnusedExit("},
		{"runtime/stubs2.go", "func usleep(", "func labUnusedSleep("},
		{"runtime/sys_linux_amd64.s", "TEXT runtime·usleep(", "TEXT runtime·labUnusedSleep("},
		{"runtime/cputicks.go", "func cputicks(", "func labUnusedTicks("},
		{"runtime/asm_amd64.s", "TEXT runtime·cputicks(", "TEXT runtime·labUnusedTicks("},
		{"runtime/sys_linux_arm64.s", "TEXT runtime·exit(", "TEXT runtime·labUnusedExit("},
		{"runtime/sys_linux_arm64.s", "TEXT runtime·usleep(", "TEXT runtime·labUnusedSleep("},
		{"runtime/os_linux_arm64.go", "func cputicks(", "func labUnusedTicks("},
		// Execution traces show the id of the thread. The new instructions have the lengths of the old ones.
		{"runtime/sys_linux_amd64.s", gettid + "MOVL\t$SYS_gettid, AX\n\tSYSCALL", gettid + "MOVL\t$1, AX\n\tORL\tAX, AX"},
		{"runtime/sys_linux_arm64.s", gettid + "MOVD\t$SYS_gettid, R8\n\tSVC", gettid + "MOVD\t$1, R0\n\tNOOP"},
		// On arm64 too, keep the heap below 1<<46, where lab's own mappings start.
		{"runtime/malloc.go", "heapAddrBits - 1 - (goarch.IsAmd64 * 1)", "heapAddrBits - 2"},
		{"time/embed.go", "//go:build timetzdata", ""}, // a machine has no zoneinfo files

		// defineAtomics replaces these functions.
		{"runtime/atomic_pointer.go", "//go:linkname sync_atomic_StorePointer ", "// "},
		{"runtime/atomic_pointer.go", "//go:linkname sync_atomic_SwapPointer ", "// "},
		{"runtime/atomic_pointer.go", "//go:linkname sync_atomic_CompareAndSwapPointer ", "// "},
		// Inlined into a package with ProgramFlags, the first function would panic, and the second would be slow.
		{"crypto/internal/constanttime/constant_time.go", `panic("unreachable; must be intrinsicified")`,
			"if b { return 1 }; return 0"},
		{"math/sqrt.go", "//\tSqrt(NaN) = NaN\nfunc Sqrt(", "//go:noinline\nfunc Sqrt("},
	}
}

// removed returns the files whose functions the files in _guest replace.
func removed() []string {
	return []string{
		"runtime/netpoll_epoll.go", "runtime/timeasm.go", "runtime/time_linux_amd64.s", "runtime/timestub.go",
		"sync/atomic/asm.s", // see defineAtomics
	}
}

// declarations returns, by package, the functions that the runtime provides to it.
func declarations() map[string]string {
	return map[string]string{
		"syscall":       "func labSyscall(mayPark bool, number, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2, errno uintptr)",
		"sync":          "func labStep()",
		"internal/sync": "func labStep()",
	}
}
