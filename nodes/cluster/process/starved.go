package process

import (
	"cmp"
	"slices"
	"time"

	"faultlab/nodes/cluster/internal/starve"
)

// A runnable node that waits for a busy processor is late through no fault of its own. Linux counts that time for each
// thread. On other systems, only the lab's own lateness reveals a busy machine.

// starvedMax sets the threshold for an overloaded machine: a node waited for a processor for more than 1/starvedMax of a
// second. The stall is recorded at the end of that second, and is as long as the wait.
const starvedMax = 5 // 20%

// A wait is the total time that a process's threads had waited for a processor at the last measurement.
type wait struct {
	pid int
	sum time.Duration
}

// lookAtWaits measures, outside the loop, how long each node has waited for a processor.
func (c *Cluster) lookAtWaits() {
	if c.looking {
		return
	}
	c.looking = true
	pids := make([]int, len(c.members))
	for i, m := range c.members {
		if m.child != nil {
			pids[i] = m.child.cmd.Process.Pid
		}
	}
	go func() {
		sums := make([]time.Duration, len(pids))
		for i, pid := range pids {
			if pid != 0 {
				sums[i] = starve.Waited(pid)
			}
		}
		c.Arrive(func() { c.waits(pids, sums) })
	}()
}

// waits records a stall if a node has waited too long for a processor since the last measurement. sums holds each
// node's total wait since its process started.
func (c *Cluster) waits(pids []int, sums []time.Duration) {
	c.looking = false
	from, now := c.looked, c.Now()
	c.looked = now
	longest := time.Duration(0)
	for i, m := range c.members {
		before := m.waited
		if before.pid != pids[i] {
			before = wait{}
		}
		m.waited = wait{pids[i], sums[i]}
		lost := min(sums[i]-before.sum, now-from)
		m.starved = lost*starvedMax > now-from
		if m.starved {
			longest = max(longest, lost)
		}
	}
	if longest > 0 && from > 0 { // the first measurement includes waits before time zero
		c.starved = append(c.starved, [2]time.Duration{now - longest, now})
	}
}

// Stalls returns the intervals in which the machine was overloaded, in time order: the lab was suspended, or a node waited
// for a processor.
func (c *Cluster) Stalls() [][2]time.Duration {
	all := slices.Concat(c.Loop.Stalls(), c.starved)
	slices.SortFunc(all, func(a, b [2]time.Duration) int { return cmp.Compare(a[0], b[0]) })
	var merged [][2]time.Duration
	for _, s := range all {
		if n := len(merged); n > 0 && s[0] <= merged[n-1][1] {
			merged[n-1][1] = max(merged[n-1][1], s[1])
		} else {
			merged = append(merged, s)
		}
	}
	return merged
}
