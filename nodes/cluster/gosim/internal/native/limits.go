//go:build linux && (amd64 || arm64)

package native

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"time"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file bounds what the guests of one machine take from the real machine.

const (
	maxTasks      = 1000    // processes and threads of a machine
	maxZombies    = 4000    // of a container
	maxRegions    = 1 << 15 // mappings of a process; Linux allows twice as many by default
	maxCopiedSize = 2 << 30 // bytes of the files whose copies a machine has mapped

	// Memory is sampled. A sample after a fixed number of turns stops a program at the same call in each run. A patrol
	// follows real time, so it allows more memory, and stops only a program that grows quickly.
	sampleEvery      = 1024
	samplePerProcess = 256 // further turns, since each process makes a sample slower
	patrolEvery      = 100 * time.Millisecond
	patrolSlack      = 2
)

// exhausted returns the error for a limit of the simulator.
func exhausted(format string, args ...any) error { return kernel.Limit(fmt.Sprintf(format, args...)) }

// account records a turn of one of the machine's threads.
func (s *sandbox) account() {
	if s.turns++; s.turns >= sampleEvery+samplePerProcess*len(s.residents) {
		s.turns = 0
		s.checkMemory(1)
	}
	s.patrol(time.Since(s.tracer.lastTurn))
	s.tracer.lastTurn = time.Now() // a slow patrol must not cause the next one
}

// patrol records real time that the machine's guests have used. From time to time, it ends the running container if the
// run has been cancelled, or if the machine has far too much memory.
func (s *sandbox) patrol(used time.Duration) {
	if s.unwatched += used; s.unwatched < patrolEvery {
		return
	}
	s.unwatched = 0
	if ctx := s.tracer.core.Context; ctx != nil {
		check("run", ctx.Err())
	}
	s.checkMemory(patrolSlack)
}

// checkMemory ends the running container if the machine uses more than a multiple of its programs' limits. As in a
// cgroup, only pages that have been touched count, together with the kernel's records.
func (s *sandbox) checkMemory(factor int64) {
	var limit, records int64
	for _, g := range s.containers {
		if g.first.Ended() {
			continue
		}
		limit += g.first.Program.Memory
		for _, p := range g.processes {
			records += p.recordSize()
		}
	}
	// The first sum is cheap, but counts the pages that a fork has shared once for each process.
	private := factor*limit - s.store.resident() - records
	if limit == 0 || s.sum("status", "RssAnon", "VmSwap", "VmPTE") <= private {
		return
	}
	if s.sum("smaps_rollup", "Pss_Anon", "SwapPss")+s.sum("status", "VmPTE") > private {
		panic(failure{exhausted("its memory exceeded the limit of %d MiB; unless that is a leak, raise mem_limit", limit>>20)})
	}
}

// recordSize estimates the bytes that lab and Linux keep for a process or a zombie, apart from its pages. It counts the
// records of which a guest can make many.
func (p *process) recordSize() int64 {
	const perRegion, perTimer, perSignal, perString = 256, 256, 144, 16
	size := perTimer*len(p.posixTimers) + perSignal*cap(p.sharedPending)
	if p.space != nil {
		size += perRegion * len(p.space.regions)
	}
	for _, t := range p.threads {
		size += perSignal * cap(t.pending)
		for _, saved := range t.savedVectors {
			size += cap(saved.state) // its length depends on the real CPU
		}
	}
	for _, list := range [][]string{p.Program.Args, p.Program.Env} {
		for _, text := range list {
			size += perString + len(text)
		}
	}
	return int64(size)
}

// sum adds fields of a file in /proc over all address spaces, and returns bytes.
func (s *sandbox) sum(file string, fields ...string) (total int64) {
	seen := map[*space]bool{}
	for _, p := range s.residents {
		if seen[p.space] {
			continue
		}
		seen[p.space] = true
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", p.leader.tid, file))
		check("measure memory", err)
		for _, field := range fields {
			_, rest, _ := bytes.Cut(text, []byte("\n"+field+":"))
			number, _, _ := bytes.Cut(rest, []byte("kB"))
			kibibytes, err := strconv.ParseInt(string(bytes.TrimSpace(number)), 10, 64)
			check("read "+field+" in /proc/PID/"+file, err)
			total += kibibytes << 10
		}
	}
	return total
}
