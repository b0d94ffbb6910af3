// This file is added to package runtime by lab build. It sends system calls to lab.

package runtime

import (
	"internal/runtime/atomic"
	"internal/runtime/syscall/linux"
	"unsafe"
)

// lab is the state of the simulated process. The process has one thread, so nothing needs a lock.
var lab struct {
	now     int64 // the monotonic clock
	horizon int64 // when the turn must end
	fuel    int32 // steps until the next preemption
	started bool  // the runtime is initialized
	direct  bool  // the runtime's output goes to the real standard error
	address uintptr
	outbox  uintptr  // bytes in use
	delayed guintptr // linked by schedlink, in the order of labWake
	exit    uintptr  // the reason for CallExit, if it is not a panic
	rawCall uintptr
	frame   uintptr // the frame pointer of the system call in progress
	stack   stack   // that contains the frame
	polled  [linux.MaxFiles]*pollDesc
}

// Virtual nanoseconds that the program's own work takes.
const (
	labClockCost    = 20
	labStepCost     = 100
	labScheduleCost = 200
	labCallCost     = 1000
	// labCallLatency limits the rest of the turn after a goroutine has parked in a system call.
	labCallLatency = 50_000
)

const labSeekCurrent = 1

//go:nosplit
func labShared() *linux.Shared { return (*linux.Shared)(unsafe.Pointer(lab.address)) }

// labSyscall makes a system call. If mayPark is true, other goroutines run until it has a result. The arguments may point
// into the goroutine's stack, so that stack must not move before lab has executed the call.
//
//go:nosplit
func labSyscall(mayPark bool, number, a1, a2, a3, a4, a5, a6 uintptr) (result int64) {
	gp := getg()
	park := mayPark && lab.started && gp == gp.m.curg && gp.m.locks == 0 && gp.m.preemptoff == "" && gp.m.dying == 0
	lab.frame, lab.stack = getfp(), gp.stack
	systemstack(func() {
		var answered bool
		if result, answered = labAnswer(number, a1, a2, a3, a4); answered {
			park = false
			return
		}
		r := labRecord(number, 0)
		r.Args = [6]uint64{uint64(a1), uint64(a2), uint64(a3), uint64(a4), uint64(a5), uint64(a6)}
		if park {
			r.Ticket = uint64(uintptr(unsafe.Pointer(gp)))
			lab.horizon = min(lab.horizon, lab.now+labCallLatency)
		} else {
			result = labEndTurn()
		}
	})
	if park {
		gp.labPinned = true
		mcall(labPark)
		gp.labPinned = false
		return gp.labResult
	}
	labRequestPreemption()
	return result
}

//go:nosplit
//go:linkname syscall_labSyscall syscall.labSyscall
func syscall_labSyscall(mayPark bool, number, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2, errno uintptr) {
	result := labSyscall(mayPark, number, a1, a2, a3, a4, a5, a6)
	if result < 0 && result > -4096 {
		return ^uintptr(0), 0, uintptr(-result)
	}
	return uintptr(result), labSecondResult(a2, a3), 0
}

// labFcntl is the fcntl that packages os and net use.
//
//go:nosplit
func labFcntl(fd, command, argument int32) (result, errno int32) {
	r, _, e := syscall_labSyscall(false, labFcntlCall, uintptr(fd), uintptr(command), uintptr(argument), 0, 0, 0)
	return int32(r), int32(e)
}

// labAnswer answers a read or a write from what lab has published about the descriptor.
func labAnswer(number, fd, address, length, offset uintptr) (result int64, answered bool) {
	if fd >= linux.MaxFiles {
		return 0, false
	}
	shared := labShared()
	d := &shared.Files[fd]
	valid := address >= minLegalPointer && length > 0
	switch {
	case number == labRead && valid && d.Length > 0:
		labReserve(0)
		if n := min(length, uintptr(d.Length)); n > 0 { // a new turn may have withdrawn the bytes
			memmove(unsafe.Pointer(address), unsafe.Pointer(&shared.Inbox[d.Start]), n)
			d.Start, d.Length = d.Start+uint32(n), d.Length-uint32(n)
			labRecord(linux.CallSkip, 0).Args = [6]uint64{uint64(fd), uint64(n)}
			return int64(n), true
		}
	case number == labRead && valid && d.Drained:
		lab.now += labCallCost
		return -_EAGAIN, true
	case number == labWrite && valid, number == labPwrite && valid && d.Seekable && offset < 1<<31:
		if number == labWrite {
			offset = ^uintptr(0)
		}
		whole := [1][2]uintptr{{address, length}}
		if n := labPut(fd, offset, whole[:]); n > 0 {
			return n, true
		}
	case number == labLseek && d.Position > 0 && address == 0 && length == labSeekCurrent:
		lab.now += labCallCost
		return d.Position - 1, true
	case number == labWritev && valid && length <= 1024:
		if n := labPut(fd, ^uintptr(0), unsafe.Slice((*[2]uintptr)(unsafe.Pointer(address)), length)); n > 0 {
			return n, true
		}
	}
	// The call may change the file, and other goroutines must not act on its earlier state.
	*d = linux.Descriptor{}
	if (number == labDup2 || number == labDup3) && address < linux.MaxFiles {
		shared.Files[address] = linux.Descriptor{}
	}
	return 0, false
}

// labPut records a write of buffers, each an address and a length. It returns 0 if they do not fit.
func labPut(fd, offset uintptr, buffers [][2]uintptr) int64 {
	d, total := &labShared().Files[fd], uintptr(0)
	for _, b := range buffers {
		total += min(b[1], linux.OutboxSize)
	}
	if total == 0 || total > min(uintptr(d.Room), linux.OutboxSize/2) {
		return 0
	}
	if labReserve(total); total > uintptr(d.Room) {
		return 0
	}
	d.Room -= uint32(total)
	if offset == ^uintptr(0) && d.Position > 0 {
		d.Position += int64(total)
	}
	labRecord(linux.CallPut, total).Args = [6]uint64{uint64(fd), uint64(offset), uint64(lab.outbox), uint64(total)}
	for _, b := range buffers {
		labAppend(b[0], b[1])
	}
	return int64(total)
}

func labAppend(address, length uintptr) {
	memmove(add(unsafe.Pointer(&labShared().Outbox), lab.outbox), unsafe.Pointer(address), length)
	lab.outbox += length
}

// labReserve starts a new turn unless there is space for a record with so many bytes, and for one more record.
func labReserve(bytes uintptr) {
	if labShared().RecordCount+2 > linux.MaxRecords || lab.outbox+bytes > linux.OutboxSize {
		labWait(0)
	}
}

// labRecord appends a record, and makes sure that Outbox has space for so many bytes.
func labRecord(number, bytes uintptr) *linux.Record {
	if number != linux.CallWait {
		labReserve(bytes)
	}
	lab.now += labCallCost
	shared := labShared()
	r := &shared.Records[shared.RecordCount]
	if shared.HasStacks && (number < linux.CallWait || number == linux.CallPut) {
		labSaveStack(&shared.Stacks[shared.RecordCount])
	}
	shared.RecordCount++
	*r = linux.Record{At: lab.now, Number: uint64(number)}
	return r
}

// labPost records a call whose result does not matter.
func labPost(number, a1, a2 uintptr) {
	systemstack(func() { labRecord(number, 0).Args = [6]uint64{uint64(a1), uint64(a2)} })
}

// labWait ends the turn. The next one starts with an event or at the deadline.
func labWait(deadline int64) {
	labRecord(linux.CallWait, 0).Args[0] = uint64(deadline)
	labEndTurn()
}

// labEndTurn lets lab execute the records, and returns the result of the last one.
func labEndTurn() int64 {
	const wait, wake = 0, 1
	shared := labShared()
	turn := uintptr(unsafe.Pointer(&shared.Turn))
	for {
		atomic.Store(&shared.Turn, linux.LabsTurn)
		linux.Syscall6(labFutex, turn, wake, 1, 0, 0, 0)
		for atomic.Load(&shared.Turn) == linux.LabsTurn {
			linux.Syscall6(labFutex, turn, wait, linux.LabsTurn, 0, 0, 0)
		}
		if shared.Order == linux.OrderContinue {
			break
		}
		labObey(shared)
	}
	shared.RecordCount, lab.outbox = 0, 0
	labStartTurn(shared)
	return shared.Result
}

func labStartTurn(shared *linux.Shared) {
	lab.now = max(lab.now, shared.Now)
	lab.horizon = lab.now + shared.Turnover
	if shared.PreemptEvery > 0 && uint32(lab.fuel) > 2*shared.PreemptEvery {
		labRefuel()
	}
}

// labObey executes an order of lab. The program's clock and its random numbers stay as they were.
func labObey(shared *linux.Shared) {
	now, mp := lab.now, getg().m
	random, cache := mp.cheaprand, mp.pcvalueCache // a miss in this cache draws a random number
	switch a := &shared.Real; shared.Order {
	case linux.OrderSyscall:
		result, _, errno := linux.Syscall6(uintptr(a[0]),
			uintptr(a[1]), uintptr(a[2]), uintptr(a[3]), uintptr(a[4]), uintptr(a[5]), uintptr(a[6]))
		if shared.Result = int64(result); errno != 0 {
			shared.Result = -int64(errno)
		}
	case linux.OrderDump:
		lab.direct = true
		tracebackothers(getg())
		lab.direct = false
	case linux.OrderDescribe:
		shared.Result = labDescribe(shared)
	}
	lab.now, mp.cheaprand, mp.pcvalueCache = now, random, cache
}

// labPrint sends output of the runtime to the simulated standard error, or to the file of debug.SetCrashOutput.
//
//go:nosplit
func labPrint(fd uintptr, p unsafe.Pointer, n int32) int32 {
	address, length := uintptr(p), min(uintptr(n), linux.OutboxSize/2)
	if fd != 2 {
		return int32(labSyscall(false, labWrite, fd, address, length, 0, 0, 0))
	}
	systemstack(func() {
		crashing := uint64(min(getg().m.dying, 1))
		labRecord(linux.CallPrint, length).Args = [6]uint64{crashing, 0, uint64(lab.outbox), uint64(length)}
		labAppend(address, length)
	})
	return int32(length)
}
