// This file is added to package runtime by lab go test. It finds the goroutines that tests have left blocked for good.

package runtime

import "internal/runtime/syscall/linux"

// labLinger is the state of a program that continues after its tests, so that their goroutines can end or block.
var labLinger struct {
	waiter guintptr // the goroutine that is about to exit; 0 before the end of the tests
	spent  int      // switches
}

const labLingerSwitches = 500

// labStops is called with a goroutine that is about to continue. It stops the goroutine for good if the program has been
// busy for long after its tests. Such a goroutine counts as one that may yet wake others.
func labStops(gp *g) bool {
	if labLinger.waiter == 0 || gp == labLinger.waiter.ptr() || isSystemGoroutine(gp, false) {
		return false
	}
	if labLinger.spent++; labLinger.spent <= labLingerSwitches {
		return false
	}
	casgstatus(gp, _Grunnable, _Gwaiting)
	gp.waitreason = waitReasonPreempted
	return true
}

// labFindLeaks is called when the program is about to exit. It stores the leaks in Test.Leaks, and counts the
// other goroutines that remain of the tests in Test.Undecided.
func labFindLeaks(status int) {
	const ms, longest = 1_000_000, 30_000 * 1_000_000
	test, self := &labShared().Test, getg()
	if status != 0 || !test.FindsLeaks || !labTest.started || labLinger.waiter != 0 {
		return
	}
	print(linux.EndMark)
	labLinger.waiter.set(self)
	wait := func(d int64) {
		self.labWake = lab.now + d
		mcall(labDelay)
	}
	// active counts the goroutines that a timer or the network may wake.
	var started, blocked, active int
	count := func() {
		started, blocked, active = 0, 0, 0
		labEachGoroutine(func(gp *g) {
			if !labIsBlocked(gp) {
				active++
			}
			if gp.labOfTest {
				if started++; labIsBlocked(gp) {
					blocked++
				}
			}
		})
	}
	count()
	for _, d := range [...]int64{ms, 1000 * ms, longest} {
		if started > 0 && labLinger.spent <= labLingerSwitches && (active > 0 || labHasTimers()) {
			wait(d)
			count()
		}
	}
	if blocked == 0 {
		test.Undecided = uint32(started)
		return
	}
	// Go's collector finds the goroutines whose channels and locks no other can reach. It also starts the finalizers.
	goroutineLeakGC()
	wait(ms)
	count()
	for i := 0; i < 2 && active == 0 && blocked > 0; i++ { // a pool or another finalizer delays a finalizer
		GC()
		wait(ms)
		count()
	}
	labEachGoroutine(func(gp *g) {
		leaked := readgstatus(gp) == _Gleaked || active == 0 && !labHasTimers()
		if leaked && gp.labOfTest {
			if int(test.LeakCount) < len(test.Leaks) {
				labDescribeGoroutine(&test.Leaks[test.LeakCount], gp)
			}
			test.LeakCount++
		} else if gp.labOfTest {
			test.Undecided++
		}
	})
}

// labEachGoroutine visits the program's goroutines, except for the running one.
func labEachGoroutine(visit func(*g)) {
	forEachGRace(func(gp *g) {
		if status := readgstatus(gp); gp != getg() && status != _Gdead && status != _Gdeadextra && !isSystemGoroutine(gp, false) {
			visit(gp)
		}
	})
}

// labIsBlocked reports whether a goroutine waits for a channel, a lock or the like.
func labIsBlocked(gp *g) bool {
	switch status, reason := readgstatus(gp), gp.waitreason; {
	case status != _Gwaiting:
		return status == _Gleaked
	case reason == waitReasonSelectNoCases, reason == waitReasonChanSendNilChan, reason == waitReasonChanReceiveNilChan:
		return true
	default:
		return reason.isChanWait() || reason.isSyncWait() || reason == waitReasonCoroutine
	}
}

// labHasTimers reports whether a timer of the program is pending.
func labHasTimers() bool {
	for _, pending := range getg().m.p.ptr().timers.heap {
		if t := pending.timer; t != scavenger.timer && t.state&timerZombie == 0 {
			return true
		}
	}
	return false
}
