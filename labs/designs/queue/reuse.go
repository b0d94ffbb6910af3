package queue

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	q "faultlab/nodes/designs/queue"
)

// In some runs, producers reuse sequence numbers for other values. Such a send must never be acknowledged (Q18) or appended
// (Q5). That holds only where the original is known, so the originals are sent in the warm-up, and every region has them
// before the first fault. Each has its own producer, and so stays in the deduplication window.

const (
	original = "original" // the values of a send whose numbers are reused later
	altered  = "altered"  // the value that replaces one of them

	originalShare = 5  // one in this many sends at the start of the warm-up is an original
	reuseShare    = 25 // one in this many later sends repeats or alters an original
)

// isReuse reports whether a request is a send that reuses the number of an acknowledged record for another value.
func isReuse(in any) bool {
	s, _ := in.(q.Send)
	return slices.Contains(s.Values, altered)
}

// reuse occasionally returns an original, a retry of one, or a send that reuses some of its numbers. Otherwise it returns nil.
func (w *workload) reuse(c *labs.Client) any {
	r, known := c.Rand, w.reusable[c.Region]
	switch {
	case !w.reuses:
		return nil
	case w.phase == history.WarmUp && w.now < 2*time.Second && r.IntN(originalShare) == 0:
		return q.Send{
			Home: c.Region, Key: key(c.Region, r.IntN(keys)), Producer: fmt.Sprintf("%s %s %d", producerOf(c), original, c.Number),
			Number: 1, Values: slices.Repeat([]string{original}, 1+r.IntN(4)),
		}
	case len(known) == 0 || r.IntN(reuseShare) > 0:
		return nil
	}
	s := known[r.IntN(len(known))]
	if mirrored := s.at+requestDeadline+w.lagBound < w.warmedUp; !mirrored || w.tooOld(s.at) || w.isQuietKey(s.Key) {
		return nil
	}
	at := r.IntN(len(s.Values))
	switch r.IntN(3) {
	case 0:
		s.Number += uint64(at)
		s.Values = []string{altered}
	case 1:
		s.Values = slices.Clone(s.Values)
		s.Values[at] = altered
	}
	return s.Send
}

// noteReusable remembers an original that was acknowledged in the warm-up.
func (w *workload) noteReusable(s q.Send, op *history.Op) {
	if op.Phase == history.WarmUp {
		w.reusable[s.Home] = append(w.reusable[s.Home], issued{s, op.Call})
	}
}
