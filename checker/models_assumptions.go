package checker

import (
	"fmt"
	"slices"

	"faultlab/checker/history"
)

// eventNotes collects the assumptions made while interpreting a history. An assumption about individual events is
// reported with the count of those events and the line of the first.
type eventNotes struct{ list []eventNote }

type eventNote struct {
	sentence string
	n        int // 0 if it is about the whole history
	first    history.Jepsen
}

func (a *eventNotes) find(sentence string) *eventNote {
	i := slices.IndexFunc(a.list, func(n eventNote) bool { return n.sentence == sentence })
	if i < 0 {
		i, a.list = len(a.list), append(a.list, eventNote{sentence: sentence})
	}
	return &a.list[i]
}

// assume records an assumption about the whole history.
func (a *eventNotes) assume(sentence string) { a.find(sentence) }

// note records an assumption about one event.
func (a *eventNotes) note(at history.Jepsen, sentence string) { a.noteMany(at, 1, sentence) }

// noteMany records an assumption about n events. The parameter at is the first of those events.
func (a *eventNotes) noteMany(at history.Jepsen, n int, sentence string) {
	note := a.find(sentence)
	if note.n == 0 {
		note.first = at
	}
	note.n += n
}

func (a *eventNotes) sentences() []string {
	var list []string
	for _, note := range a.list {
		switch note.n {
		case 0:
			list = append(list, note.sentence)
		case 1:
			list = append(list, fmt.Sprintf("%s (%s)", note.sentence, lineOf(note.first)))
		default:
			list = append(list, fmt.Sprintf("%s (%d times, first in %s)", note.sentence, note.n, lineOf(note.first)))
		}
	}
	return list
}

// lineOf describes the location of an event in its file.
func lineOf(at history.Jepsen) string {
	if at.Line == 0 {
		return fmt.Sprintf("event %d", at.Event)
	}
	return at.Origin.Line(int(at.Line))
}
