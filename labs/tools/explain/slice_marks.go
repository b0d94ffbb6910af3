package explain

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"faultlab/labs/tools/trace"
)

// This file recognizes the data of a request in the messages, files and logs of a user's programs. A small number can be
// anything, so it counts only together with its name.

// A mark is a value with the word before it. `{"seat":12}`, `seat=12` and "seat 12" all have the mark seat 12.
type mark struct{ label, value string }

// maxMarks is the number of marks above which a body counts as a list, which says nothing about one request.
const maxMarks = 12

// marksOf returns the words of a text that have a digit. All elements of a list get the name of the list.
func marksOf(text string) (marks []mark) {
	label := ""
	separates := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-_.", r)
	}
	for word := range strings.FieldsFuncSeq(text, separates) {
		word = strings.Trim(word, ".")
		if strings.ContainsAny(word, digits) {
			marks = append(marks, mark{label, word})
		} else {
			label = strings.ToLower(word)
		}
	}
	return marks
}

// sameLabel reports whether two labels name the same thing, as job, jobs and job_id do.
func sameLabel(a, b string) bool {
	noun := func(label string) string {
		label = strings.TrimSuffix(label, "s")
		return cmp.Or(strings.TrimRight(strings.TrimSuffix(label, "id"), "_-"), label)
	}
	return noun(a) == noun(b)
}

// in reports whether a text has the mark. A value that is not a number needs no label.
func (m mark) in(text string) bool {
	return mentions(text, m.value) && (!isNumber(m.value) || slices.ContainsFunc(marksOf(text), func(other mark) bool {
		return other.value == m.value && sameLabel(other.label, m.label)
	}))
}

// wholeText returns the text and the body of an event. Either may have data that the other lacks, such as a URL.
func wholeText(e *trace.Event) string { return e.Text + " " + e.Body }

// isList reports whether an event has more values than a single request or its result has.
func isList(e *trace.Event) bool { return len(marksOf(e.Text)) > maxMarks || e.IsCut() }

// exchange returns the events that have the request of an operation or its result.
func (op *operation) exchange() []*trace.Event {
	all := append([]*trace.Event{op.invoke}, op.own...)
	if op.ok() {
		all = append(all, op.end)
	}
	return all
}

// having returns the operations of which an event up to the horizon matches, or nil if there are many. It ignores lists.
func (s *slice) having(match func(*trace.Event) bool) (ops []*operation) {
	for _, op := range s.index.ops {
		if slices.ContainsFunc(op.exchange(), func(e *trace.Event) bool { return e.ID <= s.horizon && match(e) && !isList(e) }) {
			ops = append(ops, op)
			if len(ops) > maxRetries {
				return nil
			}
		}
	}
	return ops
}

func (m mark) inEvent(e *trace.Event) bool { return m.in(e.Text) || m.in(e.Body) }

// inResult reports whether an event is a result with the value of the mark, under any name.
func (m mark) inResult(e *trace.Event) bool {
	return e.Kind == trace.Return && slices.Contains(words(e.Text), m.value)
}

// byMarks returns the events with a rare value of an operation's request or result, as the client sent or received them.
// A value that other operations have too counts only while the operation is in progress.
func (s *slice) byMarks(op *operation) (found []*trace.Event) {
	tried := map[mark]bool{}
	for _, own := range op.exchange() {
		if own == op.invoke || isList(own) { // the matcher follows the arguments
			continue
		}
		for _, m := range marksOf(own.Text) {
			if tried[m] || len(tried) == maxMarks || s.isNode(m.value) {
				continue
			}
			tried[m] = true
			users, until := s.having(m.inEvent), min(op.last().ID, s.horizon)
			if len(users) == 1 {
				until = s.horizon
			}
			if users != nil {
				found = append(found, s.matching(op.invoke.ID, until, func(e *trace.Event) bool { return mayCarry(e) && m.inEvent(e) })...)
			}
		}
	}
	return found
}

// withoutNamesakes removes the carriers that have the only argument of an operation under another name, as a log index
// that equals a job's number. The argument has the names that the violation gives it, and those that it had while the
// operation was in progress. All carriers stay if none has such a name.
func (s *slice) withoutNamesakes(op *operation, carriers []*trace.Event) []*trace.Event {
	numbers := slices.DeleteFunc(marksOf(op.invoke.Text), func(m mark) bool { return !isNumber(m.value) })
	if len(numbers) != 1 || len(marksOf(op.invoke.Text)) != 1 {
		return carriers
	}
	names := slices.Clone(s.marks)
	for _, e := range slices.Concat(op.exchange(), within(carriers, 0, op.last().ID)) {
		names = append(names, marksOf(wholeText(e))...)
	}
	names = slices.DeleteFunc(names, func(m mark) bool { return m.value != numbers[0].value })
	named := slices.DeleteFunc(slices.Clone(carriers), func(e *trace.Event) bool {
		return !slices.ContainsFunc(names, func(m mark) bool { return m.inEvent(e) })
	})
	if len(named) == 0 {
		return carriers
	}
	return named
}
