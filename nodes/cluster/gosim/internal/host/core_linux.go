//go:build amd64 || arm64

package host

import (
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Supported reports whether simulated programs can run on this platform.
const Supported = true

const (
	reviewEvery = 200 * time.Millisecond
	fairShare   = 0.75 // of a CPU; a core that gets less looks for another CPU
)

// A Core pins the processes of one simulation, and the thread that drives them, to one CPU. Only one of them runs at a
// time, and a context switch within a CPU is several times cheaper than waking another CPU. The choice of CPU has no
// effect on the simulation. A Core is not safe for concurrent use.
type Core struct {
	Limits
	cpu       int // -1 if the affinity cannot be set
	entered   bool
	processes []*Process
	spent     time.Duration // the CPU time of the driving thread, and of the processes that have ended

	wall, reviewed time.Duration // real time since the last review, and CPUTime at that review
	patrolled      time.Time     // see Process.patrol
}

// A cpuPool counts how many simulations ([Core] values) of this process are pinned to each CPU.
type cpuPool struct {
	mu      sync.Mutex
	allowed unix.CPUSet
	cpus    []int
	users   map[int]int
}

var pool = sync.OnceValue(func() *cpuPool {
	p := &cpuPool{users: map[int]int{}}
	if unix.SchedGetaffinity(0, &p.allowed) == nil {
		for cpu := 0; len(p.cpus) < p.allowed.Count(); cpu++ {
			if p.allowed.IsSet(cpu) {
				p.cpus = append(p.cpus, cpu)
			}
		}
	}
	return p
})

// move releases the CPU numbered from, unless that is -1, and claims and returns one of the least used CPUs. Among
// these it picks the preferred CPU if possible, and otherwise picks at random.
func (p *cpuPool) move(from, preferred int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.users[from]--
	best := -1
	for _, i := range rand.Perm(len(p.cpus)) {
		cpu := p.cpus[i]
		if best < 0 || p.users[cpu] < p.users[best] || p.users[cpu] == p.users[best] && cpu == preferred {
			best = cpu
		}
	}
	p.users[best]++
	return best
}

// NewCore returns a core without processes. The caller calls Close.
func NewCore() *Core {
	var current uint32
	unix.RawSyscall(unix.SYS_GETCPU, uintptr(unsafe.Pointer(&current)), 0, 0)
	return &Core{cpu: pool().move(-1, int(current))}
}

// Enter moves the calling goroutine to the core's CPU until it calls leave.
func (c *Core) Enter() (leave func()) {
	if c.entered {
		return func() {}
	}
	c.review()
	runtime.LockOSThread()
	pin(0, c.cpu)
	restore := deferWakeUps()
	c.entered = true
	began, used := time.Now(), cpuTime(unix.CLOCK_THREAD_CPUTIME_ID)
	return func() {
		c.wall += time.Since(began)
		c.spent += cpuTime(unix.CLOCK_THREAD_CPUTIME_ID) - used
		c.entered = false
		restore()
		_ = unix.SchedSetaffinity(0, &pool().allowed)
		runtime.UnlockOSThread()
	}
}

// deferWakeUps keeps the calling thread from preempting a process that wakes it, until restore is called. The process
// is about to sleep, and would need another context switch to do so.
func deferWakeUps() (restore func()) {
	if policy, _, _ := unix.RawSyscall(unix.SYS_SCHED_GETSCHEDULER, 0, 0, 0); policy != unix.SCHED_NORMAL {
		return func() {}
	}
	set := func(policy uintptr) { // a failure only costs speed
		var priority int32
		unix.RawSyscall(unix.SYS_SCHED_SETSCHEDULER, 0, policy, uintptr(unsafe.Pointer(&priority)))
	}
	set(unix.SCHED_BATCH)
	return func() { set(unix.SCHED_NORMAL) }
}

// review moves the simulation to a random CPU if another program competes for the current CPU.
func (c *Core) review() {
	if c.wall < reviewEvery || len(c.processes) == 0 {
		return
	}
	total := c.CPUTime()
	if float64(total-c.reviewed) < fairShare*float64(c.wall) {
		c.cpu = pool().move(c.cpu, -1)
		for _, p := range c.processes {
			if p.Shared != nil { // the threads of an adopted process follow when they run
				pin(p.pid, c.cpu)
			}
		}
	}
	c.wall, c.reviewed = 0, total
}

// Follow moves a thread that was on the CPU "from" to that of the core, which it returns.
func (c *Core) Follow(thread, from int) int {
	if from != c.cpu {
		pin(thread, c.cpu)
	}
	return c.cpu
}

// CPUTime returns the real CPU time of the processes and of the driving thread so far.
func (c *Core) CPUTime() time.Duration {
	total := c.spent
	for _, p := range c.processes {
		total += p.cpuTime()
	}
	return total
}

// Close kills all processes. It is idempotent.
func (c *Core) Close() {
	for _, p := range slices.Clone(c.processes) {
		p.Kill()
	}
	p := pool()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.users[c.cpu]--
	c.cpu = -1
}

// pin binds a thread to a CPU. A failure only costs speed.
func pin(thread, cpu int) {
	if cpu >= 0 {
		var set unix.CPUSet
		set.Set(cpu)
		_ = unix.SchedSetaffinity(thread, &set)
	}
}

func cpuTime(clock int32) time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(clock, &t) // zero if the process is gone
	return time.Duration(t.Nano())
}
