//go:build linux

package native

import (
	"crypto/sha256"
	"fmt"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// parkInLoop advances the thread to an instruction of its loop that the seed selects. It reports whether a round of the
// loop leaves all registers and memory unchanged. The state then does not depend on how many rounds have run, so the run
// stays deterministic. trace has the registers after the thread's last 2*longestLoop instructions.
func (t *thread) parkInLoop(trace []registers) bool {
	const trapFlag = 1 << 8
	period, start := findRound(trace)
	if period == 0 {
		return false
	}
	pages, listed := t.writablePages()
	if !listed {
		return false
	}
	start += t.random.IntN(period) // at a fixed instruction, the thread might hold a lock each time
	var digests [2]string
	for i, count := range []int{start + 1, period} {
		steps, complete := t.singleStep(count)
		if !complete {
			return false
		}
		t.regs = steps[count-1]
		digests[i] = t.digestState(pages)
	}
	return digests[0] != "" && digests[0] == digests[1] && t.regs.Eflags&trapFlag == 0 // popf can keep the trap flag
}

// findRound returns the period of a trace, or 0 if it has none. start is the index in the next round at which the least
// sequence of addresses begins. The period is also 0 if several indexes have that sequence.
func findRound(trace []registers) (period, start int) {
	for period = 1; !slices.Equal(trace[period:], trace[:len(trace)-period]); period++ {
		if period == len(trace)/2 {
			return 0, 0
		}
	}
	rounds := trace[len(trace)-2*period:]
	for i := 1; i < period; i++ {
		switch slices.CompareFunc(rounds[i:i+period], rounds[start:start+period], byAddress) {
		case -1:
			start = i
		case 0:
			return 0, 0
		}
	}
	return period, start
}

// writablePages returns the addresses of the writable pages that the process has touched. Reading the other pages would
// allocate them.
func (t *thread) writablePages() (pages []uint64, listed bool) {
	const entrySize, presentOrSwapped, mostBytes = 8, 3 << 62, 64 << 30
	table, err := os.Open(fmt.Sprintf("/proc/%d/pagemap", t.tid))
	if err != nil {
		return nil, false
	}
	defer table.Close()
	var total uint64
	for _, r := range t.space.regions {
		if r.protection&unix.PROT_WRITE == 0 {
			continue
		}
		total += r.end - r.start
		if total > mostBytes || r.protection&unix.PROT_READ == 0 {
			return nil, false
		}
		entries := make([]byte, (r.end-r.start)/pageSize*entrySize)
		_, err = table.ReadAt(entries, int64(r.start/pageSize*entrySize))
		if err != nil {
			return nil, false
		}
		for page := r.start; page < r.end; page, entries = page+pageSize, entries[entrySize:] {
			if le.Uint64(entries)&presentOrSwapped != 0 {
				pages = append(pages, page)
			}
		}
	}
	return pages, true
}

// digestState returns a hash of the thread's registers and of the given pages, or "" if a page is unreadable.
func (t *thread) digestState(pages []uint64) string {
	const lastInstructionAt, mxcsrAt, componentsAt = 6, 24, 512
	vectors := t.vectors()
	clear(vectors[lastInstructionAt:mxcsrAt]) // a real context switch can change these fields
	clear(vectors[componentsAt:][:8])
	digest, data := sha256.New(), make([]byte, pageSize)
	digest.Write(pack(t.regs))
	digest.Write(vectors)
	for _, page := range pages {
		if t.real.Read(page, data) != nil {
			return ""
		}
		digest.Write(data)
	}
	return string(digest.Sum(nil))
}
