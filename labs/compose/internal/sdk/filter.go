package sdk

import "fmt"

// maxAssertions is the number of distinct assertions that a run records. Violated assertions are still recorded until
// the total is twice that number.
const maxAssertions = 5000

// A Filter keeps the history of a run small. Every process reports the first results of its assertions, and a harness may
// start thousands of processes. The zero value is ready for use. It is not safe for concurrent use.
type Filter struct {
	results    map[string]results // by the id of the guarantee
	unreadable bool
}

// results is a set of the results that an assertion has had.
type results uint8

const (
	declared results = 1 << iota
	wasFalse
	wasTrue
)

// Event returns the event to record for a message of [Parse], or nil if the message adds nothing.
func (f *Filter) Event(message any) any {
	switch m := message.(type) {
	case Unreadable:
		if f.unreadable {
			return nil
		}
		f.unreadable = true
		return m
	case Assertion:
		id, result := m.ID(), declared
		if m.Hit && m.Condition {
			result |= wasTrue
		} else if m.Hit {
			result |= wasFalse
		}
		seen, full := f.results[id], len(f.results) >= maxAssertions && !m.Violated() || len(f.results) >= 2*maxAssertions
		switch {
		case seen&result == result:
			return nil
		case seen == 0 && full:
			return f.Event(Unreadable{fmt.Sprintf("has more than %d distinct assertions, which is lab's limit; "+
				"the message of an assertion must be a constant", maxAssertions)})
		case f.results == nil:
			f.results = map[string]results{}
		}
		f.results[id] |= result
		return m
	}
	return nil
}
