package explain

import (
	"context"
	"sync"

	"faultlab/labs"
)

// passingLogs collects the patterns of the log lines of replays, to find the lines that only failing runs have. The zero
// value is empty. It is safe for concurrent use, and the order of the runs has no effect.
type passingLogs struct {
	mutex           sync.Mutex
	passing, failed patternCounts
}

// patternCounts has the number of runs that logged each pattern.
type patternCounts struct {
	runs int
	with map[uint64]int
}

// add notes the log lines of a replay that was made with Options.LogPatterns. id is that of the explained violation.
func (p *passingLogs) add(run *labs.Run, id string) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	counts := &p.passing
	switch {
	case run.LogPatterns == nil || run.Stopped:
		return
	case run.Has(id):
		counts = &p.failed
	case len(run.Broken) > 0 || len(run.Violations()) > 0: // it may have the same cause
		return
	}
	if counts.runs++; counts.with == nil {
		counts.with = map[uint64]int{}
	}
	for pattern := range run.LogPatterns {
		counts.with[pattern]++
	}
}

// attempt is [labs.Attempt], and adds the run.
func (p *passingLogs) attempt(ctx context.Context, lab labs.Lab, o labs.Options, id string) (has bool, err error) {
	o.LogPatterns = true
	run, err := labs.AttemptRun(ctx, lab, o, id)
	if err != nil {
		return false, err
	}
	p.add(run, id)
	return run.Has(id), nil
}

// count returns the number of passing runs. p may be nil.
func (p *passingLogs) count() int {
	if p == nil {
		return 0
	}
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return p.passing.runs
}

// compare reports whether no passing run has logged a pattern, and whether at least half of the failing runs have.
func (p *passingLogs) compare(pattern uint64) (unique, typical bool) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return p.passing.with[pattern] == 0, 2*p.failed.with[pattern] >= p.failed.runs
}
