package starve

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	monitorEvery = 500 * time.Millisecond
	starvedShare = 5 // a process is starved if it lost more than 1/starvedShare of the time between two samples

	// usualWait is how long a thread may wait for a CPU after each wake-up on a machine that is not overloaded. A node
	// wakes thousands of times per second, so such waits add up, although no request is delayed by their sum.
	usualWait = time.Millisecond
)

// A Monitor records when the nodes of a run were starved. A node that waits for a CPU is late through no fault of its
// own. Linux counts that time for each thread, including the time in which a CPU quota throttles the thread's cgroup.
// The Monitor therefore works for processes and containers alike, with any cgroup version.
//
// The zero Monitor is ready for use, and its methods may be called from any goroutine.
type Monitor struct {
	mu        sync.Mutex
	processes map[int]*process // by process id
	stalls    [][2]time.Duration
}

// A process is the state of a monitored process and its descendants at the last sample.
type process struct {
	threads map[int]usage
	starved bool
}

// Add monitors a process and its descendants until remove is called. The pid 0 stands for a process that is not
// visible.
func (m *Monitor) Add(pid int) (remove func()) {
	p := &process{threads: threads(pid)}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.processes == nil {
		m.processes = map[int]*process{}
	}
	m.processes[pid] = p
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.processes, pid)
	}
}

// Run samples the processes until stop is closed. The function now returns the time of the run.
func (m *Monitor) Run(now func() time.Duration, stop <-chan struct{}) {
	for from := time.Duration(-1); ; {
		m.mu.Lock()
		pids := slices.Collect(maps.Keys(m.processes))
		m.mu.Unlock()
		sample := map[int]map[int]usage{}
		for _, pid := range pids {
			sample[pid] = threads(pid)
		}
		to := now()
		m.record(from, to, sample)
		from = to
		select {
		case <-time.After(monitorEvery):
		case <-stop:
			return
		}
	}
}

// record takes the usage of each process's threads at the time to. The previous sample was taken at the time from,
// which is negative if there was none. A stall ends at the time to, and is as long as the longest delay of a process.
func (m *Monitor) record(from, to time.Duration, sample map[int]map[int]usage) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var length time.Duration
	for pid, p := range m.processes {
		current, sampled := sample[pid]
		if !sampled {
			continue
		}
		lost, delayed := since(p.threads, current).lost(to-from), delay(p.threads, current, to-from)
		p.threads, p.starved = current, from >= 0 && lost*starvedShare > to-from
		if p.starved && delayed*starvedShare > to-from {
			length = max(length, delayed)
		}
	}
	if length > 0 {
		m.stalls = append(m.stalls, [2]time.Duration{max(0, to-length), to})
	}
}

// delay returns the longest delay of one thread between two samples. Threads wait at the same time, so their delays do
// not add up. The usual waits count only for a thread that slept for at most 20% of the time, because its work then
// piles up. Linux reports a wait when it ends, so the delay can exceed the elapsed time.
func delay(before, after map[int]usage, elapsed time.Duration) (longest time.Duration) {
	for id, u := range after {
		waited := u.waited - before[id].waited
		if slept := elapsed - waited - (u.ran - before[id].ran); slept*starvedShare > elapsed {
			waited -= time.Duration(u.waits-before[id].waits) * usualWait
		}
		longest = max(longest, waited)
	}
	return longest
}

// Starved reports whether a process was starved between the last two samples.
func (m *Monitor) Starved(pid int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.processes[pid]
	return p != nil && p.starved
}

// Stalls returns the intervals in which a process was starved, merged with other intervals and in time order.
func (m *Monitor) Stalls(others [][2]time.Duration) (merged [][2]time.Duration) {
	m.mu.Lock()
	all := slices.Concat(others, m.stalls)
	m.mu.Unlock()
	slices.SortFunc(all, func(a, b [2]time.Duration) int { return cmp.Compare(a[0], b[0]) })
	for _, s := range all {
		if n := len(merged); n > 0 && s[0] <= merged[n-1][1] {
			merged[n-1][1] = max(merged[n-1][1], s[1])
		} else {
			merged = append(merged, s)
		}
	}
	return merged
}
