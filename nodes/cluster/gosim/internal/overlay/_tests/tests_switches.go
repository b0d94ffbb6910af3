// This file is added to package runtime by lab go test. It records the switches between goroutines, and stalls one.

package runtime

import (
	"internal/goarch"
	"internal/runtime/syscall/linux"
	"internal/stringslite"
	"unsafe"
)

var labTest struct {
	started     bool
	failed      bool     // a test has reported a failure
	running     guintptr // the goroutine of the last entry of Test.Switches, while it runs
	preempted   bool     // that goroutine did not block
	switches    uint32
	visits      [1 << 12]uint16 // by a hash of the stack
	lowestScore uint64
}

// labTestsStart is called when package testing starts to run tests.
//
//go:linkname labTestsStart
func labTestsStart() {
	labTest.started, getg().labOfTest = true, true
}

// labInherit marks a new goroutine if a test, one of its goroutines or a timer has started it.
func labInherit(child, parent *g) {
	child.labOfTest = parent.labOfTest || labTest.started && parent == getg().m.g0
	child.labPolicy = labPolicyState{} // the runtime reuses each g
}

// labTestFails is called when a test reports a failure. Later switches cannot have caused it. It prints the
// line that FailureMark describes.
//
//go:linkname labTestFails
func labTestFails(name string) {
	labTest.failed = true
	const skipped = 3 // Callers, this function and Fail
	pcs := make([]uintptr, 64)
	frames := CallersFrames(pcs[:Callers(skipped, pcs)])
	var calls []Frame
	for f, more := frames.Next(); more; f, more = frames.Next() { // the last frame is the runtime's
		if f.Function == "testing.(*common).Fail" {
			return // a subtest marks its parent
		}
		if f.Function == "runtime.gopanic" && calls == nil {
			break // package testing reports a panic
		}
		// The path of a file in the standard library is relative, and has no version.
		if stringslite.HasPrefix(f.File, "/") || stringslite.HasPrefix(f.File, "./") || stringslite.IndexByte(f.File, '@') >= 0 {
			calls = append(calls, f)
		}
	}
	printlock()
	print(labFailureMark, name)
	for _, f := range calls {
		print("\t", f.File, ":", f.Line)
	}
	print("\n")
	printunlock()
}

// labSwitch is called when a goroutine is about to continue. It does not return if the goroutine must wait longer. Unless
// that happens, it changes nothing that the program can observe.
func labSwitch(gp *g) {
	labResumed(&gp.labPolicy)
	test := &labShared().Test
	observed := labTest.started && (test.Stall != 0 || test.RecordsSwitches)
	if !observed || gp == labLinger.waiter.ptr() || isSystemGoroutine(gp, false) {
		return
	}
	if test.Stall != 0 && labLinger.waiter == 0 {
		labOfferStall(test, gp)
	}
	if test.RecordsSwitches && !labTest.failed && gp.goid != 1 { // the main goroutine only starts the tests
		labRecordSwitch(test, gp)
	}
}

// labRecordSwitch adds an entry to Test.Switches, or resumes the last one if no other goroutine has run since a preemption.
func labRecordSwitch(test *linux.Test, gp *g) {
	labTest.running.set(gp)
	if last := labLastSwitch(test); last.To.ID == gp.goid && labTest.preempted {
		last.To = linux.Goroutine{}
		return
	}
	test.SwitchCount++
	*labLastSwitch(test) = linux.Switch{At: lab.now}
	labDescribeGoroutine(&labLastSwitch(test).From, gp)
}

func labLastSwitch(test *linux.Test) *linux.Switch {
	return &test.Switches[(int(test.SwitchCount)+len(test.Switches)-1)%len(test.Switches)]
}

// labLeave is called when a goroutine has stopped running. It completes the last entry of Test.Switches.
func labLeave() {
	if gp := labTest.running.ptr(); gp != nil && readgstatus(gp) != _Gdead && !labTest.failed {
		labDescribeGoroutine(&labLastSwitch(&labShared().Test).To, gp)
		labTest.preempted = readgstatus(gp) == _Grunnable || gp.waitreason == waitReasonPreempted
	}
	labTest.running = 0
}

// labOfferStall stalls the goroutine if lab has asked for that. It also proposes a switch for the stall of another run.
// A switch is the less likely to be proposed the more often its stack has occurred, so that a busy loop gets few stalls.
func labOfferStall(test *linux.Test, gp *g) {
	const multiplier = 0x9e3779b97f4a7c15
	labTest.switches++
	if labTest.switches == test.StallAt {
		labDescribeGoroutine(&test.Stalled, gp)
		gp.labWake = lab.now + test.Stall
		labDelay(gp)
	}
	var state linux.Goroutine
	labDescribeGoroutine(&state, gp)
	site := uint64(gp.startpc)
	for _, pc := range state.Stack[:6] {
		site = (site + uint64(pc)) * multiplier
	}
	visits := &labTest.visits[site>>52]
	*visits = min(*visits+1, 1<<15)
	random := (uint64(test.Stall) + uint64(labTest.switches)) * multiplier // cheaprand would change the run
	random = (random ^ random>>32) * multiplier
	if score := random >> 32 * uint64(*visits); test.Proposed == 0 || score < labTest.lowestScore {
		test.Proposed, labTest.lowestScore = labTest.switches, score
	}
}

// labDescribeGoroutine stores the state of a goroutine that does not execute.
func labDescribeGoroutine(into *linux.Goroutine, gp *g) {
	*into = linux.Goroutine{ID: gp.goid, Creator: uint32(gp.gopc)}
	if status := readgstatus(gp); status == _Gwaiting || status == _Gleaked {
		copy(into.State[:], gp.waitreason.String())
	}
	into.Stack[0] = uint32(gp.sched.pc)
	if gp.sched.pc == gp.startpc { // it has not run yet, and an entry is no return address
		into.Stack[0]++
		copy(into.State[:], "new")
		return
	}
	frame := gp.sched.bp
	for i := 1; i < len(into.Stack) && frame >= gp.stack.lo && frame < gp.stack.hi-goarch.PtrSize; i++ {
		record := (*[2]uintptr)(unsafe.Pointer(frame))
		frame, into.Stack[i] = record[0], uint32(record[1])
	}
}
