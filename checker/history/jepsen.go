package history

import (
	"cmp"
	"iter"
	"slices"
	"strings"
)

// Jepsen is the request (Op.In) or the reply (Op.Out) of an operation in a Jepsen history: a function and its value, as
// written in the file. A failed operation has a reply too. An unknown operation has one if its info event has a value, which
// shows how far the operation got.
type Jepsen struct {
	F     string
	Value Value
	Event int   // the event's index as given in the file, or else its position in the file, from 0
	Line  int32 // where the event starts; 0 if it is not from a file of events
	Col   int32

	// More is a map of the other fields that some model reads: rebalance-log and seek-to-beginning? of Kafka consumers, and
	// the version of a key in Porcupine's operations. It is nil if the event has none of them.
	More *Value

	// Origin is the file that holds the event. It is nil if the operation was not read from a file.
	Origin *Origin
	// Uninvoked is set in Op.In if the file has only the completion of the operation. Op.Call is then a lower bound.
	Uninvoked bool

	body *Value // see Body
}

// Body returns the whole request or reply, if the file stores whole operations and not Jepsen events. The field names
// of Porcupine's structs are in lower case. Once Body has been called, Origin.Assumptions no longer lists the fields
// that j.Value omits.
func (j Jepsen) Body() (body Value, ok bool) {
	if j.body == nil {
		return Value{}, false
	}
	if j.Origin != nil {
		j.Origin.all.bodiesRead = true
	}
	return *j.body, true
}

// Collect builds a history from operations in any order, and renumbers them in call order.
func Collect(ops iter.Seq2[Op, error]) (*History, error) {
	h := &History{}
	for op, err := range ops {
		if err != nil {
			return nil, err
		}
		h.Ops = append(h.Ops, op)
		h.End = max(h.End, op.Return)
	}
	slices.SortFunc(h.Ops, func(a, b Op) int { return cmp.Or(cmp.Compare(a.Call, b.Call), cmp.Compare(a.Index, b.Index)) })
	for i := range h.Ops {
		h.Ops[i].Index = i
	}
	h.Healed = h.End
	return h, nil
}

// A jepsenEvent is one line of a Jepsen history.
type jepsenEvent struct {
	kind    string // invoke, ok, fail or info; or log or sleep, which are not operations
	f       string
	key     Value
	value   Value
	process Value
	time    stamp
	index   int64
	indexed bool
	has     uint8       // a bit for each field that was present
	at      SyntaxError // its position in the file
	more    *Value
	origin  *Origin
}

// once records that the event has a field. It returns false if the field is a duplicate.
func (e *jepsenEvent) once(name string) bool {
	bit := uint8(0)
	switch name {
	case "type":
		bit = 1
	case "f":
		bit = 2
	case "key":
		bit = 4
	case "value":
		bit = 8
	case "process":
		bit = 16
	case "time":
		bit = 32
	}
	had := e.has & bit
	e.has |= bit
	return had == 0
}

const wantOnce = "each field only once"

// keep adds a field to Jepsen.More.
func (e *jepsenEvent) keep(name string, v Value) {
	if e.more == nil {
		e.more = &Value{Kind: Map}
	}
	e.more.list = append(e.more.list, Word(name), v)
}

// jepsenKind returns the type of an event, ignoring case and surrounding spaces, or "" if name is not a valid type.
func jepsenKind(name string) string {
	switch name {
	case "invoke", "ok", "fail", "info", "log", "sleep":
		return name
	}
	if clean := strings.ToLower(strings.TrimSpace(name)); clean != name {
		return jepsenKind(clean)
	}
	return ""
}

const wantKind = "invoke, ok, fail or info as the type"

// A source returns the pieces of a file one at a time: its lines, or the elements of an array.
type source interface {
	// next returns the next piece, which is valid until the next call, or io.EOF after the last.
	next() ([]byte, error)
	// place returns the position in the file of the line or element that was returned last.
	place() (line, column int)
}

type jsonEvents struct {
	lines  source
	values values
	s      scanner
}

func (j *jsonEvents) next() (e jepsenEvent, err error) {
	text, err := j.lines.next()
	if err != nil {
		return e, err
	}
	e.at.Line, e.at.Column = j.lines.place()
	j.s = scanner{b: text, line: e.at.Line, column: e.at.Column - 1}
	s := &j.s
	ok := s.object(func(name []byte) bool {
		var ok bool
		var b []byte
		s.space()
		from := s.i
		if !e.once(string(name)) {
			return s.failAt(from, wantOnce)
		}
		switch string(name) {
		case "type":
			if b, ok = s.text(); ok {
				e.kind = jepsenKind(j.values.text(b))
				ok = e.kind != "" || s.failAt(from, wantKind)
			}
		case "f":
			if s.peek() == 'n' {
				return s.word("null")
			}
			if b, ok = s.text(); ok {
				e.f = j.values.text(b)
			}
		case "value":
			e.value, ok = j.values.json(s, depthMax)
		case "key":
			e.key, ok = j.values.json(s, depthMax)
		case "process":
			e.process, ok = j.values.json(s, depthMax)
		case "time":
			e.time, ok = s.stamp()
		case "index":
			if c := s.peek(); c-'0' > 9 {
				_, ok = s.value()
				return ok
			}
			e.index, ok = s.integer()
			e.indexed = ok
		case "rebalance-log", "seek-to-beginning?":
			var v Value
			if v, ok = j.values.json(s, depthMax); ok {
				e.keep(string(name), v)
			}
		default:
			_, ok = s.value()
		}
		return ok
	})
	if !ok || !s.end() {
		return e, s.err
	}
	if e.kind == "" {
		return e, &SyntaxError{Line: e.at.Line, Column: e.at.Column, Want: `"type" among the fields`}
	}
	return e, nil
}
