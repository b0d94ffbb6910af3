package history

import (
	"errors"
	"fmt"
	"slices"
)

// An Origin is a file that operations were read from.
type Origin struct {
	name string // empty if the history has only one file
	all  *notes // shared by the files of one history

	unsetClients bool // every ClientId in this file of Porcupine's operations is 0
}

// Assumptions lists, one sentence each, what the reader assumed or skipped in all files of the history. Call it only
// after the last operation was read. A nil Origin has none.
func (o *Origin) Assumptions() []string {
	if o == nil {
		return nil
	}
	list := slices.Clone(o.all.sentences)
	if o.all.bodiesRead {
		list = slices.DeleteFunc(list, func(s string) bool { return slices.Contains(o.all.ignored, s) })
	}
	for kind, t := range o.all.tallies {
		switch {
		case t.n == 1:
			list = append(list, fmt.Sprintf("%s (%s)", noteTexts[kind], t.origin.Line(t.line)))
		case t.n > 1:
			list = append(list, fmt.Sprintf("%s (%d times, first in %s)", noteTexts[kind], t.n, t.origin.Line(t.line)))
		}
	}
	return list
}

// Unread returns a *SyntaxError if the reader found no result in some reply, unless [Jepsen.Body] was called. Call it only
// after the last operation was read.
func (o *Origin) Unread() error {
	if o == nil || o.all.bodiesRead {
		return nil
	}
	return o.all.unread
}

// TimesHaveUnit reports whether the files state the unit of all their times, as dates and durations do. Call it only
// after the last operation was read.
func (o *Origin) TimesHaveUnit() bool { return o != nil && o.all.unitTimes && !o.all.bareTimes }

// Line names a line of the file: "line 7", or "line 7 of b.edn" if the history has several files.
func (o *Origin) Line(n int) string {
	if o == nil || o.name == "" {
		return fmt.Sprintf("line %d", n)
	}
	return fmt.Sprintf("line %d of %s", n, o.name)
}

// Wrap returns err as a *FileError if the history has several files, and unchanged otherwise.
func (o *Origin) Wrap(err error) error {
	if o == nil || o.name == "" || err == nil || errors.As(err, new(*FileError)) {
		return err
	}
	return &FileError{Name: o.name, Err: err}
}

// A FileError is an error in one of several files that were read as one history.
type FileError struct {
	Name string
	Err  error
}

func (e *FileError) Error() string { return e.Name + ": " + e.Err.Error() }
func (e *FileError) Unwrap() error { return e.Err }

// notes collects the assumptions that were made while reading one history.
type notes struct {
	sentences  []string
	ignored    []string // the sentences about fields that only Jepsen.Body has
	unread     error    // about the first reply whose result is in such a field
	bodiesRead bool
	unitTimes  bool // some time has a known unit
	bareTimes  bool // some event has no time, or a number without a unit
	tallies    [len(noteTexts)]struct {
		n, line int
		origin  *Origin
	}
}

// A noteKind is an assumption about single events, which is reported with a count and its first line.
type noteKind int

const (
	nemesisSkipped noteKind = iota
	logSkipped
	textSkipped
	stepsSkipped
	unfinished
	overlapping
	indexDecreases
	errorUnknown
	notOKMissing
	clientTie
)

var noteTexts = [...]string{
	nemesisSkipped: "nemesis events do not affect the verdict and are skipped",
	logSkipped:     "log and sleep events, and info events without a process, are not operations and are skipped",
	textSkipped:    "lines without an event are log messages and are skipped",
	stepsSkipped:   "only appends and reads of lists are checked; the other steps of a transaction are skipped",
	unfinished:     "an invocation without a completion may take effect at any later time, or never",
	overlapping:    "a process invokes while it has an open operation; a completion belongs to the latest one that fits",
	indexDecreases: "an index that is lower than the one before it does not reorder events",
	errorUnknown:   "an operation that returned an error may take effect at any later time, or never",
	notOKMissing:   "a get whose Ok is false found no key",
	clientTie:      "operations with one ClientId are in order, even if one starts when the other returns",
}

// note counts one occurrence of an assumption.
func (o *Origin) note(kind noteKind, line int) {
	t := &o.all.tallies[kind]
	if t.n++; t.n == 1 {
		t.line, t.origin = line, o
	}
}

// assume records an assumption about the whole history.
func (o *Origin) assume(sentence string) {
	if !slices.Contains(o.all.sentences, sentence) {
		o.all.sentences = append(o.all.sentences, sentence)
	}
}

// refuse returns a syntax error at a position in the file.
func (o *Origin) refuse(at SyntaxError, want string) error {
	at.Want = want
	return o.Wrap(&at)
}
