package workload

import (
	"slices"
	"time"

	"faultlab/checker/history"
)

// A catchUp follows the final reads of one object on one node. Behind a proxy, those reads may alternate between
// replicas, so a read that is better than the previous one does not show that a replica is catching up.
type catchUp struct {
	last     sighting
	returned []sighting // the reads that were better than the previous one, but showed nothing new

	unseen []change        // the writes that all reads lacked, if they can be identified
	fewest int             // the lowest finding.lacks
	states map[string]bool // each finding.state so far
}

// A sighting is a finding with its read.
type sighting struct {
	finding
	read *history.Op
}

// catchUps has the catchUp of each key.
type catchUps map[int64]*catchUp

// observe records a finding, and reports whether it shows a write that all earlier reads of its object lacked. The
// result is false for the first read.
func (all catchUps) observe(f finding, read *history.Op) (progress bool) {
	c := all[f.key]
	if c == nil {
		c = &catchUp{unseen: slices.Clone(f.missing), fewest: f.lacks, states: map[string]bool{}}
		all[f.key] = c
	}
	lacked, before := map[int64]bool{}, len(c.unseen)
	for _, write := range f.missing {
		lacked[write.value] = true
	}
	c.unseen = slices.DeleteFunc(c.unseen, func(write change) bool { return !lacked[write.value] })
	better := f.lacks < c.last.lacks
	newState := f.state != "" && !c.states[f.state]
	progress = len(c.unseen) < before || f.lacks < c.fewest || better && newState

	c.last = sighting{f, read}
	if better && !progress {
		c.returned = append(c.returned, c.last)
	}
	c.fewest = min(c.fewest, f.lacks)
	c.states[f.state] = true
	return progress
}

// best returns the last read, unless the node returned to a more complete state within the period before that read.
func (c *catchUp) best(period time.Duration) sighting {
	best := c.last
	for _, s := range c.returned {
		if s.lacks < best.lacks && c.last.read.Call-s.read.Call < period {
			best = s
		}
	}
	return best
}
