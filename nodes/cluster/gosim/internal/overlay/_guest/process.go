// This file is added to package runtime by lab build. It starts, confines and ends the process.

package runtime

import (
	"internal/coverage/rtcov"
	"internal/runtime/syscall/linux"
	"unsafe"
)

// labAttach maps the shared memory. It is the first thing that the runtime does.
func labAttach() {
	const readWrite, mapShared, mapFixed = 3, 1, 0x10
	var magic uint64
	linux.Syscall6(labPread, linux.MemoryFD, uintptr(noescape(unsafe.Pointer(&magic))), 8, 0, 0, 0)
	if magic == linux.Magic {
		size := unsafe.Sizeof(linux.Shared{})
		mapped, _, errno := linux.Syscall6(labMmap, linux.SharedAddress, size, readWrite, mapShared|mapFixed, linux.MemoryFD, 0)
		if errno == 0 {
			lab.address = mapped
			labStartTurn(labShared())
			return
		}
	}
	write1(2, unsafe.Pointer(unsafe.StringData(labNotice)), int32(len(labNotice)))
	exit(2)
}

// labStart installs the seccomp filter and enables preemption. No package but the runtime has been initialized yet.
func labStart() {
	const noNewPrivileges, setSeccomp, modeFilter = 38, 22, 2
	shared := labShared()
	filter := [2]uintptr{uintptr(shared.FilterLength), uintptr(unsafe.Pointer(&shared.Filter))}
	linux.Syscall6(labPrctl, noNewPrivileges, 1, 0, 0, 0, 0)
	systemstack(func() {
		_, _, errno := linux.Syscall6(labPrctl, setSeccomp, modeFilter, uintptr(noescape(unsafe.Pointer(&filter))), 0, 0, 0)
		if errno != 0 {
			lab.exit = linux.ExitUnconfined
			exit(2)
		}
	})
	shared.Counters, shared.CountersEnd = uint64(firstmoduledata.covctrs), uint64(firstmoduledata.ecovctrs)
	shared.CoverageMeta = uint64(uintptr(unsafe.Pointer(&rtcov.Meta.List)))
	netpollGenericInit()
	lab.started = true
	labRefuel()
}

// labGrow ends the process if so many more pages would exceed its memory limit.
func labGrow(pages uintptr) {
	if gcController.mappedReady.Load()+uint64(pages)*pageSize > labShared().MemoryLimit {
		lab.exit = linux.ExitMemory
		throw("out of memory")
	}
}

// labMapped asks for huge pages in a new part of the heap. Faults rarely let a process live long, so page faults are frequent.
func labMapped(address unsafe.Pointer, size uintptr) {
	if labShared().HugePages {
		madvise(address, size, _MADV_HUGEPAGE)
	}
}

// labSignal handles a real signal, and reports whether the program continues. lab sends SIGQUIT to a program that spins.
// The seccomp filter raises SIGSYS.
func labSignal(signal uint32, info *siginfo, context unsafe.Pointer) bool {
	switch c := (&sigctxt{info, context}); signal {
	case _SIGQUIT:
		lab.direct = true
	case _SIGSYS:
		number, a1, a2, a3 := labTrapped(c)
		if number == labExitGroup {
			exit(int32(a1))
		}
		if !labForwards(number) {
			lab.exit, lab.rawCall = linux.ExitRawCall, number
			return false
		}
		labSetResult(c, labSyscall(false, number, a1, a2, a3, 0, 0, 0))
		return true
	}
	return false
}

// exit tells lab that the process has ended. lab kills it.
//
//go:nosplit
func exit(code int32) {
	if lab.address != 0 && !lab.direct {
		if lab.exit == linux.ExitNormal && getg().m.dying > 0 {
			lab.exit = linux.ExitPanic
		}
		labSyscall(false, linux.CallExit, uintptr(code), lab.exit, lab.rawCall, 0, 0, 0)
	}
	linux.Syscall6(labExitGroup, uintptr(code), linux.ExitMark, 0, 0, 0, 0)
}

const labDefault, labNotify, labIgnore = linux.SignalDefault, linux.SignalNotify, linux.SignalIgnore

// labSetSignal tells lab what a simulated signal does.
func labSetSignal(signal uint32, disposition uintptr) {
	labPost(linux.CallSignal, uintptr(signal), disposition)
}

// labNextSignal waits for a simulated signal.
func labNextSignal() uint32 { return uint32(labSyscall(true, linux.CallNextSignal, 0, 0, 0, 0, 0, 0)) }
