package explain

import (
	"faultlab/labs"
	"time"
)

// passingLogs collects the patterns of the log lines of replays, to find the lines that only failing runs have. The zero
// value is empty.
type passingLogs struct {
	passing, failed patternCounts
	replays         []passingReplay
}

type passingReplay struct {
	time   time.Duration
	faults int
}

// faultsOf returns the number of faults that took effect.
func faultsOf(run *labs.Run) (n int) {
	for _, w := range run.History.Windows {
		if w.Took {
			n++
		}
	}
	return n
}

// patternCounts has the number of runs that logged each pattern.
type patternCounts struct {
	runs int
	with map[uint64]int
}

// add notes the log lines of a replay that was made with Options.Record.LogPatterns. id is that of the explained violation.
func (p *passingLogs) add(run *labs.Run, id string) {
	counts := &p.passing
	switch {
	case run.LogPatterns == nil || run.Stopped:
		return
	case run.Has(id):
		counts = &p.failed
	case len(run.Broken) > 0 || len(run.Violations()) > 0: // it may have the same cause
		return
	default:
		p.replays = append(p.replays, passingReplay{run.Options.Time, faultsOf(run)})
	}
	if counts.runs++; counts.with == nil {
		counts.with = map[uint64]int{}
	}
	for pattern := range run.LogPatterns {
		counts.with[pattern]++
	}
}

// count returns the number of passing runs. p may be nil.
func (p *passingLogs) count() int {
	if p == nil {
		return 0
	}
	return p.passing.runs
}

// countAtLeast returns the number of passing runs that were at least as long as a run, and had at least as many faults.
func (p *passingLogs) countAtLeast(run *labs.Run) (n int) {
	for _, replay := range p.replays {
		if replay.time >= run.Options.Time && replay.faults >= faultsOf(run) {
			n++
		}
	}
	return n
}

// compare reports whether no passing run has logged a pattern, and whether at least half of the failing runs have.
func (p *passingLogs) compare(pattern uint64) (unique, typical bool) {
	return p.passing.with[pattern] == 0, 2*p.failed.with[pattern] >= p.failed.runs
}
