package history

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
)

// An Order selects whether line order or timestamps give the real-time order of Jepsen events. Files that store whole
// operations are always ordered by their timestamps.
type Order int

const (
	// Checked orders events by line, and ends the reading with [ErrOrder] if their timestamps contradict that order.
	// Several files are merged by timestamp.
	Checked Order = iota
	// ByLines orders events by line, regardless of their timestamps. Several files follow one another.
	ByLines
	// ByTimes orders events by timestamp. The reader then holds all events in memory.
	ByTimes
)

// ErrOrder reports that the times of a file contradict the order of its lines, as when the logs of several clients were
// concatenated. Read such a file with [ByTimes]. The error is also a *SyntaxError with the line that shows it.
var ErrOrder = errors.New("the times contradict the order of the lines")

type orderError struct{ *SyntaxError }

func (e orderError) Unwrap() []error { return []error{e.SyntaxError, ErrOrder} }

// A mark is the time and the line of an event.
type mark struct {
	time stamp
	line int
}

// An inversion is an event whose time is earlier than the time of an earlier line.
type inversion struct {
	by          float64 // in the unit of the file
	line, after int
}

// A clockCheck compares the times of a file's events with the order of its lines. It looks only at inversions between an
// invocation and a completion: the others do not change which operation precedes which.
type clockCheck struct {
	timed, fractional  bool
	first, last        stamp
	invoked, completed mark      // the latest of each
	earlyCompletion    inversion // the largest; line order would hide a stale read
	earlyInvocation    inversion // the largest; line order would order concurrent operations
}

// add processes the next event. A completion without an invocation counts as both an invocation and a completion.
func (c *clockCheck) add(e *jepsenEvent, uninvoked bool) {
	t := e.time
	if !c.timed || t.compare(c.first) < 0 {
		c.first = t
	}
	if !c.timed || t.compare(c.last) > 0 {
		c.last = t
	}
	c.timed, c.fractional = true, c.fractional || t.fraction != 0
	same, other, worst := &c.completed, &c.invoked, &c.earlyCompletion
	if e.kind == "invoke" {
		same, other, worst = other, same, &c.earlyInvocation
	}
	if other.time.known() && t.compare(other.time) < 0 {
		if by := other.time.since(t); by > worst.by {
			*worst = inversion{by, e.at.Line, other.line}
		}
	}
	if !same.time.known() || t.compare(same.time) > 0 {
		*same = mark{t, e.at.Line}
	}
	if uninvoked && (!other.time.known() || t.compare(other.time) > 0) {
		*other = mark{t, e.at.Line}
	}
}

// tolerance returns the largest backward jump in timestamps that is attributed to threads racing to append to one log:
// 1% of the history's duration, and at most 100 ms. Integer timestamps count as nanoseconds, and fractional timestamps
// as seconds.
func (c *clockCheck) tolerance() float64 {
	most := float64(100 * time.Millisecond)
	if c.fractional {
		most = 0.1
	}
	return min(most, c.last.since(c.first)/100)
}

// verdict returns ErrOrder or records the assumption. interleaved says that the lines show concurrent operations.
//
// Jepsen stamps an invocation when it generates the operation, which can be seconds before it logs and sends it. So an
// early invocation contradicts the lines only if they show no concurrency: then each operation was logged when it ended.
func (c *clockCheck) verdict(o *Origin, interleaved bool) error {
	worst := c.earlyCompletion
	if !interleaved && c.earlyInvocation.by > worst.by {
		worst = c.earlyInvocation
	}
	if worst.by > c.tolerance() {
		want := fmt.Sprintf("a time no earlier than that of line %d: choose --order times or --order lines", worst.after)
		return orderError{&SyntaxError{Line: worst.line, Column: 1, Want: want}}
	}
	if worst.by == 0 {
		worst = c.earlyInvocation
	}
	if worst.by > 0 {
		o.assume(fmt.Sprintf("line order is real-time order, although line %d has an earlier time than line %d "+
			"(--order times uses the times)", worst.line, worst.after))
	}
	return nil
}

// A placed value pairs an event with the event's position in its history.
type placed struct {
	jepsenEvent
	n int
}

// sortByTime returns the client events of all sources, sorted by timestamp. Events with equal timestamps keep their
// order.
func sortByTime(sources []eventSource) ([]placed, error) {
	var all []placed
	var owners ranges
	n := 0
	for _, src := range sources {
		latest := map[string]mark{} // of each process
		for ; ; n++ {
			e, err := src.next()
			if err == io.EOF {
				break
			}
			if err != nil {
				return nil, src.origin.Wrap(err)
			}
			e.origin = src.origin
			name, client := e.client()
			if !client {
				continue
			}
			if name == "" && e.kind == "info" && !e.time.known() {
				e.origin.note(logSkipped, e.at.Line)
				continue
			}
			before, seen := latest[name]
			switch {
			case e.time.form == badStamp:
				return nil, e.origin.refuse(e.at, wantTime)
			case !e.time.known():
				return nil, e.origin.refuse(e.at,
					"a time, since events are ordered by their times (--order lines needs no times)")
			case len(all) > 0 && e.time.form != all[0].time.form:
				return nil, e.origin.refuse(e.at, wantSameForm)
			case seen && e.time.compare(before.time) < 0 && name != "":
				return nil, e.origin.refuse(e.at, fmt.Sprintf(
					"a time no earlier than that of line %d, which belongs to the same "+
						"process (--order lines ignores times)", before.line))
			}
			latest[name] = mark{e.time, e.at.Line}
			owners.add(name, e.origin, e.time)
			e.indexed = e.indexed && len(sources) == 1
			all = append(all, placed{e, n})
		}
	}
	if len(sources) > 1 {
		rename := owners.separate()
		for i := range all {
			e := &all[i]
			if name, _ := e.client(); name != "" || e.kind != "info" || !owners.named[e.origin] {
				e.process = Word(rename(name, e.origin))
			}
		}
	}
	slices.SortStableFunc(all, func(a, b placed) int { return a.time.compare(b.time) })
	return all, nil
}

const wantSameForm = "a time in the same form as the earlier ones: all dates or all numbers"
