// This file is added to package runtime by lab build. It has the virtual clock and the seeded scheduler.

package runtime

import (
	"internal/runtime/syscall/linux"
	"unsafe"
)

// labNow reads the monotonic clock. Reading takes time, so that a loop that waits for the clock ends.
//
//go:nosplit
func labNow() int64 {
	lab.now += labClockCost
	labRequestPreemption()
	return lab.now
}

//go:linkname time_now time.now
func time_now() (sec int64, nsec int32, mono int64) {
	mono = labNow()
	wall := mono + labShared().WallOffset
	return wall / 1e9, int32(wall % 1e9), mono
}

//go:nosplit
func cputicks() int64 { return labNow() }

// usleep is how the runtime waits for its other threads.
//
//go:nosplit
func usleep(microseconds uint32) { lab.now += 1000 * int64(microseconds) }

// labRequestPreemption makes the running goroutine yield at its next function call if the turn is over.
//
//go:nosplit
func labRequestPreemption() {
	if lab.now < lab.horizon || !lab.started {
		return
	}
	if gp := getg(); gp == gp.m.curg {
		gp.preempt, gp.stackguard0 = true, stackPreempt
	}
}

// labStep precedes each allocation, lock and channel operation. Another goroutine may run first.
func labStep() {
	lab.now += labStepCost
	if lab.fuel--; lab.fuel <= 0 || lab.now >= lab.horizon {
		labPreempt()
	}
}

//go:linkname sync_labStep sync.labStep
func sync_labStep() { labStep() }

//go:linkname internal_sync_labStep internal/sync.labStep
func internal_sync_labStep() { labStep() }

func labRefuel() {
	lab.fuel = 1 << 30
	if every := labShared().PreemptEvery; every > 0 && lab.started {
		lab.fuel = 1 + int32(cheaprandn(2*every))
	}
}

//go:noinline
func labPreempt() {
	gp, shared := getg(), labShared()
	if !lab.started || gp != gp.m.curg || gp.m.dying > 0 || !canPreemptM(gp.m) {
		return
	}
	if lab.fuel <= 0 {
		labRefuel()
		if shared.DelayOneIn > 0 && cheaprandn(shared.DelayOneIn) == 0 && !isSystemGoroutine(gp, false) {
			gp.labWake = lab.now + shared.Delay*int64(cheaprandn(1024))/1024
			mcall(labDelay)
			return
		}
	}
	mcall(goyield_m)
}

// labDelay parks a goroutine until its labWake, as if Linux had descheduled its thread.
func labDelay(gp *g) {
	link := &lab.delayed
	for *link != 0 && link.ptr().labWake <= gp.labWake {
		link = &link.ptr().schedlink
	}
	gp.schedlink = *link
	link.set(gp)
	labParkFor(gp, waitReasonPreempted)
}

// labPark parks a goroutine until its system call has a result.
func labPark(gp *g) { labParkFor(gp, waitReasonIOWait) }

func labParkFor(gp *g, reason waitReason) {
	netpollAdjustWaiters(1)
	gp.waitreason = reason
	gp.m.waitunlockf, gp.m.waitlock = nil, nil
	gp.m.waitTraceBlockReason, gp.m.waitTraceSkip = traceBlockNet, 1
	park_m(gp)
}

// labSchedule precedes each choice of a goroutine. It does the polling that other threads would do.
func labSchedule() {
	if lab.now += labScheduleCost; !lab.started {
		return
	}
	if lab.now >= lab.horizon {
		labWait(0)
	}
	if labShared().EventCount > 0 || lab.delayed != 0 && lab.delayed.ptr().labWake <= lab.now {
		ready, delta := netpoll(0)
		injectglist(&ready)
		netpollAdjustWaiters(delta)
	}
}

// labShuffle moves a random goroutine to the head of the run queue.
func labShuffle(pp *p) {
	const size = uint32(len(pp.runq))
	if waiting := pp.runqtail - pp.runqhead; waiting > 1 {
		head, other := &pp.runq[pp.runqhead%size], &pp.runq[(pp.runqhead+cheaprandn(waiting))%size]
		*head, *other = *other, *head
	}
}

// labAwaitNote replaces notetsleepg, which would need another thread. Only the profiler and the tracer use it.
func labAwaitNote(n *note, ns int64) bool {
	const interval = 10e6
	for waited := int64(0); *key32(&n.key) == 0; waited += interval {
		if ns >= 0 && waited >= ns {
			return false
		}
		timeSleep(interval)
	}
	return true
}

// The functions below replace the poller that uses epoll.

func netpollinit()                            {}
func netpollBreak()                           {}
func netpollarm(*pollDesc, int)               {}
func netpollIsPollDescriptor(fd uintptr) bool { return false }

func netpollopen(fd uintptr, pd *pollDesc) uintptr {
	const badDescriptor = 9
	if fd >= linux.MaxFiles {
		return badDescriptor
	}
	lab.polled[fd] = pd // the first event may come before the result
	errno := uintptr(-labSyscall(true, linux.CallWatch, fd, 0, 0, 0, 0, 0))
	if errno != 0 {
		lab.polled[fd] = nil
	}
	return errno
}

func netpollclose(fd uintptr) uintptr {
	lab.polled[fd] = nil
	labPost(linux.CallUnwatch, fd, 0)
	return 0
}

func netpoll(delay int64) (ready gList, delta int32) {
	shared := labShared()
	if delay != 0 && shared.EventCount == 0 {
		deadline := int64(linux.Never)
		if delay > 0 {
			deadline = lab.now + min(max(delay, 1e6), 1e15) // epoll_wait counts in milliseconds
		}
		if lab.delayed != 0 {
			deadline = min(deadline, lab.delayed.ptr().labWake)
		}
		if deadline < lab.horizon { // a short wait is not worth a turn
			lab.now = max(lab.now, deadline)
		} else {
			systemstack(func() { labWait(deadline) })
		}
	}
	for lab.delayed != 0 && lab.delayed.ptr().labWake <= lab.now {
		gp := lab.delayed.ptr()
		lab.delayed = gp.schedlink
		ready.push(gp)
		delta--
	}
	for _, e := range shared.Events[:shared.EventCount] {
		if e.Ticket != 0 {
			gp := (*g)(unsafe.Pointer(uintptr(e.Ticket)))
			gp.labResult = e.Result
			ready.push(gp)
			delta--
		} else if pd := lab.polled[e.FD]; pd != nil {
			modes := [...]int32{linux.Readable: 'r', linux.Writable: 'w', linux.Readable | linux.Writable: 'r' + 'w'}
			delta += netpollready(&ready, pd, modes[e.Result])
		}
	}
	shared.EventCount = 0
	return ready, delta
}
