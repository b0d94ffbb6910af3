package report

import (
	"reflect"
	"strconv"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/policy"
	"faultlab/labs"
	"faultlab/nodes/wire"
)

// A notation formats the operations of a run: as function calls if Run.Display.AsCall is set, and otherwise as message bodies.
type notation struct {
	run  *labs.Run
	tell highlights

	room   int // the most letters for which a bar is widened
	shapes map[reflect.Type]shape
}

// newNotation returns the notation for a failure with the given reason and number of cited operations. For
// indices, see newHighlights.
func newNotation(run *labs.Run, reason string, cited int, indices ...int) notation {
	n := notation{run, newHighlights(reason, indices...), 60, map[reflect.Type]shape{}}
	if !n.calls() && cited > 2 {
		n.room = 40
	}
	return n
}

func (n notation) calls() bool { return n.run.Display.AsCall != nil }

// reply returns the reply of an operation in its readable form.
func (n notation) reply(op *history.Op) any {
	if n.run.Display.Readable == nil || op.Out == nil {
		return op.Out
	}
	return n.run.Display.Readable(op.Out)
}

// long returns the request and the reply of an operation, for a line of text.
func (n notation) long(op *history.Op) (in, out string) {
	if n.calls() {
		return n.call(op, 3, 1)
	}
	return words(op.In, n.tell), words(n.reply(op), n.tell)
}

// brief returns the request and the reply of an operation in short form, for the operation's bar in the timeline.
func (n notation) brief(op *history.Op) (in, out string) {
	if n.calls() {
		return n.call(op, 1, 0)
	}
	return n.labels(op, n.room-2)
}

// aside returns the label of an operation that is not part of the evidence.
func (n notation) aside(op *history.Op) string {
	if !n.calls() {
		in, _ := n.labels(op, maxAside)
		return in
	}
	in, out := n.brief(op)
	if op.Outcome == history.OK && out != noValue {
		return in + " → " + out
	}
	return in
}

// region returns the region of an operation's client, or "" for a user's system, which has no regions.
func (n notation) region(op *history.Op) string {
	if !policy.Of(n.run.Traits()).Regions {
		return ""
	}
	return op.Region
}

// subjects returns the words by which related operations are found. For a call, that is its key.
func (n notation) subjects(op *history.Op) []string {
	if n.calls() {
		_, args, _ := n.run.Display.AsCall(op)
		for _, arg := range parse(string(args)).parts {
			if arg.field == "key" {
				return []string{arg.text}
			}
		}
		return nil
	}
	return tokens(op.In)
}

// noValue is the result of a function that succeeded and returned no value.
const noValue = "ok"

// call formats an operation as a function call, such as "write(3, 1)", and its result. It shortens long lists as
// [value.shortened] does.
func (n notation) call(op *history.Op, ends, near int) (call, result string) {
	function, args, returned := n.run.Display.AsCall(op)
	var texts []string
	for _, arg := range parse(string(args)).parts {
		texts = append(texts, arg.literal(ends, near, n.tell))
	}
	call = function + "(" + list(texts) + ")"
	failure, raised := op.Out.(wire.Error)
	switch {
	case returned != nil:
		return call, parse(string(returned)).literal(ends, near, n.tell)
	case op.Outcome == history.OK:
		return call, noValue
	case op.Outcome == history.Unknown && !raised:
		return call, "no answer"
	}
	return call, strings.TrimSuffix(string(op.Outcome)+": "+failure.Text, ": ")
}

// literal formats a value in JSON syntax. Unlike [value.words] and [value.label], it keeps null and false.
func (v value) literal(ends, near int, tell highlights) string {
	switch {
	case v.word && v.text != "…" && v.text != `""`:
		return strconv.Quote(v.text)
	case v.text == "nil":
		return "null"
	case v.open == 0:
		return v.text
	}
	var texts []string
	for _, p := range v.shortened(ends, near, tell) {
		text := p.literal(ends, near, tell)
		if v.open == '{' {
			text = p.field + ": " + text
		}
		texts = append(texts, text)
	}
	if v.open == '{' {
		return "{" + list(texts) + "}"
	}
	return "[" + list(texts) + "]"
}
