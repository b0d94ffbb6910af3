package process

import (
	"cmp"
	"slices"
	"time"

	"faultlab/nodes/cluster/internal/starve"
)

// A node that is ready to run while the processors are busy with others is late for no fault of its own. Linux counts that
// time for each thread; elsewhere only the lab's own lateness tells of a busy machine.

// starvedMost is the part of a second for which a node may wait for a processor before the machine counts as too busy: then
// for as long as that node waited, at the end of the second.
const starvedMost = 5 // a fifth

// A wait is how long the threads of a process had waited for a processor in all, when it was last looked at.
type wait struct {
	pid int
	sum time.Duration
}

// lookAtWaits finds out, beside the loop, how long each node has waited since the last time.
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

// waits is told how long each node has waited since it was started.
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
		m.starved = lost*starvedMost > now-from
		if m.starved {
			longest = max(longest, lost)
		}
	}
	if longest > 0 && from > 0 { // what nodes waited before time zero is in the first second's too
		c.starved = append(c.starved, [2]time.Duration{now - longest, now})
	}
}

// Stalls returns when the machine was too busy, from and to, in the order of time: the lab itself stood still, or a node
// waited for a processor.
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
