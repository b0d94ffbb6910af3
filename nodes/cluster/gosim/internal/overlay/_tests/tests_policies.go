// This file is added to package runtime by lab go test. It has the scheduling policies that add switches to those of
// schedule.go and points.go. Test.SwitchPercent is 0 without such a policy.

package runtime

import _ "unsafe" // for go:linkname

var labPolicy struct {
	yielded   guintptr // the goroutine that has just been preempted
	outranked bool     // the running goroutine has made one with a higher priority runnable
	lowest    int64    // the last priority that a preempted goroutine got
	visits    [1 << labSiteBits]uint16
}

// A labPolicyState is the part of a g that the policies use.
type labPolicyState struct {
	priority, epoch int64
	yieldedAt       int64 // 0 unless the goroutine waits after a preemption
	repaidAt        int64 // see labResumed
}

// labResumed is called when a goroutine is about to continue. Beside a busy goroutine, each preemption may last a whole
// turn, and many would cause false timeouts. So a leaky bucket limits such waits to about 10% of a goroutine's time.
func labResumed(s *labPolicyState) {
	if s.yieldedAt != 0 {
		s.repaidAt = max(s.repaidAt, s.yieldedAt) + 10*(lab.now-s.yieldedAt)
		s.yieldedAt = 0
	}
}

// labContested reports whether a policy applies, and has another goroutine to switch to. A policy leaves most of
// labLingerSwitches to the program.
//
//go:nosplit
func labContested() bool {
	pp := getg().m.p.ptr()
	return lab.started && labShared().Test.SwitchPercent != 0 &&
		pp != nil && pp.runqhead != pp.runqtail && labLinger.spent < labLingerSwitches/5
}

// labPolicyYields reports whether the policy preempts the running goroutine at a site. As in labPoint, the probability
// falls with the site's visits, which keeps hot loops fast.
//
//go:nosplit
func labPolicyYields(site uintptr) bool {
	const halvedAfter, maxVisits, maxDebt = 16, 1 << 15, 10 * labPointDelay
	if getg().labPolicy.repaidAt > lab.now+maxDebt {
		return false
	}
	visits := labPolicy.visits[site]
	labPolicy.visits[site] = min(visits+1, maxVisits)
	return labPolicy.outranked || cheaprandn(100+100*uint32(visits)/halvedAfter) < uint32(labShared().Test.SwitchPercent)
}

// labPolicyPoint precedes operations on channels, locks, WaitGroups and Conds. Another goroutine may run first.
//
//go:linkname labPolicyPoint
//go:noinline
func labPolicyPoint() {
	if !labContested() {
		return
	}
	if site, _ := labSite(getg(), getfp()); labPolicyYields(site) {
		labPreempt()
	}
}

// labPriority returns the priority of a goroutine. All priorities are chosen again after each labPointDelay, so that
// busy goroutines cannot starve another.
func labPriority(gp *g) int64 {
	s := &gp.labPolicy
	if epoch := 1 + lab.now/labPointDelay; s.epoch != epoch {
		s.epoch, s.priority = epoch, int64(cheaprand())
	}
	return s.priority
}

// labReadied is called when a goroutine enters the run queue.
func labReadied(gp *g) {
	if running := getg().m.curg; labShared().Test.ByPriority && running != nil && labPriority(gp) > labPriority(running) {
		labPolicy.outranked = true
	}
}

// labChoose is called after labShuffle, and moves the policy's choice to the head of the run queue.
//
// With Test.ByPriority, it chooses the highest priority, and a preemption gives a goroutine the lowest, as in PCT
// (probabilistic concurrency testing). Otherwise it chooses any goroutine but the one that has just been preempted.
func labChoose(pp *p) {
	const size, mostCompared = uint32(len(pp.runq)), 16
	yielded, outranked, waiting := labPolicy.yielded.ptr(), labPolicy.outranked, pp.runqtail-pp.runqhead
	labPolicy.yielded, labPolicy.outranked = 0, false
	if waiting < 2 || !labContested() {
		return
	}
	head := &pp.runq[pp.runqhead%size]
	chosen := head
	if labShared().Test.ByPriority {
		if yielded != nil && !outranked {
			labPolicy.lowest--
			yielded.labPolicy.epoch, yielded.labPolicy.priority = 1+lab.now/labPointDelay, labPolicy.lowest
		}
		for i := range min(waiting, mostCompared) {
			if other := &pp.runq[(pp.runqhead+i)%size]; labPriority(other.ptr()) > labPriority(chosen.ptr()) {
				chosen = other
			}
		}
	} else if head.ptr() == yielded {
		chosen = &pp.runq[(pp.runqhead+1+cheaprandn(waiting-1))%size]
	}
	*head, *chosen = *chosen, *head
}
